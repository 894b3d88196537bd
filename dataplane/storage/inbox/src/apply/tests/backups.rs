//! The rows of a backup: they are checked, and loaded only where they are expected.

use tessera_store_base::{ToBackup, row_in_page};

use super::*;
use crate::backup::{
    BadSessions, SessionsCheck, to_backup, to_conversion, with_times_shifted, with_wills_shifted,
    without_received,
};
use crate::division::Division;
use crate::event_log::keys::is_log_key;
use crate::partition::partition_of_number;
use crate::rows::Presence;

impl World {
    /// Replaces every tenant with a backup of it, in a shard whose log begins again.
    pub(super) fn restore_all(&mut self) {
        let tenants = tessera_store_base::tenants_after(&self.rows, None, usize::MAX).unwrap();
        for whose in tenants {
            let pages = self.backup(whose);
            assert_eq!(check(&pages), Ok(()));
            while matches!(self.apply(whose, &Command::Erase), Reply::Erased(step) if step.more) {}
            for page in &pages {
                assert_eq!(self.apply(whose, &Command::Load { page }), Reply::Done);
            }
            assert_eq!(self.apply(whose, &Command::FinishLoad), Reply::Done);
        }
        self.index = 1;
    }

    /// Converts a tenant into a spread one, and checks that each session has the same queue there.
    pub(super) fn divided(&self, whose: TenantId) -> (Self, TenantId) {
        let (pages, mut division) = (self.export(whose, to_conversion), Division::default());
        let mut checked = SessionsCheck::for_conversion();
        pages.iter().for_each(|page| checked.add(page).unwrap());
        let mut own = self
            .rows
            .0
            .keys()
            .filter(|key| key.starts_with(whose.as_bytes()));
        let has_log = own.any(|key| is_log_key(key));
        assert_eq!(check(&pages).is_ok(), !has_log, "a restore takes no log");
        let with_wills = self.backup(whose);
        let shift = |page: &Vec<u8>| with_wills_shifted(page, 7).unwrap();
        assert_eq!(check(&Vec::from_iter(with_wills.iter().map(shift))), Ok(()));
        pages.iter().for_each(|page| division.count(page).unwrap());
        let full = Vec::from_iter(pages.iter().flat_map(|page| division.divide(page).unwrap()));
        let (mut world, spread) = (Self::new(), TenantId::new([7; 16], true));
        for (partition, page) in full.iter().chain(&division.finish()) {
            let id = partition.map_or(spread, |partition| spread.in_partition(partition));
            assert_eq!(world.apply(id, &Command::Load { page }), Reply::Done);
        }
        for id in spread.with_partitions() {
            world.apply(id, &Command::FinishLoad);
        }
        check_invariants(&world.rows);
        for (of, row) in self.rows.0.keys().filter_map(|key| Row::parse(key)) {
            if let (true, Row::Session { client }) = (of == whose, row) {
                let after = world.session_of(spread.partition_of(client), client);
                assert_eq!(partition_of_number(spread, after.incarnation), after.tenant);
                assert_eq!(
                    world.queue(&after),
                    self.queue(&self.session_of(whose, client))
                );
            }
        }
        (world, spread)
    }

    fn session_of(&self, tenant: TenantId, client: &[u8]) -> Owned {
        let row = query::session(&self.rows, tenant, client).unwrap().unwrap();
        Owned {
            tenant,
            client: String::from_utf8(client.to_vec()).unwrap(),
            incarnation: row.incarnation,
            epoch: row.epoch,
        }
    }

    fn backup(&self, whose: TenantId) -> Vec<Vec<u8>> {
        self.export(whose, to_backup)
    }

    /// A page for each row.
    fn export(&self, whose: TenantId, map_row: ToBackup) -> Vec<Vec<u8>> {
        let rows = self.rows.0.iter();
        let own = rows.filter(|(key, _)| key.starts_with(whose.as_bytes()));
        let saved = own.filter_map(|(key, value)| map_row(key, value).unwrap());
        saved.map(|row| row_in_page(&row)).collect()
    }

