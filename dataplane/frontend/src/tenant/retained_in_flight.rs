//! Which retained messages of a tenant are being stored now.
//!
//! A new subscriber must get every message that was retained before it subscribed. And it must not get an older
//! message of a topic after a newer one. The newer one reaches it directly from the publisher. So each retained
//! publish is registered here before its receivers are searched:
//!
//! ```text
//! publisher:   begin ─> search the receivers ─> deliver and store ─> end
//! subscriber:  route exists ─> mark ─> wait until settled ─> read a page ─> send it
//! ```
//! - When [`Mark::settled`] returns, everything that began before the mark is in the store.
//! - If a topic got another message after the mark, the message in the page is not sent. The topic is read again.
//!
//! In a cluster, every node takes a mark and waits for it before the SUBACK leaves (`cluster::catch_up`).

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use parking_lot::Mutex;
use tessera_mqtt::{Message, TopicName};
use tessera_retain::PutRequest;
use tokio::sync::Notify;

/// Topics that are remembered for subscribers. If more topics get messages, some are read again without need.
const TOPICS_MAX: usize = 8_192;

/// Tracks one tenant's retained publishes from their start until the store has them.
#[derive(Debug, Default)]
pub(crate) struct RetainedInFlight {
    begun: Mutex<Begun>,
    ended: Notify,
}

#[derive(Debug, Default)]
struct Begun {
    next: u64,
    /// The numbers of publishes that are not stored yet.
    open: BTreeSet<u64>,
    /// The number of each topic's last publish. While there are marks, this includes stored publishes.
    latest: HashMap<TopicName, u64>,
    /// Below this number, `latest` has only the publishes in `open`.
    forgotten: u64,
    marks: usize,
}

impl RetainedInFlight {
    fn begin(&self, topic: &TopicName) -> u64 {
        let mut begun = self.begun.lock();
        let number = begun.next;
        begun.next += 1;
        if begun.latest.len() >= TOPICS_MAX.max(2 * begun.open.len()) {
            begun.forget_stored();
        }
        begun.open.insert(number);
        begun.latest.insert(topic.clone(), number);
        number
    }

    fn end(&self, number: u64, topic: &TopicName) {
        let mut begun = self.begun.lock();
        begun.open.remove(&number);
        if begun.marks == 0 && begun.latest.get(topic) == Some(&number) {
            begun.latest.remove(topic);
            begun.forgotten = begun.next;
        }
        drop(begun);
        self.ended.notify_waiters();
    }

    fn add_mark(&self) -> u64 {
        let mut begun = self.begun.lock();
        begun.marks += 1;
        begun.next
    }

    fn remove_mark(&self) {
        let mut begun = self.begun.lock();
        begun.marks -= 1;
        if begun.marks == 0 {
            begun.forget_stored();
        }
    }

    fn is_settled(&self, below: u64) -> bool {
        let first_open = self.begun.lock().open.first().copied();
        first_open.is_none_or(|number| number >= below)
    }

    /// Waits until all publishes below a number are stored or refused.
    async fn settled(&self, below: u64) {
        loop {
            let ended = self.ended.notified();
            if self.is_settled(below) {
                return;
            }
            ended.await;
        }
    }

    /// See [`Mark::deliver_latest`].
    fn deliver_latest(&self, mark: u64, topic: &TopicName, deliver: impl FnOnce()) -> bool {
        let begun = self.begun.lock();
        let is_latest = match begun.latest.get(topic) {
            Some(number) => *number < mark,
            None => begun.forgotten <= mark,
        };
        if is_latest {
            deliver();
        }
        is_latest
    }
}

impl Begun {
    fn forget_stored(&mut self) {
        let open = &self.open;
        self.latest.retain(|_, number| open.contains(number));
        self.forgotten = self.next;
    }
}

/// A point between two retained publishes of a tenant.
#[derive(Debug)]
pub(crate) struct Mark {
    in_flight: Arc<RetainedInFlight>,
    number: u64,
}

