//! The rules of presence. They are pure.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use serde_json::Value;
use tessera_tenancy::EventCursor;

use crate::contract::{Act, Connection, Event, History, Tenant};

/// One event of a log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Logged {
    position: EventCursor,
    client: String,
    kind: Kind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Connected(Connection),
    Disconnected {
        connection: Connection,
        by_client: bool,
    },
    Other,
}

impl Logged {
    /// Fails also for `events.dropped`: no run reaches `events_kept`.
    pub(super) fn parse(json: &[u8]) -> Result<Self, String> {
        let parsed = serde_json::from_slice(json)
            .ok()
            .as_ref()
            .and_then(Self::of);
        parsed.ok_or_else(|| format!("unexpected event {}", String::from_utf8_lossy(json)))
    }

    fn of(event: &Value) -> Option<Self> {
        let data = &event["data"];
        let connection = || {
            let address: Ipv4Addr = data["address"].as_str()?.parse().ok()?;
            Some(Connection(address.to_bits()))
        };
        let kind = match event["type"].as_str()? {
            "tessera.client.connected.v1" => Kind::Connected(connection()?),
            "tessera.client.disconnected.v1" => Kind::Disconnected {
                connection: connection()?,
                by_client: data["ended_by"] == "client",
            },
            _ => Kind::Other,
        };
        Some(Self {
            position: EventCursor::after(data["sequence"].as_u64()?),
            client: event["subject"].as_str().unwrap_or_default().to_owned(),
            kind,
        })
    }
}

/// What a client saw of one connection. Moments are positions in the history.
#[derive(Debug, Default)]
struct Attempt {
    sent_at: usize,
    accepted_at: Option<usize>,
    has_said_goodbye: bool,
    is_closed: bool,
}

fn attempts(history: &History, tenant: Tenant) -> BTreeMap<Connection, Attempt> {
    let mut attempts = BTreeMap::<_, Attempt>::new();
    for (at, entry) in history.entries().iter().enumerate() {
        if let Event::Act { who, act } = &entry.event
            && who.tenant == tenant
        {
            let attempt = attempts.entry(who.connection).or_insert_with(|| Attempt {
                sent_at: at,
                ..Attempt::default()
            });
            if matches!(act, Act::Connected { .. }) {
                attempt.accepted_at = Some(at);
            }
            attempt.has_said_goodbye |= matches!(act, Act::Disconnect { .. });
            attempt.is_closed |= matches!(act, Act::Closed { .. });
        }
    }
    attempts
}

/// What the log has said of one client so far.
#[derive(Debug, Default)]
struct Told {
    open: Option<Connection>,
    /// When the latest CONNECT was sent of those that were logged.
    last_sent_at: usize,
}

/// Compares the log with the history, and with whether the last seen rows show each client `online`.
pub(super) fn check_log(
    history: &History,
    tenant: Tenant,
    log: &[Logged],
    online: &BTreeMap<String, bool>,
) -> Result<(), String> {
    let attempts = attempts(history, tenant);
    let (mut clients, mut logged) = (BTreeMap::<&str, Told>::new(), BTreeSet::new());
    for event in log {
        let (Kind::Connected(connection) | Kind::Disconnected { connection, .. }) = event.kind
        else {
            continue;
        };
        let fail = |what| Err(format!("{event:?} {what}"));
        let Some(attempt) = attempts.get(&connection) else {
            return fail("is of no connection of the tenant");
        };
        let told = clients.entry(&event.client).or_default();
        if let Kind::Disconnected { by_client, .. } = event.kind {
            if told.open.take() != Some(connection) {
                return fail("does not follow the start of its connection");
            }
            if by_client && !attempt.has_said_goodbye {
                return fail("tells of a DISCONNECT that was not sent");
            }
        } else if told.open.replace(connection).is_some() || !logged.insert(connection) {
            return fail("comes before the end of another connection, or again");
        } else if attempt.accepted_at.is_some_and(|at| at < told.last_sent_at) {
            return fail("comes after a connection that began later");
        } else {
            told.last_sent_at = told.last_sent_at.max(attempt.sent_at);
        }
    }
    let open: BTreeSet<_> = clients.values().filter_map(|told| told.open).collect();
    for (connection, attempt) in &attempts {
        if attempt.accepted_at.is_some() && !logged.contains(connection) {
            return Err(format!("{connection:?} has no event"));
        }
        let is_open = attempt.accepted_at.is_some() && !attempt.is_closed;
        if is_open != open.contains(connection) {
            return Err(format!(
                "{connection:?} is open: {is_open}, but the log says the opposite"
            ));
        }
    }
    let expected = clients
        .iter()
        .map(|(client, told)| (*client, told.open.is_some()));
    match expected.eq(online.iter().map(|(client, is)| (client.as_str(), *is))) {
        true => Ok(()),
        false => Err(format!(
            "last seen is {online:?}, but the log says {clients:?}"
        )),
    }
}

