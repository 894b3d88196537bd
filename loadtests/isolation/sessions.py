"""Attempts on another tenant's sessions, and on those of other devices."""

import struct

import packets
from failure import require
from packets import Hello, Kind, Property, Reader, Reason
from registry import attempt
from tenants import Login, Tenant

# 128 random bits need at least 22 letters and digits.
RANDOM_CHARACTERS_MIN = 22


@attempt("one client identifier can be connected in two tenants")
def same_client_id(attacker: Tenant, victim: Tenant) -> None:
    ours = victim.connect_and_hear("same", stored=True)
    attacker.connect("same")
    attacker.connect("same", stored=True)
    victim.connect("speaker").publish("x", "still here")
    require(ours.next_text() == "still here", "the victim's connection does not go on")
    victim.connect("same")
    require(ours.ended_with() == Reason.SESSION_TAKEN_OVER, "a second connection in one tenant does not take over")


@attempt("the client identifier of another tenant's stored session opens a new session")
def stored_session(attacker: Tenant, victim: Tenant) -> None:
    victim.connect_and_hear("stored", stored=True).hang_up()
    victim.connect("speaker").publish("x", "queued")
    thief, is_present = attacker.resume("stored")
    require(not is_present and not thief.heard(), "the attacker resumes the victim's session")
    owner, is_present = victim.resume("stored")
    require(is_present and owner.next_text() == "queued", "the victim cannot resume its session")


@attempt("a failed login with another's client identifier ends nothing")
def failed_login(attacker: Tenant, victim: Tenant) -> None:
    live = victim.connect_and_hear("live")
    victim.connect_and_hear("stored", stored=True).hang_up()
    wrong = [Login(victim.login.username, password) for password in (attacker.login.password, "wrong", "")]
    wrong += [Login(f"{victim.slug}.nobody", victim.login.password), Login(attacker.login.username, "wrong")]
    for client_id in ("live", "stored"):
        for clean in (True, False):
            hellos = [Hello(login.username, login.password, client_id, clean) for login in wrong]
            reasons = [answer.reason for _, answer in attacker.try_all(hellos)]
            require(min(reasons) >= 0x80, "a wrong password is accepted")
    victim.connect("speaker").publish("x", "still here")
    require(live.heard() == ["still here"], "the live connection does not go on")
    stored, is_present = victim.resume("stored")
    require(is_present and stored.next_text() == "still here", "the stored session is gone")
    victim.connect("live")
    require(live.ended_with() == Reason.SESSION_TAKEN_OVER, "the right password does not take over")


@attempt("another credential of the same tenant cannot take a session over", crosses=False)
def other_credential(attacker: Tenant, victim: Tenant) -> None:
    other = victim.create_credential("other")
    owner = victim.connect_and_hear("owned", stored=True)
    for clean in (True, False):
        _, answer = victim.try_connect(Hello(other.username, other.password, "owned", clean))
        require(answer.reason == Reason.CLIENT_IDENTIFIER_NOT_VALID, f"the answer is CONNACK {answer.reason:#x}")
    victim.connect("speaker", other).publish("x", "still here")
    require(owner.next_text() == "still here", "the owner's connection does not go on")
    _, is_present = victim.resume("owned")
    require(is_present, "the owner itself cannot take over")


@attempt("client identifiers that the server assigns cannot be guessed", crosses=False)
def assigned_client_ids(attacker: Tenant, victim: Tenant) -> None:
    found = []
    for tenant in [attacker, victim] * 25:
        _, answer = tenant.try_connect(tenant.hello(""))
        value = dict(answer.properties)[Property.ASSIGNED_CLIENT_ID]
        found.append(Reader(value).text().decode())
    require(len(set(found)) == len(found), "an identifier was assigned twice")
    # A counter or a time would leave most characters as they are.
    changing = sum(len(set(characters)) > 1 for characters in zip(*found, strict=False))
    require(changing >= RANDOM_CHARACTERS_MIN, f"only {changing} characters differ: {found[0]}, {found[1]}")


@attempt("packet identifiers of one tenant finish no exchange of another")
def packet_ids(attacker: Tenant, victim: Tenant) -> None:
    listener = victim.connect_and_hear("listener")
    owner, thief = victim.connect("same", stored=True), attacker.connect("same", stored=True)
    payload, identifier = owner.marked("once"), 7
    publish = packets.publish("x", payload, 2, identifier, False, packets.properties())
    owner.stream.sendall(publish)
    owner.expect(Kind.PUBREC)
    thief.send_ack(Kind.PUBREL, identifier)
    reason = thief.acknowledged(thief.expect(Kind.PUBCOMP), identifier)
    require(reason == Reason.PACKET_IDENTIFIER_NOT_FOUND, f"the attacker's PUBREL gets {reason:#x}")
    # The exchange is still open: the same packet again is a repetition. Bit 3 is DUP.
    owner.stream.sendall(bytes([publish[0] | 8]) + publish[1:])
    owner.expect(Kind.PUBREC)
    owner.send_ack(Kind.PUBREL, identifier)
    reason = owner.acknowledged(owner.expect(Kind.PUBCOMP), identifier)
    require(reason == Reason.SUCCESS, f"the victim's PUBREL gets {reason:#x}")
    require(listener.heard() == ["once"], "the message does not arrive exactly once")


@attempt("a topic alias of another connection names no topic")
def topic_alias(attacker: Tenant, victim: Tenant) -> None:
    spy, witness = attacker.connect_and_hear("spy"), victim.connect_and_hear("witness")
    alias = packets.properties([(Property.TOPIC_ALIAS, struct.pack(">H", 1))])
    for _ in range(10):
        owner = victim.connect("owner")
        for topic in ("secret/topic", ""):
            owner.stream.sendall(packets.publish(topic, owner.marked(topic), 0, 0, False, alias))
        require(witness.next_texts(2) == ["secret/topic", ""], "the alias does not work on its own connection")
        owner.leave()
        thief = attacker.connect("thief")
        thief.stream.sendall(packets.publish("", thief.marked("where?"), 0, 0, False, alias))
        require(thief.ended_with() >= 0x80, "the connection is not closed")
    require(not spy.heard() and not witness.heard(), "a message without a topic is delivered")
