"""Lists, which come in pages."""

from collections.abc import AsyncIterator, Iterator
from dataclasses import replace
from typing import Any

from tessera_sdk._call import Call
from tessera_sdk._response import Head
from tessera_sdk._transport import AsyncTransport, Transport

# The most items that the API puts into a page.
_PAGE_ITEMS_MAX = 500


class Pager[ItemT, PageT]:
    """A list. Iterate over it, and its pages are fetched as you need them."""

    def __init__(self, transport: Transport, call: Call) -> None:
        self._transport = transport
        self._call = call

    def __iter__(self) -> Iterator[ItemT]:
        for page in self.pages():
            yield from _items(page)

    def page(self) -> PageT:
        """Only the page that `cursor` and `limit` name."""
        page: PageT = self._transport.send(self._call, _read_page)
        return page

    def pages(self) -> Iterator[PageT]:
        """Each page. Without a `limit`, they are as large as the API allows."""
        call: Call | None = _first_call(self._call)
        while call:
            page = self._transport.send(call, _read_page)
            call = _next_call(call, page)
            yield page


class AsyncPager[ItemT, PageT]:
    """A list. Iterate over it with `async for`, and its pages are fetched as you need them."""

    def __init__(self, transport: AsyncTransport, call: Call) -> None:
        self._transport = transport
        self._call = call

    async def __aiter__(self) -> AsyncIterator[ItemT]:
        async for page in self.pages():
            for item in _items(page):
                yield item

    async def page(self) -> PageT:
        """Only the page that `cursor` and `limit` name."""
        page: PageT = await self._transport.send(self._call, _read_page)
        return page

    async def pages(self) -> AsyncIterator[PageT]:
        """Each page. Without a `limit`, they are as large as the API allows."""
        call: Call | None = _first_call(self._call)
        while call:
            page = await self._transport.send(call, _read_page)
            call = _next_call(call, page)
            yield page


def _first_call(call: Call) -> Call:
    return replace(call, query={**call.query, "limit": _PAGE_ITEMS_MAX}) if call.query.get("limit") is None else call


def _next_call(call: Call, page: Any) -> Call | None:
    cursor = page.get("next_cursor")
    return None if cursor is None else replace(call, query={**call.query, "cursor": cursor})


def _read_page(head: Head, body: bytes) -> Any:
    page = head.parse(body)
    if not isinstance(page.get("data"), list):
        raise head.unexpected("it is no page of a list")
    return page


def _items(page: Any) -> list[Any]:
    items: list[Any] = page["data"]
    return items
