"""Support for unittest.TestCase."""

import unittest
from collections.abc import Generator
from contextlib import contextmanager

from pytest_zooctl._checks import Checks

_INSTRUMENTED = "_zooctl_instrumented"


class ZooKeeperTestCase(unittest.TestCase):
    """A TestCase that checks the rules of every open ``shared_zookeeper`` after each test.

    It can be combined with other base classes, such as ``IsolatedAsyncioTestCase``. pytest applies the same
    checks to every test, so this class is needed only with other test runners.
    """

    def run(self, result: unittest.TestResult | None = None) -> unittest.TestResult | None:
        if hasattr(self, _INSTRUMENTED):  # by the pytest plugin
            return super().run(result)
        checks = Checks(attach_reports=True)
        checks.begin()
        self.addCleanup(checks.verify)  # runs last, and checks the rules that teardown code added
        with instrument(self, checks):
            return super().run(result)


@contextmanager
def instrument(case: unittest.TestCase, checks: Checks) -> Generator[None]:
    """Run the checks right after the test method, and after a setup or teardown method that fails."""
    patches: dict[str, object] = {_INSTRUMENTED: True}
    for name in ("setUp", "asyncSetUp", case._testMethodName, "asyncTearDown", "tearDown"):
        if hasattr(case, name):
            patches[name] = checks.wrap(getattr(case, name), verify=name == case._testMethodName)
    attributes = vars(case)
    originals = {name: attributes[name] for name in patches if name in attributes}
    attributes.update(patches)
    try:
        yield
    finally:
        for name in patches:
            attributes.pop(name, None)
        attributes.update(originals)
