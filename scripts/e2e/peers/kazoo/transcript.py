"""Helpers that open sessions and print the results of operations."""

import itertools
import queue
import re

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.protocol.states import ZnodeStat

PATIENCE = 60  # the timeout for every wait, in seconds


def connect(servers, timeout=10, **more):
    """Open a session. A failure to connect terminates the program."""
    client = KazooClient(hosts=servers, timeout=timeout, **more)
    client.start(timeout=PATIENCE)
    return client


def say(*parts):
    print(*parts, flush=True)


def op(label, do, client=None):
    """Run an operation and print its result. The session of client is printed as "mine"."""
    try:
        result = show(do(), client)
    except KazooException as e:  # the message adds nothing to the exception's name
        result = "failed: " + type(e).__name__
    say(f"{label}: {result}")


def show(value, client=None):
    if isinstance(value, ZnodeStat):
        return stat(value, client)
    if isinstance(value, (list, tuple)):
        return "[" + ", ".join(show(v, client) for v in value) + "]"
    if isinstance(value, KazooException):
        return type(value).__name__
    if isinstance(value, bytes) and len(value) > 100:
        return f"{len(value)} bytes"
    if isinstance(value, (str, bytes)):
        return re.sub(r"[0-9a-f]{32}", "UUID", repr(value))
    return repr(value)


def stat(s, client):
    owner = "none"
    if s.ephemeralOwner:
        owner = "mine" if client and s.ephemeralOwner == client.client_id[0] else "another's"
    changed = "later" if s.mtime > s.ctime or s.version > 0 and s.mtime == s.ctime else "never" if s.mtime == s.ctime else "BEFORE"
    return (
        f"{{czxid={s.czxid:#x} mzxid={s.mzxid:#x} pzxid={s.pzxid:#x} version={s.version} cversion={s.cversion} "
        f"aversion={s.aversion} length={s.dataLength} children={s.numChildren} owner={owner} changed={changed}}}"
    )


class Events:
    """The watch events that a client received, in order.

    Use wait() after closing a session, because kazoo's stop() does not wait for the server's reply."""

    fences = itertools.count()

    def __init__(self, client):
        self.client = client
        self.queue = queue.Queue()

    def note(self, name):
        return lambda event: self.queue.put((name, event.type, event.state, event.path))

    def wait(self):
        """Wait for the next event, and return it with the events of all changes so far."""
        return [self.queue.get(timeout=PATIENCE)] + self.take()

    def take(self):
        """Return the events of all changes so far.

        This triggers one more watch and waits for it, because all earlier events arrive first."""
        fence = f"/fence-{next(self.fences)}"
        self.client.exists(fence, watch=self.note("fence"))
        self.client.create(fence, b"", ephemeral=True)
        taken = []
        while True:
            event = self.queue.get(timeout=PATIENCE)
            if event[0] == "fence":
                self.client.delete(fence)
                return taken
            taken.append(event)
