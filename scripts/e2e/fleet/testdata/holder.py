"""Hold a lock with kazoo, and print the changes of the connection state."""

import os
import signal

from kazoo.client import KazooClient

client = KazooClient(os.environ["ZOOCTL_SERVERS"], timeout=32)
client.add_listener(lambda state: print(state, flush=True))
client.start(timeout=300)
with client.Lock("/kazoo"):
    print("HOLDING", flush=True)
    signal.pause()
