"""scripts/e2e/fixtures runs these tests in a subdirectory, with size=2, chroot=false and fsync=true."""

import os
import re
import subprocess

import pytest
from clients import connect

from pytest_zooctl import ZooctlError, ZooKeeper, shared_zookeeper


def syncs(zookeeper):
    with connect(zookeeper.connect):
        command, env = [zookeeper.executable, "admin", "mntr"], {**os.environ, **zookeeper.env}
        return re.search(rb"zk_cnt_fsynctime\s+[1-9]", subprocess.check_output(command, env=env))


def test_the_defaults_for_the_run_apply(zookeeper):
    assert re.fullmatch("[^,/]+,[^,/]+", zookeeper.connect)
    assert syncs(zookeeper)


@pytest.mark.zookeeper(fsync=False, size=3)
@pytest.mark.parametrize("zookeeper", [{"size": 1}], indirect=True)
def test_markers_and_parameters_override_the_defaults(zookeeper):
    assert "," not in zookeeper.connect
    assert not syncs(zookeeper)


class TestOverridingFixture:
    @pytest.fixture(params=[{"user": "ann"}])
    def zookeeper(self, zookeeper, request):
        return zookeeper.connect, request.param

    def test_keeps_its_own_parameter(self, zookeeper):
        assert zookeeper[1] == {"user": "ann"}


class TestOverridingFixtureWithOptionNames:
    @pytest.fixture(
        params=[{"seed": 42}, {"chroot": "/app"}, {"size": 1000}, {"engine": "innodb"}, {"size": 3}]
    )
    def zookeeper(self, zookeeper: ZooKeeper, request: pytest.FixtureRequest) -> tuple[int, object]:
        return len(zookeeper.connect.split(",")), request.param

    @pytest.mark.zookeeper(size=1)
    def test_only_usable_values_are_options(self, zookeeper: tuple[int, object]) -> None:
        size, parameter = zookeeper
        assert size == (3 if parameter == {"size": 3} else 1)


@pytest.mark.parametrize(("seed", "value"), [("only-root", b"root"), ("both", b"cwd")])
def test_a_seed_is_relative_to_the_working_directory_or_the_root(seed, value):
    with shared_zookeeper(size=1, seed=seed) as zookeeper, connect(zookeeper.connect) as zk:
        assert zk.get("/origin")[0] == value


def test_bad_options_are_rejected(monkeypatch):
    with pytest.raises(ZooctlError, match='no field "sise"'), shared_zookeeper(sise=3):
        pass
    monkeypatch.setenv("ZOOCTL_TEST_CHROOT", "maybe")
    with pytest.raises(ZooctlError, match="ZOOCTL_TEST_CHROOT must be true or false"), shared_zookeeper():
        pass


def test_the_environment_selects_the_engine(monkeypatch):
    monkeypatch.setenv("ZOOCTL_FIXTURE_ENGINE", "nonesuch")
    with pytest.raises(ZooctlError, match="nonesuch"), shared_zookeeper():
        pass
