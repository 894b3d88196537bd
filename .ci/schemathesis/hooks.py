"""Requests that the API document allows refer to what exists.

The document says how a cursor, an ETag or the name of a plan is written. Which of them there are changes
with every request, and a made-up one is rightly refused. Requests that break the document are left alone.
"""

import json
import os
import re
import uuid
from collections.abc import MutableMapping
from typing import Any

import schemathesis

OWN_KEY = os.environ["API_KEY_ID"]
UNKNOWN_KEY = "key_00000000000000000000000000"
# The bounds that JSON Schema cannot say: bytes of all statements of a policy, and of all labels of a credential.
STATEMENTS_BYTES_MAX = 1024
LABELS_BYTES_MAX = 2048
# Members that name something that exists, or stand in place of another member.
PICKED = ["policy_name", "password_hash", "certificates", "username_from", "secret"]
# 32 bytes in Base64.
KEYS = {"keys": [{"kty": "oct", "k": "BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc"}]}
HASH = f"$argon2id$v=19$m=19456,t=2,p=1${'A' * 22}${'A' * 43}"
# A made-up key or address is rightly refused. These take its place.
REAL: dict[str, dict[str, Any]] = {
    "token-issuers": {"keys": KEYS, "keys_url": None, "algorithms": ["HS256"]},
    "login-webhooks": {"url": "https://example.com/login"},
    # Events and tests are really sent there, so this is the API of the product under test, which refuses them.
    "event-webhooks": {"url": "http://127.0.0.1:17840/healthz", "headers": {"X-Key": "7"}},
    "integrations": {"filters": ["a/#"], "target": {"http": {"url": "http://127.0.0.1:17840/healthz"}}},
}


@schemathesis.hook
def before_load_schema(_context: schemathesis.HookContext, raw_schema: dict[str, Any]) -> None:
    """Leaves out streams, whose responses do not end."""
    for path, operations in list(raw_schema["paths"].items()):
        if "x-stream-of" in operations.get("get", {}):
            del raw_schema["paths"][path]


@schemathesis.hook
def before_call(_context: schemathesis.HookContext, case: schemathesis.Case[Any], _kwargs: dict[str, Any]) -> None:
    # Without its own key every later request would be refused.
    if (case.path_parameters or {}).get("api_key") == OWN_KEY:
        case.path_parameters["api_key"] = UNKNOWN_KEY
    if case.meta is None or not case.meta.generation.mode.is_positive:
        return
    if "cursor" in (case.query or {}):
        del case.query["cursor"]
    if case.operation.path.endswith("/events"):
        (case.query or {}).pop("after", None)
    # How far apart two times may be depends on the step, which the document cannot say.
    if case.operation.path.endswith(("/usage", "/usage.csv")):
        for name in ["from", "to"]:
            (case.query or {}).pop(name, None)
    if "/retained" in case.operation.path or case.operation.path.endswith("/receivers"):
        make_topics_valid(case.query or {})
    headers: MutableMapping[str, Any] = case.headers or {}
    if "If-Match" in headers:
        headers["If-Match"] = "*"
    # The same names are written many times, so it would rightly be refused.
    headers.pop("If-None-Match", None)
    if "Idempotency-Key" in headers:
        headers["Idempotency-Key"] = str(uuid.uuid4())
    if isinstance(case.body, dict) and case.operation.path.endswith(("/messages", "/messages/batch")):
        messages: Any = case.body.get("messages", [case.body])
        for message in messages:
            make_publishable(message, has_key="Idempotency-Key" in headers)
        return
    if isinstance(case.body, dict):
        make_grantable(case.operation.path, case.body)
    if isinstance(case.body, dict) and case.operation.path.startswith("/v1/tenants"):
        case.body.pop("organization", None)
        case.body.pop("template", None)
        # These settings would rightly refuse the messages of later requests.
        settings: Any = case.body.get("settings") or {}
        for name in ["maximum_qos", "retain_available"]:
            settings.pop(name, None)
        if "plan" in case.body:
            case.body["plan"] = "free"
        make_real(case.operation.path, case.body)


def make_publishable(message: dict[str, Any], *, has_key: bool) -> None:
    """The document cannot say which members exclude each other, or which characters MQTT allows."""
    kept = {name: message[name] for name in ["retain", "expiry_seconds", "payload_is_utf8"] if name in message}
    payload = message.get("payload") or ""
    message.clear()
    message.update(kept, topic="a/b", payload=payload[:1000], qos=2 if has_key else 1)


