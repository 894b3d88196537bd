//! What it costs to deliver the start of a long queue must not depend on the rest of it.

use std::cell::Cell;

use tessera_shard::{Rows, RowsMut, Visit};

use super::*;
use crate::batch::Share;
use crate::command::TakeShared;

const BATCHES: usize = 40;
const BATCH_LEN: usize = 10;
const FILTER: &str = "$share/g/t";
/// Numbers of messages, and of the batches that they are in.
const CASES: [(u16, usize); 4] = [(1, 1), (10, 1), (11, 2), (30, 3)];

/// Counts the batches that scans visit.
struct CountedRows {
    rows: MemoryRows,
    batches: Cell<usize>,
}

impl Rows for CountedRows {
    fn covers(&self, key: &[u8]) -> bool {
        self.rows.covers(key)
    }

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, RowError> {
        self.rows.get(key)
    }

    fn scan(&self, from: &[u8], until: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError> {
        self.rows.scan(from, until, &mut |key, value| {
            let is_batch = matches!(Row::parse(key), Some((_, Row::Queue { .. })));
            self.batches.update(|count| count + usize::from(is_batch));
            visit(key, value)
        })
    }

    fn get_local(&self, key: &[u8]) -> Result<Option<Bytes>, RowError> {
        self.rows.get_local(key)
    }

    fn scan_local(&self, from: &[u8], until: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError> {
        self.rows.scan_local(from, until, visit)
    }
}

impl RowsMut for CountedRows {
    fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowError> {
        self.rows.put(key, value)
    }

    fn delete(&mut self, key: &[u8]) -> Result<bool, RowError> {
        self.rows.delete(key)
    }

    fn put_local(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowError> {
        self.rows.put_local(key, value)
    }

    fn delete_local(&mut self, key: &[u8]) -> Result<bool, RowError> {
        self.rows.delete_local(key)
    }
}

impl CountedRows {
    fn of(world: &World) -> Self {
        Self {
            rows: world.rows.clone(),
            batches: Cell::new(0),
        }
    }

    fn session(&self, owned: &Owned) -> SessionRow {
        let session = query::session(self, owned.tenant, owned.client.as_bytes());
        session.unwrap().unwrap()
    }
}

fn fill(world: &mut World, target: &InsertTarget<'_>) {
    let body = body("m", None);
    let insert = Command::Insert(Insert {
        body: &body,
        bounds: ROOMY,
        origin: None,
        targets: vec![target.clone()],
    });
    for _ in 0..BATCHES {
        for _ in 0..BATCH_LEN {
            world.apply_in_same_entry(tenant(1), &insert);
        }
        world.index += 1;
    }
    assert_eq!(batches(world), BATCHES);
}

fn session_with_backlog() -> (World, Owned) {
    let mut world = World::new();
    let (owned, _) = world.attach(tenant(1), "c", false);
    fill(
        &mut world,
        &target("c", owned.incarnation, Qos::AtLeastOnce),
    );
    (world, owned)
}

#[test]
fn a_fetch_reads_only_the_batches_of_its_messages() {
    let (world, owned) = session_with_backlog();
    for (messages, batches) in CASES {
        let rows = CountedRows::of(&world);
        let bounds = FetchBounds {
            messages_max: messages.into(),
            bytes_max: usize::MAX,
        };
        let session = rows.session(&owned);
        let fetched = query::fetch(&rows, owned.tenant, b"c", &session, 0, bounds, 0).unwrap();
        assert_eq!(fetched.messages.len(), usize::from(messages));
        assert_eq!(rows.batches.get(), batches, "{messages} messages");
    }
}

#[test]
fn an_acknowledgement_reads_only_the_batches_of_its_messages() {
    let (world, owned) = session_with_backlog();
    for (messages, batches) in CASES {
        let mut rows = CountedRows::of(&world);
        let (fence, below) = (
            owned.fence(),
            rows.session(&owned).cursor + u64::from(messages),
        );
        let acknowledge = Command::Acknowledge { fence, below };
        let (reply, _) =
            apply_command(&world.context(), &mut rows, owned.tenant, &acknowledge).unwrap();
        assert_eq!((reply, rows.session(&owned).cursor), (Reply::Done, below));
        assert_eq!(rows.batches.get(), batches, "{messages} messages");
    }
}

#[test]
fn a_member_reads_only_the_batches_that_it_takes_from_a_shared_queue() {
    let mut world = World::new();
    let (member, _) = world.attach(tenant(1), "member", false);
    subscribe(&mut world, &member, FILTER);
    let mut absent = target("absent", u64::MAX, Qos::AtLeastOnce);
    absent.delivery.share = Some(Share {
        filter: FILTER.into(),
        qos: Qos::AtLeastOnce,
        retain: false,
    });
    fill(&mut world, &absent);
    for (messages, batches) in CASES {
        let mut rows = CountedRows::of(&world);
        let take = Command::TakeShared(TakeShared {
            fence: member.fence(),
            filter: FILTER.as_bytes(),
            messages_max: messages,
        });
        apply_command(&world.context(), &mut rows, member.tenant, &take).unwrap();
        assert_eq!(rows.session(&member).queue_messages(), u64::from(messages));
        assert_eq!(rows.batches.get(), batches, "{messages} messages");
    }
}
