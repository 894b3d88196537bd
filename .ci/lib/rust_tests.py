"""The jobs that build and run the Rust tests. The long test programs run while the others are built."""

import json
import os
import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from job_queue import CORES
from jobs import ROOT, Job, Result

# With the same options, no later call of Cargo compiles anything again.
CARGO_OPTIONS = ("--workspace", "--locked", "--config", ".ci/test-profile.toml")
PREPARE = "install packages"
FIRST_BUILD = "build programs"
SECOND_BUILD = "build other tests"
DOC_TESTS = "doc tests"
TEST_PREFIX = "test "
# These take longest, so they are built first, and start first.
LONG_PROGRAMS = ("e2e", "api")
# The tests of these packages have no timeouts on the real clock.
ONLY_COMPUTING = ("domain", "login-methods", "mqtt", "session", "tenancy", "sim")
SUMMARY = re.compile(r"test result: \w+\. (\d+) passed; (\d+) failed")
VERDICT = re.compile(r"test .* \.\.\. (ok|FAILED)$")


@dataclass(frozen=True)
class Count:
    passed: int = 0
    failed: int = 0

    def __add__(self, other: Count) -> Count:
        return Count(self.passed + other.passed, self.failed + other.failed)


def build_jobs(runs_tests: bool) -> list[Job]:
    """Together they compile and lint every target of the workspace, each once."""

    def build(name: str, needs: tuple[str, ...], targets: Iterable[str], is_long: bool) -> Job:
        command = ("cargo", "build", *CARGO_OPTIONS, "--message-format=json-render-diagnostics", "--bins", *targets)

        def announced_by(line: str) -> Job | None:
            job = test_program(line) if runs_tests else None
            # The second build announces the programs of the first one again.
            return job if job and job.is_long == is_long else None

        return Job(name, command, needs, only_computes=True, is_long=True, announced_by=announced_by)

    return [
        build(FIRST_BUILD, (), (f"--test={name}" for name in LONG_PROGRAMS), is_long=True),
        build(SECOND_BUILD, (FIRST_BUILD,), ["--tests"], is_long=False),
    ]


def doc_tests() -> Job:
    return Job(DOC_TESTS, ("cargo", "test", *CARGO_OPTIONS, "--doc", "--no-fail-fast"), (SECOND_BUILD,), only_computes=True)


def test_program(line: str) -> Job | None:
    """The job for the test program that a line of Cargo's output announces."""
    message = json.loads(line) if is_cargo_message(line) else {}
    if not message.get("executable") or not message["profile"]["test"]:
        return None
    name, package = message["target"]["name"], Path(message["manifest_path"]).parent
    only_computes = package.name in ONLY_COMPUTING
    # A test of e2e starts several processes.
    threads = min(len(CORES), 8) if only_computes or name == "e2e" else min(2 * len(CORES), 16)
    kind = message["target"]["kind"][0]
    return Job(
        f"{TEST_PREFIX}{os.path.relpath(package, ROOT)} {name if kind == 'test' else kind}",
        (message["executable"], f"--test-threads={threads}"),
        # Tests start the workspace's programs, which Cargo may link later than the test program.
        needs=(PREPARE, FIRST_BUILD),
        only_computes=only_computes,
        is_long=name in LONG_PROGRAMS,
        folder=package,
        has_files_in_memory=True,
    )


def is_cargo_message(line: str) -> bool:
    return line.startswith('{"reason":')


def has_tests(job: Job) -> bool:
    return job.name == DOC_TESTS or job.name.startswith(TEST_PREFIX)


def count_so_far(lines: Sequence[str]) -> Count:
    verdicts = [match[1] for match in map(VERDICT.match, lines) if match]
    return Count(verdicts.count("ok"), verdicts.count("FAILED"))


def count(result: Result) -> Count:
    summaries = [Count(int(match[1]), int(match[2])) for match in map(SUMMARY.match, result.lines) if match]
    if result.job.name == DOC_TESTS:
        return sum(summaries, Count())
    # A program that has crashed has no summary. A test that starts its own program again adds one before the last.
    return summaries[-1] if summaries else count_so_far(result.lines)
