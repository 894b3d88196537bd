//! Sessions: who owns them, and how they end.

use super::*;
use crate::bounds::{REMOVED_ROWS_MAX, SUBSCRIPTIONS_MAX, TARGETS_MAX};
use crate::rows::{Mark, Presence, TenantRow};
use crate::session::{LiveGrant, Owner, SubscriptionState};

#[test]
fn another_principal_can_neither_take_nor_end_a_session() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    world.insert(&a, "kept");
    for clean_start in [false, true] {
        let outcome = world.attach_as(tenant(1), "a", OTHER, clean_start, 60);
        assert_eq!(outcome, AttachOutcome::OtherPrincipal);
    }
    assert_eq!(world.queue(&a).len(), 1);
    let outcome = world.attach_as(tenant(2), "a", OTHER, false, 60);
    assert!(
        matches!(outcome, AttachOutcome::Owned { resumed: false, .. }),
        "another tenant may"
    );
}

#[test]
fn an_expired_session_has_no_owner() {
    let mut world = World::new();
    let outcome = world.attach_as(tenant(1), "a", OWN, false, 10);
    let AttachOutcome::Owned {
        incarnation, epoch, ..
    } = outcome
    else {
        panic!("{outcome:?}")
    };
    let a = Owned {
        tenant: tenant(1),
        client: "a".into(),
        incarnation,
        epoch,
    };
    world.insert(&a, "gone");
    let detach = Command::Detach {
        fence: a.fence(),
        expiry_seconds: None,
        sent_below: 0,
        will: WillEnd::Dropped,
    };
    world.apply(tenant(1), &detach);
    check_invariants(&world.rows);
    world.time_ms += 9_999;
    assert_eq!(world.insert(&a, "in time"), InsertOutcome::Stored);
    assert_eq!(
        world.apply(tenant(1), &Command::Expire { client: b"a" }),
        Reply::Done
    );
    world.time_ms += 1;
    assert_eq!(world.insert(&a, "too late"), InsertOutcome::NoSubscription);
    let outcome = world.attach_as(tenant(1), "a", OTHER, false, 10);
    assert_eq!(
        outcome,
        AttachOutcome::Owned {
            incarnation: incarnation + 1,
            epoch: 1,
            resumed: false
        },
        "the binding ends with the session"
    );
    assert_eq!(
        query::figures(&world.rows, tenant(1))
            .unwrap()
            .queue_messages,
        0
    );
    check_invariants(&world.rows);
}

#[test]
fn expiry_removes_all_rows_and_names_the_routes() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    subscribe(&mut world, &a, "x/#");
    world.insert(&a, "gone");
    let id = 7;
    world.apply(
        tenant(1),
        &Command::Publishing {
            fence: a.fence(),
            id,
        },
    );
    let mark = Command::Mark {
        fence: a.fence(),
        sequence: 0,
        mark: Mark::Released,
    };
    world.apply(tenant(1), &mark);
    let detach = Command::Detach {
        fence: a.fence(),
        expiry_seconds: Some(1),
        sent_below: 1,
        will: WillEnd::Dropped,
    };
    world.apply(tenant(1), &detach);
    world.time_ms += 1_000;
    let reply = world.apply(tenant(1), &Command::Expire { client: b"a" });
    assert_eq!(reply, Reply::Ended);
    check_invariants(&world.rows);
    assert_eq!(world.remove_ended(tenant(1)), ["x/#"]);
    assert_eq!(world.rows.0.len(), 1, "only the figures are left");
    check_invariants(&world.rows);
}

