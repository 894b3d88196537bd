//! Connections leave their sessions.

use tessera_mqtt::ClientId;
use tessera_tenancy::TenantId;

use super::abandoned::{Abandoned, Detaching};
use super::owner::done;
use super::{Inbox, key_of};
use crate::attached::SessionRef;
use crate::command::{Command, Fence};
use crate::error::SessionError;
use crate::owners::SessionKey;
use crate::registration::Registration;
use crate::reply::Reply;
use crate::session::{Ownership, SessionKind, WillEnd};
use crate::session_end::SessionEnd;

impl Inbox {
    /// Ends the ownership of a session. `expiry_seconds` replaces its expiry: DISCONNECT may have
    /// one. A session without expiry ends now; then the result says why. `will` says what happens to
    /// the will. For a former owner the result is `Stale`, and nothing changes.
    ///
    /// Among several nodes the owner must be [flushed](crate::Owner::flushed): from now on the client
    /// can attach anywhere without a question to this node.
    pub async fn detach(
        &self,
        session: &SessionRef,
        expiry_seconds: Option<u32>,
        will: WillEnd,
    ) -> Result<Option<SessionEnd>, SessionError> {
        let key = key_of(session);
        let ownership = Ownership {
            incarnation: session.incarnation,
            epoch: session.epoch,
        };
        let (tenant, client) = (session.tenant, session.client.as_bytes());
        let progress = self
            .inner
            .owners
            .with(tenant, client, |found| found.progress.clone())
            .flatten();
        // It outlives `abandoned`, so that the end is known without a gap.
        let _detaching = self.note_detaching(session, will);
        if !self.inner.owners.remove(&key, ownership) {
            return Err(SessionError::Stale);
        }
        let is_unknown = session.will.is_none() && session.registration.is_none();
        if session.kind == SessionKind::Transient && is_unknown {
            return Ok(None);
        }
        let mut abandoned = Abandoned {
            inbox: self,
            key: Some(key),
            will: Some(will),
            has_lock: false,
        };
        if session.kind == SessionKind::Transient {
            self.end_will(session, will).await?;
            self.unregister(session).await?;
            abandoned.key = None;
            return Ok(None);
        }
        let sent_below = progress.map_or(0, |progress| progress.sent_below());
        let command = Command::Detach {
            fence: Fence::of(session),
            expiry_seconds,
            sent_below,
            will,
        };
        let mut reply = self.propose(session.partition(), command).await?;
        abandoned.key = None;
        if reply == Reply::Stale {
            self.note_superseded(session);
            // Other nodes thought that this node had failed, and that the client might come back.
            self.end_will(session, will).await?;
        }
        let mut end = SessionEnd::Disconnected;
        while reply == (Reply::Offline { done: false }) {
            reply = self
                .propose(session.partition(), Command::Expire { client })
                .await?;
            end = SessionEnd::Expired;
        }
        Ok((reply == Reply::Ended).then_some(end))
    }

    /// Whether no later connection on this node has replaced the caller.
    pub fn is_owner(&self, session: &SessionRef) -> bool {
        let (tenant, client) = (session.tenant, session.client.as_bytes());
        let ownership = self
            .inner
            .owners
            .with(tenant, client, |found| found.ownership);
        ownership
            .is_some_and(|own| (own.incarnation, own.epoch) == (session.incarnation, session.epoch))
    }

    /// Decides about the will of a connection that has ended, and changes nothing else.
    pub async fn end_will(&self, session: &SessionRef, end: WillEnd) -> Result<(), SessionError> {
        let Some(number) = session.will else {
            return Ok(());
        };
        let client = session.client.as_bytes();
        let command = Command::EndWill {
            client,
            number: number.0,
            end,
        };
        let reply = self.propose(session.partition(), command).await?;
        // Another connection may have taken the client identifier. Then the will is published
        // already.
        if reply == Reply::Unknown {
            return Ok(());
        }
        done(&reply)
    }

    /// Records that the will of a connection is to be published, but does not make it due. Call it if the detach has to wait for
    /// a flush: a failure of this node meanwhile would otherwise let the client's return cancel the will.
    pub async fn hold_will(&self, session: &SessionRef) -> Result<(), SessionError> {
        // A node that is alone has nothing to flush.
        let Some(number) = session.will.filter(|_| self.inner.nodes.is_some()) else {
            return Ok(());
        };
        let command = Command::HoldWill {
            client: session.client.as_bytes(),
            number: number.0,
        };
        done(&self.propose(session.partition(), command).await?)
    }

    /// Removes the registration of a transient session.
    async fn unregister(&self, session: &SessionRef) -> Result<(), SessionError> {
        let Some(Registration(registration)) = session.registration else {
            return Ok(());
        };
        let client = session.client.as_bytes();
        let command = Command::Unregister {
            client,
            registration,
        };
        let reply = self.propose(session.partition(), command).await?;
        // Another connection may have registered the client since.
        if reply == Reply::Stale {
            self.note_superseded(session);
            return Ok(());
        }
        done(&reply)
    }

    /// Whether the client has left this node with a normal DISCONNECT that the shard may not have yet. An attach of
    /// another node would count as a takeover until then, and publish the will.
    pub fn is_dropping_will(&self, tenant: TenantId, client: &ClientId) -> bool {
        let key = SessionKey::new(tenant, client);
        self.inner.unreported.end_of(&key) == Some(WillEnd::Dropped)
    }

    /// Notes how a connection has ended, if it has a will and still owns its session.
    fn note_detaching(&self, session: &SessionRef, end: WillEnd) -> Option<Detaching<'_>> {
        let will = session.will.filter(|_| self.is_owner(session))?;
        let unreported = &self.inner.unreported;
        Some(unreported.note_detaching(key_of(session), will, end))
    }

    /// The shard has a later attach than that of a connection that leaves. It may be an abandoned one of this node,
    /// which was passed over because this connection was still there.
    fn note_superseded(&self, session: &SessionRef) {
        self.inner.unreported.note_abandoned(key_of(session), None);
    }
}
