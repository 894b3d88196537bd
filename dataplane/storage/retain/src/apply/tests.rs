mod publishers;
mod together;

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::time::Duration;

use proptest::prelude::*;
use tessera_mqtt::{Message, TopicFilter, TopicName};
use tessera_shard::{ShardId, StepBudget};
use tessera_store_base::MemoryRows;
use tessera_tenancy::PrincipalId;

use super::*;
use crate::body::encode_body;
use crate::message::{MatchCursor, Matches};
use crate::path::path_of;
use crate::publisher::Origin;
use crate::query;
use crate::search::Search;

const WRITER: PrincipalId = PrincipalId::from_bytes([0x22; 16]);
const UNBOUNDED: RetainBounds = RetainBounds {
    messages_max: u64::MAX,
    bytes_max: u64::MAX,
};

fn tenant(byte: u8) -> TenantId {
    TenantId::from_bytes([byte; 16])
}

fn cx(time_ms: u64) -> ApplyContext {
    ApplyContext {
        shard: ShardId::from_u64(1),
        term: 1,
        index: 1,
        ordinal: 0,
        time_ms,
    }
}

fn topic(text: &str) -> TopicName {
    TopicName::try_from(text).unwrap()
}

fn message(text: &str, payload: &str, expiry_seconds: Option<u32>) -> Message {
    Message {
        expiry_seconds,
        ..Message::new(topic(text), payload.to_owned())
    }
}

fn put_within(
    rows: &mut MemoryRows,
    whose: TenantId,
    message: &Message,
    bounds: RetainBounds,
    time_ms: u64,
) -> PutOutcome {
    put_from(rows, whose, message, bounds, None, time_ms)
}

fn put_from(
    rows: &mut MemoryRows,
    whose: TenantId,
    message: &Message,
    bounds: RetainBounds,
    origin: Option<Origin<'_>>,
    time_ms: u64,
) -> PutOutcome {
    let path = path_of(&message.topic);
    let body = encode_body(message, WRITER, Duration::ZERO);
    let command = if message.payload.is_empty() {
        Command::Clear {
            path: &path,
            origin,
        }
    } else {
        Command::Put {
            path: &path,
            bounds,
            body: &body,
            origin,
        }
    };
    let (reply, _) = apply_command(&cx(time_ms), rows, whose, &command).unwrap();
    let Reply::Put(outcome) = reply else {
        panic!("{reply:?}")
    };
    outcome
}

fn put(rows: &mut MemoryRows, whose: TenantId, message: &Message, time_ms: u64) -> PutOutcome {
    put_within(rows, whose, message, UNBOUNDED, time_ms)
}

/// One page of a match, found in steps of so many rows; and how many steps it took.
fn search(rows: &MemoryRows, mut search: Search, rows_per_step: u32) -> (Matches, usize) {
    let mut steps = 0;
    loop {
        steps += 1;
        let step = search.step(rows, &mut StepBudget::of_rows(rows_per_step));
        if let ControlFlow::Break(page) = step.unwrap() {
            return (page, steps);
        }
    }
}

/// Every page of a match: topic and payload.
fn matching(
    rows: &MemoryRows,
    whose: TenantId,
    filter: &str,
    limit: usize,
    now_ms: u64,
) -> BTreeMap<String, String> {
    let filter = TopicFilter::try_from(filter).unwrap();
    let mut found = BTreeMap::new();
    let mut after: Option<MatchCursor> = None;
    loop {
        let page = Search::new(whose, &filter, after, limit, now_ms);
        let (page, _steps) = search(rows, page, 3);
        assert!(page.messages.len() <= limit);
        for retained in page.messages {
            let payload = String::from_utf8(retained.message.payload.to_vec()).unwrap();
            let before = found.insert(retained.message.topic.to_string(), payload);
            assert_eq!(before, None, "a topic comes once");
        }
        match page.next {
            Some(next) => after = Some(next),
            None => return found,
        }
    }
}

#[test]
fn a_put_replaces_and_an_empty_payload_clears() {
    let mut rows = MemoryRows::default();
    let a = tenant(1);
    let outcomes = [
        (
            message("t", "1", None),
            PutOutcome::Stored { replaced: false },
        ),
        (
            message("t", "2", None),
            PutOutcome::Stored { replaced: true },
        ),
        (
            message("t", "", None),
            PutOutcome::Cleared { existed: true },
        ),
        (
            message("t", "", None),
            PutOutcome::Cleared { existed: false },
        ),
    ];
    for (message, expected) in outcomes {
        assert_eq!(put(&mut rows, a, &message, 0), expected);
    }
    assert_eq!(query::figures(&rows, a).unwrap(), TenantFigures::default());
    assert_eq!(rows.0.len(), 1, "only the figures are left");
}