#[test]
fn a_large_session_ends_at_once_and_its_rows_go_once_their_routes_are_gone() {
    for is_former in [false, true] {
        let mut world = World::new();
        world.is_former = is_former;
        let (a, _) = world.attach(tenant(1), "a", false);
        let filters = REMOVED_ROWS_MAX * 2 + 10;
        for at in 0..filters {
            subscribe(&mut world, &a, &format!("f/{at}"));
        }
        world.insert(&a, "gone");
        let (again, resumed) = world.attach(tenant(1), "a", true);
        assert!(!resumed && again.incarnation != a.incarnation);
        assert_eq!(world.insert(&a, "refused"), InsertOutcome::NoSubscription);
        let figures = query::figures(&world.rows, tenant(1)).unwrap();
        assert_eq!((figures.sessions, figures.subscriptions), (1, 0));
        // The next session has the same names, and nothing of the former one.
        subscribe(&mut world, &again, "f/1");
        world.insert(&again, "stays");
        check_invariants(&world.rows);
        let not_yet = Command::RemoveEnded {
            incarnation: a.incarnation,
            through: None,
        };
        let before = world.rows.clone();
        assert_eq!(world.apply(tenant(1), &not_yet), Reply::More);
        assert_eq!(world.rows, before, "its routes are still there");
        assert_eq!(world.remove_ended(tenant(1)).len(), filters);
        assert_eq!(world.apply(tenant(1), &not_yet), Reply::Done, "again");
        assert_eq!(world.queue(&again), [(0, "stays".to_owned())]);
        assert_eq!((blocks(&world), batches(&world)), (1, 1));
        let (_, resumed) = world.attach(tenant(1), "a", false);
        assert!(resumed);
        check_invariants(&world.rows);
    }
}

#[test]
fn what_an_earlier_version_was_removing_is_found_and_removed() {
    for comes_back in [false, true] {
        let mut world = World::new();
        world.is_former = true;
        let (a, _) = world.attach(tenant(1), "a", false);
        subscribe(&mut world, &a, "x/#");
        world.change_session(tenant(1), b"a", |row| {
            row.presence = Presence::Ended;
            row.subscriptions = 0;
        });
        let due = Row::Due {
            due_ms: 0,
            client: b"a",
        };
        let online = Row::Online { client: b"a" };
        world.rows.0.insert(due.key(tenant(1)), Vec::new());
        world.rows.0.remove(&online.key(tenant(1)));
        let figures = TenantRow {
            last_incarnation: a.incarnation,
            ..TenantRow::default()
        };
        let key = Row::Tenant.key(tenant(1));
        world.rows.0.insert(key, figures.encode());
        check_invariants(&world.rows);
        if comes_back {
            let (_, resumed) = world.attach(tenant(1), "a", false);
            assert!(!resumed);
        } else {
            let expire = Command::Expire { client: b"a" };
            assert_eq!(world.apply(tenant(1), &expire), Reply::Ended);
        }
        check_invariants(&world.rows);
        assert_eq!(world.remove_ended(tenant(1)), ["x/#"]);
        check_invariants(&world.rows);
    }
}

#[test]
fn subscriptions_are_recorded_confirmed_and_removed() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    let state = |world: &World| {
        let of = SessionPrefix::Incarnation(a.incarnation);
        let stored = query::subscriptions(&world.rows, tenant(1), of, None, 9).unwrap();
        stored.first().map(|stored| stored.state)
    };
    let (fence, filters) = (a.fence(), vec![&b"x"[..]]);
    let unsubscribe = Command::Unsubscribe {
        fence,
        filters: filters.clone(),
    };
    let confirm = Command::Confirm { fence, filters };
    assert_eq!(subscribe(&mut world, &a, "x"), intended(Intent::New));
    assert_eq!(state(&world), Some(SubscriptionState::Intended));
    assert_eq!(world.apply(tenant(1), &confirm), Reply::Done);
    assert_eq!(state(&world), Some(SubscriptionState::Confirmed));
    assert_eq!(subscribe(&mut world, &a, "x"), intended(Intent::Known));
    assert_eq!(world.apply(tenant(1), &confirm), Reply::Done);
    assert_eq!(world.apply(tenant(1), &unsubscribe), Reply::Done);
    assert_eq!(state(&world), Some(SubscriptionState::Leaving));
    assert_eq!(world.apply(tenant(1), &confirm), Reply::Done);
    assert_eq!(state(&world), None);
    assert_eq!(world.apply(tenant(1), &unsubscribe), Reply::Done);
    assert_eq!(world.apply(tenant(1), &confirm), Reply::Done);
    check_invariants(&world.rows);
}

#[test]
fn a_session_has_so_many_subscriptions() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    for at in 1..SUBSCRIPTIONS_MAX {
        subscribe(&mut world, &a, &at.to_string());
    }
    let filters = ["1", "last", "one more", "last"];
    let subscriptions = filters.map(|filter| NewSubscription {
        filter: filter.as_bytes(),
        options: 1,
        subscription_id: 0,
    });
    let command = Command::Subscribe {
        fence: a.fence(),
        subscriptions: subscriptions.to_vec(),
    };
    let intents = [Intent::Known, Intent::New, Intent::Full, Intent::Known];
    let reply = world.apply(tenant(1), &command);
    assert_eq!(reply, Reply::Intended(intents.to_vec()));
    check_invariants(&world.rows);
}

