//! A PUBLISH of the client: rate, authorisation, receivers, acknowledgement.

use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use tessera_inbox::PublishOrigin;
use tessera_mqtt::{Message, PacketId, Qos, ReasonCode};
use tessera_session::Ticket;
use tessera_shard::DiskState;
use tokio::io::Interest;

use super::completions::{Completion, PublishError, PublishOutcome};
use super::rate::RateDecision;
use super::session::Session;
use super::steps::{LargeFanOut, Qos2Publish, ReceivedPublish, Step};
use super::{Connection, End};
use crate::diagnostics::{Affected, Loss};
use crate::publish::route::{
    DeliveryError, FanOut, Publication, Refused, Routed, StoreFuture, Transient, store_detached,
};
use crate::publish::targets::{Origin, TargetCache, Targets};
use crate::state::FrontendState;
use crate::tenant::Tenant;
use crate::tenant::retained_in_flight::RetainedPublish;
use crate::tenant::store_future::{STORE_TIMEOUT, all_stored};

/// With fewer receivers on this node, several messages fit in one turn, and are written together anyway.
const BURST_RECEIVERS_MIN: usize = 8;
/// A blocked publish is tried again after as long as it has waited already, within these bounds.
const BLOCKED_PAUSE_MIN: Duration = Duration::from_millis(1);
const BLOCKED_PAUSE_MAX: Duration = Duration::from_millis(50);

/// What happens to a QoS 2 publish that is refused because something is full.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum OnRefusal {
    /// The client is told the reason.
    Tell,
    /// The client cannot be told: the connection ends, and the client sends the message again.
    Disconnect,
    /// The client has sent it again already: it is acknowledged and dropped.
    Drop,
}

/// What the acknowledgement of a publish waits for.
struct PendingAck {
    store_futures: Vec<StoreFuture>,
    /// See [`Session::waiting_bytes`].
    waiting_bytes: usize,
    /// When the message was handled.
    since: Duration,
}

impl Connection {
    /// Hands a message of the client to its receivers. Returns a step if that has to wait for something.
    pub(super) fn handle_publish(
        &mut self,
        received: ReceivedPublish,
    ) -> Result<Option<Box<Step>>, End> {
        let publish = &received.publish;
        let can_refuse = publish.ticket.is_none() || self.is_v5();
        let Some(session) = &mut self.session else {
            return Ok(None);
        };
        // Some receivers may have such a message. A refusal would end what keeps them from getting it twice.
        let repeated = session.inbox.repeated_qos2(&self.state, publish);
        let can_refuse = can_refuse && repeated.is_none();
        let (limits, now) = (&session.tenant.limits, (self.state.clock, self.now));
        let bytes = publish.message.body_bytes();
        match session
            .rate_limit
            .check(limits, now, (bytes, &session.charges), can_refuse)
        {
            RateDecision::Accept => {}
            RateDecision::PauseLong(_) if self.is_closed_by_client() => return Err(End::Lost),
            RateDecision::Pause(wait) | RateDecision::PauseLong(wait) => {
                return Ok(Some(Box::new(Step::Pause {
                    publish: received,
                    wait,
                })));
            }
            RateDecision::Refuse(refusal) => {
                self.turn.note_useless();
                self.note_rate_limited(&refusal, &publish.message.topic);
                if let Some(ticket) = publish.ticket {
                    self.complete_publish(ticket, PublishOutcome::at_limit(&refusal))?;
                }
                return Ok(None);
            }
        }
        session.charges.add_publish(bytes);
        if !session.may_publish(&publish.message) {
            session.tenant.counts.add_denied();
            let text = "the credential's policy does not allow publishing to this topic";
            let reason = ReasonCode::NotAuthorized;
            let outcome = PublishOutcome::refused(reason, text);
            match (publish.ticket, repeated) {
                (Some(ticket), Some(id)) => {
                    let repeated = (ticket, id, &publish.message);
                    session.refuse_repeated(&self.state, repeated, outcome, self.now);
                }
                (Some(ticket), None) => self.complete_publish(ticket, outcome)?,
                (None, _) => {}
            }
            self.turn.note_useless();
            self.note_refused(reason, Some(&publish.message.topic));
            return Ok(None);
        }
        if publish.message.qos == Qos::ExactlyOnce && session.inbox.is_persistent() {
            return Ok(Some(Box::new(Step::PublishQos2(received))));
        }
        self.fan_out(received, None)
    }

    /// Hands over a message that has a number. Receivers that have this number already skip it.
    pub(super) fn fan_out_qos2(
        &mut self,
        received: ReceivedPublish,
        origin: PublishOrigin,
        is_repeated: bool,
    ) -> Result<Option<Box<Step>>, End> {
        let (id, dup) = (received.publish.packet_id, received.publish.dup);
        self.fan_out(
            received,
            id.map(|id| Qos2Publish {
                id,
                origin,
                dup,
                is_repeated,
            }),
        )
    }

