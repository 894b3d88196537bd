"""Runs stages of the fixed set from one queue, and prints the wall time and the CPU time of each job.

usage: fixed_set.py STAGE...
"""

import signal
import sys
import time
from collections.abc import Sequence

import rust_tests
from job_queue import CpuTimes, Queue
from jobs import Job, Result, Running
from rust_tests import CARGO_OPTIONS, FIRST_BUILD, PREPARE, SECOND_BUILD, Count

TESSERA = "target/debug/tessera"
FIRST_SEEDS = 'for simulation in run service; do target/debug/tessera-sim "$simulation" --from 0 --seeds 4; done'
# Jobs start in this order, as far as their needs allow. So the first ones download their tools while Cargo compiles.
STAGES = (
    Job("format", ("cargo", "fmt", "--all", "--check")),
    Job("python", (".ci/python",), (PREPARE,)),
    Job("lint-infra", (".ci/lint-infra",), (PREPARE,)),
    Job("lint-console", (".ci/lint-console",), (PREPARE,)),
    Job("site", (".ci/site",), (PREPARE,)),
    Job("helm", (".ci/helm", TESSERA), (PREPARE, FIRST_BUILD)),
    Job("sdks", (".ci/sdks", TESSERA), (PREPARE, FIRST_BUILD), has_files_in_memory=True),
    Job(
        "journey",
        (".ci/console", TESSERA, "--grep", "the first five minutes"),
        (PREPARE, FIRST_BUILD),
        has_files_in_memory=True,
    ),
    Job("first-seeds", ("sh", "-ec", FIRST_SEEDS), (FIRST_BUILD,), only_computes=True),
    Job("clippy", (".ci/clippy", *CARGO_OPTIONS), (PREPARE, SECOND_BUILD), only_computes=True),
)


def jobs_of(stages: Sequence[str]) -> list[Job]:
    """The jobs of these stages, after the jobs that they need."""
    runs_tests = "tests" in stages
    chosen = [job for job in STAGES if job.name in stages]
    if runs_tests:
        chosen.append(rust_tests.doc_tests())
    needed = {name for job in chosen for name in job.needs} | ({PREPARE} if runs_tests else set())
    if SECOND_BUILD in needed:
        needed.add(FIRST_BUILD)
    preparations = [Job(PREPARE, (".ci/prepare",)), *rust_tests.build_jobs(runs_tests)]
    return [job for job in preparations if job.name in needed] + chosen


def report(result: Result) -> None:
    if result.failure:
        print_output(result)
    else:
        # Nobody should find packages on their machine that they were not told of.
        sys.stdout.writelines(f"{line}\n" for line in result.lines if line.startswith("installing "))
    tests = f", {rust_tests.count(result).passed} passed" if rust_tests.has_tests(result.job) else ""
    print(f"{times(result)}{tests}: {f'FAILED, {result.failure}' if result.failure else 'ok'}", flush=True)


def print_output(result: Result) -> None:
    """Leaves out what tells only of progress."""
    for line in result.lines:
        if not (rust_tests.is_cargo_message(line) or line.endswith(" ... ok") or is_compiling(line)):
            print(line)


def times(result: Result) -> str:
    return f"{result.seconds:6.0f} s {result.cpu_seconds:6.0f} s CPU  {result.job.name}"


def progress(running: Running) -> str:
    if rust_tests.has_tests(running.job):
        count = rust_tests.count_so_far(running.lines)
        return f"{running.job.name} ({count.passed} passed, {count.failed} failed)"
    built = sum(line.startswith('{"reason":"compiler-artifact"') for line in running.lines)
    return f"{running.job.name} ({built} targets done)" if built else running.job.name


def is_compiling(line: str) -> bool:
    return line.lstrip().startswith(("Compiling ", "Downloaded "))


def summarize(results: Sequence[Result], seconds: float, cpu: CpuTimes, runs_tests: bool) -> bool:
    """Prints the end of a run, and returns whether it has passed."""
    print("── the longest jobs")
    for result in sorted(results, key=lambda result: -result.seconds)[:10]:
        print(times(result))
    print(f"── {seconds:.0f} s in all, of which the cores were idle for {cpu.idle / (cpu.total or 1):.0%}")
    failed = [result.job.name for result in results if result.failure]
    if failed:
        print(f"── FAILED, with the output above: {', '.join(failed)}")
    if not runs_tests:
        return not failed
    count = sum((rust_tests.count(result) for result in results if rust_tests.has_tests(result.job)), Count())
    others = f"; {len(failed)} of {len(results)} jobs failed" if failed else ""
    print(f"{count.passed} tests passed and {count.failed} failed, doc tests included{others}")
    return not failed and count.passed > 0


def main(stages: Sequence[str]) -> int:
    # These end the run as Ctrl-C does, so that its jobs are stopped.
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    began_at, cpu_before = time.monotonic(), CpuTimes.now()
    try:
        results = Queue(jobs_of(stages), report, progress).run()
    except KeyboardInterrupt:
        return 130
    return 0 if summarize(results, time.monotonic() - began_at, CpuTimes.now().since(cpu_before), "tests" in stages) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
