#!/usr/bin/env python3
"""Plays the server's part in the scenarios of this folder, and judges what an SDK does. README.md has the protocol."""

import base64
import hmac
import json
import socket
import sys
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl

FOLDER = Path(__file__).resolve().parent
BODIES = FOLDER / "bodies.json"
NODE_CALLS = {"publish", "publish_batch", "request", "merge_retained"}
API_LOGIN = "Bearer tsk_test"
NODE_LOGIN = "Basic " + base64.b64encode(b"acme.backend:secret").decode()
# So small that lines and characters are split between chunks.
CHUNK_BYTES = 3

Json = dict[str, Any]


@dataclass
class Scenario:
    """A script, and what has happened to it so far."""

    script: Json
    requests_seen: int = 0
    faults: list[str] = field(default_factory=list)
    # The first value of each member that the script says is `$same` in all requests.
    first_values: dict[str, Any] = field(default_factory=dict)

    def respond_to(self, request: Json) -> Json | str:
        exchanges = self.script.get("exchanges", [])
        self.requests_seen += 1
        if self.requests_seen > len(exchanges):
            self.faults.append(f"request {self.requests_seen} is one too many: {request}")
            return {"status": 400, "problem": {"code": "malformed_request"}}
        exchange = exchanges[self.requests_seen - 1]
        expected = {"server": 0, **self.script.get("request", {}), **exchange.get("request", {})}
        login = NODE_LOGIN if self.script["call"] in NODE_CALLS else API_LOGIN
        expected["headers"] = {"authorization": login, **expected.get("headers", {})}
        self.faults += [f"request {self.requests_seen}: {fault}" for fault in self.differences(expected, request)]
        response: Json | str = exchange["response"]
        return response

    def judge(self, outcome: Json) -> list[str]:
        faults = self.faults + list(self.differences({"error": None, **self.script["outcome"]}, outcome, "outcome"))
        requests_expected = len(self.script.get("exchanges", []))
        if self.requests_seen < requests_expected:
            faults.append(f"only {self.requests_seen} of {requests_expected} requests were sent")
        return faults

    def differences(self, expected: Any, actual: Any, place: str = "") -> Iterator[str]:
        """An object may have further members, and null equals absent."""
        if expected == "$same":
            if not actual or self.first_values.setdefault(place, actual) != actual:
                yield f"{place} must be the same in all requests, and is {actual!r}"
        elif isinstance(expected, dict) and "$one_of" in expected:
            if actual not in expected["$one_of"]:
                yield f"{place} is {actual!r}, not one of {expected['$one_of']}"
        elif isinstance(expected, dict) and isinstance(actual, dict):
            for name, value in expected.items():
                yield from self.differences(value, actual.get(name), f"{place}/{name}")
        elif isinstance(expected, list) and isinstance(actual, list) and len(expected) == len(actual):
            for index, pair in enumerate(zip(expected, actual, strict=True)):
                yield from self.differences(pair[0], pair[1], f"{place}/{index}")
        elif expected != actual:
            yield f"{place} is {actual!r}, not {expected!r}"


class Server(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, scenarios: list[Scenario]) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.scenarios = scenarios


