//! The rows and commands of integrations. The front end's tests have what consumers see.

use tessera_tenancy::integration::consumer_client_id;
use tessera_tenancy::{ObjectId, encode_hex};

use super::http::stored;
use super::*;
use crate::body::encode_stamped_body;
use crate::command::IntegrationCommand;
use crate::integration::{IntegrationRow, ManagedRow, StoredIntegration};
use crate::rows::TenantRow;
use crate::settlement::Settlement;

const ID: ObjectId = ObjectId::from_bytes([0x22; 16]);

/// A consumer whose queue has dropped the first three of five messages.
fn overflowed() -> (World, Owned) {
    let (mut world, client) = (World::new(), consumer_client_id(ID, 0));
    world.apply(
        tenant(1),
        &Command::Integration(IntegrationCommand::Attach(stored(&client))),
    );
    let message = Message::new(TopicName::try_from("t").unwrap(), "m");
    for number in 0..5 {
        let insert = Insert {
            body: &encode_stamped_body(&message, OWN, None, Some(&[number])),
            bounds: QueueBounds {
                messages_max: 2,
                ..ROOMY
            },
            origin: None,
            targets: vec![target(&client, 1, Qos::AtLeastOnce)],
        };
        world.apply(tenant(1), &Command::Insert(insert));
    }
    (
        world,
        Owned {
            tenant: tenant(1),
            client,
            incarnation: 1,
            epoch: 1,
        },
    )
}

fn dropped(world: &World) -> u64 {
    StoredIntegration::read(&world.rows, tenant(1), ID)
        .unwrap()
        .backlog
        .dropped
}

fn settle(fence: Fence<'_>, below: u64, unsent: u64) -> Command<'_> {
    Command::Integration(IntegrationCommand::Settle(
        fence,
        Settlement {
            from: 0,
            below,
            unsent,
            is_counted: false,
        },
    ))
}

#[test]
fn a_repeated_or_late_settlement_counts_nothing_again() {
    let (mut world, owned) = overflowed();
    for (below, unsent) in [(2, 1), (4, 2), (4, 2), (2, 1), (5, 2)] {
        world.apply(tenant(1), &settle(owned.fence(), below, unsent));
        assert_eq!(dropped(&world), 2);
    }
}

fn settle_counted(fence: Fence<'_>, below: u64, unsent: u64) -> Command<'_> {
    let settlement = Settlement {
        from: 0,
        below,
        unsent,
        is_counted: true,
    };
    Command::Integration(IntegrationCommand::Settle(fence, settlement))
}

fn acknowledged(world: &World) -> u64 {
    let stored = StoredIntegration::read(&world.rows, tenant(1), ID).unwrap();
    stored.backlog.acknowledged
}

#[test]
fn what_leaves_a_queue_counts_once_as_acknowledged_or_as_dropped() {
    let (mut world, owned) = overflowed();
    for (below, unsent, total) in [(2, 1, 1), (4, 2, 2), (4, 2, 2), (2, 1, 2), (5, 2, 3)] {
        world.apply(tenant(1), &settle_counted(owned.fence(), below, unsent));
        assert_eq!(acknowledged(&world), total);
    }
    assert_eq!(dropped(&world), 2);
}

#[test]
fn the_count_begins_with_what_was_settled_at_a_lower_level_or_before_a_backup() {
    let (mut world, owned) = overflowed();
    world.apply(tenant(1), &settle(owned.fence(), 3, 2));
    assert_eq!(acknowledged(&world), 0);
    world.apply(tenant(1), &settle_counted(owned.fence(), 4, 2));
    assert_eq!(acknowledged(&world), 2);
    world.restore_all();
    assert_eq!(acknowledged(&world), 0);
    world.apply(tenant(1), &settle_counted(owned.fence(), 5, 2));
    assert_eq!(acknowledged(&world), 3);
}

#[test]
fn drops_outside_of_the_queues_are_added_and_leave_no_row_of_a_deleted_tenant() {
    let count = Command::Integration(IntegrationCommand::CountDropped(ID, 300));
    let (mut world, _owned) = overflowed();
    world.apply(tenant(1), &count);
    assert_eq!(dropped(&world), 303);
    let rows = world.rows.0.len();
    world.apply(tenant(2), &count);
    assert_eq!(world.rows.0.len(), rows);
    let golden = format!("017b{}ac02", "22".repeat(16));
    assert_eq!(encode_hex(&count.encode()), golden);
}

#[test]
fn a_backup_keeps_stamps_and_drops() {
    let (mut world, owned) = overflowed();
    world.apply(tenant(1), &settle(owned.fence(), 2, 1));
    let figures = query::figures(&world.rows, tenant(1)).unwrap();
    assert_eq!((figures.connections, figures.sessions), (0, 0));
    world.restore_all();
    assert_eq!(dropped(&world), 2);
    assert_eq!(
        world.fetch(&owned, 0).messages[0].stamp,
        Some(vec![3].into())
    );
}

#[test]
fn a_reserved_name_changes_nothing_in_the_commands_of_older_releases() {
    let mut world = World::new();
    let (owned, _) = world.attach(tenant(1), &consumer_client_id(ID, 0), false);
    subscribe(&mut world, &owned, "t");
    let full = QueueBounds {
        messages_max: 0,
        overflow: OverflowPolicy::RefusePublisher,
        ..ROOMY
    };
    assert!(matches!(
        world.insert_within(&owned, "m", full),
        InsertOutcome::Refused { .. }
    ));
    let row = TenantRow::decode(&world.rows.0[&Row::Tenant.key(tenant(1))]).unwrap();
    assert_eq!(
        (row.sessions, row.subscriptions, row.has_had_integrations),
        (1, 1, false)
    );
}

#[test]
fn the_stored_forms_are_golden() {
    let (id, principal) = ("22".repeat(16), "11".repeat(16));
    let key = |row: Row<'_>| row.key(tenant(1)).split_off(16);
    let fence = Fence {
        client: b"c",
        incarnation: 1,
        epoch: 2,
    };
    let remove = Command::Integration(IntegrationCommand::Remove(ID));
    let attach = Command::Integration(IntegrationCommand::Attach(stored("c")));
    let attach_fields = encode_hex(&Command::Attach(stored("c")).encode()[2..]);
    let total = IntegrationRow {
        principal: Some(OWN),
        dropped: 7,
        acknowledged: None,
    };
    let counted = IntegrationRow {
        acknowledged: Some(9),
        ..total
    };
    let settled = ManagedRow {
        settled_below: 4,
        epoch: 2,
        unsent: 3,
    };
    let figures = TenantRow {
        has_had_integrations: true,
        ..TenantRow::default()
    };
    for (bytes, golden) in [
        (key(Row::Integration(ID)), format!("11{id}")),
        (
            key(Row::Managed {
                integration: ID,
                name: b"c",
            }),
            format!("11{id}000163"),
        ),
        (total.encode(), format!("010701{principal}")),
        (counted.encode(), format!("010701{principal}09")),
        (
            settle_counted(fence, 4, 3).encode().to_vec(),
            "017c0001630102000403".to_owned(),
        ),
        (settled.encode(), "01040203".to_owned()),
        (figures.encode(), format!("01{}0100000001", "00".repeat(12))),
        (attach.encode().to_vec(), format!("0178{attach_fields}")),
        (
            settle(fence, 4, 3).encode().to_vec(),
            "01790001630102000403".to_owned(),
        ),
        (remove.encode().to_vec(), format!("017a{id}")),
    ] {
        assert_eq!(encode_hex(&bytes), golden);
    }
}
