//! Messages: how they are stored, dropped and removed.

use super::*;
use crate::batch::BATCH_REFERENCES_MAX;
use crate::bounds::{
    OVERFLOW_ROWS_MAX, PACKET_IDS_MAX, REMOVED_BLOCKS_MAX, REMOVED_ROWS_MAX, SENT_UNKNOWN,
    SENT_WITHIN_SPAN, SPAN_MAX,
};
use crate::command::Acknowledged;
use crate::rows::Mark;

#[test]
fn an_entry_of_many_messages_is_one_batch_and_few_blocks() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    let (b, _) = world.attach(tenant(1), "b", false);
    world.index += 1;
    let body = body(&"x".repeat(40), None);
    for _ in 0..BATCH_REFERENCES_MAX {
        let targets = [&a, &b].map(|o| target(&o.client, o.incarnation, Qos::AtLeastOnce));
        let insert = Insert {
            body: &body,
            bounds: ROOMY,
            origin: None,
            targets: targets.to_vec(),
        };
        world.apply_in_same_entry(tenant(1), &Command::Insert(insert));
    }
    assert_eq!(
        batches(&world),
        2,
        "a batch for each queue, not for each message"
    );
    assert_eq!(blocks(&world), 2, "8 KiB in a block");
    check_invariants(&world.rows);
    world.insert(&a, "next entry");
    assert_eq!((batches(&world), blocks(&world)), (3, 3));
}

#[test]
fn a_body_is_removed_with_the_last_batch_that_refers_to_it() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    let (b, _) = world.attach(tenant(1), "b", false);
    let body = body("shared", None);
    let targets = [&a, &b].map(|o| target(&o.client, o.incarnation, Qos::AtLeastOnce));
    let insert = Insert {
        body: &body,
        bounds: ROOMY,
        origin: None,
        targets: targets.to_vec(),
    };
    world.apply(tenant(1), &Command::Insert(insert));
    let acknowledge = |world: &mut World, owned: &Owned| {
        world.apply(
            tenant(1),
            &Command::Acknowledge {
                fence: owned.fence(),
                below: 1,
            },
        )
    };
    assert_eq!(acknowledge(&mut world, &a), Reply::Done);
    assert_eq!(blocks(&world), 1);
    assert_eq!(acknowledge(&mut world, &b), Reply::Done);
    assert_eq!(blocks(&world), 0);
    check_invariants(&world.rows);
}

#[test]
fn a_large_body_has_a_block_of_its_own() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    world.index += 1;
    for payload in ["x".repeat(20_000), "small".into(), "y".repeat(20_000)] {
        let body = body(&payload, None);
        let targets = vec![target("a", a.incarnation, Qos::AtLeastOnce)];
        let insert = Insert {
            body: &body,
            bounds: ROOMY,
            origin: None,
            targets,
        };
        world.apply_in_same_entry(tenant(1), &Command::Insert(insert));
    }
    assert_eq!((batches(&world), blocks(&world)), (1, 3));
    assert_eq!(world.queue(&a).len(), 3);
    check_invariants(&world.rows);
}

#[test]
fn an_expired_message_is_not_stored_and_is_skipped_if_it_expires_later() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    let mut qos = [Qos::AtLeastOnce, Qos::ExactlyOnce].into_iter().cycle();
    let mut insert = |world: &mut World, expiry_seconds| {
        let body = body("m", expiry_seconds);
        let targets = vec![target("a", a.incarnation, qos.next().unwrap())];
        let insert = Insert {
            body: &body,
            bounds: ROOMY,
            origin: None,
            targets,
        };
        world.apply(tenant(1), &Command::Insert(insert))
    };
    assert_eq!(
        insert(&mut world, Some(0)),
        Reply::Inserted(vec![InsertOutcome::Expired])
    );
    for expiry_seconds in [Some(1), Some(1), None, Some(3)] {
        let stored = Reply::Inserted(vec![InsertOutcome::Stored]);
        assert_eq!(insert(&mut world, expiry_seconds), stored);
    }
    world.time_ms += 1_500;
    let fetched = world.fetch(&a, 0);
    let left: Vec<_> = fetched
        .messages
        .iter()
        .map(|queued| (queued.sequence, queued.left.map(|left| left.as_millis())))
        .collect();
    assert_eq!(left, [(2, None), (3, Some(1_500))]);
    assert_eq!(
        (fetched.skipped, fetched.next),
        (std::iter::once(0..2).collect(), 4)
    );
    assert_eq!(fetched.unsent, [0], "QoS 1 needs no word");
}

