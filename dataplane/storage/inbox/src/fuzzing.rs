//! What must hold for every page of sessions in a backup. The fuzz target `backup` runs it.
//!
//! An error of `apply` stops every replica. So no command may fail on rows that have passed the check.

#![allow(clippy::unwrap_used, reason = "a broken invariant must panic")]

use tessera_mqtt::{Message, Qos, TopicName};
use tessera_shard::{ApplyContext, ShardId};
use tessera_store_base::{MemoryRows, OwnedRow, read_page, row_in_page};
use tessera_tenancy::{PrincipalId, TenantId};

use crate::apply::apply_command;
use crate::backup::{BadSessions, SessionsCheck, to_backup};
use crate::batch::Delivery;
use crate::body::encode_body;
use crate::command::{Attach, Command, Fence, Insert, InsertTarget, NewSubscription, TakeShared};
use crate::keys::Row;
use crate::query::{self, FetchBounds};
use crate::queue::{OverflowPolicy, QueueBounds};
use crate::reply::{AttachOutcome, Reply};
use crate::rows::SessionRow;
use crate::session::WillEnd;

const TENANT: TenantId = TenantId::from_bytes([1; 16]);
const PRINCIPAL: PrincipalId = PrincipalId::from_bytes([2; 16]);
const SHARED_FILTER: &[u8] = b"$share/group/t";

/// The input is 32 bits that say which rows are left out, and a page. Returns whether the other rows pass the check as a
/// whole backup.
pub fn check(input: &[u8]) -> bool {
    let Some((left_out, page)) = input.split_first_chunk() else {
        return false;
    };
    let Some(rows) = read_page(page) else {
        assert_eq!(judge([page]), Err(BadSessions::Row));
        return false;
    };
    let is_kept = |at| u32::from_le_bytes(*left_out).unbounded_shr(at) & 1 == 0;
    let rows = rows.into_iter().zip(0..).filter(|(_, at)| is_kept(*at));
    let rows = rows.map(|((rest, value), _)| ([TENANT.as_bytes(), rest].concat(), value.to_vec()));
    let rows: Vec<_> = rows.collect();
    let page = &rows.iter().flat_map(row_in_page).collect::<Vec<u8>>();
    let verdict = judge([page]);
    assert_eq!(
        judge(rows.iter().map(row_in_page)),
        verdict,
        "the division into pages matters"
    );
    verdict.inspect(|()| restore(page, &rows)).is_ok()
}

/// Loads the rows, uses them, and erases them.
fn restore(page: &[u8], rows: &[OwnedRow]) {
    let mut shard = Shard::default();
    assert_eq!(shard.apply(&Command::Load { page }), Reply::Done);
    assert!(shard.rows.0.clone().into_iter().eq(rows.iter().cloned()));
    assert_eq!(shard.apply(&Command::FinishLoad), Reply::Done);
    for (key, value) in rows {
        let Some((_, row)) = Row::parse(key) else {
            continue;
        };
        assert_eq!(row.key(TENANT), *key);
        if let Row::Session { client } = row {
            shard.resume(client, SessionRow::decode(value).unwrap().principal);
        }
    }
    shard.end_sessions();
    while matches!(shard.apply(&Command::Erase), Reply::Erased(step) if step.more) {}
    assert!(shard.rows.0.is_empty());
}

fn judge(pages: impl IntoIterator<Item = impl AsRef<[u8]>>) -> Result<(), BadSessions> {
    let mut check = SessionsCheck::default();
    pages
        .into_iter()
        .try_for_each(|page| check.add(page.as_ref()))?;
    check.finish()
}

/// The rows of one tenant, and the position in the log.
#[derive(Default)]
struct Shard {
    rows: MemoryRows,
    index: u64,
    time_ms: u64,
}

impl Shard {
    fn apply(&mut self, command: &Command<'_>) -> Reply {
        self.index += 1;
        let cx = ApplyContext {
            shard: ShardId::from_u64(1),
            term: 1,
            index: self.index,
            ordinal: 0,
            time_ms: self.time_ms,
        };
        apply_command(&cx, &mut self.rows, TENANT, command)
            .unwrap()
            .0
    }

