"""What the shared scenarios do not cover. A transport of httpx stands in for the server."""

import asyncio
import json
import pickle
import ssl
import traceback
from collections.abc import Callable
from datetime import UTC, datetime, timedelta, timezone
from typing import Any

import httpx
import pytest
from standardwebhooks.webhooks import Webhook

import tessera_sdk as sdk
from tessera_sdk import mqtt
from tessera_sdk._frames import FRAME_BYTES_MAX

URL = "http://127.0.0.1:7880"
# A traceback quotes the lines of the test, so the secrets are not written there.
HIDDEN = "tsd_hidden"
LOGIN = ("acme.pump-1", HIDDEN)


class Server:
    """Gives all requests the same response."""

    def __init__(self, *parts: bytes, status: int = 200, content_type: str = "application/json") -> None:
        self.requests: list[httpx.Request] = []
        headers = {"Content-Type": content_type, "ETag": '"r1"', "Set-Cookie": "tessera=session; Path=/"}

        def respond(request: httpx.Request) -> httpx.Response:
            self.requests.append(request)
            return httpx.Response(status, headers=headers, content=iter(parts))

        self.http = httpx.Client(transport=httpx.MockTransport(respond))
        self.api = sdk.Tessera(URL, api_key=HIDDEN, http_client=self.http)


def event_server(*parts: bytes) -> Server:
    return Server(*parts, content_type="text/event-stream")


def test_a_client_without_a_key_sends_its_origin_and_the_cookie_of_its_user() -> None:
    server = Server(b"{}")
    api = sdk.Tessera(f"{URL}/api/v1/", http_client=server.http)
    api.sign_in(email="ada@example.com", password=HIDDEN)
    api.sign_out()
    request = server.requests[1]
    assert request.url == f"{URL}/api/v1/logout"
    assert (request.headers["Origin"], request.headers["Cookie"]) == (URL, "tessera=session")
    assert "Authorization" not in request.headers


def test_a_query_has_times_and_truth_values_and_a_single_page_has_the_size_of_the_server() -> None:
    server = Server(b'{"data": [], "nodes_missing": 1}')
    start = datetime(2027, 1, 1, 2, tzinfo=timezone(timedelta(hours=2)))
    assert list(server.api.get_tenant_usage("acme", from_=start)) == []
    assert server.api.list_clients("acme", online=False, prefix="it's+").page()["nodes_missing"] == 1
    assert [request.url.query for request in server.requests] == [
        b"from=2027-01-01T00%3A00%3A00Z&limit=500",
        b"online=false&prefix=it%27s%2B",
    ]


@pytest.mark.parametrize(
    "call",
    [
        lambda api: api.get_client_by_query("acme", client_id="\ud800"),
        lambda api: api.get_client_by_query("acme", client_id="x" * 100_000),
        lambda api: api.get_tenant(None),
        lambda api: api.put_ban("acme", "old", expires_at=datetime(2027, 1, 1)),
        lambda api: api.publish_message("acme", topic="a", payload=b"a", payload_base64="Yg=="),
        lambda api: api.publish_message("acme", topic="a", payload_base64=b"Yg=="),
        lambda api: api.patch_tenant("acme", if_match=""),
        lambda api: api.create_tenant(slug="acme", plan="pro", idempotency_key="a\r\nb: c"),
        lambda api: api.create_tenant(slug=b"acme", plan="pro"),
        lambda api: api.get_tenant_usage("acme", from_=datetime(2027, 1, 1)).page(),
    ],
)
def test_what_cannot_be_sent_as_it_is_is_not_sent(call: Callable[[sdk.Tessera], object]) -> None:
    server = Server(b"{}")
    with pytest.raises(sdk.InvalidArgumentError):
        call(server.api)
    assert server.requests == []


def test_secrets_can_be_read_but_are_not_shown() -> None:
    server = Server(json.dumps({"mqtt_username": "acme.pump-1", "secret": HIDDEN}).encode())
    created = server.api.create_credential("acme", username="pump-1")
    assert f"{created.data['secret']}" == HIDDEN
    assert HIDDEN in json.dumps(created.data)
    assert HIDDEN not in f"{created} {created.data} {vars(server.api._transport)}"


