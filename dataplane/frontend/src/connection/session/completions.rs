//! The work that a connection waits for: mostly for stores to have something on disk.

use std::borrow::Cow;
use std::fmt;
use std::future::{Future, poll_fn};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, StreamExt as _};
use smallvec::SmallVec;
use tessera_inbox::{Fetched, SessionError};
use tessera_limits::Refusal;
use tessera_mqtt::{PacketId, ReasonCode, UserProperties};
use tessera_session::{Detail, Ticket};

use super::replay::{Page, TopicReplay};
use crate::state::config_lag::ConfigLag;
use crate::stream::http_login::IF_VERSION_PROPERTY;
use crate::tenant::store_batch::{Added, Outcomes};
use crate::tenant::store_future::{DeliveryError, StoreOutcome, or_never_submitted};

/// Commands for which a connection's publishes wait without a future of their own. Each is polled whenever the connection is
/// woken, so they are few.
const BATCHES_MAX: usize = 4;

/// Work that is done, or failed.
#[derive(Debug)]
pub(crate) enum Completion {
    /// The stores have answered for a PUBLISH that has no number in the inbox.
    Stored(PendingPublish, StoreOutcome),
    /// A PUBLISH was handed to all receivers: it can be acknowledged, or must be refused.
    Publish(PendingPublish, Result<PublishOutcome, PublishError>),
    /// After PUBREL: the packet identifiers can be used again.
    Released {
        packet_ids: Box<[PacketId]>,
        outcome: Result<(), SessionError>,
    },
    /// The client's PUBRECs are stored: PUBREL can be written.
    Received {
        sequences: Box<[u64]>,
        outcome: Result<(), SessionError>,
    },
    /// A QoS 0 message is stored, or has failed. `needs_flush`: it may be stored later.
    StoredQos0 { needs_flush: bool },
    /// Messages of a shared subscription were moved to the session's queue, or could not be.
    TookShared { may_have_more: bool },
    /// Another node has read the session's queue.
    Fetched(Box<RemoteFetch>),
    /// The large payload of the next message in the session's queue is in memory. `None`: it could not be read.
    Loaded(Option<Bytes>),
    /// The pause after many skipped messages is over.
    SkipPauseOver,
    /// The pause after many bytes of stored messages is over.
    NextTurn,
    /// Denied messages of the queue may be dropped below this sequence number.
    DenialsFinal(Result<u64, ConfigLag>),
    /// Retained messages for a new subscription.
    Retained(Page),
    /// A retained message is in the session's queue. `Some`: it is not, and has to be read again.
    RetainedQueued(Option<Box<TopicReplay>>),
    /// The inbox was told which messages the client has acknowledged.
    Acknowledged { outcome: Result<(), SessionError> },
}

/// A PUBLISH whose acknowledgement waits for stores or receivers.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PendingPublish {
    pub(crate) ticket: Ticket,
    /// See [`Session::waiting_bytes`](super::Session::waiting_bytes).
    pub(crate) waiting_bytes: usize,
    /// When it was handled.
    pub(crate) since: Duration,
}

/// A fetch on a node without a replica.
#[derive(Debug)]
pub(crate) struct RemoteFetch {
    /// When it began. The time that its messages have left counts from then.
    pub(crate) read_at: Duration,
    pub(crate) outcome: Result<Fetched, SessionError>,
}

/// Why a PUBLISH can be neither accepted nor refused. The client has to connect again and send it again.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum PublishError {
    /// Some receivers may have the message, and others not.
    #[error(transparent)]
    NotStored(#[from] DeliveryError),
    /// The message was refused, but its packet identifier is still in use.
    #[error(transparent)]
    RefusalNotStored(#[from] SessionError),
}

/// The answer to a PUBLISH.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PublishOutcome {
    pub(crate) code: ReasonCode,
    pub(crate) detail: Option<Box<Detail>>,
}

impl PublishOutcome {
    pub(crate) const fn plain(code: ReasonCode) -> Self {
        Self { code, detail: None }
    }

    pub(crate) fn refused(code: ReasonCode, text: impl Into<Cow<'static, str>>) -> Self {
        Self {
            code,
            detail: Some(Box::new(Detail::text(text))),
        }
    }

    /// Refused because something is full: its name, and how much it can hold.
    pub(crate) fn full(text: String, name: &str, value: u64) -> Self {
        let pairs = [("limit", name.to_owned()), ("value", value.to_string())];
        Self {
            code: ReasonCode::QuotaExceeded,
            detail: Some(Box::new(detail(text, &pairs))),
        }
    }

    /// Refused because of [`IF_VERSION_PROPERTY`].
    pub(crate) fn other_version(text: String) -> Self {
        let pairs = [(IF_VERSION_PROPERTY, String::new())];
        Self {
            code: ReasonCode::ImplementationSpecificError,
            detail: Some(Box::new(detail(text, &pairs))),
        }
    }

    /// Refused because the tenant is at a limit.
    pub(crate) fn at_limit(refusal: &Refusal) -> Self {
        Self {
            code: ReasonCode::QuotaExceeded,
            detail: Some(Box::new(detail_of(refusal))),
        }
    }
}

/// A limit's refusal in the form of an answer.
pub(crate) fn detail_of(refusal: &Refusal) -> Detail {
    let pairs: Vec<(&str, String)> = refusal.user_properties().collect();
    detail(refusal.to_string(), &pairs)
}

