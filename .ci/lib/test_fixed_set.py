"""A run must never pass although one of its jobs has failed. .ci/python runs these tests."""

import contextlib
import io
import json
import re
import unittest
from unittest import mock

import fixed_set
import job_queue
import rust_tests
from job_queue import CpuTimes, Queue
from jobs import ROOT, Job

PASSED = "test result: ok. 3 passed; 0 failed"


def shell(name: str, script: str, needs: tuple[str, ...] = ()) -> Job:
    return Job(name, ("sh", "-c", script), needs)


def run(*jobs: Job) -> tuple[bool, list[str]]:
    """Returns whether the run has passed, and the lines that it has printed."""
    with contextlib.redirect_stdout(io.StringIO()) as output:
        results = Queue(jobs, fixed_set.report, fixed_set.progress).run()
        has_passed = fixed_set.summarize(results, 0, CpuTimes.now(), runs_tests=True)
    return has_passed, output.getvalue().splitlines()


class FixedSetTest(unittest.TestCase):
    def test_the_last_line_counts_programs_and_doc_tests(self) -> None:
        has_passed, lines = run(shell("test a", f"echo '{PASSED}'"), shell("doc tests", f"echo '{PASSED}'; echo '{PASSED}'"))
        self.assertTrue(has_passed)
        self.assertEqual(lines[-1], "9 tests passed and 0 failed, doc tests included")

    def test_a_program_that_crashes_fails_the_run_and_shows_its_output(self) -> None:
        crash = "echo 'test a ... ok'; echo 'test b ... FAILED'; printf 'last words'; kill -KILL $$"
        has_passed, lines = run(shell("test a", crash), shell("test b", f"echo '{PASSED}'"))
        self.assertFalse(has_passed)
        self.assertIn("last words", lines)
        self.assertEqual(lines[-1], "4 tests passed and 1 failed, doc tests included; 1 of 2 jobs failed")

    def test_a_run_without_tests_fails(self) -> None:
        self.assertFalse(run(shell("test a", "true"))[0])

    def test_no_job_starts_after_a_failed_need(self) -> None:
        passing = f"echo '{PASSED}'"
        has_passed, lines = run(
            shell("test c", passing, ("test b",)), shell("test b", passing, ("build",)), shell("build", "false")
        )
        self.assertFalse(has_passed)
        self.assertEqual(lines[-1], "0 tests passed and 0 failed, doc tests included; 3 of 3 jobs failed")

    def test_the_job_that_a_last_line_announces_is_run(self) -> None:
        build = Job("build", ("echo", "test a"), announced_by=lambda line: shell(line, f"echo '{PASSED}'"))
        self.assertEqual(run(build)[1][-1], "3 tests passed and 0 failed, doc tests included")

    def test_a_test_program_waits_for_the_programs_that_it_starts(self) -> None:
        message = {
            "reason": "compiler-artifact",
            "executable": "e2e",
            "profile": {"test": True},
            "target": {"name": "e2e", "kind": ["test"]},
            "manifest_path": str(ROOT / "server/Cargo.toml"),
        }
        job = rust_tests.test_program(json.dumps(message))
        self.assertIn(rust_tests.FIRST_BUILD, job.needs if job else ())

    def test_a_silent_job_is_shown_and_at_last_killed(self) -> None:
        with mock.patch.multiple(job_queue, SILENCE_MAX_SECONDS=0, HANGS_AFTER_SECONDS=1):
            has_passed, lines = run(shell("silent", "sleep 1000"))
        self.assertFalse(has_passed)
        self.assertIn("running: silent", lines[0])
        self.assertTrue(any(line.endswith("FAILED, no output for 1 s") for line in lines))

    def test_a_job_that_gets_no_cpu_time_may_be_silent(self) -> None:
        displaced = Job("test a", ("sh", "-c", f"sleep 2; echo '{PASSED}'"), only_computes=True)
        with (
            mock.patch.multiple(job_queue, MEASURE_SECONDS=0, HANGS_AFTER_SECONDS=1),
            mock.patch.object(CpuTimes, "has_room", return_value=False),
        ):
            self.assertTrue(run(displaced)[0])

    def test_each_stage_of_the_script_has_jobs_with_all_that_they_need(self) -> None:
        (stages,) = re.findall(r"^fixed=\((.*)\)$", (ROOT / ".ci/run").read_text(), re.MULTILINE)
        self.assertEqual(set(stages.split()), {"tests", *(job.name for job in fixed_set.STAGES)})
        for stage in stages.split():
            jobs = fixed_set.jobs_of([stage])
            self.assertLessEqual({name for job in jobs for name in job.needs}, {job.name for job in jobs})
