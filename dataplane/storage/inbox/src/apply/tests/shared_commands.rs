//! Messages, or steps of their handshakes, that share a command.

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::bounds::PACKET_IDS_MAX;

const CLIENTS: [&str; 3] = ["a", "b", "c"];

fn world() -> (World, [Owned; 3]) {
    let mut world = World::with_publisher();
    let owned = CLIENTS.map(|client| world.attach(tenant(1), client, false).0);
    (world, owned)
}

/// With a `number`, it is a QoS 2 publish of a persistent session.
fn insert_of<'a>(body: &'a [u8], number: Option<u64>, to: &[&'a Owned]) -> Insert<'a> {
    let origin = |number| Origin {
        client: b"p",
        incarnation: 1,
        number,
        floor: 0,
        after: None,
        last: true,
    };
    let to_queue = |owned: &&'a Owned| target(&owned.client, owned.incarnation, Qos::ExactlyOnce);
    Insert {
        body,
        bounds: ROOMY,
        origin: number.map(origin),
        targets: to.iter().map(to_queue).collect(),
    }
}

fn outcomes(reply: Reply) -> Vec<InsertOutcome> {
    let Reply::Inserted(outcomes) = reply else {
        panic!("{reply:?}")
    };
    outcomes
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// The numbers repeat and the queues are short, so some messages are duplicates, and some meet a full queue.
    #[test]
    fn one_command_has_the_outcomes_and_rows_of_a_command_for_each_message(
        messages in vec((prop::option::of(0_u64..6), vec(0_usize..3, 1..4)), 1..12),
        overflow in prop::sample::select(&[
            OverflowPolicy::DropOldest, OverflowPolicy::DropNewest, OverflowPolicy::RefusePublisher,
        ][..]),
    ) {
        let ((mut together, owned), (mut apart, _)) = (world(), world());
        let bodies = Vec::from_iter((0..messages.len()).map(|at| body(&at.to_string(), None)));
        let inserts = messages.iter().zip(&bodies).map(|((number, to), body)| Insert {
            bounds: QueueBounds { messages_max: 4, overflow, ..ROOMY },
            ..insert_of(body, *number, &Vec::from_iter(to.iter().map(|at| &owned[*at])))
        });
        let inserts = Vec::from_iter(inserts);
        apart.index += 1;
        let alone = |insert| apart.apply_in_same_entry(tenant(1), &Command::Insert(insert));
        let expected = Vec::from_iter(inserts.iter().cloned().map(alone).flat_map(outcomes));

        prop_assert_eq!(outcomes(together.apply(tenant(1), &Command::InsertAll(inserts))), expected);
        for owned in &owned {
            prop_assert_eq!(together.queue(owned), apart.queue(owned));
        }
        check_invariants(&together.rows);
    }
}

#[test]
fn a_publish_whose_record_has_no_room_is_withheld_and_the_others_are_stored() {
    let ((mut world, [a, b, _]), body) = (world(), body("m", None));
    let room = u64::try_from(PACKET_IDS_MAX).unwrap();
    for number in 0..room {
        let insert = insert_of(&body, Some(number), &[]);
        world.apply(tenant(1), &Command::Insert(insert));
    }
    let inserts = vec![
        insert_of(&body, Some(room), &[&a, &b]),
        insert_of(&body, None, &[&b]),
    ];
    let reply = world.apply(tenant(1), &Command::InsertAll(inserts));
    use InsertOutcome::{Stored, Withheld};
    assert_eq!(outcomes(reply), [Withheld, Withheld, Stored]);
    assert_eq!((world.queue(&a).len(), world.queue(&b).len()), (0, 1));
    check_invariants(&world.rows);
}

#[test]
fn an_acknowledgement_removes_messages_whether_they_have_shared_a_batch_or_not() {
    for below in 0..=6 {
        let ((mut world, [a, ..]), body) = (world(), body("m", None));
        for count in [1, 1, 2, 1, 1] {
            let inserts = vec![insert_of(&body, None, &[&a]); count];
            world.apply(tenant(1), &Command::InsertAll(inserts));
        }
        let fence = a.fence();
        let reply = world.apply(tenant(1), &Command::Acknowledge { fence, below });
        assert_eq!(reply, Reply::Done);
        let left = world.queue(&a).into_iter().map(|(sequence, _)| sequence);
        assert_eq!(Vec::from_iter(left), Vec::from_iter(below..6));
        check_invariants(&world.rows);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn one_command_has_the_replies_and_rows_of_a_command_for_each_step(
        steps in vec((0..3, 0_usize..2, 1_u16..4), 1..24),
    ) {
        let ((mut together, owned), (mut apart, _)) = (world(), world());
        let steps = Vec::from_iter(steps.iter().map(|&(kind, session, id)| {
            let fence = owned[session].fence();
            match kind {
                0 => Command::Publishing { fence, id },
                1 => Command::PublishReceived { fence, id },
                _ => Command::PublishReleased { fence, id },
            }
        }));
        let expected = Vec::from_iter(steps.iter().map(|step| apart.apply(tenant(1), step)));
        prop_assert_eq!(together.apply(tenant(1), &Command::Qos2Steps(steps)), Reply::Each(expected));
        prop_assert_eq!(together.rows, apart.rows);
    }
}
