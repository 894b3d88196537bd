//! What crosses the partitions of a spread tenant: transfers, and records of publishers.

use tessera_tenancy::Partition;

use super::*;
use crate::backup::to_backup;
use crate::batch::Share;
use crate::command::{NO_MEMBER, PartitionCommand, TakeShared};
use crate::keys::shared_queue_name;
use crate::partition::{Finding, Transfer, partition_of_number};
use crate::scan::due_reviews;

const FILTER: &str = "$share/g/t";

fn partition(index: u8) -> TenantId {
    TenantId::new([7; 16], true).in_partition(Partition::new(index).unwrap())
}

fn insert(
    world: &mut World,
    index: u8,
    target: InsertTarget<'_>,
    origin: Option<Origin<'_>>,
) -> InsertOutcome {
    let (body, targets) = (body("m", None), vec![target]);
    let insert = Insert {
        body: &body,
        bounds: ROOMY,
        origin,
        targets,
    };
    let Reply::Inserted(outcomes) = world.apply(partition(index), &Command::Insert(insert)) else {
        panic!("it is an insert")
    };
    outcomes[0]
}

/// Puts a message into the shared queue of a partition.
fn publish_shared(world: &mut World, index: u8) {
    let mut target = target("", NO_MEMBER, Qos::AtLeastOnce);
    target.delivery.share = Some(Share {
        filter: FILTER.into(),
        qos: Qos::AtLeastOnce,
        retain: false,
    });
    assert_eq!(insert(world, index, target, None), InsertOutcome::Stored);
}

fn waiting(world: &World, index: u8) -> Option<u64> {
    let row = query::session(
        &world.rows,
        partition(index),
        &shared_queue_name(FILTER.as_bytes()),
    );
    row.unwrap().map(|row| row.queue_messages())
}

/// In partition 0.
fn begin(world: &mut World, to: u8, messages_max: u16) -> Reply {
    let (queue, to) = (
        &shared_queue_name(FILTER.as_bytes()),
        Partition::new(to).unwrap(),
    );
    world.apply(
        partition(0),
        &Command::Partition(PartitionCommand::BeginTransfer {
            queue,
            to,
            messages_max,
        }),
    )
}

fn finish(world: &mut World, transfer: Transfer) -> Reply {
    let queue = &shared_queue_name(FILTER.as_bytes());
    world.apply(
        partition(0),
        &Command::Partition(PartitionCommand::FinishTransfer { queue, transfer }),
    )
}

fn transfer_in(reply: &Reply) -> Transfer {
    let Reply::Transfer(transfer) = reply else {
        panic!("{reply:?}")
    };
    *transfer
}

/// Lets time pass until the next review of a partition, and gives it this finding.
fn review(world: &mut World, index: u8, finding: Finding) {
    let due = due_reviews(&world.rows, partition(index), u64::MAX, 9).unwrap();
    assert_eq!(due.len(), 1);
    world.time_ms = due[0].key().due_ms;
    world.apply(
        partition(index),
        &Command::Partition(PartitionCommand::Review(due[0].key(), finding)),
    );
}

#[test]
fn a_transfer_keeps_its_target_and_its_messages_when_another_node_takes_it_over() {
    let mut world = World::new();
    let (member, _) = world.attach(partition(0), "member", false);
    subscribe(&mut world, &member, FILTER);
    (0..5).for_each(|_| publish_shared(&mut world, 0));
    let first = transfer_in(&begin(&mut world, 1, 2));
    assert_eq!((first.to.index(), first.from, first.below), (1, 0, 2));

    let take = Command::TakeShared(TakeShared {
        fence: member.fence(),
        filter: FILTER.as_bytes(),
        messages_max: 1,
    });
    assert_eq!(world.apply(partition(0), &take), Reply::Busy);
    assert_eq!(begin(&mut world, 2, 5), Reply::Busy);
    world.time_ms += 2_000;
    assert_eq!(transfer_in(&begin(&mut world, 2, 5)), first);

    assert_eq!(finish(&mut world, first), Reply::Done);
    let second = transfer_in(&begin(&mut world, 2, 1));
    // The first node finishes too, late.
    assert_eq!(finish(&mut world, first), Reply::Done);
    assert_eq!(
        (waiting(&world, 0), begin(&mut world, 3, 1)),
        (Some(3), Reply::Busy)
    );
    finish(&mut world, second);
    assert_eq!(world.apply(partition(0), &take), Reply::More);
    assert_eq!(
        (world.queue(&member).len(), waiting(&world, 0)),
        (1, Some(1))
    );
    assert_eq!(
        rows_of(&world, |row| matches!(row, Row::Transfer { .. })),
        0
    );
}

