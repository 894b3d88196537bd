//! `apply` and `query` over rows in memory.

mod backlog;
mod backups;
mod discarding;
mod dropping;
mod event_log;
mod http;
mod integrations;
mod lock_out;
mod messages;
mod model;
mod partitions;
mod refusals;
mod refused_publishes;
mod registrations;
mod sessions;
mod shared_commands;
mod shares;
mod wills;

use bytes::Bytes;
use tessera_mqtt::{ClientId, Message, Qos, TopicName};
use tessera_shard::ShardId;
use tessera_store_base::{MemoryRows, OwnerEpoch, SessionIncarnation};
use tessera_tenancy::PrincipalId;

use super::*;
use crate::batch::Delivery;
use crate::body::encode_body;
use crate::command::{Attach, Fence, Insert, InsertTarget, NewSubscription, Origin};
use crate::keys::{Row, SessionPrefix};
use crate::owners::Registered;
use crate::query::{self, FetchBounds};
use crate::queue::{Fetched, InsertOutcome, OverflowPolicy, QueueBound, QueueBounds};
use crate::reply::AttachOutcome;
use crate::rows::SessionRow;
use crate::scan;
use crate::session::{EXPIRY_NEVER, Intent, Ownership, WillEnd};

const OWN: PrincipalId = PrincipalId::from_bytes([0x11; 16]);
const OTHER: PrincipalId = PrincipalId::from_bytes([0x12; 16]);
const ROOMY: QueueBounds = QueueBounds {
    messages_max: u32::MAX,
    bytes_max: u64::MAX,
    overflow: OverflowPolicy::DropOldest,
};

/// Rows, a log index and a time.
#[derive(Debug, Clone)]
struct World {
    rows: MemoryRows,
    index: u64,
    time_ms: u64,
    /// Sessions are stored as an earlier version stored them.
    is_former: bool,
}

/// The fields of a fence, with the client's name.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Owned {
    tenant: TenantId,
    client: String,
    incarnation: u64,
    epoch: u64,
}

impl Owned {
    fn fence(&self) -> Fence<'_> {
        Fence {
            client: self.client.as_bytes(),
            incarnation: self.incarnation,
            epoch: self.epoch,
        }
    }

    fn prefix(&self) -> SessionPrefix<'_> {
        SessionPrefix::Incarnation(self.incarnation)
    }
}

fn check_invariants(rows: &MemoryRows) {
    let tenants = rows.0.keys().filter_map(|key| key.first_chunk().copied());
    for tenant in BTreeSet::from_iter(tenants.map(TenantId::from_bytes)) {
        assert_eq!(invariants::assert_invariants(rows, tenant).unwrap(), 0);
    }
}

fn tenant(byte: u8) -> TenantId {
    TenantId::from_bytes([byte; 16])
}

fn body(payload: &str, expiry_seconds: Option<u32>) -> Vec<u8> {
    let topic = TopicName::try_from("t").unwrap();
    let message = Message {
        expiry_seconds,
        ..Message::new(topic, Bytes::from(payload.to_owned()))
    };
    encode_body(&message, OWN, None)
}

fn target<'a>(client: &'a str, incarnation: u64, qos: Qos) -> InsertTarget<'a> {
    let delivery = Delivery {
        qos,
        retain: false,
        subscription_ids: [].into_iter().collect(),
        share: None,
        will: None,
    };
    InsertTarget {
        client: client.as_bytes(),
        incarnation,
        delivery,
        sent_below: 0,
    }
}

impl World {
    fn new() -> Self {
        Self {
            rows: MemoryRows::default(),
            index: 1,
            time_ms: 1_000,
            is_former: false,
        }
    }

    /// The first session is that of `p`, who publishes at QoS 2.
    fn with_publisher() -> Self {
        let mut world = Self::new();
        let (publisher, _) = world.attach(tenant(1), "p", false);
        assert_eq!(publisher.incarnation, 1);
        world
    }

    /// Applies a command in a new log entry.
    fn apply(&mut self, tenant: TenantId, command: &Command<'_>) -> Reply {
        self.index += 1;
        self.apply_in_same_entry(tenant, command)
    }

    /// Applies another command in the last log entry.
    fn apply_in_same_entry(&mut self, tenant: TenantId, command: &Command<'_>) -> Reply {
        let bytes = command.encode();
        let command = Command::decode(&bytes).unwrap();
        let (reply, _) = apply_command(&self.context(), &mut self.rows, tenant, &command).unwrap();
        Reply::decode(&reply.encode()).unwrap()
    }

    fn context(&self) -> ApplyContext {
        ApplyContext {
            shard: ShardId::from_u64(1),
            term: 1,
            index: self.index,
            ordinal: 0,
            time_ms: self.time_ms,
        }
    }