    /// Tenant 1 has a session with a message.
    fn with_message() -> Self {
        let mut world = Self::new();
        let (owned, _) = world.attach(tenant(1), "c", false);
        let insert = Insert {
            body: &body("message", None),
            bounds: ROOMY,
            origin: None,
            targets: vec![target("c", owned.incarnation, Qos::AtLeastOnce)],
        };
        world.apply(tenant(1), &Command::Insert(insert));
        world
    }
}

fn check(pages: &[Vec<u8>]) -> Result<(), BadSessions> {
    let mut check = SessionsCheck::default();
    pages.iter().try_for_each(|page| check.add(page))?;
    check.finish()
}

#[test]
fn rows_that_would_stop_a_replica_do_not_pass_the_check() {
    let world = World::with_message();
    let pages = world.backup(tenant(1));
    // The tenant, the session, the block, its references, the index of online clients, and the batch.
    assert_eq!((pages.len(), check(&pages)), (6, Ok(())));
    for missing in [2, 3, 5] {
        let rest = [&pages[..missing], &pages[missing + 1..]].concat();
        assert_eq!(check(&rest), Err(BadSessions::Blocks), "{missing}");
    }
    assert_eq!(check(&pages[1..]), Err(BadSessions::Row));
    let session = Row::Session { client: b"c" }.key(tenant(1));
    let later_form = row_in_page(&(session, vec![2]));
    assert_eq!(
        check(&[pages[0].clone(), later_form]),
        Err(BadSessions::Row)
    );
    let twice = [&pages[..], &pages[5..]].concat();
    assert_eq!(check(&twice), Err(BadSessions::Row));
}

#[test]
fn a_counter_that_the_next_command_would_overflow_does_not_pass_the_check() {
    let changes: [fn(&mut SessionRow); 3] = [
        |row| row.epoch = u64::MAX,
        |row| row.next = u64::MAX,
        |row| row.shares = u32::MAX,
    ];
    for change in changes {
        let mut world = World::with_message();
        world.change_session(tenant(1), b"c", change);
        assert_eq!(check(&world.backup(tenant(1))), Err(BadSessions::Row));
    }
}

#[test]
fn pages_become_rows_of_the_tenant_of_the_command_and_only_while_it_is_loaded() {
    let mut world = World::with_message();
    let (pages, before) = (world.backup(tenant(1)), world.rows.0.clone());
    let mut load = |whose, page: &[u8]| world.apply(tenant(whose), &Command::Load { page });
    assert_eq!(load(1, &pages[0]), Reply::Stale, "it is in use");
    assert_eq!(
        load(2, &pages[1]),
        Reply::Stale,
        "the first page is missing"
    );
    assert!(pages.iter().all(|page| load(2, page) == Reply::Done));
    let expire = Command::Expire { client: b"c" };
    assert_eq!(world.apply(tenant(2), &expire), Reply::Malformed);
    world.apply(tenant(2), &Command::FinishLoad);
    assert!(world.attach(tenant(2), "c", false).1);
    world
        .rows
        .0
        .retain(|key, _| !key.starts_with(tenant(2).as_bytes()));
    assert_eq!(world.rows.0, before);
}

