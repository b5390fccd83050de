"""The ``zookeeper`` fixture, and the hooks that check fault rules after each test."""

import unittest
from collections.abc import Generator, Iterator, Mapping
from contextlib import ExitStack

import pytest

from pytest_zooctl import _options
from pytest_zooctl._checks import Checks
from pytest_zooctl._control import ZooctlError
from pytest_zooctl._scope import Ensemble, Scope, shared_scopes
from pytest_zooctl._unittest import ZooKeeperTestCase, instrument
from pytest_zooctl._zookeeper import ZooKeeper

_CHECKS = pytest.StashKey[Checks]()
_FINAL_REPORT = pytest.StashKey[str]()


def pytest_addoption(parser: pytest.Parser) -> None:
    for name, description in _options.DESCRIPTIONS.items():
        parser.addini(f"zookeeper_{name}", description)


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers",
        "zookeeper(size=1, tick='2s', engine='embedded', seed=None, chroot=True, fsync=False): "
        "configure the test's ensemble",
    )
    settings = _options.RunSettings(root=config.rootpath)
    for name in _options.DESCRIPTIONS:
        try:
            if text := str(config.getini(f"zookeeper_{name}")):
                settings.values[name] = _options.parse(name, text, f"zookeeper_{name}")
        except (ZooctlError, TypeError) as error:  # pytest raises TypeError for an unquoted TOML value
            raise pytest.UsageError(str(error)) from None
    _options.runs.append(settings)
    config.add_cleanup(lambda: _options.runs.remove(settings))


@pytest.fixture(scope="session")
def _idle_ensembles() -> Iterator[dict[str, Ensemble]]:
    idle: dict[str, Ensemble] = {}
    yield idle
    for ensemble in idle.values():
        ensemble.close()


@pytest.fixture
def zookeeper(request: pytest.FixtureRequest, _idle_ensembles: dict[str, Ensemble]) -> Iterator[ZooKeeper]:
    """A ZooKeeper ensemble for one test. Configure it with ``@pytest.mark.zookeeper(size=3)``.

    In a class, module or session fixture, use ``pytest_zooctl.shared_zookeeper`` instead.
    """
    options = _options.resolve(_test_options(request))
    chroot = options.pop("chroot", True)
    reusable = bool(chroot)  # a test without a chroot gets a new ensemble
    key = repr((sorted(options.items()), chroot))
    checks = _checks(request.node)
    ensemble = _idle_ensembles.pop(key, None) or Ensemble(options)
    try:
        scope = checks.own_scope = Scope(ensemble, chroot, restore=reusable)
        yield scope.zookeeper
        unfired = scope.check("close" if reusable else "verdict")
        if reusable:
            _idle_ensembles[key] = ensemble
        request.node.stash[_FINAL_REPORT] = scope.report
        if checks.body_started:  # another fixture added these rules during its teardown
            _fail_for(unfired)
    finally:
        checks.own_scope = None
        if key not in _idle_ensembles:
            ensemble.close()


def _test_options(request: pytest.FixtureRequest) -> dict[str, object]:
    options: dict[str, object] = {}
    for marker in reversed(list(request.node.iter_markers("zookeeper"))):
        if marker.args:
            pytest.fail("the marker zookeeper takes keywords only, such as size=3", pytrace=False)
        options.update(marker.kwargs)
    # A parameter that is not a mapping of options belongs to a fixture that overrides this one.
    parameter = getattr(request, "param", None)
    if not isinstance(parameter, Mapping) or not all(key in _options.DESCRIPTIONS for key in parameter):
        return options
    # Such a fixture may also use the same names for other things, as in {"seed": 42}.
    if all(_options.is_usable(*item) for item in parameter.items()) or not _is_overridden(request):
        options.update(parameter)
    return options


def _is_overridden(request: pytest.FixtureRequest) -> bool:
    """Report whether the test has its own zookeeper fixture. pytest has no public API for this."""
    info = getattr(request.node, "_fixtureinfo", None)
    return len(getattr(info, "name2fixturedefs", {}).get("zookeeper", ())) > 1


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None]:
    """Begin the test in the shared scopes. If a fixture fails, undo the faults and show the trace."""
    checks = item.stash[_CHECKS] = Checks(attach_reports=False)
    checks.begin()
    try:
        with checks:
            yield
    finally:
        item.add_report_section("setup", "zookeeper", checks.report)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None]:
    """Check the rules as part of the test. A failure during teardown would leave it marked as passed."""
    checks = _checks(item)
    checks.body_started = True
    try:
        with checks, ExitStack() as patches:
            _instrument_test_case(item, checks, patches)
            yield
        _fail_for(checks.finish())
    finally:
        item.add_report_section("call", "zookeeper", checks.report)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown(item: pytest.Item) -> Generator[None]:
    """Keep the rules and faults that teardown code added to a shared scope away from the next test."""
    checks = Checks(attach_reports=False)
    try:
        with checks:
            yield
        _fail_for(checks.finish())
    except BaseException:
        for report in (checks.report, item.stash.get(_FINAL_REPORT, "")):
            item.add_report_section("teardown", "zookeeper", report)
        raise


def _instrument_test_case(item: pytest.Item, checks: Checks, patches: ExitStack) -> None:
    """Hook into a TestCase that uses ZooKeeper. pytest runs its setUp and tearDown in the call phase."""
    case = getattr(item, "instance", None)
    uses_zookeeper = checks.own_scope or shared_scopes or isinstance(case, ZooKeeperTestCase)
    if uses_zookeeper and isinstance(item, pytest.Function) and isinstance(case, unittest.TestCase):
        # pytest calls item.obj for a synchronous test, and the instance's method for an asynchronous one.
        patches.callback(setattr, item, "obj", item.obj)
        item.obj = checks.wrap(item.obj, verify=True)
        patches.enter_context(instrument(case, checks))


def _checks(item: pytest.Item) -> Checks:
    return item.stash.setdefault(_CHECKS, Checks(attach_reports=False))


def _fail_for(unfired: list[str]) -> None:
    if unfired:
        pytest.fail("\n".join(unfired), pytrace=False)