    /// Hands the message to its receivers and prepares its acknowledgement.
    fn fan_out(
        &mut self,
        received: ReceivedPublish,
        qos2: Option<Qos2Publish>,
    ) -> Result<Option<Box<Step>>, End> {
        let ReceivedPublish {
            publish,
            expires_at,
        } = received;
        let Some(session) = &mut self.session else {
            return Ok(None);
        };
        let Session {
            target_cache,
            tenant,
            device,
            outbox,
            charges,
            waiting_bytes,
            ..
        } = &mut **session;
        let retained = RetainedPublish::begin(&tenant.retained_in_flight, &publish.message);
        let mut fan_out = FanOut::new(retained);
        fan_out.is_repeated = qos2.as_ref().is_some_and(|qos2| qos2.is_repeated);
        fan_out.can_wait = true;
        fan_out.is_room_checked = charges.has_stored();
        fan_out.has_pending_predecessor = *waiting_bytes > 0;
        let publisher = Origin {
            client: outbox.client(),
            principal: device.identity.principal,
        };
        let targets = known_targets(target_cache, tenant, &publish.message, publisher);
        let publication = Publication {
            message: publish.message,
            expires_at,
            writer: device.identity.principal,
            origin: qos2.as_ref().map(|qos2| qos2.origin.clone()),
            refusable: true,
        };
        // A large payload needs a permit to be stored.
        if let Some(targets) = targets.as_ref().filter(|_| !publication.message.is_large()) {
            let receivers = targets.len();
            self.turn.note_work(receivers);
            if targets.local.len() >= BURST_RECEIVERS_MIN && !self.unread.is_empty() {
                fan_out.is_in_burst = true;
                self.turn.note_burst();
            }
            if fan_out.turn(&self.state, tenant, &publication, targets, self.now) {
                let (ticket, routed) = (publish.ticket, fan_out.routed);
                self.acknowledge_when_stored(ticket, qos2, &publication, routed, receivers)?;
                return Ok(None);
            }
        }
        let large = Box::new(LargeFanOut {
            ticket: publish.ticket,
            qos2,
            publication,
            targets,
            fan_out,
        });
        Ok(Some(Box::new(Step::FanOut(large))))
    }

    /// Hands a message to many receivers, and lets other tasks run in between. It also waits while the message is blocked.
    /// The client's next packet waits, so that its messages stay in order.
    pub(super) async fn fan_out_in_turns(
        &mut self,
        large: LargeFanOut,
    ) -> Result<Option<Box<Step>>, End> {
        let LargeFanOut {
            ticket,
            qos2,
            publication,
            targets,
            mut fan_out,
        } = large;
        let Some(session) = &self.session else {
            return Ok(None);
        };
        let tenant = Arc::clone(&session.tenant);
        let mut targets = match targets {
            Some(targets) => targets,
            None => self.find_targets(&publication.message).await?,
        };
        let (message, mut permit) = (&publication.message, None);
        if message.is_large() && fan_out.needs_store(message, &targets) {
            permit = Some(Box::pin(self.wait_to_store(&tenant, message, &mut fan_out)).await?);
            targets = self.find_targets(message).await?;
        }
        fan_out.is_room_checked = false;
        let mut blocked_since = None;
        while !fan_out.turn(&self.state, &tenant, &publication, &targets, self.now) {
            if fan_out.is_blocked() {
                let since = *blocked_since.get_or_insert(self.now);
                self.pause_blocked(self.now.saturating_sub(since)).await?;
                let session = self.session.as_ref().ok_or(End::Lost)?;
                fan_out.has_pending_predecessor = session.waiting_bytes > 0;
                if !fan_out.has_begun() {
                    targets = self.find_targets(&publication.message).await?;
                }
            } else {
                self.next_turn().await;
            }
            self.now = self.state.clock.now();
        }
        if let Some(permit) = permit {
            fan_out
                .routed
                .keep_until_stored(&self.state, &tenant, permit);
        }
        self.acknowledge_when_stored(ticket, qos2, &publication, fan_out.routed, targets.len())?;
        Ok(None)
    }

    /// The receivers of a message, also if that needs a long search.
    async fn find_targets(&mut self, message: &Message) -> Result<Arc<Targets>, End> {
        let session = self.session.as_deref_mut().ok_or(End::Lost)?;
        let (cache, tenant) = (&mut session.target_cache, &session.tenant);
        let publisher = || Origin {
            client: session.outbox.client(),
            principal: session.device.identity.principal,
        };
        if let Some(targets) = known_targets(cache, tenant, message, publisher()) {
            return Ok(targets);
        }
        let found = cache.search(tenant, &message.topic, publisher()).await;
        found.ok_or_else(|| End::unknown_outcome(&"receivers not found"))
    }

