//! Sends retained messages for new subscriptions, as fast as the client takes them.
//!
//! ```text
//! SUBSCRIBE ─> page requested ──> page arrived ──> sent ──> next page … ──> finished
//! ```
//! If few rows have to be searched, the first page is read before the SUBACK leaves. Otherwise another thread searches
//! the store, and the page arrives as a [`Completion`]. Meanwhile the connection does other work.
//!
//! A retained message is left out if the client got a newer message of its topic first (protocols/messages.md, Retained messages).

use std::sync::Arc;
use std::time::Duration;

use tessera_inbox::{
    InsertOutcome, InsertRequest, InsertTargets, OverflowPolicy, QueueBound, QueueBounds, Queued,
    Target,
};
use tessera_mqtt::{ClientId, Message, Qos, SubscriptionId, TopicFilter, TopicName};
use tessera_retain::{MatchCursor, Matches, RetainedMessage};
use tessera_session::{Delivery, Grant, delivered_qos};
use tessera_shard::{ReadError, StepBudget};
use tessera_tenancy::TenantId;

use super::bulk::Taken;
use crate::clock::waited;
use crate::connection::session::completions::Completion;
use crate::connection::session::replay::{Page, QueuedRetained, Replays, TopicReplay};
use crate::connection::session::rights::end_behind;
use crate::connection::{End, Serving, Session};
use crate::metrics::DropReason;
use crate::outbox::{EndReason, HeldMessage, Position};
use crate::publish::room::reserve_if_full;
use crate::state::FrontendState;
use crate::store_bounds::{cost_of, lets_publishers_wait, limit_of, queue_bounds};
use crate::tenant::publisher_rights::RightsUnreadable;
use crate::tenant::retained_in_flight::Mark;

/// Rows that are searched before the SUBACK leaves.
const ROWS_AT_ONCE: u32 = 256;
/// Retained messages of one page.
const PAGE_MESSAGES_MAX: usize = 256;
/// Retained messages that a persistent session may have in its queue at the same time.
const QUEUED_MAX: usize = 64;
/// Retained messages that may be on their way into that queue and out of it.
const AWAITING_FETCH_MAX: usize = 256;
/// One that has not shown in the queue after this time was not stored, or was dropped there.
const FETCH_WAIT_MAX: Duration = Duration::from_secs(30);
/// Pause before a retained message that the queue did not take is read again.
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// Pause before a page is read again that the store could not give yet.
const READ_PAUSE: Duration = Duration::from_millis(100);
/// How long the client's packet after a SUBSCRIBE waits for the first retained messages.
const FIRST_WAIT_MAX: Duration = Duration::from_millis(500);

/// How a retained message is sent.
struct Sending {
    expires_at: Option<Duration>,
    qos: Qos,
    subscription_id: Option<SubscriptionId>,
    since: Position,
}

impl Session {
    /// Sends retained messages while the client takes them, and requests the next page. `true`: some were sent.
    pub(super) fn send_retained_messages(
        &mut self,
        state: &Arc<FrontendState>,
        taken: &mut Taken,
    ) -> bool {
        if self.replay.open().is_none() {
            return false;
        }
        let below = self.inbox.acknowledged_below;
        let are_acknowledged = |replays: &Replays| replays.are_acknowledged(below);
        if self.inbox.is_drained() || self.replay.open().is_some_and(are_acknowledged) {
            self.replay.note_drained();
        }
        self.forget_lost_retained(state.clock.now());
        let moved = self.send_pages(state, taken);
        if self.replay.end_recording() {
            self.outbox.stop_recording();
        }
        moved
    }

    /// Of fetched messages, the sequence numbers of the retained ones that follow a newer message of their topic.
    pub(super) fn superseded(&mut self, messages: &[Queued], denied: &[u64]) -> Vec<u64> {
        let Some(replays) = self.replay.open_mut() else {
            return Vec::new();
        };
        let mut superseded = Vec::new();
        for queued in messages {
            let (message, sequence) = (&queued.message, queued.sequence);
            let is_denied = denied.binary_search(&sequence).is_ok();
            if is_replayed(queued) {
                let since = replays.since_of(&message.topic, sequence);
                let is_superseded = |since| self.outbox.is_superseded(message, since);
                if !is_denied && since.is_some_and(is_superseded) {
                    superseded.push(sequence);
                }
            } else if !is_denied && !queued.is_shared {
                // A message of a shared subscription may have waited since long before the SUBSCRIBE.
                self.outbox.record_queued(message, sequence);
            }
        }
        superseded
    }

