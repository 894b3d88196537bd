//! The event log: what connections add to it, what it keeps, and how it is read.

use std::ops::ControlFlow;

use proptest::prelude::*;
use tessera_mqtt::ProtocolVersion;
use tessera_shard::StepBudget;
use tessera_store_base::NodeSession;
use tessera_tenancy::{EventCursor, NodeId, ObjectId};

use super::*;
use crate::command::{LogCommand, NewWill};
use crate::event_log::keys::is_log_key;
use crate::event_log::query::{self as log, EventWalk, SeenWalk};
use crate::event_log::*;
use crate::full_scan::{Position, ScanFor, full_scan};

const WIDE: LogBounds = LogBounds {
    events: 10_000,
    clients: 10_000,
};

/// What a connection knows after its attach.
#[derive(Debug, Clone)]
struct Live {
    client: &'static str,
    connection: u64,
    owned: Option<Owned>,
    will: Option<u64>,
    registration: Option<u64>,
}

/// A transient session on a single node.
fn transient(client: &'static str) -> Attach<'static> {
    Attach {
        client: client.as_bytes(),
        principal: OWN,
        clean_start: false,
        create: false,
        expiry_seconds: 0,
        arrived_ms: u64::MAX,
        will: None,
        owner: None,
        closed: None,
        latest: None,
        takes_over: true,
    }
}

fn persistent(client: &'static str) -> Attach<'static> {
    Attach {
        create: true,
        expiry_seconds: 60,
        ..transient(client)
    }
}

fn new_connection(bounds: LogBounds) -> NewConnection {
    NewConnection {
        device: LoggedDevice {
            username: "u".into(),
            address: [192, 0, 2, 7].into(),
            protocol: ProtocolVersion::V5,
        },
        is_assigned: false,
        bounds,
    }
}

fn words(event: LoggedEvent) -> Option<String> {
    let EventContent::Client { client, event } = event.content else {
        return None;
    };
    Some(match event {
        ClientEvent::Connected { .. } => format!("{client} connected"),
        ClientEvent::Disconnected { end, .. } => format!("{client} {}", end.cause),
        ClientEvent::SessionBegun { .. } => format!("{client} begun"),
        ClientEvent::SessionEnded(end) => format!("{client} {end:?}"),
        ClientEvent::SessionDeleted => format!("{client} deleted"),
    })
}

/// Runs a search in steps of two rows.
fn finish<T>(mut step: impl FnMut(&mut StepBudget) -> Result<ControlFlow<T>, RowError>) -> T {
    loop {
        if let ControlFlow::Break(found) = step(&mut StepBudget::of_rows(2)).unwrap() {
            return found;
        }
    }
}

impl World {
    fn change_log(&mut self, command: LogCommand<'_>) -> Reply {
        self.apply(tenant(1), &Command::Log(Box::new(command)))
    }

    fn connect(&mut self, attach: Attach<'static>) -> Live {
        self.connect_as(attach, new_connection(WIDE))
    }

    fn connect_as(&mut self, attach: Attach<'static>, new: NewConnection) -> Live {
        let reply = self.change_log(LogCommand::Connect(attach, new));
        let Reply::Logged { connection, reply } = reply else {
            panic!("{reply:?}")
        };
        let Reply::Attach {
            outcome,
            will,
            registration,
            ..
        } = *reply
        else {
            panic!("{reply:?}")
        };
        let client = str::from_utf8(attach.client).unwrap();
        let mut owned = None;
        if let AttachOutcome::Owned {
            incarnation, epoch, ..
        } = outcome
        {
            owned = Some(Owned {
                tenant: tenant(1),
                client: client.into(),
                incarnation,
                epoch,
            });
        }
        Live {
            client,
            connection,
            owned,
            will,
            registration,
        }
    }

    fn log_end(&mut self, live: &Live) -> Reply {
        self.change_log(LogCommand::Disconnect {
            client: live.client.as_bytes(),
            connection: live.connection,
            end: ConnectionEnd {
                cause: "left".into(),
                reason: String::new(),
            },
        })
    }

    /// The commands with which a connection ends, apart from the one for the log.
    fn release(&mut self, live: &Live, expiry_seconds: Option<u32>) {
        let (client, will) = (live.client.as_bytes(), WillEnd::Dropped);
        if let Some(owned) = &live.owned {
            let (fence, sent_below) = (owned.fence(), 0);
            self.apply(
                tenant(1),
                &Command::Detach {
                    fence,
                    expiry_seconds,
                    sent_below,
                    will,
                },
            );
            return;
        }
        if let Some(number) = live.will {
            self.apply(
                tenant(1),
                &Command::EndWill {
                    client,
                    number,
                    end: will,
                },
            );
        }
        if let Some(registration) = live.registration {
            self.apply(
                tenant(1),
                &Command::Unregister {
                    client,
                    registration,
                },
            );
        }
    }

    /// What the scan does after all nodes were killed.
    fn recover(&mut self) {
        for scan_for in [ScanFor::Registered, ScanFor::Unregistered] {
            for found in full_scan(&self.rows, scan_for, &Position::default())
                .unwrap()
                .online
            {
                let command = Command::SetOffline {
                    client: found.key.client(),
                    registration: found.registered.map(|row| row.registration),
                    will: WillEnd::PublishedUnlessBack,
                };
                self.apply(tenant(1), &command);
            }
        }
    }

    fn search(
        &self,
        from: Option<EventCursor>,
        newest_first: bool,
        limit: usize,
    ) -> FoundEvents<String> {
        let mut walk = EventWalk::new(
            tenant(1),
            EventSearch {
                from,
                newest_first,
                limit,
            },
            words,
        );
        finish(|budget| walk.step(&self.rows, budget))
    }

    fn events(&self) -> Vec<String> {
        self.search(None, false, usize::MAX).events
    }

    fn seen(
        &self,
        after: Option<&str>,
        online: Option<bool>,
        limit: usize,
    ) -> (Vec<String>, Option<String>) {
        let mut walk = SeenWalk::new(tenant(1), after.map(str::to_owned), online, limit);
        let page = finish(|budget| walk.step(&self.rows, budget));
        (
            page.clients.into_iter().map(|(client, _)| client).collect(),
            page.next,
        )
    }

    fn log_state(&self) -> LogState {
        log::state(&self.rows, tenant(1)).unwrap().unwrap()
    }

    /// Trims while that is due. Returns the number of steps.
    fn trim(&mut self, bounds: LogBounds) -> usize {
        let mut steps = 0;
        while let Some(state) = log::state(&self.rows, tenant(1)).unwrap()
            && (state.bounds != bounds
                || state
                    .trim_due_ms
                    .is_some_and(|due_ms| due_ms <= self.time_ms))
        {
            assert_eq!(self.change_log(LogCommand::Trim(bounds)), Reply::Done);
            steps += 1;
        }
        steps
    }

    fn log_rows(&self) -> usize {
        self.rows.0.keys().filter(|key| is_log_key(key)).count()
    }
}

#[test]
fn a_takeover_logs_the_old_end_first_and_the_late_end_logs_nothing() {
    let mut world = World::new();
    let old = world.connect(persistent("c"));
    let new = world.connect(Attach {
        clean_start: true,
        ..persistent("c")
    });
    assert_eq!(world.log_end(&old), Reply::Stale);
    world.release(&old, None);
    assert_eq!(world.seen(None, Some(true), 9).0, ["c"]);
    assert_eq!(world.log_end(&new), Reply::Done);
    world.release(&new, Some(0));
    let expected = [
        "connected",
        "begun",
        "taken_over",
        "CleanStart",
        "connected",
        "begun",
        "left",
        "Disconnected",
    ];
    assert_eq!(world.events(), expected.map(|what| format!("c {what}")));
}

#[test]
fn the_end_of_each_session_is_logged_with_its_reason() {
    let mut world = World::new();
    for client in ["a", "b"] {
        let live = world.connect(persistent(client));
        world.log_end(&live);
        world.release(&live, None);
    }
    let from = Some(world.log_state().end);
    world.change_log(LogCommand::DeleteSession(Attach {
        clean_start: true,
        ..transient("a")
    }));
    world.time_ms += 60_000;
    world.apply(tenant(1), &Command::Expire { client: b"b" });
    let (inner, _) = world.attach(tenant(1), "$http-1", false);
    assert_ne!(world.attach(tenant(1), &inner.client, true).0, inner);
    assert_eq!(
        world.search(from, false, 9).events,
        ["a deleted", "b Expired"]
    );
}

#[test]
fn the_oldest_events_give_way_and_a_reader_is_told_how_many() {
    let mut world = World::new();
    let bounds = LogBounds { events: 3, ..WIDE };
    let mut cursors = Vec::new();
    for client in ["a", "b", "c", "d", "e"] {
        let live = world.connect_as(transient(client), new_connection(bounds));
        cursors.push(EventCursor::after(live.connection));
        world.time_ms += 10;
    }
    let gone = |from| {
        world
            .search(Some(from), false, 9)
            .gone
            .map(|gone| (gone.count, gone.until))
    };
    assert_eq!(gone(EventCursor::START), Some((Some(2), cursors[1])));
    assert_eq!(
        (gone(cursors[0]), gone(cursors[1])),
        (Some((Some(1), cursors[1])), None)
    );
    for of_another_log in [EventCursor::after(5), EventCursor::after(u64::MAX)] {
        assert_eq!(gone(of_another_log), Some((None, cursors[1])));
    }
    let newest = world.search(None, true, 2);
    assert_eq!(
        (newest.events, newest.has_more),
        (vec!["e connected".into(), "d connected".into()], true)
    );
    let rest = world.search(Some(newest.next), true, 2);
    assert_eq!(
        (rest.events, rest.has_more),
        (vec!["c connected".into()], false)
    );
    let at = |at_ms| log::cursor_at(&world.rows, tenant(1), at_ms).unwrap();
    assert_eq!(
        [at(1_010), at(1_030), at(2_000)],
        [None, Some(cursors[2]), Some(cursors[4])]
    );
    world.time_ms = world.log_state().trim_due_ms.unwrap();
    assert_eq!(world.time_ms, 1_020 + 30 * 86_400_000);
    assert_eq!((world.trim(bounds), world.events()), (1, Vec::new()));
    assert_eq!(world.seen(None, None, 9).0.len(), 5);
}

#[test]
fn clients_that_were_offline_longest_are_forgotten_and_online_ones_never() {
    let mut world = World::new();
    let [a, b, c, _d] = ["a", "b", "c", "dd"].map(|client| world.connect(transient(client)));
    let assigned = NewConnection {
        is_assigned: true,
        ..new_connection(WIDE)
    };
    let assigned = world.connect_as(transient("e"), assigned);
    for live in [&b, &assigned, &a, &c] {
        world.log_end(live);
    }
    assert_eq!(
        world.seen(None, None, 3),
        (vec!["a".into(), "b".into(), "c".into()], Some("c".into()))
    );
    assert_eq!(world.seen(Some("c"), None, 3), (vec!["dd".into()], None));
    world.trim(LogBounds { clients: 3, ..WIDE });
    assert_eq!(world.seen(None, Some(false), 9).0, ["a", "c"]);
    world.connect(transient("f"));
    assert_eq!(world.seen(None, Some(false), 9).0, ["c"]);
    world.trim(LogBounds { clients: 0, ..WIDE });
    assert_eq!(world.seen(None, None, 9).0, ["f", "dd"]);
}

#[test]
fn a_closed_log_is_hidden_at_once_and_removed_in_steps_beside_a_new_one() {
    let mut world = World::new();
    let old = (0..300)
        .map(|_| world.connect(transient("old")))
        .last()
        .unwrap();
    world.change_log(LogCommand::Close);
    assert_eq!(
        (world.events(), world.seen(None, None, 9).0),
        (Vec::new(), Vec::new())
    );
    let mut reopened = world.clone();
    assert!(reopened.connect(transient("new")).connection > old.connection);
    assert_eq!(reopened.log_end(&old), Reply::Stale);
    assert!(reopened.trim(WIDE) > 2);
    assert_eq!(
        (reopened.events(), reopened.log_rows()),
        (vec!["new connected".into()], 3)
    );
    world.log_end(&old);
    world.trim(WIDE);
    assert!(world.rows.0.keys().eq([&Row::Tenant.key(tenant(1))]));
    check_invariants(&world.rows);
}

#[test]
fn a_cursor_moves_only_from_where_it_is_expected_and_within_its_log() {
    let mut world = World::new();
    let [first, second] =
        ["a", "b"].map(|client| EventCursor::after(world.connect(transient(client)).connection));
    let (reader, none) = (ObjectId::from_bytes([7; 16]), EventCursor::START);
    for (expected, to, position) in [
        (Some(none), first, Some(first)),
        (Some(none), second, Some(first)),
        (None, EventCursor::after(u64::MAX), Some(first)),
        (None, second, Some(second)),
        (Some(second), none, None),
    ] {
        world.change_log(LogCommand::SetCursor {
            reader,
            expected,
            to,
        });
        assert_eq!(
            world
                .log_state()
                .readers
                .get(&reader)
                .map(|cursor| cursor.position),
            position
        );
    }
    for until in [second, first] {
        world.change_log(LogCommand::Published(until));
        assert_eq!(world.log_state().published, second);
    }
}

#[test]
fn a_queue_stores_an_event_once_and_a_backup_has_nothing_of_the_log() {
    let mut world = World::new();
    let live = world.connect(persistent("reader"));
    let (owned, body) = (live.owned.unwrap(), body("event", None));
    let insert = Command::Insert(Insert {
        body: &body,
        bounds: ROOMY,
        origin: Some(Origin {
            client: EVENT_PUBLISHER.as_bytes(),
            incarnation: PUBLISHER_INCARNATION,
            number: live.connection,
            floor: live.connection,
            after: None,
            last: true,
        }),
        targets: vec![target("reader", owned.incarnation, Qos::AtLeastOnce)],
    });
    for outcome in [InsertOutcome::Stored, InsertOutcome::Duplicate] {
        assert_eq!(
            world.apply(tenant(1), &insert),
            Reply::Inserted(vec![outcome])
        );
    }
    world.restore_all();
    assert_eq!((world.log_rows(), world.queue(&owned).len()), (0, 1));
    assert_eq!(
        rows_of(&world, |row| matches!(row, Row::Publisher { .. })),
        0
    );
    check_invariants(&world.rows);
    world.time_ms += 1;
    assert!(world.connect(transient("next")).connection > live.connection + 1);
}

#[derive(Debug, Clone)]
enum Step {
    Connect {
        client: usize,
        is_stored: bool,
        has_will: bool,
    },
    /// Any connection so far logs its end, however late.
    LogEnd(prop::sample::Index),
    /// Any connection so far leaves, whether its end was logged or not.
    Leave(prop::sample::Index),
    Crash,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        3 => (0..2_usize, any::<bool>(), any::<bool>()).prop_map(|(client, is_stored, has_will)| Step::Connect { client, is_stored, has_will }),
        2 => any::<prop::sample::Index>().prop_map(Step::LogEnd),
        2 => any::<prop::sample::Index>().prop_map(Step::Leave),
        1 => Just(Step::Crash),
    ]
}

proptest! {
    #[test]
    fn starts_and_ends_alternate_and_none_is_missing_whatever_is_lost_or_late(
        steps in prop::collection::vec(step(), 1..25),
        is_cluster: bool,
    ) {
        const CLIENTS: [&str; 2] = ["a", "b"];
        let (mut world, mut lives) = (World::new(), Vec::<Live>::new());
        for step in steps.into_iter().chain([Step::Crash]) {
            match step {
                Step::Connect { client, is_stored, has_will } => {
                    let kind = if is_stored { persistent } else { transient };
                    lives.push(world.connect(Attach {
                        will: has_will.then_some(NewWill { delay_seconds: 0, body: b"will" }),
                        owner: is_cluster.then_some(NodeSession { node: NodeId(1), number: 1 }),
                        ..kind(CLIENTS[client])
                    }));
                }
                Step::LogEnd(_) | Step::Leave(_) if lives.is_empty() => {}
                Step::LogEnd(at) => drop(world.log_end(at.get(&lives))),
                Step::Leave(at) => world.release(at.get(&lives), None),
                Step::Crash => world.recover(),
            }
        }
        for client in CLIENTS {
            let events = world.events();
            let of_client = events.iter().filter_map(|event| event.strip_prefix(client));
            let is_start = of_client.filter_map(|what| match what.trim() {
                "connected" => Some(true),
                "left" | "taken_over" | "server_failed" => Some(false),
                _ => None,
            });
            let connections = lives.iter().filter(|live| live.client == client).count();
            prop_assert_eq!(is_start.collect::<Vec<_>>(), [true, false].repeat(connections));
        }
        prop_assert_eq!(world.seen(None, Some(true), 9).0, Vec::<String>::new());
    }
}

#[test]
fn a_conversion_keeps_the_events_the_cursors_and_the_last_seen_times() {
    let mut world = World::new();
    let live = world.connect(transient("c"));
    world.log_end(&live);
    let set = world.change_log(LogCommand::SetCursor {
        reader: ObjectId::from_bytes([1; 16]),
        expected: None,
        to: EventCursor::after(live.connection),
    });
    assert_eq!(set, Reply::Done);
    let log_of = |world: &World, whose: TenantId| {
        let rows = world.rows.0.iter();
        let own = rows.filter(|(key, _)| is_log_key(key) && key.starts_with(whose.as_bytes()));
        Vec::from_iter(own.map(|(key, value)| (key[16..].to_vec(), value.clone())))
    };
    let (converted, spread) = world.divided(tenant(1));
    assert_eq!(log_of(&converted, spread), log_of(&world, tenant(1)));
    for partition in spread.partitions() {
        assert!(
            log::open_head(&converted.rows, partition)
                .unwrap()
                .is_some()
        );
    }
}