#[test]
fn a_dropped_message_that_the_client_may_have_still_gets_its_pubrel() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    let bounds = QueueBounds {
        messages_max: 2,
        ..ROOMY
    };
    let insert = |world: &mut World, sent_below| {
        let body = body("m", None);
        let targets = vec![InsertTarget {
            sent_below,
            ..target("a", a.incarnation, Qos::ExactlyOnce)
        }];
        let insert = Insert {
            body: &body,
            bounds,
            origin: None,
            targets,
        };
        world.apply(tenant(1), &Command::Insert(insert));
    };
    for sent_below in [0, 0, 1, 1] {
        insert(&mut world, sent_below);
    }
    let marks = query::marks(&world.rows, tenant(1), a.prefix(), 0..u64::MAX).unwrap();
    assert_eq!(marks, [(0, Mark::Released)], "0 was sent, 1 was not");
    let fetched = world.fetch(&a, 0);
    let sequences: Vec<_> = fetched
        .messages
        .iter()
        .map(|queued| queued.sequence)
        .collect();
    assert_eq!(sequences, [2, 3]);
    assert_eq!(fetched.skipped, std::iter::once(1..2).collect::<Vec<_>>());
    let acknowledge = Command::Acknowledge {
        fence: a.fence(),
        below: 2,
    };
    assert_eq!(world.apply(tenant(1), &acknowledge), Reply::Done);
    assert!(
        query::marks(&world.rows, tenant(1), a.prefix(), 0..u64::MAX)
            .unwrap()
            .is_empty()
    );
}

#[test]
fn many_acknowledgements_go_in_steps() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    let count = REMOVED_ROWS_MAX + 10;
    for _ in 0..count {
        world.insert(&a, "m");
    }
    let below = u64::try_from(count).unwrap();
    let acknowledge = Command::Acknowledge {
        fence: a.fence(),
        below,
    };
    let mut steps = 1;
    while world.apply(tenant(1), &acknowledge) == Reply::More {
        check_invariants(&world.rows);
        steps += 1;
    }
    assert_eq!(steps, count.div_ceil(REMOVED_BLOCKS_MAX));
    assert_eq!((batches(&world), blocks(&world)), (0, 0));
    check_invariants(&world.rows);
}

#[test]
fn the_acknowledgements_of_many_sessions_go_in_steps_and_leave_former_owners_out() {
    let mut world = World::new();
    let owners = ["a", "b", "c"].map(|client| world.attach(tenant(1), client, false).0);
    for owner in &owners {
        for _ in 0..REMOVED_BLOCKS_MAX {
            world.insert(owner, "m");
        }
    }
    let (next_owner, _) = world.attach(tenant(1), "a", false);
    let below = u64::try_from(REMOVED_BLOCKS_MAX).unwrap();
    let all = owners.iter().map(|owner| Acknowledged {
        fence: owner.fence(),
        below,
    });
    let acknowledge = Command::AcknowledgeAll(all.collect());
    for expected in [Reply::More, Reply::Done, Reply::Done] {
        assert_eq!(world.apply(tenant(1), &acknowledge), expected);
        check_invariants(&world.rows);
    }
    assert_eq!(batches(&world), REMOVED_BLOCKS_MAX);
    assert_eq!(world.fetch(&next_owner, 0).messages[0].sequence, 0);
}

#[test]
fn a_qos_2_publish_has_one_number_until_it_is_released() {
    let mut world = World::new();
    let (p, _) = world.attach(tenant(1), "p", false);
    let publishing = |world: &mut World, id| {
        world.apply(
            tenant(1),
            &Command::Publishing {
                fence: p.fence(),
                id,
            },
        )
    };
    assert_eq!(
        publishing(&mut world, 7),
        Reply::Number {
            number: 0,
            floor: 0
        }
    );
    assert_eq!(
        publishing(&mut world, 8),
        Reply::Number {
            number: 1,
            floor: 0
        }
    );
    assert_eq!(
        publishing(&mut world, 7),
        Reply::Number {
            number: 0,
            floor: 0
        }
    );
    assert!(
        query::received(&world.rows, tenant(1), SessionPrefix::Incarnation(1))
            .map(|row| row.delivered())
            .unwrap()
            .is_empty()
    );
    let received = Command::PublishReceived {
        fence: p.fence(),
        id: 7,
    };
    assert_eq!(world.apply(tenant(1), &received), Reply::Done);
    let done = query::received(&world.rows, tenant(1), SessionPrefix::Incarnation(1))
        .map(|row| row.delivered())
        .unwrap();
    assert_eq!(done.iter().map(|id| id.get()).collect::<Vec<_>>(), [7]);
    assert_eq!(
        publishing(&mut world, 9),
        Reply::Number {
            number: 2,
            floor: 1
        }
    );
    let released = Command::PublishReleased {
        fence: p.fence(),
        id: 7,
    };
    assert_eq!(world.apply(tenant(1), &released), Reply::Done);
    assert_eq!(world.apply(tenant(1), &released), Reply::Done);
    assert_eq!(world.apply(tenant(1), &received), Reply::Unknown);
    assert_eq!(
        publishing(&mut world, 7),
        Reply::Number {
            number: 3,
            floor: 1
        }
    );
}

