"""Sends messages between Django Channels layers, one at each port. Usage: django_channels.py PORT..."""
import asyncio
import sys

from channels_redis.core import RedisChannelLayer

MESSAGES = [{"type": "chat.message", "n": n} for n in range(10)]


async def receive(layer, channel, count):
    return [await layer.receive(channel) for _ in range(count)]


async def main():
    layers = [RedisChannelLayer(hosts=[f"redis://127.0.0.1:{port}"]) for port in sys.argv[1:]]
    members = [(layer, await layer.new_channel()) for layer in layers]
    for layer, channel in members:
        await layer.group_add("room", channel)

    received = asyncio.gather(*(receive(*member, len(MESSAGES)) for member in members))
    for message in MESSAGES:
        await layers[message["n"] % len(layers)].group_send("room", message)
    assert await received == [MESSAGES] * len(members), received

    (_, leaver), group, direct = members[0], {"type": "group"}, {"type": "direct"}
    await layers[-1].group_discard("room", leaver)
    await layers[0].group_send("room", group)
    await layers[-1].send(leaver, direct)
    last = [await layer.receive(channel) for layer, channel in members]
    assert last == [direct] + [group] * (len(members) - 1), last

    await layers[0].send("tasks", direct)
    assert await layers[-1].receive("tasks") == direct
    for layer in layers:
        await layer.close_pools()
    print("ok")


asyncio.run(main())
