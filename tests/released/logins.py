"""The tenant `fleet`, with every kind of login and a session of each, and the tenant `hooks`."""

import base64
import hashlib
import hmac
import json
import ssl
from dataclasses import dataclass
from typing import Any

from installation import Installation
from issuing import Certificate, issue
from mqtt import Client

FLEET = "/v1/tenants/fleet"
PASSWORD = "correct horse"
# In the year 9999.
TOKEN_EXPIRY = 253_402_300_799
# The largest value, so that no session expires before a test opens the data.
LASTING_SESSIONS = {"session_expiry_max_seconds": {"limit": 2**32 - 1}}
OWN_TOPICS = {"statements": [{"effect": "allow", "actions": ["publish", "subscribe"], "topics": ["own/{username}/#"]}]}
EVENT_TYPES = [
    f"tessera.{name}.v1"
    for name in (
        "client.connected client.disconnected connection.refused events.dropped limit.reached limit.usage "
        "messages.delivered messages.dropped messages.received messages.retained publish.refused session.begun "
        "session.ended subscription.refused"
    ).split()
]


@dataclass
class Device:
    client_id: str
    user: str
    password: str = ""
    certificate: Certificate | None = None
    by_scram: bool = False
    # Known after the first login. A client may keep it in place of its secret (RFC 5802, 5.1).
    scram_key: bytes = b""

    @property
    def topic(self) -> str:
        return f"own/{self.user}/{self.client_id}"

    def describe(self) -> dict[str, Any]:
        """What a test needs to resume the session."""
        username = f"fleet.{self.user}"
        if self.certificate:
            login = self.certificate.pem()
        elif self.by_scram:
            stored_key = hashlib.sha256(self.scram_key).hexdigest()
            login = {"username": username, "client_key": self.scram_key.hex(), "stored_key": stored_key}
        else:
            login = {"username": username, "password": self.password}
        return {"client_id": self.client_id, "topic": self.topic, **login}


def provision_fleet(dev: Installation) -> list[Device]:
    dev.api("POST", "/v1/tenants", {"slug": "fleet", "plan": "pro"})
    settings = {"maximum_qos": "1", "over_rate": "wait", "protocol_versions": "from_3_1_1", "subscription_ids_available": "no"}
    dev.api("PATCH", FLEET, {"settings": settings})
    quotas = {**LASTING_SESSIONS, "packet_bytes_max": {"limit": None}, "sessions": {"limit": 2, "observe": True}}
    dev.api("PATCH", "/v1/platform/tenants/fleet/quotas", {"quotas": quotas, "reason": "agreed"})
    dev.api("PUT", f"{FLEET}/policies/own", OWN_TOPICS)
    devices = [*with_secrets(dev), *with_imported_hashes(dev), *with_certificates(dev), *with_tokens(dev)]
    credential(dev, "denied", policy={"statements": [{"effect": "deny", "actions": ["connect"]}]}, policy_name=None)
    return devices


def credential(dev: Installation, user: str, **members: Any) -> Any:
    body = {"username": user, "policy_name": "own", **members}
    return dev.api("POST", f"{FLEET}/credentials?wait=applied", {name: value for name, value in body.items() if value})


def with_secrets(dev: Installation) -> list[Device]:
    former = credential(dev, "rotated")["secret"]
    credential(dev, "password", password=PASSWORD)
    return [
        Device("long secret", "long", credential(dev, "long")["secret"]),
        Device("short secret", "short", credential(dev, "short", secret_form="short")["secret"]),
        Device("former secret", "rotated", former),
        Device("rotated secret", "rotated", dev.api("POST", f"{FLEET}/credentials/rotated/rotate")["secret"]),
        Device("SCRAM", "scram", credential(dev, "scram")["secret"], by_scram=True),
        Device("password", "password", PASSWORD),
    ]


def with_imported_hashes(dev: Installation) -> list[Device]:
    salt = b"twelve bytes"
    pbkdf2 = hashlib.pbkdf2_hmac("sha512", PASSWORD.encode(), salt, 101)
    passwords, acl, users = (dev.root / name for name in ("passwords", "acl", "users.csv"))
    passwords.write_text(f"mosquitto:$7$101${base64.b64encode(salt).decode()}${base64.b64encode(pbkdf2).decode()}\n")
    acl.write_text("pattern readwrite own/%u/#\n")
    dev.tessera("import", "mosquitto", "fleet", "--passwords", passwords, "--acl", acl)
    salted = hashlib.sha256(f"{PASSWORD}f3a9".encode()).hexdigest()
    users.write_text(f"user_id,password_hash,salt,is_superuser\nemqx,{salted},f3a9,false\n")
    dev.tessera("import", "emqx", "fleet", users, "--algorithm", "sha256", "--salt-position", "suffix", "--policy", "own")
    credential(dev, "bcrypt", password_hash="$2b$04$LBxBotXOKogmTmGMEgmgMORPwvTrze4BvRrlZPPRcS9LQWTbDW80W")
    return [Device(f"hash of {user}", user, PASSWORD) for user in ("mosquitto", "emqx", "bcrypt")]


