//! A consumer's way to its target: a connection of its own, or a pool.

use std::sync::Arc;
use std::time::Duration;

use super::Work;
use crate::failure::Failure;
use crate::pool::Member;
use crate::record::Record;
use crate::status::{End, Status};
use crate::targets::{Sent, Target, Targets};

/// A larger message is not kept for probes.
const KEPT_BYTES_MAX: usize = 4 << 10;

pub(super) struct Outlet<'a> {
    way: Way,
    status: &'a Status,
    /// Only PostgreSQL can be probed with a message.
    keeps_accepted: bool,
    /// A message that the target has taken. If it refuses that one too, the cause is not in any message.
    accepted: Option<Box<Record>>,
}

enum Way {
    Own(Target),
    Shared(Member),
}

impl<'a> Outlet<'a> {
    pub(super) fn new(work: &Work, targets: &Targets, status: &'a Status) -> Self {
        let assignment = &work.assignment;
        Self {
            way: match &work.pool {
                Some(pool) => Way::Shared(Member::new(Arc::clone(pool), Arc::clone(assignment))),
                None => Way::Own(Target::new(assignment, targets)),
            },
            status,
            keeps_accepted: assignment.target.postgresql.is_some(),
            accepted: None,
        }
    }

    pub(super) fn batch_messages_max(&self) -> usize {
        match &self.way {
            Way::Own(target) => target.bounds().messages,
            Way::Shared(member) => member.batch_messages_max(),
        }
    }

    /// Writes the first of these records, as many as fit.
    pub(super) async fn write(&mut self, records: Vec<&Record>) -> Sent {
        let on_delay = |failure: &Failure| self.status.note_failing(End::Target, failure);
        let sent = match &mut self.way {
            Way::Own(target) => target.send(records.clone()).await,
            Way::Shared(member) => member.write(&records, &on_delay).await,
        };
        if self.keeps_accepted
            && let Some((last, true)) = records.iter().zip(&sent.taken).next_back()
            && last.message.body_bytes() <= KEPT_BYTES_MAX
        {
            self.accepted = Some(Box::new(Record::clone(last)));
        }
        sent
    }

    pub(super) async fn probe(&mut self) -> Result<(), Failure> {
        let on_delay = |failure: &Failure| self.status.note_failing(End::Target, failure);
        match &mut self.way {
            Way::Own(target) => target.probe(self.accepted.as_deref()).await,
            Way::Shared(member) => member.probe(self.accepted.as_deref(), &on_delay).await,
        }
    }

    pub(super) fn notice(&self) -> Option<String> {
        match &self.way {
            Way::Own(target) => target.notice(),
            Way::Shared(member) => member.notice(),
        }
    }

    /// A pool closes its idle connections itself.
    pub(super) fn disconnect(&mut self) {
        if let Way::Own(target) = &mut self.way {
            target.disconnect();
        }
    }

    /// A pool pauses itself.
    pub(super) fn asked_pause(&self) -> Option<Duration> {
        match &self.way {
            Way::Own(target) => target.asked_pause(),
            Way::Shared(_) => None,
        }
    }

    pub(super) fn take_not_retained(&mut self) -> u64 {
        match &mut self.way {
            Way::Own(target) => target.take_not_retained(),
            Way::Shared(_) => 0,
        }
    }
}