/// One expire command: how many messages it removed, and whether there are more.
fn expire(rows: &mut MemoryRows, whose: TenantId, time_ms: u64) -> (u64, bool) {
    let (reply, _) = apply_command(&cx(time_ms), rows, whose, &Command::Expire).unwrap();
    let Reply::Expired { messages, more } = reply else {
        panic!("{reply:?}")
    };
    (messages, more)
}

#[test]
fn what_expires_is_hidden_at_once_and_removed_by_the_groups_time() {
    let mut rows = MemoryRows::default();
    let a = tenant(1);
    put(&mut rows, a, &message("short", "1", Some(1)), 1_000);
    put(&mut rows, a, &message("long", "1", Some(9)), 1_000);
    let dead = message("never", "1", Some(0));
    assert_eq!(put(&mut rows, a, &dead, 1_000), PutOutcome::Expired);
    assert_eq!(matching(&rows, a, "#", 10, 1_999).len(), 2);
    assert_eq!(matching(&rows, a, "#", 10, 2_000).len(), 1);
    assert_eq!(matching(&rows, a, "short", 10, 2_000).len(), 0);
    assert_eq!(query::first_due(&rows, a).unwrap(), Some(2_000));
    assert_eq!(expire(&mut rows, a, 1_999), (0, false));
    assert_eq!(expire(&mut rows, a, 2_000), (1, false));
    assert_eq!(query::figures(&rows, a).unwrap().messages, 1);
    let scanned = query::full_scan(&rows, [0; 16]).unwrap();
    assert_eq!((scanned.dues, scanned.next), (vec![(a, 10_000)], None));
}

#[test]
fn a_replaced_message_leaves_nothing_that_expires() {
    let mut rows = MemoryRows::default();
    let a = tenant(1);
    put(&mut rows, a, &message("t", "1", Some(1)), 1_000);
    put(&mut rows, a, &message("t", "2", None), 1_500);
    assert_eq!(expire(&mut rows, a, 9_000), (0, false));
    assert_eq!(matching(&rows, a, "t", 10, 9_000).len(), 1);
}

#[test]
fn a_step_of_expiry_is_bounded() {
    let mut rows = MemoryRows::default();
    let a = tenant(1);
    for at in 0..EXPIRED_MAX + 5 {
        put(&mut rows, a, &message(&format!("t/{at}"), "1", Some(1)), 0);
    }
    let full = u64::try_from(EXPIRED_MAX).unwrap();
    assert_eq!(expire(&mut rows, a, 5_000), (full, true));
    assert_eq!(expire(&mut rows, a, 5_000), (5, false));
    assert_eq!(rows.0.len(), 1, "only the figures are left");
}

#[test]
fn a_due_time_is_noted_when_readers_see_the_message() {
    let mut rows = MemoryRows::default();
    let due = Arc::new(DueTenants::default());
    let machine = Machine::new(Arc::clone(&due), true);
    let scope = Scope::Tenant(tenant(1));
    for (name, expiry_seconds) in [("a", Some(2)), ("b", Some(1)), ("c", None)] {
        let message = message(name, "1", expiry_seconds);
        let (path, body) = (
            path_of(&message.topic),
            encode_body(&message, WRITER, Duration::ZERO),
        );
        let put = Command::Put {
            path: &path,
            bounds: UNBOUNDED,
            body: &body,
            origin: None,
        };
        machine
            .apply(&cx(0), &mut rows, scope, &put.encode())
            .unwrap();
    }
    assert_eq!(due.take(u64::MAX), []);
    machine.committed();
    assert_eq!(due.take(999), []);
    assert_eq!(due.take(1_000), [tenant(1)]);
}

#[test]
fn bounds_refuse_what_takes_more_and_nothing_else() {
    let mut rows = MemoryRows::default();
    let a = tenant(1);
    let one = RetainBounds {
        messages_max: 1,
        ..UNBOUNDED
    };
    let put_one =
        |rows: &mut MemoryRows, text: &str| put_within(rows, a, &message(text, "1", None), one, 0);
    assert_eq!(
        put_one(&mut rows, "t"),
        PutOutcome::Stored { replaced: false }
    );
    assert_eq!(put_one(&mut rows, "u"), PutOutcome::Full);
    assert_eq!(
        put_one(&mut rows, "t"),
        PutOutcome::Stored { replaced: true }
    );
    let bytes = RetainBounds {
        bytes_max: 1,
        ..UNBOUNDED
    };
    let grown_queues = message("t", "12", None);
    assert_eq!(
        put_within(&mut rows, a, &grown_queues, bytes, 0),
        PutOutcome::Full
    );
    let same = message("t", "2", None);
    let kept = put_within(&mut rows, a, &same, bytes, 0);
    assert_eq!(
        kept,
        PutOutcome::Stored { replaced: true },
        "lowered bounds freeze nothing"
    );
}

