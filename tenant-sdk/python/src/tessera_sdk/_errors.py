"""The errors. Each passes all its arguments to `Exception`, so that it can be pickled."""

from tessera_sdk.models import FieldError, Problem


class TesseraError(Exception):
    """The base of all errors of this package."""


class ApiError(TesseraError):
    """The server has refused a request, and says why."""

    def __init__(self, problem: Problem, retry_after: int | None = None) -> None:
        super().__init__(problem, retry_after)
        self.problem = problem
        """The whole problem document."""
        self.status = problem["status"]
        self.code = problem["code"]
        """The fixed code of the refusal, such as `not_found`. Later servers may send further codes."""
        self.detail = problem["detail"]
        self.request_id = problem["request_id"]
        """Finds the request in the server's log."""
        self.errors: list[FieldError] = problem.get("errors") or []
        """With status 422: what is wrong with each member of the body."""
        self.current_etag = problem.get("current_etag")
        """With status 412: the `ETag` that the resource has now."""
        self.retry_after = retry_after
        """How many seconds the server asks you to wait before the next attempt."""

    def __str__(self) -> str:
        # `detail` often tells the first errors itself.
        further = [error for error in self.errors if error["detail"] not in self.detail]
        details = [self.detail, *(f"{error['pointer']} {error['detail']}" for error in further)]
        return f"{self.code}: {'; '.join(details)} (request {self.request_id})"


class TransportError(TesseraError):
    """No whole response has come in time."""

    def __init__(self, url: str, reason: str, never_sent: bool = False) -> None:
        super().__init__(url, reason, never_sent)
        self.url = url
        self.reason = reason
        self.never_sent = never_sent
        """Whether no connection was made, so that nothing was done."""

    def __str__(self) -> str:
        return f"no response from {self.url}: {self.reason}"


class UnexpectedResponseError(TesseraError):
    """The response is not one of Tessera. It may come from a proxy or from another service."""

    def __init__(self, url: str, status: int, reason: str) -> None:
        super().__init__(url, status, reason)
        self.url = url
        self.status = status
        self.reason = reason

    def __str__(self) -> str:
        return f"unexpected response from {self.url} with status {self.status}: {self.reason}"


class InvalidArgumentError(TesseraError, ValueError):
    """An argument or an option cannot be used. Nothing was sent."""


class InvalidSignatureError(TesseraError):
    """A request to your webhook is not signed with its secret, or was not signed within five minutes of now."""
