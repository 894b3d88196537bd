//! Hands the messages of one batch to the connections of this node.
//!
//! The tenant decides how many receivers a batch has. So other tasks run in between, as they do while a connection publishes
//! (protocols/load.md, Fairness).

use std::sync::Arc;
use std::time::Duration;

use tessera_dist::{NodeSession, SessionIncarnation};
use tessera_inbox::{LiveGrant, LiveOutcome, PublishOrigin, WillNumber};
use tessera_mqtt::{ClientId, Message, TopicName};
use tessera_session::Delivery;

use crate::metrics::DropReason;
use crate::outbox::{HeldCopies, HeldCopy, join_held};
use crate::peers::{
    Clocks, Copies, Item, WireMessage, WireOrigin, WireOwner, client_id, subscription_ids,
};
use crate::publish::route::{BURST_RECEIVERS_MIN, RECEIVERS_PER_TURN};
use crate::publish::targets::{LocalTarget, MATCHES_MAX, Targets};
use crate::state::FrontendState;
use crate::tenant::Tenant;
use crate::tenant::deduplication::Receivers;

/// Work after which other tasks run. A message is one unit, and so is each of its receivers.
const WORK_PER_TURN: usize = 2 * RECEIVERS_PER_TURN;
/// A batch rests only while it is younger than this, because all publishers of the sender's node wait behind it.
const RESTING_AGE_MAX: Duration = Duration::from_secs(4);
/// Pause before it is checked again whether this node hears of the sender's session.
const UNWATCHED_PAUSE: Duration = Duration::from_millis(50);

/// The rest of the batch is never delivered: the sender's node session has ended, or this node stops.
#[derive(Debug, Clone, Copy)]
pub(super) struct Interrupted;

/// One batch on its way to the receivers.
pub(super) struct BatchDelivery<'a> {
    state: &'a Arc<FrontendState>,
    tenant: &'a Arc<Tenant>,
    sender: NodeSession,
    clocks: Clocks,
    /// Since other tasks last ran.
    work: usize,
    /// The part of it that the sender's node has not counted for its throttle: the receivers after the first of each message.
    fan_out_work: usize,
    /// Consecutive messages often have the same topic.
    last_match: Option<Match>,
    /// Some receivers are woken only at the end of the batch.
    is_in_burst: bool,
    copies: Copies,
}

/// A message of the batch.
#[derive(Clone)]
struct Received {
    message: Message,
    expires_at: Option<Duration>,
    origin: Option<PublishOrigin>,
    is_refusable: bool,
    /// Whether its transient receivers are woken later, because more messages follow.
    is_in_burst: bool,
}

/// Whether the transient sessions have had a message before, and its copies that wait behind full queues.
enum Attempt {
    First(Option<HeldCopies>),
    Repeated(Option<HeldCopies>),
}

/// The transient sessions that get the messages of one topic and publisher.
struct Match {
    topic: TopicName,
    publisher: Option<ClientId>,
    /// That of the tenant's subscriptions before the match.
    generation: u64,
    targets: Arc<[LocalTarget]>,
}

impl<'a> BatchDelivery<'a> {
    pub(super) fn new(
        state: &'a Arc<FrontendState>,
        tenant: &'a Arc<Tenant>,
        sender: NodeSession,
        clocks: Clocks,
    ) -> Self {
        Self {
            state,
            tenant,
            sender,
            clocks,
            work: 0,
            fan_out_work: 0,
            last_match: None,
            is_in_burst: false,
            copies: Copies::default(),
        }
    }

    /// Delivers the next item, and returns its copies that wait behind full queues. `has_more`: it is not the last one.
    pub(super) async fn deliver(
        &mut self,
        item: Item,
        has_more: bool,
    ) -> Result<Option<HeldCopies>, Interrupted> {
        let is_refusable = matches!(item, Item::Refusable { .. });
        let (message, origin, owners) = match item {
            Item::Everybody { message, origin } | Item::Refusable { message, origin } => {
                (message, origin, None)
            }
            Item::Owner {
                message,
                origin,
                owner,
            } => (message, origin, Some(vec![owner])),
            Item::Owners {
                message,
                origin,
                owners,
            } => (message, origin, Some(owners)),
            Item::Part(_) => return Ok(None),
        };
        let Some(received) = self.read(message, origin.as_ref(), is_refusable) else {
            return Ok(None);
        };
        let Some(owners) = owners else {
            return self.deliver_to_transient(received, has_more).await;
        };
        for turn in owners.chunks(RECEIVERS_PER_TURN) {
            self.take_turn(turn.len()).await?;
            turn.iter()
                .for_each(|owner| self.give_to_owner(&received, owner));
        }
        Ok(None)
    }

