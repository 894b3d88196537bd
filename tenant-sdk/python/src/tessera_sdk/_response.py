"""Reads responses."""

import json
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from tessera_sdk._errors import ApiError, TesseraError, UnexpectedResponseError
from tessera_sdk._secret import hide_secrets

_PROBLEM_MEMBERS = {"status": int, "code": str, "detail": str, "request_id": str}


@dataclass(frozen=True)
class Response[T]:
    """A successful response."""

    data: T
    status: int
    """202 means that a write is stored, but that not all nodes had it in time for `wait="applied"`."""
    headers: Mapping[str, str] = field(repr=False)


@dataclass(frozen=True)
class Versioned[T](Response[T]):
    """A successful response with a resource that can be changed."""

    etag: str
    """Pass it as `if_match`, and a write fails with status 412 if somebody has changed the resource since."""


@dataclass(frozen=True)
class Head:
    """What is known of a response before its body."""

    url: str
    status: int
    headers: Mapping[str, str] = field(repr=False)

    def parse(self, text: bytes) -> Any:
        """The object that a body or an event holds."""
        if (members := _parse_object(text)) is None:
            raise self.unexpected("it is no JSON object")
        return members

    def refusal(self, text: bytes) -> TesseraError:
        """The error for what should be a problem document."""
        problem: Any = _parse_object(text) or {}
        if not all(isinstance(problem.get(name), type_) for name, type_ in _PROBLEM_MEMBERS.items()):
            return self.unexpected("it is no problem document")
        seconds = self.headers.get("Retry-After", "")
        return ApiError(problem, int(seconds) if re.fullmatch("[0-9]{1,9}", seconds) else None)

    def unexpected(self, reason: str) -> UnexpectedResponseError:
        return UnexpectedResponseError(self.url, self.status, reason)


def read_nothing(head: Head, _body: bytes) -> Response[None]:
    return Response(None, head.status, head.headers)


def read_json(head: Head, body: bytes) -> Response[Any]:
    return Response(head.parse(body), head.status, head.headers)


def read_optional(head: Head, body: bytes) -> Response[Any]:
    return read_json(head, body) if body else read_nothing(head, body)


def read_versioned(head: Head, body: bytes) -> Versioned[Any]:
    if "ETag" not in head.headers:
        raise head.unexpected("it has no ETag")
    return Versioned(head.parse(body), head.status, head.headers, head.headers["ETag"])


def _parse_object(text: bytes) -> Any:
    # The error of the parser is dropped, because it holds the text, which may have a secret.
    try:
        value = json.loads(text, object_hook=hide_secrets)
    except ValueError, RecursionError:
        return None
    return value if isinstance(value, dict) else None
