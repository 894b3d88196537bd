//! Connections take sessions.

use std::num::NonZeroU64;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tessera_shard::{Freshness, ReadError, Rows};
use tessera_store_base::{OwnerEpoch, SessionIncarnation};
use tessera_tenancy::{NodeId, PrincipalId, is_http_client};
use tokio::time::Instant;

use super::Inbox;
use super::abandoned::Abandoned;
use super::takeover::CLOSE_TIMEOUT;
use crate::attached::{Attached, SessionRef};
use crate::body::encode_body;
use crate::client_lock::Contended;
use crate::command::{Attach, Command, IntegrationCommand, LogCommand, NewWill};
use crate::error::AttachError;
use crate::event_log::{AttachLog, LoggedConnection, NewConnection};
use crate::keys::integration_of;
use crate::lookup::Lookup;
use crate::owners::{Registered, SessionKey};
use crate::progress::OwnerProgress;
use crate::query;
use crate::registration::Registration;
use crate::reply::{AttachOutcome, Attachment, Reply};
use crate::rows::{Mark, ReceivedRow};
use crate::session::{AttachRequest, FormerOwner, Ownership, SessionKind, WillEnd};
use crate::session_end::SessionEnd;
use crate::tenant_bounds::is_full;
use crate::will::WillNumber;

/// What the shard answered to an attach.
#[derive(Debug, Default)]
struct Stored {
    /// The session that the caller owns now, and whether it existed before.
    owned: Option<(Ownership, bool)>,
    /// Why the client's former session has ended.
    ended: Option<SessionEnd>,
    will: Option<WillNumber>,
    registration: Option<Registration>,
    logged: Option<LoggedConnection>,
    /// The node that has closed the former connection of the client, if it is another one.
    former_node: Option<NodeId>,
    /// The shard has neither a session nor a will of the client, so it was not asked.
    is_unknown: bool,
}

impl Inbox {
    /// Makes the caller the only owner of a client's session.
    ///
    /// Before this returns, the former owner is told and can change nothing any more. The new owner
    /// may be called before this returns. A transient session needs no write, except if it has a
    /// will or is logged, or if a stored session or will has to be removed.
    ///
    /// If the future is dropped, the session has no owner: the next call of
    /// [`Upkeep::expire`](crate::Upkeep::expire) sets it offline. Drop the future when the connection ends, so that
    /// this attach cannot come after the client's next one.
    pub async fn attach(&self, request: AttachRequest) -> Result<Attached, AttachError> {
        self.attach_for(&request, request.principal).await
    }

    /// The same. `writer` is the principal whose rights the will has.
    pub(super) async fn attach_for(
        &self,
        request: &AttachRequest,
        writer: PrincipalId,
    ) -> Result<Attached, AttachError> {
        let key = SessionKey::new(request.tenant, &request.client);
        let _lock = self.inner.client_locks.lock(&key).await?;
        self.check_principal(request)?;
        self.handle_arrived(request.tenant, &request.client, Registration(u64::MAX))
            .await;
        self.fence_before_attach(request.tenant).await?;
        if !request.owner.is_connection() {
            self.interrupt_owner(&key);
        }
        let mut abandoned = Abandoned {
            inbox: self,
            key: Some(key.clone()),
            will: None,
            has_lock: true,
        };
        let stored = match self.attach_stored(request, writer).await {
            Ok(stored) => stored,
            Err(error) => {
                if matches!(
                    error,
                    AttachError::OtherPrincipal | AttachError::TooManyConnections
                ) {
                    abandoned.key = None;
                }
                return Err(error);
            }
        };
        let mut attached = match stored.owned {
            Some((ownership, resumed)) => attached_stored(request, ownership, resumed, &stored),
            None => self.attached_in_memory(request, &stored),
        };
        let publishes = self.read_resumed(&mut attached).await?;
        abandoned.key = None;
        let former = self.take_over(request, &mut attached.session, publishes);
        if attached.sent_below > attached.cursor || !attached.released.is_empty() {
            // A former owner has sent these messages, so they may have marks.
            self.note_urgent(
                &attached.session,
                attached.sent_below.max(attached.cursor + 1),
            );
        }
        self.check_taken_elsewhere(&key);
        Ok(Attached { former, ..attached })
    }

