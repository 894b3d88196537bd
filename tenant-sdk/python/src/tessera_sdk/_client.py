"""The clients of the REST API."""

import os
from typing import Self

import httpx

from tessera_sdk._call import checked_headers, parse_url
from tessera_sdk._errors import InvalidArgumentError
from tessera_sdk._generated.async_operations import AsyncOperations
from tessera_sdk._generated.operations import Operations
from tessera_sdk._retry import DEFAULT_RETRY, DEFAULT_TIMEOUT, RetryPolicy, Servers
from tessera_sdk._transport import AsyncTransport, Transport


class Tessera(Operations):
    """A client of the REST API. Threads can share it. Close it, or use it in a `with` statement.

    Args:
        url: The address of the API, with or without `/v1`.
        api_key: An API key: `tsk_…`. Without one, the client acts as the user for whom it has called `sign_in`.
        timeout: How many seconds a call may take with all its attempts.
        retry: How often a request is sent.
        http_client: Your own client, for example with a private certificate authority. It is yours to close.
    """

    def __init__(
        self,
        url: str,
        *,
        api_key: str | None = None,
        timeout: float = DEFAULT_TIMEOUT,
        retry: RetryPolicy = DEFAULT_RETRY,
        http_client: httpx.Client | None = None,
    ) -> None:
        self._transport = Transport(_servers(url, api_key, timeout, retry), http_client)

    @classmethod
    def from_env(
        cls,
        *,
        timeout: float = DEFAULT_TIMEOUT,
        retry: RetryPolicy = DEFAULT_RETRY,
        http_client: httpx.Client | None = None,
    ) -> Self:
        """A client for the environment variables `TESSERA_API_URL` and `TESSERA_API_KEY`."""
        url, api_key = _variable("TESSERA_API_URL"), _variable("TESSERA_API_KEY")
        return cls(url, api_key=api_key, timeout=timeout, retry=retry, http_client=http_client)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._transport.close()


class AsyncTessera(AsyncOperations):
    """`Tessera` for asyncio. Close it with `aclose`, or use it in an `async with` statement."""

    def __init__(
        self,
        url: str,
        *,
        api_key: str | None = None,
        timeout: float = DEFAULT_TIMEOUT,
        retry: RetryPolicy = DEFAULT_RETRY,
        http_client: httpx.AsyncClient | None = None,
    ) -> None:
        self._transport = AsyncTransport(_servers(url, api_key, timeout, retry), http_client)

    @classmethod
    def from_env(
        cls,
        *,
        timeout: float = DEFAULT_TIMEOUT,
        retry: RetryPolicy = DEFAULT_RETRY,
        http_client: httpx.AsyncClient | None = None,
    ) -> Self:
        """A client for the environment variables `TESSERA_API_URL` and `TESSERA_API_KEY`."""
        url, api_key = _variable("TESSERA_API_URL"), _variable("TESSERA_API_KEY")
        return cls(url, api_key=api_key, timeout=timeout, retry=retry, http_client=http_client)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        await self._transport.aclose()


def _servers(text: str, api_key: str | None, timeout: float, retry: RetryPolicy) -> Servers:
    url = parse_url(text, ("https", "http"))
    # The API takes a user's write without `Origin` for a forgery.
    origin = f"{url.scheme}://{url.netloc.decode()}"
    headers = checked_headers({"Origin": origin} if api_key is None else {"Authorization": f"Bearer {api_key}"})
    urls = [origin + url.raw_path.decode().rstrip("/").removesuffix("/v1")]
    return Servers(urls=urls, headers=headers, are_nodes=False, timeout=timeout, retry=retry)


def _variable(name: str) -> str:
    if not (value := os.environ.get(name)):
        raise InvalidArgumentError(f"the environment variable {name} is not set")
    return value
