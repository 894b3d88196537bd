"""People, bills, bans, an event log and a spread tenant. All belong to the organization `orchard`.

d0131bd2 has added the second factor, the parties of the invoice, the credit, the branding and the tenant `portal`.
d90abe7f has added the tax note.
"""

import base64
import hmac
import json
import time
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
    *(f"{ORCHARD}/{name}" for name in ("credits", "second-factor")),
    *(f"/v1/platform/{name}" for name in ("invoices/1", "reserved-slugs", "second-factor", "seller")),
    "/v1/branding",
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


def provision_branding(dev: Installation) -> None:
    """The tenant has no devices, so no node ever looks the webhook's address up."""
    dev.api("PUT", "/v1/platform/branding", {"product_name": "Fruit Cloud", "support_url": "https://support.invalid"})
    dev.api("POST", "/v1/tenants", {"slug": "portal", "plan": "pro"})
    dev.api("PUT", "/v1/tenants/portal/domains/former", {"host": "mqtt.portal.invalid"})
    webhook = {"url": "https://events.invalid/single", "format": "single", "headers": {"authorization": "Bearer of events"}}
    dev.api("PUT", "/v1/tenants/portal/event-webhooks/single", webhook)


def post_as_user(dev: Installation, path: str, body: dict[str, Any], cookie: str = "") -> tuple[Any, str]:
    """Returns the answer, and the cookie that it sets."""
    url = dev.ready["api_url"]
    headers = {"Origin": url, "Content-Type": "application/json", "Cookie": cookie}
    with urllib.request.urlopen(urllib.request.Request(url + path, json.dumps(body).encode(), headers)) as response:
        return json.load(response), response.headers.get("Set-Cookie", "").split(";")[0]


def invite(dev: Installation, email: str, role: str) -> Any:
    return dev.api("POST", f"{ORCHARD}/invitations", {"email": email, "role": role})["link"]["token"]


def join(dev: Installation, email: str, role: str, name: str) -> str:
    """Returns the cookie of the new member's session."""
    return post_as_user(dev, "/v1/login/link", {"token": invite(dev, email, role), "password": PASSWORD, "name": name})[1]


def totp(secret: str) -> str:
    """What an authenticator app shows now (RFC 6238)."""
    digest = hmac.digest(base64.b32decode(secret), (int(time.time()) // 30).to_bytes(8, "big"), "sha1")
    at = digest[-1] & 0x0F
    return f"{(int.from_bytes(digest[at : at + 4], 'big') & 0x7FFF_FFFF) % 1_000_000:06}"


def provision_second_factor(dev: Installation) -> dict[str, Any]:
    """Creates a member with a second factor, who has used the first recovery code. Returns the secrets."""
    email = "cleo@orchard.example"
    cookie = join(dev, email, "admin", "Cleo")
    key = post_as_user(dev, "/v1/me/second-factor/setup", {}, cookie)[0]["secret"]
    codes = post_as_user(dev, "/v1/me/second-factor/enable", {"second_factor_code": totp(key)}, cookie)[0]["recovery_codes"]
    post_as_user(dev, "/v1/login", {"email": email, "password": PASSWORD, "second_factor_code": codes[0]})
    # On a machine with an earlier date, each code would count as used.
    dev.sql("update second_factors set last_step = 1")
    return {"email": email, "password": PASSWORD, "key": key, "recovery_codes": codes}


def provision_people(dev: Installation) -> dict[str, str]:
    """Creates an owner who is signed in, an open invitation, a key with scopes and an identity provider. Returns the secrets."""
    email = "ada@orchard.example"
    session = join(dev, email, "owner", "Ada").split("=")[1]
    key = {"name": "accounts", "role": "tenant-admin", "scopes": ["billing:read"], "expires_at": FAR_FUTURE}
    provider = {"issuer": "https://people.invalid", "client_id": "tessera", "client_secret": "s3cret", "organization": "orchard"}
    dev.api("PUT", "/v1/platform/identity-providers/orchard", provider)
    return {
        "email": email,
        "password": PASSWORD,
        "session": session,
        "invitation": invite(dev, "bob@orchard.example", "developer"),
        "billing key": dev.api("POST", f"{ORCHARD}/api-keys", key)["secret"],
    }


def close_an_invoice(dev: Installation, login: Login) -> None:
    """Moves real usage into a month that is over, and lets the release close that month."""
    seller = {"name": "Fruit Cloud Ltd", "address": "2 Harbour Road\nDublin", "tax_id": "IE1234567T", "note": "Payable at once."}
    dev.api("PUT", "/v1/platform/seller", seller)
    dev.api("PATCH", ORCHARD, {"billing_address": "Am Markt 1, Bremen", "tax_id": "DE123456789"})
    dev.api("PUT", "/v1/platform/organizations/orchard/customer-id", {"customer_id": "C-1042"})
    dev.api("PUT", "/v1/platform/organizations/orchard/tax-note", {"tax_note": "Reverse charge"})
    dev.api("POST", "/v1/platform/organizations/orchard/credits", {"amount": 1_000_000, "description": "Welcome"})
    scale = Client(dev.ready["mqtt_port"], **login, client_id="scale")
    for _ in range(5):
        scale.publish("weight", "180")
    scale.send(0xE0, b"")
    wait_until(lambda: dev.sql("select messages_in from usage where step = '1mo' and slug = 'logged'") == "5")
    month = f"'{BILLED_MONTH}-01Z'"
    dev.sql(f"update plan_periods set began_at = {month} where slug = 'logged'; update credits set month = {month}")
    dev.sql(f"update usage set start = {month} where step = '1mo'")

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
