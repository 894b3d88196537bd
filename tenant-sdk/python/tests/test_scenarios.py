"""Runs the scenarios that all SDKs share, blocking and with asyncio. Their server judges requests and outcomes."""

import asyncio
import json
import subprocess
import sys
from collections.abc import AsyncIterable, Awaitable, Iterable, Iterator
from itertools import islice
from pathlib import Path
from typing import Any

import httpx
import pytest

import tessera_sdk as sdk

SERVER = Path(__file__).resolve().parents[2] / "scenarios/server.py"
API_KEY = "tsk_test"
LOGIN = ("acme.backend", "secret")

Json = dict[str, Any]


@pytest.fixture
def scenarios() -> Iterator[list[Json]]:
    with subprocess.Popen([sys.executable, SERVER], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as server:
        assert server.stdout
        listed = json.loads(server.stdout.readline())
        assert listed
        yield listed


def test_the_blocking_clients_pass(scenarios: list[Json]) -> None:
    def run(scenario: Json, http: httpx.Client) -> Json:
        api = sdk.Tessera(scenario["urls"][0], api_key=API_KEY, retry=retry(scenario), http_client=http)
        nodes = sdk.MessageClient(scenario["urls"], LOGIN, retry=retry(scenario), http_client=http)
        try:
            result = call(api, nodes, scenario["call"], scenario["arguments"])
            if isinstance(result, Iterable):
                return {"items": list(islice(result, scenario["arguments"].get("count")))}
            return single(result)
        except sdk.TesseraError as error:
            return {"error": describe(error)}

    with httpx.Client(trust_env=False) as http:
        outcomes = [run(scenario, http) for scenario in scenarios]
    assert faults(scenarios, outcomes) == {}


def test_the_async_clients_pass(scenarios: list[Json]) -> None:
    async def run(scenario: Json, http: httpx.AsyncClient) -> Json:
        api = sdk.AsyncTessera(scenario["urls"][0], api_key=API_KEY, retry=retry(scenario), http_client=http)
        nodes = sdk.AsyncMessageClient(scenario["urls"], LOGIN, retry=retry(scenario), http_client=http)
        try:
            result = call(api, nodes, scenario["call"], scenario["arguments"])
            if isinstance(result, AsyncIterable):
                return {"items": await take(result, scenario["arguments"].get("count"))}
            return single(await result) if isinstance(result, Awaitable) else {"items": result}
        except sdk.TesseraError as error:
            return {"error": describe(error)}

    async def run_all() -> list[Json]:
        async with httpx.AsyncClient(trust_env=False) as http:
            return [await run(scenario, http) for scenario in scenarios]

    assert faults(scenarios, asyncio.run(run_all())) == {}


def retry(scenario: Json) -> sdk.RetryPolicy:
    return sdk.RetryPolicy(attempts=scenario["attempts"] or sdk.RetryPolicy().attempts, first_pause=0.001)


def call(
    api: sdk.Tessera | sdk.AsyncTessera, nodes: sdk.MessageClient | sdk.AsyncMessageClient, name: str, given: Json
) -> Any:
    tenant, body, key = given.get("tenant", ""), given.get("body", {}), given.get("idempotency_key")
    match name:
        case "get_tenant":
            return api.get_tenant(tenant)
        case "ensure_tenant":
            return api.ensure_tenant(tenant, if_none_match=given.get("if_none_match"), **body)
        case "patch_tenant":
            return api.patch_tenant(tenant, if_match=given.get("if_match"), **body)
        case "create_credential":
            return api.create_credential(tenant, wait=given.get("wait"), idempotency_key=key, **body)
        case "delete_credential":
            return api.delete_credential(tenant, given["credential"])
        case "get_client":
            return api.get_client(tenant, given["client_id"])
        case "get_client_by_query":
            return api.get_client_by_query(tenant, client_id=given["client_id"])
        case "list_tenants":
            return api.list_tenants(status=given.get("status"))
        case "stream_events":
            return api.stream_events(tenant, client_id=given.get("client_id"))
        case "publish":
            return nodes.publish(idempotency_key=key, **body)
        case "publish_batch":
            return nodes.publish_batch(body["messages"], idempotency_key=key)
        case "merge_retained":
            return nodes.merge_retained(given["topic"], body)
        case "request":
            return nodes.request(**body)
        case "verify_integration":
            return sdk.verify_integration_request(given["secret"], given["headers"], body)
        case "verify_webhook":
            return sdk.verify_event_webhook(given["secret"], given["headers"], body)
    raise AssertionError(f"unknown call: {name}")


def single(response: sdk.Response[Any]) -> Json:
    return {"value": response.data, "etag": response.etag if isinstance(response, sdk.Versioned) else None}


async def take(source: AsyncIterable[Any], count: int | None) -> list[Any]:
    items = []
    async for item in source:
        items.append(item)
        if len(items) == count:
            break
    return items


def describe(error: sdk.TesseraError) -> Json:
    match error:
        case sdk.ApiError():
            members = ("status", "code", "request_id", "errors", "current_etag")
            described = {name: getattr(error, name) for name in members}
            return {"kind": "api", "retry_after_seconds": error.retry_after, **described}
        case sdk.UnexpectedResponseError():
            return {"kind": "unexpected_response", "status": error.status}
        case sdk.TransportError():
            return {"kind": "transport"}
        case sdk.InvalidArgumentError():
            return {"kind": "invalid_argument"}
        case sdk.InvalidSignatureError():
            return {"kind": "invalid_signature"}
    raise error


def faults(scenarios: list[Json], outcomes: list[Json]) -> dict[str, str]:
    with httpx.Client(trust_env=False, timeout=None) as http:
        verdicts = {
            scenario["name"]: http.post(scenario["report_url"], json=outcome)
            for scenario, outcome in zip(scenarios, outcomes, strict=True)
        }
    return {name: verdict.text for name, verdict in verdicts.items() if verdict.status_code != 204}
