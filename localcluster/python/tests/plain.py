"""scripts/e2e/fixtures runs these tests with both unittest and pytest, and knows which must fail."""

import asyncio
import unittest
from contextlib import ExitStack

from clients import connect

from pytest_zooctl import ZooKeeperTestCase, shared_zookeeper


class Base(ZooKeeperTestCase):
    @classmethod
    def setUpClass(cls):
        stack = ExitStack()
        cls.addClassCleanup(stack.close)
        cls.zookeeper = stack.enter_context(shared_zookeeper())
        cls.zk = stack.enter_context(connect(cls.zookeeper.connect))

    def tearDown(self):
        self.zk.retry(self.zk.exists, "/teardown")


class Sync(Base):
    def test_fails_although_teardown_matches(self):
        self.zookeeper.fault("error NoAuth exists /teardown")

    def test_teardown_follows_an_outage(self):
        self.zookeeper.kill()


class Async(Base, unittest.IsolatedAsyncioTestCase):
    async def test_fails_although_teardown_matches(self):
        await asyncio.sleep(0)
        self.zookeeper.fault("error NoAuth exists /teardown")

    async def test_the_next_test_is_unaffected(self):
        self.zk.exists("/teardown")
