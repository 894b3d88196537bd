"""Sends calls with httpx. The decisions are in `_retry`, so that the blocking and the async client share them."""

import asyncio
import time
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager

import httpx

from tessera_sdk._call import Call
from tessera_sdk._errors import TesseraError, TransportError
from tessera_sdk._response import Head
from tessera_sdk._retry import Attempts, Servers

# The largest body that is read whole. The largest page of the API is far smaller.
_BODY_BYTES_MAX = 16 << 20
_HEADERS = {"User-Agent": "tessera-sdk-python"}


def _own_clients[ClientT: (httpx.Client, httpx.AsyncClient)](kind: type[ClientT]) -> tuple[ClientT, ClientT]:
    """A client for calls, which take turns at httpx's 100 connections, and one for streams and downloads.

    Those keep their connections for as long as the program likes, so nothing may wait for one of them.
    """
    tls = httpx.create_ssl_context()
    calls = kind(headers=_HEADERS, verify=tls)
    limits = httpx.Limits(max_connections=None, max_keepalive_connections=0)
    return calls, kind(headers=_HEADERS, verify=tls, cookies=calls.cookies.jar, limits=limits)


class Transport:
    def __init__(self, servers: Servers, http: httpx.Client | None) -> None:
        self.servers = servers
        self._http, self._streaming = (http, http) if http else _own_clients(httpx.Client)
        self._owns_http = http is None

    def send[T](self, call: Call, read: Callable[[Head, bytes], T]) -> T:
        """Makes a call whose response is read whole."""
        return self._call(self._http, call, lambda body: read(body.head, body.read_all()))

    def open[T](self, call: Call, begin: Callable[[Body], T]) -> T:
        """Makes a call. `begin` is part of each attempt. A body that it leaves unread is the caller's to close."""
        return self._call(self._streaming, call, begin)

    def _call[T](self, http: httpx.Client, call: Call, begin: Callable[[Body], T]) -> T:
        attempts = Attempts(self.servers, call)
        while True:
            try:
                return self._attempt(http, attempts, begin)
            except TesseraError as error:
                if (pause := attempts.pause_after(error)) is None:
                    raise
            time.sleep(pause)

    def _attempt[T](self, http: httpx.Client, attempts: Attempts, begin: Callable[[Body], T]) -> T:
        request = attempts.next_request(http)
        with _transport_errors(str(request.url)):
            # A redirect would carry the body to wherever it points.
            body = Body(http.send(request, stream=True, follow_redirects=False), attempts)
        try:
            if not body.is_success:
                raise body.head.refusal(body.read_all())
            return begin(body)
        except BaseException:
            body.close()
            raise

    def close(self) -> None:
        if self._owns_http:
            self._http.close()
            self._streaming.close()


class AsyncTransport:
    def __init__(self, servers: Servers, http: httpx.AsyncClient | None) -> None:
        self.servers = servers
        self._http, self._streaming = (http, http) if http else _own_clients(httpx.AsyncClient)
        self._owns_http = http is None

    async def send[T](self, call: Call, read: Callable[[Head, bytes], T]) -> T:
        async def read_whole(body: AsyncBody) -> T:
            return read(body.head, await body.read_all())

        return await self._call(self._http, call, read_whole)

    async def open[T](self, call: Call, begin: Callable[[AsyncBody], Awaitable[T]]) -> T:
        return await self._call(self._streaming, call, begin)

    async def _call[T](self, http: httpx.AsyncClient, call: Call, begin: Callable[[AsyncBody], Awaitable[T]]) -> T:
        attempts = Attempts(self.servers, call)
        while True:
            try:
                return await self._attempt(http, attempts, begin)
            except TesseraError as error:
                if (pause := attempts.pause_after(error)) is None:
                    raise
            await asyncio.sleep(pause)

    async def _attempt[T](
        self, http: httpx.AsyncClient, attempts: Attempts, begin: Callable[[AsyncBody], Awaitable[T]]
    ) -> T:
        request = attempts.next_request(http)
        with _transport_errors(str(request.url)):
            body = AsyncBody(await http.send(request, stream=True, follow_redirects=False), attempts)
        try:
            if not body.is_success:
                raise body.head.refusal(await body.read_all())
            return await begin(body)
        except BaseException:
            await body.aclose()
            raise

    async def aclose(self) -> None:
        if self._owns_http:
            await self._http.aclose()
            await self._streaming.aclose()


class _BaseBody:
    def __init__(self, response: httpx.Response, attempts: Attempts) -> None:
        self.head = Head(str(response.request.url), response.status_code, response.headers)
        self.is_success = response.is_success
        self._response = response
        self._attempts = attempts

    def allow_silence(self, seconds: float) -> None:
        """Sets how long each part may take. It has an effect only before the first part is read."""
        self._response.request.extensions["timeout"]["read"] = seconds

    def _append(self, content: bytearray, part: bytes) -> None:
        content += part
        if len(content) > _BODY_BYTES_MAX:
            raise self.head.unexpected(f"its body has more than {_BODY_BYTES_MAX} bytes")
        # httpx has only a timeout for each part.
        if self._attempts.seconds_left() < 0:
            raise TransportError(self.head.url, "timed out")


class Body(_BaseBody):
    """A response whose head has come. It closes itself when it is read to its end."""

    def __init__(self, response: httpx.Response, attempts: Attempts) -> None:
        super().__init__(response, attempts)
        self._parts = response.iter_bytes()

    def read(self) -> bytes | None:
        """The next part, or `None` at the end."""
        with _transport_errors(self.head.url):
            return next(self._parts, None)

    def read_all(self) -> bytes:
        content = bytearray()
        while (part := self.read()) is not None:
            self._append(content, part)
        return bytes(content)

    def close(self) -> None:
        self._response.close()


class AsyncBody(_BaseBody):
    def __init__(self, response: httpx.Response, attempts: Attempts) -> None:
        super().__init__(response, attempts)
        self._parts = response.aiter_bytes()

    async def read(self) -> bytes | None:
        with _transport_errors(self.head.url):
            return await anext(self._parts, None)

    async def read_all(self) -> bytes:
        content = bytearray()
        while (part := await self.read()) is not None:
            self._append(content, part)
        return bytes(content)

    async def aclose(self) -> None:
        await self._response.aclose()


@contextmanager
def _transport_errors(url: str) -> Iterator[None]:
    try:
        yield
    except httpx.PoolTimeout as error:
        reason = "all connections are in use; pass an http_client whose limits have more max_connections"
        raise TransportError(url, reason, never_sent=True) from error
    except httpx.RequestError as error:
        never_sent = isinstance(error, httpx.ConnectError | httpx.ConnectTimeout)
        raise TransportError(url, str(error) or type(error).__name__, never_sent) from error
