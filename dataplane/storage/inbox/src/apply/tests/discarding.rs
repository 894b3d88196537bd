//! Messages that are discarded anywhere in a queue. The world checks figures and references after each command.

use super::*;
use crate::command::Discard;
use crate::tenant_bounds::TenantBounds;

fn discarding<'a>(of: &'a Owned, sequences: &[u64]) -> Command<'a> {
    Command::Discard(Discard {
        client: of.client.as_bytes(),
        incarnation: of.incarnation,
        sequences: sequences.to_vec(),
    })
}

/// A connected client with eight messages, two in each batch.
fn with_queue(qos: Qos) -> (World, Owned) {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    for number in 0..8 {
        let insert = Command::Insert(Insert {
            body: &body(&number.to_string(), None),
            bounds: ROOMY,
            origin: None,
            targets: vec![target("a", a.incarnation, qos)],
        });
        match number % 2 {
            0 => world.apply(tenant(1), &insert),
            _ => world.apply_in_same_entry(tenant(1), &insert),
        };
    }
    (world, a)
}

fn sequences(world: &World, of: &Owned) -> Vec<u64> {
    world
        .queue(of)
        .into_iter()
        .map(|(sequence, _)| sequence)
        .collect()
}

#[test]
fn the_commands_of_level_7_are_golden() {
    let of = Owned {
        tenant: tenant(1),
        client: "c".into(),
        incarnation: 3,
        epoch: 4,
    };
    let alike = TenantBounds {
        treats_backlogs_alike: true,
        ..TenantBounds::default()
    };
    let exceeding = Insert {
        body: b"b",
        bounds: QueueBounds {
            messages_max: 2,
            bytes_max: 9,
            overflow: OverflowPolicy::Exceed,
        },
        origin: None,
        targets: Vec::new(),
    };
    let insert = Command::Bounded(Box::new((alike, Command::Insert(exceeding))));
    for (command, bytes) in [
        (
            discarding(&of, &[5, 7]),
            &[1, 61, 0, 1, b'c', 3, 2, 5, 7][..],
        ),
        (
            insert,
            &[1, 35, 0, 0, 0, 0, 0, 8, 1, b'b', 0, 0, 0, 2, 9, 3, 0, 0],
        ),
    ] {
        assert_eq!(command.encode(), bytes);
        assert_eq!(Command::decode(bytes), Some(command));
    }
    assert_eq!(Command::decode(&discarding(&of, &[7, 5]).encode()), None);
}

#[test]
fn any_choice_leaves_the_others_in_their_places_and_frees_its_blocks() {
    for choice in 0_u64..256 {
        let (mut world, a) = with_queue(Qos::AtLeastOnce);
        let (chosen, mut kept): (Vec<_>, Vec<_>) = (0..8).partition(|bit| choice & (1 << bit) != 0);
        // In the last batch, only what is at the front of the queue goes.
        kept.extend(chosen.iter().filter(|sequence| {
            **sequence >= 6 && choice & ((1 << **sequence) - 1) != (1 << **sequence) - 1
        }));
        kept.sort_unstable();
        for expected in [8 - kept.len(), 0] {
            let reply = world.apply(tenant(1), &discarding(&a, &chosen));
            assert!(
                matches!(reply, Reply::Dropped { count, .. } if count as usize == expected),
                "{chosen:?}: {reply:?}"
            );
        }
        assert_eq!(sequences(&world, &a), kept, "{chosen:?}");
        assert_eq!(blocks(&world), kept.chunk_by(|a, b| a / 2 == b / 2).count());
        world.apply(
            tenant(1),
            &Command::Acknowledge {
                fence: a.fence(),
                below: 8,
            },
        );
        assert_eq!((blocks(&world), batches(&world)), (0, 0));
    }
}

#[test]
fn a_qos_2_message_that_its_client_may_have_stays() {
    let (mut world, a) = with_queue(Qos::ExactlyOnce);
    world.apply(tenant(1), &discarding(&a, &[0, 3]));
    assert_eq!(sequences(&world, &a).len(), 8);
}