    /// Wakes the receivers that still sleep. Returns what the sender has to charge.
    pub(super) fn finish(self) -> Copies {
        if self.is_in_burst {
            self.tenant.deferred_wakeups.end_burst();
        }
        self.copies
    }

    fn read(
        &self,
        message: WireMessage,
        origin: Option<&WireOrigin>,
        is_refusable: bool,
    ) -> Option<Received> {
        Some(Received {
            expires_at: message.expires_at(self.clocks),
            message: message.read()?,
            origin: origin.and_then(WireOrigin::read),
            is_refusable,
            is_in_burst: false,
        })
    }

    async fn deliver_to_transient(
        &mut self,
        mut received: Received,
        has_more: bool,
    ) -> Result<Option<HeldCopies>, Interrupted> {
        // The match counts like one receiver.
        self.take_turn(1).await?;
        let found = self.find_match(&received).await?;
        let targets = &found.targets;
        received.is_in_burst = has_more && targets.len() >= BURST_RECEIVERS_MIN;
        self.is_in_burst |= received.is_in_burst;
        let attempt = match received.origin {
            None => Attempt::First(self.give_in_turns(&received, targets).await?),
            Some(_) => self.give_at_once(&received, targets).await?,
        };
        if matches!(attempt, Attempt::First(_)) {
            self.copies.add_further(&received.message, targets.len());
        }
        self.last_match = Some(found);
        let (Attempt::First(held) | Attempt::Repeated(held)) = attempt;
        Ok(held)
    }

    async fn give_in_turns(
        &mut self,
        received: &Received,
        targets: &[LocalTarget],
    ) -> Result<Option<HeldCopies>, Interrupted> {
        let mut held = Vec::new();
        for turn in targets.chunks(RECEIVERS_PER_TURN) {
            self.take_turn(turn.len()).await?;
            held.extend(received.give(self.state, self.tenant, turn));
        }
        Ok(join_held(&held))
    }

    /// A second attempt must not find a message half delivered. So one that may come again takes no turns. For many receivers
    /// it runs on a thread that serves no sockets.
    async fn give_at_once(
        &mut self,
        received: &Received,
        targets: &Arc<[LocalTarget]>,
    ) -> Result<Attempt, Interrupted> {
        self.take_turn(targets.len()).await?;
        if targets.len() <= WORK_PER_TURN {
            return Ok(received.give_once(self.state, self.tenant, targets));
        }
        let (state, sender) = (Arc::clone(self.state), self.sender);
        let (received, targets) = (received.clone(), Arc::clone(targets));
        let giving = self.tenant.run_long(move |tenant| {
            check_live(tenant, sender)?;
            Ok(received.give_once(&state, tenant, &targets))
        });
        giving.await.unwrap_or(Err(Interrupted))
    }

    async fn find_match(&mut self, received: &Received) -> Result<Match, Interrupted> {
        let (topic, generation) = (&received.message.topic, self.tenant.local.generation());
        let publisher = received.origin.as_ref().map(|origin| &origin.client);
        if let Some(last) = self.last_match.take()
            && (last.generation, &last.topic, last.publisher.as_ref())
                == (generation, topic, publisher)
        {
            return Ok(last);
        }
        let targets = match Targets::of_members(self.tenant, topic, publisher, MATCHES_MAX) {
            Some(targets) => targets,
            None => {
                let (topic, publisher) = (topic.clone(), publisher.cloned());
                let searching = self.tenant.run_long(move |tenant| {
                    Targets::of_members(tenant, &topic, publisher.as_ref(), usize::MAX)
                });
                let targets = searching.await.flatten().ok_or(Interrupted)?;
                self.check_sender().await?;
                targets
            }
        };
        Ok(Match {
            topic: topic.clone(),
            publisher: publisher.cloned(),
            generation,
            targets: targets.into(),
        })
    }

