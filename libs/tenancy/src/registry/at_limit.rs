//! What devices see at a limit, in words for people.

/// What a device sees at a limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AtLimit {
    /// With MQTT 5.
    pub v5: &'static str,
    /// With MQTT 3.1 or 3.1.1.
    pub v3: &'static str,
}

const fn both(text: &'static str) -> AtLimit {
    AtLimit { v5: text, v3: text }
}

pub(super) const CONNECTIONS: AtLimit = AtLimit {
    v5: "CONNACK 0x97 with a Reason String; taking over a live session always passes",
    v3: "CONNACK 0x03; taking over a live session always passes",
};
pub(super) const SESSIONS: AtLimit = AtLimit {
    v5: "CONNACK 0x97; a client that has a session passes",
    v3: "CONNACK 0x03; a client that has a session passes",
};
pub(super) const CONNECT_RATE: AtLimit = AtLimit {
    v5: "CONNECT waits, or its connection is closed; with over_rate=refuse, CONNACK 0x9F",
    v3: "CONNECT waits, or its connection is closed; with over_rate=refuse, CONNACK 0x03",
};
pub(super) const CLIENT_ID: AtLimit = AtLimit {
    v5: "CONNACK 0x85",
    v3: "CONNACK 0x02",
};
pub(super) const WILL: AtLimit = AtLimit {
    v5: "CONNACK 0x95",
    v3: "CONNACK 0x05",
};
pub(super) const WAIT: AtLimit = AtLimit {
    v5: "PUBLISH waits; with over_rate=refuse, after a second QoS 1 and 2 get 0x97 with a Reason String and QoS 0 is dropped",
    v3: "PUBLISH waits; with over_rate=refuse, QoS 0 is dropped after a second",
};
pub(super) const SLOWER_PUBLISH: AtLimit = both("the next PUBLISH waits; nothing is refused");
pub(super) const SLOWER_SUBSCRIBE: AtLimit =
    both("the next SUBSCRIBE or UNSUBSCRIBE waits; nothing is refused");
pub(super) const SLOWER_DELIVERY: AtLimit =
    both("its messages wait, as for a client that reads slowly; answers to its own packets do not");
pub(super) const MEMORY: AtLimit = both(
    "a client for which 8 KiB wait has a full queue: QoS 0 is dropped, publishers of QoS 1 and 2 wait; \
     if it takes nothing for 5 seconds, it is disconnected; another queue_overflow decides after a second",
);
pub(super) const SUBSCRIBE: AtLimit = AtLimit {
    v5: "SUBACK 0x97",
    v3: "SUBACK 0x80",
};
pub(super) const QUEUE: AtLimit =
    both("PUBLISH waits, unless the tenant has chosen another queue_overflow");
pub(super) const RETAIN: AtLimit = AtLimit {
    v5: "a new topic waits for 10 seconds, and then gets PUBACK or PUBREC 0x97; with another queue_overflow, it is only delivered, and gets 0x97 at once",
    v3: "a new topic waits; with another queue_overflow, it is acknowledged and only delivered",
};
pub(super) const PACKET: AtLimit = AtLimit {
    v5: "told in CONNACK; DISCONNECT 0x95",
    v3: "the connection ends without an acknowledgement",
};
pub(super) const IN_FLIGHT: AtLimit = AtLimit {
    v5: "told in CONNACK; reading pauses",
    v3: "reading pauses",
};
pub(super) const TOPIC: AtLimit = AtLimit {
    v5: "PUBACK or PUBREC 0x90, SUBACK 0x8F",
    v3: "a PUBLISH ends the connection without an acknowledgement; SUBACK 0x80",
};
pub(super) const ALIAS: AtLimit = AtLimit {
    v5: "told in CONNACK; DISCONNECT 0x94",
    v3: "nothing: it has no aliases",
};
pub(super) const KEEP_ALIVE: AtLimit = AtLimit {
    v5: "CONNACK tells the keep alive to use",
    v3: "nothing: it cannot be told",
};
pub(super) const SESSION_EXPIRY: AtLimit = AtLimit {
    v5: "CONNACK tells what is granted",
    v3: "a session without clean session stays this long",
};
pub(super) const MESSAGE_EXPIRY: AtLimit =
    both("a message with a longer expiry, or with none, gets this one");
pub(super) const FORBIDDEN: AtLimit = both("nothing; REST answers 403 quota_exceeded");
pub(super) const TOO_MANY_REQUESTS: AtLimit =
    both("nothing; REST answers 429 rate_limited with Retry-After");
pub(super) const EVENTS_KEPT: AtLimit = both("nothing; the oldest events are removed");
pub(super) const CLIENTS_REMEMBERED: AtLimit =
    both("nothing; the clients that were offline longest are removed");
