//! Messages that are dropped on request.

use super::*;
use crate::bounds::REMOVED_ROWS_MAX;
use crate::command::{DropQueued, PausedOwner};
use crate::rows::Mark;

fn dropping(of: &Owned, below: u64, owner: Option<PausedOwner>) -> Command<'_> {
    Command::DropQueued(DropQueued {
        client: of.client.as_bytes(),
        incarnation: of.incarnation,
        below,
        owner,
    })
}

/// A connected client with messages at QoS 2, each in a batch of its own.
fn with_queue(messages: usize) -> (World, Owned) {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    let body = body("m", None);
    for _ in 0..messages {
        let insert = Insert {
            body: &body,
            bounds: ROOMY,
            origin: None,
            targets: vec![target("a", a.incarnation, Qos::ExactlyOnce)],
        };
        world.apply(tenant(1), &Command::Insert(insert));
    }
    (world, a)
}

fn released(world: &World, of: &Owned) -> Vec<u64> {
    let marks = query::marks(&world.rows, of.tenant, of.prefix(), 0..u64::MAX).unwrap();
    assert!(marks.iter().all(|(_, mark)| *mark == Mark::Released));
    marks.into_iter().map(|(sequence, _)| sequence).collect()
}

#[test]
fn the_command_that_drops_messages_and_its_reply_are_golden() {
    let of = Owned {
        tenant: tenant(1),
        client: "c".into(),
        incarnation: 3,
        epoch: 4,
    };
    let owner = PausedOwner {
        epoch: 4,
        sent_below: 6,
    };
    assert_eq!(
        dropping(&of, 5, None).encode()[..],
        [1, 60, 0, 1, b'c', 3, 5, 0]
    );
    assert_eq!(
        dropping(&of, 5, Some(owner)).encode()[..],
        [1, 60, 0, 1, b'c', 3, 5, 1, 4, 6]
    );
    let reply = Reply::Dropped {
        count: 2,
        cursor: 3,
        next: 4,
    };
    assert_eq!(reply.encode()[..], [1, 40, 2, 3, 4]);
}

#[test]
fn only_the_present_owner_can_say_which_dropped_messages_need_no_pubrel() {
    let (world, a) = with_queue(4);
    let owner = |epoch| {
        Some(PausedOwner {
            epoch,
            sent_below: 1,
        })
    };
    for (owner, expected) in [
        (owner(a.epoch), &[0][..]),
        (owner(a.epoch + 1), &[0, 1, 2]),
        (None, &[0, 1, 2]),
    ] {
        let mut world = world.clone();
        for count in [3, 0] {
            let reply = world.apply(tenant(1), &dropping(&a, 3, owner));
            assert_eq!(
                reply,
                Reply::Dropped {
                    count,
                    cursor: 3,
                    next: 4
                }
            );
        }
        assert_eq!(released(&world, &a), expected, "{owner:?}");
        assert_eq!(world.queue(&a), [(3, "m".to_owned())]);
        check_invariants(&world.rows);
    }
}

#[test]
fn a_late_command_drops_nothing_of_the_next_session() {
    let (mut world, a) = with_queue(1);
    let (next, _) = world.attach(tenant(1), "a", true);
    world.insert(&next, "new");
    assert_eq!(world.apply(tenant(1), &dropping(&a, 9, None)), Reply::Stale);
    assert_eq!(
        world.apply(tenant(2), &dropping(&next, 9, None)),
        Reply::Stale
    );
    assert_eq!(world.queue(&next), [(0, "new".to_owned())]);
}

#[test]
fn a_long_queue_is_dropped_in_bounded_steps_and_leaves_no_block() {
    let (mut world, a) = with_queue(REMOVED_ROWS_MAX + 1);
    while batches(&world) > 0 {
        let before = (batches(&world), released(&world, &a).len());
        world.apply(tenant(1), &dropping(&a, u64::MAX, None));
        let rows = (before.0 - batches(&world)) + (released(&world, &a).len() - before.1);
        assert!((1..=REMOVED_ROWS_MAX + 1).contains(&rows), "{rows}");
        check_invariants(&world.rows);
    }
    assert_eq!(blocks(&world), 0);
    assert_eq!(
        query::figures(&world.rows, tenant(1)).unwrap().queue_bytes,
        0
    );
}
