//! Shared subscriptions: messages move between queues until a member has acknowledged them.

use std::collections::BTreeSet;

use proptest::prelude::*;

use super::*;
use crate::batch::Share;
use crate::bounds::MOVED_MAX;
use crate::command::{StoreSession, TakeShared};
use crate::keys::{is_shared_queue_name, shared_queue_name};

const FILTER: &str = "$share/g/t";

fn member(world: &mut World, client: &str) -> Owned {
    let (owned, _) = world.attach(tenant(1), client, false);
    join(world, &owned);
    owned
}

fn join(world: &mut World, owned: &Owned) {
    assert!(matches!(
        subscribe(world, owned, FILTER),
        Reply::Intended(_)
    ));
}

/// Publishes a message when it is that member's turn.
fn publish(world: &mut World, turn: &Owned, payload: &str, qos: Qos) -> InsertOutcome {
    publish_as(world, turn, payload, qos, None)
}

fn publish_as(
    world: &mut World,
    turn: &Owned,
    payload: &str,
    qos: Qos,
    origin: Option<Origin<'_>>,
) -> InsertOutcome {
    publish_within(world, turn, payload, qos, (origin, ROOMY))
}

fn publish_within(
    world: &mut World,
    turn: &Owned,
    payload: &str,
    qos: Qos,
    (origin, bounds): (Option<Origin<'_>>, QueueBounds),
) -> InsertOutcome {
    let mut target = target(&turn.client, turn.incarnation, qos);
    target.delivery.share = Some(Share {
        filter: FILTER.into(),
        qos,
        retain: false,
    });
    let body = body(payload, None);
    let insert = Insert {
        body: &body,
        bounds,
        origin,
        targets: vec![target],
    };
    let reply = world.apply(turn.tenant, &Command::Insert(insert));
    let Reply::Inserted(outcomes) = reply else {
        panic!("{reply:?}")
    };
    outcomes[0]
}

fn take(world: &mut World, owned: &Owned, messages_max: u16) -> Reply {
    let take = Command::TakeShared(TakeShared {
        fence: owned.fence(),
        filter: FILTER.as_bytes(),
        messages_max,
    });
    world.apply(owned.tenant, &take)
}

/// The owner leaves; it has sent the messages below `sent_below`. Also does all steps that follow.
fn detach(world: &mut World, owned: &Owned, sent_below: u64, expiry_seconds: Option<u32>) {
    let detach = Command::Detach {
        fence: owned.fence(),
        expiry_seconds,
        sent_below,
        will: WillEnd::Dropped,
    };
    let reply = world.apply(owned.tenant, &detach);
    finish(world, owned, reply);
}

fn finish(world: &mut World, owned: &Owned, mut reply: Reply) -> usize {
    let client = owned.client.as_bytes();
    let mut steps = 0;
    while reply == (Reply::Offline { done: false }) {
        reply = world.apply(owned.tenant, &Command::Expire { client });
        steps += 1;
    }
    world.remove_ended(owned.tenant);
    steps
}

fn acknowledge(world: &mut World, owned: &Owned, below: u64) {
    let fence = owned.fence();
    let acknowledge = Command::Acknowledge { fence, below };
    assert_eq!(world.apply(owned.tenant, &acknowledge), Reply::Done);
}

/// All messages in a member's queue that are not completed.
fn payloads(world: &World, owned: &Owned) -> Vec<String> {
    let (mut payloads, mut from) = (Vec::new(), 0);
    loop {
        let fetched = world.fetch(owned, from);
        let messages = fetched.messages.iter();
        payloads.extend(messages.map(|queued| text(&queued.message.payload)));
        if fetched.next == from {
            return payloads;
        }
        from = fetched.next;
    }
}

/// How many messages are in the shared queue.
fn waiting(world: &World) -> u64 {
    let name = shared_queue_name(FILTER.as_bytes());
    let row = query::session(&world.rows, tenant(1), &name).unwrap();
    row.map_or(0, |row| row.queue_messages())
}

fn shares(world: &World) -> usize {
    rows_of(
        world,
        |row| matches!(row, Row::Session { client } if is_shared_queue_name(client)),
    )
}

#[test]
fn a_message_goes_to_the_member_whose_turn_it_is_or_waits_for_the_first_with_room() {
    let mut world = World::new();
    let (a, b) = (member(&mut world, "a"), member(&mut world, "b"));
    let qos = Qos::AtLeastOnce;
    assert_eq!(publish(&mut world, &a, "1", qos), InsertOutcome::Stored);
    detach(&mut world, &a, 1, None);
    assert_eq!(publish(&mut world, &a, "2", qos), InsertOutcome::Stored);
    let busy = Owned {
        incarnation: crate::command::NO_MEMBER,
        ..b.clone()
    };
    assert_eq!(publish(&mut world, &busy, "3", qos), InsertOutcome::Stored);
    // Behind those that wait already, or it would overtake them.
    assert_eq!(publish(&mut world, &b, "4", qos), InsertOutcome::Stored);
    assert_eq!((waiting(&world), payloads(&world, &b)), (3, vec![]));

    assert_eq!(take(&mut world, &b, 2), Reply::More);
    assert_eq!(payloads(&world, &b), ["2", "3"]);
    check_invariants(&world.rows);
    assert_eq!(take(&mut world, &b, 2), Reply::Done);
    assert_eq!(publish(&mut world, &b, "5", qos), InsertOutcome::Stored);
    assert_eq!(payloads(&world, &b), ["2", "3", "4", "5"]);
    let (back, _) = world.attach(tenant(1), "a", false);
    assert_eq!(payloads(&world, &back), ["1"], "which it was sent");
    check_invariants(&world.rows);
}

#[test]
fn messages_that_a_full_member_cannot_take_go_to_the_shared_queue() {
    for overflow in [
        OverflowPolicy::DropOldest,
        OverflowPolicy::DropNewest,
        OverflowPolicy::RefusePublisher,
    ] {
        let mut world = World::new();
        let (a, b) = (member(&mut world, "a"), member(&mut world, "b"));
        let bounds = QueueBounds {
            messages_max: 2,
            bytes_max: u64::MAX,
            overflow,
        };
        for payload in ["1", "2", "3", "4"] {
            let within = (None, bounds);
            let outcome = publish_within(&mut world, &a, payload, Qos::AtLeastOnce, within);
            assert_eq!(outcome, InsertOutcome::Stored);
        }
        take(&mut world, &b, 9);
        assert_eq!(payloads(&world, &a), ["1", "2"]);
        assert_eq!(payloads(&world, &b), ["3", "4"]);
    }
}

#[test]
fn a_member_gets_a_message_with_its_own_options() {
    let mut world = World::new();
    let (first, _) = world.attach(tenant(1), "first", false);
    let terms = [(1, 7), (2 | 8, 9)];
    let subscribe = |world: &mut World, owned: &Owned, (options, subscription_id)| {
        let new = NewSubscription {
            filter: FILTER.as_bytes(),
            options,
            subscription_id,
        };
        let subscribe = Command::Subscribe {
            fence: owned.fence(),
            subscriptions: vec![new],
        };
        assert_eq!(world.apply(owned.tenant, &subscribe), intended(Intent::New));
    };
    subscribe(&mut world, &first, terms[0]);
    publish(&mut world, &first, "m", Qos::ExactlyOnce);
    detach(&mut world, &first, 0, None);
    let (second, _) = world.attach(tenant(1), "second", false);
    subscribe(&mut world, &second, terms[1]);
    assert_eq!(take(&mut world, &second, 9), Reply::Done);
    let queued = &world.fetch(&second, 0).messages[0];
    let ids: Vec<u32> = queued.subscription_ids.iter().map(|id| id.get()).collect();
    assert_eq!((queued.qos, ids), (Qos::ExactlyOnce, vec![9]));

    let (none, _) = world.attach(tenant(1), "none", false);
    subscribe(&mut world, &none, (0, 0));
    assert_eq!(
        take(&mut world, &none, 9),
        Reply::Unknown,
        "QoS 0 is not queued"
    );
}

#[test]
fn when_a_session_ends_its_unacknowledged_messages_go_to_other_members() {
    for ending in ["expiry", "clean start", "disconnect"] {
        let mut world = World::new();
        let (a, b) = (member(&mut world, "a"), member(&mut world, "b"));
        for (payload, qos) in [
            ("acknowledged", Qos::AtLeastOnce),
            ("sent", Qos::AtLeastOnce),
            ("begun", Qos::ExactlyOnce),
            ("unsent", Qos::AtLeastOnce),
            ("not begun", Qos::ExactlyOnce),
        ] {
            publish(&mut world, &a, payload, qos);
        }
        world.insert(&a, "its own");
        acknowledge(&mut world, &a, 1);
        match ending {
            "disconnect" => detach(&mut world, &a, 3, Some(0)),
            "expiry" => {
                detach(&mut world, &a, 3, Some(1));
                assert_eq!(waiting(&world), 2, "others are given what it was not sent");
                world.time_ms += 1_000;
                let client = a.client.as_bytes();
                let reply = world.apply(a.tenant, &Command::Expire { client });
                finish(&mut world, &a, reply);
            }
            _ => {
                detach(&mut world, &a, 3, None);
                world.attach(tenant(1), "a", true);
                world.remove_ended(tenant(1));
            }
        }
        take(&mut world, &b, 9);
        let mut inherited = payloads(&world, &b);
        inherited.sort();
        assert_eq!(inherited, ["not begun", "sent", "unsent"], "{ending}");
        check_invariants(&world.rows);
    }
}

#[test]
fn a_connection_that_is_taken_over_or_lost_with_its_node_may_have_sent_all_of_qos_2() {
    let mut world = World::new();
    let (a, b) = (member(&mut world, "a"), member(&mut world, "b"));
    publish(&mut world, &a, "once", Qos::ExactlyOnce);
    publish(&mut world, &a, "at least once", Qos::AtLeastOnce);
    let client = a.client.as_bytes();
    let release = Command::SetOffline {
        client,
        registration: None,
        will: WillEnd::PublishedUnlessBack,
    };
    let reply = world.apply(a.tenant, &release);
    finish(&mut world, &a, reply);
    assert_eq!(take(&mut world, &b, 9), Reply::Done);
    assert_eq!(payloads(&world, &b), ["at least once"]);
    let (back, _) = world.attach(tenant(1), "a", false);
    assert_eq!(payloads(&world, &back), ["once"]);
    // Nobody knows what the connection had sent that this one takes over.
    world.attach(tenant(1), "a", true);
    assert_eq!(waiting(&world), 0);
}

#[test]
fn a_long_queue_is_returned_in_steps_until_the_client_is_back() {
    let count = MOVED_MAX * 2 + 10;
    for is_back in [false, true] {
        let mut world = World::new();
        let (a, b) = (member(&mut world, "a"), member(&mut world, "b"));
        for number in 0..count {
            publish(&mut world, &a, &number.to_string(), Qos::AtLeastOnce);
        }
        let detach = Command::Detach {
            fence: a.fence(),
            expiry_seconds: None,
            sent_below: 5,
            will: WillEnd::Dropped,
        };
        let reply = world.apply(a.tenant, &detach);
        check_invariants(&world.rows);
        assert_eq!(waiting(&world), u64::try_from(MOVED_MAX).unwrap());
        if is_back {
            let (back, _) = world.attach(tenant(1), "a", false);
            let client = a.client.as_bytes();
            assert_eq!(
                world.apply(a.tenant, &Command::Expire { client }),
                Reply::Done
            );
            let mut kept = payloads(&world, &back);
            assert_eq!(kept.len(), count - MOVED_MAX);
            assert_eq!(kept.split_off(5)[0], (MOVED_MAX + 5).to_string());
        } else {
            assert_eq!(finish(&mut world, &a, reply), 2);
            assert_eq!(waiting(&world), u64::try_from(count - 5).unwrap());
            while take(&mut world, &b, u16::MAX) == Reply::More {}
            let taken = payloads(&world, &b);
            let expected: Vec<_> = (5..count).map(|number| number.to_string()).collect();
            assert_eq!(taken, expected, "in their order");
        }
        check_invariants(&world.rows);
    }
}

#[test]
fn a_share_ends_with_its_last_member_and_begins_anew() {
    let mut world = World::new();
    let (a, b) = (member(&mut world, "a"), member(&mut world, "b"));
    detach(&mut world, &b, 0, Some(0));
    assert_eq!(shares(&world), 1);
    publish(&mut world, &a, "sent", Qos::AtLeastOnce);
    detach(&mut world, &a, 0, None);
    assert_eq!(waiting(&world), 1);
    let (a, _) = world.attach(tenant(1), "a", false);
    let (fence, filters) = (a.fence(), vec![FILTER.as_bytes()]);
    for command in [
        Command::Unsubscribe {
            fence,
            filters: filters.clone(),
        },
        Command::Confirm { fence, filters },
    ] {
        world.apply(a.tenant, &command);
    }
    check_invariants(&world.rows);
    join(&mut world, &a);
    assert_eq!((shares(&world), waiting(&world)), (1, 0));
    let gone = Owned {
        incarnation: b.incarnation,
        ..b
    };
    let outcome = publish(&mut world, &gone, "m", Qos::AtLeastOnce);
    assert_eq!(outcome, InsertOutcome::StoredForShare, "its route is to go");
    detach(&mut world, &a, 0, Some(0));
    let outcome = publish(&mut world, &gone, "m", Qos::AtLeastOnce);
    assert_eq!(outcome, InsertOutcome::NoSubscription);
    world.remove_ended(tenant(1));
    assert_eq!((shares(&world), batches(&world), blocks(&world)), (0, 0, 0));
    check_invariants(&world.rows);
}

#[test]
fn a_repeated_publish_is_the_same_whosever_turn_it_is_then() {
    let mut world = World::with_publisher();
    let (a, b) = (member(&mut world, "a"), member(&mut world, "b"));
    let origin = Origin {
        client: b"p",
        incarnation: 1,
        number: 1,
        floor: 1,
        after: None,
        last: false,
    };
    let outcome = publish_as(&mut world, &a, "m", Qos::ExactlyOnce, Some(origin));
    assert_eq!(outcome, InsertOutcome::Stored);
    let outcome = publish_as(&mut world, &b, "m", Qos::ExactlyOnce, Some(origin));
    assert_eq!(outcome, InsertOutcome::Duplicate);
    assert!(payloads(&world, &b).is_empty());
}

#[test]
fn a_session_that_is_kept_for_its_connection_ends_with_it() {
    let mut world = World::new();
    let b = member(&mut world, "b");
    let keep = |world: &mut World| {
        let keep = Command::StoreSession(StoreSession {
            client: b"a",
            principal: OWN,
            registration: None,
        });
        world.apply(tenant(1), &keep)
    };
    let Reply::Attach {
        outcome: AttachOutcome::Owned {
            incarnation, epoch, ..
        },
        ..
    } = keep(&mut world)
    else {
        panic!("it is kept")
    };
    assert_eq!(keep(&mut world), Reply::Stale, "once");
    let a = Owned {
        client: "a".into(),
        incarnation,
        epoch,
        ..b.clone()
    };
    join(&mut world, &a);
    publish(&mut world, &a, "m", Qos::AtLeastOnce);
    let (_, is_resumed) = world.attach(tenant(1), "a", false);
    assert!(!is_resumed);
    world.remove_ended(tenant(1));
    take(&mut world, &b, 9);
    assert_eq!(payloads(&world, &b), ["m"]);
    check_invariants(&world.rows);
}

/// What may happen to the members of a share.
#[derive(Debug, Clone)]
enum Op {
    Publish { turn: usize, is_busy: bool },
    Connect { who: usize, clean_start: bool },
    Leave { who: usize, sent: u64, ends: bool },
    Die { who: usize },
    TakeShared { who: usize, max: u16 },
    Acknowledge { who: usize },
}

fn op() -> impl Strategy<Value = Op> {
    let who = 0..CLIENTS.len();
    prop_oneof![
        6 => (who.clone(), any::<bool>()).prop_map(|(turn, is_busy)| Op::Publish { turn, is_busy }),
        3 => (who.clone(), prop::bool::weighted(0.2))
            .prop_map(|(who, clean_start)| Op::Connect { who, clean_start }),
        2 => (who.clone(), 0..4_u64, prop::bool::weighted(0.3))
            .prop_map(|(who, sent, ends)| Op::Leave { who, sent, ends }),
        1 => who.clone().prop_map(|who| Op::Die { who }),
        3 => (who.clone(), 0..5_u16).prop_map(|(who, max)| Op::TakeShared { who, max }),
        2 => who.prop_map(|who| Op::Acknowledge { who }),
    ]
}

const CLIENTS: [&str; 3] = ["a", "b", "c"];

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]
    /// As long as one session stays, every message is in one place until it is acknowledged.
    #[test]
    fn nothing_is_lost_or_doubled_while_members_come_and_go(
        ops in prop::collection::vec((op(), any::<bool>()), 0..60),
    ) {
        let mut world = World::new();
        let stays = member(&mut world, "stays");
        let mut members: Vec<Option<Owned>> = vec![None; CLIENTS.len()];
        let mut open = BTreeSet::new();
        let mut number = 0;
        for (op, is_same_entry) in ops {
            let last = world.index;
            world.index -= u64::from(is_same_entry);
            step(&mut world, &mut members, &stays, &mut open, &mut number, op);
            world.index = world.index.max(last);
            check_invariants(&world.rows);
        }
        for (who, client) in CLIENTS.into_iter().enumerate() {
            let (owned, _) = world.attach(tenant(1), client, false);
            members[who] = Some(owned);
        }
        world.remove_ended(tenant(1));
        while take(&mut world, &stays, 50) == Reply::More {}
        let mut found: Vec<String> = payloads(&world, &stays);
        for owned in members.iter().flatten() {
            found.extend(payloads(&world, owned));
        }
        found.sort();
        prop_assert_eq!(found, open.into_iter().collect::<Vec<_>>());
    }
}

