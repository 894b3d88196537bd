//! CONNECT: authentication, limits, and the attach to the session.
//!
//! Authentication comes first. A refused client changes nothing, and ends no other connection.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tessera_inbox::{Attached, SessionKind};
use tessera_limits::TenantLimits;
use tessera_login::{
    Attempt, DisclosedCause, Identity, LoggedIn, NotNamed, REFUSAL_STEP, Refused, RefusedCause,
};
use tessera_mqtt::{ClientId, Connect, LastPacket, Packet, ReasonCode, TopicName};
use tessera_session::{
    Accepted, ConnectRequest, Event, Numbering, Outbound, Refusal, Sequence, assign_client_id,
};
use tessera_tenancy::{Action, LimitCode};
use tokio::io::Interest;
use tokio::time::Instant;
use tracing::Span;
use tracing::field::{Empty, display};

use super::attach::{finish_previous, unavailable};
use super::completions::Completions;
use super::connect_rate::{TEMPORARY, unanswered};
use super::events::SentNames;
use super::forward::Served;
use super::inbox_session::InboxSession;
use super::integration::check_connect;
use super::rate::{PendingCharges, RateLimit};
use super::replay::Replay;
use super::rights::end_reason;
use super::scram::Scram;
use super::session::Session;
use super::shared_memberships::SharedMemberships;
use super::subscription_state::Subscriptions;
use super::turn::{CLUSTER_REQUEST_COST, CONNECT_COST, STORED_CONNECT_COST};
use super::{Connection, End, WritePosition};
use crate::outbox::bounds::OUTBOX_BOUNDS;
use crate::outbox::keep_alive::KeepAlive;
use crate::outbox::{EndReason, Outbox, Recipient};
use crate::publish::route::Transient;
use crate::publish::targets::TargetCache;
use crate::state::FrontendState;
use crate::stream::http_login::HttpLogin;
use crate::tenant::Tenant;

/// A client that is banned, or above a rate of connections, is told so after this time. So one that tries again at once
/// costs little.
const NOT_ADMITTED_DELAY: Duration = Duration::from_millis(20);

impl Connection {
    /// Waits for CONNECT and accepts it, within the connect timeout. If another node has its tenant, this returns only at
    /// the end of the connection.
    pub(super) async fn connect(&mut self) -> Result<Served, End> {
        let timeout = self.state.session_limits.connect_timeout;
        let shutdown = self.state.shutdown.clone();
        let mut received = Vec::new();
        let is_attached = AtomicBool::new(false);
        let too_late = async {
            let _elapsed = tokio::time::timeout(timeout, shutdown.cancelled()).await;
            // The owner of a session must end as such, or its client would stay online.
            if is_attached.load(Ordering::Relaxed) {
                std::future::pending::<()>().await;
            }
        };
        let served = tokio::select! {
            biased;
            () = too_late => Err(End::Lost),
            outcome = self.read_connect(&mut received, &is_attached) => outcome,
        }?;
        if let Served::Elsewhere(tenant) = served {
            Box::pin(self.forward(tenant, received)).await?;
        }
        Ok(served)
    }

