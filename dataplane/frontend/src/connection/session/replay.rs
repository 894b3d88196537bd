//! Which retained messages are still to be sent for new subscriptions. They are read from the store page by page. The
//! current values of `$SYS` topics are sent at once.

use std::collections::{BTreeSet, HashSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use tessera_limits::TenantLimits;
use tessera_mqtt::{FilterSpec, SubscriptionId, SubscriptionOptions, TopicFilter, TopicName};
use tessera_retain::{MatchCursor, Matches, RetainedMessage};
use tessera_shard::{ReadError, StepBudget};

use crate::outbox::Position;
use crate::publish::system_topics::SystemSubscription;
use crate::tenant::retained_in_flight::Mark;

/// How often a topic is read again because it got another message before the first one was sent.
const READS_MAX: usize = 8;
/// If so many replays wait, those of repeated SUBSCRIBEs are merged. It is twice the subscriptions that a client can have.
const PENDING_MAX: usize = 20_000;

/// The retained messages and `$SYS` values that are still to be sent for new subscriptions. It allocates nothing while
/// there is nothing to send: most clients subscribe once, and then wait for months.
#[derive(Debug, Default)]
pub(crate) struct Replay(Option<Box<Replays>>);

/// The subscriptions whose retained messages are to be sent.
#[derive(Debug, Default)]
pub(crate) struct Replays {
    /// The first one is being read or sent.
    pub(crate) pending: VecDeque<SubscriptionReplay>,
    next_number: u64,
    /// A page was requested and has not arrived yet.
    pub(crate) is_reading: bool,
    /// How much may be read without leaving this task. Only directly after a SUBSCRIBE.
    pub(crate) at_once: Option<StepBudget>,
    /// Retained messages that were put into the session's queue since it last had none of them.
    pub(crate) queued: usize,
    /// Those that a fetch has shown have lower sequence numbers.
    fetched_below: u64,
    /// Those that were put into the session's queue and have not been fetched from it yet, in order.
    pub(crate) awaiting_fetch: VecDeque<QueuedRetained>,
    /// Those for which the inbox has not answered yet.
    queueing: usize,
    /// The outbox records the topics of live messages.
    is_recording: bool,
    /// Subscriptions to `$SYS` topics, which get the current values.
    system: Vec<SystemSubscription>,
}

/// A retained message on its way through the session's queue. A newer live message can still get ahead of it.
#[derive(Debug)]
pub(crate) struct QueuedRetained {
    pub(crate) topic: TopicName,
    /// See [`SubscriptionReplay::since`].
    pub(crate) since: Position,
    pub(crate) submitted_at: Duration,
    /// Its number in the queue, once a fetch has shown it.
    pub(crate) sequence: Option<u64>,
}

/// The retained messages for one subscription.
#[derive(Debug)]
pub(crate) struct SubscriptionReplay {
    pub(crate) number: u64,
    pub(crate) subscription: FilterSpec,
    /// What is read: the filter of the subscription, or one of its topics again.
    pub(crate) filter: TopicFilter,
    pub(crate) options: SubscriptionOptions,
    pub(crate) subscription_id: Option<SubscriptionId>,
    /// When the client subscribed. Live messages from then on are newer than what was retained before.
    pub(crate) since: Position,
    pub(crate) after: Option<MatchCursor>,
    pub(crate) page: CountedPage,
    /// When the page was read.
    pub(crate) read_at: Duration,
    pub(crate) mark: Option<Arc<Mark>>,
    pub(crate) is_read_to_end: bool,
    /// How often the topic was read again.
    reads: usize,
}

/// The messages of a page that are not sent yet. They count for the limit `memory_bytes`.
#[derive(Debug, Default)]
pub(crate) struct CountedPage(Option<(VecDeque<RetainedMessage>, Arc<TenantLimits>)>);

impl CountedPage {
    fn new(messages: Vec<RetainedMessage>, limits: &Arc<TenantLimits>) -> Self {
        let bytes = messages.iter().map(|one| one.message.body_bytes() as u64);
        limits.count_memory(0, bytes.sum());
        Self((!messages.is_empty()).then(|| (messages.into(), Arc::clone(limits))))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0
            .as_ref()
            .is_none_or(|(messages, _)| messages.is_empty())
    }

    pub(crate) fn pop_front(&mut self) -> Option<RetainedMessage> {
        let (messages, limits) = self.0.as_mut()?;
        let first = messages.pop_front()?;
        limits.count_memory(first.message.body_bytes() as u64, 0);
        Some(first)
    }
}

impl Drop for CountedPage {
    fn drop(&mut self) {
        while self.pop_front().is_some() {}
    }
}

/// One topic of a subscription, which can be read again.
#[derive(Debug)]
pub(crate) struct TopicReplay {
    topic: TopicName,
    pub(crate) subscription: FilterSpec,
    options: SubscriptionOptions,
    subscription_id: Option<SubscriptionId>,
    since: Position,
}

/// Some retained messages from the store.
#[derive(Debug)]
pub(crate) struct Page {
    /// [`SubscriptionReplay::number`] of the one that it is for.
    pub(crate) number: u64,
    pub(crate) read_at: Duration,
    pub(crate) mark: Mark,
    pub(crate) found: Result<Matches, ReadError>,
}

impl Page {
    /// How many rows were searched for it.
    pub(crate) fn rows(&self) -> usize {
        self.found.as_ref().map_or(0, |found| found.rows_read)
    }
}

impl Replay {
    pub(crate) fn begin(
        &mut self,
        filter: &FilterSpec,
        options: SubscriptionOptions,
        subscription_id: Option<SubscriptionId>,
        since: Position,
    ) {
        let replays = self.0.get_or_insert_default();
        if replays.pending.len() >= PENDING_MAX {
            replays.merge_repeated();
        }
        // A slice of the packet would keep its whole read buffer in memory.
        let (number, filter) = (replays.number(), filter.detached());
        let replay = SubscriptionReplay::new(number, filter, options, subscription_id, since);
        replays.pending.push_back(replay);
    }

    /// A new subscription gets the current values of the `$SYS` topics that it matches.
    pub(crate) fn begin_system(&mut self, filter: &FilterSpec, id: Option<SubscriptionId>) {
        if let Some(system) = SystemSubscription::of(filter, id) {
            self.0.get_or_insert_default().system.push(system);
        }
    }

    /// The outbox has begun to record the topics of live messages.
    pub(crate) fn note_recording(&mut self) {
        self.0.get_or_insert_default().is_recording = true;
    }

    /// `true`, once: all retained messages are sent, so the outbox can stop recording.
    pub(crate) fn end_recording(&mut self) -> bool {
        let Some(replays) = &mut self.0 else {
            return false;
        };
        let is_sent = replays.pending.is_empty()
            && replays.awaiting_fetch.is_empty()
            && replays.queueing == 0;
        let ends = is_sent && std::mem::take(&mut replays.is_recording);
        self.free_if_done();
        ends
    }

    /// `None`: there is nothing to send.
    pub(crate) fn open(&self) -> Option<&Replays> {
        self.0.as_deref()
    }

    /// `None`: there is nothing to send.
    pub(crate) fn open_mut(&mut self) -> Option<&mut Replays> {
        self.0.as_deref_mut()
    }

    /// Takes the new subscriptions to `$SYS` topics.
    pub(crate) fn take_system(&mut self) -> Vec<SystemSubscription> {
        let Some(replays) = &mut self.0 else {
            return Vec::new();
        };
        let system = std::mem::take(&mut replays.system);
        self.free_if_done();
        system
    }

    /// These subscriptions have ended. They come together, because thousands of replays may wait.
    pub(crate) fn forget<'a>(&mut self, ended: impl Iterator<Item = &'a FilterSpec>) {
        if let Some(replays) = &mut self.0 {
            let (ended, pending) = (BTreeSet::from_iter(ended), &mut replays.pending);
            pending.retain(|replay| !ended.contains(&replay.subscription));
            self.free_if_done();
        }
    }

    /// Everything was sent for the first subscription.
    pub(crate) fn end_first(&mut self) {
        if let Some(replays) = &mut self.0 {
            replays.pending.pop_front();
            self.free_if_done();
        }
    }

    /// The session's queue has no retained message any more.
    pub(crate) fn note_drained(&mut self) {
        if let Some(replays) = &mut self.0 {
            replays.queued = 0;
            self.free_if_done();
        }
    }

    /// See [`Replays::at_once`].
    pub(crate) fn set_at_once(&mut self, budget: Option<StepBudget>) {
        if let Some(replays) = &mut self.0 {
            replays.at_once = budget;
            self.free_if_done();
        }
    }

    fn free_if_done(&mut self) {
        if self.0.as_deref().is_some_and(Replays::are_done) {
            self.0 = None;
        }
    }

    /// A topic of the first subscription got another message before this one was sent.
    pub(crate) fn read_again(&mut self, topic: &TopicName) {
        let Some(replays) = &mut self.0 else {
            return;
        };
        // The client gets each newer message when it is published.
        if let Some(first) = replays
            .pending
            .front()
            .filter(|first| first.reads < READS_MAX)
        {
            let (again, reads) = (first.of_topic(topic.clone()), first.reads + 1);
            replays.read_next(again, reads);
        }
    }

    /// A message of the first subscription is put into the session's queue. Returns what to read again if that fails.
    pub(crate) fn begin_queueing(&mut self, topic: TopicName) -> Option<TopicReplay> {
        let replays = self.0.as_deref_mut()?;
        let again = replays.pending.front()?.of_topic(topic);
        replays.queueing += 1;
        Some(again)
    }

    /// The inbox has answered for such a message. `again`: it is not in the queue, and is still wanted.
    pub(crate) fn note_queued(&mut self, again: Option<TopicReplay>) {
        let Some(replays) = &mut self.0 else {
            return;
        };
        replays.queueing -= 1;
        let Some(again) = again else {
            return;
        };
        let is_it = |one: &QueuedRetained| one.topic == again.topic && one.sequence.is_none();
        if let Some(at) = replays.awaiting_fetch.iter().position(is_it) {
            replays.awaiting_fetch.remove(at);
        }
        replays.read_next(again, 0);
    }

    /// The requested page has arrived.
    pub(crate) fn note_page(&mut self, page: Page, limits: &Arc<TenantLimits>) {
        let Some(replays) = &mut self.0 else {
            return;
        };
        replays.is_reading = false;
        let replay = replays.pending.front_mut();
        // The client may have unsubscribed meanwhile.
        if let Some(replay) = replay.filter(|replay| replay.number == page.number) {
            replay.take(page, limits);
        }
        self.free_if_done();
    }
}

