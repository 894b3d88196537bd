"""When a request is sent again, to which server, and after how long."""

import math
import random
import time
from collections.abc import Mapping
from dataclasses import dataclass, field

import httpx

from tessera_sdk._call import Call
from tessera_sdk._errors import ApiError, InvalidArgumentError, TesseraError, TransportError, UnexpectedResponseError

_CONNECT_SECONDS_MAX = 5
# A timeout of 0 would make a socket non-blocking.
_TIMEOUT_SECONDS_MIN = 0.001
# A pause is cut short so that the attempt after it has this much time.
_LAST_ATTEMPT_SECONDS = 1
# Nodes remember an idempotency key for a minute. A repetition that comes later would be delivered again.
_REPUBLISH_SECONDS_MAX = 50


@dataclass(frozen=True, kw_only=True)
class RetryPolicy:
    """How often a client sends a request, and for how many seconds it pauses in between."""

    attempts: int = 100
    """How often a request is sent at most. With 1, it is never repeated. By default, the timeout comes first."""
    first_pause: float = 0.1
    """The first pause is a random part of this, which doubles each time."""
    max_pause: float = 5
    """No pause is longer, unless the server asks for it."""

    def __post_init__(self) -> None:
        if not (self.attempts >= 1 and self.first_pause >= 0 and self.max_pause >= 0):
            raise InvalidArgumentError("attempts must be at least 1, and pauses at least 0")

    def pause(self, failures: int, error: TesseraError) -> float:
        """The pause after so many failures. It is random, so that clients that failed together return apart."""
        if isinstance(error, ApiError) and error.retry_after is not None:
            return error.retry_after
        return random.uniform(0, min(self.first_pause * 2 ** min(failures - 1, 32), self.max_pause))


DEFAULT_RETRY = RetryPolicy()
DEFAULT_TIMEOUT = 30.0


def may_repeat(error: TesseraError, *, is_repeatable: bool, is_to_node: bool) -> bool:
    """Whether another attempt can help and does no harm."""
    match error:
        case TransportError():
            return error.never_sent or is_repeatable
        case UnexpectedResponseError(status=502 | 503 | 504):
            return is_repeatable
        case ApiError(status=429):
            return error.code != "limit_reached" or is_repeatable
        case ApiError(status=503):
            return error.code == "overloaded" or is_to_node or is_repeatable
        case ApiError(code="idempotency_in_progress"):
            return True
        case ApiError():
            return is_repeatable and (error.status == 408 or error.status >= 500)
        case _:
            return False


def _blames_server(error: TesseraError) -> bool:
    if isinstance(error, ApiError):
        return error.status >= 500 and error.code != "no_response"
    return isinstance(error, TransportError | UnexpectedResponseError)


@dataclass(kw_only=True)
class Servers:
    """Where a client sends its requests, as whom, and how patiently. It stays with one server until that fails."""

    urls: list[str]
    headers: Mapping[str, str] = field(repr=False)
    are_nodes: bool
    timeout: float
    retry: RetryPolicy
    current: int = 0

    def __post_init__(self) -> None:
        if not 0 < self.timeout < math.inf:
            raise InvalidArgumentError("the timeout must be finite and above 0")


class Attempts:
    """The attempts of one call. All have the same idempotency key."""

    def __init__(self, servers: Servers, call: Call) -> None:
        self._servers = servers
        self._call = call
        self._target = call.target()
        self._headers = {**servers.headers, **call.new_headers()}
        self._content = call.content()
        self._deadline = time.monotonic() + servers.timeout + call.wait
        self._repeat_until = self._deadline
        self._begun = 0.0
        self._may_be_done = False
        self._count = 0
        self._server = servers.current

    def next_request(self, http: httpx.Client | httpx.AsyncClient) -> httpx.Request:
        self._count += 1
        self._begun = time.monotonic()
        self._server = self._servers.current
        left = max(self.seconds_left(), _TIMEOUT_SECONDS_MIN)
        timeout = httpx.Timeout(left, connect=min(left, _CONNECT_SECONDS_MAX))
        url = self._servers.urls[self._server] + self._target
        try:
            return http.build_request(
                self._call.method, url, headers=self._headers, content=self._content, timeout=timeout
            )
        except httpx.InvalidURL as error:
            raise InvalidArgumentError(str(error)) from None

    def seconds_left(self) -> float:
        return self._deadline - time.monotonic()

    def pause_after(self, error: TesseraError) -> float | None:
        """The pause before the next attempt, or `None` if there is none."""
        servers = self._servers
        # Calls that fail together move on by one server, not by one each.
        if _blames_server(error) and servers.current == self._server:
            servers.current = (self._server + 1) % len(servers.urls)
        # The first attempt of a conditional write may itself have changed the ETag.
        is_repeatable = self._call.is_repeatable and self._call.if_match is None and self._call.if_none_match is None
        self._note_outcome(error)
        pause, left = servers.retry.pause(self._count, error), self._repeat_until - time.monotonic()
        is_asked_for = isinstance(error, ApiError) and error.retry_after is not None
        if not is_asked_for and left > _LAST_ATTEMPT_SECONDS:
            pause = min(pause, left - _LAST_ATTEMPT_SECONDS)
        is_over = self._count >= servers.retry.attempts + len(servers.urls) - 1 or pause >= left
        if is_over or not may_repeat(error, is_repeatable=is_repeatable, is_to_node=servers.are_nodes):
            return None
        return pause

    def _note_outcome(self, error: TesseraError) -> None:
        """Once an attempt may have been done, that holds for the whole call."""
        self._may_be_done |= not may_repeat(error, is_repeatable=False, is_to_node=self._servers.are_nodes)
        if self._may_be_done and self._servers.are_nodes:
            self._repeat_until = min(self._repeat_until, self._begun + _REPUBLISH_SECONDS_MAX)
        if self._may_be_done and isinstance(error, TransportError):
            error.never_sent = False
