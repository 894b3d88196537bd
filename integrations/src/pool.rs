//! Lets the consumers of many tenants share a few connections to one target.
//!
//! A consumer keeps its own backlog, order and rule. It hands the pool one `part` at a time, and waits for the reply. The
//! `schedule` joins waiting parts into writes, and the `writer` runs those. A consumer's `standing` says with whom it may write.
//!
//! **A consumer's rule never sees the failure of a shared write.** So it convicts no message because of a neighbour. The
//! status may show such a failure, but without the target's response, which could quote a neighbour's payload.

mod part;
mod schedule;
mod standing;
mod writer;

use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use sha2::{Digest as _, Sha256};
use tessera_api_types::worker::Assignment;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout};

use self::part::{Kind, Part};
use self::standing::Standing;
use self::writer::Writer;
use crate::failure::Failure;
use crate::record::Record;
use crate::targets::{Sent, Target, Targets};

/// Parts on their way to a pool's writer. Each consumer has at most one.
const CHANNEL_PARTS: usize = 256;
/// How long a part waits after a shared write has failed, before its consumer counts as failing.
const SETBACK_SHOWN_AFTER: Duration = Duration::from_secs(2);
/// The same without any failure. It is longer than the timeout of a write, whose error says more.
const WAIT_SHOWN_AFTER: Duration = Duration::from_secs(45);
/// The fewest messages that a consumer offers, however small its last share was.
const OFFER_MIN: usize = 16;

/// The pools of a worker, by a digest of all that their consumers have in common.
#[derive(Debug, Default)]
pub(crate) struct Pools(HashMap<[u8; 32], Weak<Pool>>);

/// Its writer ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Pool {
    parts: mpsc::Sender<Box<Part>>,
    batch_messages_max: usize,
}

impl Pools {
    /// The pool of a consumer that can share its connections.
    ///
    /// The pool keeps the CA certificates, and the assignment loses them: a bundle in each of 10,000 would be gigabytes.
    pub(crate) fn join(
        &mut self,
        assignment: &mut Assignment,
        targets: &Targets,
    ) -> Option<Arc<Pool>> {
        let known = self.0.entry(key_of(assignment)?).or_default();
        let pool = known.upgrade().unwrap_or_else(|| {
            let pool = Arc::new(Pool::start(assignment.clone(), targets.clone()));
            *known = Arc::downgrade(&pool);
            pool
        });
        if let Some(database) = &mut assignment.target.postgresql {
            database.ca_certificate = None;
        }
        if let Some(kafka) = &mut assignment.target.kafka {
            kafka.ca_certificate = None;
        }
        Some(pool)
    }

    pub(crate) fn forget_unused(&mut self) {
        self.0.retain(|_, pool| pool.strong_count() > 0);
    }
}

/// Bridges have client identifiers of their own, several consumers are meant to write in parallel, and the receiver of a
/// handmade HTTP integration expects one tenant in a request. Tables of one database share connections, but no write.
fn key_of(assignment: &Assignment) -> Option<[u8; 32]> {
    let (sharing, mut target) = (assignment.sharing?, assignment.target.clone());
    let is_shared_http = target.http.is_some() && sharing.is_copy;
    let can_share = is_shared_http || target.postgresql.is_some() || target.kafka.is_some();
    if !can_share || assignment.consumers > 1 {
        return None;
    }
    if let Some(database) = &mut target.postgresql {
        database.table = None;
    }
    let requests = is_shared_http.then_some((&assignment.name, &assignment.signing_secret));
    let json = serde_json::to_vec(&(sharing, target, requests)).ok()?;
    Some(Sha256::digest(json).into())
}

impl Pool {
    fn start(assignment: Assignment, targets: Targets) -> Self {
        let (parts, arriving) = mpsc::channel(CHANNEL_PARTS);
        let bounds = Target::new(&assignment, &targets).bounds();
        tokio::spawn(Box::pin(
            Writer::new(assignment, targets, bounds).run(arriving),
        ));
        Self {
            parts,
            batch_messages_max: bounds.messages,
        }
    }
}

/// One consumer's use of a pool.
#[derive(Debug)]
pub(crate) struct Member {
    pool: Arc<Pool>,
    assignment: Arc<Assignment>,
    standing: Standing,
    /// Copying a whole window for a share of a few messages would waste most of a busy worker's time.
    offer_max: usize,
    notice: Option<String>,
}

/// Is called while a part waits for so long that its consumer must not look healthy.
pub(crate) type OnDelay<'a> = &'a (dyn Fn(&Failure) + Sync);