    fn give_to_owner(&self, received: &Received, owner: &WireOwner) {
        let Some(client) = client_id(&owner.client) else {
            return;
        };
        let (publishes, origin) = (&self.tenant.delivered_publishes, received.origin.as_ref());
        let _delivering = publishes.lock_delivery(origin);
        if origin
            .is_some_and(|origin| !publishes.is_first(origin, Receivers::Owner(client.clone())))
        {
            return;
        }
        let grant = LiveGrant {
            retain: owner.retain,
            subscription_ids: &subscription_ids(&owner.subscription_ids),
            expires_at: received.expires_at,
            will: origin.and_then(WillNumber::of),
        };
        let (inbox, incarnation) = (&self.state.inbox, SessionIncarnation(owner.incarnation));
        let outcome = inbox.deliver_live(
            self.tenant.id,
            &client,
            incarnation,
            &received.message,
            &grant,
        );
        if outcome == LiveOutcome::Offline && owner.of_integration().is_some() {
            let (counts, topic) = (&self.tenant.counts, Some(&received.message.topic));
            counts.add_dropped_of_integration(DropReason::Offline, 1, &client, topic);
        }
    }

    /// Call it before a message gets so many receivers. If the turn is full, other tasks run first.
    ///
    /// It needs no permit for the next turn, because each tenant has only one such task for each node.
    async fn take_turn(&mut self, receivers: usize) -> Result<(), Interrupted> {
        if self.work >= WORK_PER_TURN {
            self.work = 0;
            self.rest_if_throttled().await;
            tokio::task::yield_now().await;
            self.check_sender().await?;
        }
        self.work += receivers;
        self.fan_out_work += receivers.saturating_sub(1);
        Ok(())
    }

    /// Messages with single receivers never rest here. A stream has those of many publishers, and would get the share of one.
    async fn rest_if_throttled(&mut self) {
        let units = u16::try_from(std::mem::take(&mut self.fan_out_work)).unwrap_or(u16::MAX);
        let work = &self.tenant.counts.work;
        let is_throttled = units > 0 && self.state.throttle.add(work, units);
        if is_throttled && self.state.clock.now() < self.clocks.here + RESTING_AGE_MAX {
            work.rest().await;
        }
    }

    /// Like [`check_live`], as soon as this node would hear of the end of the sender's session.
    async fn check_sender(&self) -> Result<(), Interrupted> {
        let (state, tenant) = (self.state, self.tenant);
        while state.dist.is_unwatched(tenant.id) && !state.shutdown.is_cancelled() {
            tokio::time::sleep(UNWATCHED_PAUSE).await;
        }
        check_live(tenant, self.sender)
    }
}

/// Fails if the sender's session has ended. Its clients may have sent newer messages through other nodes then.
fn check_live(tenant: &Tenant, sender: NodeSession) -> Result<(), Interrupted> {
    tenant.is_live(sender).then_some(()).ok_or(Interrupted)
}

impl Received {
    /// Like [`give`](Self::give), unless the transient sessions of this node have the message already.
    fn give_once(
        &self,
        state: &FrontendState,
        tenant: &Tenant,
        targets: &[LocalTarget],
    ) -> Attempt {
        let (publishes, origin) = (&tenant.delivered_publishes, self.origin.as_ref());
        let _delivering = publishes.lock_delivery(origin);
        let track = |new: Vec<HeldCopy>| match origin.filter(|_| self.is_refusable) {
            None => join_held(&new),
            Some(origin) => publishes.track_held(origin, new, |copy| {
                copy.retry(&state.tasks, &tenant.limits, &self.message, self.expires_at)
            }),
        };
        match origin.is_none_or(|origin| publishes.is_first(origin, Receivers::Everybody)) {
            true => Attempt::First(track(self.give(state, tenant, targets))),
            false => Attempt::Repeated(track(Vec::new())),
        }
    }

    /// Returns each copy that waits behind a full queue.
    fn give(
        &self,
        state: &FrontendState,
        tenant: &Tenant,
        targets: &[LocalTarget],
    ) -> Vec<HeldCopy> {
        let (message, expires_at, now) = (&self.message, self.expires_at, state.clock.now());
        let (mut held, mut wakeups) = (Vec::new(), Vec::new());
        for target in targets {
            let delivery = match self.is_in_burst {
                true => target.deliver_in_burst(message, expires_at, now, &mut wakeups),
                false => target.deliver(message, expires_at, now),
            };
            if delivery == Delivery::WouldOverflow {
                let (limits, refusable) = (&tenant.limits, self.is_refusable);
                held.push(target.hold(state, limits, message, expires_at, refusable));
            }
        }
        if !wakeups.is_empty() {
            tenant.deferred_wakeups.add(wakeups, &state.tasks);
        }
        held
    }
}
