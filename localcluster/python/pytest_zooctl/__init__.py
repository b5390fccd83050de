"""Real ZooKeeper ensembles with fault injection for Python tests."""

from pytest_zooctl._control import ZooctlError
from pytest_zooctl._scope import shared_zookeeper
from pytest_zooctl._unittest import ZooKeeperTestCase
from pytest_zooctl._zookeeper import Fault, ZooKeeper

__all__ = ["Fault", "ZooKeeper", "ZooKeeperTestCase", "ZooctlError", "shared_zookeeper"]
