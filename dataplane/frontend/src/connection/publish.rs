//! A PUBLISH of the client: rate, authorisation, receivers, acknowledgement.

mod conditional;
mod delivery_recorder;
mod earlier_wills;
mod full_queue;
mod interleave;
mod large_packets;
mod look_ahead;
pub(super) mod qos2;
mod rate_wait;
mod room_wait;
mod storing;

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use tessera_inbox::PublishOrigin;
use tessera_mqtt::{Message, PacketId, Qos, ReasonCode};
use tessera_session::{InboundPublish, Ticket};
use tessera_tenancy::is_http_client;

use self::conditional::take_expected_version;
use self::delivery_recorder::DeliveryRecorder;
use self::storing::OnRefusal;
use super::session::completions::{PendingPublish, PublishOutcome};
use super::session::rate::{Pause, RateDecision};
use super::{End, Serving, Session, Step};
use crate::diagnostics::{Affected, Loss};
use crate::publish::interleaving::can_interleave;
use crate::publish::route::{
    BURST_RECEIVERS_MIN, ClientTerms, FanOut, Publication, Routed, Transient,
};
use crate::publish::targets::{Origin, Targets};
use crate::store_bounds::can_ever_queue;
use crate::tenant::retained_in_flight::RetainedPublish;
use crate::tenant::store_batch::STORE_TIMEOUT;

/// A blocked publish is tried again after as long as it has waited already, within these bounds.
const BLOCKED_PAUSE_MIN: Duration = Duration::from_millis(1);
const BLOCKED_PAUSE_MAX: Duration = Duration::from_millis(50);

/// A PUBLISH of the client.
#[derive(Debug)]
pub(super) struct ReceivedPublish {
    pub(super) publish: InboundPublish,
    /// See [`Publication::expires_at`].
    pub(super) expires_at: Option<Duration>,
}

/// A QoS 2 publish of a persistent session. Each receiver gets it once, however often the client sends it.
#[derive(Debug, Clone)]
struct Qos2Publish {
    id: PacketId,
    origin: PublishOrigin,
    /// An earlier connection has read it, and may have handed it to some receivers.
    is_repeated: bool,
    recorder: DeliveryRecorder,
}

/// A publish that is being handed to many receivers.
pub(super) struct LargeFanOut {
    ticket: Option<Ticket>,
    qos2: Option<Qos2Publish>,
    publication: Publication,
    /// `None`: the receivers are still to be found.
    targets: Option<Arc<Targets>>,
    fan_out: FanOut,
    /// It has many stored receivers, and the publishes behind it may have the same ones.
    pub(super) may_interleave: bool,
}

impl fmt::Debug for LargeFanOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LargeFanOut").finish_non_exhaustive()
    }
}

/// What the tenant's rates and the client's policy say to a publish.
#[derive(Debug, Clone, Copy)]
enum Admission {
    Accepted,
    /// It needs nothing more: its answer is prepared.
    Refused,
    /// It is tried again after this pause.
    Paused(Pause),
}

impl Serving {
    /// Hands a message of the client to its receivers. Returns a step if that has to wait for something.
    pub(super) fn handle_publish(
        &mut self,
        publish: ReceivedPublish,
    ) -> Result<Option<Box<Step>>, End> {
        match self.admit_publish(&publish.publish)? {
            Admission::Accepted => self.route_publish(publish),
            Admission::Refused => Ok(None),
            Admission::Paused(pause) => Ok(Some(Box::new(Step::Pause { publish, pause }))),
        }
    }

    /// The same for a message that is [admitted](Self::admit_publish).
    #[inline(always)]
    fn route_publish(&mut self, publish: ReceivedPublish) -> Result<Option<Box<Step>>, End> {
        match self.has_room(&publish.publish) {
            true => self.route_with_room(publish),
            false => Ok(Some(Box::new(Step::WaitForRoom(publish)))),
        }
    }

    #[inline(always)]
    fn route_with_room(&mut self, mut publish: ReceivedPublish) -> Result<Option<Box<Step>>, End> {
        if publish.publish.message.retain
            && self.session.is_inner()
            && let Some(version) = take_expected_version(&mut publish.publish.message)
        {
            return Ok(Some(Box::new(Step::PublishIf(publish, version))));
        }
        if publish.publish.message.qos == Qos::ExactlyOnce && self.session.inbox.is_persistent() {
            return Ok(Some(Box::new(Step::PublishQos2(publish))));
        }
        let large = self.fan_out(publish, None)?;
        Ok(large.map(|large| Box::new(Step::FanOut(large))))
    }