def with_certificates(dev: Installation) -> list[Device]:
    pinned = issue(dev.root, "device", "pinned")
    dev.tessera("credential", "create", "fleet", "pinned", "--policy", "own", "--certificate", pinned.file)
    authority = issue(dev.root, "authority", "Devices of the fleet")
    code = dev.api("POST", f"{FLEET}/certificate-authorities/verification-code")["code"]
    proof = issue(dev.root, "device", code, authority)
    body = {"certificate": authority.file.read_text(), "verification": proof.file.read_text(), "policy_name": "own"}
    dev.api("PUT", f"{FLEET}/certificate-authorities/devices", body)
    return [
        Device("fingerprint", "pinned", certificate=pinned),
        Device("authority", "issued", certificate=issue(dev.root, "device", "issued", authority)),
    ]


def encode(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def key_set(key: bytes) -> dict[str, Any]:
    return {"keys": [{"kty": "oct", "k": encode(key)}]}


def signed_token(key: bytes, claims: dict[str, str]) -> str:
    parts = ({"alg": "HS256"}, {**claims, "exp": TOKEN_EXPIRY})
    signed = ".".join(encode(json.dumps(part).encode()) for part in parts)
    return f"{signed}.{encode(hmac.digest(key, signed.encode(), 'sha256'))}"


def with_tokens(dev: Installation) -> list[Device]:
    def device(name: str, aud: str, **members: Any) -> Device:
        key, issuer = hashlib.sha256(name.encode()).digest(), f"https://{name}.invalid"
        body = {"issuer": issuer, "keys": key_set(key), "algorithms": ["HS256"], **members}
        dev.api("PUT", f"{FLEET}/token-issuers/{name}", body)
        return Device(f"token {name}", name, signed_token(key, {"iss": issuer, "sub": name, "aud": aud}))

    return [
        device("with-audience", "broker", audience="broker", policy_name="own"),
        device("without-audience", "another application", policy=OWN_TOPICS),
    ]


def leave_sessions(dev: Installation, devices: list[Device]) -> None:
    """Each device retains a message for its own subscription, and leaves without acknowledging it. They use all nodes."""
    for number, device in enumerate(devices):
        ports = dev.ready["mqtt_ports"]
        port, tls = ports[number % len(ports)], None
        if device.certificate:
            port, tls = dev.ready["mqtts_port"], ssl.create_default_context(cafile=dev.ready["ca_file"])
            tls.load_cert_chain(device.certificate.file, device.certificate.key_file)
        client = Client(port, f"fleet.{device.user}", device.password, device.client_id, tls=tls, by_scram=device.by_scram)
        device.scram_key = client.scram_key
        client.subscribe((device.topic, 1))
        client.publish(device.topic, "stored", retain=True)
        client.stream.close()


def provision_hooks(dev: Installation) -> None:
    """The objects with addresses. Their tenant has no devices, so no node ever looks these addresses up."""
    hooks = "/v1/tenants/hooks"
    dev.api("POST", "/v1/platform/plans/custom/versions", {"quotas": {"connections": {"limit": 7}}})
    dev.api("POST", "/v1/tenants", {"slug": "hooks", "plan": "custom"})
    dev.api("PUT", f"{hooks}/event-webhooks/all", {"url": "https://events.invalid/all"})
    dev.api("PUT", f"{hooks}/event-webhooks/named", {"url": "https://events.invalid/named", "events": EVENT_TYPES})
    dev.api("POST", f"{hooks}/event-webhooks/named/rotate")
    dev.api("PUT", f"{hooks}/login-webhooks/decide", {"url": "https://logins.invalid", "cache_seconds": 30, "policy": OWN_TOPICS})
    for name, members in (("with-audience", {"audience": "broker"}), ("without-audience", {})):
        body = {"issuer": f"https://{name}.invalid", "keys_url": f"https://{name}.invalid/keys", **members}
        dev.api("PUT", f"{hooks}/token-issuers/{name}?wait=applied", body)
