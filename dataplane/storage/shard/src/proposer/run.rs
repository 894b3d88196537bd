//! The proposer's task: it sends batches to the leader, and answers their callers.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tessera_tenancy::{ClusterLevel, NodeId};
use tokio::time::{Instant, sleep, sleep_until};

use crate::clock::{Clock, ClusterClock};
use crate::error::ProposeError;
use crate::log::raft_types::BatchReply;
use crate::machine::Scope;
use crate::options::EngineOptions;
use crate::options::level::KnownLevel;
use crate::proposer::destination::Leaders;
use crate::proposer::in_flight::BatchInFlight;
use crate::proposer::{Phase, Proposer, Redirect, respond_all};
use crate::wire::{BatchTiming, ForwardOutcome};

/// What a proposer needs to run.
pub(crate) struct ProposerContext {
    node: NodeId,
    clock: Clock,
    level: KnownLevel,
    /// No batch is formed before this clock is set.
    awaited_clock: Option<ClusterClock>,
    /// How long a leader on another node may take to answer.
    forward_timeout: Duration,
    /// How long to wait before looking for the leader again.
    retry_delay: Duration,
}

/// Where batches are sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Target {
    Local,
    Remote(NodeId),
    /// No leader is known. Look for one again at this time.
    Unknown(Instant),
}

/// What a proposer has to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Activity {
    Idle,
    /// Commands are queued or in flight.
    Busy,
    /// The proposer has ended.
    Finished,
}

impl Proposer {
    /// Forms batches and proposes them until the proposer is closed or the node is fenced.
    pub(crate) async fn run(self: Arc<Self>, context: ProposerContext) {
        self.run_until_ended(&context).await;
        // Their callers wait for an outcome: that of another proposer, or an error.
        self.submit_deferred();
    }

    async fn run_until_ended(self: &Arc<Self>, context: &ProposerContext) {
        let mut target = match self.destination.is_replica() {
            true => Target::Local,
            false => Target::Unknown(Instant::now()),
        };
        let mut new_leaders = self.destination.leaders();
        let mut following = pin!(self.follow_leaders(self.destination.leaders()));
        let mut fenced = pin!(self.fence.tripped());
        // This timer is not reset in each turn: that would cost one timer per batch.
        let check_every = self.limits.answer_timeout / 4;
        let mut check = pin!(sleep(check_every));
        loop {
            let has_time = context.has_time();
            let lingers_until = has_time
                .then(|| self.form_batches(&context.clock, target == Target::Local))
                .flatten();
            target = self.send(context, &mut new_leaders, target).await;
            let activity = self.activity(target, has_time);
            if activity == Activity::Finished {
                return;
            }
            let bulk_at = self.queue.lock().bulk.until().filter(|_| has_time);
            let times = [self.retry_at(context, target), lingers_until, bulk_at];
            let retry_at = times.into_iter().flatten().min();
            tokio::select! {
                biased;
                () = &mut fenced => {
                    self.end(&ProposeError::Fenced);
                    return;
                }
                never = &mut following => match never {},
                () = self.wake.notified() => {}
                () = context.until_has_time(), if !has_time => {}
                () = sleep_until(retry_at.unwrap_or_else(Instant::now)), if retry_at.is_some() => {}
                () = &mut check, if activity == Activity::Busy => {
                    self.answer_stalled();
                    check.set(sleep(check_every));
                }
            }
        }
    }

    /// Wakes those who wait for a leader, and counts its changes.
    async fn follow_leaders(&self, mut leaders: Leaders) -> Infallible {
        let mut leader = leaders.first().await;
        loop {
            self.queue.lock().new_leader = Some(leader);
            self.wake.notify_one();
            self.rerouting.new_leader.notify_waiters();
            leader = leaders.next_but(leader).await;
            // The gateway's proposer hears of the same change.
            if self.destination.is_replica() {
                self.figures.note_leader_change();
            }
        }
    }

