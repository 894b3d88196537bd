//! Fair queues: deficit round robin over tenants.
//!
//! Each scope (a tenant, or the group itself) has a queue of its own. In each turn a queue may send
//! a fixed number of bytes, the quantum. What it does not use is kept for its next turn, unless its
//! queue is empty. So over time all busy tenants send the same number of bytes, however much the
//! others queue. The commands of one scope stay in order.

use std::collections::{HashMap, VecDeque};

use crate::machine::Scope;

/// Bytes that a scope may send in one turn. Small, so that one batch contains commands of many
/// tenants. A larger command has to wait for several turns.
pub(crate) const QUANTUM_BYTES: usize = 8 * 1024;

/// The queues of all scopes. Costs O(1) per command, and memory only for scopes with queued
/// commands.
#[derive(Debug)]
pub(crate) struct FairQueue<T> {
    flows: HashMap<Scope, Flow<T>>,
    /// The scopes with queued items. The first one has the next turn.
    ring: VecDeque<Scope>,
    bytes: usize,
    /// The same without attachments.
    held_bytes: usize,
}

#[derive(Debug)]
struct Item<T> {
    scope: Scope,
    bytes: usize,
    /// The same without its attachment.
    held_bytes: usize,
    value: T,
}

#[derive(Debug)]
struct Flow<T> {
    waiting: VecDeque<Item<T>>,
    /// The cost of these items without their attachments.
    held_bytes: usize,
    deficit: usize,
    /// The batch was full before the scope had used its quantum.
    mid_turn: bool,
}

impl<T> FairQueue<T> {
    pub(crate) fn new() -> Self {
        Self {
            flows: HashMap::new(),
            ring: VecDeque::new(),
            bytes: 0,
            held_bytes: 0,
        }
    }

    /// Queues an item that costs `bytes`.
    pub(crate) fn push(&mut self, scope: Scope, bytes: usize, item: T) {
        self.push_with_attachment(scope, bytes, 0, item);
    }

    /// The same for an item that costs `attached` bytes more in its turn, but takes no room in the queue for them.
    pub(crate) fn push_with_attachment(
        &mut self,
        scope: Scope,
        held_bytes: usize,
        attached: usize,
        value: T,
    ) {
        let bytes = held_bytes + attached;
        let flow = self.flows.entry(scope.turn_taker()).or_insert_with(|| {
            self.ring.push_back(scope.turn_taker());
            Flow {
                waiting: VecDeque::new(),
                held_bytes: 0,
                deficit: 0,
                mid_turn: false,
            }
        });
        flow.waiting.push_back(Item {
            scope,
            bytes,
            held_bytes,
            value,
        });
        flow.held_bytes += held_bytes;
        self.held_bytes += held_bytes;
        self.bytes += bytes;
    }

    /// The cost of all queued items.
    pub(crate) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// The bytes of their attachments.
    pub(crate) const fn attached_bytes(&self) -> usize {
        self.bytes - self.held_bytes
    }

    /// Whether a batch without attachments would get an item.
    pub(crate) fn has_next_without_attachment(&self) -> bool {
        let is_free = |scope| {
            self.flows
                .get(scope)
                .is_some_and(|flow| !flow.is_at_attachment())
        };
        self.ring.iter().any(is_free)
    }

    /// Whether `scope` may queue an item that costs `bytes`. No scope gets more than would be left of `bytes_max`, so
    /// one alone gets half. An empty queue takes any item.
    pub(crate) fn has_room(&self, scope: Scope, bytes: usize, bytes_max: usize) -> bool {
        let own = self
            .flows
            .get(&scope.turn_taker())
            .map_or(0, |flow| flow.held_bytes);
        self.is_empty() || self.held_bytes + own + bytes <= bytes_max
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.ring.is_empty()
    }

    /// Whether an item of this scope is queued, or one of another partition of its tenant.
    pub(crate) fn has(&self, scope: Scope) -> bool {
        self.flows.contains_key(&scope.turn_taker())
    }

