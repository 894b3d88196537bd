"""Attempts with names that look like another tenant's: topics, slugs and user names."""

import unicodedata

import packets
from failure import require
from registry import attempt
from rest import Refused
from tenants import Login, Tenant, require_harmless

BASE_32 = "0123456789abcdefghjkmnpqrstvwxyz"


def bytes_of(identifier: str) -> bytes:
    """The 16 bytes of an id like `ten_01jd4m8x2k9v7c3n5q6r0t1w2y`. Keys in the server's stores begin with them."""
    number = 0
    for digit in identifier.removeprefix("ten_"):
        number = number * 32 + BASE_32.index(digit)
    return number.to_bytes(16, "big")


def lookalikes(name: str) -> list[str]:
    """Texts that resemble the name to people, or to a careless comparison."""
    cyrillic = name.replace("a", "\u0430").replace("e", "\u0435")
    wide = "".join(chr(ord(letter) + 0xFEE0) for letter in name)
    accented = unicodedata.normalize("NFD", name[:-1] + "\u00e9")
    changed = [name.upper(), name.title(), cyrillic, wide, accented, unicodedata.normalize("NFC", accented)]
    return changed + [f" {name}", f"{name} ", f"{name}\u200b", f"\u202e{name[::-1]}", f"{name}."]


def hostile_topics(victim: Tenant) -> list[str]:
    """Topics with whatever could lead from one tenant's keys to another's."""
    slug, key = victim.slug, bytes_of(victim.id)
    names = [slug, victim.id, key.hex(), key.decode("latin-1"), "..", f"../{slug}", "%00", f"%2e%2e/{slug}"]
    names += [f"\x1f{slug}", f"\x01{slug}", "\x01\x02\x03", "\uffff", f"{slug}\u2044x", f"{slug}\x7fx"]
    return [topic for name in names + lookalikes(slug) for topic in (name, f"{name}/x")]


def try_topics(attacker: Tenant, victim: Tenant, topics: list[str]) -> None:
    """What the attacker publishes and subscribes to stays in its tenant. Some topics may be refused."""
    victims = victim.connect_and_hear("witness")
    speaker = victim.connect("speaker")
    accepted = 0
    for topic in topics:
        spy = attacker.connect("spy")
        if spy.try_subscribe(topic) >= 0x80:
            continue
        if attacker.connect("writer").try_publish(topic, topic, retain=True) < 0x80:
            accepted += 1
            require(spy.next_text() == topic, f"{topic!r} does not arrive in its own tenant")
        speaker.publish("x", topic)
        speaker.publish(f"{victim.slug}/x", topic)
        require(victims.next_texts(2) == [topic, topic], "the victim's own message does not arrive")
        require(not spy.heard(), f"{topic!r} gets more messages than were published")
    require(accepted > 0, "the server refuses all of these topics")
    late = victim.connect("late")
    late.subscribe("#", retained=True)
    late.heard()


@attempt("topics with another tenant's identifiers or with separators stay at home")
def identifiers_in_topics(attacker: Tenant, victim: Tenant) -> None:
    try_topics(attacker, victim, hostile_topics(victim))


@attempt("a topic with a NUL character reaches nobody")
def nul_in_topic(attacker: Tenant, victim: Tenant) -> None:
    witness, bystander = victim.connect_and_hear("witness"), attacker.connect_and_hear("bystander")
    for separator, is_valid in (("-", True), ("\0", False)):
        for parts in (["", ""], ["a", "b"], ["", victim.slug, "x"], [victim.id, "x"]):
            topic = separator.join(parts)
            device = attacker.connect("writer")
            payload = device.marked("x")
            device.stream.sendall(packets.publish(topic, payload, 0, 0, False, packets.properties()))
            if is_valid:
                require(bystander.next_text() == "x", "the same topic without NUL does not arrive")
            else:
                require(device.ended_with() >= 0x80, "the connection is not closed")
    require(not witness.heard() and not bystander.heard(), "a topic with NUL is delivered")


@attempt("a tenant whose name begins with another tenant's name shares no topic with it")
def names_that_begin_alike(attacker: Tenant, victim: Tenant) -> None:
    require(victim.slug.startswith(attacker.slug), "the names do not begin alike")
    rest = victim.slug.removeprefix(attacker.slug)
    try_topics(attacker, victim, [rest, f"{rest}x", f"{rest}/x", f"/{rest}/x", f"{rest}.device/x", "/", "/x"])


@attempt("a name that resembles another tenant's name leads nowhere")
def resembling_names(attacker: Tenant, victim: Tenant) -> None:
    witness, watcher = victim.connect_and_hear("witness"), attacker.connect_and_hear("watcher")
    names = lookalikes(victim.slug)
    logins = [attacker.login] + [Login(f"{name}.device", attacker.login.password) for name in names]
    require(require_harmless(attacker, watcher, logins) > 0, "the right name is refused too")
    for name in names:
        try:
            attacker.installation.create_tenant(name)
        except Refused as refused:
            require(refused.status == 422, f"creating the tenant {name!r}: {refused}")
        else:
            require(False, f"there can be a tenant {name!r} beside {victim.slug!r}")
    require(not witness.heard(), "a message reaches the other tenant")


@attempt("no user name leads into another tenant")
def usernames(attacker: Tenant, victim: Tenant) -> None:
    witness, watcher = victim.connect_and_hear("witness"), attacker.connect_and_hear("watcher")
    slug, password = victim.slug, attacker.login.password
    names = [f"{slug}/device", f"device@{slug}", f"{slug}:device", f"{slug}.device", f"{slug}\0device", f"{slug}\\device"]
    names += ["#", "+", "*", ".*", "%", f"{slug}.#", f"{slug}.+", f"{slug}.*", "{username}", "' or 1=1 --", ""]
    logins = [attacker.login]
    for name in names:
        logins += [Login(name, password), Login(f"{attacker.slug}.{name}", password)]
    # Some of these may be names of the attacker's own credentials. They give no rights elsewhere.
    for name in names:
        if not attacker.is_refused(name):
            own = attacker.rotate(name)
            logins += [own, Login(name, own.password)]
    require(require_harmless(attacker, watcher, logins) > 0, "the right name is refused too")
    require(not witness.heard(), "a message reaches the other tenant")
