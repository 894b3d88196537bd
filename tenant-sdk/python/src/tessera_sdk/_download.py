"""Texts of any length."""

from collections.abc import AsyncIterator, Iterator
from contextlib import aclosing, closing
from dataclasses import replace

from tessera_sdk._call import Call
from tessera_sdk._transport import AsyncBody, AsyncTransport, Transport


class Download:
    """A text such as a CSV file. Iterate over its bytes, or read it whole. Each part may take the client's timeout."""

    def __init__(self, transport: Transport, call: Call) -> None:
        self._transport = transport
        self._call = replace(call, accept="*/*")

    def __iter__(self) -> Iterator[bytes]:
        with closing(self._transport.open(self._call, lambda body: body)) as body:
            body.allow_silence(self._transport.servers.timeout)
            yield from iter(body.read, None)

    def text(self) -> str:
        return b"".join(self).decode(errors="replace")


class AsyncDownload:
    """A text such as a CSV file. Iterate over its bytes with `async for`, or read it whole."""

    def __init__(self, transport: AsyncTransport, call: Call) -> None:
        self._transport = transport
        self._call = replace(call, accept="*/*")

    async def __aiter__(self) -> AsyncIterator[bytes]:
        async with aclosing(await self._transport.open(self._call, _unread)) as body:
            body.allow_silence(self._transport.servers.timeout)
            while (part := await body.read()) is not None:
                yield part

    async def text(self) -> str:
        return b"".join([part async for part in self]).decode(errors="replace")


async def _unread(body: AsyncBody) -> AsyncBody:
    return body