#[test]
fn a_session_holds_so_many_packet_identifiers() {
    let mut world = World::new();
    let (p, _) = world.attach(tenant(1), "p", false);
    let publishing = |world: &mut World, id| {
        world.apply(
            tenant(1),
            &Command::Publishing {
                fence: p.fence(),
                id,
            },
        )
    };
    let max = u16::try_from(PACKET_IDS_MAX).unwrap();
    for id in 1..=max {
        assert!(matches!(publishing(&mut world, id), Reply::Number { .. }));
    }
    assert_eq!(publishing(&mut world, max + 1), Reply::Full);
}

fn publish(
    world: &mut World,
    number: u64,
    floor: u64,
    last: bool,
    targets: &[&Owned],
) -> Vec<InsertOutcome> {
    let body = body(&format!("publish {number}"), None);
    let origin = Origin {
        client: b"p",
        incarnation: 1,
        number,
        floor,
        after: None,
        last,
    };
    let targets = targets
        .iter()
        .map(|o| target(&o.client, o.incarnation, Qos::ExactlyOnce));
    let targets = targets.collect();
    let insert = Insert {
        body: &body,
        bounds: ROOMY,
        origin: Some(origin),
        targets,
    };
    let reply = world.apply(tenant(1), &Command::Insert(insert));
    let Reply::Inserted(outcomes) = reply else {
        panic!("{reply:?}")
    };
    outcomes
}

#[test]
fn a_publish_that_is_tried_again_is_stored_once() {
    use InsertOutcome::{Duplicate, Stored};
    let mut world = World::with_publisher();
    let [a, b, c] = ["a", "b", "c"].map(|client| world.attach(tenant(1), client, false).0);
    assert_eq!(publish(&mut world, 5, 5, true, &[&a, &b]), [Stored, Stored]);
    assert_eq!(
        publish(&mut world, 5, 5, true, &[&a, &b, &c]),
        [Duplicate; 3]
    );
    assert_eq!(
        publish(&mut world, 7, 5, false, &[&a]),
        [Stored],
        "the first part of two"
    );
    assert_eq!(
        publish(&mut world, 6, 5, true, &[&a]),
        [Stored],
        "numbers may overtake"
    );
    assert_eq!(
        publish(&mut world, 7, 5, false, &[&a, &b]),
        [Duplicate, Stored]
    );
    assert_eq!(
        publish(&mut world, 7, 5, true, &[&a, &b, &c]),
        [Duplicate, Duplicate, Stored]
    );
    assert_eq!(
        publish(&mut world, 8, 8, true, &[&c]),
        [Stored],
        "all below 8 are settled"
    );
    assert_eq!(
        publish(&mut world, 7, 5, true, &[&a]),
        [Duplicate],
        "a late one stays out"
    );
    assert_eq!(
        [&a, &b, &c].map(|owned| world.queue(owned).len()),
        [3, 2, 2]
    );
    let publisher = Row::Publisher {
        client: b"p",
        incarnation: 1,
    }
    .key(tenant(1));
    assert!(
        world.rows.0[&publisher].len() < 8,
        "what is settled is forgotten"
    );
    check_invariants(&world.rows);
}

