//! What one consumer asks of its pool, and what it is told.

use std::sync::{Arc, OnceLock};

use tessera_api_types::worker::Assignment;
use tokio::sync::oneshot;

use crate::failure::Failure;
use crate::record::Record;
use crate::targets::Sent;

/// A target's rate limit hits any write by chance. So many in a row may be aimed at a tenant in them.
pub(super) const THROTTLED_WRITES_MAX: u32 = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Its records may be written together with those of other tenants: of the same cohort, or without one.
    Shared(Option<Cohort>),
    /// Its consumer's writes have lately failed, or been slow.
    Alone,
    /// Its one record, if it has one, is a message that the target has taken before.
    Probe,
}

/// Some of the consumers of a slow write: its number, and which of its shares they are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Cohort(pub(super) u64, pub(super) usize);

/// What a write says about one of its consumers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Blame {
    None,
    /// Nothing: no connection could be opened.
    Unknown,
    /// The write was slow, perhaps because of this consumer.
    Slow(Cohort),
    /// So many writes with this part have failed, and the last one was throttled.
    Throttled(u32),
    /// It was alone in a write that has failed, or was slow.
    Own,
}

#[derive(Debug)]
pub(super) struct Part {
    pub(super) kind: Kind,
    pub(super) records: Vec<Record>,
    pub(super) assignment: Arc<Assignment>,
    /// How many failures it has shared.
    pub(super) failures: u32,
    /// The summary of such a failure, which quotes no message.
    setback: Arc<OnceLock<String>>,
    reply: oneshot::Sender<Reply>,
}

/// The consumer's end of a part.
#[derive(Debug)]
pub(super) struct Pending {
    pub(super) reply: oneshot::Receiver<Reply>,
    pub(super) setback: Arc<OnceLock<String>>,
}

#[derive(Debug)]
pub(super) struct Reply {
    pub(super) sent: Sent,
    pub(super) blame: Blame,
    pub(super) notice: Option<String>,
}

impl Part {
    pub(super) fn new(
        kind: Kind,
        records: Vec<Record>,
        assignment: Arc<Assignment>,
    ) -> (Self, Pending) {
        let (sender, reply) = oneshot::channel();
        let pending = Pending {
            reply,
            setback: Arc::default(),
        };
        let part = Self {
            kind,
            records,
            assignment,
            failures: 0,
            setback: Arc::clone(&pending.setback),
            reply: sender,
        };
        (part, pending)
    }

    pub(super) fn may_join(&self, other: &Self) -> bool {
        self.kind == other.kind && self.table() == other.table()
    }

    /// A target that throttles now and then is not failing.
    pub(super) fn note_shared_failure(&mut self, failure: &Failure) {
        self.failures += 1;
        if self.is_often_throttled() || !failure.cause.is_throttling() {
            self.setback.get_or_init(|| failure.summary.clone());
        }
    }

    /// Only throttled writes are repeated, so these were the failures of a part that has not been split.
    pub(super) const fn is_often_throttled(&self) -> bool {
        self.failures >= THROTTLED_WRITES_MAX
    }

    fn table(&self) -> Option<&str> {
        Some(self.assignment.target.postgresql.as_ref()?.table())
    }

    /// Whether its consumer has stopped. The broker then gives its messages to the next one.
    pub(super) fn is_abandoned(&self) -> bool {
        self.reply.is_closed()
    }

    pub(super) fn answer(self, reply: Reply) {
        drop(self.reply.send(reply));
    }
}
