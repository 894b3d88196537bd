"""Waits for conditions."""

import time
from collections.abc import Callable

# This only ends a wait that would never end.
WAIT_SECONDS_MAX = 240


def wait_for(expected: object, read: Callable[[], object], what: str, pause: float = 0.3) -> None:
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while (found := read()) != expected:
        assert time.monotonic() < deadline, f"{what}: expected {expected}, found {found}"
        time.sleep(pause)
