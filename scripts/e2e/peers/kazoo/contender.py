"""Acquire a lock repeatedly, and fail if zooctl holds it at the same time.

Each holder creates a file in DIRECTORY, which reveals any overlap.

    contender.py HOST:PORT,… PATH DIRECTORY TURNS
"""

import os
import sys
import time

from kazoo.client import KazooClient

servers, path, directory, turns = sys.argv[1:]
here, other = os.path.join(directory, "kazoo"), os.path.join(directory, "zooctl")
client = KazooClient(hosts=servers, timeout=30)
client.start(timeout=60)
lock = client.Lock(path, "kazoo")
for _ in range(int(turns)):
    with lock:
        open(here, "x").close()
        alone = not os.path.exists(other)
        time.sleep(0.002)
        alone = alone and not os.path.exists(other)
        os.remove(here)
    if not alone:
        sys.exit("zooctl has the lock, too")
client.stop()
