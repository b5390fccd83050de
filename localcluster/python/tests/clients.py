"""kazoo helpers for the tests."""

from contextlib import contextmanager

from kazoo.client import KazooClient


@contextmanager
def connect(hosts):
    retry = {"max_tries": 300, "delay": 0.1, "backoff": 1}
    client = KazooClient(hosts, timeout=40, connection_retry=retry, command_retry=retry)
    client.start(60)
    try:
        yield client
    finally:
        client.stop()
        client.close()