    /// Whether the shard has nothing to do for the attach of a transient session.
    fn needs_no_command(&self, request: &AttachRequest) -> Result<bool, ReadError> {
        if self.inner.nodes.is_some() || request.will.is_some() || request.log != AttachLog::Nothing
        {
            return Ok(false);
        }
        let (tenant, client) = (request.partition(), request.client.as_bytes());
        let is_known = self.read(tenant, |rows| query::is_known(rows, tenant, client))?;
        Ok(!is_known)
    }

    fn check_principal(&self, request: &AttachRequest) -> Result<(), AttachError> {
        let client = request.client.as_bytes();
        let principal = self
            .inner
            .owners
            .with(request.tenant, client, |live| live.principal);
        match principal {
            Some(principal) if principal != request.principal => Err(AttachError::OtherPrincipal),
            Some(_) | None => Ok(()),
        }
    }

    /// Sends the attach to the shard. A new transient session without a will needs no command.
    async fn attach_stored(
        &self,
        request: &AttachRequest,
        writer: PrincipalId,
    ) -> Result<Stored, AttachError> {
        let client = request.client.as_bytes();
        let (create, expiry_seconds) = match request.kind {
            SessionKind::Persistent { expiry_seconds } => (true, expiry_seconds),
            SessionKind::Transient => {
                if self.needs_no_command(request)? {
                    return Ok(Stored {
                        is_unknown: true,
                        ..Stored::default()
                    });
                }
                (false, 0)
            }
        };
        let latest = self.latest(request).await?;
        let will = request.will.as_ref().map(|will| {
            let body = encode_body(&will.message, writer, None);
            (will.delay_seconds, body)
        });
        let attach = Attach {
            client,
            principal: request.principal,
            clean_start: request.clean_start,
            create,
            expiry_seconds,
            arrived_ms: request.arrived_ms,
            will: will.as_ref().map(|(delay_seconds, body)| NewWill {
                delay_seconds: *delay_seconds,
                body,
            }),
            owner: self.own_session(request.tenant),
            closed: None,
            latest,
            takes_over: self.ends_a_connection(request),
        };
        self.send_attach(request, attach).await
    }

    /// Whether this attach ends a connection here, or one has just ended and the shard may not know
    /// it yet.
    fn ends_a_connection(&self, request: &AttachRequest) -> bool {
        let key = SessionKey::new(request.tenant, &request.client);
        self.has_owner(&key) || self.inner.unreported.end_of(&key) == Some(WillEnd::Published)
    }

    /// The client's last attach that this node knows, if there are several nodes.
    async fn latest(&self, request: &AttachRequest) -> Result<Option<Attachment>, ReadError> {
        if self.inner.nodes.is_none() {
            return Ok(None);
        }
        let (tenant, client) = (request.partition(), request.client.as_bytes());
        let row = self.session_row(tenant, client, Freshness::Seen).await?;
        Ok(Some(Attachment::of(row.as_ref())))
    }

