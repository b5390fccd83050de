"""The objects that tests use to connect and to inject faults."""

from typing import Any, Self

from pytest_zooctl._control import Control, Reply, executable

__tracebackhide__ = True

type Servers = int | str | list[int]


class Fault:
    """A fault injection rule. When used as a context manager, it is removed at the end of the block."""

    def __init__(self, control: Control, number: int) -> None:
        self._control, self._number = control, number

    def wait(self, timeout: float | None = None) -> None:
        """Wait until the rule has fired. Fail the test after ``timeout`` seconds, by default 30."""
        self._control.call("await", fault=self._number, timeout=timeout)

    def remove(self) -> None:
        """Remove the rule. Fail the test if it never fired."""
        self._control.call("remove", fault=self._number)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, error_type: object, *_: object) -> None:
        self._control.call("remove", fault=self._number, optional=error_type is not None)


class ZooKeeper:
    """A ZooKeeper ensemble behind a proxy that traces requests and injects faults.

    Select servers by ID, starting at 1, or as leader, followers, one, minority, majority or all.
    Methods that act on servers wait for the change to take effect and return the IDs of the affected
    servers. You can pass that list to another method. Without an argument, they act on all servers.
    """

    def __init__(self, control: Control, scope: Reply) -> None:
        self._control, self._scope = control, scope["scope"]
        self.connect: str = scope["connect"]
        """The connection string for the code under test."""
        self.direct: str = scope["direct"]
        """A connection string for the same znodes that bypasses the proxy and its rules."""
        self.env: dict[str, str] = scope["env"]
        """Environment variables for a subprocess, such as ``ZK_HOSTS``."""
        self.executable: str = executable()
        """The path of the zooctl executable, for tests that run it."""

    def fault(self, rule: str, *, optional: bool = False) -> Fault:
        """Add a rule such as ``lose-reply create /jobs/* at 1``. Unless it is optional, it must fire."""
        return Fault(self._control, self._call("fault", rule=rule, optional=optional)["fault"])

    def kill(self, *servers: Servers) -> list[int]:
        """Kill servers to simulate a crash."""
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
        """Resume paused servers."""
        return self._change("resume", servers)

    def isolate(self, *servers: Servers) -> list[int]:
        """Cut servers off from the others. Clients still reach them."""
        return self._change("isolate", servers)

    def heal(self) -> list[int]:
        """Undo ``pause`` and ``isolate``."""
        return list(self._call("heal")["servers"])

    def expire(self, session: int | str | None = None, *, path: str | None = None) -> list[int]:
        """Expire sessions and return their IDs.

        Pass a session ID, or the path of an ephemeral znode to select its owner. The default is every
        session that uses the proxy. A client notices the expiry only when it reconnects.
        """
        return self._disturb("expire", session, path)

    def disconnect(self, session: int | str | None = None, *, path: str | None = None) -> list[int]:
        """Close the connections of sessions, selected as for ``expire``. The sessions stay valid."""
        return self._disturb("disconnect", session, path)

    def trace(self) -> list[dict[str, Any]]:
        """Return the test's traffic through the proxy, in the format of ``zooctl proxy -o json``."""
        return list(self._call("trace")["records"])

    def _change(self, op: str, servers: tuple[Servers, ...]) -> list[int]:
        names = [*(given if isinstance(given, list) else [given]) for given in servers]
        return list(self._call(op, servers=names if servers else ["all"])["servers"])

    def _disturb(self, op: str, session: int | str | None, path: str | None) -> list[int]:
        if isinstance(session, int):
            session = hex(session % 2**64)
        elif isinstance(session, str) and session.startswith("/") and path is None:
            session, path = None, session
        return [int(hit, 16) for hit in self._call(op, session=session, path=path)["sessions"]]

    def _call(self, op: str, **fields: object) -> Reply:
        return self._control.call(op, scope=self._scope, **fields)