    /// Sends the batches that have to be sent. Returns where the next ones go.
    async fn send(
        self: &Arc<Self>,
        context: &ProposerContext,
        new_leaders: &mut Leaders,
        target: Target,
    ) -> Target {
        let (redirect, new_leader) = {
            let mut queue = self.queue.lock();
            (queue.redirect.take(), queue.new_leader.take())
        };
        let target = match redirect {
            // This node may have led the range when it last sent a batch, and have no replica any more.
            Some(Redirect(leader)) => {
                let known = || self.destination.leader().map(|node| node.0);
                context.target(leader.or_else(known), target)
            }
            None => target,
        };
        let target = match target {
            Target::Unknown(at) if new_leader.is_some() || at <= Instant::now() => {
                let leader = new_leader.or_else(|| self.destination.leader());
                context.target(leader.map(|node| node.0), target)
            }
            Target::Unknown(_) | Target::Local | Target::Remote(_) => target,
        };
        match target {
            Target::Local => {
                self.write_own().await;
                target
            }
            Target::Remote(_) if !self.queue.lock().in_flight.has_unsent() => target,
            Target::Remote(leader) => {
                let next = self.forward(context, new_leaders, leader).await;
                // Nothing else wakes this task if the answers have made room for waiting commands, or have named the leader.
                if self.is_new_leader(next, leader)
                    || self.can_form_batch(&self.queue.lock(), next == Target::Local)
                {
                    self.wake.notify_one();
                }
                next
            }
            Target::Unknown(_) => target,
        }
    }

    /// Whether a redirect leads to this node, or to the leader that it knows. Other redirects are followed after a pause,
    /// because during a hand-over the former and the next leader name each other.
    fn is_new_leader(&self, next: Target, former: NodeId) -> bool {
        match next {
            Target::Local => true,
            Target::Remote(node) => node != former && self.destination.leader() == Some(node),
            Target::Unknown(_) => false,
        }
    }

    async fn forward(
        &self,
        context: &ProposerContext,
        new_leaders: &mut Leaders,
        leader: NodeId,
    ) -> Target {
        let (unsent, timing) = {
            let mut queue = self.queue.lock();
            (queue.in_flight.take_unsent(), queue.timing)
        };
        let timing = match context.level.allows(ClusterLevel::PACE_AND_LONG_LEASES) {
            true => timing,
            false => BatchTiming::AtOnce,
        };
        let (numbers, batches): (Vec<_>, Vec<_>) = unsent.into_iter().unzip();
        let calling = self
            .destination
            .forward(leader, batches, timing, context.forward_timeout);
        self.queue.lock().is_forwarding = true;
        // A leader that has died does not answer. The next one gets the batches as soon as it is known.
        let (outcomes, next): (Vec<ForwardOutcome>, _) = tokio::select! {
            biased;
            next = new_leaders.next_but(leader) => (Vec::new(), Some(next.0)),
            outcomes = calling => (outcomes, None),
            never = self.submit_overdue() => match never {},
        };
        {
            let mut queue = self.queue.lock();
            queue.is_forwarding = false;
            queue.linger.note_response(Some(Instant::now()));
        }
        let mut target = Target::Remote(leader);
        if outcomes.len() != numbers.len() {
            let mut queue = self.queue.lock();
            numbers
                .iter()
                .for_each(|number| queue.in_flight.set_unsent(*number));
            return context.target(next, target);
        }
        for (number, outcome) in numbers.into_iter().zip(outcomes) {
            match outcome {
                ForwardOutcome::Reply(reply) => self.handle_reply(number, reply),
                ForwardOutcome::NotLeader(hint) => {
                    self.queue.lock().in_flight.set_unsent(number);
                    let hint = hint.filter(|hint| *hint != leader.0);
                    target = context.target(hint, target);
                }
                ForwardOutcome::Ended => {
                    self.queue.lock().in_flight.set_unsent(number);
                    target = context.target(None, target);
                }
            }
        }
        target
    }

    /// Handles the group's reply to a batch.
    pub(super) fn handle_reply(&self, number: u64, reply: BatchReply) {
        let answered = match reply {
            BatchReply::Answers(answers) => Ok(answers),
            BatchReply::Nothing => Ok(Vec::new()),
            BatchReply::Forgotten => Err(ProposeError::AnswerForgotten),
            BatchReply::Moved => return self.reroute_batch(number),
            // These are answers to split commands, not to batches.
            BatchReply::Split(_) | BatchReply::NotSplit => Ok(Vec::new()),
            // An earlier batch was lost. Both are sent again, in order.
            BatchReply::Gap { .. } => return self.queue.lock().in_flight.set_unsent(number),
            BatchReply::Stale => return self.end(&ProposeError::Closed),
        };
        let batch = self.queue.lock().complete(number);
        let Some(BatchInFlight {
            responders,
            formed_at,
            ..
        }) = batch
        else {
            return;
        };
        self.figures.commits.add(formed_at.elapsed(), 1);
        match answered {
            Ok(answers) => {
                for (responder, answer) in responders.into_iter().zip(answers) {
                    responder.respond(Ok(answer));
                }
            }
            Err(why) => respond_all(responders, &why),
        }
    }