    /// Charges a publish to the tenant's rates, and checks the client's policy.
    #[inline]
    fn admit_publish(&mut self, publish: &InboundPublish) -> Result<Admission, End> {
        let can_refuse = publish.ticket.is_none() || self.link.is_v5();
        let session = &mut self.session;
        if session.ignores_publishes
            && let Some(ticket) = publish.ticket
        {
            self.ignore_publish(ticket, publish.message.body_bytes());
            return Ok(Admission::Refused);
        }
        // Some receivers may have such a message. A refusal would end what keeps them from getting it twice.
        let repeated = session.inbox.repeated_qos2(&self.state, publish);
        let can_refuse = can_refuse && repeated.is_none() && !session.is_integration();
        let (limits, now) = (&session.tenant.limits, (self.state.clock, self.now));
        let bytes = publish.message.body_bytes();
        let is_http =
            || publish.ticket.is_some() && is_http_client(session.outbox.client().as_bytes());
        match session
            .rate_limit
            .check(limits, now, (bytes, &session.charges), can_refuse, is_http)
        {
            RateDecision::Accept => {}
            RateDecision::Pause(pause) => return Ok(Admission::Paused(pause)),
            RateDecision::Refuse(refusal) => {
                self.turn.note_refusal();
                self.turn.note_refused_bytes(bytes);
                self.reporter()
                    .note_rate_limited(&refusal, &publish.message.topic);
                if let Some(ticket) = publish.ticket {
                    let outcome = PublishOutcome::at_limit(&refusal);
                    self.link.complete_publish(ticket, outcome)?;
                }
                return Ok(Admission::Refused);
            }
        }
        session.charges.add_publish(bytes);
        Ok(match self.check_policy(publish)? {
            true => Admission::Accepted,
            false => Admission::Refused,
        })
    }

    /// `false`: the client's policy denies the publish, and its answer is prepared.
    #[inline]
    fn check_policy(&mut self, publish: &InboundPublish) -> Result<bool, End> {
        if self.session.may_publish(&publish.message) {
            return Ok(true);
        }
        self.session.tenant.counts.add_denied();
        let text = "the credential's policy does not allow publishing to this topic";
        let outcome = PublishOutcome::refused(ReasonCode::NotAuthorized, text);
        self.refuse_publish(publish, outcome).map(|()| false)
    }

    /// Answers and counts a message that no receiver gets.
    #[cold]
    pub(super) fn refuse_publish(
        &mut self,
        publish: &InboundPublish,
        outcome: PublishOutcome,
    ) -> Result<(), End> {
        let (state, session, reason) = (&self.state, &mut self.session, outcome.code);
        match (publish.ticket, session.inbox.repeated_qos2(state, publish)) {
            (Some(ticket), Some(id)) => {
                let repeated = (ticket, id, &publish.message);
                session.refuse_repeated(state, repeated, outcome, self.now);
            }
            (Some(ticket), None) => self.link.complete_publish(ticket, outcome)?,
            (None, _) => {}
        }
        self.turn.note_refusal();
        self.reporter()
            .note_refused(reason, Some(&publish.message.topic));
        Ok(())
    }

    /// Hands the message to its receivers and prepares its acknowledgement. Returns what is left if that needs several turns.
    /// Receivers that already have the number of `qos2` skip the message.
    fn fan_out(
        &mut self,
        received: ReceivedPublish,
        qos2: Option<Qos2Publish>,
    ) -> Result<Option<Box<LargeFanOut>>, End> {
        let in_flight = &self.session.tenant.retained_in_flight;
        let retained = RetainedPublish::begin(in_flight, &received.publish.message);
        self.fan_out_with(received, qos2, retained)
    }

