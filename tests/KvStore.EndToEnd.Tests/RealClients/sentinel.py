"""redis-py in Sentinel mode, for SentinelClientsSpec. Arguments: CA USER PASSWORD PORT... It prints ok after each write."""
import sys
import time

from redis import RedisError, Sentinel

ca, user, password, *ports = sys.argv[1:]
login = dict(ssl=True, ssl_ca_certs=ca, username=user, password=password)
master = Sentinel([("127.0.0.1", int(port)) for port in ports], sentinel_kwargs=login).master_for("mymaster", **login)
while True:
    try:
        master.incr("python")
        print("ok", flush=True)
    except RedisError as error:
        print(repr(error), flush=True)
    time.sleep(0.1)
