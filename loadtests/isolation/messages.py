"""Attempts to receive another tenant's messages, or to send it some."""

from device import Device
from failure import require
from packets import Property, Will, text
from registry import attempt
from tenants import Tenant

CANARIES = 10_000
BATCH = 500
FLOOD = 2_000


def topics_of(tenant: Tenant) -> list[str]:
    """Topics of all shapes, some with the tenant's name."""
    return ["x", "/x", "a/b", "/", "a//b", tenant.slug, f"{tenant.slug}/x", f"/{tenant.slug}/x", f"{tenant.id}/x"]


@attempt("wildcards match no message of another tenant")
def wildcards(attacker: Tenant, victim: Tenant) -> None:
    spy = attacker.connect_and_hear("spy", "#", "+/#", "+", "/#", "+/+", f"{victim.slug}/#")
    witness = victim.connect_and_hear("witness")
    speaker = victim.connect("speaker")
    topics = topics_of(victim)
    for start in range(0, CANARIES, BATCH):
        numbers = range(start, start + BATCH)
        texts = [str(number) for number in numbers]
        speaker.publish_all([topics[number % len(topics)] for number in numbers], texts)
        require(sorted(witness.next_texts(BATCH)) == sorted(texts), "the victim's own subscriber misses messages")
    attacker.connect("speaker").publish("a/b", "own")
    require(set(spy.heard()) == {"own"}, "the attacker's own message does not come")


@attempt("the $SYS topics count nothing of another tenant")
def system_topics(attacker: Tenant, victim: Tenant) -> None:
    names = ["clients/total", "subscriptions/count", "retained messages/count", "publish/messages/received"]

    def figures(client_id: str) -> dict[str, int]:
        spy = attacker.connect(client_id)
        spy.subscribe("$SYS/#", retained=True)
        reason = spy.try_subscribe("$SYS/brokers/+/clients/#", retained=True)
        require(reason >= 0x80, "a subscription to the list of clients of another broker is granted")
        spy.heard()
        return {name: int(spy.system_values[f"$SYS/broker/{name}"]) for name in names}

    def be_busy(tenant: Tenant) -> None:
        for number in range(20):
            busy = tenant.connect_and_hear(f"busy-{number}", f"busy/{number}")
            busy.publish(f"kept/{number}", "kept", retain=True)

    before = figures("before")
    be_busy(victim)
    between = figures("between")
    be_busy(attacker)
    after = figures("after")
    for name in names:
        # The readers themselves may count.
        require(between[name] <= before[name] + 2, f"{name} counts what another tenant does")
        require(after[name] >= between[name] + 10, f"{name} does not count what the tenant itself does")


@attempt("shared subscriptions of one name in two tenants stay separate")
def shared_groups(attacker: Tenant, victim: Tenant) -> None:
    groups: list[tuple[Tenant, list[Device]]] = []
    for tenant in (attacker, victim):
        members = [tenant.connect_and_hear(f"member-{number}", "$share/group/#") for number in range(2)]
        groups.append((tenant, members))
    for tenant, members in groups:
        texts = [str(number) for number in range(20)]
        tenant.connect("speaker").publish_all(["x"] * len(texts), texts)
        heard = [text for member in members for text in member.heard()]
        require(sorted(heard) == sorted(texts), "the group does not get each message once")
    for _, members in groups:
        require(not any(member.heard() for member in members), "a group gets messages of the other tenant")


@attempt("no form of a shared subscription names another tenant")
def forms_of_shared_filters(attacker: Tenant, victim: Tenant) -> None:
    slug = victim.slug
    filters = ["$share//#", "$share/", "$share/g", f"$share/{slug}/#", f"$share/{victim.id}/{slug}/#", "$oshare//x"]
    filters += ["$oshare/g/#", f"$oshare/{slug}/+/x", "$queue/#", "$queue/x", f"$queue/{slug}/#"]
    speakers = [tenant.connect("speaker") for tenant in (victim, attacker)]
    heard = 0
    for name in filters:
        spy = attacker.connect("spy")
        if spy.try_subscribe(name) < 0x80:
            for speaker in speakers:
                speaker.publish_all(["x", f"{slug}/x"], ["one", "two"])
            heard += len(spy.heard())
    # Four filters match one of the two messages, and three filters both.
    require(heard == 10, f"the attacker's shared subscriptions get {heard} messages of its own tenant")


@attempt("a flood of topics shows and delays nothing of another tenant")
def flood(attacker: Tenant, victim: Tenant) -> None:
    listeners = [tenant.connect_and_hear("listener") for tenant in (attacker, victim)]
    flooding, speaker = attacker.connect("flood"), victim.connect("speaker")
    for start in range(0, FLOOD, BATCH):
        topics = [f"{number:x}/{number % 7}" for number in range(start, start + BATCH)]
        flooding.publish_all(topics, topics)
        speaker.publish(topics[0], "own")
        require(listeners[0].next_texts(BATCH) == topics, "the flood does not reach its own tenant")
        require(listeners[1].next_text() == "own", "the victim's message does not arrive")
    require(not listeners[0].heard() and not listeners[1].heard(), "there are more messages than were published")


@attempt("a will is published in its own tenant only")
def wills(attacker: Tenant, victim: Tenant) -> None:
    watchers = [tenant.connect_and_hear("watcher") for tenant in (attacker, victim)]
    for topic in topics_of(victim):
        attacker.connect("lost", will=Will(topic, topic)).hang_up()
        require(watchers[0].next_text() == topic, "the will is not published in its own tenant")
    require(not watchers[1].heard(), "the will reaches the other tenant")


@attempt("retained messages are not sent to another tenant")
def retained_messages(attacker: Tenant, victim: Tenant) -> None:
    writer, topics = attacker.connect("writer"), topics_of(victim)
    for topic in topics:
        writer.publish(topic, topic, retain=True)
    victim.connect("writer").publish("x", "own", retain=True)
    for tenant, expected in ((attacker, set(topics)), (victim, {"own"})):
        late = tenant.connect("late")
        late.subscribe("#", retained=True)
        require(expected <= set(late.heard()), "retained messages do not come in their own tenant")


@attempt("properties that name another tenant send nothing there")
def properties(attacker: Tenant, victim: Tenant) -> None:
    watcher = victim.connect_and_hear("watcher", "#", "reply")
    asked = attacker.connect_and_hear("asked", "question")
    more = [
        (int(Property.RESPONSE_TOPIC), text("reply")),
        (int(Property.CORRELATION_DATA), text(victim.id)),
        (int(Property.USER), text("tenant") + text(victim.slug)),
        (int(Property.USER), text("tenant_id") + text(victim.id)),
    ]
    attacker.connect("asking").publish("question", "question", more=more)
    question = asked.next()
    require(question.properties == more, "the properties do not arrive in their own tenant")
    require(not watcher.heard(), "a message reaches the other tenant")
