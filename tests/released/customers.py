"""What 911f9e46 has added: people, bills, bans, an event log and a spread tenant. All belong to the organization `orchard`."""

import json
import urllib.request
from typing import Any

from content import Login, credential
from installation import Installation, wait_until
from logins import LASTING_SESSIONS
from mqtt import Client

ORCHARD = "/v1/organizations/orchard"
PASSWORD = "an apple a day keeps"
FAR_FUTURE = "2126-01-01T00:00:00Z"
BILLED_MONTH = "2026-11"
# Enough that most of the 32 partitions of the spread tenant have a session and a retained message.
SPREAD_DEVICES = 48
# Routes whose answers do not depend on the date.
CUSTOMER_PATHS = [
    *(f"{ORCHARD}/{name}" for name in ("api-keys", "audit-log", "invitations", "limits", "members", f"invoices/{BILLED_MONTH}")),
    *(f"/v1/platform/{name}" for name in ("identity-providers", "sign-up", "users", f"invoices?month={BILLED_MONTH}")),
    f"/v1/tenants/logged/invoices/{BILLED_MONTH}",
    "/v1/tenants/logged/bans",
    "/v1/plans/metered/prices",
]


def provision_orchard(dev: Installation) -> dict[str, Login]:
    """Creates the tenants `logged` and `spread`. Returns the logins by name."""
    prices = {"currency": "EUR", "base": 5_000_000, "messages": {"included": 2, "price": 300_000}}
    dev.api("POST", "/v1/platform/plans/metered/versions", {"quotas": {"connections": {"limit": 500}}, "prices": prices})
    dev.api("POST", "/v1/organizations", {"slug": "orchard", "name": "An orchard"})
    dev.api("PUT", "/v1/platform/organizations/orchard/limits", {"tenants": 5, "plans": ["free", "metered"]})
    dev.api("PUT", f"{ORCHARD}/spend-limit", {"amount": 900_000_000, "action": "stop"})
    for slug in ("logged", "spread"):
        dev.api("POST", "/v1/tenants", {"slug": slug, "plan": "metered", "organization": "orchard", "spread": slug == "spread"})
        dev.api("PATCH", f"/v1/tenants/{slug}", {"settings": {"event_log": "on"}})
        dev.api("PATCH", f"/v1/platform/tenants/{slug}/quotas", {"quotas": LASTING_SESSIONS, "reason": "agreed"})
    dev.api("PUT", "/v1/tenants/logged/bans/stolen", {"client_ids": ["stolen"], "expires_at": FAR_FUTURE, "reason": "lost"})
    return {slug: credential(dev, slug, {"username": "device", "labels": {"row": "7"}}) for slug in ("logged", "spread")}


def provision_people(dev: Installation) -> dict[str, str]:
    """Creates an owner who is signed in, an open invitation, a key with scopes and an identity provider. Returns the secrets."""

    def invite(email: str, role: str) -> Any:
        return dev.api("POST", f"{ORCHARD}/invitations", {"email": email, "role": role})["link"]["token"]

    url, email = dev.ready["api_url"], "ada@orchard.example"
    body = json.dumps({"token": invite(email, "owner"), "password": PASSWORD, "name": "Ada"}).encode()
    request = urllib.request.Request(f"{url}/v1/login/link", body, {"Origin": url, "Content-Type": "application/json"})
    with urllib.request.urlopen(request) as response:
        session = response.headers["Set-Cookie"].split(";")[0].split("=")[1]
    key = {"name": "accounts", "role": "tenant-admin", "scopes": ["billing:read"], "expires_at": FAR_FUTURE}
    provider = {"issuer": "https://people.invalid", "client_id": "tessera", "client_secret": "s3cret", "organization": "orchard"}
    dev.api("PUT", "/v1/platform/identity-providers/orchard", provider)
    return {
        "email": email,
        "password": PASSWORD,
        "session": session,
        "invitation": invite("bob@orchard.example", "developer"),
        "billing key": dev.api("POST", f"{ORCHARD}/api-keys", key)["secret"],
    }


def close_an_invoice(dev: Installation, login: Login) -> None:
    """Moves real usage into a month that is over, and lets the release close that month."""
    scale = Client(dev.ready["mqtt_port"], **login, client_id="scale")
    for _ in range(5):
        scale.publish("weight", "180")
    scale.send(0xE0, b"")
    wait_until(lambda: dev.api("GET", f"{ORCHARD}/invoices/current")["usage_charges"] == 900_000)
    dev.sql(f"update usage set start = '{BILLED_MONTH}-01Z' where step = '1mo'")

    def is_closed() -> bool:
        # The job would wait a day for late usage.
        dev.sql("update invoice_runs set due_at = now(); update jobs set due_at = now()")
        return dev.sql("select count(finished_at) from invoice_runs") == "1"

    wait_until(is_closed)


def subscribe_spread_devices(dev: Installation, login: Login) -> None:
    ports = dev.ready["mqtt_ports"]
    for number in range(SPREAD_DEVICES):
        client = Client(ports[number % len(ports)], **login, client_id=f"tree-{number}")
        client.subscribe((f"trees/{number}", 1))
        client.send(0xE0, b"")


def publish_to_spread_devices(dev: Installation, login: Login, payload: str) -> Client:
    """Queues and retains one message for each device."""
    writer = Client(dev.ready["mqtt_port"], **login, client_id="writer")
    for number in range(SPREAD_DEVICES):
        writer.publish(f"trees/{number}", payload, retain=True)
    return writer


def postpone_expiries(dev: Installation) -> None:
    """A control plane deletes or hides these when they are old, so a test would not find them on a later date."""
    dev.sql(f"update user_sessions set expires_at = '{FAR_FUTURE}', created_at = created_at + interval '99 years'")
    dev.sql(f"update links set expires_at = '{FAR_FUTURE}'")
    dev.sql("update audit_entries set at = at + interval '99 years'")
    seconds = f"to_jsonb(extract(epoch from timestamptz '{FAR_FUTURE}')::bigint)"
    dev.sql(f"update tenant_objects set body = jsonb_set(body, '{{secret,former_expires_at}}', {seconds}, false)")