fn detail(text: String, pairs: &[(&str, String)]) -> Detail {
    let pairs = pairs.iter().map(|(name, value)| (*name, value.as_str()));
    Detail {
        text: Some(text.into()),
        // Names and numbers of the server are always valid MQTT strings.
        user_properties: UserProperties::from_pairs(pairs).unwrap_or_default(),
    }
}

type Pending = Pin<Box<dyn Future<Output = Completion> + Send>>;

/// The work that is not done yet. The receive maximums of client and server bound it. It allocates nothing while it is
/// empty.
#[derive(Debug, Default)]
pub(crate) struct Completions(Option<Box<Waiting>>);

#[derive(Default)]
struct Waiting {
    /// Most connections wait for one thing at a time. That needs none of the allocations of a set.
    first: Option<Pending>,
    others: Option<FuturesUnordered<Pending>>,
    /// The oldest first.
    batches: SmallVec<BatchedPublishes, 1>,
    /// One of them is [`Completion::NextTurn`].
    is_between_turns: bool,
}

/// The publishes of a connection that wait for the same command, and for nothing else.
struct BatchedPublishes {
    outcomes: Outcomes<StoreOutcome>,
    /// Each with its position in the command.
    publishes: SmallVec<(usize, PendingPublish), 1>,
    /// How many of them have completed. Never all.
    completed: usize,
}

impl fmt::Debug for Waiting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Waiting")
    }
}

impl Completions {
    pub(crate) fn push(&mut self, pending: impl Future<Output = Completion> + Send + 'static) {
        let (waiting, pending) = (self.0.get_or_insert_default(), Box::pin(pending));
        if waiting.first.is_none() && waiting.others.is_none() {
            waiting.first = Some(pending);
        } else {
            waiting.others.get_or_insert_default().push(pending);
        }
    }

    /// No stored messages are taken until this pause is over.
    pub(crate) fn push_pause_between_turns(
        &mut self,
        pause: impl Future<Output = ()> + Send + 'static,
    ) {
        self.push(pause.map(|()| Completion::NextTurn));
        self.0.get_or_insert_default().is_between_turns = true;
    }

    pub(crate) fn is_between_turns(&self) -> bool {
        self.0
            .as_ref()
            .is_some_and(|waiting| waiting.is_between_turns)
    }

    /// Adds a publish that waits for nothing but a command that it shares with others.
    pub(crate) fn push_batched(&mut self, publish: PendingPublish, added: Added<StoreOutcome>) {
        let batches = &mut self.0.get_or_insert_default().batches;
        if let Some(last) = batches.last_mut()
            && last.outcomes.is_same(&added.outcomes)
        {
            last.publishes.push((added.index, publish));
        } else if batches.len() < BATCHES_MAX {
            batches.push(BatchedPublishes {
                outcomes: added.outcomes,
                publishes: SmallVec::from([(added.index, publish)]),
                completed: 0,
            });
        } else {
            self.push(
                added.map(move |stored| Completion::Stored(publish, or_never_submitted(stored))),
            );
        }
    }

    /// Whether there is nothing to wait for.
    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Waits for the next one; for ever if there is none. Cancel safe.
    pub(crate) fn next(&mut self) -> impl Future<Output = Completion> + Send {
        poll_fn(|cx| self.poll_next(cx))
    }

    /// The same as a poll: a task that waits for other things too needs less memory with it.
    pub(crate) fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Completion> {
        let Some(waiting) = &mut self.0 else {
            return Poll::Pending;
        };
        let polled = waiting.poll_next(cx);
        waiting.is_between_turns &= !matches!(polled, Poll::Ready(Completion::NextTurn));
        if waiting.is_empty() {
            self.0 = None;
        }
        polled
    }

    /// One that is done now.
    pub(crate) fn take_ready(&mut self) -> Option<Completion> {
        self.next().now_or_never()
    }
}

impl Waiting {
    fn is_empty(&self) -> bool {
        self.first.is_none()
            && self.batches.is_empty()
            && self.others.as_ref().is_none_or(FuturesUnordered::is_empty)
    }

    /// A later command may fail while an earlier one waits, and the connection must then end at once. So all are polled.
    fn poll_batches(&mut self, cx: &mut Context<'_>) -> Option<Completion> {
        for (at, batch) in self.batches.iter_mut().enumerate() {
            let (index, publish) = batch.publishes[batch.completed];
            if let Poll::Ready(stored) = batch.outcomes.poll_one(cx, index) {
                batch.completed += 1;
                if batch.completed == batch.publishes.len() {
                    self.batches.remove(at);
                }
                return Some(Completion::Stored(publish, or_never_submitted(stored)));
            }
        }
        None
    }

    fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Completion> {
        if let Some(completion) = self.poll_batches(cx) {
            return Poll::Ready(completion);
        }
        if let Some(Poll::Ready(completion)) = self.first.as_mut().map(|first| first.poll_unpin(cx))
        {
            self.first = None;
            return Poll::Ready(completion);
        }
        match self
            .others
            .as_mut()
            .map(|others| others.poll_next_unpin(cx))
        {
            Some(Poll::Ready(Some(completion))) => Poll::Ready(completion),
            Some(Poll::Ready(None) | Poll::Pending) | None => Poll::Pending,
        }
    }
}