    /// The range has moved: reroutes the commands of the batch, or answers them if they are not to
    /// be rerouted.
    fn reroute_batch(&self, number: u64) {
        self.destination.note_moved();
        let shard = self.extent().shard;
        let mut told = Vec::new();
        // Keep the queue locked, so that a command is always found either in flight or among the
        // waiting ones.
        let mut queue = self.queue.lock();
        let Some(BatchInFlight {
            batch, responders, ..
        }) = queue.complete(number)
        else {
            return;
        };
        let Some((header, commands)) = batch.decode() else {
            drop(queue);
            return respond_all(responders, &ProposeError::RangeMoved { shard });
        };
        for (responder, command) in responders.into_iter().zip(commands) {
            match command {
                Some((Scope::Tenant(tenant), command)) if responder.is_rerouted() => {
                    let (command, refuser) = (batch.part(command), (shard, header.epoch));
                    self.rerouting
                        .add_refused(tenant, responder, command, refuser);
                }
                Some(_) | None => told.push(responder),
            }
        }
        drop(queue);
        respond_all(told, &ProposeError::RangeMoved { shard });
    }

    /// Answers all callers if the shard has not answered anything for too long. Their batches stay
    /// in flight.
    fn answer_stalled(&self) {
        let responders = {
            let mut queue = self.queue.lock();
            let waited = queue.progress_at.elapsed();
            if waited < self.limits.answer_timeout {
                if waited >= self.limits.stalled_after() {
                    self.rerouting.note_stalled(queue.awaited_scopes());
                }
                return;
            }
            queue.progress_at = Instant::now();
            self.rerouting.note_failed(queue.awaited_scopes());
            queue.take_responders()
        };
        respond_all(responders, &ProposeError::Unavailable);
    }

    /// When to continue even if nothing wakes the proposer.
    fn retry_at(&self, context: &ProposerContext, target: Target) -> Option<Instant> {
        match target {
            Target::Unknown(at) => Some(at),
            // Another node reported a missing number. The missing batch is in flight or will be
            // sent again too.
            Target::Remote(_) if self.queue.lock().in_flight.has_unsent() => {
                Some(Instant::now() + context.retry_delay)
            }
            Target::Remote(_) | Target::Local => None,
        }
    }

    fn activity(&self, target: Target, has_time: bool) -> Activity {
        let queue = self.queue.lock();
        let is_idle = queue.is_idle();
        match queue.phase {
            Phase::Open if is_idle => Activity::Idle,
            Phase::Open => Activity::Busy,
            Phase::Closing => {
                // Without a leader or the time, no answer will come.
                let is_stuck = matches!(target, Target::Unknown(_)) || !has_time;
                if !is_idle && !is_stuck {
                    return Activity::Busy;
                }
                drop(queue);
                self.end(&ProposeError::Closed);
                Activity::Finished
            }
            Phase::Ended(_) => Activity::Finished,
        }
    }
}

impl ProposerContext {
    pub(crate) fn new(options: &EngineOptions) -> Self {
        Self {
            node: options.node,
            clock: Arc::clone(&options.clock),
            level: options.level.clone(),
            // The clock of a node that is alone is set before it serves, and its stores may propose while they open.
            awaited_clock: options
                .transport
                .as_ref()
                .and_then(|_| options.cluster_clock.clone()),
            forward_timeout: options.timing.disk_answer_max(),
            retry_delay: options.timing.heartbeat / 2,
        }
    }

    fn has_time(&self) -> bool {
        self.awaited_clock
            .as_ref()
            .is_none_or(ClusterClock::is_running)
    }

    async fn until_has_time(&self) {
        if let Some(clock) = &self.awaited_clock {
            clock.until_running().await;
        }
    }

    /// The next target if `leader` is said to lead. Never the target that has just failed.
    fn target(&self, leader: Option<u64>, from: Target) -> Target {
        match leader.map(NodeId) {
            Some(leader) if leader == self.node && from != Target::Local => Target::Local,
            Some(leader) if leader != self.node && from != Target::Remote(leader) => {
                Target::Remote(leader)
            }
            Some(_) | None => Target::Unknown(Instant::now() + self.retry_delay),
        }
    }
}
