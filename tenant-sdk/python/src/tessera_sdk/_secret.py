"""Keeps secrets out of logs and tracebacks."""

from typing import Any

from tessera_sdk._generated.secrets import SECRET_MEMBERS


class Secret(str):
    """A text whose `repr` shows nothing of it, so neither does that of a dictionary that holds it."""

    __slots__ = ()

    def __repr__(self) -> str:
        return "Secret(…)"


def hide_secrets(members: dict[str, Any], names: frozenset[str] = SECRET_MEMBERS) -> dict[str, Any]:
    for name in names:
        if isinstance(members.get(name), str):
            members[name] = Secret(members[name])
    return members