    fn forget_lost_retained(&mut self, now: Duration) {
        if let Some(replays) = self
            .replay
            .open_mut()
            .filter(|_| !self.inbox.may_have_more())
        {
            let is_lost = |one: &QueuedRetained| one.submitted_at + FETCH_WAIT_MAX <= now;
            let lost = replays.awaiting_fetch.partition_point(is_lost);
            replays.awaiting_fetch.drain(..lost);
        }
    }

    fn send_pages(&mut self, state: &Arc<FrontendState>, taken: &mut Taken) -> bool {
        let mut moved = false;
        while self.has_room_for_retained() && !taken.ends_turn() {
            let replays = self.replay.open_mut();
            let Some(replay) = replays.and_then(|replays| replays.pending.front_mut()) else {
                return moved;
            };
            // A refused command would have copied its message in vain. And the room is needed by devices that connect.
            let may_be_queued = self.inbox.is_persistent() && replay.options.qos > Qos::AtMostOnce;
            if may_be_queued && !replay.page.is_empty() && state.inbox.is_congested(self.tenant.id)
            {
                taken.note_congested_inbox();
            } else if let Some(retained) = replay.page.pop_front() {
                taken.add(&retained.message);
                // Such a topic comes from an older version. Many clients close the connection when they get one.
                let is_wildcard = replay.subscription.filter.has_wildcard();
                if is_wildcard && retained.message.has_disallowed_characters() {
                    continue;
                }
                let sending = Sending {
                    expires_at: retained.left.map(|left| replay.read_at + left),
                    qos: delivered_qos(retained.message.qos, replay.options.qos),
                    subscription_id: replay.subscription_id,
                    since: replay.since,
                };
                if let Some(mark) = replay.mark.clone() {
                    self.send_retained(state, retained, &sending, &mark);
                }
                moved = true;
            } else if replay.is_read_to_end {
                self.replay.end_first();
            } else if !self.read_at_once(state) {
                self.request_page(state);
                return moved;
            }
        }
        moved
    }

    /// Whether the client takes another retained message, and few enough are in its queue.
    fn has_room_for_retained(&self) -> bool {
        let may_send = |replays: &Replays| {
            !replays.is_reading
                && replays.queued < QUEUED_MAX
                && replays.awaiting_fetch.len() < AWAITING_FETCH_MAX
        };
        self.replay.open().is_some_and(may_send)
            && self.outbox.inspect(|outbound, bytes| {
                outbound.room_until_busy() > 0 && bytes < outbound.bounds().buffer_bytes_max / 2
            })
    }

    /// Whether more retained messages can be sent now. No signal tells of them.
    pub(crate) fn can_send_retained(&self) -> bool {
        let is_pending = |replays: &Replays| !replays.pending.is_empty();
        self.replay.open().is_some_and(is_pending)
            && !self.completions.is_between_turns()
            && self.has_room_for_retained()
    }

    /// Reads the first page of a subscription in this task. `false`: that would take too long.
    fn read_at_once(&mut self, state: &Arc<FrontendState>) -> bool {
        let Some(replays) = self.replay.open_mut() else {
            return false;
        };
        let (Some(replay), Some(budget)) = (replays.pending.front_mut(), &mut replays.at_once)
        else {
            return false;
        };
        let mark = Mark::now(&self.tenant.retained_in_flight);
        if replay.after.is_some() || !mark.is_settled() {
            return false;
        }
        let (read_at, now_ms) = (state.clock.now(), state.environment.now_ms());
        let (retain, filter) = (&state.retain, &replay.filter);
        let found =
            retain.matching_at_once(self.tenant.id, filter, PAGE_MESSAGES_MAX, now_ms, budget);
        // After an error, the other way of reading tries again.
        let Ok(Some(found)) = found else {
            replays.at_once = None;
            return false;
        };
        if has_unconfirmed_denial(state, self.tenant.id, &found) {
            return false;
        }
        let page = Page {
            number: replay.number,
            read_at,
            mark,
            found: Ok(found),
        };
        replay.take(page, &self.tenant.limits);
        true
    }

    /// Has the next page of the first subscription read elsewhere.
    fn request_page(&mut self, state: &Arc<FrontendState>) {
        let Some(replays) = self.replay.open_mut() else {
            return;
        };
        let Some(replay) = replays.pending.front_mut() else {
            return;
        };
        let (number, filter) = (replay.number, replay.filter.clone());
        let after = replay.after.take();
        // Throttling slows what is read from the client. But a search goes on by itself, for as long as the tenant has rows.
        let work = &self.tenant.counts.work;
        let rests = (after.is_some() && work.is_throttled()).then(|| Arc::clone(work));
        let (state, mark) = (
            Arc::clone(state),
            Mark::now(&self.tenant.retained_in_flight),
        );
        let (tenant, outbox) = (self.tenant.id, Arc::clone(&self.outbox));
        replays.is_reading = true;
        self.completions.push(async move {
            if let Some(work) = rests {
                // In a task of its own, because the tenant's other rests wait for it, also while this future is not polled.
                drop(tokio::spawn(async move { work.rest().await }).await);
            }
            mark.settled().await;
            let (read_at, found) = read_page(&state, tenant, &filter, after).await;
            let is_denied = |found| has_unconfirmed_denial(&state, tenant, found);
            if found.as_ref().is_ok_and(is_denied)
                && let Err(lag) = state.catch_up_config(tenant).await
            {
                end_behind(&outbox, lag);
            }
            Completion::Retained(Page {
                number,
                read_at,
                mark,
                found,
            })
        });
    }