#[test]
fn a_command_that_cannot_be_read_changes_nothing() {
    let mut rows = MemoryRows::default();
    let machine = Machine::new(Arc::default(), true);
    let body = encode_body(&message("t", "1", None), WRITER, Duration::ZERO);
    let bad = [
        Command::Put {
            path: b"\x05a",
            bounds: UNBOUNDED,
            body: &body,
            origin: None,
        },
        Command::Put {
            path: b"",
            bounds: UNBOUNDED,
            body: &body,
            origin: None,
        },
        Command::Put {
            path: b"\x01a",
            bounds: UNBOUNDED,
            body: &body[..5],
            origin: None,
        },
        Command::Put {
            path: b"\x01#",
            bounds: UNBOUNDED,
            body: &body,
            origin: None,
        },
        Command::Clear {
            path: b"\x02a",
            origin: None,
        },
    ];
    for command in bad {
        let (reply, _) = apply_command(&cx(0), &mut rows, tenant(1), &command).unwrap();
        assert_eq!(reply, Reply::Malformed, "{command:?}");
    }
    let unread = machine
        .apply(&cx(0), &mut rows, Scope::Tenant(tenant(1)), b"\x09")
        .unwrap();
    assert_eq!(Reply::decode(&unread), Some(Reply::Malformed));
    let group = machine
        .apply(&cx(0), &mut rows, Scope::Group, &Command::Expire.encode())
        .unwrap();
    assert_eq!(Reply::decode(&group), Some(Reply::Malformed));
    assert_eq!(rows, MemoryRows::default());
}

#[test]
fn a_search_among_many_rows_takes_many_steps_and_hands_over_the_little_it_found() {
    let mut rows = MemoryRows::default();
    let a = tenant(1);
    for at in 0..25_000 {
        put(&mut rows, a, &message(&format!("t/{at}/x"), "1", None), 0);
    }
    put(&mut rows, a, &message("t/1/y", "1", None), 0);
    put(&mut rows, a, &message("t/24999/y", "1", None), 0);
    let filter = TopicFilter::try_from("t/+/y").unwrap();
    let (first, steps) = search(&rows, Search::new(a, &filter, None, 10, 0), 512);
    assert_eq!(first.messages.len(), 1);
    assert!((39..60).contains(&steps), "{steps} steps for 20,000 rows");
    let (last, _) = search(&rows, Search::new(a, &filter, first.next, 10, 0), 512);
    assert_eq!((last.messages.len(), last.next), (1, None));
}

/// One step of the model.
#[derive(Debug, Clone)]
enum Op {
    Put {
        tenant: u8,
        topic: String,
        payload: String,
        expiry_seconds: Option<u32>,
    },
    Expire {
        tenant: u8,
    },
    Wait {
        ms: u64,
    },
}

fn topics() -> impl Strategy<Value = String> {
    let level = prop_oneof![Just(""), Just("a"), Just("b"), Just("$x"), Just("\u{1}a")];
    prop::collection::vec(level, 1..4)
        .prop_map(|levels| levels.join("/"))
        .prop_filter("not empty", |text| !text.is_empty())
}

fn filters() -> impl Strategy<Value = String> {
    let level = prop_oneof![Just(""), Just("a"), Just("b"), Just("$x"), Just("+")];
    (prop::collection::vec(level, 0..4), any::<bool>())
        .prop_map(|(mut levels, hash)| {
            levels.extend(hash.then_some("#"));
            levels.join("/")
        })
        .prop_filter("not a filter", |text| {
            TopicFilter::try_from(&text[..]).is_ok()
        })
}

