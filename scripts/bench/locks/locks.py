"""Measures kazoo's Lock: locks.py SERVERS PATH CLIENTS SECONDS.

It prints the median time to acquire a free lock and the median handoff time between two clients,
both in seconds, followed by the acquisitions per second when all clients contend.
"""

import sys
import time
from concurrent.futures import ThreadPoolExecutor
from statistics import median

from kazoo.client import KazooClient

servers, path, count, seconds = sys.argv[1:]
hosts = servers.split(",")
clients = [KazooClient(hosts=hosts[i % len(hosts)]) for i in range(int(count))]
for client in clients:
    client.start(timeout=60)


def contend(n):
    times, freed, end = [], 0, time.monotonic() + float(seconds)

    def turns(client):
        nonlocal freed
        lock = client.Lock(path)
        while time.monotonic() < end:
            begun = time.monotonic()
            lock.acquire()
            times.append(time.monotonic() - max(begun, freed))
            if n == 2:
                time.sleep(0.05)  # give the other client time to start waiting
            freed = time.monotonic()
            lock.release()

    with ThreadPoolExecutor(n) as pool:
        list(pool.map(turns, clients[:n]))
    return median(times), len(times) / (time.monotonic() - end + float(seconds))


print(contend(1)[0], contend(2)[0], contend(len(clients))[1])
