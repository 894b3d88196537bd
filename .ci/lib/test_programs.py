"""Builds the workspace's test programs, runs several at a time, and prints the time of each.

`cargo test` runs one program after the other, which leaves processors idle while tests wait for timers and disks.
usage: test_programs.py cargo test [OPTION]...
"""

import json
import os
import re
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

CORES = len(os.sched_getaffinity(0))
# These run first, one at a time. They start whole clusters, whose leases and elections follow the real time.
ALONE = ("e2e",)
# The tests of these packages only compute. They get the processor time that the others leave. The longest come last, so
# that the wait for a processor does not use up their time limit.
COMPUTING = ("domain", "login-methods", "mqtt", "session", "tenancy", "sim")
PROGRAMS_AT_ONCE = 2
# These start next, so that none of them runs alone at the end.
LONGEST = ("api", "serving", "tessera_shard", "ports")
# A program that runs longer hangs.
SECONDS_MAX = 1200
MEMORY_FOLDER = "/dev/shm"
MEMORY_BYTES_NEEDED = 4 << 30


@dataclass(frozen=True)
class Program:
    name: str
    package: Path
    executable: Path

    def __str__(self) -> str:
        return f"{os.path.relpath(self.package)} {self.name}"

    def rank(self) -> int:
        return LONGEST.index(self.name) if self.name in LONGEST else len(LONGEST)

    def only_computes(self) -> bool:
        return self.package.name in COMPUTING

    def threads(self) -> int:
        # A test of e2e starts several processes, and PostgreSQL.
        return min(CORES, 8) if self.name == "e2e" else min(2 * CORES, 16)


@dataclass(frozen=True)
class Result:
    program: Program
    has_passed: bool
    output: str

    def passed_tests(self) -> int:
        counts = re.findall(r"^test result: \w+\. (\d+) passed", self.output, re.MULTILINE)
        return int(counts[-1]) if counts else 0


def build(cargo_test: list[str]) -> list[Program]:
    command = [*cargo_test, "--no-run", "--message-format=json-render-diagnostics"]
    built = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if built.returncode != 0:
        sys.exit(built.returncode)
    messages = map(json.loads, built.stdout.splitlines())
    return [
        Program(message["target"]["name"], Path(message["manifest_path"]).parent, Path(message["executable"]))
        for message in messages
        if message.get("executable") and message["profile"]["test"]
    ]


def memory_folder() -> str | None:
    """A file system in memory with enough room, if there is one. Syncs cost nothing there, and power failures are simulated."""
    if "TMPDIR" in os.environ or not os.access(MEMORY_FOLDER, os.W_OK):
        return None
    system = os.statvfs(MEMORY_FOLDER)
    has_room = system.f_bavail * system.f_frsize >= MEMORY_BYTES_NEEDED
    return MEMORY_FOLDER if has_room and not system.f_flag & os.ST_NOEXEC else None


def run(program: Program) -> Result:
    begin = time.monotonic()
    niceness = "19" if program.only_computes() else "0"
    command = ["nice", "-n", niceness, "timeout", "--foreground", str(SECONDS_MAX), str(program.executable)]
    # A file instead of a pipe, which a process that a failed test has left behind would keep open.
    with (
        tempfile.TemporaryFile("w+", errors="replace") as output,
        tempfile.TemporaryDirectory(dir=memory_folder(), ignore_cleanup_errors=True) as folder,
    ):
        # PostgreSQL runs as another user if the tests run as root.
        os.chmod(folder, 0o1777)
        status = subprocess.call(
            [*command, f"--test-threads={program.threads()}"],
            cwd=program.package,
            env={**os.environ, "TMPDIR": folder},
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
        )
        output.seek(0)
        result = Result(program, status == 0, output.read())
    verdict = "ok" if result.has_passed else f"FAILED with status {status}"
    print(f"{time.monotonic() - begin:6.1f} s {result.passed_tests():4} passed  {program}: {verdict}", flush=True)
    return result


def run_all(programs: list[Program]) -> list[Result]:
    alone = [program for program in programs if program.name in ALONE]
    computing = [program for name in COMPUTING for program in programs if program.package.name == name]
    others = [program for program in programs if program not in alone + computing]
    with ThreadPoolExecutor(1) as background, ThreadPoolExecutor(PROGRAMS_AT_ONCE) as pool:
        results = [run(program) for program in alone]
        # Beside those, these would get so little processor time that they could be taken for hanging.
        computed = background.map(run, computing)
        return [*results, *pool.map(run, others), *computed]


def main() -> int:
    begin = time.monotonic()
    programs = sorted(build(sys.argv[1:]), key=Program.rank)
    built = time.monotonic()
    results = run_all(programs)
    failures = [result for result in results if not result.has_passed]
    for failure in failures:
        print(f"\n── {failure.program}\n{failure.output}")
    tests = sum(result.passed_tests() for result in results)
    print(f"{tests} tests passed; {len(failures)} of {len(results)} programs failed.", end=" ")
    print(f"Building took {built - begin:.0f} s, and running {time.monotonic() - built:.0f} s.")
    return 1 if failures or tests == 0 else 0


if __name__ == "__main__":
    sys.exit(main())