    /// The same. Without `retained`, the message does not go to the store of retained messages.
    #[inline(always)]
    fn fan_out_with(
        &mut self,
        received: ReceivedPublish,
        qos2: Option<Qos2Publish>,
        retained: Option<RetainedPublish>,
    ) -> Result<Option<Box<LargeFanOut>>, End> {
        let ReceivedPublish {
            publish,
            expires_at,
        } = received;
        let is_v3_repeat = publish.dup && !self.link.is_v5();
        let session = &mut *self.session;
        let targets = session.known_targets(&publish.message);
        let tenant = &session.tenant;
        // MQTT 3 would for ever repeat a message that is larger than a queue, so that one is dropped and counted.
        let refusable = !is_v3_repeat || can_ever_queue(&tenant.limits, &publish.message);
        let publication = Publication {
            message: publish.message,
            expires_at,
            writer: session.device.identity.principal,
            origin: qos2.as_ref().map(|qos2| qos2.origin.clone()),
            refusable,
        };
        // A large payload needs a permit to be stored.
        let at_once = targets.as_ref().filter(|_| !publication.message.is_large());
        let has_more = !self.link.unread.is_empty();
        let terms = ClientTerms {
            is_repeated: qos2.as_ref().is_some_and(|qos2| qos2.is_repeated),
            is_in_burst: has_more
                && at_once.is_some_and(|all| all.local.len() >= BURST_RECEIVERS_MIN),
            is_room_checked: session.charges.has_stored(),
            has_pending_predecessor: session.waiting_bytes > 0,
        };
        let mut fan_out = FanOut::of_client(retained, terms);
        let mut may_interleave = false;
        if let Some(targets) = at_once {
            let receivers = targets.len();
            self.turn.note_work(receivers);
            if terms.is_in_burst {
                self.turn.note_burst();
            }
            may_interleave = has_more && can_interleave(&publication.message, targets);
            if !may_interleave && fan_out.turn(&self.state, tenant, &publication, targets, self.now)
            {
                self.count_copies(&publication.message, receivers, &fan_out.routed);
                if publish.ticket.is_some() || !fan_out.routed.store_futures.is_empty() {
                    let (ticket, routed) = (publish.ticket, fan_out.routed);
                    self.acknowledge_when_stored(ticket, qos2, &publication, routed, receivers)?;
                }
                return Ok(None);
            }
        }
        Ok(Some(Box::new(LargeFanOut {
            ticket: publish.ticket,
            qos2,
            publication,
            targets,
            fan_out,
            may_interleave,
        })))
    }