fn step(
    world: &mut World,
    members: &mut [Option<Owned>],
    stays: &Owned,
    open: &mut BTreeSet<String>,
    number: &mut u32,
    op: Op,
) {
    match op {
        Op::Publish { turn, is_busy } => {
            let mut turn = members[turn].clone().unwrap_or_else(|| stays.clone());
            if is_busy {
                turn.incarnation = crate::command::NO_MEMBER;
            }
            *number += 1;
            let payload = format!("{number:04}");
            publish(world, &turn, &payload, Qos::AtLeastOnce);
            open.insert(payload);
        }
        Op::Connect { who, clean_start } => {
            let (owned, is_resumed) = world.attach(tenant(1), CLIENTS[who], clean_start);
            if !is_resumed {
                join(world, &owned);
            }
            members[who] = Some(owned);
        }
        Op::Leave { who, sent, ends } => {
            if let Some(owned) = members[who].take() {
                detach(world, &owned, sent, ends.then_some(0));
            }
        }
        Op::Die { who } => {
            if let Some(owned) = members[who].take() {
                let release = Command::SetOffline {
                    client: CLIENTS[who].as_bytes(),
                    registration: None,
                    will: WillEnd::PublishedUnlessBack,
                };
                let reply = world.apply(tenant(1), &release);
                finish(world, &owned, reply);
            }
        }
        Op::TakeShared { who, max } => {
            if let Some(owned) = &members[who] {
                take(world, owned, max);
            }
        }
        Op::Acknowledge { who } => {
            if let Some(owned) = &members[who]
                && let Some((sequence, payload)) = world.queue(owned).first().cloned()
            {
                acknowledge(world, owned, sequence + 1);
                open.remove(&payload);
            }
        }
    }
}
