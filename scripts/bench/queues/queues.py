"""Consumes a queue with kazoo, and prints the number of items and the elapsed seconds.

    queues.py SERVERS PATH CONSUMERS SECONDS locking|simple

Each consumer has its own client and thread, and stops when the queue is empty or the time is up.
"""

import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.recipe.queue import LockingQueue, Queue

servers, path, consumers, seconds, kind = sys.argv[1:]
consumers, seconds = int(consumers), float(seconds)
hosts = servers.split(",")
clients = [KazooClient(hosts=hosts[i % len(hosts)]) for i in range(consumers)]
for client in clients:
    client.start(timeout=60)
counts, ends = [0] * consumers, [0.0] * consumers
ready = threading.Barrier(consumers + 1)


def consume(i):
    queue = (LockingQueue if kind == "locking" else Queue)(clients[i], path)
    ready.wait()
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if kind == "locking":
            if queue.get(timeout=max(end - time.monotonic(), 0)) is None:
                break
            if not queue.consume():
                continue
        elif queue.get() is None:
            break
        counts[i] += 1
        ends[i] = time.monotonic()


threads = [threading.Thread(target=consume, args=(i,)) for i in range(consumers)]
for thread in threads:
    thread.start()
ready.wait()
begun = time.monotonic()
for thread in threads:
    thread.join()
print(sum(counts), max(ends) - begun)
