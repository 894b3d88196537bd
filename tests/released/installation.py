"""Runs the `tessera dev` of a released version."""

import json
import os
import signal
import subprocess
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

WAIT_SECONDS_MAX = 180


def wait_until(holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not holds():
        assert time.monotonic() < deadline, f"not true after {WAIT_SECONDS_MAX} s"
        time.sleep(0.2)


class Installation:
    """A `tessera dev` with a separate data folder."""

    def __init__(self, binary: Path, root: Path, *options: str) -> None:
        self.binary, self.root, self.options = binary, root, options
        self.ready_file = root / "ready.json"
        self.start()

    def start(self) -> None:
        self.ready_file.unlink(missing_ok=True)
        command: list[str | Path] = [self.binary, "dev", "--data-dir", self.root / "data"]
        command += ["--ready-file", self.ready_file, *self.options]
        self.process = subprocess.Popen(command, cwd=self.root, stdout=subprocess.DEVNULL)
        wait_until(lambda: self.ready_file.exists() or self.process.poll() is not None)
        assert self.process.poll() is None, "dev does not start"
        self.ready: dict[str, Any] = json.loads(self.ready_file.read_text())

    def stop(self) -> None:
        self.process.send_signal(signal.SIGCONT)
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(60)

    def __enter__(self) -> Installation:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def kill_nodes(self) -> None:
        """Kills the nodes while `dev` is paused, so that it does not restart them. No node sees another one end."""
        self.process.send_signal(signal.SIGSTOP)
        for step in (signal.SIGSTOP, signal.SIGKILL):
            for pid in self.ready["node_pids"]:
                os.kill(pid, step)

    def node_options(self, name: str) -> list[str]:
        """The value of this option on the command line of each node."""
        lines = [Path(f"/proc/{pid}/cmdline").read_text().split("\0") for pid in self.ready["node_pids"]]
        return [line[line.index(name) + 1] for line in lines]

    def tessera(self, *arguments: str | Path) -> None:
        """Runs a client command against this installation."""
        environment = dict(os.environ, TESSERA_CONTEXT=str(self.ready_file))
        subprocess.run([self.binary, *arguments], env=environment, check=True, stdout=subprocess.DEVNULL)

    def api(self, method: str, path: str, body: dict[str, Any] | None = None) -> Any:
        return json.loads(self.request(method, path, body) or "null")

    def wait_for(self, path: str, **expected: object) -> None:
        """Waits until the answer has these members."""
        wait_until(lambda: expected.items() <= self.api("GET", path).items())

    def request(self, method: str, path: str, body: dict[str, Any] | None = None) -> str:
        request = urllib.request.Request(
            self.ready["api_url"] + path,
            method=method,
            data=None if body is None else json.dumps(body).encode(),
            headers={
                "Authorization": f"Bearer {self.ready['platform_api_key']}",
                "Content-Type": "application/json",
                **({} if method == "PUT" else {"If-Match": "*"}),
            },
        )
        with urllib.request.urlopen(request) as response:
            return str(response.read().decode())

    def keys(self) -> dict[str, str]:
        """The keys that a control plane needs beside the database."""
        return {name: (self.root / "data/keys" / f"{name}.key").read_text() for name in ("server", "platform")}

    def dump_database(self) -> str:
        return self.run_on_database("pg_dump", "--no-owner", "--enable-row-security", "--inserts")

    def sql(self, statements: str) -> str:
        return self.run_on_database("psql", "-Atc", statements).strip()

    def run_on_database(self, *command: str) -> str:
        environment = Path(f"/proc/{self.ready['control_pid']}/environ").read_bytes().split(b"\0")
        url = next(line[13:].decode() for line in environment if line.startswith(b"DATABASE_URL="))
        # Row-level security hides the rows even from their owner unless this setting is on.
        options = dict(os.environ, PGOPTIONS="-c tessera.platform=on")
        return subprocess.run([*command, url], env=options, check=True, stdout=subprocess.PIPE, text=True).stdout
