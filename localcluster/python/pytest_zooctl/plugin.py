"""The ``zookeeper`` fixture, and the hooks that check fault rules after each test."""

from __future__ import annotations

from collections.abc import Generator, Iterator

import pytest

from pytest_zooctl._control import Control
from pytest_zooctl._zookeeper import ZooKeeper

_SCOPE = pytest.StashKey[tuple[Control, int]]()


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers", "zookeeper(size=1, tick='2s', engine='embedded', seed=None, chroot=True): its ensemble"
    )


@pytest.fixture(scope="session")
def _idle_ensembles() -> Iterator[dict[str, tuple[Control, int]]]:
    idle: dict[str, tuple[Control, int]] = {}
    yield idle
    for control, _ in idle.values():
        control.close()


def _start(options: dict[str, object]) -> tuple[Control, int]:
    control = Control()
    try:
        return control, control.call("up", **options)["ensemble"]
    except BaseException:
        control.close()
        raise


@pytest.fixture
def zookeeper(
    request: pytest.FixtureRequest, _idle_ensembles: dict[str, tuple[Control, int]]
) -> Iterator[ZooKeeper]:
    """A ZooKeeper ensemble with faults. ``@pytest.mark.zookeeper(size=3)`` configures it."""
    options: dict[str, object] = {}
    for marker in reversed(list(request.node.iter_markers("zookeeper"))):
        if marker.args:
            pytest.fail("the marker zookeeper takes keywords only, such as size=3", pytrace=False)
        options.update(marker.kwargs)
    key, chroot = repr(sorted(options.items())), options.pop("chroot", None)
    control, ensemble = _idle_ensembles.pop(key) if key in _idle_ensembles else _start(options)
    try:
        scope = control.call("open", ensemble=ensemble, chroot=chroot)
        request.node.stash[_SCOPE] = control, scope["scope"]
        yield ZooKeeper(control, scope)
        has_run = _SCOPE not in request.node.stash
        # Without a chroot, the znodes of the test would stay for the next one.
        unfired = control.call("close" if scope["chroot"] else "verdict", scope=scope["scope"])["unfired"]
        if scope["chroot"]:
            _idle_ensembles[key] = control, ensemble
        if unfired and has_run:  # the teardown of another fixture has added these rules
            pytest.fail("\n".join(unfired), pytrace=False)
    finally:
        if key not in _idle_ensembles:
            control.close()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None, None, None]:
    """Show the trace also if another fixture fails."""
    try:
        yield
    except (Exception, pytest.fail.Exception):
        if _SCOPE in item.stash:
            control, scope = item.stash[_SCOPE]
            item.add_report_section("setup", "zookeeper", control.call("verdict", scope=scope)["report"])
        raise


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, None, None]:
    """Judge here: in the fixture's teardown, a rule that never fired would leave the test passed."""
    unfired = []
    try:
        yield
    finally:
        if _SCOPE in item.stash:
            control, scope = item.stash[_SCOPE]
            del item.stash[_SCOPE]
            verdict = control.call("verdict", scope=scope)
            item.add_report_section("call", "zookeeper", verdict["report"])
            unfired = verdict["unfired"]
    if unfired:
        pytest.fail("\n".join(unfired), pytrace=False)
