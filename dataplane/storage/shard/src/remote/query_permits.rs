//! Bounds the queries that are open, so that they take neither the connection of others nor much memory.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tessera_tenancy::{NodeId, Payer, TenantId};
use tokio::sync::{Semaphore, SemaphorePermit};

/// Open queries of one tenant.
const OPEN_PER_TENANT_MAX: usize = 32;
/// Bytes of the answers that one payer awaits from one node. The answers for all others wait behind these.
const AWAITED_BYTES_MAX: usize = 2 * 1024 * 1024;
/// No answer is expected to be smaller. So a payer has 256 open queries at most.
const ANSWER_BYTES_MIN: usize = 8 * 1024;
/// Each smaller answer takes one part in this many off what is expected of the next one.
const FORGET_ONE_IN: usize = 8;

/// Values that end with their last user.
type InUse<K, V> = Mutex<BTreeMap<K, Weak<V>>>;

/// The permits of the tenants and payers that have open queries.
#[derive(Debug, Default)]
pub(super) struct QueryPermits {
    tenants: InUse<TenantId, Semaphore>,
    answers: InUse<(Payer, Option<NodeId>), AwaitedAnswers>,
}

/// The answers that one payer awaits from one node. Their size is not known before, so the last ones stand in for it.
#[derive(Debug)]
pub(super) struct AwaitedAnswers {
    /// Only the first who waits asks for bytes, so that it knows of all answers so far.
    first: Semaphore,
    bytes: Semaphore,
    expected_bytes: AtomicUsize,
}

impl QueryPermits {
    pub(super) fn of_tenant(&self, tenant: TenantId) -> Arc<Semaphore> {
        shared(&self.tenants, tenant, || {
            Semaphore::new(OPEN_PER_TENANT_MAX)
        })
    }

    pub(super) fn answers_for(&self, payer: Payer, from: Option<NodeId>) -> Arc<AwaitedAnswers> {
        shared(&self.answers, (payer, from), || AwaitedAnswers {
            first: Semaphore::new(1),
            bytes: Semaphore::new(AWAITED_BYTES_MAX),
            expected_bytes: AtomicUsize::new(0),
        })
    }
}

impl AwaitedAnswers {
    /// Waits until there is room for another answer. Never `None`, because nobody closes the semaphores.
    pub(super) async fn reserve(&self) -> Option<SemaphorePermit<'_>> {
        let _first = self.first.acquire().await;
        let expected = self.expected_bytes.load(Ordering::Relaxed);
        let bytes = expected.clamp(ANSWER_BYTES_MIN, AWAITED_BYTES_MAX / 2);
        self.bytes.acquire_many(bytes.try_into().ok()?).await.ok()
    }

    pub(super) fn note_answer(&self, bytes: usize) {
        let next = |expected: usize| bytes.max(expected - expected / FORGET_ONE_IN);
        self.expected_bytes
            .update(Ordering::Relaxed, Ordering::Relaxed, next);
    }
}

/// The value that others have for this key, or a new one.
fn shared<K: Ord, V>(all: &InUse<K, V>, key: K, new: impl FnOnce() -> V) -> Arc<V> {
    let mut all = all.lock();
    if let Some(value) = all.get(&key).and_then(Weak::upgrade) {
        return value;
    }
    all.retain(|_, value| value.strong_count() > 0);
    let value = Arc::new(new());
    all.insert(key, Arc::downgrade(&value));
    value
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use tokio::task::unconstrained;

    use super::*;

    fn room_for(answers: &AwaitedAnswers) -> usize {
        let reserved = std::iter::from_fn(|| unconstrained(answers.reserve()).now_or_never());
        Vec::from_iter(reserved).len()
    }

    #[test]
    fn a_payer_awaits_few_large_answers_of_a_node_or_many_small_ones() {
        let permits = QueryPermits::default();
        let [company, other] = [1, 2].map(|byte| Payer::Tenant(TenantId::from_bytes([byte; 16])));
        let answers_for = |payer, node| permits.answers_for(payer, Some(NodeId(node)));
        let answers = answers_for(company, 1);
        answers.note_answer(1 << 20);
        answers.note_answer(100);
        let all = [(company, 1), (company, 2), (other, 1)];
        let rooms = all.map(|(payer, node)| room_for(&answers_for(payer, node)));
        assert_eq!(rooms, [2, 256, 256]);
        (0..40).for_each(|_| answers.note_answer(100));
        assert_eq!(room_for(&answers), 256);
    }
}
