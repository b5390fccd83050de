"""One kazoo process of the fleet benchmark: fleet.py RECIPE PATH SIZE.

It prints the same number of lines as the zooctl command that it is compared with.
"""

import os
import sys
import threading

from kazoo.client import KazooClient  # type: ignore[import-untyped]


def job() -> None:
    """Report the start of a job, and block until the benchmark lets one job finish."""
    print(flush=True)
    with open("gate", "rb", buffering=0) as gate:
        gate.read(1)


def main(recipe: str, path: str, size: int) -> None:
    """Take part in one recipe."""
    client = KazooClient(hosts=os.environ["ZOOCTL_SERVERS"], timeout=32)
    client.start(timeout=120)
    if recipe == "lock":
        with client.Lock(path):
            job()
    elif recipe == "election":
        client.Election(path).run(job)
    elif recipe == "semaphore":
        with client.Semaphore(path, max_leases=3):
            job()
    elif recipe == "barrier":
        barrier = client.DoubleBarrier(path, size)
        barrier.enter()
        job()
        barrier.leave()
    elif recipe == "party":
        client.Party(path).join()
        job()
    elif recipe == "watch":
        known: set[str] = set()

        def report(names: list[str]) -> None:
            print("\n" * len(set(names) - known), end="", flush=True)
            known.update(names)

        client.ChildrenWatch(path, report)
        threading.Event().wait()
    elif recipe == "queue":
        queue = client.LockingQueue(path)
        while queue.get() is not None:
            print(flush=True)
            queue.consume()
    client.stop()


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], int(sys.argv[3]))