@pytest.mark.parametrize(
    "action",
    [
        lambda: sdk.Tessera(URL, api_key=f"{HIDDEN}\n"),
        lambda: sdk.Tessera(f"https://ada:{HIDDEN}@127.0.0.1"),
        lambda: sdk.verify_event_webhook(f"whsec_ü{HIDDEN}", {}, "[]"),
        lambda: Server(b"{}").api.sign_in(email="\ud800", password=HIDDEN),
        lambda: Server(f'{{"secret": "{HIDDEN}'.encode()).api.create_credential("acme", username="pump-1"),
    ],
)
def test_errors_show_no_secret(action: Callable[[], object]) -> None:
    with pytest.raises(sdk.TesseraError) as raised:
        action()
    assert HIDDEN not in "".join([repr(raised.value), *traceback.format_exception(raised.value)])


def test_a_refusal_names_the_wrong_members_and_can_be_pickled() -> None:
    errors = [{"pointer": "/slug", "code": "invalid", "detail": "is too long"}]
    problem = {"status": 422, "code": "validation_failed", "detail": "No.", "request_id": "req_1", "errors": errors}
    with pytest.raises(sdk.ApiError) as raised:
        Server(json.dumps(problem).encode(), status=422).api.create_tenant(slug="acme", plan="pro")
    copy = pickle.loads(pickle.dumps(raised.value))
    assert str(copy) == "validation_failed: No.; /slug is too long (request req_1)"


