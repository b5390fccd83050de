"""Measures kazoo's throughput and latency: everyday.py SERVERS CLIENTS SECONDS IN-FLIGHT.

Each line on stdin starts a run and names the parent znode to create for it. A run prints the
creates, sets, gets and deletes per second with IN-FLIGHT requests outstanding, followed by the
median latency in seconds of a create and of a get sent one at a time.
"""

import sys
import threading
import time
from statistics import median

from kazoo.client import KazooClient

servers, count, seconds, in_flight = sys.argv[1:]
count, seconds, in_flight = int(count), float(seconds), int(in_flight)
hosts = servers.split(",")
clients = [KazooClient(hosts=hosts[i % len(hosts)], timeout=30) for i in range(count)]
for client in clients:
    client.start(timeout=60)
value = b"v" * 100


def load(ask, limit=None):
    """Keeps in_flight requests outstanding until the time is up or limit requests are sent."""
    slots, failures, i = threading.Semaphore(in_flight), [], 0

    def answered(result):
        if result.exception:
            failures.append(result.exception)
        slots.release()

    begun = time.monotonic()
    while (i < count or time.monotonic() - begun < seconds) and i != limit and not failures:
        slots.acquire()
        ask(i).rawlink(answered)
        i += 1
    for _ in range(in_flight):
        slots.acquire()
    if failures:
        raise failures[0]
    return i, i / (time.monotonic() - begun)


def one(call):
    times, end = [], time.monotonic() + seconds / 4
    while time.monotonic() < end:
        begun = time.monotonic()
        call(len(times))
        times.append(time.monotonic() - begun)
    return median(times)


def measure(top):
    clients[0].create(top)
    for client in clients:
        client.sync(top)
    made, creates = load(lambda i: clients[i % count].create_async(f"{top}/{i}", value))
    whole = made - made % count  # each znode is always used by the same client
    _, sets = load(lambda i: clients[i % count].set_async(f"{top}/{i % whole}", value))
    _, gets = load(lambda i: clients[i % count].get_async(f"{top}/{i % whole}"))
    _, deletes = load(lambda i: clients[i % count].delete_async(f"{top}/{i}"), made)
    create = one(lambda i: clients[0].create(f"{top}/one-{i}", value))
    get = one(lambda _: clients[0].get(f"{top}/one-0"))
    return creates, sets, gets, deletes, create, get


for line in sys.stdin:
    print(*measure(line.strip()), flush=True)