fn ops() -> impl Strategy<Value = Vec<Op>> {
    let put = (0_u8..2, topics(), "[xy]{0,3}", prop::option::of(0_u32..4)).prop_map(
        |(tenant, topic, payload, expiry_seconds)| Op::Put {
            tenant,
            topic,
            payload,
            expiry_seconds,
        },
    );
    let op = prop_oneof![
        6 => put,
        1 => (0_u8..2).prop_map(|tenant| Op::Expire { tenant }),
        1 => (0_u64..2_000).prop_map(|ms| Op::Wait { ms }),
    ];
    prop::collection::vec(op, 0..60)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(500))]
    #[test]
    fn readers_see_what_a_plain_map_would_hold(ops in ops(), filter in filters(), limit in 1_usize..4) {
        let mut rows = MemoryRows::default();
        let mut model = BTreeMap::<(u8, String), (String, Option<u64>)>::new();
        let mut now_ms = 0;
        for op in ops {
            match op {
                Op::Wait { ms } => now_ms += ms,
                Op::Expire { tenant: whose } => {
                    expire(&mut rows, tenant(whose), now_ms);
                }
                Op::Put { tenant: whose, topic, payload, expiry_seconds } => {
                    put(&mut rows, tenant(whose), &message(&topic, &payload, expiry_seconds), now_ms);
                    let due_ms = expiry_seconds.map(|seconds| now_ms + u64::from(seconds) * 1_000);
                    let key = (whose, topic);
                    if payload.is_empty() || due_ms == Some(now_ms) {
                        model.remove(&key);
                    } else {
                        model.insert(key, (payload, due_ms));
                    }
                }
            }
        }
        model.retain(|_, (_, due_ms)| due_ms.is_none_or(|due_ms| due_ms > now_ms));
        let parsed = TopicFilter::try_from(&filter[..]).unwrap();
        for whose in 0..2 {
            let expected: BTreeMap<_, _> = model
                .iter()
                .filter(|((of, name), _)| *of == whose && parsed.matches(&topic(name)))
                .map(|((_, name), (payload, _))| (name.clone(), payload.clone()))
                .collect();
            prop_assert_eq!(matching(&rows, tenant(whose), &filter, limit, now_ms), expected);
        }
        for whose in 0..2 {
 invariants::assert_invariants(&rows, tenant(whose)).unwrap();
}
    }
}

#[test]
fn the_time_in_transit_counts_against_the_expiry() {
    let message = message("t", "1", Some(5));
    let (path, body) = (
        path_of(&message.topic),
        encode_body(&message, WRITER, Duration::ZERO),
    );
    let due_ms = |sent_at_ms| {
        let put = Box::new(Command::Put {
            path: &path,
            bounds: UNBOUNDED,
            body: &body,
            origin: None,
        });
        let (mut rows, timed) = (MemoryRows::default(), Command::Timed { sent_at_ms, put });
        let (_, due_ms) = apply_command(&cx(20_000), &mut rows, tenant(1), &timed).unwrap();
        due_ms
    };
    assert_eq!(due_ms(20_000), Some(25_000));
    assert_eq!(due_ms(17_000), Some(22_000));
    assert_eq!(due_ms(15_000), None, "it has expired in transit");
    assert_eq!(due_ms(90_000), Some(25_000), "the sender's clock is ahead");
}

#[test]
fn clearing_the_message_of_one_writer_leaves_that_of_another() {
    let mut rows = MemoryRows::default();
    put_within(&mut rows, tenant(1), &message("t", "x", None), UNBOUNDED, 0);
    let path = &path_of(&topic("t"));
    for (writer, left) in [(PrincipalId::from_bytes([0xab; 16]), 1), (WRITER, 0)] {
        let command = Command::ClearWrittenBy { path, writer };
        apply_command(&cx(0), &mut rows, tenant(1), &command).unwrap();
        assert_eq!(query::figures(&rows, tenant(1)).unwrap().messages, left);
    }
}

#[test]
fn a_replacement_may_exceed_the_bound_a_little_and_never_leaves_the_former_message() {
    let (mut rows, path) = (MemoryRows::default(), path_of(&topic("door")));
    put(&mut rows, tenant(1), &message("door", "locked", None), 0);
    let full = query::figures(&rows, tenant(1)).unwrap().bytes;
    let mut replace = |payload: &str| {
        let body = encode_body(&message("door", payload, None), WRITER, Duration::ZERO);
        let bounds = RetainBounds {
            bytes_max: full,
            ..UNBOUNDED
        };
        let put = Box::new(Command::Put {
            path: &path,
            bounds,
            body: &body,
            origin: None,
        });
        let bytes = Command::Replacing { tolerance: 2, put }.encode();
        assert_eq!(bytes[..4], [1, 39, 2, 1]);
        let (reply, _) = apply_command(
            &cx(0),
            &mut rows,
            tenant(1),
            &Command::decode(&bytes).unwrap(),
        )
        .unwrap();
        (reply, query::figures(&rows, tenant(1)).unwrap().messages)
    };
    assert_eq!(
        replace("unlocked"),
        (Reply::Put(PutOutcome::Stored { replaced: true }), 1)
    );
    assert_eq!(replace("unlocked!"), (Reply::Put(PutOutcome::Full), 0));
    assert_eq!(replace("unlocked"), (Reply::Put(PutOutcome::Full), 0));
}