impl Mark {
    pub(crate) fn now(in_flight: &Arc<RetainedInFlight>) -> Self {
        Self {
            number: in_flight.add_mark(),
            in_flight: Arc::clone(in_flight),
        }
    }

    /// Whether all publishes before the mark are stored.
    pub(crate) fn is_settled(&self) -> bool {
        self.in_flight.is_settled(self.number)
    }

    /// Waits until all publishes before the mark are stored.
    pub(crate) async fn settled(&self) {
        self.in_flight.settled(self.number).await;
    }

    /// Calls `deliver` for a message that was read after the mark. `false`: the topic may have a newer message. No
    /// other publish can begin while `deliver` runs.
    pub(crate) fn deliver_latest(&self, topic: &TopicName, deliver: impl FnOnce()) -> bool {
        self.in_flight.deliver_latest(self.number, topic, deliver)
    }
}

impl Drop for Mark {
    fn drop(&mut self) {
        self.in_flight.remove_mark();
    }
}

/// One retained publish, from before its receivers are searched until it is stored.
#[derive(Debug)]
pub(crate) struct RetainedPublish {
    in_flight: Arc<RetainedInFlight>,
    topic: TopicName,
    number: u64,
}

impl RetainedPublish {
    /// Must be called before the receivers are searched. `None`: the message is not to be retained.
    #[inline]
    pub(crate) fn begin(in_flight: &Arc<RetainedInFlight>, message: &Message) -> Option<Self> {
        message.retain.then(|| Self {
            number: in_flight.begin(&message.topic),
            in_flight: Arc::clone(in_flight),
            topic: message.topic.clone(),
        })
    }
}

/// A retained message on its way to the store.
#[derive(Debug)]
pub(crate) struct RetainedPut {
    pub(crate) request: PutRequest,
    pub(crate) publish: RetainedPublish,
}

impl Drop for RetainedPublish {
    fn drop(&mut self) {
        self.in_flight.end(self.number, &self.topic);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    fn topic(text: &str) -> TopicName {
        TopicName::try_from(text).unwrap()
    }

    fn is_latest(in_flight: &RetainedInFlight, mark: u64, of: &str) -> bool {
        in_flight.deliver_latest(mark, &topic(of), || {})
    }

    #[tokio::test]
    async fn a_reader_waits_for_what_began_before_it_and_for_nothing_else() {
        let in_flight = RetainedInFlight::default();
        let first = in_flight.begin(&topic("a"));
        let mark = in_flight.add_mark();
        let mut settled = Box::pin(in_flight.settled(mark));
        assert_eq!(settled.as_mut().now_or_never(), None);
        in_flight.begin(&topic("b"));
        in_flight.end(first, &topic("a"));
        settled.await;
    }

    #[test]
    fn a_message_is_the_latest_until_another_one_of_its_topic_begins() {
        let in_flight = RetainedInFlight::default();
        let before = in_flight.begin(&topic("a"));
        let mark = in_flight.add_mark();
        in_flight.end(before, &topic("a"));
        assert!(is_latest(&in_flight, mark, "a"));
        let after = in_flight.begin(&topic("a"));
        assert!(!is_latest(&in_flight, mark, "a"), "one is on its way");
        in_flight.end(after, &topic("a"));
        assert!(!is_latest(&in_flight, mark, "a"), "it is stored");
        assert!(is_latest(&in_flight, mark, "b"));
        assert!(is_latest(&in_flight, in_flight.add_mark(), "a"));
        in_flight.remove_mark();
        in_flight.remove_mark();
        assert!(in_flight.begun.lock().latest.is_empty(), "nothing is kept");
    }

    #[test]
    fn of_more_topics_than_are_remembered_none_is_taken_for_the_latest_by_mistake() {
        let in_flight = RetainedInFlight::default();
        let mark = in_flight.add_mark();
        for at in 0..=TOPICS_MAX {
            let topic = topic(&at.to_string());
            in_flight.end(in_flight.begin(&topic), &topic);
        }
        assert!(in_flight.begun.lock().latest.len() <= TOPICS_MAX);
        assert!(!is_latest(&in_flight, mark, "0"));
    }
}
