"""redis-py in cluster mode, for ClusterClientsSpec: does what cluster.mjs does."""
import logging
import sys

import redis

logging.disable()  # it logs each MOVED as an error
port, count = map(int, sys.argv[1:])
# Version 4.3.4 fails in its own deepcopy when the first of its startup nodes is down, so it is given only this one.
cluster = redis.RedisCluster("127.0.0.1", port, dynamic_startup_nodes=False)
keys = [f"python:{i}" for i in range(count)]


def distinct(items):
    return ",".join(map(str, sorted(set(items))))


for _ in sys.stdin:
    counts = [cluster.incr(key) for key in keys]
    print(distinct(counts), "at", distinct(cluster.get_node_from_key(key).port for key in keys), flush=True)
