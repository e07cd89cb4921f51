"""redis-py in Sentinel mode, for SentinelClientsSpec. Arguments: CA USER PASSWORD PORT...

It prints ok after each write, and heard after each message. With TIMEOUTS=on, it has the settings of docs/clients/sentinel.md.
"""
import os
import sys
import threading
import time

from redis import RedisError, Sentinel

ca, user, password, *ports = sys.argv[1:]
options = dict(ssl=True, ssl_ca_certs=ca, username=user, password=password)
if os.environ.get("TIMEOUTS") == "on":
    options["socket_timeout"] = 2


def connect():
    return Sentinel([("127.0.0.1", int(port)) for port in ports], sentinel_kwargs=options).master_for("mymaster", **options)


def report(text):
    os.write(1, f"{text}\n".encode())


def write(master):
    master.incr("python")
    report("ok")


def listen(master):
    with master.pubsub() as pubsub:
        pubsub.subscribe("news")
        while True:
            message = pubsub.get_message(timeout=1)
            if message is None:
                pubsub.ping()
                message = pubsub.get_message(timeout=2)
            if message is None:
                return
            if message["type"] == "message":
                report("heard")


def repeat(step):
    master = connect()
    while True:
        try:
            step(master)
        except RedisError as error:
            report(repr(error))
        time.sleep(0.1)


threading.Thread(target=repeat, args=[listen], daemon=True).start()
repeat(write)
