"""The organization `grove` with a template, and three tenants of it.

`north` has caps of its own, devices, a backlog and an alert. Its owner has suspended `south`. `west` could not take the
last change of the template.
"""

import hashlib
from typing import Any

from content import Login, credential
from installation import Installation, wait_until
from logins import LASTING_SESSIONS, key_set, signed_token
from mqtt import Client, Will
from works import AUTHORIZATION

GROVE = "/v1/organizations/grove"
TEMPLATE = f"{GROVE}/templates/customer"
TENANTS = ("north", "south", "west")
NORTH = "/v1/tenants/north"
FEED = f"{NORTH}/integrations/feed"
ISSUER = "https://grove.invalid"
ISSUER_KEY = hashlib.sha256(ISSUER.encode()).digest()
BACKLOG_MESSAGES_MAX = 3
# Routes whose answers do not depend on the date.
TEMPLATE_PATHS = [
    *(f"{GROVE}/{name}" for name in ("api-keys", "templates")),
    *(f"/v1/tenants/{slug}/{name}" for slug in TENANTS for name in ("caps", "integrations")),
]


def allow(topics: str) -> dict[str, Any]:
    return {"statements": [{"effect": "allow", "actions": ["publish", "subscribe"], "topics": [topics]}]}


def definition(target: dict[str, Any]) -> dict[str, Any]:
    """The event of the webhook never happens, so no node looks its address up."""
    issuer = {"issuer": ISSUER, "keys": key_set(ISSUER_KEY), "algorithms": ["HS256"], "variable_claims": ["site"]}
    return {
        "settings": {"event_log": "on"},
        "caps": {"packet_bytes_max": 4096},
        "policies": {"device": allow("sites/{label.site}/#"), "app": allow("sites/{claim.site}/#")},
        "token_issuers": {"apps": {**issuer, "policy_name": "app"}},
        "event_webhooks": {"lost": {"url": "https://events.invalid/lost", "events": ["tessera.events.dropped.v1"]}},
        "integrations": {"feed": {"filters": ["sites/+/readings"], "paused": True, "target": target}},
    }


class Grove:
    """`service_port` is that of the web service of `works`."""

    def __init__(self, dev: Installation, service_port: int) -> None:
        self.dev = dev
        target = {"http": {"url": f"http://127.0.0.1:{service_port}/", "headers": {"authorization": AUTHORIZATION}}}
        self.definition = definition(target)
        dev.api("POST", "/v1/organizations", {"slug": "grove", "name": "A grove"})
        self.backend_key: str = dev.api("POST", f"{GROVE}/api-keys", {"name": "backend", "role": "backend"})["secret"]
        created = dev.api("PUT", TEMPLATE, self.definition)
        self.feed = {"target": target, "signing_secret": created["integrations"]["feed"]["signing_secret"]}
        self.logins = self.create_tenants()
        self.change_template_past_west()
        dev.api("PUT", "/v1/tenants/south/owner-suspension?wait=applied")

    def create_tenants(self) -> dict[str, Login]:
        logins = {}
        for slug in TENANTS:
            self.dev.api("POST", "/v1/tenants", {"slug": slug, "plan": "pro", "organization": "grove", "template": "customer"})
            self.dev.api("PATCH", f"/v1/platform/tenants/{slug}/quotas", {"quotas": LASTING_SESSIONS, "reason": "agreed"})
            logins[slug] = credential(self.dev, slug, {"username": "device", "policy_name": "device", "labels": {"site": "hill"}})
        self.dev.api(
            "PUT", f"{NORTH}/caps?wait=applied", {"caps": {"receive_maximum": 5, "queue_messages": BACKLOG_MESSAGES_MAX}}
        )
        token = signed_token(ISSUER_KEY, {"iss": ISSUER, "sub": "app", "aud": "tessera:north", "site": "hill"})
        return {**logins, "north, token": {"username": "north.app", "password": token}}

    def change_template_past_west(self) -> None:
        """`west` has a policy of its own under the name of the new one."""
        self.dev.api("PUT", "/v1/tenants/west/policies/guest", allow("own/#"))
        self.definition["policies"]["guest"] = allow("public/#")
        self.dev.api("PUT", TEMPLATE, self.definition)
        self.dev.wait_for(f"{TEMPLATE}/status", applied=2, failed=1)

    def fill(self) -> Client:
        """Lets the backlog drop its oldest message. The connection must stay open, so that a backup has its will."""
        self.dev.wait_for(f"{FEED}/status", state="paused", backlog_messages=0)
        will = Will("sites/hill/state", "gone")
        sensor = Client(self.dev.ready["mqtt_port"], **self.logins["north"], client_id="sensor", will=will)
        for payload, qos in (("dropped", 1), ("first", 1), ("of QoS 0", 0), ("last", 1)):
            sensor.publish("sites/hill/readings", payload, qos)
        self.dev.wait_for(f"{FEED}/status", backlog_messages=BACKLOG_MESSAGES_MAX, dropped=1)
        wait_until(lambda: bool(self.alerts()))
        return sensor

    def alerts(self) -> list[Any]:
        events = self.dev.api("GET", f"{NORTH}/events")["data"]
        return [event for event in events if event["type"].startswith("tessera.integration.")]

    def describe(self) -> dict[str, Any]:
        return {"definition": self.definition, "backend key": self.backend_key, "alerts": self.alerts()}
