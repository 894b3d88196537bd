"""The integrations of the tenant `works`: each kind of target with its secrets, backlogs and dead letters."""

import json
import os
import signal
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from content import Login, credential
from installation import Installation, wait_until
from issuing import issue
from logins import LASTING_SESSIONS
from mqtt import Client

WORKS = "/v1/tenants/works"
AUTHORIZATION = "Bearer token of the backend"
PASSWORD = "password of the target"
# After so many refusals in a row, 0.4.0 paused an integration. The tests expect the same backlog of each release.
REFUSALS = 100
# The members of a status that depend neither on the time nor on workers.
STATUS_MEMBERS = ("backlog_messages", "backlog_bytes", "oldest_message_at", "dead_letters", "delivered", "dropped")
# The type of the content, a response topic, correlation data and a user property.
PROPERTIES = b"\x03\x00\x04text" + b"\x08\x00\x05reply" + b"\x09\x00\x02\x00\xff" + b"\x26\x00\x01a\x00\x01b"


class Handler(BaseHTTPRequestHandler):
    """Refuses the payloads that begin with `refused`, and is unavailable for those that begin with `waits`."""

    server: WebService

    def do_POST(self) -> None:
        messages = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["messages"]
        self.server.offered |= {message["payload"]: message for message in messages}
        words = {message["payload"].split()[0] for message in messages}
        self.send_response(503 if "waits" in words else 422 if "refused" in words else 200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: Any) -> None:
        return


class WebService(ThreadingHTTPServer):
    """Every target has its port, so that a test can move all of them at once."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.offered: dict[str, Any] = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Integrations:
    """`backend` is failing, `refusing` was paused after many refusals, and the others were paused from the beginning."""

    def __init__(self, dev: Installation) -> None:
        self.dev, self.service = dev, WebService()
        self.secrets: dict[str, dict[str, Any]] = {}
        dev.api("POST", "/v1/tenants", {"slug": "works", "plan": "pro"})
        dev.api("PATCH", "/v1/platform/tenants/works/quotas", {"quotas": LASTING_SESSIONS, "reason": "agreed"})
        self.login: Login = credential(dev, "works", {"username": "device"})
        self.create_all()

    def create_all(self) -> None:
        port = self.service.server_port
        http = {"url": f"http://127.0.0.1:{port}/", "headers": {"authorization": AUTHORIZATION}}
        self.create("backend", "plant/#", {"http": http})
        self.create("refusing", "junk/#", {"http": http})
        self.create("parallel", "plant/#", {"http": {**http, "format": "single"}}, consumers=3, paused=True)
        authority = issue(self.dev.root, "authority", "Former broker")
        client = issue(self.dev.root, "device", "bridge", authority).pem()
        login = {"username": "writer", "password": PASSWORD, "ca_certificate": authority.file.read_text(), "verify_ca_only": True}
        postgresql = {"host": "127.0.0.1", "port": port, "database": "iot", "table": "iot.readings", **login}
        self.create("history", "plant/#", {"postgresql": postgresql}, paused=True)
        login |= {"client_certificate": client["certificate"], "client_key": client["key"]}
        kafka = {"brokers": [f"127.0.0.1:{port}"], "topic": "readings", "sasl_mechanism": "scram_sha_512", **login}
        self.create("stream", "plant/#", {"kafka": kafka}, paused=True)
        mqtt = {"url": f"mqtts://127.0.0.1:{port}", "direction": "in", **login}
        self.create("from-old", "up/#", {"mqtt": mqtt}, paused=True)

    def create(self, name: str, topics: str, target: dict[str, Any], **members: object) -> None:
        body = {"filters": [topics], "target": target, **members}
        created = self.dev.api("PUT", f"{WORKS}/integrations/{name}?wait=applied", body)
        self.secrets[name] = {"target": target, "signing_secret": created.get("signing_secret")}

    def status(self, name: str) -> Any:
        return self.dev.api("GET", f"{WORKS}/integrations/{name}/status")

    def wait_for(self, name: str, **expected: object) -> None:
        self.dev.wait_for(f"{WORKS}/integrations/{name}/status", **expected)

    def publish(self, topic: str, *payloads: str) -> Client:
        device = Client(self.dev.ready["mqtt_port"], **self.login, client_id="press")
        for payload in payloads:
            device.publish(topic, payload, properties=PROPERTIES)
        return device

    def fill(self) -> None:
        self.publish("plant/press", "delivered", "refused 1", "refused 2")
        self.wait_for("backend", delivered=1, dead_letters=2, backlog_messages=0)
        self.publish("plant/press", "waits 1", "waits 2")
        self.wait_for("backend", state="failing", backlog_messages=2)
        junk = [f"refused junk {number}" for number in range(REFUSALS + 2)]
        self.publish("junk/1", *junk[:REFUSALS])
        self.wait_for("refusing", dead_letters=REFUSALS, backlog_messages=0)
        self.dev.api("POST", f"{WORKS}/integrations/refusing/pause?wait=applied")
        self.wait_for("refusing", state="paused")
        self.publish("junk/1", *junk[REFUSALS:])

    def stop_worker(self) -> None:
        """It keeps its connections and the messages that it has not acknowledged, but no longer writes to the database."""
        wait_until(lambda: "waits 2" in self.service.offered)
        os.kill(self.dev.ready["worker_pid"], signal.SIGSTOP)
        self.wait_for("backend", state="no_worker")
        # On a machine with an earlier date, it would seem to be alive.
        self.dev.sql("update integration_workers set started_at = '2000-01-01Z', seen_at = '2000-01-01Z'")

    def kill_worker(self) -> None:
        os.kill(self.dev.ready["worker_pid"], signal.SIGKILL)

    def describe(self) -> dict[str, Any]:
        """What only the nodes and the target have seen."""

        def describe_one(name: str) -> dict[str, Any]:
            status = {member: value for member, value in self.status(name).items() if member in STATUS_MEMBERS}
            letters = self.dev.api("GET", f"{WORKS}/integrations/{name}/dead-letters?limit=2")["data"]
            return {"status": status, "first_dead_letters": letters}

        offered = {payload: self.service.offered[payload] for payload in ("refused 1", "refused 2", "waits 1", "waits 2")}
        integrations = {name: describe_one(name) for name in self.secrets if name != "from-old"}
        return {"port": self.service.server_port, "offered": offered, "integrations": integrations}