    /// All queued items, in no particular order of the scopes.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Scope, &T)> {
        let items = self.flows.values().flat_map(|flow| &flow.waiting);
        items.map(|item| (item.scope, &item.value))
    }

    /// Takes the items of the next batch: at most `count_max` items and `bytes_max` bytes, but at
    /// least one item if there is any.
    pub(crate) fn take_batch(&mut self, bytes_max: usize, count_max: usize) -> Vec<(Scope, T)> {
        self.take_batch_with_attachments(bytes_max, count_max, usize::MAX)
    }

    /// The same with at most `attachments_max` attachments. A scope whose next item would exceed that misses its turn.
    pub(crate) fn take_batch_with_attachments(
        &mut self,
        bytes_max: usize,
        count_max: usize,
        attachments_max: usize,
    ) -> Vec<(Scope, T)> {
        let mut batch = Batch {
            items: Vec::new(),
            bytes: 0,
            bytes_max,
            count_max,
            attachments_left: attachments_max,
        };
        let mut deferred = Vec::new();
        while let Some(scope) = self.ring.pop_front() {
            let Some(flow) = self.flows.get_mut(&scope) else {
                continue;
            };
            let before = flow.held_bytes;
            let turn = flow.serve(&mut batch);
            self.held_bytes -= before - flow.held_bytes;
            match turn {
                TurnEnd::Empty => {
                    self.flows.remove(&scope);
                }
                TurnEnd::Spent => self.ring.push_back(scope),
                TurnEnd::Deferred => deferred.push(scope),
                TurnEnd::BatchFull => {
                    self.ring.push_front(scope);
                    break;
                }
            }
        }
        self.ring.extend(deferred);
        self.bytes -= batch.bytes;
        batch.items
    }

    /// Takes all items, scope by scope.
    pub(crate) fn drain(&mut self) -> Vec<T> {
        (self.bytes, self.held_bytes) = (0, 0);
        let Self { flows, ring, .. } = self;
        let flows = ring.drain(..).filter_map(|scope| flows.remove(&scope));
        flows
            .flat_map(|flow| flow.waiting)
            .map(|item| item.value)
            .collect()
    }
}

struct Batch<T> {
    items: Vec<(Scope, T)>,
    bytes: usize,
    bytes_max: usize,
    count_max: usize,
    attachments_left: usize,
}

impl<T> Batch<T> {
    fn has_room(&self, bytes: usize) -> bool {
        self.items.is_empty()
            || (self.items.len() < self.count_max && self.bytes + bytes <= self.bytes_max)
    }
}

/// How the turn of a scope ended.
enum TurnEnd {
    /// Nothing is queued any more.
    Empty,
    /// The rest of the quantum is too small for the next item.
    Spent,
    /// The next item has an attachment, and the batch takes no more of those.
    Deferred,
    /// The next item does not fit into the batch. The turn continues in the next batch.
    BatchFull,
}

impl<T> Flow<T> {
    fn is_at_attachment(&self) -> bool {
        self.waiting
            .front()
            .is_some_and(|item| item.bytes > item.held_bytes)
    }

