"""Check that kazoo's Lock has one holder, and none after release. Run it under 'zooctl cluster run --sweep'."""

import os

from kazoo.client import KazooClient

direct = KazooClient(os.environ["ZOOCTL_DIRECT_SERVERS"], timeout=30)
direct.start()
direct.create("/lock")
zk = KazooClient(os.environ["ZK_HOSTS"], timeout=30, command_retry={"max_tries": -1})
zk.start()

lock = zk.Lock("/lock")
zk.retry(lock.acquire)
assert len(direct.get_children("/lock")) == 1
zk.retry(lock.release)
assert direct.get_children("/lock") == []
