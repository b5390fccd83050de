"""scripts/e2e/fixtures runs these on the installed wheel, and knows which of them must fail."""

import os
import threading
import time
from pathlib import Path

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError, NoNodeError

from pytest_zooctl import ZooctlError


@pytest.fixture
def zk(zookeeper):
    client = KazooClient(zookeeper.connect)
    client.start(60)
    yield client
    client.stop()
    client.close()


@pytest.mark.parametrize("round_", range(3))
def test_each_test_starts_empty(zookeeper, zk, round_):
    assert zk.get_children("/") == []
    zk.create("/mine")
    assert ("/mine", "ok") in [(r.get("path"), r.get("result")) for r in zookeeper.trace()]
    assert zookeeper.env["ZK_HOSTS"] == zookeeper.connect != zookeeper.direct


def test_a_rule_is_removed_after_its_with_block(zookeeper, zk):
    zookeeper.fault("expire /never", optional=True)
    with zookeeper.fault("error NoAuth create /a"), pytest.raises(NoAuthError):
        zk.create("/a")
    zk.create("/a")


def test_waiting_for_a_rule_does_not_block_other_calls(zookeeper, zk):
    fault = zookeeper.fault("delay 1ms exists /a")
    waiter = threading.Thread(target=fault.wait, args=(60,))
    waiter.start()
    zookeeper.trace()
    zk.exists("/a")
    waiter.join()


def test_a_session_is_selected_by_id_or_by_znode(zookeeper, zk):
    zk.create("/member", ephemeral=True)
    session = zk.client_id[0]
    assert zookeeper.disconnect(session) == [session]
    with pytest.raises(ZooctlError, match="session must be"):
        zookeeper.expire((session, b"password"))
    with pytest.raises(ZooctlError, match="/none: no such znode"):
        zookeeper.expire(path="/none")
    assert zookeeper.expire("/member") == [session]


def test_the_path_can_be_a_keyword(zookeeper, zk):
    zk.create("/member", ephemeral=True)
    session = zk.client_id[0]
    assert zookeeper.expire(path="/member") == [session]


@pytest.mark.zookeeper(size=3, chroot=False)
def test_server_faults_return_reusable_server_ids(zookeeper):
    assert "/" not in zookeeper.connect
    killed = zookeeper.kill("leader")
    assert zookeeper.start(killed) == killed
    assert zookeeper.kill(killed) == zookeeper.start(*killed) == killed
    assert zookeeper.pause(1) == zookeeper.resume("all") == [1]
    assert zookeeper.isolate(2) == zookeeper.heal() == zookeeper.restart(2) == [2]


def test_exceptions_contain_the_zooctl_error_message(zookeeper):
    with pytest.raises(ZooctlError, match=r"delay needs a time.*\nhint: for example") as refusal:
        zookeeper.fault("delay create")
    assert refusal.value.code == 64
    with pytest.raises(ZooctlError, match="more than 65536 bytes"):
        zookeeper.fault("x" * 100_000)


def test_fails_for_a_typo(zookeeper, zk):
    zookeeper.fault("lose-reply create /job once")
    zk.create("/jobs")


def test_fails_at_the_end_of_the_block(zookeeper):
    with zookeeper.fault("expire"):
        pass
    raise RuntimeError("too late")


def test_fails_although_it_expects_an_error(zookeeper, zk):
    with pytest.raises(NoNodeError), zookeeper.fault("error NoNode create /typo/*"):
        zk.create("/jobs/a")


@pytest.fixture
def missing_value(zk):
    return zk.get("/missing-in-setup")


def test_fails_in_its_setup(missing_value):
    pass


@pytest.fixture
def late_rule(zookeeper):
    yield
    zookeeper.fault("lose-reply delete /late")


def test_fails_for_a_rule_of_its_teardown(late_rule):
    pass


def test_fails_with_its_own_error(zookeeper, zk):
    with zookeeper.fault("expire /never"):
        zk.get("/missing")


@pytest.mark.zookeeper(size=3)
def test_waits_to_be_killed(zookeeper):
    zookeeper.pause(1)
    owner = os.getpid()
    if os.fork() == 0:  # a child that outlives pytest must not keep the servers running
        while Path(os.environ["READY"]).parent.exists():
            time.sleep(0.1)
        os._exit(0)
    Path(os.environ["READY"]).write_text(f"{owner} {zookeeper.connect} {zookeeper.direct}\n")
    time.sleep(600)