impl Replays {
    /// Keeps only the last replay of each filter. It sends all that the earlier ones still owe.
    fn merge_repeated(&mut self) {
        let (all, mut seen) = (std::mem::take(&mut self.pending), HashSet::new());
        for replay in all.into_iter().rev() {
            if seen.insert((replay.subscription.clone(), replay.filter.clone())) {
                self.pending.push_front(replay);
            }
        }
    }

    fn number(&mut self) -> u64 {
        self.next_number += 1;
        self.next_number
    }

    /// Has a topic read before all others, except for the page that is being read.
    fn read_next(&mut self, again: TopicReplay, reads: usize) {
        let Ok(filter) = TopicFilter::try_from(again.topic.as_str()) else {
            return;
        };
        let replay = SubscriptionReplay {
            filter,
            reads,
            ..SubscriptionReplay::new(
                self.number(),
                again.subscription,
                again.options,
                again.subscription_id,
                again.since,
            )
        };
        let at = usize::from(self.is_reading).min(self.pending.len());
        self.pending.insert(at, replay);
    }

    /// When the client subscribed to the retained message that a fetch shows. `None`: an earlier connection queued it.
    pub(crate) fn since_of(&mut self, topic: &TopicName, sequence: u64) -> Option<Position> {
        let found = self.awaiting_fetch.iter_mut().find(|one| {
            one.topic == *topic
                && one.since.precedes(sequence)
                && one.sequence.is_none_or(|known| known == sequence)
        })?;
        found.sequence = Some(sequence);
        self.fetched_below = self.fetched_below.max(sequence + 1);
        Some(found.since)
    }

