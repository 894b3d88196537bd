"""Streams of server-sent events, and how they resume."""

import asyncio
import time
from collections import deque
from collections.abc import AsyncIterator, Iterator
from dataclasses import replace
from typing import Self

from tessera_sdk._call import Call
from tessera_sdk._errors import TesseraError, TransportError
from tessera_sdk._frames import FRAME_BYTES_MAX, Frame, FrameParser
from tessera_sdk._response import Head
from tessera_sdk._retry import RetryPolicy, may_repeat
from tessera_sdk._transport import AsyncBody, AsyncTransport, Body, Transport

_MEDIA_TYPE = "text/event-stream"
# The server sends a heartbeat every 15 seconds.
_SILENCE_SECONDS_MAX = 45


class _BaseStream[T]:
    """All that needs no input or output."""

    def __init__(self, call: Call, retry: RetryPolicy, is_resumable: bool, last_event_id: str | None) -> None:
        self._call = call
        self._retry = retry
        self._is_resumable = is_resumable
        self._last_event_id = last_event_id
        self._parser = FrameParser()
        self._frames: deque[Frame] = deque()
        self._failures = 0
        self._is_closed = False

    @property
    def last_event_id(self) -> str | None:
        """The position after the item that you got last. Store it when you have handled that item."""
        return self._last_event_id

    def _next_call(self) -> Call:
        return replace(self._call, accept=_MEDIA_TYPE, last_event_id=self._last_event_id)

    def _begin(self, body: Body | AsyncBody) -> None:
        if not body.head.headers.get("Content-Type", "").startswith(_MEDIA_TYPE):
            raise body.head.unexpected("it is no stream of events")
        body.allow_silence(_SILENCE_SECONDS_MAX)
        self._parser, self._frames = FrameParser(), deque()

    def _lacks_position(self) -> bool:
        # The first frame has the position. Without that, a break would lose the events until the next connection.
        return self._is_resumable and not self._frames

    def _add(self, head: Head, part: bytes | None) -> None:
        if part is None:
            raise TransportError(head.url, "the stream has stopped before its end")
        if self._parser.is_overfull:
            raise head.unexpected(f"an event has more than {FRAME_BYTES_MAX} bytes")
        self._frames += self._parser.push(part)
        if self._frames and self._frames[0].data is None:
            self._last_event_id = self._frames[0].id or self._last_event_id

    def _take(self, head: Head) -> T | None:
        """Handles the next frame, and returns its item if it has one."""
        frame = self._frames.popleft()
        item: T | None = None
        match frame:
            case Frame(event="end"):
                self._is_closed = True
            case Frame(event="problem"):
                raise head.refusal(frame.data or b"")
            case Frame(event=None, data=bytes(data)):
                item, self._failures = head.parse(data), 0
        self._last_event_id = frame.id or self._last_event_id
        return item

    def _pause_after(self, error: TesseraError) -> float | None:
        if not self._is_resumable or not may_repeat(error, is_repeatable=True, is_to_node=False):
            return None
        self._failures += 1
        return self._retry.pause(self._failures, error)


class EventStream[T](_BaseStream[T]):
    """A stream. `with` opens it, and no later item is missed. Iterate over it once.

    A stream that can resume does so by itself, for as long as its failures are temporary.
    """

    def __init__(
        self, transport: Transport, call: Call, *, is_resumable: bool = False, last_event_id: str | None = None
    ) -> None:
        super().__init__(call, transport.servers.retry, is_resumable, last_event_id)
        self._transport = transport
        self._body: Body | None = None

    def __enter__(self) -> Self:
        self.open()
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __iter__(self) -> Iterator[T]:
        with self:
            while not self._is_closed:
                if (item := self._step()) is not None:
                    yield item

    def open(self) -> None:
        """Returns when the stream is open. Iterating does this too."""
        if not self._is_closed:
            self._connected()

    def close(self) -> None:
        self._is_closed = True
        self._disconnect()

    def _step(self) -> T | None:
        try:
            body = self._connected()
            while not self._frames:
                self._add(body.head, body.read())
            return self._take(body.head)
        except TesseraError as error:
            self._disconnect()
            if (pause := self._pause_after(error)) is None:
                raise
        time.sleep(pause)
        return None

    def _connected(self) -> Body:
        def begin(body: Body) -> Body:
            self._begin(body)
            while self._lacks_position():
                self._add(body.head, body.read())
            return body

        self._body = self._body or self._transport.open(self._next_call(), begin)
        return self._body

    def _disconnect(self) -> None:
        body, self._body = self._body, None
        if body:
            body.close()


class AsyncEventStream[T](_BaseStream[T]):
    """A stream. `async with` opens it, and no later item is missed. Iterate over it once, with `async for`.

    A stream that can resume does so by itself, for as long as its failures are temporary. To end a loop that waits for
    an item, cancel its task.
    """

    def __init__(
        self, transport: AsyncTransport, call: Call, *, is_resumable: bool = False, last_event_id: str | None = None
    ) -> None:
        super().__init__(call, transport.servers.retry, is_resumable, last_event_id)
        self._transport = transport
        self._body: AsyncBody | None = None

    async def __aenter__(self) -> Self:
        await self.open()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def __aiter__(self) -> AsyncIterator[T]:
        async with self:
            while not self._is_closed:
                if (item := await self._step()) is not None:
                    yield item

    async def open(self) -> None:
        """Returns when the stream is open. Iterating does this too."""
        if not self._is_closed:
            await self._connected()

    async def aclose(self) -> None:
        self._is_closed = True
        await self._disconnect()

    async def _step(self) -> T | None:
        try:
            body = await self._connected()
            while not self._frames:
                self._add(body.head, await body.read())
            return self._take(body.head)
        except TesseraError as error:
            await self._disconnect()
            if (pause := self._pause_after(error)) is None:
                raise
        await asyncio.sleep(pause)
        return None

    async def _connected(self) -> AsyncBody:
        async def begin(body: AsyncBody) -> AsyncBody:
            self._begin(body)
            while self._lacks_position():
                self._add(body.head, await body.read())
            return body

        self._body = self._body or await self._transport.open(self._next_call(), begin)
        return self._body

    async def _disconnect(self) -> None:
        body, self._body = self._body, None
        if body:
            await body.aclose()
