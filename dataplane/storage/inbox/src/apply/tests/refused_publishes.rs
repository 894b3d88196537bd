//! The numbers of QoS 2 publishes that were refused.

use super::*;
use crate::bounds::PACKET_IDS_MAX;
use crate::command::{Fence, Qos2Packet};

const fn packet(fence: Fence<'_>, id: u16, checksum: u32) -> Qos2Packet<'_> {
    Qos2Packet {
        fence,
        id,
        checksum,
    }
}

/// The number and the floor.
fn numbered(world: &mut World, command: &Command<'_>) -> (u64, u64) {
    let reply = world.apply(tenant(1), command);
    let Reply::Number { number, floor } = reply else {
        panic!("{reply:?}")
    };
    (number, floor)
}

/// Publishes a message whose checksum is 7, and refuses it.
fn refuse(world: &mut World, fence: Fence<'_>, id: u16) -> (u64, u64) {
    let number = numbered(world, &Command::Publishing { fence, id });
    let refused = Command::PublishRefused(packet(fence, id, 7));
    assert_eq!(world.apply(tenant(1), &refused), Reply::Done);
    number
}

#[test]
fn only_the_same_message_with_dup_keeps_its_number() {
    let mut world = World::new();
    let (p, _) = world.attach(tenant(1), "p", false);
    let fence = p.fence();
    let again = |checksum| Command::PublishingAgain(packet(fence, 1, checksum));
    assert_eq!(refuse(&mut world, fence, 1), (0, 0));
    assert_eq!(numbered(&mut world, &again(7)), (0, 0));
    assert_eq!(refuse(&mut world, fence, 1), (1, 1), "it has no DUP");
    assert_eq!(
        numbered(&mut world, &again(8)),
        (2, 2),
        "it is another message"
    );
}

#[test]
fn a_number_is_kept_until_the_client_has_got_a_later_pubrec() {
    let mut world = World::new();
    let (p, _) = world.attach(tenant(1), "p", false);
    let fence = p.fence();
    let publishing = |id| Command::Publishing { fence, id };
    refuse(&mut world, fence, 1);
    assert_eq!(numbered(&mut world, &publishing(2)), (1, 0));
    refuse(&mut world, fence, 3);
    world.apply(tenant(1), &Command::PublishReleased { fence, id: 2 });
    assert_eq!(refuse(&mut world, fence, 4), (3, 2), "PUBREL shows it");
    assert_eq!(
        numbered(&mut world, &publishing(4)),
        (4, 4),
        "so does an identifier that is used again"
    );
}

#[test]
fn the_oldest_refused_publish_gives_way_to_a_new_one() {
    let mut world = World::new();
    let (p, _) = world.attach(tenant(1), "p", false);
    let count = u16::try_from(PACKET_IDS_MAX).unwrap();
    for id in 1..=count {
        refuse(&mut world, p.fence(), id);
    }
    assert_eq!(refuse(&mut world, p.fence(), count + 1), (count.into(), 1));
}