    /// Hands a message to many receivers, and lets other tasks run in between. It also waits while the message is blocked.
    /// The client's next packet waits, so that its messages stay in order.
    pub(super) async fn fan_out_in_turns(&mut self, large: LargeFanOut) -> Result<(), End> {
        let LargeFanOut {
            ticket,
            qos2,
            publication,
            targets,
            mut fan_out,
            ..
        } = large;
        let tenant = Arc::clone(&self.session.tenant);
        fan_out.note_predecessor(self.session.waiting_bytes > 0);
        let mut targets = match targets {
            Some(targets) => targets,
            None => self.session.find_targets(&publication.message).await?,
        };
        let (message, mut permit) = (&publication.message, None);
        if message.is_large() && fan_out.needs_store(message, &targets) {
            permit = Some(Box::pin(self.wait_to_store(&tenant, message, &mut fan_out)).await?);
            targets = self.session.find_targets(message).await?;
        }
        fan_out.check_room_again();
        let mut blocked: Option<(Duration, usize)> = None;
        while !fan_out.turn(&self.state, &tenant, &publication, &targets, self.now) {
            if fan_out.is_blocked() {
                // A message for many queues may need many allowances, so the time counts from its last progress.
                let copies = fan_out.routed.stored_copies;
                let last = blocked.filter(|&(_, before)| before == copies);
                let (since, _) = *blocked.insert(last.unwrap_or((self.now, copies)));
                self.pause_blocked(self.now.saturating_sub(since)).await?;
                fan_out.note_predecessor(self.session.waiting_bytes > 0);
                if !fan_out.has_begun() {
                    targets = self.session.find_targets(&publication.message).await?;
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
        self.count_copies(&publication.message, targets.len(), &fan_out.routed);
        self.acknowledge_when_stored(ticket, qos2, &publication, fan_out.routed, targets.len())
    }

    /// Does the connection's other work before a blocked publish is tried again.
    async fn pause_blocked(&mut self, waited: Duration) -> Result<(), End> {
        if waited >= STORE_TIMEOUT {
            return Err(End::unknown_outcome(&Transient::Timeout));
        }
        self.submit_batches();
        self.pass_on_acknowledgements();
        self.turn_permit = None;
        let pause = waited.clamp(BLOCKED_PAUSE_MIN, BLOCKED_PAUSE_MAX);
        self.write_during(tokio::time::sleep(pause)).await;
        self.complete_ready()?;
        self.exchange_in_turns().await
    }

    /// Counts the copies of a routed message for the tenant's rates. A message without any is traced as lost.
    #[inline]
    fn count_copies(&mut self, message: &Message, receivers: usize, routed: &Routed) {
        let session = &mut self.session;
        if receivers == 0 && !message.retain {
            let affected = Affected::new(session.outbox.client(), &message.topic);
            let diagnostics = &session.tenant.counts.diagnostics;
            diagnostics.trace_loss(Loss::NoReceivers, 1, affected);
        }
        let (bytes, stored) = (message.body_bytes(), routed.stored_copies);
        session.charges.add_copies(bytes, receivers, stored);
        self.turn.note_stored(stored);
        // Nobody waits for a message of QoS 0 in a backlog, and the client's next connection must not overtake it.
        session.needs_flush |=
            stored > usize::from(message.retain) && message.qos == Qos::AtMostOnce;
    }

    fn acknowledge_when_stored(
        &mut self,
        ticket: Option<Ticket>,
        qos2: Option<Qos2Publish>,
        publication: &Publication,
        routed: Routed,
        receivers: usize,
    ) -> Result<(), End> {
        let is_v5 = self.link.is_v5();
        let is_told_of_full_disk = qos2.is_some() && self.is_told_of_full_disk();
        let session = &mut self.session;
        let bytes = publication.message.body_bytes();
        let is_waiting = !routed.store_futures.is_empty() || qos2.is_some();
        let (store_futures, since) = (routed.store_futures, self.now);
        let mut pending = |ticket| {
            session.waiting_bytes += bytes;
            PendingPublish {
                ticket,
                waiting_bytes: bytes,
                since,
            }
        };
        match (ticket, qos2) {
            (Some(ticket), Some(qos2)) => {
                let on_refusal = match (is_v5, is_told_of_full_disk) {
                    (true, true) => OnRefusal::Tell,
                    (true, false) => OnRefusal::TellUnlessDiskFull,
                    (false, _) => OnRefusal::Disconnect,
                };
                let (pending, publish) = (pending(ticket), (&qos2, &publication.message));
                session.store_qos2(&self.state, pending, publish, store_futures, on_refusal);
            }
            (Some(ticket), None) if is_waiting => {
                let pending = pending(ticket);
                session.store(pending, store_futures, is_v5);
            }
            (None, _) if is_waiting => session.store_qos0(store_futures),
            (Some(ticket), None) => {
                let code = if receivers > 0 || publication.message.retain {
                    ReasonCode::Success
                } else {
                    ReasonCode::NoMatchingSubscribers
                };
                self.turn.note_acknowledged();
                self.link
                    .complete_publish(ticket, PublishOutcome::plain(code))?;
            }
            (None, _) => {}
        }
        Ok(())
    }
}

impl Session {
    /// The receivers of a message, if they are found without a long search.
    #[inline]
    fn known_targets(&mut self, message: &Message) -> Option<Arc<Targets>> {
        // Such a topic is accepted only to remove a retained message of an older version: no subscriber gets it.
        let removes = message.retain && message.payload.is_empty();
        if removes && message.has_disallowed_characters() {
            return Some(Arc::default());
        }
        let publisher = Origin::of(self.outbox.client(), &self.device.identity);
        let cache = &mut self.target_cache;
        cache.targets(&self.tenant, &message.topic, publisher)
    }

    /// The receivers of a message, also if that needs a long search.
    async fn find_targets(&mut self, message: &Message) -> Result<Arc<Targets>, End> {
        if let Some(targets) = self.known_targets(message) {
            return Ok(targets);
        }
        let publisher = Origin::of(self.outbox.client(), &self.device.identity);
        let cache = &mut self.target_cache;
        let found = cache.search(&self.tenant, &message.topic, publisher).await;
        found.ok_or_else(|| End::unknown_outcome(&"receivers not found"))
    }
}
