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
PROGRAMS_AT_ONCE = 2
# These run first, one at a time. The API has time limits of about a second, which an overloaded machine does not keep.
ALONE = ("api",)
# These start next, so that none of them runs alone at the end.
LONGEST = ("e2e", "serving", "tessera_shard")
# A program that runs longer hangs.
SECONDS_MAX = 1200


@dataclass(frozen=True)
class Program:
    name: str
    package: Path
    executable: Path

    def __str__(self) -> str:
        return f"{os.path.relpath(self.package)} {self.name}"

    def rank(self) -> int:
        return LONGEST.index(self.name) if self.name in LONGEST else len(LONGEST)

    def threads(self) -> int:
        # A test of e2e starts several processes, and PostgreSQL.
        return min(CORES + 1, 8) if self.name == "e2e" else min(2 * CORES, 16)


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


def run(program: Program) -> Result:
    begin = time.monotonic()
    command = ["timeout", "--foreground", str(SECONDS_MAX), str(program.executable)]
    # A file instead of a pipe, which a process that a failed test has left behind would keep open.
    with tempfile.TemporaryFile("w+", errors="replace") as output:
        status = subprocess.call(
            [*command, f"--test-threads={program.threads()}"],
            cwd=program.package,
            stdin=subprocess.DEVNULL,
            stdout=output,
            stderr=output,
        )
        output.seek(0)
        result = Result(program, status == 0, output.read())
    verdict = "ok" if result.has_passed else f"FAILED with status {status}"
    print(f"{time.monotonic() - begin:6.1f} s {result.passed_tests():4} passed  {program}: {verdict}", flush=True)
    return result


def main() -> int:
    begin = time.monotonic()
    programs = sorted(build(sys.argv[1:]), key=Program.rank)
    built = time.monotonic()
    results = [run(program) for program in programs if program.name in ALONE]
    with ThreadPoolExecutor(PROGRAMS_AT_ONCE) as pool:
        results += pool.map(run, [program for program in programs if program.name not in ALONE])
    failures = [result for result in results if not result.has_passed]
    for failure in failures:
        print(f"\n── {failure.program}\n{failure.output}")
    tests = sum(result.passed_tests() for result in results)
    print(f"{tests} tests passed; {len(failures)} of {len(results)} programs failed.", end=" ")
    print(f"Building took {built - begin:.0f} s, and running {time.monotonic() - built:.0f} s.")
    return 1 if failures or tests == 0 else 0


if __name__ == "__main__":
    sys.exit(main())