    /// Does the connection's other work before a blocked publish is tried again.
    async fn pause_blocked(&mut self, waited: Duration) -> Result<(), End> {
        if waited >= STORE_TIMEOUT {
            return Err(End::unknown_outcome(&Transient::Timeout));
        }
        self.submit_batches();
        self.turn_permit = None;
        let pause = waited.clamp(BLOCKED_PAUSE_MIN, BLOCKED_PAUSE_MAX);
        self.write_during(tokio::time::sleep(pause)).await;
        self.complete_ready()?;
        self.exchange()
    }

    fn acknowledge_when_stored(
        &mut self,
        ticket: Option<Ticket>,
        qos2: Option<Qos2Publish>,
        publication: &Publication,
        routed: Routed,
        receivers: usize,
    ) -> Result<(), End> {
        let is_v5 = self.is_v5();
        let Some(session) = &mut self.session else {
            return Ok(());
        };
        if receivers == 0 && !publication.message.retain {
            let affected = Affected::new(session.outbox.client(), &publication.message.topic);
            session
                .tenant
                .counts
                .diagnostics
                .trace_loss(Loss::NoReceivers, 1, affected);
        }
        let bytes = publication.message.body_bytes();
        session
            .charges
            .add_copies(bytes, receivers, routed.stored_copies);
        self.turn.note_stored(routed.stored_copies);
        let is_waiting = !routed.store_futures.is_empty() || qos2.is_some();
        let pending_ack = PendingAck {
            waiting_bytes: match is_waiting && ticket.is_some() {
                true => bytes,
                false => 0,
            },
            store_futures: routed.store_futures,
            since: self.now,
        };
        session.waiting_bytes += pending_ack.waiting_bytes;
        match (ticket, qos2) {
            (Some(ticket), Some(qos2)) => {
                let on_refusal = match (is_v5, qos2.dup) {
                    (true, _) => OnRefusal::Tell,
                    (false, true) => OnRefusal::Drop,
                    (false, false) => OnRefusal::Disconnect,
                };
                let publish = (&qos2, &publication.message);
                session.store_qos2(&self.state, ticket, publish, pending_ack, on_refusal);
            }
            (Some(ticket), None) if is_waiting => {
                session.store(&self.state, ticket, pending_ack, is_v5);
            }
            (None, _) if is_waiting => session.store_qos0(pending_ack.store_futures),
            (Some(ticket), None) => {
                let code = if receivers > 0 || publication.message.retain {
                    ReasonCode::Success
                } else {
                    ReasonCode::NoMatchingSubscribers
                };
                self.turn.note_acknowledged();
                self.complete_publish(ticket, PublishOutcome::plain(code))?;
            }
            (None, _) => {}
        }
        Ok(())
    }

    /// Whether the network says, without a read, that the client has closed the connection.
    pub(super) fn is_closed_by_client(&self) -> bool {
        let mut cx = Context::from_waker(Waker::noop());
        match self.stream.poll_network_ready(&mut cx, Interest::READABLE) {
            Poll::Ready(Ok(ready)) => ready.is_read_closed(),
            Poll::Ready(Err(_)) => true,
            Poll::Pending => false,
        }
    }
}

impl Session {
    /// A QoS 0 message has no acknowledgement. But if the client subscribes after it, it must find the message.
    fn store_qos0(&mut self, store_futures: Vec<StoreFuture>) {
        self.pending_qos0 += 1;
        self.completions.push(async move {
            let stored = all_stored(store_futures, true).await;
            if let Err(error) = &stored {
                tracing::debug!(%error, "QoS 0 message not stored");
            }
            let needs_flush = matches!(stored, Err(DeliveryError::Transient(_)));
            Completion::StoredQos0 { needs_flush }
        });
    }

    fn store(
        &mut self,
        state: &Arc<FrontendState>,
        ticket: Ticket,
        pending_ack: PendingAck,
        can_refuse: bool,
    ) {
        let PendingAck {
            store_futures,
            waiting_bytes,
            since,
        } = pending_ack;
        let stored = stored_or_refused(all_stored(store_futures, can_refuse), state, can_refuse);
        self.completions.push(async move {
            let outcome = match stored.await {
                Ok(()) => Ok(PublishOutcome::plain(ReasonCode::Success)),
                Err(DeliveryError::Refused(refused)) => Ok(refusal_of(&refused)),
                Err(error @ DeliveryError::Transient(_)) => Err(error.into()),
            };
            Completion::Publish {
                ticket,
                outcome,
                waiting_bytes,
                since,
            }
        });
    }