    /// Sends the command until it succeeds. If another node has a connection of the client, that
    /// one is closed first.
    async fn send_attach(
        &self,
        request: &AttachRequest,
        mut attach: Attach<'_>,
    ) -> Result<Stored, AttachError> {
        let (tenant, partition) = (request.tenant, request.partition());
        if tenant.is_spread() && self.bounds_of(tenant).is_some() {
            Box::pin(self.inner.figures.until_recent(tenant)).await;
        }
        let deadline = Instant::now() + CLOSE_TIMEOUT;
        let mut former_node = None;
        loop {
            self.submit_unstored_acks(tenant, attach.client);
            let command = self.bounded(partition, self.attach_command(attach, request));
            let (reply, logged) = without_log(self.propose(partition, command).await?);
            let Reply::Attach {
                outcome,
                ended,
                will,
                registration,
            } = reply
            else {
                return Err(AttachError::UnexpectedReply);
            };
            if partition.is_partition()
                && Instant::now() < deadline
                && Box::pin(self.renew_share(request, outcome)).await
            {
                continue;
            }
            let owned = match outcome {
                AttachOutcome::OtherPrincipal => return Err(AttachError::OtherPrincipal),
                AttachOutcome::TooManyConnections => return Err(AttachError::TooManyConnections),
                AttachOutcome::TooManySessions => return Err(AttachError::TooManySessions),
                AttachOutcome::Changed(latest) => {
                    attach.latest = Some(latest);
                    continue;
                }
                AttachOutcome::Elsewhere {
                    owner,
                    registration,
                } => {
                    let number = Registration(registration);
                    let fencing = self.close_former(request, owner, number, deadline);
                    former_node = fencing.await?.then_some(owner.node);
                    attach.takes_over |= former_node.is_some();
                    attach.closed = Some(registration);
                    continue;
                }
                AttachOutcome::Absent => None,
                AttachOutcome::Owned {
                    incarnation,
                    epoch,
                    resumed,
                } => {
                    let incarnation = SessionIncarnation(incarnation);
                    Some((
                        Ownership {
                            incarnation,
                            epoch: OwnerEpoch(epoch),
                        },
                        resumed,
                    ))
                }
            };
            return Ok(Stored {
                owned,
                ended,
                will: will.map(WillNumber),
                registration: registration.map(Registration),
                logged,
                former_node,
                is_unknown: false,
            });
        }
    }

    fn attach_command<'a>(&self, attach: Attach<'a>, request: &AttachRequest) -> Command<'a> {
        // The front end lets only a managed credential use such an identifier.
        if integration_of(attach.client).is_some() {
            return Command::Integration(IntegrationCommand::Attach(attach));
        }
        let logged = match &request.log {
            AttachLog::Nothing if is_http_client(request.client.as_bytes()) => {
                return Command::AttachHttp(attach);
            }
            AttachLog::Nothing => return Command::Attach(attach),
            AttachLog::Connection(connection) => {
                LogCommand::Connect(attach, NewConnection::clone(connection))
            }
            AttachLog::Deletion => LogCommand::DeleteSession(attach),
        };
        Command::Log(Box::new(logged))
    }

    /// Gets newer figures if a partition has used up its share of a limit, and the tenant seems to have room. Returns whether it has.
    async fn renew_share(&self, request: &AttachRequest, outcome: AttachOutcome) -> bool {
        let (tenant, figures) = (request.tenant, &self.inner.figures);
        let (Some(bounds), total) = (
            self.bounds_of(tenant),
            figures.total(tenant).unwrap_or_default(),
        ) else {
            return false;
        };
        let total = match is_http_client(request.client.as_bytes()) {
            true => total.for_http(),
            false => total.for_devices(),
        };
        let has_room = (outcome == AttachOutcome::TooManyConnections
            && !is_full(total.connections, bounds.connections))
            || (outcome == AttachOutcome::TooManySessions
                && !is_full(total.sessions, bounds.sessions));
        if has_room {
            figures.refresh(tenant).await;
        }
        has_room
    }

    /// Adds what a resumed session has. Returns its QoS 2 publishes that wait for their PUBREL.
    async fn read_resumed(&self, attached: &mut Attached) -> Result<ReceivedRow, ReadError> {
        if !attached.session_present {
            return Ok(ReceivedRow::default());
        }
        let (tenant, client) = (
            attached.session.partition(),
            attached.session.client.as_bytes(),
        );
        let read = |rows: &dyn Rows| {
            let Some(row) = query::session(rows, tenant, client)? else {
                return Ok(ReceivedRow::default());
            };
            let of = row.prefix(client);
            let marks = query::marks(rows, tenant, of, 0..u64::MAX)?;
            let first = marks.first().map_or(row.cursor, |(sequence, _)| *sequence);
            let released = marks.iter().filter(|(_, mark)| *mark == Mark::Released);
            let publishes = query::received(rows, tenant, of)?;
            attached.received_qos2 = publishes.delivered();
            (attached.cursor, attached.sent_below) = (row.cursor.min(first), row.sent_below);
            attached.queue_start = row.cursor;
            attached.released = released.map(|(sequence, _)| *sequence).collect();
            Ok(publishes)
        };
        let lookup = || Lookup::Resumed { client }.encode();
        self.query(tenant, lookup, read).await
    }

    fn attached_in_memory(&self, request: &AttachRequest, stored: &Stored) -> Attached {
        let epoch = self.inner.transient_epoch.fetch_add(1, Ordering::Relaxed);
        let ownership = Ownership {
            incarnation: SessionIncarnation(0),
            epoch: OwnerEpoch(epoch),
        };
        Attached {
            session: session_ref(request, ownership, SessionKind::Transient, stored),
            session_present: false,
            ended: stored.ended,
            former: None,
            former_node: stored.former_node,
            logged: stored.logged,
            may_have_earlier_wills: !stored.is_unknown,
            received_qos2: Vec::new(),
            cursor: 0,
            queue_start: 0,
            sent_below: 0,
            released: Vec::new(),
        }
    }

    /// Registers the new owner, and tells the former one. From now on the former owner's epoch is
    /// old, in the shard and here.
    fn take_over(
        &self,
        request: &AttachRequest,
        session: &mut SessionRef,
        publishes: ReceivedRow,
    ) -> Option<FormerOwner> {
        session.progress = match session.kind {
            SessionKind::Transient => None,
            SessionKind::Persistent { .. } if self.is_remote() => {
                Some(Arc::new(OwnerProgress::with_earlier_publishes(publishes)))
            }
            SessionKind::Persistent { .. } => Some(Arc::default()),
        };
        let registered = Registered {
            owner: Arc::clone(&request.owner),
            principal: request.principal,
            ownership: Ownership {
                incarnation: session.incarnation,
                epoch: session.epoch,
            },
            progress: session.progress.clone(),
            registration: session.registration,
        };
        let (owners, client) = (&self.inner.owners, Arc::clone(&request.client));
        let former = owners.insert(request.tenant, client, registered)?;
        former.owner.taken_over();
        Some(FormerOwner(former.owner))
    }
}

