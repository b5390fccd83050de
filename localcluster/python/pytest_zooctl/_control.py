"""A client for the JSON Lines protocol of ``zooctl cluster control``."""

import itertools
import json
import os
import subprocess
import threading
from concurrent.futures import Future
from contextlib import suppress
from pathlib import Path
from typing import Any

PROTOCOL = 1
TEST_FAILED = 1  # this error code is raised as an AssertionError
USAGE = 64

type Reply = dict[str, Any]


class ZooctlError(Exception):
    """zooctl rejected a request or exited. ``code`` is a zooctl exit code."""

    def __init__(self, message: str, code: int = 69) -> None:
        super().__init__(message)
        self.code = code


def executable() -> str:
    name = "zooctl.exe" if os.name == "nt" else "zooctl"
    return os.environ.get("ZOOCTL_BIN") or str(Path(__file__).with_name("bin") / name)


class Control:
    """A zooctl child process. It removes its servers when its stdin closes, even if Python is killed."""

    def __init__(self) -> None:
        try:
            self._process = subprocess.Popen(
                [executable(), "cluster", "control"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                # Shield zooctl from Ctrl-C, because fixtures still need the servers during teardown.
                start_new_session=True,
                creationflags=getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0),
            )
        except OSError as error:
            raise ZooctlError(f"cannot run zooctl: {error}; set ZOOCTL_BIN to its path", 126) from None
        assert self._process.stdin
        assert self._process.stdout
        self._requests, self._replies = self._process.stdin, self._process.stdout
        self._ids = itertools.count(1)
        self._waiting: dict[int, Future[Reply]] = {}
        self._ended = False
        hello = None
        with suppress(ValueError, TypeError, KeyError):
            hello = json.loads(self._replies.readline())["protocol"]
        self._reader = threading.Thread(target=self._read, name="zooctl", daemon=True)
        self._reader.start()
        if hello != PROTOCOL:
            self.close()
            raise ZooctlError(f"{executable()} does not speak version {PROTOCOL} of 'cluster control'")
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._leave_to_parent)

    def call(self, op: str, **fields: object) -> Reply:
        """Send a request and return its reply. This method is thread-safe."""
        __tracebackhide__ = True
        number = next(self._ids)
        line = json.dumps({"id": number, "op": op, **fields}, default=str, allow_nan=False) + "\n"
        future = self._waiting[number] = Future()
        with suppress(OSError, ValueError):  # if zooctl exited, the reader thread fails the request
            self._requests.write(line.encode())
            self._requests.flush()
        reply = {} if self._ended else future.result()
        if not reply:
            raise ZooctlError(f"{op}: zooctl has ended")
        error = reply.get("error")
        if not error:
            return reply
        message = error["message"] + (f"\nhint: {error['hint']}" if "hint" in error else "")
        if error["code"] == TEST_FAILED:
            raise AssertionError(message)
        raise ZooctlError(message, error["code"])

    def close(self) -> None:
        """Stop zooctl and wait until it has removed the servers and their files."""
        with suppress(OSError):
            self._requests.close()
        self._process.wait()
        self._reader.join()

    def _read(self) -> None:
        try:
            with self._replies:
                for line in self._replies:
                    reply = json.loads(line)
                    self._waiting.pop(reply["id"]).set_result(reply)
        finally:
            self._ended = True
            while self._waiting:
                self._waiting.popitem()[1].set_result({})

    def _leave_to_parent(self) -> None:
        """Keep a forked child, which may outlive pytest, from holding zooctl's stdin open."""
        self._ended = True
        if not self._requests.closed:
            with open(os.devnull, "wb") as nowhere:
                os.dup2(nowhere.fileno(), self._requests.fileno(), inheritable=False)
