"""Operate on kazoo's queues. Read one request per line from stdin, and print one reply per line.

    locking|simple put PATH VALUE [PRIORITY]    prints "put"
    locking|simple take PATH                    prints the item, or "nothing"
"""

import sys

from kazoo.client import KazooClient
from kazoo.recipe.queue import LockingQueue, Queue

client = KazooClient(hosts=sys.argv[1])
client.start(timeout=60)
for line in sys.stdin:
    kind, verb, path, *rest = line.split()
    queue = (LockingQueue if kind == "locking" else Queue)(client, path)
    if verb == "put":
        queue.put(rest[0].encode(), *map(int, rest[1:]))
        answer = "put"
    elif kind == "locking":
        item = queue.get(timeout=0.2)  # an available item is returned without waiting
        answer = "nothing" if item is None else item.decode()
        if item is not None and not queue.consume():
            answer = "lost " + answer
    else:
        item = queue.get()
        answer = "nothing" if item is None else item.decode()
    print(answer, flush=True)
client.stop()