    /// `received` gets the bytes of CONNECT, if another node may need them. `is_attached` is set when the connection owns
    /// its session. From then on the future must not be dropped.
    async fn read_connect(
        &mut self,
        received: &mut Vec<u8>,
        is_attached: &AtomicBool,
    ) -> Result<Served, End> {
        let (mut scram, began_ms) = (None, self.state.environment.now_ms());
        loop {
            if let Some(packet) = self.decoder.decode(&mut self.unread)? {
                let is_first = scram.is_none();
                if is_first {
                    received.truncate(received.len().saturating_sub(self.unread.len()));
                }
                let names = SentNames::of(&packet);
                if let Packet::Connect(connect) = &packet
                    && connect.authentication_method.is_some()
                {
                    scram = Some(Box::pin(self.offer_scram(connect)).await?);
                }
                let answer_at = Instant::now() + REFUSAL_STEP;
                let event = self.inbound.handle_packet(packet, &mut self.unwritten);
                if let (Err(violation), Some(_)) = (&event, &scram)
                    && violation.reason == ReasonCode::NotAuthorized
                {
                    // Nor does the time say what was wrong.
                    tokio::time::sleep_until(answer_at).await;
                } else if let (Err(violation), Some(names)) = (&event, &names) {
                    self.report_invalid_connect(names, violation);
                }
                if event.is_err()
                    && let Some(tenant) = scram.as_deref().and_then(Scram::named_tenant)
                    && self.is_interrupted(Some(tenant), began_ms)
                {
                    return Err(End::Refused);
                }
                match event? {
                    Event::Connect(request) => {
                        return self.handle_connect(*request, scram, is_attached).await;
                    }
                    // A packet of an authentication exchange: its answer is in the write buffer.
                    Event::Nothing
                    | Event::Publish(_)
                    | Event::Refused(_)
                    | Event::RefusedRepeat(_)
                    | Event::Release(_)
                    | Event::Acknowledged(_)
                    | Event::Subscribe(_)
                    | Event::Unsubscribe(_)
                    | Event::Disconnect(_)
                    | Event::Reauthenticated => {}
                }
                // An exchange cannot be repeated, so it must begin on the node that has the tenant.
                let named = scram
                    .as_deref()
                    .filter(|_| is_first)
                    .and_then(Scram::named_tenant);
                if let Some(tenant) = named.filter(|tenant| self.is_served_elsewhere(*tenant)) {
                    return Ok(Served::Elsewhere(tenant));
                }
                continue;
            }
            self.release_unread();
            self.write_all().await?;
            self.stream.ready(Interest::READABLE).await?;
            let known = self.unread.len();
            self.read_more().await?;
            if scram.is_none() && self.forwarder().is_some() {
                received.extend_from_slice(&self.unread[known..]);
            }
        }
    }

    async fn offer_scram(&mut self, connect: &Connect) -> Result<Arc<Scram>, End> {
        let scram = Scram::new(Arc::clone(&self.state), self.peer.clone(), connect);
        if let Err(refused) = scram.prepare(connect).await {
            let refusal = Refusal {
                answer: Some(LastPacket::ConnAckV5),
                ..refusal(&refused)
            };
            self.state
                .metrics
                .connect_attempts
                .count(connect.version, refusal.reason);
            self.inbound.close(&refusal, &mut self.unwritten);
            return Err(End::Refused);
        }
        self.inbound.offer_methods(scram.methods());
        Ok(scram)
    }

    async fn handle_connect(
        &mut self,
        request: ConnectRequest,
        scram: Option<Arc<Scram>>,
        is_attached: &AtomicBool,
    ) -> Result<Served, End> {
        let span = tracing::debug_span!(
            "connect",
            otel.kind = "server",
            messaging.system = "mqtt",
            tessera.tenant = Empty,
            tessera.reason = Empty,
        );
        let version = request.connect.version;
        let note_answer = |state: &FrontendState, reason: ReasonCode| {
            state.metrics.connect_attempts.count(version, reason);
            span.record("tessera.reason", reason.name());
        };
        match self.open_session(request, scram, &span, is_attached).await {
            Ok(elsewhere @ Served::Elsewhere(_)) => Ok(elsewhere),
            Ok(Served::Here) => {
                note_answer(&self.state, ReasonCode::Success);
                self.state.metrics.connects_accepted.add(1);
                self.state.metrics.connections.add(1);
                Ok(Served::Here)
            }
            Err(refusal) => {
                note_answer(&self.state, refusal.reason);
                self.inbound.close(&refusal, &mut self.unwritten);
                Err(End::Refused)
            }
        }
    }

