//! A PUBLISH of the client: rate, authorisation, receivers, acknowledgement.

use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use tessera_inbox::PublishOrigin;
use tessera_mqtt::{PacketId, Qos, ReasonCode};
use tessera_session::Ticket;
use tessera_shard::DiskState;
use tokio::io::Interest;
use tokio::sync::oneshot;

use super::completions::{Completion, PublishError, PublishOutcome};
use super::rate::RateDecision;
use super::session::Session;
use super::steps::{LargeFanOut, Once, ReceivedPublish, Step};
use super::{Connection, End};
use crate::publish::route::{DurableError, FanOut, Publication, Routed, StoreFuture};
use crate::publish::targets::Origin;
use crate::state::FrontendState;
use crate::tenant::retained_in_flight::RetainedPublish;

/// With fewer receivers on this node, several messages fit in one turn, and are written together anyway.
const BURST_RECEIVERS_MIN: usize = 8;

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
    durable: Vec<StoreFuture>,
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
        let (limits, now) = (&session.tenant.limits, (self.shared.clock, self.now));
        let bytes = publish.message.body_bytes();
        match session
            .rate_limit
            .check(limits, now, (bytes, &session.unpaid), can_refuse)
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
                self.shared.metrics.publishes_refused.add(1);
                self.report_limit(&refusal);
                if let Some(ticket) = publish.ticket {
                    self.complete_publish(ticket, PublishOutcome::at_limit(&refusal))?;
                }
                return Ok(None);
            }
        }
        session.unpaid.add_publish(bytes);
        if !session.may_publish(&publish.message) {
            let text = "the credential's policy does not allow publishing to this topic";
            let reason = ReasonCode::NotAuthorized;
            if let Some(ticket) = publish.ticket {
                self.complete_publish(ticket, PublishOutcome::refused(reason, text))?;
            }
            self.turn.note_useless();
            self.note_refused(reason);
            return Ok(None);
        }
        if publish.message.qos == Qos::ExactlyOnce && session.inbox.is_persistent() {
            return Ok(Some(Box::new(Step::PublishOnce(received))));
        }
        self.fan_out(received, None)
    }

    /// Hands over a message that has a number. Receivers that have this number already skip it.
    pub(super) fn fan_out_once(
        &mut self,
        received: ReceivedPublish,
        origin: PublishOrigin,
    ) -> Result<Option<Box<Step>>, End> {
        let (id, dup) = (received.publish.packet_id, received.publish.dup);
        self.fan_out(received, id.map(|id| Once { id, origin, dup }))
    }

    /// Hands the message to its receivers and prepares its acknowledgement.
    fn fan_out(
        &mut self,
        received: ReceivedPublish,
        once: Option<Once>,
    ) -> Result<Option<Box<Step>>, End> {
        let ReceivedPublish {
            publish,
            expires_at,
        } = received;
        let Some(session) = &mut self.session else {
            return Ok(None);
        };
        let Session {
            memo,
            tenant,
            device,
            outbox,
            ..
        } = &mut **session;
        let retained = RetainedPublish::begin(&tenant.retaining, &publish.message);
        let mut fan_out = FanOut::new(retained);
        let message = &publish.message;
        // Such a topic is accepted only to remove a retained message of an older version: no subscriber gets it.
        let removes = message.retain && message.payload.is_empty();
        let targets = if removes && message.has_disallowed_characters() {
            Some(Arc::default())
        } else {
            let publisher = Origin {
                client: outbox.client(),
                principal: device.identity.principal,
            };
            memo.targets(tenant, &message.topic, publisher)
        };
        let publication = Publication {
            message: publish.message,
            expires_at,
            writer: device.identity.principal,
            origin: once.as_ref().map(|once| once.origin.clone()),
            refusable: true,
        };
        if let Some(targets) = &targets {
            let receivers = targets.len();
            self.turn.note_work(receivers);
            if targets.local.len() >= BURST_RECEIVERS_MIN && !self.unread.is_empty() {
                fan_out.is_in_burst = true;
                self.turn.note_burst();
            }
            if fan_out.turn(&self.shared, tenant, &publication, targets, self.now) {
                let (ticket, routed) = (publish.ticket, fan_out.routed);
                self.acknowledge_when_stored(ticket, once, &publication, routed, receivers)?;
                return Ok(None);
            }
        }
        let large = Box::new(LargeFanOut {
            ticket: publish.ticket,
            once,
            publication,
            targets,
            fan_out,
        });
        Ok(Some(Box::new(Step::FanOut(large))))
    }

    /// Hands a message to many receivers, and lets other tasks run in between. The client's next packet waits, so
    /// that its messages stay in order.
    pub(super) async fn fan_out_in_turns(
        &mut self,
        large: LargeFanOut,
    ) -> Result<Option<Box<Step>>, End> {
        let LargeFanOut {
            ticket,
            once,
            publication,
            targets,
            mut fan_out,
        } = large;
        let Some(session) = &mut self.session else {
            return Ok(None);
        };
        let tenant = Arc::clone(&session.tenant);
        let targets = match targets {
            Some(targets) => targets,
            None => {
                let publisher = Origin {
                    client: session.outbox.client(),
                    principal: session.device.identity.principal,
                };
                let topic = &publication.message.topic;
                let found = session.memo.search(&tenant, topic, publisher);
                found
                    .await
                    .ok_or_else(|| End::unknown_outcome(&"receivers not found"))?
            }
        };
        while !fan_out.turn(&self.shared, &tenant, &publication, &targets, self.now) {
            self.next_turn().await;
            self.now = self.shared.clock.now();
        }
        self.acknowledge_when_stored(ticket, once, &publication, fan_out.routed, targets.len())?;
        Ok(None)
    }

    fn acknowledge_when_stored(
        &mut self,
        ticket: Option<Ticket>,
        once: Option<Once>,
        publication: &Publication,
        routed: Routed,
        receivers: usize,
    ) -> Result<(), End> {
        let is_v5 = self.is_v5();
        let Some(session) = &mut self.session else {
            return Ok(());
        };
        let bytes = publication.message.body_bytes();
        session
            .unpaid
            .add_copies(bytes, receivers, routed.stored_copies);
        self.turn.note_stored(routed.stored_copies);
        let is_waiting = !routed.durable.is_empty() || once.is_some();
        let unstored = PendingAck {
            waiting_bytes: match is_waiting && ticket.is_some() {
                true => bytes,
                false => 0,
            },
            durable: routed.durable,
            since: self.now,
        };
        session.waiting_bytes += unstored.waiting_bytes;
        match (ticket, once) {
            (Some(ticket), Some(once)) => {
                let on_refusal = match (is_v5, once.dup) {
                    (true, _) => OnRefusal::Tell,
                    (false, true) => OnRefusal::Drop,
                    (false, false) => OnRefusal::Disconnect,
                };
                session.store_once(&self.shared, ticket, once.id, unstored, on_refusal);
            }
            (Some(ticket), None) if is_waiting => {
                session.store(&self.shared, ticket, unstored, is_v5);
            }
            (None, _) if is_waiting => session.store_qos0(unstored.durable),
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
    fn store_qos0(&mut self, durable: Vec<StoreFuture>) {
        self.unstored_qos0 += 1;
        self.completions.push(async move {
            for pending in durable {
                if let Err(error) = pending.await {
                    tracing::debug!(%error, "QoS 0 message not stored");
                }
            }
            Completion::StoredQos0
        });
    }

    fn store(
        &mut self,
        shared: &Arc<FrontendState>,
        ticket: Ticket,
        unstored: PendingAck,
        can_refuse: bool,
    ) {
        let PendingAck {
            durable,
            waiting_bytes,
            since,
        } = unstored;
        let stored = stored_or_refused(all(durable, can_refuse), shared, can_refuse);
        let is_persistent = self.inbox.is_persistent();
        self.completions.push(async move {
            let outcome = match stored.await {
                Ok(()) => Ok(PublishOutcome::plain(ReasonCode::Success)),
                // A refused message could arrive behind later ones that the client sends through another node. So the
                // connection ends, and the client sends all of them again in order.
                Err(error) if is_persistent && error.may_be_stored_later() => Err(error.into()),
                Err(error) => Ok(refusal_of(&error)),
            };
            Completion::Publish {
                ticket,
                outcome,
                waiting_bytes,
                since,
            }
        });
    }

    /// Before PUBREC leaves, the publisher's session must store that all receivers have the message. This goes on if
    /// the connection ends. If the client sends the message again, receivers that have it skip it.
    fn store_once(
        &mut self,
        shared: &Arc<FrontendState>,
        ticket: Ticket,
        id: PacketId,
        unstored: PendingAck,
        on_refusal: OnRefusal,
    ) {
        let PendingAck {
            durable,
            waiting_bytes,
            since,
        } = unstored;
        let received = self.inbox.received_once(shared, id);
        let (task_shared, tenant) = (Arc::clone(shared), Arc::clone(&self.tenant));
        let (sender, outcome) = oneshot::channel();
        shared.detach(async move {
            let outcome = match all(durable, on_refusal == OnRefusal::Tell).await {
                // There will be room on the disk again, so the message is not dropped.
                Err(DurableError::DiskFull) => Err(DurableError::DiskFull),
                Err(error) if !(error.is_refusal() && on_refusal == OnRefusal::Drop) => Err(error),
                Ok(()) | Err(_) => received
                    .await
                    .map_err(|error| DurableError::Store(error.to_string())),
            };
            // The connection may have ended.
            sender.send(outcome).unwrap_or_default();
            task_shared.tenants.release(tenant);
        });
        let released = self.inbox.released(shared, id);
        let outcome = async move { outcome.await.unwrap_or(Err(DurableError::Timeout)) };
        let stored = stored_or_refused(outcome, shared, on_refusal == OnRefusal::Tell);
        self.completions.push(async move {
            let outcome = match stored.await {
                Ok(()) => Ok(PublishOutcome::plain(ReasonCode::Success)),
                // After a refusal the client uses the packet identifier for another message.
                Err(error) if on_refusal == OnRefusal::Tell && error.is_refusal() => released
                    .await
                    .map(|()| refusal_of(&error))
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
fn stored_or_refused<F: Future<Output = Result<(), DurableError>>>(
    stored: F,
    shared: &Arc<FrontendState>,
    can_refuse: bool,
) -> impl Future<Output = Result<(), DurableError>> + use<F> {
    let disk = (!can_refuse).then(|| shared.inbox.disk_state());
    async move {
        match (stored.await, disk) {
            (Err(full @ DurableError::DiskFull), Some(mut disk)) => {
                // An error means that the node is shutting down.
                drop(disk.wait_for(|state| *state != DiskState::Full).await);
                // Not as a refusal: a refused message that comes again is dropped.
                Err(DurableError::Store(full.to_string()))
            }
            (stored, _) => stored,
        }
    }
}

/// Waits for all. If several fail, an error with an unknown outcome is returned rather than a refusal.
///
/// If the client cannot be told, it is no error that the message is not retained. Subscribers have it, and it would find
/// no room the next time either: a client that retains its state after each CONNECT would be disconnected for ever.
async fn all(durable: Vec<StoreFuture>, can_refuse: bool) -> Result<(), DurableError> {
    let mut outcome = Ok(());
    for pending in durable {
        if let Err(error) = pending.await
            && (can_refuse || !matches!(error, DurableError::RetainedFull(_)))
            && (outcome.is_ok() || !error.is_refusal())
        {
            outcome = Err(error);
        }
    }
    outcome
}

fn refusal_of(error: &DurableError) -> PublishOutcome {
    let code = match error {
        DurableError::QueueFull(full) | DurableError::RetainedFull(full) => {
            return PublishOutcome::full(error.to_string(), full.of.name(), full.max);
        }
        DurableError::DiskFull | DurableError::Peer(_) => ReasonCode::QuotaExceeded,
        DurableError::Store(_)
        | DurableError::Unavailable
        | DurableError::Timeout
        | DurableError::NoLease => ReasonCode::UnspecifiedError,
    };
    PublishOutcome::refused(code, error.to_string())
}
