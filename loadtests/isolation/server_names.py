"""Attempts to get into another tenant by what TLS and WebSocket say before the login."""

import ssl

from failure import require
from packets import Hello
from registry import attempt
from tenants import Tenant, require_harmless
from transport import Way


@attempt("the name of another tenant's server leads no login into that tenant")
def server_names(attacker: Tenant, victim: Tenant) -> None:
    witness, watcher = victim.connect_and_hear("witness"), attacker.connect_and_hear("watcher")
    own, other, neither = attacker.server_name, victim.server_name, "localhost"
    ways = [Way("mqtts_port", name) for name in (own, other, neither, None)]
    # The name in TLS and the one in the WebSocket request may differ.
    ways += [Way("wss_port", name, host) for name in (own, other, None) for host in (own, other, neither)]
    ways += [Way("ws_port", host=host) for host in (own, other, neither)]
    for way in ways:
        accepted = require_harmless(attacker, watcher, [attacker.login], way)
        if other not in (way.server_name, way.host):
            require(accepted == 1, f"the login is refused where nothing names another tenant: {way}")
    require(not witness.heard(), "a message reaches the other tenant")


@attempt("a resumed TLS connection must log in again")
def resumed_connections(attacker: Tenant, victim: Tenant) -> None:
    witness, watcher = victim.connect_and_hear("witness"), attacker.connect_and_hear("watcher")

    def session_of(tenant: Tenant) -> ssl.SSLSession | None:
        """What a client needs to resume a connection on which the tenant's device has logged in."""
        way = Way("mqtts_port", tenant.server_name)
        device, answer = tenant.try_connect(tenant.hello("first"), way)
        require(answer.reason == 0, f"CONNACK {answer.reason:#x} over TLS")
        device.heard()
        return device.stream.session if isinstance(device.stream, ssl.SSLSocket) else None

    for owner in (attacker, victim):
        for name in (attacker.server_name, victim.server_name):
            way = Way("mqtts_port", name, session=session_of(owner))
            accepted = require_harmless(attacker, watcher, [attacker.login], way)
            require(accepted == 1 or name == victim.server_name, "the right login is refused after resuming")
            nobody, answer = attacker.try_connect(Hello("", "", "nobody"), way)
            require(answer.reason >= 0x80, "a resumed connection needs no password")
            is_resumed = isinstance(nobody.stream, ssl.SSLSocket) and nobody.stream.session_reused
            require(is_resumed or name != owner.server_name, "the server resumes no TLS connection")
    require(not witness.heard(), "a message reaches the other tenant")
