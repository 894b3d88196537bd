#!/usr/bin/env python3
"""Runs example backends side by side against `tessera dev --nodes 3`, and kills the node of their devices meanwhile.

usage: examples/test.py READY_FILE LANGUAGE=PROGRAM...
The environment must have what README.md names. `.ci/sdks` prepares all of it.
"""

import json
import os
import queue
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack
from http import HTTPStatus
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.request import ProxyHandler, Request, build_opener

# Only a test that fails waits this long.
TIMEOUT_SECONDS = 120
ONLINE, OFFLINE = "pump-1 is online", "pump-1 is offline"


def get(path: str) -> Any:
    """Reads from the REST API, and waits while the cluster replaces its leaders."""
    login = {"Authorization": f"Bearer {os.environ['TESSERA_API_KEY']}"}
    request = Request(f"{os.environ['TESSERA_API_URL']}/v1/{path}", headers=login)
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        try:
            with build_opener(ProxyHandler({})).open(request, timeout=TIMEOUT_SECONDS) as response:
                return json.load(response)
        except HTTPError as error:
            if error.code != HTTPStatus.SERVICE_UNAVAILABLE or time.monotonic() > deadline:
                raise
            time.sleep(int(error.headers.get("Retry-After", 1)))


class Backend:
    """A running example, and the lines that it has printed."""

    def __init__(self, language: str, program: str) -> None:
        self.tenant = f"example-{language}"
        self.process = subprocess.Popen([program, self.tenant], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.lines: list[str] = []
        self.unread: queue.Queue[str | None] = queue.Queue()
        threading.Thread(target=self.read_output, daemon=True).start()

    def read_output(self) -> None:
        for line in self.process.stdout or []:
            self.unread.put(line.rstrip("\n"))
        self.unread.put(None)

    def wait_until(self, what: str, condition: Callable[[], bool]) -> None:
        while not condition():
            try:
                line = self.unread.get(timeout=TIMEOUT_SECONDS)
            except queue.Empty:
                line = None
            if line is None:
                sys.exit(f"{self.tenant} has not printed {what}, but only {self.lines}")
            self.lines.append(line)

    def wait_for(self, line: str) -> None:
        self.wait_until(repr(line), lambda: line in self.lines)

    def send(self, command: str) -> None:
        print(command, file=self.process.stdin, flush=True)

    def presence(self) -> list[str]:
        return [line for line in self.lines if line in (ONLINE, OFFLINE)]

    def check_presence(self, has_lost_its_node: bool) -> None:
        lines_min = 3 if has_lost_its_node else 1
        self.wait_until("that the device is back", lambda: len(self.presence()) >= lines_min and self.presence()[-1] == ONLINE)
        assert self.presence() == [ONLINE, OFFLINE] * (len(self.presence()) // 2) + [ONLINE], (self.tenant, self.lines)

    def finish(self) -> None:
        assert self.process.stdin
        self.process.stdin.close()
        assert self.process.wait(TIMEOUT_SECONDS) == 0, self.tenant
        assert self.tenant not in [tenant["slug"] for tenant in get("tenants?limit=500")["data"]], self.tenant


def ask_all(backends: list[Backend], command: str) -> None:
    for backend in backends:
        backend.send(command)
    for backend in backends:
        backend.wait_for(f"pump-1 answered: done: {command}")


def kill_busiest_node(backends: list[Backend], ready_file: Path) -> list[Backend]:
    """Returns the backends whose devices were connected to it."""
    nodes = [get(f"tenants/{backend.tenant}/clients/pump-1")["node"] for backend in backends]
    busiest = max(filter(None, nodes), key=nodes.count)
    # `dev` gives its node number N the address 127.0.0.N.
    address = next(member["address"] for member in get("platform/cluster")["members"] if member["node"] == busiest)
    number = int(address.split(":")[0].split(".")[-1])
    os.kill(json.loads(ready_file.read_text())["node_pids"][number - 1], signal.SIGKILL)
    return [backend for backend, node in zip(backends, nodes, strict=True) if node == busiest]


def main() -> None:
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    with ExitStack() as cleanup:
        backends = []
        for argument in sys.argv[2:]:
            backends.append(Backend(*argument.split("=", 1)))
            cleanup.callback(backends[-1].process.kill)
        for backend in backends:
            backend.wait_for(ONLINE)
        ask_all(backends, "open")
        disconnected = kill_busiest_node(backends, Path(sys.argv[1]))
        ask_all(backends, "close")
        for backend in backends:
            backend.check_presence(backend in disconnected)
            backend.finish()
            print(f"{backend.tenant}: {'; '.join(backend.lines)}")


if __name__ == "__main__":
    main()