    fn send_retained(
        &mut self,
        state: &Arc<FrontendState>,
        retained: RetainedMessage,
        sending: &Sending,
        mark: &Mark,
    ) {
        let topic = retained.message.topic.clone();
        if !self.may_receive_retained(&topic) {
            return;
        }
        let mut rights = state.publisher_rights.of(self.tenant.id);
        match rights.may_deliver_retained(retained.writer, &topic) {
            Ok(true) => {}
            Ok(false) => return self.outbox.note_dropped(DropReason::NotAuthorized, 1),
            Err(RightsUnreadable) => return self.outbox.end(EndReason::RightsUnreadable),
        }
        let is_latest = mark.deliver_latest(&topic, || {
            self.deliver_retained(state, retained, sending);
        });
        if !is_latest {
            self.replay.read_again(&topic);
        }
    }

    fn deliver_retained(
        &mut self,
        state: &Arc<FrontendState>,
        retained: RetainedMessage,
        sending: &Sending,
    ) {
        if self.inbox.is_persistent() && sending.qos > Qos::AtMostOnce {
            if self.outbox.is_superseded(&retained.message, sending.since) {
                return;
            }
            if let Some(replays) = self.replay.open_mut() {
                replays.queued += 1;
                replays.awaiting_fetch.push_back(QueuedRetained {
                    topic: detached(&retained.message.topic),
                    since: sending.since,
                    submitted_at: state.clock.now(),
                    sequence: None,
                });
            }
            self.queue_retained(state, retained, sending);
            return;
        }
        let ids: Vec<SubscriptionId> = sending.subscription_id.into_iter().collect();
        let grant = Grant {
            qos: sending.qos,
            retain: true,
            dup: false,
            sequence: None,
            subscription_ids: &ids,
            expires_at: sending.expires_at,
        };
        let (message, loan) = (&retained.message, None);
        let (since, now) = (sending.since, state.clock.now());
        let delivery = self.outbox.deliver_retained((message, &grant), since, now);
        if delivery == Some(Delivery::WouldOverflow) {
            let copy = HeldMessage {
                message,
                grant,
                loan,
            };
            // No publisher waits for it.
            drop(
                self.outbox
                    .hold(&state.tasks, &self.tenant.limits, &copy, false),
            );
        }
    }

    /// The inbox has answered for a retained message. `failed`: it has not queued the message.
    pub(crate) fn note_retained_queued(&mut self, failed: Option<Box<TopicReplay>>) {
        let failed = failed.filter(|failed| self.subscriptions.contains(&failed.subscription));
        self.replay.note_queued(failed.map(|failed| *failed));
    }

    /// Puts the message into the session's queue, which gives it its packet identifier. If that fails, its topic is read
    /// again: the client has its SUBACK, and could not tell that a message is missing.
    fn queue_retained(
        &mut self,
        state: &Arc<FrontendState>,
        retained: RetainedMessage,
        sending: &Sending,
    ) {
        let topic = retained.message.topic.clone();
        // See `is_replayed`.
        let message = Message {
            retain: false,
            ..retained.message
        };
        let mut request = InsertRequest {
            waited: waited(&message, sending.expires_at, state.clock.now()),
            now_ms: state.environment.now_ms(),
            message,
            writer: retained.writer,
            stamp: None,
            bounds: bounds_for_retained(queue_bounds(&self.tenant.limits, true)),
            origin: None,
            targets: InsertTargets::from([Target {
                client: ClientId::clone(&self.inbox.session.client),
                incarnation: self.inbox.session.incarnation,
                qos: sending.qos,
                retain: true,
                subscription_ids: sending.subscription_id.into_iter().collect(),
                share: None,
            }]),
        };
        let Some(again) = self.replay.begin_queueing(topic) else {
            return;
        };
        let (outbox, fits_empty_queue) = (Arc::clone(&self.outbox), request.fits_empty_queue());
        if lets_publishers_wait(&self.tenant.limits)
            && let Some(reserve) = reserve_if_full(state, &self.tenant)
        {
            request.bounds.bytes_max = request
                .bounds
                .bytes_max
                .min(reserve + cost_of(&request.message));
        }
        let submitted = state.inbox.submit_insert(self.tenant.id, &request);
        self.completions.push(async move {
            match async { submitted?.await }.await.as_deref() {
                // The client makes room in its own queue, but not in those of others.
                Ok([InsertOutcome::Refused { full }]) => {
                    if !fits_empty_queue || *full == QueueBound::TenantBytes {
                        outbox.note_overflow(limit_of(*full), 1);
                        return Completion::RetainedQueued(None);
                    }
                }
                Ok([InsertOutcome::Overflowed { dropped, .. }]) => {
                    outbox.note_dropped(DropReason::QueueFull, u64::from(*dropped));
                    return Completion::RetainedQueued(None);
                }
                Ok(_) => return Completion::RetainedQueued(None),
                Err(error) => tracing::debug!(%error, "retained message not queued yet"),
            }
            tokio::time::sleep(RETRY_PAUSE).await;
            Completion::RetainedQueued(Some(Box::new(again)))
        });
    }
}