    async fn open_session(
        &mut self,
        request: ConnectRequest,
        scram: Option<Arc<Scram>>,
        span: &Span,
        is_attached: &AtomicBool,
    ) -> Result<Served, Refusal> {
        let arrived_ms = self.state.environment.now_ms();
        let device = match &scram {
            // The session layer returns the CONNECT only after the proof.
            Some(scram) => scram.take_proved().ok_or_else(not_authorized)?,
            None => self.log_in(&request, arrived_ms).await?,
        };
        span.record("tessera.tenant", display(device.identity.tenant));
        if self.peer.http().is_some() {
            let login = HttpLogin::new(&self.state, &device);
            self.stream.note_login(login.ok_or_else(without_limits)?);
        }
        if scram.is_none() && self.is_served_elsewhere(device.identity.tenant) {
            return Ok(Served::Elsewhere(device.identity.tenant));
        }
        self.trace_connect(&device.identity, &request);
        let date_ms = self.state.environment.date_ms();
        self.state.credential_uses.note(&device.identity, date_ms);
        let (identity, client_id) = (Arc::clone(&device.identity), request.client_id.clone());
        let opened = match self.tenant_of(&device, &request).await {
            Err(refusal) => Err(refusal),
            Ok(tenant) => {
                let opened = self
                    .open_session_of(&tenant, (device, scram), request, arrived_ms, is_attached)
                    .await;
                self.state.tenants.release(tenant);
                opened
            }
        };
        let Err(refusal) = opened else {
            return Ok(Served::Here);
        };
        self.report_refused(&identity, client_id.as_ref(), &refusal);
        if self.is_interrupted(Some(identity.tenant), arrived_ms) {
            return Err(unanswered(refusal));
        }
        Err(match TEMPORARY.contains(&refusal.reason) {
            true => self.for_retry(identity.tenant, refusal),
            false => refusal,
        })
    }

    /// The tenant of a device that has logged in, if it takes a new connection now.
    async fn tenant_of(
        &mut self,
        device: &LoggedIn,
        request: &ConnectRequest,
    ) -> Result<Arc<Tenant>, Refusal> {
        let identity: &Identity = &device.identity;
        let limits = self
            .state
            .limits
            .tenant(identity.tenant)
            .ok_or_else(without_limits)?;
        if !self.state.dist.is_in_contact(identity.tenant)
            || !self.state.can_use_stores(identity.tenant)
        {
            return Err(unavailable(&Transient::NoLease));
        }
        let (client, address) = (request.client_id.as_ref(), self.peer.address.ip());
        // Bans come first, so that a banned client does not use up the tenant's rate of connections.
        let allowed = self.state.check_bans(identity, client, address);
        let allowed = allowed.and_then(|()| check_connect(&self.state, device, request));
        let admitted = match allowed.and_then(|()| self.admit(&limits, identity, request)) {
            Ok(()) if identity.is_integration => Ok(()),
            Ok(()) => {
                self.charge_connect(&limits, identity.principal, client)
                    .await
            }
            refused @ Err(_) => refused,
        };
        if let Err(refusal) = admitted {
            tokio::time::sleep(NOT_ADMITTED_DELAY).await;
            return Err(refusal);
        }
        self.pay_for_connecting(&limits).await;
        let tenant = self.state.tenant(identity.tenant, limits).await;
        tenant.map_err(|error| unavailable(&error))
    }

    /// Counts the connection as work of its tenant, and rests if the tenant is throttled.
    async fn pay_for_connecting(&mut self, limits: &Arc<TenantLimits>) {
        let is_stored = self.inbound.will().is_some() || self.inbound.session_expiry_seconds() > 0;
        let cost = match is_stored {
            true => STORED_CONNECT_COST,
            false if self.state.peers.is_some() => CLUSTER_REQUEST_COST,
            false => CONNECT_COST,
        };
        let counts = self.state.counts.ensure(limits);
        if self.state.throttle.add(&counts.work, cost) {
            Box::pin(counts.work.rest()).await;
        }
    }

    /// The identifier that the client has sent, or a new one.
    fn client_of(&self, request: &ConnectRequest) -> Result<ClientId, Refusal> {
        match &request.client_id {
            // Otherwise the connection would keep the whole packet in memory.
            Some(client) => Ok(client.detached()),
            None => self
                .state
                .environment
                .random()
                .map(assign_client_id)
                .map_err(|error| unavailable(&error)),
        }
    }

