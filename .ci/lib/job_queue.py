"""Runs jobs from one queue, as many at once as keep all cores busy.

Most tests wait for timers, sockets and other processes, and fail if they get no CPU time for long. They run with normal
priority, and a further one starts only while the running ones leave room. Jobs that only compute get the rest of the CPU time.
"""

import os
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path

from jobs import Job, Result, Running

CORES = os.sched_getaffinity(0)
LOOK_EVERY_SECONDS = 0.1
# The load is measured over this time, and one further job of each priority may start after it.
MEASURE_SECONDS = 1
# This many cores must be unused for a further job to start.
ROOM_MIN = 0.4
# A job may wait at first and compute later, so the load alone is no bound.
JOBS_PER_PRIORITY_MAX = len(CORES) + 1
SILENCE_MAX_SECONDS = 30
# A job hangs if it prints nothing for this long. Each test prints a line when it ends.
HANGS_AFTER_SECONDS = 1200
# After an interrupt, scripts have this long to stop their servers.
STOP_SECONDS = 10


@dataclass(frozen=True)
class CpuTimes:
    """The seconds that this process's cores have spent, since the machine has started."""

    idle: float
    # With a lower priority than normal.
    nice: float
    total: float

    @staticmethod
    def now() -> CpuTimes:
        names = {f"cpu{core}" for core in CORES}
        rows = [line.split() for line in Path("/proc/stat").read_text().splitlines()]
        ticks = [[int(number) for number in row[1:9]] for row in rows if row[0] in names]
        seconds = [sum(column) / os.sysconf("SC_CLK_TCK") for column in zip(*ticks, strict=True)] or [0.0] * 8
        _user, nice, _system, idle, waiting_for_disk, *_ = seconds
        return CpuTimes(idle + waiting_for_disk, nice, sum(seconds))

    def since(self, before: CpuTimes) -> CpuTimes:
        return CpuTimes(self.idle - before.idle, self.nice - before.nice, self.total - before.total)

    def has_room(self, only_computes: bool) -> bool:
        """Whether a further job would have had room in this span of time. A normal job displaces those that only compute."""
        unused = self.idle if only_computes else self.idle + self.nice
        return unused * len(CORES) >= ROOM_MIN * self.total


class Queue:
    """`report` is told each result. `progress` describes a running job, for the lines that break a silence."""

    def __init__(self, jobs: Iterable[Job], report: Callable[[Result], None], progress: Callable[[Running], str]) -> None:
        self._waiting = list(jobs)
        self._running: list[Running] = []
        self._results: dict[str, Result] = {}
        self._report = report
        self._progress = progress
        self._began_at = self._printed_at = self._measured_at = time.monotonic()
        self._cpu_times = CpuTimes.now()

    def run(self) -> list[Result]:
        """Returns a result for each job, also for those that were announced, and those that could not start."""
        try:
            while self._waiting or self._running:
                load = self._measure()
                self._excuse_displaced(load)
                self._collect()
                self._fail_those_that_cannot_start()
                self._start_next(load)
                self._break_silence()
                time.sleep(LOOK_EVERY_SECONDS)
        finally:
            self._stop_all()
        return list(self._results.values())

    def _collect(self) -> None:
        for running in list(self._running):
            # The output is read afterwards, so that none of an ended job is missed.
            has_ended = running.has_ended()
            self._waiting += running.read()
            hangs = time.monotonic() - running.last_output_at > HANGS_AFTER_SECONDS
            if has_ended or hangs:
                self._running.remove(running)
                self._add(running.finish(None if has_ended else f"no output for {HANGS_AFTER_SECONDS} s"))

    def _fail_those_that_cannot_start(self) -> None:
        for job in list(self._waiting):
            failed = [name for name in job.needs if name in self._results and self._results[name].failure]
            if failed:
                self._waiting.remove(job)
                self._add(Result(job, f"not run, because it needs {failed[0]}"))

    def _excuse_displaced(self, load: CpuTimes | None) -> None:
        """While normal jobs take all cores, the silence of a job that only computes is no sign that it hangs."""
        if load is not None and not load.has_room(only_computes=False):
            for running in self._running:
                if running.job.only_computes:
                    running.last_output_at = time.monotonic()

    def _start_next(self, load: CpuTimes | None) -> None:
        passed = {name for name, result in self._results.items() if not result.failure}
        ready = [job for job in self._waiting if passed.issuperset(job.needs)]
        ready.sort(key=lambda job: not job.is_long)
        for only_computes in (False, True):
            job = next((job for job in ready if job.only_computes == only_computes), None)
            count = sum(running.job.only_computes == only_computes for running in self._running)
            has_room = load is not None and load.has_room(only_computes) and count < JOBS_PER_PRIORITY_MAX
            if job and (count == 0 or has_room):
                self._waiting.remove(job)
                self._running.append(Running(job))

    def _measure(self) -> CpuTimes | None:
        """Returns the load once in each `MEASURE_SECONDS`."""
        if time.monotonic() - self._measured_at < MEASURE_SECONDS:
            return None
        before, self._cpu_times, self._measured_at = self._cpu_times, CpuTimes.now(), time.monotonic()
        return self._cpu_times.since(before)

    def _add(self, result: Result) -> None:
        self._results[result.job.name] = result
        self._report(result)
        self._printed_at = time.monotonic()

    def _break_silence(self) -> None:
        now = time.monotonic()
        if now - self._printed_at >= SILENCE_MAX_SECONDS:
            running = "; ".join(map(self._progress, self._running))
            print(f"   after {now - self._began_at:.0f} s, running: {running}", flush=True)
            self._printed_at = now

    def _stop_all(self) -> None:
        for running in self._running:
            running.terminate()
        deadline = time.monotonic() + STOP_SECONDS
        while time.monotonic() < deadline and not all(running.has_ended() for running in self._running):
            time.sleep(LOOK_EVERY_SECONDS)
        for running in self._running:
            running.finish()