/// A reader gets each event at least once, and for the first time in order.
pub(super) fn check_reader(log: &[Logged], taken: &[EventCursor]) -> Result<(), String> {
    let mut known = BTreeSet::new();
    let mut first_times = taken.iter().filter(|position| known.insert(**position));
    match log
        .iter()
        .find(|event| first_times.next() != Some(&event.position))
    {
        None => Ok(()),
        Some(event) => Err(format!("the reader does not get {event:?} in its turn")),
    }
}

/// A stored session gets each event after its SUBACK once, in the order of each client.
pub(super) fn check_subscriber(
    log: &[Logged],
    subscribed: EventCursor,
    received: &[Logged],
) -> Result<(), String> {
    let end = log.last().map_or(subscribed, |event| event.position);
    let by_client = |events: &[Logged]| {
        let due = events
            .iter()
            .filter(|event| event.position > subscribed && event.position <= end);
        let mut due: Vec<_> = due.cloned().collect();
        due.sort_by(|a, b| a.client.cmp(&b.client));
        due
    };
    let (due, got) = (by_client(log), by_client(received));
    match (0..due.len().max(got.len())).find(|at| due.get(*at) != got.get(*at)) {
        None => Ok(()),
        Some(at) => Err(format!(
            "the subscriber gets {:?} in place of {:?}",
            got.get(at),
            due.get(at)
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::contract::{Client, Connect, End, Micros, Who};

    const TENANT: Tenant = Tenant(1);

    /// Connection 1 was taken over by connection 2, which is open.
    fn history() -> History {
        let mut history = History::default();
        let connect = Act::Connect(Connect {
            clean_start: true,
            expiry_seconds: 0,
            will: None,
        });
        let connected = Act::Connected {
            session_present: None,
            epoch: None,
        };
        let closed = Act::Closed { end: End::Abrupt };
        for (number, act) in [
            (1, &connect),
            (1, &connected),
            (2, &connect),
            (2, &connected),
            (1, &closed),
        ] {
            let who = Who {
                tenant: TENANT,
                client: Client(1),
                connection: Connection(number),
                node: None,
            };
            history.push(
                Micros(0),
                Event::Act {
                    who,
                    act: act.clone(),
                },
            );
        }
        history
    }

    /// A positive number is the start of that connection, and a negative one its end.
    fn log(events: &[i32]) -> Vec<Logged> {
        let logged = events.iter().zip(1..).map(|(event, sequence)| {
            let (connection, by_client) = (Connection(event.unsigned_abs()), false);
            Logged {
                position: EventCursor::after(sequence),
                client: "c".into(),
                kind: match event.is_positive() {
                    true => Kind::Connected(connection),
                    false => Kind::Disconnected {
                        connection,
                        by_client,
                    },
                },
            }
        });
        logged.collect()
    }

    #[test]
    fn only_the_true_log_passes() {
        let check = |events, is_online| {
            check_log(
                &history(),
                TENANT,
                &log(events),
                &[("c".to_owned(), is_online)].into(),
            )
        };
        assert_eq!(check(&[1, -1, 2], true), Ok(()));
        assert!(check(&[1, -1, 2], false).is_err());
        let wrong: [&[i32]; 6] = [
            &[1, 2],
            &[1, 2, -1],
            &[2],
            &[2, -2, 1],
            &[1, -1, 2, -2],
            &[1, -1, 3, -3, 2],
        ];
        for events in wrong {
            assert!(
                check(events, true).is_err() && check(events, false).is_err(),
                "{events:?}"
            );
        }
    }

    #[test]
    fn a_reader_may_get_an_event_again_and_a_subscriber_may_not() {
        let log = log(&[1, -1, 2]);
        for (order, by_reader, by_subscriber) in [
            (&[0, 1, 2][..], true, true),
            (&[0, 1, 0, 1, 2], true, false),
            (&[0, 2, 1], false, false),
            (&[0, 1], false, false),
        ] {
            let got: Vec<_> = order.iter().map(|at: &usize| log[*at].clone()).collect();
            let positions: Vec<_> = got.iter().map(|event| event.position).collect();
            assert_eq!(check_reader(&log, &positions).is_ok(), by_reader);
            assert_eq!(
                check_subscriber(&log, EventCursor::START, &got).is_ok(),
                by_subscriber
            );
        }
    }
}