    fn attach_as(
        &mut self,
        whose: TenantId,
        client: &str,
        principal: PrincipalId,
        clean_start: bool,
        expiry_seconds: u32,
    ) -> AttachOutcome {
        let client = client.as_bytes();
        let attach = Attach {
            client,
            principal,
            clean_start,
            create: true,
            expiry_seconds,
            arrived_ms: u64::MAX,
            will: None,
            owner: None,
            closed: None,
            latest: None,
            takes_over: true,
        };
        let reply = self.apply(whose, &Command::Attach(attach));
        let Reply::Attach { outcome, .. } = reply else {
            panic!("{reply:?}")
        };
        let left = scan::ended_sessions(&self.rows, whose, usize::MAX, usize::MAX).unwrap();
        // An earlier version began no session of a client before it had removed the last one.
        let is_first = left.iter().all(|left| left.name != client);
        let is_new = matches!(outcome, AttachOutcome::Owned { resumed: false, .. });
        if self.is_former && is_new && is_first {
            self.change_session(whose, client, |row| row.keyed_by_incarnation = false);
        }
        outcome
    }

    fn change_session(&mut self, whose: TenantId, client: &[u8], change: impl Fn(&mut SessionRow)) {
        let key = Row::Session { client }.key(whose);
        let mut row = SessionRow::decode(&self.rows.0[&key]).unwrap();
        change(&mut row);
        self.rows.0.insert(key, row.encode());
    }

    /// Removes all that a tenant's ended sessions have left. Returns the filters of their routes.
    fn remove_ended(&mut self, whose: TenantId) -> Vec<String> {
        let mut filters = Vec::new();
        loop {
            let left = scan::ended_sessions(&self.rows, whose, 2, 300).unwrap();
            if left.is_empty() {
                return filters;
            }
            for left in left {
                filters.extend(left.filters().map(|filter| filter.to_string()));
                let command = Command::RemoveEnded {
                    incarnation: left.incarnation.0,
                    through: left.filters.last().map(Vec::as_slice),
                };
                let reply = self.apply(whose, &command);
                assert!(matches!(reply, Reply::Done | Reply::More), "{reply:?}");
            }
        }
    }

    /// Returns the session, and whether it existed before.
    fn attach(&mut self, whose: TenantId, client: &str, clean_start: bool) -> (Owned, bool) {
        let outcome = self.attach_as(whose, client, OWN, clean_start, EXPIRY_NEVER);
        let AttachOutcome::Owned {
            incarnation,
            epoch,
            resumed,
        } = outcome
        else {
            panic!("{outcome:?}")
        };
        let owned = Owned {
            tenant: whose,
            client: client.into(),
            incarnation,
            epoch,
        };
        (owned, resumed)
    }

    fn insert_within(
        &mut self,
        owned: &Owned,
        payload: &str,
        bounds: QueueBounds,
    ) -> InsertOutcome {
        let body = body(payload, None);
        let targets = vec![target(&owned.client, owned.incarnation, Qos::AtLeastOnce)];
        let insert = Insert {
            body: &body,
            bounds,
            origin: None,
            targets,
        };
        let reply = self.apply(owned.tenant, &Command::Insert(insert));
        let Reply::Inserted(outcomes) = reply else {
            panic!("{reply:?}")
        };
        outcomes[0]
    }

    fn insert(&mut self, owned: &Owned, payload: &str) -> InsertOutcome {
        self.insert_within(owned, payload, ROOMY)
    }

    fn fetch_within(&self, owned: &Owned, from: u64, bounds: FetchBounds) -> Fetched {
        let client = owned.client.as_bytes();
        let session = query::session(&self.rows, owned.tenant, client)
            .unwrap()
            .unwrap();
        query::fetch(
            &self.rows,
            owned.tenant,
            client,
            &session,
            from,
            bounds,
            self.time_ms,
        )
        .unwrap()
    }

    fn fetch(&self, owned: &Owned, from: u64) -> Fetched {
        self.fetch_within(
            owned,
            from,
            FetchBounds {
                messages_max: 100,
                bytes_max: usize::MAX,
            },
        )
    }

    /// Sequence numbers and payloads in the queue.
    fn queue(&self, owned: &Owned) -> Vec<(u64, String)> {
        let queued = self.fetch(owned, 0).messages.into_iter();
        queued
            .map(|queued| (queued.sequence, text(&queued.message.payload)))
            .collect()
    }
}

fn text(payload: &Bytes) -> String {
    String::from_utf8(payload.to_vec()).unwrap()
}

fn rows_of(world: &World, is: impl Fn(Row<'_>) -> bool) -> usize {
    world
        .rows
        .0
        .keys()
        .filter(|key| is(Row::parse(key).unwrap().1))
        .count()
}

fn blocks(world: &World) -> usize {
    rows_of(world, |row| matches!(row, Row::Block(_)))
}

fn batches(world: &World) -> usize {
    rows_of(world, |row| matches!(row, Row::Queue { .. }))
}

fn subscribe(world: &mut World, owned: &Owned, filter: &str) -> Reply {
    world.apply(owned.tenant, &subscribe_command(owned.fence(), filter))
}

fn subscribe_command<'a>(fence: Fence<'a>, filter: &'a str) -> Command<'a> {
    let new = NewSubscription {
        filter: filter.as_bytes(),
        options: 1,
        subscription_id: 0,
    };
    Command::Subscribe {
        fence,
        subscriptions: vec![new],
    }
}

fn intended(intent: Intent) -> Reply {
    Reply::Intended(vec![intent])
}
