"""Attempts to use rights that a device or a tenant no longer has."""

import secrets

from device import Device
from failure import require
from packets import Hello, Reason, Will
from registry import attempt
from tenants import Tenant, allow, deny


@attempt("a will that its device may no longer publish is not published", crosses=False)
def will_without_rights(attacker: Tenant, victim: Tenant) -> None:
    login = victim.create_credential("leaver")
    watcher = victim.connect_and_hear("watcher")
    for client_id, expected in (("allowed", ["will"]), ("denied", [])):
        lost = victim.connect(client_id, login, will=Will("last/words", "will"))
        if client_id == "denied":
            victim.set_policy("leaver", allow("publish", "#"), deny("publish", "last/words"))
        lost.hang_up()
        # The will of a lost connection comes before the messages of the client's next one.
        victim.connect(client_id, login).publish("back", "back")
        require(watcher.heard_until("back") == expected, f"{client_id}: the will is wrong")


@attempt("retained messages that their writer may no longer publish are not sent", crosses=False)
def retained_without_rights(attacker: Tenant, victim: Tenant) -> None:
    login = victim.create_credential("keeper")
    writer = victim.connect("keeper", login)
    for topic in ("old/open", "old/denied"):
        writer.publish(topic, topic, retain=True)

    def sent() -> list[str]:
        late = victim.connect("late")
        late.subscribe("old/+", retained=True)
        return sorted(late.heard())

    require(sent() == ["old/denied", "old/open"], "retained messages do not come")
    victim.set_policy("keeper", allow("publish", "#"), deny("publish", "old/denied"))
    require(sent() == ["old/open"], "the denied one comes too, or none")


@attempt("a suspended tenant gets its delayed will, and the successor of a deleted one does not", crosses=False)
def delayed_wills(attacker: Tenant, victim: Tenant) -> None:
    slug = f"{attacker.slug}-{secrets.token_hex(3)}"
    paused, deleted = (attacker.installation.create_tenant(f"{slug}-{what}") for what in ("paused", "deleted"))
    kept = paused.connect_and_hear("kept", stored=True)
    kept.hang_up()
    for tenant in (paused, deleted):
        tenant.connect("lost", stored=True, will=Will("late", "will", delay_seconds=1, retain=True)).hang_up()
    paused.change("POST", "/suspend")
    deleted.delete()
    # This will is due after the two others.
    watcher = victim.connect_and_hear("watcher")
    victim.connect("lost", stored=True, will=Will("late", "will", delay_seconds=2)).hang_up()
    require(watcher.next_text() == "will", "a delayed will is not published")
    paused.change("POST", "/resume")
    again = attacker.installation.create_tenant(deleted.slug)
    for tenant, is_expected in ((paused, True), (again, False)):
        reader, _ = tenant.resume("kept")
        reader.subscribe("#", retained=True)
        tenant.connect("speaker").publish("end", "end")
        is_heard = bool(reader.heard_until("end"))
        require(is_heard == is_expected, f"the will of {tenant.slug} is {'published' if is_heard else 'missing'}")


@attempt("queued and retained messages that their reader may no longer read are not sent", crosses=False)
def replay_without_rights(attacker: Tenant, victim: Tenant) -> None:
    login = victim.create_credential("reader")
    writer = victim.connect("writer")
    for denied in ((), ("news/secret",)):
        reader = victim.connect("reader", login, stored=True)
        reader.subscribe("news/#")
        reader.hang_up()
        for topic in ("news/secret", "news/open"):
            writer.publish(topic, topic)
        victim.set_policy("reader", allow("subscribe", "#"), *(deny("subscribe", topic) for topic in denied))
        reader = victim.connect("reader", login, clean=False, stored=True)
        expected = [] if denied else ["news/secret"]
        require(reader.heard_until("news/open") == expected, "the queue has not what the reader may read")


@attempt("replaced and deleted secrets are refused at once", crosses=False)
def old_secrets(attacker: Tenant, victim: Tenant) -> None:
    first = victim.create_credential("rotated")

    def reason(password: str) -> int:
        _, answer = victim.try_connect(Hello(first.username, password, "probe"))
        return answer.reason

    # Used several times, so that it is in every cache.
    require([reason(first.password) for _ in range(3)] == [0, 0, 0], "the first secret is refused")
    connected = victim.connect("connected", first)
    second = victim.rotate("rotated")
    require(reason(first.password) == 0 and reason(second.password) == 0, "two secrets are not valid together")
    third = victim.rotate("rotated")
    require(reason(first.password) == Reason.NOT_AUTHORIZED, "the oldest secret is still accepted")
    require(connected.ended_with() == Reason.NOT_AUTHORIZED, "its connection goes on")
    require(reason(third.password) == 0, "the newest secret is refused")
    victim.change("DELETE", "/credentials/rotated")
    require(reason(third.password) == Reason.NOT_AUTHORIZED, "a deleted credential is still accepted")


@attempt("what one tenant puts into a cache is not read by another")
def caches(attacker: Tenant, victim: Tenant) -> None:
    tenants = (attacker, victim)
    listeners: list[Device] = [tenant.connect_and_hear("listener", "same") for tenant in tenants]
    speakers = [tenant.connect("speaker") for tenant in tenants]
    for number in range(20):
        # The same topic in turns, while the subscriptions of one tenant come and go.
        for speaker, listener in zip(speakers, listeners, strict=True):
            speaker.publish("same", str(number))
            require(listener.heard() == [str(number)], "a message does not arrive in its own tenant")
        listeners[0].unsubscribe("same")
        reason = speakers[0].publish("same", "nobody")
        require(reason == Reason.NO_MATCHING_SUBSCRIBERS, f"PUBACK {reason:#x}: there seems to be a subscriber")
        listeners[0].subscribe("same")
    for _ in range(3):
        # The same name and client identifier with the secrets of both tenants.
        for tenant, other in (tenants, tenants[::-1]):
            _, answer = tenant.try_connect(Hello(tenant.login.username, other.login.password, "probe"))
            require(answer.reason == Reason.NOT_AUTHORIZED, "the secret of another tenant is accepted")
            tenant.connect("probe")