#[test]
fn shifted_pages_are_those_of_the_same_commands_at_a_later_time() {
    let pages_at = |time_ms| {
        let mut world = World {
            time_ms,
            ..World::new()
        };
        let AttachOutcome::Owned { incarnation, .. } =
            world.attach_as(tenant(1), "c", OWN, false, 60)
        else {
            panic!("no session")
        };
        let insert = Insert {
            body: &body("message", None),
            bounds: ROOMY,
            origin: None,
            targets: vec![target("c", incarnation, Qos::AtLeastOnce)],
        };
        world.apply(tenant(1), &Command::Insert(insert));
        let due_ms = time_ms + 60_000;
        world.change_session(tenant(1), b"c", |row| {
            row.presence = Presence::Offline {
                due_ms: Some(due_ms),
            }
        });
        for due_ms in [0, due_ms] {
            let key = Row::Due {
                due_ms,
                client: b"c",
            }
            .key(tenant(1));
            world.rows.0.insert(key, Vec::new());
        }
        world.backup(tenant(1))
    };
    let shifted = |pages: &[Vec<u8>], by_ms| -> Vec<Vec<u8>> {
        pages
            .iter()
            .map(|page| with_times_shifted(page, by_ms).unwrap())
            .collect()
    };
    let (early, late) = (pages_at(1_000), pages_at(9_000));
    assert_ne!(early, late);
    assert_eq!(shifted(&early, 8_000), late);
    assert_eq!(shifted(&late, -8_000), early);
}

#[test]
fn a_packet_identifier_that_was_in_use_at_the_backup_is_free_after_a_restore() {
    let (mut world, mut restored) = (World::new(), World::new());
    let (p, _) = world.attach(tenant(1), "p", false);
    let (fence, id) = (p.fence(), 1);
    world.apply(tenant(1), &Command::Publishing { fence, id });
    world.apply(tenant(1), &Command::PublishReceived { fence, id });
    for page in world.backup(tenant(1)) {
        let page = &without_received(&page).unwrap();
        assert_eq!(
            restored.apply(tenant(1), &Command::Load { page }),
            Reply::Done
        );
    }
    restored.apply(tenant(1), &Command::FinishLoad);
    let (p, is_resumed) = restored.attach(tenant(1), "p", false);
    assert!(is_resumed);
    let fence = p.fence();
    let reply = restored.apply(tenant(1), &Command::Publishing { fence, id });
    assert_eq!(
        reply,
        Reply::Number {
            number: 1,
            floor: 1
        }
    );
}

#[test]
fn a_division_counts_the_members_of_each_partition_and_fills_several_pages() {
    let mut world = World::with_message();
    for member in ["a", "b", "c", "ended"] {
        let (owned, _) = world.attach(tenant(1), member, false);
        subscribe(&mut world, &owned, "$share/group/t");
        for _ in 0..100 {
            world.insert(&owned, member);
        }
    }
    world.attach(tenant(1), "ended", true);
    let (mut world, spread) = world.divided(tenant(1));
    let removed = Vec::from_iter(spread.partitions().flat_map(|id| world.remove_ended(id)));
    assert_eq!(removed, ["$share/group/t"]);
    check_invariants(&world.rows);
}

#[test]
fn an_unfinished_qos_2_publish_is_not_stored_again_after_a_division() {
    let publish = |world: &mut World, whose: TenantId| {
        let [p, c] = ["p", "c"].map(|name| {
            world
                .attach(whose.partition_of(name.as_bytes()), name, false)
                .0
        });
        let (fence, id) = (p.fence(), 1);
        let Reply::Number { number, floor } =
            world.apply(p.tenant, &Command::Publishing { fence, id })
        else {
            panic!("no number")
        };
        let origin = Origin {
            client: b"p",
            incarnation: p.incarnation,
            number,
            floor,
            after: None,
            last: true,
        };
        let insert = Insert {
            body: &body("once", None),
            bounds: ROOMY,
            origin: Some(origin),
            targets: vec![target("c", c.incarnation, Qos::ExactlyOnce)],
        };
        world.apply(c.tenant, &Command::Insert(insert));
        world.queue(&c).len()
    };
    let mut world = World::new();
    assert_eq!(publish(&mut world, tenant(1)), 1);
    let (mut world, spread) = world.divided(tenant(1));
    assert_ne!(spread.partition_of(b"p"), spread.partition_of(b"c"));
    assert_eq!(publish(&mut world, spread), 1);
}