#[test]
fn after_a_crash_every_message_in_the_window_counts_as_sent() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    world.insert(&a, "m");
    assert!(matches!(
        world.apply(
            tenant(1),
            &Command::SetOffline {
                client: b"a",
                registration: None,
                will: WillEnd::PublishedUnlessBack,
            }
        ),
        Reply::Offline { done: true }
    ));
    let row = query::session(&world.rows, tenant(1), b"a")
        .unwrap()
        .unwrap();
    assert_eq!(row.sent_below, 1);
    assert_eq!(
        world.apply(
            tenant(1),
            &Command::SetOffline {
                client: b"a",
                registration: None,
                will: WillEnd::PublishedUnlessBack,
            }
        ),
        Reply::Done
    );
    check_invariants(&world.rows);
}

#[test]
fn tenants_with_the_same_names_never_meet() {
    let mut world = World::new();
    let [a, b] = [1, 2].map(|byte| world.attach(tenant(byte), "same", false).0);
    world.index += 1;
    for owned in [&a, &b, &a] {
        let body = body(&owned.tenant.to_string(), None);
        let targets = vec![target("same", owned.incarnation, Qos::AtLeastOnce)];
        let insert = Insert {
            body: &body,
            bounds: ROOMY,
            origin: None,
            targets,
        };
        world.apply_in_same_entry(owned.tenant, &Command::Insert(insert));
    }
    for (owned, count) in [(&a, 2), (&b, 1)] {
        let queue = world.queue(owned);
        assert_eq!(queue.len(), count);
        assert!(
            queue
                .iter()
                .all(|(_, payload)| *payload == owned.tenant.to_string())
        );
    }
    world.attach(tenant(1), "same", true);
    assert_eq!(
        world.queue(&b).len(),
        1,
        "a discard in one tenant is not felt in the other"
    );
    check_invariants(&world.rows);
}

#[test]
fn a_command_that_cannot_be_applied_gets_a_reply_and_changes_nothing() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    let before = world.rows.clone();
    let body = body("m", None);
    let too_many = vec![target("a", a.incarnation, Qos::AtLeastOnce); TARGETS_MAX + 1];
    let insert = Insert {
        body: &body,
        bounds: ROOMY,
        origin: None,
        targets: too_many,
    };
    assert_eq!(
        world.apply(tenant(1), &Command::Insert(insert)),
        Reply::Malformed
    );
    let insert = Insert {
        body: b"",
        bounds: ROOMY,
        origin: None,
        targets: vec![],
    };
    assert_eq!(
        world.apply(tenant(1), &Command::Insert(insert)),
        Reply::Malformed
    );
    let machine = Machine::new(
        Arc::new(Owners::new()),
        Arc::default(),
        <[Arc<DueTenants>; 4]>::default(),
        Arc::default(),
    );
    let cx = ApplyContext {
        shard: ShardId::from_u64(1),
        term: 1,
        index: 9,
        ordinal: 0,
        time_ms: 9,
    };
    let commands: [(Scope, &[u8]); 3] = [
        (Scope::Tenant(tenant(1)), b""),
        (Scope::Tenant(tenant(1)), b"\x01\xFF"),
        (Scope::Group, &Command::Expire { client: b"a" }.encode()),
    ];
    for (scope, command) in commands {
        let reply = machine.apply(&cx, &mut world.rows, scope, command).unwrap();
        assert_eq!(Reply::decode(&reply), Some(Reply::Malformed));
    }
    assert_eq!(world.rows, before);
}

#[derive(Default)]
struct Woken(std::sync::atomic::AtomicUsize);

impl Owner for Woken {
    fn taken_over(&self) {}

