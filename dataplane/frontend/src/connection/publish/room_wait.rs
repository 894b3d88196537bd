//! A PUBLISH that waits for [room](crate::publish::room) in its tenant's storage. No receiver has it yet, so a client that reconnects
//! and repeats it causes no copies. The client is [served meanwhile](crate::connection::serve::read_ahead).

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::Message;
use tessera_session::{Event, InboundPublish};
use tessera_tenancy::LimitCode;
use tokio::time::{Instant, sleep};

use super::ReceivedPublish;
use super::storing::refusal_of;
use crate::connection::{End, Serving, Step};
use crate::outbox::full::Full;
use crate::publish::room::{Amount, has_room_everywhere, limit_reached};
use crate::store_bounds::{STORED_FIELDS_BYTES, cost_of, lets_publishers_wait};
use crate::tenant::Tenant;
use crate::tenant::store_batch::STORE_TIMEOUT;
use crate::tenant::store_future::Refused;

/// The pause while the client's earlier messages are being stored.
const OWN_MESSAGES_PAUSE: Duration = Duration::from_millis(1);
/// The mean pause between two checks. It is the same for all, so that a new message has no better chance than an old one.
const CHECK_PAUSE: Duration = Duration::from_millis(100);
/// Each waiting publisher adds this to the pause. So a fleet of any size costs a thousand checks a second, and returns no faster.
const PAUSE_PER_PUBLISHER: Duration = Duration::from_millis(1);
/// A check of many queues is followed by a pause of this many times its length.
const PAUSE_FACTOR: u32 = 20;
/// A wait is reported after this time, and again after each further one.
const REPORT_AFTER: Duration = Duration::from_secs(1);
/// No consumer makes room among retained messages, and the client's other messages wait behind this one. So a client that can be
/// told is refused after this time.
const RETAINED_WAIT_MAX: Duration = Duration::from_secs(10);

/// What a check has found.
enum Check {
    HasRoom,
    /// The client's earlier messages may take the room, or the stores cannot be read now.
    Unknown,
    Reached(LimitCode),
}

impl Serving {
    /// Whether the message can go to its receivers without a look at their queues.
    #[inline]
    pub(super) fn has_room(&self, publish: &InboundPublish) -> bool {
        let on_the_way = || self.on_the_way(&publish.message);
        publish.ticket.is_none()
            || has_room_everywhere(
                &self.state,
                &self.session.tenant,
                &publish.message,
                on_the_way,
            )
    }

    /// The client's messages before this one that are not acknowledged. Those that were only looked ahead at count as this one.
    fn on_the_way(&self, message: &Message) -> Amount {
        let messages = self
            .link
            .inbound
            .unacknowledged_publishes()
            .saturating_sub(1) as u64;
        let routed = self.session.waiting_bytes as u64 + messages * STORED_FIELDS_BYTES;
        Amount {
            messages,
            bytes: routed.max(messages * cost_of(message)),
        }
    }

    /// Hands the message to its receivers when it has room. Returns the step that follows.
    pub(crate) async fn wait_for_room(
        &mut self,
        received: ReceivedPublish,
    ) -> Result<Option<Box<Step>>, End> {
        let (publish, tenant) = (&received.publish, Arc::clone(&self.session.tenant));
        let since = Instant::now();
        let (mut waiting, mut reported_at, mut known_at) = (None, since, since);
        loop {
            let began = Instant::now();
            let pause = match self.check_room(&publish.message).await? {
                Check::HasRoom => break,
                Check::Unknown
                    if known_at.elapsed() >= STORE_TIMEOUT && self.session.waiting_bytes == 0 =>
                {
                    return Err(End::unknown_outcome(&"the tenant's storage cannot be read"));
                }
                Check::Unknown => OWN_MESSAGES_PAUSE
                    .max(known_at.elapsed() / 4)
                    .min(CHECK_PAUSE),
                Check::Reached(limit) if self.is_refused(limit, since.elapsed()) => {
                    return self.refuse_for_room(publish, limit).map(|()| None);
                }
                Check::Reached(_) if self.has_client_left() => {
                    self.leave_unanswered(publish);
                    return Ok(None);
                }
                Check::Reached(limit) => {
                    waiting.get_or_insert_with(|| tenant.room.add_waiting_publisher());
                    known_at = Instant::now();
                    if reported_at.elapsed() >= REPORT_AFTER {
                        reported_at = known_at;
                        self.report_waiting(limit);
                    }
                    pause_of(&tenant).max(began.elapsed() * PAUSE_FACTOR)
                }
            };
            self.serve_for(pause).await?;
        }
        // The policy may have changed meanwhile.
        match self.check_policy(publish)? {
            true => self.route_with_room(received),
            false => Ok(None),
        }
    }

