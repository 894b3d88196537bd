"""Attempts with forged tokens (JWT)."""

import base64
import hashlib
import hmac
import json
import secrets
import socket
import time

from failure import require
from registry import attempt
from tenants import Login, Tenant, require_harmless

DEVICE = "token-device"


def encode(data: bytes) -> str:
    """Base64 in the form that tokens use."""
    return base64.urlsafe_b64encode(data, padded=False).decode()


def token(key: bytes | None, claims: str, **header: str) -> str:
    """A token that is signed with HMAC, or not at all. The claims are text, because one may be there twice."""
    signed = f"{encode(json.dumps({'alg': 'HS256', 'typ': 'JWT', **header}).encode())}.{encode(claims.encode())}"
    return f"{signed}.{encode(hmac.digest(key, signed.encode(), hashlib.sha256)) if key is not None else ''}"


class Issuer:
    """A token issuer of a tenant, with a shared key and an RSA key."""

    def __init__(self, tenant: Tenant) -> None:
        self.tenant, self.name = tenant, f"https://{tenant.slug}.example"
        self.key = secrets.token_bytes(32)
        # Nobody signs with this RSA key, so any odd number of the right size will do.
        self.modulus = (secrets.randbits(2048) | 1 | 1 << 2047).to_bytes(256, "big")
        shared = {"kty": "oct", "kid": "shared", "k": encode(self.key)}
        public = {"kty": "RSA", "kid": "public", "n": encode(self.modulus), "e": "AQAB"}
        body = {"issuer": self.name, "keys": {"keys": [shared, public]}, "algorithms": ["HS256", "RS256"]}
        tenant.change("PUT", "/token-issuers/main", body | {"everything": True})

    def claims(self, **other: object) -> str:
        return json.dumps({"iss": self.name, "sub": DEVICE, "exp": int(time.time()) + 600, **other})

    def public_key_texts(self) -> list[bytes]:
        """The public key as text and bytes: keys that a careless server would use for HMAC."""
        exponent = b"\x02\x03\x01\x00\x01"
        numbers = b"\x02\x82\x01\x01\x00" + self.modulus + exponent
        pkcs1 = b"\x30\x82" + len(numbers).to_bytes(2, "big") + numbers
        inner = b"\x30\x0d\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01\x05\x00"
        bits = b"\x03\x82" + (len(pkcs1) + 1).to_bytes(2, "big") + b"\0" + pkcs1
        spki = b"\x30\x82" + (len(inner) + len(bits)).to_bytes(2, "big") + inner + bits
        pem = b"-----BEGIN PUBLIC KEY-----\n" + base64.encodebytes(spki) + b"-----END PUBLIC KEY-----\n"
        return [self.modulus, encode(self.modulus).encode(), pkcs1, spki, pem, pem.strip()]


def forged(attacker: Issuer, victim: Issuer, keys_url: str) -> list[str]:
    """Tokens that name the victim's issuer, and that the attacker can make."""
    claims, key = victim.claims(), attacker.key
    tokens = [token(None, claims, alg=name) for name in ("none", "None", "NONE", "", "HS256")]
    tokens += [token(public, claims, kid="public") for public in victim.public_key_texts()]
    # A server that looks keys up by `kid` in files or in a database would get a key that everybody knows.
    known = {"": b"", "../../../../dev/null": b"", "/dev/null": b"", "' union select 'key' --": b"key"}
    tokens += [token(secret, claims, kid=kid) for kid, secret in known.items()]
    tokens += [token(key, claims, kid=kid) for kid in ("shared", "public", "other")]
    tokens += [token(key, claims, jku=keys_url, kid="shared"), token(key, claims, x5u=keys_url)]
    # Two issuers at once: one for the signature, and one for the tenant.
    twice = f'{{"iss": "{attacker.name}", {claims[1:]}'
    tokens += [token(key, twice), token(key, f'{claims[:-1]}, "iss": "{attacker.name}"}}')]
    tokens += [token(key, victim.claims(iss=names)) for names in ([attacker.name, victim.name], {"0": victim.name})]
    tenant = victim.tenant
    for names in (tenant.slug, [tenant.slug], tenant.id):
        tokens.append(token(key, attacker.claims(tenant=names, tenant_id=tenant.id)))
    return tokens


@attempt("no forged token leads into another tenant")
def forged_tokens(attacker: Tenant, victim: Tenant) -> None:
    witness, watcher = victim.connect_and_hear("witness"), attacker.connect_and_hear("watcher")
    ours, theirs = Issuer(attacker), Issuer(victim)
    own = Login(f"{attacker.slug}.{DEVICE}", token(ours.key, ours.claims(), kid="shared"))
    require(require_harmless(attacker, watcher, [own]) == 1, "a valid token is refused")
    with socket.create_server(("127.0.0.1", 0)) as keys_server:
        port = keys_server.getsockname()[1]
        passwords = forged(ours, theirs, f"http://127.0.0.1:{port}/keys.json")
        names = (DEVICE, f"{victim.slug}.{DEVICE}", f"{attacker.slug}.{DEVICE}")
        require_harmless(attacker, watcher, [Login(name, password) for password in passwords for name in names])
        keys_server.setblocking(False)
        try:
            keys_server.accept()
        except BlockingIOError:
            pass
        else:
            require(False, "the server reads keys from the address in a token")
    # Times of the wrong form, and times that are over, in tokens of the victim's own issuer.
    for expires_at in ("9999999999", [9999999999], None, True, int(time.time()) - 3_600):
        login = Login(f"{victim.slug}.{DEVICE}", token(theirs.key, theirs.claims(exp=expires_at), kid="shared"))
        _, answer = victim.try_connect(victim.hello("late", login))
        require(answer.reason >= 0x80, f"a token with `exp` {expires_at!r} is accepted")
    require(not witness.heard(), "a message reaches the other tenant")