    async fn open_session_of(
        &mut self,
        tenant: &Arc<Tenant>,
        (device, scram): (LoggedIn, Option<Arc<Scram>>),
        request: ConnectRequest,
        arrived_ms: u64,
        is_attached: &AtomicBool,
    ) -> Result<(), Refusal> {
        let assigned = request.client_id.is_none();
        let client = Arc::new(self.client_of(&request)?);
        self.take_limits(tenant, &device.identity, &request)?;
        self.check_will(&device, &client)?;
        let _connecting = self.count_for_credential(tenant, &device.identity, &client)?;
        let permit = self.permit(&tenant.limits, &device.identity, &client)?;
        let recipient = Recipient {
            connection: self.state.connection_id(),
            client: Arc::clone(&client),
            identity: Arc::clone(&device.identity),
            address: self.peer.address.ip(),
            permit: permit.reference(),
            keep_alive: KeepAlive::new(self.inbound.keep_alive()),
        };
        let kind = kind_of(self.inbound.session_expiry_seconds());
        let outbox = self.open_outbox(kind, tenant, recipient);
        let attached = self
            .attach(
                &request,
                (tenant, &device.identity),
                Arc::clone(&client),
                kind,
                &outbox,
                arrived_ms,
            )
            .await?;
        is_attached.store(true, Ordering::Relaxed);
        if attached.session_present {
            // A client without a session expiry resumes its stored subscriptions too.
            outbox.start_filtering(&self.state.login);
        }
        let needs_flush = finish_previous(tenant, &attached).await;
        let session = Session {
            tenant: Arc::clone(tenant),
            device,
            scram,
            inbox: InboxSession::new(&attached),
            subscriptions: Subscriptions::default(),
            shared_memberships: SharedMemberships::default(),
            replay: Replay::default(),
            target_cache: TargetCache::default(),
            publish_decision: None,
            charges: PendingCharges::default(),
            rate_limit: RateLimit::default(),
            completions: Completions::default(),
            skipping: None,
            pending_qos0: 0,
            needs_flush,
            awaits_room: false,
            waiting_bytes: 0,
            permit,
            outbox,
        };
        self.begin(
            session,
            attached,
            assigned.then(|| ClientId::clone(&client)),
        );
        Ok(())
    }

    /// Checks whether the client may publish its will. If not, CONNECT is refused. For MQTT 3 only the will is dropped:
    /// its code for this refusal also stands for a wrong password, and clients would try again for ever.
    fn check_will(&mut self, device: &LoggedIn, client: &ClientId) -> Result<(), Refusal> {
        let may = |topic: &TopicName| device.may(Action::Will, client.as_bytes(), topic.as_bytes());
        if self
            .inbound
            .will()
            .is_none_or(|will| may(&will.message.topic))
        {
            return Ok(());
        }
        let reason = ReasonCode::NotAuthorized;
        if self.is_v5() {
            let text = "the credential's policy does not allow this will";
            return Err(Refusal::new(reason, text));
        }
        self.inbound.take_will();
        self.note_refused(reason, None);
        Ok(())
    }

    fn open_outbox(&self, kind: SessionKind, tenant: &Tenant, recipient: Recipient) -> Arc<Outbox> {
        let config = self
            .inbound
            .outbound_config(numbering_of(kind), &OUTBOX_BOUNDS);
        let outbox = Outbox::new(recipient, Outbound::new(config), Arc::clone(&tenant.counts));
        if kind != SessionKind::Transient {
            // Stored subscriptions get QoS 0 messages from CONNACK on, before they are checked against the policy.
            outbox.start_filtering(&self.state.login);
        }
        Arc::new(outbox)
    }

    async fn log_in(
        &mut self,
        request: &ConnectRequest,
        arrived_ms: u64,
    ) -> Result<LoggedIn, Refusal> {
        let (state, peer) = (Arc::clone(&self.state), self.peer.clone());
        let connect = &request.connect;
        let attempt = Attempt {
            peer: &peer,
            username: connect.username.as_ref().map(|name| name.as_str()),
            client_id: request.client_id.as_ref().map(ClientId::as_bytes),
            now_seconds: state.environment.date_seconds(),
            password: connect
                .password
                .as_ref()
                .map(|password| password.as_bytes()),
        };
        let outcome = tokio::select! {
            biased;
            outcome = state.login.log_in(&attempt) => outcome,
            () = self.closed_by_client() => {
                state.report_abandoned_login(&attempt);
                let text = "the client closed the connection before it was logged in";
                return Err(Refusal::new(ReasonCode::ServerUnavailable, text));
            }
        };
        outcome.map_err(|refused| {
            state.report_refused_login(&attempt, &refused);
            let may_have_tenant = refused.tenant.is_some()
                || refused.cause == RefusedCause::NotNamed(NotNamed::Nothing);
            if may_have_tenant && self.is_interrupted(refused.tenant, arrived_ms) {
                return unanswered(refusal(&refused));
            }
            let is_temporary = matches!(
                refused.cause,
                RefusedCause::Busy
                    | RefusedCause::Unavailable
                    | RefusedCause::NoKeys
                    | RefusedCause::WebhookFailed(_)
            );
            match refused.tenant.filter(|_| is_temporary) {
                Some(tenant) => self.for_retry(tenant, refusal(&refused)),
                None => refusal(&refused),
            }
        })
    }

