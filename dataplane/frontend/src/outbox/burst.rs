//! Lets receivers sleep while a publisher hands them one message after the other.
//!
//! A message to many receivers ends its publisher's turn. If they were woken at once, each would write one message, which
//! costs almost as much as writing fifty. So they are woken when the publisher has handled all that it has read.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_mqtt::Message;
use tessera_session::{Delivery, Grant};
use tokio::sync::Notify;
use tokio_util::task::TaskTracker;

use super::Outbox;

/// The longest time that a message waits for the next ones, once earlier receivers are woken. Writing to a thousand receivers takes about as long.
const WAIT_MAX: Duration = Duration::from_millis(20);
/// The same for a throttled tenant. Its publishers add few messages in [`WAIT_MAX`], and single writes would use up its rate.
const THROTTLED_WAIT_MAX: Duration = Duration::from_millis(250);
/// A receiver is woken at once if this many bytes wait for it. That is half of the smallest bound of an outbox.
const ENOUGH_BYTES: usize = 4 * 1024;
/// Receivers that are woken before other tasks run.
const WAKES_PER_TURN: usize = 128;

/// The receivers of one tenant that have messages and were not woken.
#[derive(Debug, Default)]
pub(crate) struct DeferredWakeups {
    /// `None`: no task is running that wakes them.
    outboxes: Mutex<Option<Vec<Arc<Outbox>>>>,
    burst_ended: Notify,
}

impl Outbox {
    /// Like [`deliver`](Self::deliver), but defers the wakeup, because more messages follow at once. The caller must
    /// pass `deferred_wakeups` to [`DeferredWakeups::add`].
    pub(crate) fn deliver_in_burst(
        self: &Arc<Self>,
        (message, grant): (&Message, &Grant<'_>),
        now: Duration,
        deferred_wakeups: &mut Vec<Arc<Self>>,
    ) -> Delivery {
        let mut state = self.state.lock();
        let delivery = self.encode_live(&mut state, (message, grant), None, now);
        if delivery == Delivery::Written {
            if state.buffer.len() >= ENOUGH_BYTES {
                self.wake_once(state);
            } else if state.delivered == 1 {
                // If the client sends something meanwhile, it gets these messages before the answer.
                self.wake.set_for_next_poll();
                deferred_wakeups.push(Arc::clone(self));
            }
        }
        delivery
    }

    fn wake_for_messages(&self) {
        let state = self.state.lock();
        if state.delivered > 0 {
            self.wake_once(state);
        }
    }
}

impl DeferredWakeups {
    /// These are woken after [`end_burst`](Self::end_burst), or after [`WAIT_MAX`].
    pub(crate) fn add(self: &Arc<Self>, mut more: Vec<Arc<Outbox>>, tasks: &TaskTracker) {
        let mut outboxes = self.outboxes.lock();
        if outboxes.is_none() {
            tasks.spawn(Arc::clone(self).wake_later());
        }
        outboxes.get_or_insert_default().append(&mut more);
    }

    pub(crate) fn end_burst(&self) {
        let outboxes = self.outboxes.lock();
        if outboxes
            .as_ref()
            .is_some_and(|outboxes| !outboxes.is_empty())
        {
            self.burst_ended.notify_one();
        }
    }

    fn wait_max(&self) -> Duration {
        let outboxes = self.outboxes.lock();
        let any = outboxes.iter().flatten().next();
        match any.is_some_and(|outbox| outbox.counts.work.is_throttled()) {
            true => THROTTLED_WAIT_MAX,
            false => WAIT_MAX,
        }
    }

    /// The next wait begins only when all receivers are woken. Otherwise thousands of them would write all the time, and leave
    /// the publisher no time to add more than a few messages.
    async fn wake_later(self: Arc<Self>) {
        loop {
            let ended = tokio::time::timeout(self.wait_max(), self.burst_ended.notified());
            ended.await.unwrap_or_default();
            let outboxes = self.outboxes.lock().replace(Vec::new());
            for turn in outboxes.unwrap_or_default().chunks(WAKES_PER_TURN) {
                turn.iter().for_each(|outbox| outbox.wake_for_messages());
                tokio::task::yield_now().await;
            }
            if self
                .outboxes
                .lock()
                .take_if(|next| next.is_empty())
                .is_some()
            {
                return;
            }
        }
    }
}
