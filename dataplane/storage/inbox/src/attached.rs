//! What the owner of a session gets from its attach.

use std::sync::Arc;

use tessera_mqtt::{ClientId, PacketId};
use tessera_store_base::{OwnerEpoch, SessionIncarnation};
use tessera_tenancy::{NodeId, TenantId};

use crate::error::SessionError;
use crate::event_log::LoggedConnection;
use crate::progress::OwnerProgress;
use crate::registration::Registration;
use crate::session::{FormerOwner, SessionKind};
use crate::session_end::SessionEnd;
use crate::will::WillNumber;

/// The right to use a session. Each call that changes the session needs it. After another
/// connection has attached, such a call fails with
/// [`SessionError::Stale`].
#[derive(Debug, Clone)]
pub struct SessionRef {
    /// The tenant.
    pub tenant: TenantId,
    /// The client.
    pub client: Arc<ClientId>,
    /// Which of the client's sessions.
    pub incarnation: SessionIncarnation,
    /// Which attach of that session.
    pub epoch: OwnerEpoch,
    /// The kind that was granted. A request for a transient session that resumed a stored one has a
    /// persistent session.
    pub kind: SessionKind,
    /// The stored will of this connection.
    pub will: Option<WillNumber>,
    /// The registration of this connection, if there are several nodes.
    pub registration: Option<Registration>,
    /// `None` for a transient session. It is kept here, because each delivery needs it several times.
    pub(crate) progress: Option<Arc<OwnerProgress>>,
}

impl SessionRef {
    /// The id under which the client's rows are stored.
    pub(crate) fn partition(&self) -> TenantId {
        self.tenant.partition_of(self.client.as_bytes())
    }

    /// Fails unless the caller still owns a stored session, as far as this process knows.
    pub(crate) fn progress(&self) -> Result<&OwnerProgress, SessionError> {
        match self.progress.as_deref() {
            None => Err(SessionError::Transient),
            Some(progress) if progress.has_ended() => Err(SessionError::Stale),
            Some(progress) => Ok(progress),
        }
    }
}

/// The result of an attach: the caller owns the session.
#[derive(Debug, Clone)]
pub struct Attached {
    /// The right to use the session.
    pub session: SessionRef,
    /// A stored session was resumed. [`Inbox::subscriptions`](crate::Inbox::subscriptions) reads
    /// its subscriptions.
    pub session_present: bool,
    /// The client had a stored session that this attach did not resume: why it has ended.
    pub ended: Option<SessionEnd>,
    /// Another connection owned the session. It was told, and can change nothing any more.
    pub former: Option<FormerOwner>,
    /// Another node had a connection of the client, and has closed it for this attach.
    pub former_node: Option<NodeId>,
    /// The connection is in the event log: [log its end](crate::EventLogs::submit_disconnect) too.
    pub logged: Option<LoggedConnection>,
    /// `false`: [`Wills::earlier`](crate::Wills::earlier) would find none.
    pub may_have_earlier_wills: bool,
    /// Packet identifiers of QoS 2 messages from the client that are stored for every receiver and
    /// wait for their PUBREL. If the client sends one again, do not route it again.
    pub received_qos2: Vec<PacketId>,
    /// The first sequence number that is not acknowledged: start sending here.
    pub cursor: u64,
    /// The first sequence number in the queue. `cursor` is lower if a dropped message is still owed its PUBREL.
    pub(crate) queue_start: u64,
    /// An earlier connection may have sent the messages with smaller sequence numbers: set DUP on
    /// them (MQTT-3.3.1-1). Messages from this number on were never sent.
    pub sent_below: u64,
    /// Sequence numbers of messages whose PUBREC is stored and whose PUBCOMP is missing: send
    /// PUBREL. In order.
    pub released: Vec<u64>,
}
