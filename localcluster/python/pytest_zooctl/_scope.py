"""Ensembles, and the scopes through which tests use them."""

from collections.abc import Generator, Mapping
from contextlib import closing, contextmanager

from pytest_zooctl import _options
from pytest_zooctl._control import Control
from pytest_zooctl._zookeeper import ZooKeeper


class Ensemble:
    """A running ensemble with its own zooctl process."""

    def __init__(self, options: Mapping[str, object]) -> None:
        self.control = Control()
        try:
            self.id = self.control.call("up", **options)["ensemble"]
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        self.control.close()


class Scope:
    """A proxy and an optional chroot, which serve one test at a time."""

    def __init__(self, ensemble: Ensemble, chroot: object, *, restore: bool) -> None:
        self._control = ensemble.control
        reply = self._control.call("open", ensemble=ensemble.id, chroot=chroot)
        self._id = reply["scope"]
        self.zookeeper = ZooKeeper(self._control, reply)
        self.report = ""
        self._control.call("begin", scope=self._id, restore=restore)

    def begin_test(self) -> None:
        self._control.call("begin", scope=self._id)

    def finish_test(self) -> list[str]:
        """Remove all rules and undo all faults. Return a message for each rule that never fired."""
        return self.check("finish")

    def check(self, op: str) -> list[str]:
        """Send a request that checks the rules, save its report, and return the failure messages."""
        reply = self._control.call(op, scope=self._id)
        self.report = reply["report"]
        return list(reply["unfired"])


shared_scopes: list[Scope] = []


@contextmanager
def shared_zookeeper(**options: object) -> Generator[ZooKeeper]:
    """Run an ensemble that several tests share, for example in a class, module or session fixture.

    The options are those of the ``zookeeper`` marker, but there is no chroot by default. Znodes and
    sessions last until the block exits. After each test, the rules are checked and removed and the servers
    are repaired. Without pytest, derive the tests from ``ZooKeeperTestCase`` to get these checks.
    """
    options = _options.resolve(options)
    chroot = options.pop("chroot", False)
    with closing(Ensemble(options)) as ensemble:
        scope = Scope(ensemble, chroot, restore=False)
        shared_scopes.append(scope)
        try:
            yield scope.zookeeper
        except Exception as error:
            scope.check("verdict")
            attach_report(error, scope.report)
            raise
        finally:
            shared_scopes.remove(scope)
        if unfired := scope.check("verdict"):
            raise AssertionError("\n".join([*unfired, "", scope.report]))


def attach_report(error: BaseException, report: str) -> None:
    error.add_note(f"zookeeper:\n{report}")
