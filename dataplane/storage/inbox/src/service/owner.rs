//! What the owner of a persistent session can do.

use bytes::Bytes;
use tessera_shard::{ReadError, RowError, Rows};
use tessera_store_base::payloads::PayloadRef;
use tessera_tenancy::TenantId;

use super::Inbox;
use crate::attached::SessionRef;
use crate::command::{Command, Fence};
use crate::error::SessionError;
use crate::lookup::Lookup;
use crate::query::{self, FetchBounds};
use crate::queue::Fetched;
use crate::reply::Reply;
use crate::rows::{Mark, Presence};

impl Inbox {
    /// Reads messages from the sequence number `from` on: at most `messages_max`, and at most
    /// `bytes_max` bytes, but at least one message. Start at
    /// [`Attached::cursor`](crate::Attached::cursor), continue at [`Fetched::next`]. It reads on
    /// the caller's thread, a few thousand messages at most.
    ///
    /// `now_ms` is the caller's Unix time in milliseconds. Messages that have expired by then are
    /// skipped.
    ///
    /// [`ReadError::NoReplica`]: the messages are not in this node's memory. Call [`fetch_remote`](Self::fetch_remote).
    pub fn fetch(
        &self,
        session: &SessionRef,
        from: u64,
        messages_max: usize,
        bytes_max: usize,
        now_ms: u64,
    ) -> Result<Fetched, SessionError> {
        let progress = session.progress()?;
        progress.note_taken(from);
        let bounds = FetchBounds {
            messages_max,
            bytes_max,
        };
        let handed_off = progress.handoff().take(from, bounds, now_ms);
        let fetched = if let Some(fetched) = handed_off {
            fetched
        } else {
            let read = |rows: &dyn Rows| fetch_from_rows(rows, session, from, bounds, now_ms);
            let mut fetched = self
                .read(session.partition(), read)?
                .ok_or(SessionError::Stale)?;
            self.complete_last_message(session.partition(), &mut fetched);
            progress.handoff().open_after(&fetched, bounds);
            fetched
        };
        progress.note_sent(fetched.next);
        Ok(fetched)
    }

    /// The same with a query to another node. The owner may be [told](crate::Owner::available) meanwhile of messages that
    /// the result does not have. A large payload is loaded too, so [`Fetched::to_load`] is never set.
    pub async fn fetch_remote(
        &self,
        session: &SessionRef,
        from: u64,
        (messages_max, bytes_max): (usize, usize),
        now_ms: u64,
    ) -> Result<Fetched, SessionError> {
        let (tenant, client) = (session.partition(), session.client.as_bytes());
        let bounds = FetchBounds {
            messages_max,
            bytes_max,
        };
        let lookup = Lookup::Fetch {
            client,
            from,
            bounds,
            now_ms,
        };
        let read = |rows: &dyn Rows| fetch_from_rows(rows, session, from, bounds, now_ms);
        let fetched = self.query(tenant, || lookup.encode(), read).await?;
        let mut fetched = fetched.ok_or(SessionError::Stale)?;
        self.load_last_message(tenant, &mut fetched).await?;
        let progress = session.progress()?;
        progress.handoff().open_after(&fetched, bounds);
        progress.note_sent(fetched.next);
        Ok(fetched)
    }

    /// The owner has taken all messages below this number. A fetch from there says the same.
    pub fn note_taken(&self, session: &SessionRef, below: u64) {
        if let Ok(progress) = session.progress() {
            progress.note_taken(below);
        }
    }

    /// The owner has not sent the fetched messages from this sequence number on. Otherwise the next owner would have to
    /// finish the handshakes of those of QoS 2, even if they are denied or expired by then.
    pub fn note_withheld(&self, session: &SessionRef, from: u64) {
        if let Ok(progress) = session.progress() {
            progress.note_withheld(from);
        }
    }

    /// The same as [`complete_last_message`](Self::complete_last_message), but it loads the payload of the only message.
    pub(super) async fn load_last_message(
        &self,
        tenant: TenantId,
        fetched: &mut Fetched,
    ) -> Result<(), ReadError> {
        // Messages before the large one do not wait for its payload.
        let _loaded = match fetched.to_load.filter(|_| fetched.messages.len() == 1) {
            Some(payload) => self.inner.payloads.load(tenant, payload).await?,
            None => None,
        };
        self.complete_last_message(tenant, fetched);
        fetched.to_load = None;
        Ok(())
    }

    /// Gives a large message its payload if that is in memory, and leaves the message for a later fetch otherwise.
    fn complete_last_message(&self, tenant: TenantId, fetched: &mut Fetched) {
        let (Some(payload), Some(last)) = (fetched.to_load, fetched.messages.last_mut()) else {
            return;
        };
        if let Some(payload) = self.inner.payloads.loaded(tenant, payload) {
            last.message.payload = payload;
            fetched.to_load = None;
        } else {
            (fetched.next, fetched.is_last) = (last.sequence, false);
            fetched.messages.pop();
        }
    }