#[test]
fn no_transfer_begins_or_finishes_during_a_pause() {
    let mut world = World::new();
    (0..2).for_each(|_| publish_shared(&mut world, 0));
    let transfer = transfer_in(&begin(&mut world, 1, 1));
    let pause = |for_ms| Command::Partition(PartitionCommand::PauseTransfers { for_ms });
    world.apply(partition(0), &pause(100));
    assert_eq!(finish(&mut world, transfer), Reply::Busy);
    world.time_ms += 100;
    assert_eq!(finish(&mut world, transfer), Reply::Done);
    world.apply(partition(0), &pause(100));
    assert_eq!(begin(&mut world, 1, 1), Reply::Busy);
    world.apply(partition(0), &pause(0));
    assert_eq!(transfer_in(&begin(&mut world, 1, 1)).from, 1);
}

#[test]
fn a_queue_without_members_keeps_its_messages_until_the_whole_subscription_has_none() {
    let mut world = World::new();
    publish_shared(&mut world, 0);
    review(&mut world, 0, Finding::Needed);
    // This message came after the routes were read, so it may be for a new member.
    publish_shared(&mut world, 0);
    review(&mut world, 0, Finding::Unneeded { next: 1 });
    assert_eq!(waiting(&world, 0), Some(2));
    review(&mut world, 0, Finding::Unneeded { next: 2 });
    world.remove_ended(partition(0));
    assert_eq!(rows_of(&world, |row| row != Row::Tenant), 0);
}

#[test]
fn a_publisher_of_another_partition_is_remembered_until_after_its_end() {
    let mut world = World::new();
    let (publisher, _) = world.attach(partition(0), "publisher", false);
    let (receiver, _) = world.attach(partition(1), "receiver", false);
    assert_eq!(
        partition_of_number(partition(1), publisher.incarnation),
        partition(0)
    );
    let publish = |world: &mut World| {
        let (client, incarnation) = (publisher.client.as_bytes(), publisher.incarnation);
        let origin = Origin {
            client,
            incarnation,
            number: 0,
            floor: 0,
            after: None,
            last: true,
        };
        insert(
            world,
            1,
            target("receiver", receiver.incarnation, Qos::ExactlyOnce),
            Some(origin),
        )
    };
    assert_eq!(publish(&mut world), InsertOutcome::Stored);
    let is_record = |row: Row<'_>| matches!(row, Row::Publisher { .. });
    let mut in_backup = world
        .rows
        .0
        .iter()
        .filter_map(|(key, value)| to_backup(key, value).unwrap());
    assert!(!in_backup.any(|(key, _)| is_record(Row::parse(&key).unwrap().1)));

    for finding in [Finding::Needed, Finding::Unneeded { next: 0 }] {
        review(&mut world, 1, finding);
        assert_eq!(publish(&mut world), InsertOutcome::Duplicate);
    }
    review(&mut world, 1, Finding::Unneeded { next: 0 });
    assert_eq!(
        rows_of(&world, |row| is_record(row)
            || matches!(row, Row::Review(_))),
        0
    );
}

#[test]
fn the_own_id_of_a_spread_tenant_takes_no_sessions_and_other_tenants_no_transfers() {
    let mut world = World::new();
    let expire = Command::Expire { client: b"a" };
    assert_eq!(world.apply(partition(0).whole(), &expire), Reply::Malformed);
    let pause = Command::Partition(PartitionCommand::PauseTransfers { for_ms: 1 });
    assert_eq!(world.apply(tenant(1), &pause), Reply::Malformed);
    assert!(world.rows.0.is_empty());
}
