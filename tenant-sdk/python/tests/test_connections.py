"""Open streams hold up neither further streams nor calls. Only real connections go through the pool of httpx."""

import asyncio
import threading
from collections.abc import Iterator
from contextlib import AsyncExitStack, ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

import tessera_sdk as sdk

# By default, httpx has 100 connections.
STREAMS = 110


class Handler(BaseHTTPRequestHandler):
    """A call gets a cookie. A stream needs it, and stays open until its client closes it."""

    def do_GET(self) -> None:
        if not self.path.endswith("/stream"):
            self.wfile.write(b"HTTP/1.0 200 OK\r\nSet-Cookie: tessera=session; Path=/\r\n\r\n{}")
        elif self.headers["Cookie"] == "tessera=session":
            self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: text/event-stream\r\n\r\nid: c0\n\n")
            self.rfile.read()
        else:
            self.send_error(401)


@pytest.fixture
def url() -> Iterator[str]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def test_a_blocking_client_has_many_streams(url: str) -> None:
    with sdk.Tessera(url) as api, ExitStack() as streams:
        api.whoami()
        for _ in range(STREAMS):
            streams.enter_context(api.stream_events("acme"))
        assert api.whoami().status == 200


def test_an_async_client_has_many_streams(url: str) -> None:
    async def run() -> None:
        async with sdk.AsyncTessera(url) as api, AsyncExitStack() as streams:
            await api.whoami()
            for _ in range(STREAMS):
                await streams.enter_async_context(api.stream_events("acme"))
            assert (await api.whoami()).status == 200

    asyncio.run(run())
