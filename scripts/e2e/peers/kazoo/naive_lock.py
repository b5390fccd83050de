"""The textbook lock, with the usual mistake: after a lost connection it creates its znode again.

    naive_lock.py PATH

It finds the servers in ZK_HOSTS. In place of waiting forever, it says so and exits with 1.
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