fn attached_stored(
    request: &AttachRequest,
    ownership: Ownership,
    session_present: bool,
    stored: &Stored,
) -> Attached {
    let expiry_seconds = match request.kind {
        SessionKind::Persistent { expiry_seconds } => expiry_seconds,
        SessionKind::Transient => 0,
    };
    let kind = SessionKind::Persistent { expiry_seconds };
    Attached {
        session: session_ref(request, ownership, kind, stored),
        session_present,
        ended: stored.ended,
        former: None,
        former_node: stored.former_node,
        logged: stored.logged,
        may_have_earlier_wills: !stored.is_unknown,
        received_qos2: Vec::new(),
        cursor: 0,
        queue_start: 0,
        sent_below: 0,
        released: Vec::new(),
    }
}

/// The reply to the attach itself, and the connection that it has logged.
fn without_log(reply: Reply) -> (Reply, Option<LoggedConnection>) {
    if let Reply::Logged { connection, reply } = reply {
        return (*reply, NonZeroU64::new(connection).map(LoggedConnection));
    }
    (reply, None)
}

fn session_ref(
    request: &AttachRequest,
    ownership: Ownership,
    kind: SessionKind,
    stored: &Stored,
) -> SessionRef {
    SessionRef {
        tenant: request.tenant,
        client: Arc::clone(&request.client),
        incarnation: ownership.incarnation,
        epoch: ownership.epoch,
        kind,
        will: stored.will,
        registration: stored.registration,
        progress: None,
    }
}

impl From<Contended> for AttachError {
    fn from(contended: Contended) -> Self {
        Self::Contended {
            waiting: contended.waiting,
        }
    }
}
