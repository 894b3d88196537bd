//! Sessions do not expire while their tenant is locked out.

use super::*;
use crate::clients::{StoredPresence, stored_client};

/// Makes a session that has eight seconds left.
fn leave(world: &mut World, whose: TenantId, client: &str) -> Owned {
    let (owned, _) = world.attach(whose, client, false);
    let detach = Command::Detach {
        fence: owned.fence(),
        expiry_seconds: Some(8),
        sent_below: 0,
        will: WillEnd::Published,
    };
    world.apply(whose, &detach);
    owned
}

fn apply_at(world: &mut World, time_ms: u64, command: &Command<'_>) -> Reply {
    world.time_ms = time_ms;
    world.apply(tenant(1), command)
}

#[test]
fn a_session_ends_later_by_exactly_the_pauses_of_its_own_tenant() {
    let (mut world, expire) = (World::new(), Command::Expire { client: b"a" });
    let away = leave(&mut world, tenant(1), "a");
    leave(&mut world, tenant(2), "a");
    let first_due = |world: &World| scan::first_due(&world.rows, tenant(1)).unwrap();
    for time_ms in [4_000, 50_000] {
        apply_at(&mut world, time_ms, &Command::PauseExpiry);
    }
    assert_eq!(first_due(&world), None);
    assert_eq!(world.apply(tenant(1), &expire), Reply::Done);
    assert_eq!(world.apply(tenant(2), &expire), Reply::Ended);
    assert_eq!(world.insert(&away, "will"), InsertOutcome::Stored);
    world.restore_all();
    for time_ms in [104_000, 105_000] {
        apply_at(&mut world, time_ms, &Command::ResumeExpiry);
    }
    let shown = stored_client(&world.rows, tenant(1), b"a")
        .unwrap()
        .unwrap();
    assert_eq!(
        shown.presence,
        StoredPresence::Offline {
            since_ms: Some(1_000),
            expires_ms: Some(109_000)
        }
    );
    apply_at(&mut world, 106_000, &Command::PauseExpiry);
    apply_at(&mut world, 206_000, &Command::ResumeExpiry);
    assert_eq!(first_due(&world), Some(209_000));
    assert_eq!(apply_at(&mut world, 208_999, &expire), Reply::Done);
    assert!(world.clone().attach(tenant(1), "a", false).1);
    assert_eq!(apply_at(&mut world, 209_000, &expire), Reply::Ended);
    check_invariants(&world.rows);
}

#[test]
fn a_client_that_leaves_during_a_pause_has_its_whole_interval_afterwards() {
    let mut world = World::with_publisher();
    apply_at(&mut world, 2_000, &Command::PauseExpiry);
    world.time_ms = 3_000;
    leave(&mut world, tenant(1), "a");
    apply_at(&mut world, 100_000, &Command::ResumeExpiry);
    let due_at = |now_ms| {
        scan::due_sessions(&world.rows, tenant(1), now_ms, 9)
            .unwrap()
            .len()
    };
    assert_eq!([107_999, 108_000].map(due_at), [0, 1]);
}

#[test]
fn a_late_pause_leaves_no_row_of_an_erased_tenant() {
    let mut world = World::new();
    assert_eq!(world.apply(tenant(1), &Command::PauseExpiry), Reply::Done);
    assert!(world.rows.0.is_empty());
}
