//! Stores that clients have received their messages: at once, or a little later together with many others.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use parking_lot::Mutex;
use tessera_shard::{Proposal, ProposeError};
use tessera_tenancy::{ClusterLevel, TenantId};
use tokio::time::{Instant, sleep_until};

use super::owner::done;
use super::{Inbox, Inner};
use crate::attached::SessionRef;
use crate::bounds::ACKNOWLEDGED_SESSIONS_MAX;
use crate::command::{Acknowledged, Command, Fence, IntegrationCommand};
use crate::error::SessionError;
use crate::progress::{AckCommit, AckTask, OwnerProgress};
use crate::reply::Reply;
use crate::settlement::Settlement;

/// Delayed acknowledgements are stored this often.
const INTERVAL_MS: u32 = 100;
/// So many of one tenant are submitted at a time, because its messages wait behind them.
const SUBMITTED_MAX: usize = 1_024;

/// The sessions with delayed acknowledgements. Each is listed once.
#[derive(Debug)]
pub(super) struct DelayedAcks {
    /// A task runs for each of these tenants or partitions, so that a slow shard delays no others.
    by_tenant: Mutex<BTreeMap<TenantId, Vec<SessionRef>>>,
    /// Intervals count from here for all tenants, so that they share a commit.
    started: Instant,
}

/// A session, and the sequence number below which it has acknowledged its messages.
type Due = (SessionRef, u64);

impl DelayedAcks {
    pub(super) fn new() -> Self {
        Self {
            by_tenant: Mutex::default(),
            started: Instant::now(),
        }
    }

    /// Returns whether a task has to be started for the tenant.
    fn add(&self, session: SessionRef) -> bool {
        let mut by_tenant = self.by_tenant.lock();
        let entry = by_tenant.entry(session.partition());
        let is_new = matches!(entry, Entry::Vacant(_));
        entry.or_default().push(session);
        is_new
    }

    fn take(&self, tenant: TenantId) -> Vec<Due> {
        let listed = self.by_tenant.lock().get_mut(&tenant).map(std::mem::take);
        let due = |session: SessionRef| {
            let below = session.progress.as_ref()?.take_delayed_ack()?;
            Some((session, below))
        };
        listed.into_iter().flatten().filter_map(due).collect()
    }

    /// The end of the current interval. `None`: the tenant has nothing to store, and its task must end.
    fn next_due(&self, tenant: TenantId) -> Option<Instant> {
        let mut by_tenant = self.by_tenant.lock();
        if by_tenant.get(&tenant)?.is_empty() {
            by_tenant.remove(&tenant);
            return None;
        }
        let elapsed_ms = u64::try_from(self.started.elapsed().as_millis()).ok()?;
        let due_ms = (elapsed_ms + 1).next_multiple_of(INTERVAL_MS.into());
        Some(self.started + Duration::from_millis(due_ms))
    }
}

impl Inbox {
    /// All messages with smaller sequence numbers are acknowledged, and leave the queue.
    /// Idempotent. While one call is being committed, other calls wait, and are then committed
    /// together.
    pub async fn acknowledge(&self, session: &SessionRef, below: u64) -> Result<(), SessionError> {
        let progress = session.progress()?;
        loop {
            let commit_ended = progress.commit_ended();
            match progress.request_ack(below) {
                AckTask::Done => return Ok(()),
                // The commit may fail. Then one of the waiting callers tries.
                AckTask::Wait => commit_ended.await,
                AckTask::Commit(commit) => return self.commit_acks(session, commit).await,
            }
        }
    }

    /// The same within a tenth of a second, or before another connection on this node takes the session over. If the
    /// process ends before, the messages are delivered again.
    ///
    /// `false`: some of the messages are [urgent](Self::note_urgent), or the caller is not the owner. It has to call
    /// [`acknowledge`](Self::acknowledge).
    #[must_use]
    pub fn acknowledge_later(&self, session: &SessionRef, below: u64) -> bool {
        let progress = session.progress().ok();
        let progress = progress.filter(|progress| !progress.has_urgent_acks());
        progress
            .map(|progress| self.delay_ack(session, progress, below))
            .is_some()
    }

    /// The acknowledgements of the messages below this number must not be delayed. The owner has to say so after a fetch,
    /// unless it sends each message of its span at QoS 1, and the queue is
    /// [far from its limits](crate::QueueUse::is_far_below).
    pub fn note_urgent(&self, session: &SessionRef, below: u64) {
        if let Ok(progress) = session.progress() {
            progress.note_urgent(below);
        }
    }

    /// The owner will [`acknowledge`](Self::acknowledge) these messages when its last call has returned. If another connection
    /// on this node takes the session over before that, they are stored first.
    pub fn note_unstored_ack(&self, session: &SessionRef, below: u64) {
        if let Ok(progress) = session.progress() {
            progress.note_requested(below);
        }
    }