    /// Reads the payload that [`Fetched::to_load`] names, on another thread. It waits while too many others of the tenant
    /// are in memory. `None`: its message has left the queue meanwhile.
    pub async fn load_payload(
        &self,
        session: &SessionRef,
        payload: PayloadRef,
    ) -> Result<Option<Bytes>, ReadError> {
        self.inner.payloads.load(session.partition(), payload).await
    }

    /// PUBREC arrived for QoS 2 messages, at most [`QOS2_STEPS_MAX`](crate::QOS2_STEPS_MAX). When this returns, PUBREL may be sent.
    pub async fn received(
        &self,
        session: &SessionRef,
        sequences: &[u64],
    ) -> Result<(), SessionError> {
        let (fence, mark) = (self.fence(session)?, Mark::Released);
        let step = |&sequence| Command::Mark {
            fence,
            sequence,
            mark,
        };
        let replies = self.qos2_steps(session, sequences.iter().map(step).collect());
        replies.await?.iter().try_for_each(done)
    }

    /// PUBCOMP arrived for a QoS 2 message while an earlier message is not acknowledged, or the
    /// message expired before it was sent. It is not sent again. If there is no earlier message,
    /// [`acknowledge`](Self::acknowledge) is enough.
    pub async fn completed(&self, session: &SessionRef, sequence: u64) -> Result<(), SessionError> {
        let command = Command::Mark {
            fence: self.fence(session)?,
            sequence,
            mark: Mark::Completed,
        };
        done(&self.command(session, command).await?)
    }

    /// Applies the steps with one command, so either all of them or none. Returns the reply to each.
    pub(super) async fn qos2_steps(
        &self,
        session: &SessionRef,
        steps: Vec<Command<'_>>,
    ) -> Result<Vec<Reply>, SessionError> {
        let count = steps.len();
        let steps = match <[_; 1]>::try_from(steps) {
            Ok([only]) => return Ok(vec![self.command(session, only).await?]),
            Err(steps) => steps,
        };
        let Reply::Each(replies) = self.command(session, Command::Qos2Steps(steps)).await? else {
            return Err(SessionError::UnexpectedReply);
        };
        (replies.len() == count)
            .then_some(replies)
            .ok_or(SessionError::UnexpectedReply)
    }

    pub(super) async fn command(
        &self,
        session: &SessionRef,
        command: Command<'_>,
    ) -> Result<Reply, SessionError> {
        Ok(self.propose(session.partition(), command).await?)
    }

    /// The fence of a session that the caller still owns, as far as this process knows. The shard
    /// checks it again.
    pub(super) fn fence<'a>(&self, session: &'a SessionRef) -> Result<Fence<'a>, SessionError> {
        session.progress().map(|_| Fence::of(session))
    }
}

/// `None`: the caller does not own the session any more.
fn fetch_from_rows(
    rows: &dyn Rows,
    session: &SessionRef,
    from: u64,
    bounds: FetchBounds,
    now_ms: u64,
) -> Result<Option<Fetched>, RowError> {
    let (tenant, client) = (session.partition(), session.client.as_bytes());
    let ours = (session.incarnation.0, session.epoch.0);
    let row = query::session(rows, tenant, client)?;
    let found = row.as_ref().map(|row| (row.incarnation, row.epoch));
    let Some(row) = row.filter(|_| found == Some(ours)) else {
        // This node may not have applied the attach yet. Then it has no messages to show.
        return Ok((found < Some(ours)).then(|| Fetched::nothing(from)));
    };
    if row.presence != Presence::Online {
        return Ok(None);
    }
    query::fetch(rows, tenant, client, &row, from, bounds, now_ms).map(Some)
}

pub(super) fn done(reply: &Reply) -> Result<(), SessionError> {
    if *reply == Reply::Done {
        Ok(())
    } else {
        Err(refusal(reply))
    }
}

/// The error for an answer that is not the expected one.
pub(super) fn refusal(reply: &Reply) -> SessionError {
    match reply {
        Reply::Stale => SessionError::Stale,
        Reply::Unknown => SessionError::Unknown,
        Reply::Malformed
        | Reply::Done
        | Reply::More
        | Reply::Full
        | Reply::Intended(_)
        | Reply::Attach { .. }
        | Reply::Ended
        | Reply::Offline { .. }
        | Reply::Number { .. }
        | Reply::Each(_)
        | Reply::Inserted(_)
        | Reply::Dropped { .. }
        | Reply::Logged { .. }
        | Reply::Transfer(_)
        | Reply::Busy
        | Reply::Erased(_) => SessionError::UnexpectedReply,
    }
}