def make_grantable(path: str, body: dict[str, Any]) -> None:
    if path.endswith("/api-keys"):
        # An expiry lies in the future, and a viewer has only scopes that read.
        if body.get("expires_at"):
            body["expires_at"] = "2999-01-01T00:00:00Z"
        if body.get("scopes") and body["role"].endswith("-viewer"):
            body["scopes"] = ["tenants:read"]
    elif path.endswith("/limits") and body.get("plans"):
        body["plans"] = ["free"]
    elif path.endswith("/platform/sign-up"):
        body.update(plan="free", other_plans=["pro"])
    elif "/identity-providers/" in path:
        # No request goes there: that would take a sign-in, and none has the header `Origin`.
        body.update(issuer="https://sso.example.com", organization=None)
    elif "/templates/" in path:
        # The entries are tried at a tenant's own paths.
        for entries in ["policies", "token_issuers", "event_webhooks", "integrations"]:
            body.pop(entries, None)
    elif path.endswith("/organization"):
        body["organization"] = None


def make_topics_valid(members: MutableMapping[str, Any]) -> None:
    """The document cannot say where wildcards may stand, which beginnings are reserved, or how many bytes a text has."""
    for name in ["topic", "filter"]:
        if name in members:
            members[name] = "a/" + "".join(filter(str.isalnum, str(members[name])))[:100]
    if members.get("topic_prefix"):
        members["topic_prefix"] = "a/" + "".join(filter(str.isalnum, members["topic_prefix"]))[:100] + "/"


def make_real(path: str, body: dict[str, Any]) -> None:
    if path.endswith("/retained/purge"):
        body.pop("cursor", None)
        make_topics_valid(body)
        return
    if path.endswith("/retained/message"):
        body.clear()
        body["payload"] = "21.5"
        return
    if "/domains/" in path:
        # The host of a custom domain cannot be changed.
        body["host"] = "mqtt.acme.example"
        return
    if "/bans/" in path:
        # One list needs a value, a reason has no invisible characters, and an end is not in the past.
        body.update(client_ids=["sensor-7"], usernames=(body.get("usernames") or [])[:5], addresses=["192.0.2.0/24"])
        body.update(reason="floods", expires_at=None)
        return
    if path.endswith("/explain"):
        # The document counts characters and the server bytes, and no topic begins like a shared subscription.
        for name in {"topic", "client_id", "publisher_client_id"} & body.keys():
            body[name] = body[name] and "a" + body[name][:50]
        return
    if path.endswith("/resend"):
        body.pop("after", None)
        return
    if path.endswith("/tokens"):
        # A token has the schema of a policy's statements, but no labels or claims.
        for statement in body["statements"]:
            statement["topics"] = [topic for topic in statement.get("topics", []) if not re.search(r"\{(label|claim)\.", topic)]
    resource = path.split("/")[4] if path.count("/") > 3 else ""
    body.update(REAL.get(resource, {}))
    # Each stands in place of the other.
    if body.get("audience") is not None:
        body.pop("any_audience", None)
    if path.endswith("/policies/test"):
        body.clear()
        body.update(credential="sensor-7", action="connect")
    is_login = resource in ("credential", "credentials", "token-issuers", "login-webhooks", "certificate-authorities")
    imported: list[dict[str, Any]] = body.get("credentials", [])
    for given in [body, *imported]:
        for name in PICKED:
            given.pop(name, None)
        # A login has exactly one of the two.
        given.pop("everything", None)
        if is_login and not given.get("policy") and (given is not body or not imported):
            given["everything"] = True
        if given is not body:
            given["password_hash"] = HASH
        statements: Any = (given.get("policy") or given).get("statements")
        if statements:
            shorten(statements)
        labels: dict[str, Any] = given.get("labels") or {}
        while resource.startswith("credential") and len(json.dumps(labels)) > LABELS_BYTES_MAX:
            labels.popitem()


def shorten(statements: list[dict[str, Any]]) -> None:
    for statement in statements:
        # Only a statement about connecting has no topics, and it has no other action.
        if "connect" in statement["actions"]:
            statement.update(actions=["connect"], topics=[])
        elif not statement.get("topics"):
            statement["topics"] = ["a"]
    while len(json.dumps(statements).encode()) > STATEMENTS_BYTES_MAX:
        statements.pop()
