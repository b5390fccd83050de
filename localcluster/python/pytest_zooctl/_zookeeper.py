"""What a test gets from the fixture."""

from __future__ import annotations

from typing import Any, Union

from pytest_zooctl._control import Control, Reply

__tracebackhide__ = True

Servers = Union[int, str, list[int]]


class Fault:
    """A rule of the proxy. As a context manager it ends with the block."""

    def __init__(self, control: Control, number: int) -> None:
        self._control, self._number = control, number

    def wait(self, timeout: float | None = None) -> None:
        """Return when the rule has fired. Fail the test after ``timeout`` seconds, by default 30."""
        self._control.call("await", fault=self._number, timeout=timeout)

    def remove(self) -> None:
        """End the rule. Fail the test if it never fired."""
        self._control.call("remove", fault=self._number)

    def __enter__(self) -> Fault:
        return self

    def __exit__(self, error_type: object, *_: object) -> None:
        self._control.call("remove", fault=self._number, optional=error_type is not None)


class ZooKeeper:
    """An ensemble behind a proxy, with a chroot for one test.

    Servers are named by number, from 1, or as leader, followers, one, minority, majority or all.
    Methods for servers return when their effect is in force, with the numbers of those that they changed,
    and take such a list.
    """

    def __init__(self, control: Control, scope: Reply) -> None:
        self._control, self._scope = control, scope["scope"]
        self.connect: str = scope["connect"]
        """The connection string for the code under test."""
        self.direct: str = scope["direct"]
        """The same znodes past the proxy, without its rules."""
        self.env: dict[str, str] = scope["env"]
        """``ZK_HOSTS`` and the like, to add to the environment of a subprocess."""

    def fault(self, rule: str, *, optional: bool = False) -> Fault:
        """Add a rule such as ``lose-reply create /jobs/* once``. Unless it is optional, it must fire."""
        return Fault(self._control, self._call("fault", rule=rule, optional=optional)["fault"])

    def kill(self, *servers: Servers) -> list[int]:
        """End servers as a crash would."""
        return self._change("kill", servers)

    def start(self, *servers: Servers) -> list[int]:
        """Start killed servers with their data."""
        return self._change("start", servers)

    def restart(self, *servers: Servers) -> list[int]:
        """Restart servers one after the other."""
        return self._change("restart", servers)

    def pause(self, *servers: Servers) -> list[int]:
        """Suspend servers. Their connections stay open."""
        return self._change("pause", servers)

    def resume(self, *servers: Servers) -> list[int]:
        """Let paused servers continue."""
        return self._change("resume", servers)

    def isolate(self, *servers: Servers) -> list[int]:
        """Cut servers off from the others. Clients still reach them."""
        return self._change("isolate", servers)

    def heal(self) -> list[int]:
        """Undo ``pause`` and ``isolate``."""
        return list(self._call("heal")["servers"])

    def expire(self, session: int | str | None = None, *, path: str | None = None) -> list[int]:
        """Expire the session with an id, the owner of the ephemeral znode at a path, or all of the proxy."""
        return self._disturb("expire", session, path)

    def disconnect(self, session: int | str | None = None, *, path: str | None = None) -> list[int]:
        """Close the connections of sessions, chosen as for ``expire``. The sessions go on."""
        return self._disturb("disconnect", session, path)

    def trace(self) -> list[dict[str, Any]]:
        """Return what has passed the proxy, as the records of ``zooctl proxy -o json``."""
        return list(self._call("trace")["records"])

    def _change(self, op: str, servers: tuple[Servers, ...]) -> list[int]:
        names = [name for given in servers for name in (given if isinstance(given, list) else [given])]
        return list(self._call(op, servers=names)["servers"])

    def _disturb(self, op: str, session: int | str | None, path: str | None) -> list[int]:
        if isinstance(session, int):
            session = hex(session % 2**64)
        elif isinstance(session, str) and session.startswith("/") and path is None:
            session, path = None, session
        return [int(hit, 16) for hit in self._call(op, session=session, path=path)["sessions"]]

    def _call(self, op: str, **fields: object) -> Reply:
        return self._control.call(op, scope=self._scope, **fields)