    /// Stores the refusal before it leaves. Otherwise the client's next message with that identifier would
    /// get the number of this one, and receivers would drop it.
    fn refuse_repeated(
        &mut self,
        state: &Arc<FrontendState>,
        (ticket, id, message): (Ticket, PacketId, &Message),
        outcome: PublishOutcome,
        since: Duration,
    ) {
        let recorded = self.inbox.qos2_refused(state, id, message);
        self.completions.push(async move {
            Completion::Publish {
                ticket,
                outcome: recorded.await.map(|()| outcome).map_err(PublishError::from),
                waiting_bytes: 0,
                since,
            }
        });
    }

    /// Before PUBREC leaves, the publisher's session must store that all receivers have the message. This goes on if
    /// the connection ends. If the client sends the message again, receivers that have it skip it.
    fn store_qos2(
        &mut self,
        state: &Arc<FrontendState>,
        ticket: Ticket,
        (qos2, message): (&Qos2Publish, &Message),
        pending_ack: PendingAck,
        on_refusal: OnRefusal,
    ) {
        let PendingAck {
            store_futures,
            waiting_bytes,
            since,
        } = pending_ack;
        let received = self.inbox.qos2_received(state, qos2.id);
        let outcome = store_detached(state, Arc::clone(&self.tenant), async move {
            match all_stored(store_futures, on_refusal == OnRefusal::Tell).await {
                // There will be room on the disk again, so the message is not dropped.
                Err(full @ DeliveryError::Refused(Refused::DiskFull)) => Err(full),
                Err(error) if !(error.is_refusal() && on_refusal == OnRefusal::Drop) => Err(error),
                Ok(()) | Err(_) => received.await.map_err(|error| DeliveryError::store(&error)),
            }
        });
        let recorded = self.inbox.qos2_refused(state, qos2.id, message);
        // A repeated message may be in its queues already, so it waits for room on the disk.
        let can_refuse = on_refusal == OnRefusal::Tell && !qos2.is_repeated;
        let stored = stored_or_refused(outcome, state, can_refuse);
        self.completions.push(async move {
            let outcome = match stored.await {
                Ok(()) => Ok(PublishOutcome::plain(ReasonCode::Success)),
                // After a refusal the client uses the packet identifier for another message.
                Err(DeliveryError::Refused(refused)) if on_refusal == OnRefusal::Tell => recorded
                    .await
                    .map(|()| refusal_of(&refused))
                    .map_err(PublishError::from),
                // Some receivers may have the message. After a refusal the client would send it as a new one, and
                // they would get it twice. So the connection ends, and the client sends the same one again.
                Err(error) => Err(error.into()),
            };
            Completion::Publish {
                ticket,
                outcome,
                waiting_bytes,
                since,
            }
        });
    }
}

/// Waits until the message is stored, or its client can be told why not. MQTT 3 has no answer for a refusal: the
/// connection ends, and the client sends the message again. While the disk is full that would not help, so the
/// client stays connected and waits for its answer until there is room.
fn stored_or_refused<F: Future<Output = Result<(), DeliveryError>>>(
    stored: F,
    state: &Arc<FrontendState>,
    can_refuse: bool,
) -> impl Future<Output = Result<(), DeliveryError>> + use<F> {
    let disk = (!can_refuse).then(|| state.inbox.disk_state());
    async move {
        match (stored.await, disk) {
            (Err(full @ DeliveryError::Refused(Refused::DiskFull)), Some(mut disk)) => {
                // An error means that the node is shutting down.
                drop(disk.wait_for(|disk| *disk != DiskState::Full).await);
                // Not as a refusal: a refused message that comes again is dropped.
                Err(DeliveryError::store(&full))
            }
            (stored, _) => stored,
        }
    }
}

fn refusal_of(refused: &Refused) -> PublishOutcome {
    let code = match refused {
        Refused::QueueFull(full) | Refused::RetainedFull(full) => {
            return PublishOutcome::full(refused.to_string(), full.of.name(), full.max);
        }
        Refused::DiskFull => ReasonCode::QuotaExceeded,
        Refused::Unstorable(_) => ReasonCode::UnspecifiedError,
    };
    PublishOutcome::refused(code, refused.to_string())
}

/// The receivers of a message, if they are found without a long search.
#[inline]
fn known_targets(
    cache: &mut TargetCache,
    tenant: &Tenant,
    message: &Message,
    publisher: Origin<'_>,
) -> Option<Arc<Targets>> {
    // Such a topic is accepted only to remove a retained message of an older version: no subscriber gets it.
    let removes = message.retain && message.payload.is_empty();
    if removes && message.has_disallowed_characters() {
        return Some(Arc::default());
    }
    cache.targets(tenant, &message.topic, publisher)
}
