//! From the login to the CONNACK: the steps that open a session.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tessera_inbox::{Attached, SessionKind};
use tessera_limits::TenantLimits;
use tessera_login::{Identity, LoggedIn};
use tessera_mqtt::{ClientId, ReasonCode, TopicName};
use tessera_session::{
    Accepted, ConnectRequest, Numbering, Outbound, Refusal, Sequence, assign_client_id,
};
use tessera_tenancy::{Action, LimitCode};
use tracing::Span;
use tracing::field::display;

use super::Connecting;
use super::admit::check_connect;
use super::attach::{finish_previous, unavailable};
use super::login::{not_authorized, without_limits};
use super::rate::{TEMPORARY, unanswered};
use crate::connection::Session;
use crate::connection::scram::Scram;
use crate::connection::session::rights::end_reason;
use crate::connection::turn::{CLUSTER_REQUEST_COST, CONNECT_COST, STORED_CONNECT_COST};
use crate::outbox::bounds::OUTBOX_BOUNDS;
use crate::outbox::keep_alive::KeepAlive;
use crate::outbox::{EndReason, Outbox, Recipient};
use crate::publish::route::Transient;
use crate::stream::http_login::HttpLogin;
use crate::tenant::Tenant;

/// A client that is banned, or above a rate of connections, is told so after this time. So one that tries again at once
/// costs little.
const NOT_ADMITTED_DELAY: Duration = Duration::from_millis(20);

impl Connecting {
    pub(super) async fn open_session(
        &mut self,
        request: ConnectRequest,
        scram: Option<Arc<Scram>>,
        span: &Span,
        is_attached: &AtomicBool,
    ) -> Result<Box<Session>, Refusal> {
        let arrived_ms = self.state.environment.now_ms();
        let device = match &scram {
            // The session layer returns the CONNECT only after the proof.
            Some(scram) => scram.take_proved().ok_or_else(not_authorized)?,
            None => self.log_in(&request, arrived_ms).await?,
        };
        span.record("tessera.tenant", display(device.identity.tenant));
        if self.is_inner() {
            let login = HttpLogin::new(&self.state, &device).ok_or_else(without_limits)?;
            self.link.stream.note_login(login);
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
        let refuse =
            |refusal| self.refuse_session(&identity, client_id.as_ref(), refusal, arrived_ms);
        opened.map_err(refuse)
    }

    /// Reports that a device has logged in but gets no session, and returns the answer for it.
    fn refuse_session(
        &self,
        identity: &Identity,
        client: Option<&ClientId>,
        refusal: Refusal,
        arrived_ms: u64,
    ) -> Refusal {
        if let Some(closed) = self.refuse_if_tenant_closed(identity, client, arrived_ms) {
            return closed;
        }
        self.report_refused(identity, client, &refusal);
        if self.is_interrupted(Some(identity.tenant), arrived_ms) {
            return unanswered(refusal);
        }
        match TEMPORARY.contains(&refusal.reason) {
            true => self.for_retry(identity.tenant, refusal),
            false => refusal,
        }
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
        if !self.state.serves(identity.tenant) {
            return Err(unavailable(&Transient::NoLease));
        }
        let (client, address) = (request.client_id.as_ref(), self.peer.address.ip());
        // Bans come first, so that a banned client does not use up the tenant's rate of connections.
        let allowed = self.state.check_bans(identity, client, address);
        let allowed = allowed.and_then(|()| check_connect(device, request));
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
        let inbound = &self.link.inbound;
        let is_stored = inbound.will().is_some() || inbound.session_expiry_seconds() > 0;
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
    ) -> Result<Box<Session>, Refusal> {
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
            keep_alive: KeepAlive::new(self.link.inbound.keep_alive()),
        };
        let kind = kind_of(self.link.inbound.session_expiry_seconds());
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
        let mut session = Session::new(tenant, (device, scram), outbox, permit, &attached);
        session.needs_flush = needs_flush;
        self.inherit(&mut session, &attached).await;
        let assigned = assigned.then(|| ClientId::clone(&client));
        self.begin(&mut session, attached, assigned);
        Ok(session)
    }

    /// Refuses a client that may not publish its will, because it would rely on that will in vain.
    fn check_will(&self, device: &LoggedIn, client: &ClientId) -> Result<(), Refusal> {
        let may = |topic: &TopicName| device.may(Action::Will, client.as_bytes(), topic.as_bytes());
        let will = self.link.inbound.will();
        if will.is_none_or(|will| may(&will.message.topic)) {
            return Ok(());
        }
        let text = "the credential's policy does not allow this will";
        Err(Refusal::new(ReasonCode::NotAuthorized, text))
    }

    fn open_outbox(&self, kind: SessionKind, tenant: &Tenant, recipient: Recipient) -> Arc<Outbox> {
        let inbound = &self.link.inbound;
        let config = inbound.outbound_config(numbering_of(kind), &OUTBOX_BOUNDS);
        let outbox = Outbox::new(recipient, Outbound::new(config), Arc::clone(&tenant.counts));
        if kind != SessionKind::Transient {
            // Stored subscriptions get QoS 0 messages from CONNACK on, before they are checked against the policy.
            outbox.start_filtering(&self.state.login);
        }
        Arc::new(outbox)
    }

    /// Adds the CONNACK to the write buffer and resumes unfinished handshakes.
    fn begin(&mut self, session: &mut Session, mut attached: Attached, assigned: Option<ClientId>) {
        let session_present = attached.session_present;
        let accepted = Accepted {
            session_present,
            assigned_client_id: assigned,
            unreleased: std::mem::take(&mut attached.received_qos2),
            ..Accepted::default()
        };
        self.link.inbound.accept(accepted, &mut self.link.unwritten);
        let released: Vec<Sequence> = attached.released.iter().copied().map(Sequence).collect();
        let sent = Sequence(attached.cursor)..Sequence(attached.sent_below);
        session
            .outbox
            .with(|outbound, out| outbound.resume(sent, &released, out));
        if session.is_integration() {
            self.state.inbox.integrations().begin_settling(&attached);
            session
                .outbox
                .with(|outbound, _out| outbound.send_expired());
        }
        session.outbox.open();
        self.state.wheel.watch(&session.outbox);
        self.register(session);
        session.count_connected();
        self.state
            .observe(&session.tenant.limits, LimitCode::Connections);
        if session.counts_as_stored() && !session_present {
            self.state
                .observe(&session.tenant.limits, LimitCode::Sessions);
        }
        self.report_started(session, &attached);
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
