"""What a method asks of the server, and how that is written in HTTP."""

import json
import re
import secrets
from base64 import b64encode
from collections.abc import Collection, Mapping
from dataclasses import KW_ONLY, dataclass, field
from datetime import UTC, datetime
from typing import Any
from urllib.parse import quote

import httpx

from tessera_sdk._errors import InvalidArgumentError

QueryValue = str | int | bool | datetime | None

# The members of a message that have a twin in Base64.
_BINARY_MEMBERS = ("payload", "correlation_data")


@dataclass(frozen=True)
class Call:
    method: str
    path: tuple[str, ...]
    _: KW_ONLY
    is_repeatable: bool
    """Whether it may be sent again when it is unknown whether it was done."""
    query: Mapping[str, QueryValue] = field(default_factory=dict)
    body: Mapping[str, object] | None = field(default=None, repr=False)
    if_match: str | None = None
    if_none_match: str | None = None
    idempotency_key: str | None = None
    accept: str = "application/json"
    last_event_id: str | None = None
    wait: float = 0
    """How many seconds the server may wait on purpose. They are added to the timeout."""

    def target(self) -> str:
        """The path and the query."""
        pairs = [f"{name}={_encode(_text(name, value))}" for name, value in self.query.items() if value is not None]
        return "/" + "/".join(map(_encode_segment, self.path)) + (f"?{'&'.join(pairs)}" if pairs else "")

    def new_headers(self) -> dict[str, str]:
        """The headers, with a new idempotency key if it needs one."""
        key = self.idempotency_key
        if key is None and self.method == "POST" and self.is_repeatable:
            key = secrets.token_hex(16)
        media_type = "application/merge-patch+json" if self.method == "PATCH" else "application/json"
        return checked_headers(
            {
                "Accept": self.accept,
                "Content-Type": None if self.body is None else media_type,
                "If-Match": self.if_match,
                "If-None-Match": self.if_none_match,
                "Idempotency-Key": key,
                "Last-Event-ID": self.last_event_id,
            }
        )

    def content(self) -> bytes | None:
        if self.body is None:
            return None
        try:
            body = with_base64(self.body)
            text = json.dumps(body, ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_json_value)
            return text.encode()
        except (TypeError, ValueError) as error:
            reason = str(error)
        # It is raised out here because the `repr` of a `UnicodeEncodeError` has the whole body, with any password.
        raise InvalidArgumentError(f"the body cannot be written as JSON: {reason}")


def with_base64(message: Mapping[str, Any]) -> dict[str, Any]:
    """A copy in which bytes have moved to the members that end in `_base64`."""
    copy = dict(message)
    for name in _BINARY_MEMBERS:
        if isinstance(value := copy.get(name), bytes | bytearray | memoryview):
            if copy.get(f"{name}_base64") is not None:
                raise InvalidArgumentError(f"give either {name} or {name}_base64")
            del copy[name]
            copy[f"{name}_base64"] = b64encode(bytes(value)).decode()
    return copy


def _json_value(value: object) -> str:
    if isinstance(value, datetime):
        return _text("a datetime", value)
    # In a member that ends in `_base64`, nobody can tell raw bytes from the result of `b64encode`.
    if isinstance(value, bytes | bytearray | memoryview):
        raise TypeError(f"only {' and '.join(_BINARY_MEMBERS)} take bytes")
    raise TypeError(f"it has a value of the type {type(value).__name__}")


def checked_headers(headers: Mapping[str, str | None]) -> dict[str, str]:
    """The headers that have a value. An error does not show the value, as that of httpx would: it may be a secret."""
    for name, value in headers.items():
        if value is not None and not re.fullmatch(r"[!-~]([ -~]*[!-~])?", value):
            raise InvalidArgumentError(f"the header {name} must be printable ASCII, with no space at either end")
    return {name: value for name, value in headers.items() if value is not None}


def parse_url(text: str, schemes: Collection[str]) -> httpx.URL:
    """Reads an address. An error does not show it, because it may have a password."""
    try:
        url = httpx.URL(text)
    except httpx.InvalidURL:
        url = httpx.URL()
    has_more = url.userinfo or url.query or url.fragment
    if url.scheme not in schemes or not url.host or not 0 <= (url.port or 0) < 1 << 16 or has_more:
        raise InvalidArgumentError(
            f"a URL needs a host and one of the schemes {', '.join(schemes)}, and may have no login, query or fragment"
        )
    return url.copy_with(query=None, fragment=None)


def _encode_segment(name: str) -> str:
    # Encoding does not protect a name: HTTP libraries resolve `%2E%2E` like `..`, and some proxies decode slashes,
    # merge them, or cut off what follows a semicolon.
    if not isinstance(name, str) or any(part.partition(";")[0] in ("", ".", "..") for part in re.split(r"[/\\]", name)):
        raise InvalidArgumentError(f"{name!r} is no valid name: as a part of a path it could lead to another resource")
    return _encode(name)


def _encode(text: str) -> str:
    try:
        return quote(text, safe="")
    except UnicodeEncodeError:
        raise InvalidArgumentError(f"{text!r} is no valid Unicode") from None


def _text(name: str, value: QueryValue) -> str:
    match value:
        case bool():
            return "true" if value else "false"
        case datetime() if value.utcoffset() is None:
            raise InvalidArgumentError(f"{name} needs a time zone")
        case datetime():
            return value.astimezone(UTC).isoformat().replace("+00:00", "Z")
        case str():
            return value
        case _:
            return str(value)
