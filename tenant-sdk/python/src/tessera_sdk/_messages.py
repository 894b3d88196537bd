"""The clients that send messages to the nodes over HTTP."""

from base64 import b64decode, b64encode
from collections.abc import Iterable, Mapping
from typing import Any, Self, Unpack

import httpx

from tessera_sdk._call import Call, checked_headers, parse_url, with_base64
from tessera_sdk._errors import InvalidArgumentError
from tessera_sdk._login import Login, username_and_password
from tessera_sdk._response import Response, read_json
from tessera_sdk._retry import DEFAULT_RETRY, DEFAULT_TIMEOUT, RetryPolicy, Servers
from tessera_sdk._transport import AsyncTransport, Transport
from tessera_sdk.models import (
    BatchResults,
    Endpoint,
    MessageOptions,
    NewMessage,
    PublishResult,
    ReceivedMessage,
    RequestOptions,
)

# The longest time that a node waits for a device's response.
_REQUEST_SECONDS_MAX = 30
# A port for MQTT over WebSocket also takes HTTP.
_HTTP_SCHEMES = {"https": "https", "http": "http", "wss": "https", "ws": "http"}


class MessageClient:
    """Sends messages to the nodes over HTTP, with the login, the policy and the limits of an MQTT client.

    It needs no control plane. If a node fails, it goes on with the next one. Threads can share it.

    Args:
        endpoints: The nodes: their URLs, or the list of `get_endpoints`, of which those that take HTTP are used.
        login: A `Login`, or the text of a token. `None` only if `http_client` presents a client certificate.
        timeout: How many seconds a call may take with all its attempts.
        retry: How often a request is sent. Each further endpoint adds an attempt.
        http_client: Your own client, for example with a private certificate authority. It is yours to close.
    """

    def __init__(
        self,
        endpoints: str | Iterable[Endpoint | str],
        login: Login | str | None,
        *,
        timeout: float = DEFAULT_TIMEOUT,
        retry: RetryPolicy = DEFAULT_RETRY,
        http_client: httpx.Client | None = None,
    ) -> None:
        self._transport = Transport(_servers(endpoints, login, timeout, retry), http_client)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._transport.close()

    def publish(
        self, topic: str, payload: str | bytes, *, idempotency_key: str | None = None, **options: Unpack[MessageOptions]
    ) -> Response[PublishResult]:
        """Publishes a message, by default with QoS 1.

        With QoS 0 or 1, it is sent again only if it surely was not published. With QoS 2, it is sent again after any
        temporary failure, and is delivered once.

        Args:
            topic: The topic, without wildcards.
            payload: Text is sent as UTF-8.
            idempotency_key: Only for QoS 2: within a minute, the same message with the same key is delivered once.
                By default it is random.
            **options: The members of `MessageOptions`, such as `qos` and `retain`.
        """
        return self._transport.send(_publish(new_message(topic, payload, **options), idempotency_key), read_json)

    def publish_batch(
        self, messages: Iterable[NewMessage], *, idempotency_key: str | None = None
    ) -> Response[BatchResults]:
        """Publishes up to 100 messages of `new_message` in order. Each has its own result, so look at all of them."""
        return self._transport.send(_publish_batch(list(messages), idempotency_key), read_json)

    def request(self, topic: str, payload: str | bytes, **options: Unpack[RequestOptions]) -> Response[ReceivedMessage]:
        """Publishes a message, and returns what the device publishes to `response_topic`.

        Raises:
            ApiError: With the code `no_receivers` if nobody subscribes, and with `no_response` after `timeout_seconds`.
        """
        return self._transport.send(_request(topic, payload, options), read_json)

    def merge_retained(self, topic: str, patch: Mapping[str, object]) -> Response[PublishResult]:
        """Merges a JSON object into the retained message of a topic. Writers of different members lose no update."""
        return self._transport.send(_merge_retained(topic, patch), read_json)