    async fn check_room(&mut self, message: &Message) -> Result<Check, End> {
        if !lets_publishers_wait(&self.session.tenant.limits) {
            return Ok(Check::HasRoom);
        }
        let targets = self.session.find_targets(message).await?;
        let (state, tenant) = (Arc::clone(&self.state), Arc::clone(&self.session.tenant));
        let on_the_way = self.on_the_way(message);
        let checking = limit_reached(&state, &tenant, (message, &targets), on_the_way);
        Ok(match self.write_during(checking).await {
            Ok(None) => Check::HasRoom,
            Ok(Some(limit)) if on_the_way.messages == 0 => Check::Reached(limit),
            Ok(Some(_)) | Err(_) => Check::Unknown,
        })
    }

    /// Does the connection's other work for this time. Requests of the REST API are among it, because the wait may last for days.
    async fn serve_for(&mut self, time: Duration) -> Result<(), End> {
        self.submit_batches();
        // A client that dies meanwhile must get its will.
        let is_heard = self.may_read_ahead() && self.holds_lease();
        self.session.run_keep_alive(&self.state, is_heard);
        if let Some(behind) = self.session.rate_limit.behind_mut() {
            behind.subscribes = Some(VecDeque::new());
        }
        self.serve_until(sleep(time)).await?;
        self.pause_keep_alive();
        Box::pin(self.handle_overtaking_subscribes()).await?;
        self.complete_ready()?;
        if self.session.outbox.has_mail() {
            Box::pin(self.handle_mailbox_requests()).await?;
        }
        self.exchange_in_turns().await?;
        self.now = self.state.clock.now();
        Ok(())
    }

    async fn handle_overtaking_subscribes(&mut self) -> Result<(), End> {
        while let Some(behind) = self.session.rate_limit.behind_mut() {
            let Some(packet) = behind.subscribes.as_mut().and_then(VecDeque::pop_front) else {
                behind.subscribes = None;
                break;
            };
            let event = self.handle_packet(packet, &self.session.outbox.traces())?;
            if let Event::Subscribe(request) = event {
                self.subscribe(request).await?;
            }
        }
        Ok(())
    }

    /// Nothing is read behind a DISCONNECT, not even the end of the stream.
    fn has_client_left(&self) -> bool {
        let behind = self.session.rate_limit.behind();
        self.is_client_gone() || behind.is_some_and(|behind| behind.disconnect.is_some())
    }

    /// The client has gone, and sends this message and the later ones of QoS 1 and 2 again when it is back. Its other packets
    /// are still handled.
    fn leave_unanswered(&mut self, publish: &InboundPublish) {
        self.session.ignores_publishes = true;
        if let Some(ticket) = publish.ticket {
            self.ignore_publish(ticket, publish.message.body_bytes());
        }
    }

    /// The time of an HTTP request is bounded, so it never waits.
    fn is_refused(&self, limit: LimitCode, waited: Duration) -> bool {
        self.session.is_inner()
            || (is_of_retained(limit) && self.link.is_v5() && waited >= RETAINED_WAIT_MAX)
    }

    fn refuse_for_room(&mut self, publish: &InboundPublish, limit: LimitCode) -> Result<(), End> {
        let full = Full::at_limit(&self.session.tenant.limits, limit);
        let refused = match is_of_retained(limit) {
            true => Refused::RetainedFull(full),
            false => Refused::QueueFull(full, None),
        };
        self.refuse_publish(publish, refusal_of(&refused))
    }

    fn report_waiting(&self, limit: LimitCode) {
        let (state, counts) = (&self.state, &self.session.tenant.counts);
        let value = Full::at_limit(&counts.limits, limit).max;
        counts.report_limit(limit, value, || state.environment.date_ms());
    }
}

fn is_of_retained(limit: LimitCode) -> bool {
    [LimitCode::RetainedBytes, LimitCode::RetainedMessages].contains(&limit)
}

/// It varies, so that publishers do not find room in the same order each time.
fn pause_of(tenant: &Tenant) -> Duration {
    let mean = CHECK_PAUSE + PAUSE_PER_PUBLISHER * tenant.room.waiting_publishers();
    mean.mul_f64(0.5 + tenant.rng.below(1_000) as f64 / 1_000.0)
}