    fn serve(&mut self, batch: &mut Batch<T>) -> TurnEnd {
        // A missed turn earns no quantum, or the scope could send a burst afterwards.
        if batch.attachments_left == 0 && self.is_at_attachment() {
            return TurnEnd::Deferred;
        }
        if !self.mid_turn {
            self.deficit += QUANTUM_BYTES;
        }
        self.mid_turn = false;
        while let Some(&Item {
            bytes, held_bytes, ..
        }) = self.waiting.front()
        {
            let attachments = usize::from(bytes > held_bytes);
            if attachments > batch.attachments_left {
                return TurnEnd::Deferred;
            }
            if !batch.has_room(bytes) {
                self.mid_turn = true;
                return TurnEnd::BatchFull;
            }
            if bytes > self.deficit {
                return TurnEnd::Spent;
            }
            self.deficit -= bytes;
            self.held_bytes -= held_bytes;
            batch.bytes += bytes;
            batch.attachments_left -= attachments;
            batch.items.extend(
                self.waiting
                    .pop_front()
                    .map(|item| (item.scope, item.value)),
            );
        }
        TurnEnd::Empty
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use tessera_tenancy::TenantId;

    fn tenant(number: u8) -> Scope {
        Scope::Tenant(TenantId::from_bytes([number; 16]))
    }

    #[test]
    fn attachments_take_no_room_and_count_for_the_turns() {
        let mut queue = FairQueue::new();
        for part in 0..4 {
            assert!(queue.has_room(tenant(1), 10, 1_000));
            queue.push_with_attachment(tenant(1), 10, 100_000, part);
        }
        queue.push(tenant(2), 10, 9);
        assert_eq!(queue.bytes(), 400_050);
        assert_eq!(queue.take_batch(1_000, 9), [(tenant(2), 9)]);
        assert_eq!(queue.take_batch(1_000, 9), [(tenant(1), 0)]);
        assert!(queue.has_room(tenant(1), 940, 1_000) && !queue.has_room(tenant(1), 941, 1_000));
    }

    #[test]
    fn others_pass_a_deferred_attachment_and_its_own_scope_does_not() {
        let mut queue = FairQueue::new();
        queue.push(tenant(1), 10, 'a');
        queue.push_with_attachment(tenant(1), 10, 100_000, 'B');
        queue.push(tenant(1), 10, 'c');
        queue.push(tenant(2), 10, 'x');
        let mut take = |attachments_max| {
            let batch = queue.take_batch_with_attachments(usize::MAX, 9, attachments_max);
            let items = String::from_iter(batch.into_iter().map(|(_, item)| item));
            (items, queue.has_next_without_attachment(), queue.is_empty())
        };
        assert_eq!(take(0), ("ax".into(), false, false));
        assert_eq!(take(0), (String::new(), false, false));
        assert_eq!(take(1), ("Bc".into(), false, true));
    }

    #[test]
    fn scopes_take_turns_with_one_attachment_in_each_batch() {
        let mut queue = FairQueue::new();
        for scope in [1, 1, 1, 2, 2, 2] {
            queue.push_with_attachment(tenant(scope), 10, 100_000, scope);
        }
        let batches = [(); 6].map(|()| queue.take_batch_with_attachments(usize::MAX, 9, 1));
        let mut scopes =
            batches.map(|batch| Vec::from_iter(batch.into_iter().map(|(_, scope)| scope)));
        scopes.chunks_mut(2).for_each(<[_]>::sort);
        assert_eq!(scopes, [[1], [2], [1], [2], [1], [2]]);
    }

    #[test]
    fn one_tenant_cannot_fill_the_queue_for_another() {
        let [first, second] = [1, 2].map(|byte| Scope::Tenant(TenantId::from_bytes([byte; 16])));
        let mut queue = FairQueue::new();
        let fill = |queue: &mut FairQueue<()>, scope| {
            while queue.has_room(scope, 10, 1_000) {
                queue.push(scope, 10, ());
            }
            queue.bytes()
        };
        assert_eq!(fill(&mut queue, first), 500);
        assert_eq!(fill(&mut queue, second), 750);
        assert_eq!(queue.take_batch(400, 100).len(), 40);
        assert!(queue.has_room(first, 10, 1_000));
    }

    #[test]
    fn the_first_batch_contains_a_command_of_a_small_tenant_although_another_one_has_queued_many() {
        let mut queue = FairQueue::new();
        for i in 0..10_000 {
            queue.push(tenant(1), 1000, i);
        }
        queue.push(tenant(2), 100, 0);
        let batch = queue.take_batch(64 * 1024, 4096);
        assert!(batch.iter().any(|(scope, _)| *scope == tenant(2)));
    }

    #[test]
    fn busy_tenants_send_the_same_number_of_bytes_whatever_the_size_of_their_commands() {
        let mut queue = FairQueue::new();
        let sizes = [100, 1000, 10_000, 100_000];
        let mut sent = [0usize; 4];
        for _ in 0..200 {
            for (i, (scope, size)) in (0..).map(tenant).zip(sizes).enumerate() {
                let queued = |queue: &FairQueue<usize>| {
                    queue
                        .flows
                        .get(&scope)
                        .map_or(0, |flow| flow.waiting.len() * size)
                };
                while queued(&queue) < 400_000 {
                    queue.push(scope, size, i);
                }
            }
            for (_, i) in queue.take_batch(256 * 1024, 4096) {
                sent[i] += sizes[i];
            }
        }
        let (least, most) = (sent.iter().min().unwrap(), sent.iter().max().unwrap());
        assert!(most - least <= 2 * 100_000 + 2 * QUANTUM_BYTES, "{sent:?}");
    }

    #[test]
    fn a_command_larger_than_a_batch_gets_a_batch_of_its_own() {
        let mut queue = FairQueue::new();
        queue.push(tenant(1), 1_000_000, 'a');
        queue.push(tenant(2), 1_000_000, 'b');
        assert_eq!(queue.take_batch(1000, 10).len(), 1);
        assert_eq!(queue.take_batch(1000, 10).len(), 1);
        assert!(queue.is_empty());
    }

    proptest! {
        #[test]
        fn no_item_is_lost_and_each_scope_stays_in_order(
            pushes in prop::collection::vec((0u8..5, 1usize..50_000), 0..200),
            bytes_max in 1usize..100_000,
            count_max in 1usize..50,
        ) {
            let mut queue = FairQueue::new();
            for (i, (scope, bytes)) in pushes.iter().enumerate() {
                queue.push(tenant(*scope), *bytes, i);
            }
            let mut seen: HashMap<Scope, Vec<usize>> = HashMap::new();
            while !queue.is_empty() {
                let batch = queue.take_batch(bytes_max, count_max);
                prop_assert!(!batch.is_empty() && batch.len() <= count_max);
                let bytes: usize = batch.iter().map(|(_, i)| pushes[*i].1).sum();
                prop_assert!(bytes <= bytes_max || batch.len() == 1);
                for (scope, i) in batch {
                    seen.entry(scope).or_default().push(i);
                }
            }
            prop_assert_eq!(queue.bytes(), 0);
            prop_assert_eq!(seen.values().map(Vec::len).sum::<usize>(), pushes.len());
            prop_assert!(seen.values().all(|order| order.is_sorted()));
        }
    }
}
