//! What one consumer asks of its pool, and what it is told.

use std::sync::{Arc, OnceLock};

use tessera_api_types::worker::Assignment;
use tokio::sync::oneshot;

use crate::record::Record;
use crate::target::Sent;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Its records may be written together with those of other tenants.
    Shared,
    /// Its consumer has failed lately.
    Alone,
    /// Its one record, if it has one, is a message that the target has taken before.
    Probe,
}

#[derive(Debug)]
pub(super) struct Part {
    pub(super) kind: Kind,
    pub(super) records: Vec<Record>,
    pub(super) assignment: Arc<Assignment>,
    /// The summary of the first failure that it has shared. A summary quotes no message.
    pub(super) setback: Arc<OnceLock<String>>,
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
    /// Whether its own write has failed, and not the connection that all need.
    pub(super) is_own_failure: bool,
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
            setback: Arc::clone(&pending.setback),
            reply: sender,
        };
        (part, pending)
    }

    /// Only parts with the same table fit into one write.
    pub(super) fn table(&self) -> Option<&str> {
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
