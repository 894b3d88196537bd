//! Deferred submits: a caller collects work for one command, for as long as that command would wait in the queue anyway.
//!
//! Ten messages in one command cost much less than ten commands. While a batch lingers, or the one before it is being
//! forwarded, the caller keeps its messages and leaves a function here. The proposer calls it just before the next batch is
//! formed, so no message is later than it would be in a command of its own.

use std::convert::Infallible;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::{Phase, Proposer, Queue};

/// A leader that does not answer keeps a submit deferred for at most this long. The queue's limits and time-outs only
/// count commands that were submitted.
const FORWARDING_DEFERRAL_MAX: Duration = Duration::from_millis(20);

/// Submits the command of a caller. It is called without any lock of the proposer.
pub(crate) type DeferredSubmit = Box<dyn FnOnce() + Send>;

impl Proposer {
    /// See [`Store::announce_command`](crate::Store::announce_command).
    pub(crate) fn announce_command(&self) -> bool {
        let now = Instant::now();
        let mut queue = self.queue.lock();
        queue.linger.note_command(now, || self.pace.next_release());
        queue.delays_commands()
    }

    /// See [`Store::defer_submit`](crate::Store::defer_submit).
    pub(crate) fn defer_submit(&self, submit: DeferredSubmit) {
        let mut queue = self.queue.lock();
        if !queue.delays_commands() {
            drop(queue);
            return submit();
        }
        queue.deferred.push(submit);
        if queue.deferred.len() == 1 {
            drop(queue);
            self.wake.notify_one();
        }
    }

    /// Calls the deferred submits, unless the next batch still lingers. Then returns until when.
    pub(super) fn submit_deferred_if_due(&self) -> Option<Instant> {
        let queue = self.queue.lock();
        if queue.deferred.is_empty() {
            return None;
        }
        let until = queue.lingers_until();
        drop(queue);
        let until = until.filter(|until| *until > Instant::now());
        if until.is_none() {
            self.submit_deferred();
        }
        until
    }

    /// Runs beside a forward, and bounds how long that defers submits.
    pub(super) async fn submit_overdue(&self) -> Infallible {
        loop {
            sleep(FORWARDING_DEFERRAL_MAX).await;
            self.submit_deferred();
        }
    }

    pub(super) fn submit_deferred(&self) {
        let mut queue = self.queue.lock();
        let (deferred, linger) = (std::mem::take(&mut queue.deferred), queue.linger.clone());
        drop(queue);
        deferred.into_iter().for_each(|submit| submit());
        // These commands were announced when they arrived. Counted again at the end of the wait, they would make every
        // wait look useful.
        self.queue.lock().linger = linger;
    }
}

impl Queue {
    /// Whether a new command waits for the next batch, instead of starting one.
    fn delays_commands(&self) -> bool {
        self.phase == Phase::Open && (self.is_forwarding || self.linger.wait_until().is_some())
    }
}
