"""A textbook lock with a common bug: it creates a second znode after a connection loss.

    naive_lock.py PATH

ZK_HOSTS lists the servers. On a deadlock, the program prints a message and exits with code 1.
"""

import os
import sys

from kazoo.retry import KazooRetry

from transcript import connect, say

path = sys.argv[1]
zk = connect(os.environ["ZK_HOSTS"], timeout=30)
retry = KazooRetry(max_tries=-1, max_delay=1)
zk.ensure_path(path)
mine = retry(zk.create, path + "/lock-", ephemeral=True, sequence=True)
first = path + "/" + min(zk.get_children(path))
if first == mine:
    say("locked")
elif zk.exists(first).ephemeralOwner == zk.client_id[0]:
    say("deadlock: it waits for a znode of its own session")
zk.stop()
sys.exit(first != mine)
