"""The checks that follow each phase of a test, under both pytest and unittest."""

import functools
import inspect
from collections.abc import Callable
from typing import Any
from unittest import SkipTest

from pytest_zooctl._scope import Scope, attach_report, shared_scopes

__tracebackhide__ = True


class Checks:
    """Checks one test's rules in every open scope, and undoes its faults."""

    def __init__(self, *, attach_reports: bool) -> None:
        self.own_scope: Scope | None = None  # the scope of the per-test fixture
        self.body_started = False
        self.report = ""
        self.failed = False
        self._attach_reports = attach_reports

    def begin(self) -> None:
        for scope in list(shared_scopes):
            scope.begin_test()

    def finish(self) -> list[str]:
        """Undo all faults, and return a message for each rule that never fired."""
        scopes = [scope for scope in (*shared_scopes, self.own_scope) if scope]
        unfired = [*scope.finish_test() for scope in scopes]
        if not self.failed:  # keep teardown traffic from displacing the trace of the failure
            self.report = "\n\n".join(scope.report for scope in scopes)
        return unfired

    def verify(self) -> None:
        """Undo all faults, and raise an AssertionError if a rule never fired."""
        if unfired := self.finish():
            error = AssertionError("\n".join(unfired))
            self._record(error)
            raise error

    def __enter__(self) -> None:
        pass

    def __exit__(self, _type: object, error: BaseException | None, _traceback: object) -> None:
        """Undo all faults if the block raised. Unfired rules are ignored, since the error explains them."""
        if error is not None:
            self.finish()
            self._record(error)

    def wrap(self, method: Callable[..., Any], *, verify: bool) -> Callable[..., Any]:
        """Wrap a TestCase method, because unittest has no hook between a test and its tearDown."""

        def wrapper(*args: object, **kwargs: object) -> object:
            with self:
                result = method(*args, **kwargs)
            if verify and not inspect.isawaitable(result):  # a Twisted test is still running at this point
                self.verify()
            return result

        async def async_wrapper(*args: object, **kwargs: object) -> object:
            with self:
                result = await method(*args, **kwargs)
            if verify:
                self.verify()
            return result

        return functools.wraps(method)(async_wrapper if inspect.iscoroutinefunction(method) else wrapper)

    def _record(self, error: BaseException) -> None:
        if self._attach_reports and self.report and not self.failed and not isinstance(error, SkipTest):
            attach_report(error, self.report)
        self.failed = True