def test_pauses_double_up_to_their_bound(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("random.uniform", lambda _low, high: high)
    pauses = [sdk.RetryPolicy().pause(failures, sdk.TesseraError()) for failures in (1, 2, 6, 7, 5000)]
    assert pauses == [0.1, 0.2, 3.2, 5, 5]


@pytest.mark.parametrize(("timeout", "is_lost", "seconds"), [(30, False, 29), (70, False, 69), (70, True, 49)])
def test_a_call_tries_until_its_last_second_but_not_after_the_nodes_forget_its_key(
    monkeypatch: pytest.MonkeyPatch, timeout: int, is_lost: bool, seconds: int
) -> None:
    pauses: list[float] = []
    monkeypatch.setattr("time.sleep", pauses.append)
    monkeypatch.setattr("time.monotonic", lambda: sum(pauses))
    monkeypatch.setattr("random.uniform", lambda _low, high: high)

    def fail(_: httpx.Request) -> httpx.Response:
        raise httpx.ReadError("lost") if is_lost and not pauses else httpx.ConnectError("refused")

    http = httpx.Client(transport=httpx.MockTransport(fail))
    with pytest.raises(sdk.TransportError) as raised:
        sdk.MessageClient(URL, LOGIN, timeout=timeout, http_client=http).publish("a", "b", qos=2)
    assert (round(sum(pauses)), raised.value.never_sent) == (seconds, not is_lost)


def test_a_body_takes_times_and_bytes() -> None:
    server = Server(b"{}")
    server.api.put_ban("acme", "old", expires_at=datetime(2027, 1, 1, 2, tzinfo=timezone(timedelta(hours=2))))
    message: sdk.models.NewMessage = {"topic": "a", "payload": b"\xff\x00", "correlation_data": b""}
    server.api.publish_message("acme", **message)
    sdk.MessageClient(URL, LOGIN, http_client=server.http).publish_batch([message])
    sent = {"topic": "a", "payload_base64": "/wA=", "correlation_data_base64": ""}
    bodies = [json.loads(request.content) for request in server.requests]
    assert bodies == [{"expires_at": "2027-01-01T00:00:00Z"}, sent, {"messages": [sent]}]
    assert sdk.payload_bytes(message) == b"\xff\x00"


def test_a_response_that_comes_too_slowly_ends_at_the_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    server = Server(*[b" "] * 100, b"{}")
    seconds = iter(range(1000))
    monkeypatch.setattr("time.monotonic", lambda: next(seconds))
    with pytest.raises(sdk.TransportError, match="timed out"):
        server.api.whoami()
    assert len(server.requests) == 1


def test_a_download_comes_in_parts_which_may_split_a_character() -> None:
    text = "a,€\n".encode()
    download = Server(text[:3], text[3:]).api.get_tenant_usage_csv("acme")
    assert list(download) == [text[:3], text[3:]]
    assert download.text() == "a,€\n"


def test_an_async_download_is_read_whole() -> None:
    async def download() -> str:
        async with httpx.AsyncClient(transport=httpx.MockTransport(lambda _: httpx.Response(200, text="€"))) as http:
            return await sdk.AsyncTessera(URL, http_client=http).get_tenant_usage_csv("acme").text()

    assert asyncio.run(download()) == "€"


def test_a_stream_begins_at_the_given_position_and_tells_that_of_the_last_item() -> None:
    server = event_server(b"id: c1\n\nid: c2\ndata: {}\n\nid: c3\ndata: {}\n\n")
    with server.api.stream_events("acme", last_event_id="c0") as events:
        positions = [events.last_event_id]
        for _ in events:
            positions.append(events.last_event_id)
            events.close()
    assert positions == ["c1", "c2"]
    assert events.last_event_id == "c2"
    assert [request.headers["Last-Event-ID"] for request in server.requests] == ["c0"]


def test_a_trace_that_stops_before_its_end_is_an_error_and_is_not_begun_again() -> None:
    server = event_server(b'data: {"kind": "started"}\n\n')
    records = iter(server.api.stream_trace("acme", client_id="pump-1"))
    assert next(records)["kind"] == "started"
    with pytest.raises(sdk.TransportError):
        next(records)
    assert len(server.requests) == 1


def test_an_event_without_an_end_does_not_fill_the_memory() -> None:
    with pytest.raises(sdk.UnexpectedResponseError):
        event_server(b"data: ", b"x" * FRAME_BYTES_MAX, b"x").api.stream_events("acme").open()


def test_bytes_are_sent_in_base64_to_the_endpoints_that_take_http_with_a_token() -> None:
    server = Server(b'{"topic": "answers", "payload_base64": "/wA="}')
    plain: sdk.models.Endpoint = {"url": "mqtt://127.0.0.1:1883", "scheme": "mqtt", "host": "", "port": 1883}
    nodes = sdk.MessageClient([plain, "wss://[::1]:8084/mqtt"], "a.b.c", http_client=server.http)
    response = nodes.request("commands", b"\xff\x00", response_topic="answers")
    assert sdk.payload_bytes(response.data) == b"\xff\x00"
    [request] = server.requests
    assert request.url == "https://[::1]:8084/v1/requests"
    assert request.headers["Authorization"] == "Bearer a.b.c"
    assert json.loads(request.content) == {"topic": "commands", "payload_base64": "/wA=", "response_topic": "answers"}


@pytest.mark.parametrize(
    ("url", "expected"),
    [("mqtts://[::1]", ("::1", 8883, "tcp")), ("wss://127.0.0.1:443/mqtt", ("127.0.0.1", 443, "websockets"))],
)
def test_paho_gets_the_server_of_the_endpoint(url: str, expected: tuple[str, int, str]) -> None:
    client = mqtt.paho_client(url, LOGIN)
    assert (client.host, client.port, client.transport) == expected
    assert (client.username, client.password) == LOGIN
    with pytest.raises(ValueError, match="TLS has already been configured"):
        client.tls_set_context()


def test_paho_is_not_set_up_without_the_tls_or_the_secret_that_the_caller_expects() -> None:
    with pytest.raises(sdk.InvalidArgumentError, match="no TLS"):
        mqtt.paho_client("mqtt://127.0.0.1", LOGIN, ssl_context=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))
    credential: Any = {"mqtt_username": "acme.pump-1"}
    with pytest.raises(sdk.InvalidArgumentError, match="only when it is created"):
        mqtt.paho_client("mqtt://127.0.0.1", credential)


def test_a_login_webhook_is_verified_and_its_password_is_not_shown() -> None:
    secret, body, now = "whsec_c2VjcmV0", json.dumps({"password": HIDDEN}), datetime.now(UTC)
    signature = Webhook(secret).sign("msg_1", now, body)
    headers = {"Webhook-Id": "msg_1", "Webhook-Timestamp": str(int(now.timestamp())), "Webhook-Signature": signature}
    login = sdk.verify_login_webhook(secret, httpx.Headers(headers), body.encode())
    assert login == {"password": HIDDEN}
    assert HIDDEN not in repr(login)
