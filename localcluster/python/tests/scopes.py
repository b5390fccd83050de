"""Shared scopes and isolation. scripts/e2e/fixtures runs these tests in order, and knows which must fail."""

import unittest

import pytest
from clients import connect
from kazoo.exceptions import NoAuthError
from kazoo.security import READ_ACL_UNSAFE

from pytest_zooctl import shared_zookeeper


@pytest.mark.parametrize("round_", range(2))
def test_a_client_that_ignores_the_chroot_leaves_nothing(zookeeper, round_):
    with connect(zookeeper.connect.split("/")[0]) as zk:
        zk.create("/group")
        transaction = zk.transaction()
        transaction.create("/multi")
        assert transaction.commit() == ["/multi"]
        zk.set_acls("/", READ_ACL_UNSAFE)


@pytest.fixture
def lock(zookeeper):
    with connect(zookeeper.connect) as zk:
        zk.create("/lock")
        yield
        zk.retry(zk.delete, "/lock")


def test_fails_during_an_outage(zookeeper, lock):
    assert zookeeper.kill() == [1]
    raise RuntimeError("outage")


class TestPerTestFixture(unittest.TestCase):
    @pytest.fixture(autouse=True)
    def _connect(self, zookeeper):
        self.zookeeper = zookeeper
        with connect(zookeeper.connect) as self.zk:
            yield

    def tearDown(self):
        self.zk.exists("/teardown")

    def test_fails_although_teardown_matches(self):
        self.zookeeper.fault("delay 1ms exists /teardown")


def start_app():
    with shared_zookeeper() as zookeeper, connect(zookeeper.connect) as zk:
        zk.create("/member", ephemeral=True)
        yield zookeeper, zk


class_app = pytest.fixture(start_app, scope="class", name="class_app")
module_app = pytest.fixture(start_app, scope="module", name="module_app")
session_app = pytest.fixture(start_app, scope="session", name="session_app")


class SharedScopeTests:
    @pytest.fixture(autouse=True)
    def _use_app(self, request):
        self.zookeeper, self.zk = request.getfixturevalue(self.app)

    @pytest.fixture
    def late_rule(self):
        yield
        self.zookeeper.fault("error NoAuth exists /member")

    def test_fails_for_a_typo(self):
        self.zookeeper.fault("error NoAuth create /b")
        self.zk.create("/a")

    def test_the_next_test_is_unaffected(self):
        assert "/" not in self.zookeeper.connect
        assert "/a" not in [record.get("path") for record in self.zookeeper.trace()]
        self.zookeeper.fault("error NoAuth create at 2")
        self.zk.create("/b")
        with pytest.raises(NoAuthError):
            self.zk.create("/c")
        self.zk.create("/c")
        self.zookeeper.kill()

    def test_fails_for_a_rule_of_its_teardown(self, late_rule):
        pass

    def test_znodes_and_sessions_are_kept(self):
        assert self.zk.retry(self.zk.exists, "/member")
        assert self.zk.exists("/a")


class TestClass(SharedScopeTests):
    app = "class_app"


class TestModule(SharedScopeTests):
    app = "module_app"


class TestSession(SharedScopeTests):
    app = "session_app"