#[test]
fn steps_are_bounded_by_blocks_too() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    let body = body(&"x".repeat(9_000), None);
    // Each batch has as many blocks as messages.
    for _ in 0..4 {
        world.index += 1;
        for _ in 0..REMOVED_BLOCKS_MAX - 50 {
            let targets = vec![target("a", a.incarnation, Qos::AtLeastOnce)];
            let insert = Insert {
                body: &body,
                bounds: ROOMY,
                origin: None,
                targets,
            };
            world.apply_in_same_entry(tenant(1), &Command::Insert(insert));
        }
    }
    let acknowledge = Command::Acknowledge {
        fence: a.fence(),
        below: u64::MAX,
    };
    assert_eq!(world.apply(tenant(1), &acknowledge), Reply::More);
    check_invariants(&world.rows);
    let outcome = world.attach_as(tenant(1), "a", OWN, true, 60);
    assert!(
        matches!(outcome, AttachOutcome::Owned { .. }),
        "the rest is one step"
    );
    assert_eq!(blocks(&world), 0);
    check_invariants(&world.rows);
}

#[test]
fn a_queue_shrinks_in_steps_to_a_much_lower_limit() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    let bounds = QueueBounds {
        messages_max: 1,
        ..ROOMY
    };
    let count = OVERFLOW_ROWS_MAX + 10;
    for _ in 0..count {
        world.insert(&a, "m");
    }
    // Each message has a batch and a block of its own here, and blocks are the first bound.
    const BLOCKS: u32 = 200;
    let first = world.insert_within(&a, "first", bounds);
    let second = world.insert_within(&a, "second", bounds);
    assert_eq!(
        first,
        InsertOutcome::Overflowed {
            dropped: BLOCKS + 1,
            stored: false
        }
    );
    assert_eq!(
        second,
        InsertOutcome::Overflowed {
            dropped: 66,
            stored: true
        }
    );
    assert_eq!(world.queue(&a).len(), 1);
    check_invariants(&world.rows);
}

#[test]
fn a_publish_of_a_session_that_has_ended_comes_too_late() {
    for ends in [false, true] {
        let mut world = World::with_publisher();
        let (a, _) = world.attach(tenant(1), "a", false);
        assert_eq!(
            publish(&mut world, 1, 1, true, &[&a]),
            [InsertOutcome::Stored]
        );
        if ends {
            world.attach(tenant(1), "p", true);
        }
        let again = publish(&mut world, 1, 1, true, &[&a]);
        assert_eq!(again, [InsertOutcome::Duplicate], "{ends}");
    }
}

#[test]
fn a_client_that_acknowledges_nothing_is_owed_pubrels_for_one_span_only() {
    // Replicas of release 3d58365 apply the first kind of command, so it must keep its effect.
    for (sent_below, expected) in [(SENT_UNKNOWN, 1 + 18), (SENT_WITHIN_SPAN, 1 + 5)] {
        let mut world = World::new();
        let (a, _) = world.attach(tenant(1), "a", false);
        // The client has not acknowledged the first message, and almost a span has been dropped since.
        let (of, sequence) = (a.prefix(), 0);
        let first = Row::Mark { of, sequence }.key(tenant(1));
        world.rows.0.insert(first, Mark::Released.encode().to_vec());
        let skip = |row: &mut SessionRow| (row.cursor, row.next) = (SPAN_MAX - 5, SPAN_MAX - 5);
        world.change_session(tenant(1), b"a", skip);
        let body = body("m", None);
        for _ in 0..20 {
            let insert = Insert {
                body: &body,
                bounds: QueueBounds {
                    messages_max: 2,
                    ..ROOMY
                },
                origin: None,
                targets: vec![InsertTarget {
                    sent_below,
                    ..target("a", a.incarnation, Qos::ExactlyOnce)
                }],
            };
            world.apply(tenant(1), &Command::Insert(insert));
        }
        let marks = rows_of(&world, |row| matches!(row, Row::Mark { .. }));
        assert_eq!(marks, expected);
    }
}

#[test]
fn the_invariants_notice_wrong_figures_and_a_missing_count_of_references() {
    let mut world = World::new();
    let (owned, _) = world.attach(tenant(1), "c", false);
    let empty_figures = world.rows.0[&Row::Tenant.key(tenant(1))].clone();
    world.insert(&owned, "m");
    check_invariants(&world.rows);

    let (mut miscounted, mut unreferenced) = (world.rows.clone(), world.rows);
    miscounted
        .0
        .insert(Row::Tenant.key(tenant(1)), empty_figures);
    unreferenced
        .0
        .retain(|key, _| !matches!(Row::parse(key), Some((_, Row::BlockRefs(_)))));
    for rows in [miscounted, unreferenced] {
        assert!(std::panic::catch_unwind(|| check_invariants(&rows)).is_err());
    }
}