class Handler(BaseHTTPRequestHandler):
    """Serves `/SCENARIO/SERVER/…` and `/SCENARIO/report`."""

    protocol_version = "HTTP/1.1"
    server: Server

    def handle_request(self) -> None:
        # An HTTP library may send a request again by itself if its connection was used before. So none is.
        self.close_connection = True
        path, _, query = self.path.partition("?")
        _, number, server, *rest = path.split("/")
        scenario = self.server.scenarios[int(number)]
        text = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = json.loads(text) if text else None
        if server == "report":
            faults = scenario.judge(body or {})
            self.respond({"status": 409, "text": "\n".join(faults)} if faults else {"status": 204})
            return
        request = {
            "server": int(server),
            "method": self.command,
            "path": "/" + "/".join(rest),
            "query": dict(parse_qsl(query, keep_blank_values=True)),
            "headers": {name.lower(): value for name, value in self.headers.items()},
            "body": body,
        }
        response = scenario.respond_to(request)
        if isinstance(response, dict):
            try:
                self.respond(response)
            except ConnectionError:
                pass  # A client closes a stream when it has read enough.

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = handle_request

    def respond(self, response: Json) -> None:
        content_type, content = content_of(response)
        self.send_response(response["status"])
        for name, value in {"Connection": "close", "Content-Type": content_type, **response.get("headers", {})}.items():
            self.send_header(name, value)
        if "stream" in response:
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
            self.send_stream(content, response.get("then", "ends"))
        else:
            self.send_header("Content-Length", str(len(content)))
            self.end_headers()
            self.wfile.write(content[: len(content) // 2] if response.get("then") == "breaks" else content)

    def send_stream(self, content: bytes, then: str) -> None:
        chunks = [content[start : start + CHUNK_BYTES] for start in range(0, len(content), CHUNK_BYTES)]
        if then == "ends":
            chunks.append(b"")
        self.wfile.write(b"".join(b"%x\r\n%b\r\n" % (len(chunk), chunk) for chunk in chunks))
        if then == "waits":
            self.rfile.read()

    def log_message(self, format: str, *args: Any) -> None:
        pass


def content_of(response: Json) -> tuple[str, bytes]:
    if "stream" in response:
        parts = [part if isinstance(part, str) else json.dumps(part, ensure_ascii=False) for part in response["stream"]]
        return "text/event-stream", "".join(parts).encode()
    if "problem" in response:
        problem = with_shared_body({"$like": "problem", "status": response["status"], **response["problem"]})
        return "application/problem+json", json.dumps(problem).encode()
    if "body" in response:
        return "application/json", json.dumps(response["body"]).encode()
    return "text/plain", response.get("text", "").encode()


SHARED_BODIES: Json = json.loads(BODIES.read_text())


def with_shared_body(members: Json) -> Json:
    return {**SHARED_BODIES[members.pop("$like")], **members} if "$like" in members else members


def signed_arguments(arguments: Json, signing: Json) -> Json:
    """The arguments of `verify_webhook`, with headers that are signed now."""
    timestamp = int(time.time()) - signing.get("age_seconds", 0)
    body = json.dumps(arguments["body"], ensure_ascii=False)
    signed = f"msg_1.{timestamp}.{signing.get('other_body', body)}".encode()
    keys = [base64.b64decode(secret.removeprefix("whsec_")) for secret in signing["secrets"]]
    signatures = ["v1," + base64.b64encode(hmac.digest(key, signed, "sha256")).decode() for key in keys]
    headers = {"webhook-id": "msg_1", "webhook-timestamp": str(timestamp), "webhook-signature": " ".join(signatures)}
    return {**arguments, "body": body, "headers": {name: value for name, value in headers.items() if value}}


def task(number: int, script: Json, ports: dict[str, int]) -> Json:
    """What an SDK's test is told of a scenario."""
    servers = enumerate(script.get("servers", ["up"]))
    return {
        "name": script["name"],
        "urls": [f"http://127.0.0.1:{ports[state]}/{number}/{index}" for index, state in servers],
        "attempts": script.get("attempts"),
        "call": script["call"],
        "arguments": signed_arguments(script["arguments"], script["signing"]) if "signing" in script else script["arguments"],
        "report_url": f"http://127.0.0.1:{ports['up']}/{number}/report",
    }


def main() -> None:
    files = sorted(set(FOLDER.glob("*.json")) - {BODIES})
    scripts = [script for file in files for script in json.loads(file.read_text(), object_hook=with_shared_body)]
    with Server([Scenario(script) for script in scripts]) as server, socket.socket() as refusing:
        # It does not listen, so connections are refused, and no other program can take its port.
        refusing.bind(("127.0.0.1", 0))
        ports = {"up": server.server_port, "down": refusing.getsockname()[1]}
        threading.Thread(target=server.serve_forever, daemon=True).start()
        print(json.dumps([task(number, script, ports) for number, script in enumerate(scripts)]), flush=True)
        sys.stdin.read()


if __name__ == "__main__":
    main()