class AsyncMessageClient:
    """`MessageClient` for asyncio. Close it with `aclose`, or use it in an `async with` statement."""

    def __init__(
        self,
        endpoints: str | Iterable[Endpoint | str],
        login: Login | str | None,
        *,
        timeout: float = DEFAULT_TIMEOUT,
        retry: RetryPolicy = DEFAULT_RETRY,
        http_client: httpx.AsyncClient | None = None,
    ) -> None:
        self._transport = AsyncTransport(_servers(endpoints, login, timeout, retry), http_client)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        await self._transport.aclose()

    async def publish(
        self, topic: str, payload: str | bytes, *, idempotency_key: str | None = None, **options: Unpack[MessageOptions]
    ) -> Response[PublishResult]:
        """Publishes a message, as `MessageClient.publish` does."""
        return await self._transport.send(_publish(new_message(topic, payload, **options), idempotency_key), read_json)

    async def publish_batch(
        self, messages: Iterable[NewMessage], *, idempotency_key: str | None = None
    ) -> Response[BatchResults]:
        """Publishes up to 100 messages of `new_message` in order. Each has its own result, so look at all of them."""
        return await self._transport.send(_publish_batch(list(messages), idempotency_key), read_json)

    async def request(
        self, topic: str, payload: str | bytes, **options: Unpack[RequestOptions]
    ) -> Response[ReceivedMessage]:
        """Publishes a message and returns the device's response, as `MessageClient.request` does."""
        return await self._transport.send(_request(topic, payload, options), read_json)

    async def merge_retained(self, topic: str, patch: Mapping[str, object]) -> Response[PublishResult]:
        """Merges a JSON object into a retained message, as `MessageClient.merge_retained` does."""
        return await self._transport.send(_merge_retained(topic, patch), read_json)


def new_message(topic: str, payload: str | bytes, **options: Unpack[MessageOptions]) -> NewMessage:
    """A message with a payload of text or bytes."""
    message: NewMessage = _body(topic, payload, options)
    return message


def payload_bytes(message: Mapping[str, Any]) -> bytes:
    """The payload of a message as bytes, whether it has come as text or in Base64."""
    message = with_base64(message)
    encoded: str | None = message.get("payload_base64")
    text: str = message.get("payload") or ""
    return text.encode() if encoded is None else b64decode(encoded)


def _body(topic: str, payload: str | bytes, options: Mapping[str, object]) -> Any:
    member = {"payload": payload} if isinstance(payload, str) else {"payload_base64": b64encode(payload).decode()}
    return {"topic": topic, **member, **options}


def _publish(message: NewMessage, key: str | None) -> Call:
    return Call("POST", ("v1", "messages"), body=message, idempotency_key=key, is_repeatable=message.get("qos") == 2)


def _publish_batch(messages: list[NewMessage], key: str | None) -> Call:
    path, is_repeatable = ("v1", "messages", "batch"), any(message.get("qos") == 2 for message in messages)
    body = {"messages": [with_base64(message) for message in messages]}
    return Call("POST", path, body=body, idempotency_key=key, is_repeatable=is_repeatable)


def _request(topic: str, payload: str | bytes, options: RequestOptions) -> Call:
    body = _body(topic, payload, options)
    return Call("POST", ("v1", "requests"), body=body, is_repeatable=False, wait=_REQUEST_SECONDS_MAX)


def _merge_retained(topic: str, patch: Mapping[str, object]) -> Call:
    return Call("PATCH", ("v1", "retained"), query={"topic": topic}, body=patch, is_repeatable=True)


def _servers(
    endpoints: str | Iterable[Endpoint | str], login: Login | str | None, timeout: float, retry: RetryPolicy
) -> Servers:
    listed = [endpoints] if isinstance(endpoints, str) else endpoints
    texts = [endpoint if isinstance(endpoint, str) else endpoint.get("http_url") for endpoint in listed]
    urls = [_http_url(text) for text in texts if text is not None]
    if not urls:
        raise InvalidArgumentError("none of the endpoints takes HTTP")
    headers = checked_headers({"Authorization": None if login is None else _authorization(login)})
    return Servers(urls=urls, headers=headers, are_nodes=True, timeout=timeout, retry=retry)


def _http_url(text: str) -> str:
    url = parse_url(text, _HTTP_SCHEMES)
    path = url.raw_path.decode().rstrip("/").removesuffix("/mqtt")
    return f"{_HTTP_SCHEMES[url.scheme]}://{url.netloc.decode()}{path}"


def _authorization(login: Login | str) -> str:
    if isinstance(login, str):
        return f"Bearer {login}"
    username, password = username_and_password(login)
    if not isinstance(login, tuple) and "token" in login:
        return f"Bearer {password}"
    if ":" in username:
        raise InvalidArgumentError("a user name with a colon cannot log in over HTTP")
    return "Basic " + b64encode(f"{username}:{password}".encode()).decode()
