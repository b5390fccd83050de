"""Ensemble options, and their defaults for a whole test run."""

import os
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path

from pytest_zooctl._control import USAGE, ZooctlError

DESCRIPTIONS = {
    "size": "number of ZooKeeper servers",
    "tick": "tickTime of the ZooKeeper servers, such as 200ms",
    "engine": "ZooKeeper implementation: embedded or apache",
    "seed": "export file or directory with the initial znodes",
    "chroot": "whether the ZooKeeper connection string has a chroot",
    "fsync": "whether the ZooKeeper servers sync each write to disk",
}

_MAX_SIZE = 9

_VARIABLES = {
    "size": "ZOOCTL_TEST_SIZE",
    "tick": "ZOOCTL_TEST_TICK",
    # ZOOCTL_TEST_ENGINE is for Go tests. Setting it must not move Python tests to an engine without expire().
    "engine": "ZOOCTL_FIXTURE_ENGINE",
    "chroot": "ZOOCTL_TEST_CHROOT",
    "fsync": "ZOOCTL_TEST_FSYNC",
}


@dataclass
class RunSettings:
    """The settings that come from pytest's configuration."""

    values: dict[str, object] = field(default_factory=dict)
    root: Path | None = None


runs = [RunSettings()]  # a stack, because a test can call pytest.main()


def resolve(explicit: Mapping[str, object]) -> dict[str, object]:
    """Merge explicit options, pytest's settings and environment variables, in that order of precedence."""
    options: dict[str, object] = {}
    for name, variable in _VARIABLES.items():
        if os.environ.get(variable):
            options[name] = parse(name, os.environ[variable], variable)
    options.update(runs[-1].values)
    options.update(explicit)
    if options.get("seed") is not None:
        options["seed"] = _locate_seed(str(options["seed"]))
        options["chroot"] = explicit.get("chroot") or False  # a default chroot would hide the seed
    return {name: value for name, value in options.items() if value is not None}


def parse(name: str, text: str, source: str) -> object:
    """Convert the text of an option to its type. Error messages refer to the option as ``source``."""
    if name == "size":
        if not text.isdecimal():
            raise ZooctlError(f"{source} must be a positive integer, got {text!r}", USAGE)
        return int(text)
    if name in ("chroot", "fsync"):
        if text.lower() not in ("true", "1", "false", "0"):
            raise ZooctlError(f"{source} must be true or false, got {text!r}", USAGE)
        return text.lower() in ("true", "1")
    return text


def is_usable(name: str, value: object) -> bool:
    """Report whether a value makes sense for the option."""
    if value is None:
        return True
    if name == "size":
        return isinstance(value, int) and 1 <= value <= _MAX_SIZE
    if name == "tick":
        return str(value).lstrip(".")[:1].isdecimal()
    if name == "engine":
        return value in ("embedded", "apache")
    if name == "seed":
        return ":" in str(value) or os.path.exists(_locate_seed(str(value)).removeprefix("@"))
    return isinstance(value, bool)


def _locate_seed(seed: str) -> str:
    """Look for a relative path in the working directory first, and then in the project root."""
    prefix = next(p for p in ("@", "disk:", "") if seed.startswith(p))
    path = seed.removeprefix(prefix)
    if not path or os.path.exists(path):
        return seed
    in_root = (runs[-1].root or _find_project_root()) / path
    return prefix + str(in_root) if os.path.exists(in_root) else seed


def _find_project_root() -> Path:
    cwd = Path.cwd()
    for directory in (cwd, *cwd.parents):
        if any(os.path.exists(directory / name) for name in ("pyproject.toml", "setup.py", ".git")):
            return directory
    return cwd