    fn attach<'a>(
        &mut self,
        client: &'a [u8],
        principal: PrincipalId,
        clean_start: bool,
    ) -> Option<Fence<'a>> {
        let attach = Attach {
            client,
            principal,
            clean_start,
            create: true,
            expiry_seconds: 60,
            arrived_ms: u64::MAX,
            will: None,
            owner: None,
            closed: None,
            latest: None,
            takes_over: true,
        };
        let Reply::Attach {
            outcome: AttachOutcome::Owned {
                incarnation, epoch, ..
            },
            ..
        } = self.apply(&Command::Attach(attach))
        else {
            return None;
        };
        Some(Fence {
            client,
            incarnation,
            epoch,
        })
    }

    fn subscribe(&mut self, fence: Fence<'_>, filter: &[u8]) {
        let subscriptions = vec![NewSubscription {
            filter,
            options: 1,
            subscription_id: 0,
        }];
        self.apply(&Command::Subscribe {
            fence,
            subscriptions,
        });
        self.apply(&Command::Confirm {
            fence,
            filters: vec![filter],
        });
    }

    /// The queue has room for three messages, so that the oldest ones are dropped soon.
    fn insert(&mut self, fence: Fence<'_>) {
        let message = Message::new(TopicName::try_from("t").unwrap(), "payload");
        let delivery = Delivery {
            qos: Qos::ExactlyOnce,
            retain: false,
            subscription_ids: [].into_iter().collect(),
            share: None,
            will: None,
        };
        self.apply(&Command::Insert(Insert {
            body: &encode_body(&message, PRINCIPAL, None),
            bounds: QueueBounds {
                messages_max: 3,
                bytes_max: u64::MAX,
                overflow: OverflowPolicy::DropOldest,
            },
            origin: None,
            targets: vec![InsertTarget {
                client: fence.client,
                incarnation: fence.incarnation,
                delivery,
                sent_below: 0,
            }],
        }));
    }

    fn detach(&mut self, fence: Fence<'_>) {
        self.apply(&Command::Detach {
            fence,
            expiry_seconds: None,
            sent_below: 0,
            will: WillEnd::Dropped,
        });
    }

    /// Does what a device does that comes back to its session.
    fn resume(&mut self, client: &[u8], principal: PrincipalId) {
        let Some(fence) = self.attach(client, principal, false) else {
            return;
        };
        let session = query::session(&self.rows, TENANT, client).unwrap().unwrap();
        let bounds = FetchBounds {
            messages_max: 100,
            bytes_max: usize::MAX,
        };
        // A read may fail: that ends one connection, and no replica.
        drop(query::fetch(
            &self.rows,
            TENANT,
            client,
            &session,
            0,
            bounds,
            self.time_ms,
        ));
        self.subscribe(fence, b"new/#");
        self.apply(&Command::TakeShared(TakeShared {
            fence,
            filter: SHARED_FILTER,
            messages_max: 2,
        }));
        self.apply(&Command::Publishing { fence, id: 9 });
        self.apply(&Command::PublishReleased { fence, id: 1 });
        self.insert(fence);
        self.insert(fence);
        self.apply(&Command::Acknowledge {
            fence,
            below: session.cursor.saturating_add(2),
        });
        self.detach(fence);
    }

    /// Lets the sessions expire, and removes what they leave.
    fn end_sessions(&mut self) {
        self.time_ms += 3_600_000;
        for key in self.keys() {
            if let Some((_, Row::Session { client })) = Row::parse(&key) {
                self.apply(&Command::Expire { client });
            }
        }
        for key in self.keys() {
            if let Some((_, Row::Ended { incarnation })) = Row::parse(&key) {
                self.apply(&Command::RemoveEnded {
                    incarnation,
                    through: Some(&[u8::MAX; 64]),
                });
            }
        }
        self.apply(&Command::RemoveParts);
    }

    fn keys(&self) -> Vec<Vec<u8>> {
        self.rows.0.keys().cloned().collect()
    }

    /// An input with all rows of a backup.
    fn backup(&self) -> Vec<u8> {
        let rows = self
            .rows
            .0
            .iter()
            .filter_map(|(key, value)| to_backup(key, value).unwrap());
        [0; 4]
            .into_iter()
            .chain(rows.flat_map(|row| row_in_page(&row)))
            .collect()
    }
}

/// Inputs that [`check`] accepts: backups of a tenant at several moments.
pub fn seeds() -> Vec<Vec<u8>> {
    let mut shard = Shard::default();
    let first = shard.attach(b"a", PRINCIPAL, false).unwrap();
    shard.insert(first);
    let mut seeds = vec![shard.backup()];
    shard.subscribe(first, b"t/+");
    shard.subscribe(first, SHARED_FILTER);
    shard.apply(&Command::Publishing {
        fence: first,
        id: 1,
    });
    shard.insert(first);
    shard.detach(first);
    seeds.push(shard.backup());
    let second = shard.attach(b"a", PRINCIPAL, true).unwrap();
    shard.insert(second);
    seeds.push(shard.backup());
    seeds
}

#[cfg(test)]
#[path = "../../../../fuzz/seeded.rs"]
mod seeded;

#[test]
fn seeds_and_their_mutants_keep_the_invariants() {
    seeded::run(check, &seeds(), 3_000);
}