    /// Adds the CONNACK to the write buffer and resumes unfinished handshakes.
    fn begin(&mut self, mut session: Session, mut attached: Attached, assigned: Option<ClientId>) {
        // Certificates take kilobytes, and nobody needs them any more.
        self.peer.details = None;
        let session_present = attached.session_present;
        let accepted = Accepted {
            session_present,
            assigned_client_id: assigned,
            unreleased: std::mem::take(&mut attached.received_qos2),
            ..Accepted::default()
        };
        self.inbound.accept(accepted, &mut self.unwritten);
        self.write_position = WritePosition::BeforeConnack;
        let released: Vec<Sequence> = attached.released.iter().copied().map(Sequence).collect();
        let sent = Sequence(attached.cursor)..Sequence(attached.sent_below);
        session
            .outbox
            .with(|outbound, out| outbound.resume(sent, &released, out));
        if session.is_integration() {
            self.state.inbox.begin_settling(&attached);
            session
                .outbox
                .with(|outbound, _out| outbound.send_expired());
        }
        session.outbox.open();
        self.state.wheel.watch(&session.outbox);
        self.register(&session);
        session.count_connected();
        self.state
            .observe(&session.tenant.limits, LimitCode::Connections);
        if session.counts_as_stored() && !session_present {
            self.state
                .observe(&session.tenant.limits, LimitCode::Sessions);
        }
        self.report_started(&mut session, &attached);
        self.session = Some(Box::new(session));
    }

    /// Adds the connection to the connection index, so that it ends when its tenant or credential changes. Then checks
    /// whether they have changed since the authentication.
    fn register(&self, session: &Session) {
        let LoggedIn { identity, policy } = &session.device;
        let connections = &self.state.connections;
        connections.insert(session.tenant.id, &session.outbox);
        self.state.expiring.add(identity, &session.outbox);
        if self.state.shutdown.is_cancelled() {
            session.outbox.end(EndReason::ShuttingDown);
        }
        self.state.end_if_banned(session.tenant.id, &session.outbox);
        match self.state.login.current_policy(identity) {
            Err(cause) => session.outbox.end(end_reason(&cause)),
            Ok(now) if now != *policy => session.outbox.credential_changed(),
            Ok(_) => {}
        }
    }
}

const fn kind_of(session_expiry_seconds: u32) -> SessionKind {
    match session_expiry_seconds {
        0 => SessionKind::Transient,
        expiry_seconds => SessionKind::Persistent { expiry_seconds },
    }
}

const fn numbering_of(kind: SessionKind) -> Numbering {
    match kind {
        SessionKind::Transient => Numbering::Own,
        SessionKind::Persistent { .. } => Numbering::Inbox,
    }
}

fn not_authorized() -> Refusal {
    refusal_of(DisclosedCause::NotAuthorized)
}

/// The tenant was deleted just now, or cannot be read. The next attempt finds out which.
fn without_limits() -> Refusal {
    refusal_of(DisclosedCause::Unavailable)
}

fn refusal(refused: &Refused) -> Refusal {
    tracing::debug!(tenant = ?refused.tenant, cause = %refused.cause, "login refused");
    refusal_of(refused.cause.answer())
}

fn refusal_of(cause: DisclosedCause) -> Refusal {
    let reason = match cause {
        DisclosedCause::NotAuthorized | DisclosedCause::ConnectDenied => ReasonCode::NotAuthorized,
        DisclosedCause::Suspended => ReasonCode::Banned,
        DisclosedCause::Busy => ReasonCode::ServerBusy,
        DisclosedCause::Unavailable => ReasonCode::ServerUnavailable,
        DisclosedCause::TooManyFailures => ReasonCode::ConnectionRateExceeded,
    };
    Refusal::new(reason, cause.to_string())
}