    fn available(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    fn room(&self) -> usize {
        1
    }

    fn notify_shared(&self) -> bool {
        true
    }

    fn deliver_live(&self, _: &Message, _: &LiveGrant<'_>) -> bool {
        false
    }
}

/// Gives the session a new owner.
fn register(owners: &Owners, session: &Owned) -> Arc<Woken> {
    let owner = Arc::new(Woken::default());
    owners.insert(
        session.tenant,
        Arc::new(ClientId::try_from(session.client.as_str()).unwrap()),
        Registered {
            owner: Arc::clone(&owner) as Arc<dyn Owner>,
            principal: OWN,
            ownership: Ownership {
                incarnation: SessionIncarnation(session.incarnation),
                epoch: OwnerEpoch(session.epoch),
            },
            progress: Some(Arc::default()),
            registration: None,
        },
    );
    owner
}

#[test]
fn owners_are_woken_and_ends_are_noted_once_readers_see_them() {
    let mut world = World::new();
    let (a, _) = world.attach(tenant(1), "a", false);
    let (b, _) = world.attach(tenant(2), "b", false);
    let (owners, due) = (Arc::new(Owners::new()), Arc::new(DueTenants::default()));
    let full_scan_due = Arc::<AtomicBool>::default();
    let ended = Arc::<DueTenants>::default();
    let lists = [&due, &Arc::default(), &ended, &Arc::default()].map(Arc::clone);
    let machine = Machine::new(
        Arc::clone(&owners),
        Arc::default(),
        lists,
        Arc::clone(&full_scan_due),
    );
    let owner = register(&owners, &a);
    let body = body("m", None);
    let targets = vec![target("a", a.incarnation, Qos::AtLeastOnce)];
    let insert = Insert {
        body: &body,
        bounds: ROOMY,
        origin: None,
        targets,
    };
    let detach = Command::Detach {
        fence: a.fence(),
        expiry_seconds: Some(2),
        sent_below: 0,
        will: WillEnd::Dropped,
    };
    let cx = ApplyContext {
        shard: ShardId::from_u64(1),
        term: 1,
        index: 9,
        ordinal: 0,
        time_ms: 1_000,
    };
    for command in [
        Command::Insert(insert.clone()),
        Command::Insert(insert),
        detach,
    ] {
        let scope = Scope::Tenant(tenant(1));
        machine
            .apply(&cx, &mut world.rows, scope, &command.encode())
            .unwrap();
    }
    let woken = || owner.0.load(Ordering::Relaxed);
    assert_eq!((woken(), due.take(u64::MAX)), (0, vec![]));
    machine.committed();
    assert_eq!((woken(), due.take(2_999)), (1, vec![]));
    assert_eq!(due.take(3_000), [tenant(1)]);
    assert_eq!(ended.take(u64::MAX), []);
    subscribe(&mut world, &b, "x");
    let end = Command::Detach {
        fence: b.fence(),
        expiry_seconds: Some(0),
        sent_below: 0,
        will: WillEnd::Dropped,
    };
    let scope = Scope::Tenant(tenant(2));
    machine
        .apply(&cx, &mut world.rows, scope, &end.encode())
        .unwrap();
    machine.committed();
    assert_eq!(ended.take(0), [tenant(2)], "it left a route");
    // A snapshot brings messages and ends that no command told of.
    machine.became_readable();
    assert_eq!((woken(), full_scan_due.load(Ordering::Relaxed)), (2, true));
}

/// Such an owner has found the queue empty, and does not fetch again unless it is woken.
#[test]
fn an_owner_that_registers_between_an_insert_and_its_commit_is_woken() {
    for has_former_owner in [false, true] {
        let mut world = World::new();
        let (a, _) = world.attach(tenant(1), "a", false);
        let owners = Arc::new(Owners::new());
        let machine = Machine::new(
            Arc::clone(&owners),
            Arc::default(),
            <[Arc<DueTenants>; 4]>::default(),
            Arc::default(),
        );
        if has_former_owner {
            register(&owners, &a);
        }
        let insert = Command::Insert(Insert {
            body: &body("m", None),
            bounds: ROOMY,
            origin: None,
            targets: vec![target("a", a.incarnation, Qos::AtLeastOnce)],
        })
        .encode();
        let cx = ApplyContext {
            shard: ShardId::from_u64(1),
            term: 1,
            index: 9,
            ordinal: 0,
            time_ms: 1_000,
        };
        machine
            .apply(&cx, &mut world.rows, Scope::Tenant(tenant(1)), &insert)
            .unwrap();
        let owner = register(&owners, &a);
        machine.committed();
        assert_eq!(owner.0.load(Ordering::Relaxed), 1, "{has_former_owner}");
    }
}
