//! The event log: adding to it, reading it, and the cursors of its readers.

use std::ops::ControlFlow;

use tessera_shard::{Proposal, ReadError, Rows, StepBudget};
use tessera_tenancy::{EventCursor, ObjectId, TenantId};

use super::owner::done;
use super::{Inbox, key_of};
use crate::attached::SessionRef;
use crate::bounds::IMPORTED_EVENTS_MAX;
use crate::command::{Command, LogCommand};
use crate::error::SessionError;
use crate::event_log::query::{self, EventWalk, SeenWalk};
use crate::event_log::{
    ConnectionEnd, EventSearch, FoundEvents, LogBounds, LogState, LoggedConnection, LoggedEvent,
    Note, SeenClient, SeenPage,
};
use crate::owners::SessionKey;
use crate::reply::Reply;

/// The end of a connection on its way into the log. Give it to [`EventLogs::finish_disconnect`].
#[derive(Debug)]
#[must_use]
pub struct PendingDisconnect {
    key: SessionKey,
    proposal: Proposal,
}

/// The event logs of tenants. See [`Inbox::event_log`].
#[derive(Debug, Clone, Copy)]
pub struct EventLogs<'a> {
    pub(super) inbox: &'a Inbox,
}

impl EventLogs<'_> {
    /// Logs the end of a connection. Call it before the client's next connection may go on: whichever command comes
    /// first decides the cause.
    pub fn submit_disconnect(
        self,
        session: &SessionRef,
        connection: LoggedConnection,
        end: ConnectionEnd,
    ) -> PendingDisconnect {
        let command = LogCommand::Disconnect {
            client: session.client.as_bytes(),
            connection: connection.0.get(),
            end,
        };
        PendingDisconnect {
            key: key_of(session),
            proposal: self.submit(session.partition(), command),
        }
    }

    /// Waits for the command. Call it after [`detach`](crate::Inbox::detach).
    pub async fn finish_disconnect(self, PendingDisconnect { key, proposal }: PendingDisconnect) {
        // In a cluster the removal of the registration logs an end that is missing. A single node has no such command.
        if reply_to(proposal).await != Ok(Reply::Done) && self.inbox.inner.nodes.is_none() {
            self.inbox.inner.unreported.note_abandoned(key, None);
        }
    }

    /// Adds an event that is about no client. The tenant's log begins with `bounds`, if it has none.
    pub async fn add_note(
        self,
        tenant: TenantId,
        bounds: LogBounds,
        note: Note,
    ) -> Result<(), SessionError> {
        self.change(tenant, LogCommand::Note(bounds, note)).await
    }

    /// Searches the log for the events that `pick` takes. It sees all that was committed before the call, and reads in
    /// steps, on another thread.
    pub async fn search<T: Send + 'static>(
        self,
        tenant: TenantId,
        search: EventSearch,
        pick: impl Fn(LoggedEvent) -> Option<T> + Send + 'static,
    ) -> Result<FoundEvents<T>, ReadError> {
        let store = &self.inbox.inner.store;
        store.until_replica_is_current(tenant).await?;
        let mut walk = EventWalk::new(tenant, search, pick);
        let step = move |rows: &dyn Rows, budget: &mut StepBudget| walk.step(rows, budget);
        store.walk(tenant, step).await
    }

    /// The next events after a reader's cursor, as far as this node has applied the log: at most `max`.
    pub fn next_events(
        self,
        tenant: TenantId,
        after: EventCursor,
        max: u32,
    ) -> Result<FoundEvents<LoggedEvent>, ReadError> {
        let search = EventSearch {
            from: Some(after),
            newest_first: false,
            limit: usize::try_from(max).unwrap_or(usize::MAX),
        };
        let mut walk = EventWalk::new(tenant, search, Some);
        self.inbox.inner.store.read_replica(tenant, |rows| {
            loop {
                if let ControlFlow::Break(found) = walk.step(rows, &mut StepBudget::of_rows(max))? {
                    return Ok(found);
                }
            }
        })
    }

    /// The position before the first event of a time of the stores, or of a later one. `None`: such an event may have
    /// left the log.
    pub async fn cursor_at(
        self,
        tenant: TenantId,
        at_ms: u64,
    ) -> Result<Option<EventCursor>, ReadError> {
        let store = &self.inbox.inner.store;
        store.until_replica_is_current(tenant).await?;
        store.read_replica(tenant, |rows| query::cursor_at(rows, tenant, at_ms))
    }

    /// When a client was last seen. It sees all that was committed before the call.
    pub async fn last_seen(
        self,
        tenant: TenantId,
        client: &[u8],
    ) -> Result<Option<SeenClient>, ReadError> {
        let store = &self.inbox.inner.store;
        store.until_replica_is_current(tenant).await?;
        store.read_replica(tenant, |rows| query::last_seen(rows, tenant, client))
    }

    /// The same for the clients after one, or only for those that are online or not. It reads in steps, on another thread.
    pub async fn last_seen_page(
        self,
        tenant: TenantId,
        after: Option<String>,
        online: Option<bool>,
        limit: usize,
    ) -> Result<SeenPage, ReadError> {
        let store = &self.inbox.inner.store;
        store.until_replica_is_current(tenant).await?;
        let mut walk = SeenWalk::new(tenant, after, online, limit);
        let step = move |rows: &dyn Rows, budget: &mut StepBudget| walk.step(rows, budget);
        store.walk(tenant, step).await
    }

    /// The tenant's log, as far as this node has applied the commands.
    pub fn state(self, tenant: TenantId) -> Result<Option<LogState>, ReadError> {
        let store = &self.inbox.inner.store;
        store.read_replica(tenant, |rows| query::state(rows, tenant))
    }

    /// The same with all that was committed before the call.
    pub async fn current_state(self, tenant: TenantId) -> Result<Option<LogState>, ReadError> {
        let store = &self.inbox.inner.store;
        store.until_replica_is_current(tenant).await?;
        self.state(tenant)
    }

    /// Whether the tenant's log is open, as far as this node has applied the commands.
    pub fn is_open(self, tenant: TenantId) -> bool {
        let store = &self.inbox.inner.store;
        let head = store.read_replica(tenant, |rows| query::open_head(rows, tenant));
        head.is_ok_and(|head| head.is_some())
    }

    /// The same for the log that gets the events of a session. `None`: only a query could tell.
    pub fn is_open_for(self, session: &SessionRef) -> Option<bool> {
        (!self.inbox.is_remote()).then(|| self.is_open(session.partition()))
    }

    /// The events up to here have reached the subscribers of their topics.
    pub async fn note_published(
        self,
        tenant: TenantId,
        until: EventCursor,
    ) -> Result<(), SessionError> {
        self.change(tenant, LogCommand::Published(until)).await
    }

    /// Moves the next events after `published` from the log of a partition to that of its tenant, which begins with `bounds` if
    /// there is none. Only on a node with a replica of the partition.
    pub async fn forward(
        self,
        partition: TenantId,
        published: EventCursor,
        bounds: LogBounds,
    ) -> Result<(), SessionError> {
        let found = self.next_events(
            partition,
            published,
            u32::try_from(IMPORTED_EVENTS_MAX).unwrap_or(u32::MAX),
        )?;
        let Some(from) = partition.partition().filter(|_| found.next != published) else {
            return Ok(());
        };
        let import = LogCommand::Import(bounds, from, found.events);
        self.change(partition.whole(), import).await?;
        self.note_published(partition, found.next).await
    }

    /// Sets the cursor of a reader. [`EventCursor::START`] stands for a reader without one, so it adds and removes
    /// readers too. [`SessionError::Stale`]: the cursor is not as `expected`, or `to` belongs to another log.
    pub async fn set_cursor(
        self,
        tenant: TenantId,
        reader: ObjectId,
        expected: Option<EventCursor>,
        to: EventCursor,
    ) -> Result<(), SessionError> {
        let command = LogCommand::SetCursor {
            reader,
            expected,
            to,
        };
        self.change(tenant, command).await
    }

    /// Sets the bounds of the log, and removes some rows. Call it again while [`LogState::trim_due_ms`] has come.
    pub async fn trim(self, tenant: TenantId, bounds: LogBounds) -> Result<(), SessionError> {
        self.change(tenant, LogCommand::Trim(bounds)).await
    }

    /// Closes the log. [`trim`](Self::trim) then removes its rows. The command is submitted by the call, so the
    /// future may be dropped.
    pub fn close(self, tenant: TenantId) -> impl Future<Output = Result<(), SessionError>> + use<> {
        if !tenant.is_partition() {
            // A partition whose command is lost closes its log when nobody has used it for a while.
            for partition in tenant.with_partitions().skip(1) {
                drop(self.submit(partition, LogCommand::Close));
            }
        }
        let proposal = self.submit(tenant, LogCommand::Close);
        async move { done(&reply_to(proposal).await?) }
    }

    /// Notes when to look at a tenant's log again. A commit that changes a log makes it due at once.
    pub fn note_due(self, tenant: TenantId, due_ms: u64) {
        self.inbox.inner.logs_due.note(tenant, due_ms);
    }

    /// Takes the tenants whose logs are due by `now_ms`, the oldest time first.
    pub fn take_due(self, now_ms: u64) -> Vec<TenantId> {
        self.inbox.inner.logs_due.take(now_ms)
    }

    /// When the first log is due.
    pub fn next_due(self) -> Option<u64> {
        self.inbox.inner.logs_due.first()
    }

    /// Waits until [`next_due`](Self::next_due) is earlier than before. For one waiter. Cancel safe.
    pub async fn next_due_changed(self) {
        self.inbox.inner.logs_due.first_changed().await;
    }

    async fn change(self, tenant: TenantId, command: LogCommand<'_>) -> Result<(), SessionError> {
        done(&reply_to(self.submit(tenant, command)).await?)
    }

    fn submit(self, tenant: TenantId, command: LogCommand<'_>) -> Proposal {
        self.inbox.submit(tenant, &Command::Log(Box::new(command)))
    }
}

async fn reply_to(proposal: Proposal) -> Result<Reply, SessionError> {
    Ok(Reply::decode(&proposal.await?).unwrap_or(Reply::Malformed))
}