/// A retained message can be read again later. So it waits for room, unless the tenant lets old messages give way.
const fn bounds_for_retained(bounds: QueueBounds) -> QueueBounds {
    let overflow = match bounds.overflow {
        OverflowPolicy::DropOldest => OverflowPolicy::DropOldest,
        OverflowPolicy::DropNewest | OverflowPolicy::RefusePublisher | OverflowPolicy::Exceed => {
            OverflowPolicy::RefusePublisher
        }
    };
    QueueBounds { overflow, ..bounds }
}

/// Reads a page, and tells when. It waits while the store cannot be read: the client has its SUBACK, and could not tell that
/// messages are missing.
async fn read_page(
    state: &FrontendState,
    tenant: TenantId,
    filter: &TopicFilter,
    after: Option<MatchCursor>,
) -> (Duration, Result<Matches, ReadError>) {
    loop {
        let (read_at, now_ms) = (state.clock.now(), state.environment.now_ms());
        let retain = &state.retain;
        let is_full = state
            .limits
            .tenant(tenant)
            .is_some_and(|limits| limits.is_memory_full());
        let limit = if is_full { 1 } else { PAGE_MESSAGES_MAX };
        let found = retain.matching(tenant, filter, after.clone(), limit, now_ms);
        match found.await {
            Err(error) if error.is_temporary() && !state.shutdown.is_cancelled() => {
                tracing::debug!(%error, "retained messages not read yet");
            }
            found => return (read_at, found),
        }
        tokio::time::sleep(READ_PAUSE).await;
    }
}

/// Whether this node denies the publisher of one of these messages, and another node may know better.
fn has_unconfirmed_denial(state: &FrontendState, tenant: TenantId, found: &Matches) -> bool {
    if !state.confirms_denials() {
        return false;
    }
    let mut rights = state.publisher_rights.of(tenant);
    let mut messages = found.messages.iter();
    messages.any(|one| rights.may_deliver_retained(one.writer, &one.message.topic) == Ok(false))
}

/// Whether a queued message is a retained one for a new subscription. Only that is delivered with RETAIN and stored
/// without: a live message that keeps the flag, by Retain As Published, has it in both places.
const fn is_replayed(queued: &Queued) -> bool {
    queued.retain && !queued.message.retain
}

/// A copy that does not keep the memory of its whole message alive.
fn detached(topic: &TopicName) -> TopicName {
    TopicName::try_from(topic.as_str()).unwrap_or_else(|_| topic.clone())
}

impl Serving {
    /// Writes the SUBACK, then the retained messages that arrive within [`FIRST_WAIT_MAX`]. Only then the client's next
    /// packet is answered: many clients send a PINGREQ and take its answer for the end of the retained messages.
    pub(crate) async fn send_first_retained(&mut self) -> Result<(), End> {
        let budget = StepBudget::of_rows(ROWS_AT_ONCE);
        self.session.replay.set_at_once(Some(budget));
        let deadline = tokio::time::Instant::now() + FIRST_WAIT_MAX;
        loop {
            self.take_messages()?;
            self.session.replay.set_at_once(None);
            self.write()?;

            let is_between_turns = self.session.completions.is_between_turns();
            let has_more = |replays: &Replays| replays.is_reading || is_between_turns;
            if !self.session.replay.open().is_some_and(has_more) || self.is_blocked() {
                return Ok(());
            }
            self.turn_permit = None;
            let completion = tokio::select! {
                biased;
                () = self.session.outbox.woken() => continue,
                completion = self.session.completions.next() => completion,
                () = tokio::time::sleep_until(deadline) => return Ok(()),
            };
            if is_between_turns {
                self.acquire_turn_permit().await;
            }
            self.complete(completion)?;
        }
    }
}
