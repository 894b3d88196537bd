//! The sessions and registrations of HTTP requests take no place from devices.

use tessera_store_base::NodeSession;
use tessera_tenancy::{NodeId, encode_hex};

use super::*;
use crate::rows::TenantRow;
use crate::session::TenantFigures;
use crate::tenant_bounds::TenantBounds;

pub(super) fn stored(client: &str) -> Attach<'_> {
    Attach {
        client: client.as_bytes(),
        principal: OWN,
        clean_start: false,
        create: true,
        arrived_ms: u64::MAX,
        expiry_seconds: 60,
        will: None,
        owner: Some(NodeSession {
            node: NodeId(1),
            number: 1,
        }),
        closed: None,
        latest: None,
        takes_over: false,
    }
}

/// Returns the number of the registration, or the refusal.
fn attach_within(
    world: &mut World,
    bounds: TenantBounds,
    command: Command<'_>,
) -> Result<u64, AttachOutcome> {
    let reply = world.apply(tenant(1), &Command::Bounded(Box::new((bounds, command))));
    let Reply::Attach {
        outcome,
        registration,
        ..
    } = reply
    else {
        panic!("{reply:?}")
    };
    registration.ok_or(outcome)
}

#[test]
fn requests_at_a_limit_leave_devices_all_their_places() {
    let unlimited = TenantBounds::default();
    for (bounds, refusal) in [
        (
            TenantBounds {
                sessions: Some(1),
                ..unlimited
            },
            AttachOutcome::TooManySessions,
        ),
        (
            TenantBounds {
                connections: Some(1),
                ..unlimited
            },
            AttachOutcome::TooManyConnections,
        ),
    ] {
        let mut world = World::new();
        for (command, expected) in [
            (Command::AttachHttp(stored("$http-1")), None),
            (Command::AttachHttp(stored("$http-1")), None),
            (Command::AttachHttp(stored("$http-2")), Some(refusal)),
            (Command::Attach(stored("a")), None),
            (Command::Attach(stored("b")), Some(refusal)),
        ] {
            assert_eq!(attach_within(&mut world, bounds, command).err(), expected);
        }
    }
}

#[test]
fn nothing_stays_counted_after_requests_from_before_and_after_level_5() {
    let mut world = World::new();
    let attached = [
        (b"$http-1", Command::Attach(stored("$http-1"))),
        (b"$http-2", Command::AttachHttp(stored("$http-2"))),
    ]
    .map(|(client, command)| {
        (
            client,
            attach_within(&mut world, TenantBounds::default(), command).ok(),
        )
    });
    let figures = query::figures(&world.rows, tenant(1)).unwrap();
    assert_eq!(
        (
            figures.sessions,
            figures.http_sessions,
            figures.http_connections
        ),
        (1, 1, 1)
    );
    for (client, registration) in attached {
        let will = WillEnd::Published;
        world.apply(
            tenant(1),
            &Command::SetOffline {
                client,
                registration,
                will,
            },
        );
        world.time_ms += 60_000;
        world.apply(tenant(1), &Command::Expire { client });
    }
    assert_eq!(
        query::figures(&world.rows, tenant(1)).unwrap(),
        TenantFigures::default()
    );
}

#[test]
fn the_command_and_the_counters_have_the_bytes_of_level_5() {
    let [plain, http] =
        [Command::Attach, Command::AttachHttp].map(|command| command(stored("c")).encode());
    assert_eq!(http, [&[1, 110], &plain[2..]].concat());
    let row = TenantRow {
        http_sessions: 2,
        http_registrations: 3,
        ..TenantRow::default()
    };
    assert_eq!(
        encode_hex(&row.encode()),
        "0100000000000000000000000001000203"
    );
    assert_eq!(TenantRow::decode(&row.encode()), Some(row));
}