    /// Whether all retained messages that were queued are below this sequence number. Live ones may keep the queue from ever
    /// being empty.
    pub(crate) fn are_acknowledged(&self, below: u64) -> bool {
        self.queueing == 0 && self.awaiting_fetch.is_empty() && self.fetched_below <= below
    }

    /// Messages below this number will not be fetched again. The queue has dropped those that never showed among them.
    pub(crate) fn note_fetched_below(&mut self, below: u64) {
        let is_fetched = |one: &QueuedRetained| one.sequence.is_some_and(|known| known < below);
        if let Some(last) = self.awaiting_fetch.iter().rposition(is_fetched) {
            self.awaiting_fetch.drain(..=last);
        }
    }

    /// Whether nothing is left that has to be known.
    fn are_done(&self) -> bool {
        let is_sent = self.pending.is_empty() && self.system.is_empty() && self.queued == 0;
        is_sent && !self.is_recording && !self.is_reading && self.at_once.is_none()
    }
}

impl SubscriptionReplay {
    fn new(
        number: u64,
        subscription: FilterSpec,
        options: SubscriptionOptions,
        subscription_id: Option<SubscriptionId>,
        since: Position,
    ) -> Self {
        Self {
            number,
            filter: subscription.filter.clone(),
            subscription,
            options,
            subscription_id,
            since,
            after: None,
            page: CountedPage::default(),
            read_at: Duration::ZERO,
            mark: None,
            is_read_to_end: false,
            reads: 0,
        }
    }

    fn of_topic(&self, topic: TopicName) -> TopicReplay {
        TopicReplay {
            topic,
            subscription: self.subscription.clone(),
            options: self.options,
            subscription_id: self.subscription_id,
            since: self.since,
        }
    }

    pub(crate) fn take(&mut self, page: Page, limits: &Arc<TenantLimits>) {
        self.read_at = page.read_at;
        self.mark = Some(Arc::new(page.mark));
        match page.found {
            Ok(mut found) => {
                // The limit may have been reached while the page was read.
                if limits.is_memory_full() {
                    found.keep_first();
                }
                self.is_read_to_end = found.next.is_none();
                self.after = found.next;
                self.page = CountedPage::new(found.messages, limits);
            }
            Err(error) => {
                tracing::warn!(%error, "retained messages not read");
                self.is_read_to_end = true;
            }
        }
    }
}
