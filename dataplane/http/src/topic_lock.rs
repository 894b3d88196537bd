//! Some requests take turns on a topic.
//!
//! Those of this node wait in a queue. The first one asks the front end for the lock, which holds on all nodes.

use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use parking_lot::Mutex;
use sha2::{Digest as _, Sha256};
use tessera_frontend::RESPONSE_LOCK_PREFIX;
use tessera_mqtt::TopicName;
use tessera_outage::Pauses;
use tessera_tenancy::{MessageError, MessageErrorCode, TenantId};
use tokio::sync::OwnedMutexGuard;
use tokio::time::{Instant, sleep, timeout_at};

use crate::client::{Client, random};
use crate::refusal;
use crate::subscribed::Subscribed;
use crate::subscriptions::Correlation;

/// The first and the longest pause before the front end is asked again. A random part of up to the same time is added, so
/// that two nodes do not keep meeting.
const PAUSE_MIN: Duration = Duration::from_millis(10);
const PAUSE_MAX: Duration = Duration::from_millis(160);

/// Why requests take turns. Each purpose has its own locks.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Purpose {
    /// Nothing else tells the responses to requests with `match: any` apart.
    Response,
    /// Subscribers must get the versions of a retained message in their order.
    RetainedWrite,
}

/// A tenant, and the name of a lock.
type Key = (TenantId, TopicName);
type Queue = tokio::sync::Mutex<QueueEntry>;

/// The queue of each topic for which requests of this node wait.
#[derive(Debug, Clone, Default)]
pub(crate) struct TopicQueues(Arc<Mutex<HashMap<Key, Weak<Queue>>>>);

/// Removes a queue when its last request has left.
#[derive(Debug)]
struct QueueEntry {
    queues: TopicQueues,
    key: Key,
}

/// No other request with the same purpose and topic has its turn until this is dropped.
pub(crate) struct TopicLock {
    _on_all_nodes: Subscribed,
    _on_this_node: OwnedMutexGuard<QueueEntry>,
}

impl TopicQueues {
    /// Waits for the request's turn, but only for half of its time, so that its work has the other half.
    pub(crate) async fn lock(
        &self,
        client: &Arc<Client>,
        (purpose, topic): (Purpose, &TopicName),
        deadline: Instant,
    ) -> Result<TopicLock, MessageError> {
        let (login, name) = (
            &client.accepted(deadline).await?.login,
            lock_name(purpose, topic)?,
        );
        let locking = async {
            let on_this_node = self
                .queue((login.tenant(), name.clone()))
                .lock_owned()
                .await;
            Ok(TopicLock {
                _on_all_nodes: lock_on_all_nodes(client, &name, deadline).await?,
                _on_this_node: on_this_node,
            })
        };
        let give_up_at = deadline - deadline.saturating_duration_since(Instant::now()) / 2;
        timeout_at(give_up_at, locking).await.unwrap_or_else(|_| {
            let detail = match purpose {
                Purpose::Response => {
                    "nothing was published: requests with `match: any` take turns on their `response_topic`, and this \
                     one has not had its turn within half of `timeout_seconds`"
                }
                Purpose::RetainedWrite => {
                    "nothing was published: the writes of a retained message take turns, and too many others were waiting"
                }
            };
            Err(MessageError::new(MessageErrorCode::RateLimited, detail))
        })
    }

    fn queue(&self, key: Key) -> Arc<Queue> {
        let mut all = self.0.lock();
        let known = all.entry(key.clone()).or_default();
        known.upgrade().unwrap_or_else(|| {
            let queues = self.clone();
            let queue = Arc::new(Queue::new(QueueEntry { queues, key }));
            *known = Arc::downgrade(&queue);
            queue
        })
    }
}

impl Drop for QueueEntry {
    fn drop(&mut self) {
        let mut all = self.queues.0.lock();
        // A new request may have replaced it just now.
        if all
            .get(&self.key)
            .is_some_and(|queue| queue.strong_count() == 0)
        {
            all.remove(&self.key);
        }
    }
}

async fn lock_on_all_nodes(
    client: &Arc<Client>,
    name: &TopicName,
    deadline: Instant,
) -> Result<Subscribed, MessageError> {
    let mut pauses = Pauses::new(PAUSE_MIN, PAUSE_MAX);
    loop {
        match Subscribed::new(client, name, Correlation::default(), deadline).await {
            Err(error) if error.code == MessageErrorCode::LimitReached => {}
            outcome => return outcome,
        }
        let pause = pauses.next_pause();
        sleep(pause + pause * u32::from(random()?[0]) / 256).await;
    }
}

/// It is short and has one level, so that it fits the tenant's limits on filters.
fn lock_name(purpose: Purpose, topic: &TopicName) -> Result<TopicName, MessageError> {
    let mut name = RESPONSE_LOCK_PREFIX.to_owned();
    // No topic has a wildcard.
    let prefix = match purpose {
        Purpose::Response => "",
        Purpose::RetainedWrite => "#",
    };
    let hash = Sha256::new_with_prefix(prefix).chain_update(topic.as_bytes());
    URL_SAFE_NO_PAD.encode_string(&hash.finalize()[..9], &mut name);
    TopicName::try_from(name.as_str()).map_err(|error| refusal::not_sent(&error.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Nodes of different versions must take the same lock.
    #[test]
    fn the_name_of_a_lock_is_golden() {
        let name = lock_name(Purpose::Response, &TopicName::try_from("abc").unwrap()).unwrap();
        assert_eq!(name.as_str(), "$http-lock-ungWv48Bz-pB");
    }

    #[test]
    fn each_tenant_has_its_own_queue_which_ends_with_its_last_request() {
        let (queues, name) = (TopicQueues::default(), TopicName::try_from("t").unwrap());
        let held =
            [1, 1, 2].map(|byte| queues.queue((TenantId::from_bytes([byte; 16]), name.clone())));
        assert_eq!(queues.0.lock().len(), 2);
        drop(held);
        assert!(queues.0.lock().is_empty());
    }
}
