"""Takes a lock again and again beside programs that do not use kazoo, and fails if one of
those has it at the same time: each leaves a file in a directory meanwhile.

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