    fn delay_ack(&self, session: &SessionRef, progress: &OwnerProgress, below: u64) {
        if !progress.delay_ack(below) {
            return;
        }
        if self.inner.delayed_acks.add(session.clone()) {
            let inbox = WeakInbox(Arc::downgrade(&self.inner));
            tokio::spawn(store_delayed(inbox, session.partition()));
        }
    }

    /// Whether the shard may not know everything that this owner has acknowledged.
    pub fn has_unstored_acks(&self, session: &SessionRef) -> bool {
        let progress = session.progress();
        progress.is_ok_and(|progress| progress.unstored_ack().is_some())
    }

    /// Submits what the client's present owner has acknowledged, so that the shard has it before the next attach.
    pub(super) fn submit_unstored_acks(&self, tenant: TenantId, client: &[u8]) {
        let unstored = self.inner.owners.with(tenant, client, |registered| {
            let progress = registered.progress.as_ref()?;
            let below = progress.unstored_ack()?;
            Some((registered.ownership, below, progress.settle(below)))
        });
        if let Some((ownership, below, settlement)) = unstored.flatten() {
            let fence = Fence {
                client,
                incarnation: ownership.incarnation.0,
                epoch: ownership.epoch.0,
            };
            drop(self.submit(
                tenant.partition_of(client),
                &self.ack_command(fence, below, settlement),
            ));
        }
    }

    /// Commits acknowledgements for all callers that wait.
    async fn commit_acks(
        &self,
        session: &SessionRef,
        commit: AckCommit<'_>,
    ) -> Result<(), SessionError> {
        let below = commit.below;
        let settlement = session
            .progress
            .as_ref()
            .and_then(|progress| progress.settle(below));
        loop {
            let command = self.ack_command(Fence::of(session), below, settlement);
            let reply = self.command(session, command).await?;
            if reply != Reply::More {
                done(&reply)?;
                commit.finish();
                return Ok(());
            }
        }
    }

    /// Submits the acknowledgements of sessions that share a command.
    fn submit_acks(&self, tenant: TenantId, due: &[Due]) -> Proposal {
        let all = due.iter().map(|(session, below)| Acknowledged {
            fence: Fence::of(session),
            below: *below,
        });
        let all: Vec<_> = all.collect();
        let command = match all[..] {
            [Acknowledged { fence, below }] => self.ack_command(fence, below, None),
            _ => Command::AcknowledgeAll(all),
        };
        self.submit(tenant, &command)
    }

    fn ack_command<'a>(
        &self,
        fence: Fence<'a>,
        below: u64,
        settlement: Option<Settlement>,
    ) -> Command<'a> {
        match settlement {
            Some(mut settlement) => {
                let level = self.inner.store.level();
                settlement.is_counted = level.allows(ClusterLevel::KEEPS_ACKNOWLEDGED);
                Command::Integration(IntegrationCommand::Settle(fence, settlement))
            }
            None => Command::AcknowledgeKeepingMarks(Acknowledged { fence, below }),
        }
    }
}

/// Stores the delayed acknowledgements of a tenant in each interval, until there are none. It does not keep the store open.
async fn store_delayed(inbox: WeakInbox, tenant: TenantId) -> Option<()> {
    loop {
        let due_at = inbox.upgrade()?.inner.delayed_acks.next_due(tenant)?;
        sleep_until(due_at).await;
        let due = inbox.upgrade()?.inner.delayed_acks.take(tenant);
        for some in due.chunks(SUBMITTED_MAX) {
            let commands = some
                .chunks(ACKNOWLEDGED_SESSIONS_MAX)
                .map(|due| store(&inbox, tenant, due));
            join_all(commands).await;
        }
    }
}

/// Stores the acknowledgements that share a command. After an error they are delayed again.
async fn store(inbox: &WeakInbox, tenant: TenantId, due: &[Due]) -> Option<()> {
    let answer = loop {
        let proposal = inbox.upgrade()?.submit_acks(tenant, due);
        let answer = proposal.await.map(|answer| Reply::decode(&answer));
        if answer != Ok(Some(Reply::More)) {
            break answer;
        }
    };
    for (session, below) in due {
        match answer {
            Ok(Some(Reply::Done)) => session.progress.as_ref()?.note_ack_stored(*below),
            // The session has another owner, or the store has ended.
            Ok(_) | Err(ProposeError::Closed | ProposeError::Fenced) => {}
            Err(_) => {
                if let Ok(progress) = session.progress() {
                    inbox.upgrade()?.delay_ack(session, progress, *below);
                }
            }
        }
    }
    Some(())
}

struct WeakInbox(Weak<Inner>);

impl WeakInbox {
    fn upgrade(&self) -> Option<Inbox> {
        self.0.upgrade().map(|inner| Inbox { inner })
    }
}
