"""A job is one command of a run: a build, a test program or a stage. This module starts it, and collects its output."""

import contextlib
import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
MEMORY_FOLDER = "/dev/shm"
MEMORY_BYTES_NEEDED = 4 << 30


@dataclass(frozen=True)
class Job:
    name: str
    command: tuple[str, ...]
    # The names of the jobs that must have passed before this one starts.
    needs: tuple[str, ...] = ()
    # Such a job has no timeouts, so it can do with the CPU time that the others leave.
    only_computes: bool = False
    # Such a job starts before the others, so that it does not run alone at the end.
    is_long: bool = False
    folder: Path = ROOT
    # Its TMPDIR is in memory, if there is room. Syncs cost nothing there, and tests simulate power failures.
    has_files_in_memory: bool = False
    # Returns the job that a line of this one's output announces, if any.
    announced_by: Callable[[str], Job | None] = lambda line: None


@dataclass(frozen=True)
class Result:
    job: Job
    # Why the job has failed. None if it has passed.
    failure: str | None
    lines: tuple[str, ...] = ()
    seconds: float = 0
    # That of the job's process, and of the processes that it has waited for.
    cpu_seconds: float = 0


class Running:
    """The process of a job, in a process group of its own."""

    def __init__(self, job: Job) -> None:
        self.job = job
        self.lines: list[str] = []
        self.started_at = self.last_output_at = time.monotonic()
        self._unfinished_line = b""
        self._cleanup = contextlib.ExitStack()
        # A file instead of a pipe, which a process that a failed test has left behind would keep open.
        output = self._cleanup.enter_context(tempfile.NamedTemporaryFile("ab"))
        self._output = self._cleanup.enter_context(open(output.name, "rb"))
        self._process = subprocess.Popen(
            ["nice", "-n", "19" if job.only_computes else "0", *job.command],
            cwd=job.folder,
            env=self._environment(),
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
            # Not a new session: Linux would then give it a fair share of the CPU, whatever its niceness.
            preexec_fn=os.setpgrp,
        )

    def read(self) -> list[Job]:
        """Adds the new output to `lines`, and returns the jobs that it announces."""
        data = self._output.read()
        if data:
            self.last_output_at = time.monotonic()
        *whole, self._unfinished_line = (self._unfinished_line + data).split(b"\n")
        new = [line.decode(errors="replace") for line in whole]
        self.lines += new
        return [job for job in map(self.job.announced_by, new) if job]

    def has_ended(self) -> bool:
        return os.waitid(os.P_PID, self._process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT) is not None

    def terminate(self) -> None:
        """Asks the job's processes to end, so that a script can stop its servers."""
        self._signal(signal.SIGTERM)

    def finish(self, failure: str | None = None) -> Result:
        """Kills what is left of the job, and removes its files. Without `failure`, its exit status decides."""
        self._signal(signal.SIGKILL)
        _, status, usage = os.wait4(self._process.pid, 0)
        code = self._process.returncode = os.waitstatus_to_exitcode(status)
        if self._unfinished_line:
            self.lines.append(self._unfinished_line.decode(errors="replace"))
        self._cleanup.close()
        failure = failure or (f"exit status {code}" if code else None)
        seconds = time.monotonic() - self.started_at
        return Result(self.job, failure, tuple(self.lines), seconds, usage.ru_utime + usage.ru_stime)

    def _signal(self, number: signal.Signals) -> None:
        # The group keeps its id until its leader is waited for. What sudo has started belongs to root.
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(self._process.pid, number)

    def _environment(self) -> dict[str, str]:
        if not self.job.has_files_in_memory:
            return dict(os.environ)
        folder = self._cleanup.enter_context(tempfile.TemporaryDirectory(dir=memory_folder(), ignore_cleanup_errors=True))
        # PostgreSQL runs as another user if the tests run as root.
        os.chmod(folder, 0o1777)
        return {**os.environ, "TMPDIR": folder}


def memory_folder() -> str | None:
    """A file system in memory with enough room, unless the user has chosen a TMPDIR."""
    if "TMPDIR" in os.environ or not os.access(MEMORY_FOLDER, os.W_OK):
        return None
    system = os.statvfs(MEMORY_FOLDER)
    has_room = system.f_bavail * system.f_frsize >= MEMORY_BYTES_NEEDED
    return MEMORY_FOLDER if has_room and not system.f_flag & os.ST_NOEXEC else None
