"""The list of attempts."""

from collections.abc import Callable
from dataclasses import dataclass

from tenants import Tenant

Run = Callable[[Tenant, Tenant], None]


@dataclass(frozen=True)
class Attempt:
    """`run` gets the attacker and the victim. It raises an exception if the sentence is not true."""

    # The name of the function, for `--only`.
    name: str
    sentence: str
    run: Run
    # Whether it tries to get from one tenant to the other. Otherwise it tries to keep rights that were taken away.
    crosses: bool


ATTEMPTS: list[Attempt] = []


def attempt(sentence: str, *, crosses: bool = True) -> Callable[[Run], Run]:
    """Adds a function to the list."""

    def add(run: Run) -> Run:
        ATTEMPTS.append(Attempt(run.__name__, sentence, run, crosses))
        return run

    return add