impl Member {
    pub(crate) const fn new(pool: Arc<Pool>, assignment: Arc<Assignment>) -> Self {
        Self {
            pool,
            assignment,
            standing: Standing::Good,
            offer_max: usize::MAX,
            notice: None,
        }
    }

    pub(crate) fn batch_messages_max(&self) -> usize {
        self.pool.batch_messages_max
    }

    pub(crate) fn notice(&self) -> Option<String> {
        self.notice.clone()
    }

    /// Writes the first of these records, as many as its share is.
    pub(crate) async fn write(&mut self, records: &[&Record], on_delay: OnDelay<'_>) -> Sent {
        let kind = self.standing.kind(Instant::now().into_std());
        let records: Vec<Record> = records
            .iter()
            .take(self.offer_max)
            .copied()
            .cloned()
            .collect();
        let offered = records.len();
        let sent = self.submit(kind, records, on_delay).await;
        self.offer_max = match sent.taken.len() {
            share if share < offered => (2 * share).max(OFFER_MIN),
            _ => self.offer_max.saturating_mul(2),
        };
        sent
    }

    pub(crate) async fn probe(
        &mut self,
        accepted: Option<&Record>,
        on_delay: OnDelay<'_>,
    ) -> Result<(), Failure> {
        let records = accepted.into_iter().cloned().collect();
        let sent = self.submit(Kind::Probe, records, on_delay).await;
        sent.failure.map_or(Ok(()), Err)
    }

    async fn submit(&mut self, kind: Kind, records: Vec<Record>, on_delay: OnDelay<'_>) -> Sent {
        let (part, mut pending) = Part::new(kind, records, Arc::clone(&self.assignment));
        // If the writer is gone, the part is dropped, and the wait below ends at once.
        drop(self.pool.parts.send(Box::new(part)).await);
        let began = Instant::now();
        let reply = loop {
            match timeout(SETBACK_SHOWN_AFTER, &mut pending.reply).await {
                Ok(Ok(reply)) => break reply,
                Ok(Err(_dropped)) => return Sent::nothing(Failure::unreached(CRASHED)),
                Err(_elapsed) => match pending.setback.get() {
                    Some(summary) => on_delay(&Failure::unreached(summary)),
                    None if began.elapsed() >= WAIT_SHOWN_AFTER => {
                        on_delay(&Failure::unreached(TOO_SLOW));
                    }
                    None => {}
                },
            }
        };
        self.notice = reply.notice;
        self.standing = self.standing.after(reply.blame, Instant::now().into_std());
        reply.sent
    }
}

const CRASHED: &str = "the connection to the target has failed inside the worker";
const TOO_SLOW: &str =
    "the target is too slow for all the integrations that share the connections to it";

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use tessera_api_types::worker::Sharing;
    use tessera_tenancy::{OrganizationId, TenantId};

    use super::*;
    use crate::targets::fixtures::assignment;

    fn key(target: &Value, change: impl FnOnce(&mut Assignment)) -> Option<[u8; 32]> {
        let mut assignment = assignment(target);
        assignment.sharing = Some(sharing(1, false));
        change(&mut assignment);
        key_of(&assignment)
    }

    fn sharing(organization: u8, is_copy: bool) -> Sharing {
        Sharing {
            organization: Some(OrganizationId::from_bytes([organization; 16])),
            is_copy,
        }
    }

    #[test]
    fn only_one_organizations_consumers_with_the_same_login_share_a_database() {
        let database = |table: &str, password: &str| json!({"postgresql": {"host": "db", "database": "iot", "username": "ada", "password": password, "table": table}});
        let target = database("a", "1");
        let first = key(&target, |_| ()).unwrap();
        let other_tenant = |one: &mut Assignment| one.tenant = TenantId::from_bytes([9; 16]);
        assert_eq!(key(&database("b", "1"), other_tenant), Some(first));
        assert_ne!(key(&database("a", "2"), |_| ()), Some(first));
        let other_organization = |one: &mut Assignment| one.sharing = Some(sharing(2, false));
        assert_ne!(key(&target, other_organization), Some(first));
        assert_eq!(key(&target, |one| one.sharing = None), None);
        assert_eq!(key(&target, |one| one.consumers = 2), None);
    }

    #[test]
    fn only_copies_with_the_same_signing_secret_share_requests() {
        let target = json!({"http": {"url": "https://example.com"}});
        assert_eq!(key(&target, |_| ()), None);
        let copy = |one: &mut Assignment| one.sharing = Some(sharing(1, true));
        let unsigned = key(&target, |one| {
            copy(one);
            one.signing_secret = None;
        });
        assert_ne!(key(&target, copy).unwrap(), unsigned.unwrap());
        assert_eq!(key(&json!({"mqtt": {"url": "mqtt://a"}}), copy), None);
    }
}
