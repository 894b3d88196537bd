//! Fair queues: deficit round robin over tenants.
//!
//! Each scope (a tenant, or the group itself) has a queue of its own. In each turn a queue may send
//! a fixed number of bytes, the quantum. What it does not use is kept for its next turn, unless its
//! queue is empty. So over time all busy tenants send the same number of bytes, however much the
//! others queue. The commands of one scope stay in order.
//!
//! The turns go to one payer after the other, and each gives its turn to the next of its tenants.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, VecDeque};
use std::ops::ControlFlow;

use tessera_tenancy::Payer;

use crate::commands::payers::Payers;
use crate::machine::Scope;

/// Bytes that a scope may send in one turn. Small, so that one batch contains commands of many
/// tenants. A larger command has to wait for several turns.
pub(crate) const QUANTUM_BYTES: usize = 8 * 1024;
/// An item of this cost is bulk. A batch may leave it for later, and take those of other scopes.
pub(crate) const BULK_BYTES_MIN: usize = 64 * 1024;

/// The queues of all scopes. Costs O(1) per command, and memory only for scopes with queued
/// commands.
#[derive(Debug)]
pub(crate) struct FairQueue<T> {
    payers: Payers,
    flows: HashMap<Scope, Flow<T>>,
    shares: HashMap<Option<Payer>, PayerShare>,
    /// The payers with queued items. The first one has the next turn. `None` is the group itself.
    ring: VecDeque<Option<Payer>>,
    bytes: usize,
    /// The same without attachments.
    held_bytes: usize,
    bulk_bytes: usize,
}

/// What the tenants of one payer have queued.
#[derive(Debug, Default)]
struct PayerShare {
    /// The first one has the payer's next turn.
    ring: VecDeque<Scope>,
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
    /// As of its first item.
    payer: Option<Payer>,
    waiting: VecDeque<Item<T>>,
    /// The cost of these items without their attachments.
    held_bytes: usize,
    deficit: usize,
    /// The batch was full before the scope had used its quantum.
    mid_turn: bool,
}

impl<T> FairQueue<T> {
    pub(crate) fn new(payers: Payers) -> Self {
        Self {
            payers,
            flows: HashMap::new(),
            shares: HashMap::new(),
            ring: VecDeque::new(),
            bytes: 0,
            held_bytes: 0,
            bulk_bytes: 0,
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
        let flow = self.flows.entry(scope.turn_taker());
        let flow = flow.or_insert_with(|| Flow {
            payer: payer_of(&self.payers, scope),
            waiting: VecDeque::new(),
            held_bytes: 0,
            deficit: 0,
            mid_turn: false,
        });
        let share = self.shares.entry(flow.payer).or_default();
        if share.ring.is_empty() {
            self.ring.push_back(flow.payer);
        }
        if flow.waiting.is_empty() {
            share.ring.push_back(scope.turn_taker());
        }
        share.held_bytes += held_bytes;
        flow.waiting.push_back(Item {
            scope,
            bytes,
            held_bytes,
            value,
        });
        flow.held_bytes += held_bytes;
        self.held_bytes += held_bytes;
        self.bytes += bytes;
        self.bulk_bytes += bulk_part(bytes);
    }

    /// The cost of all queued items.
    pub(crate) const fn bytes(&self) -> usize {
        self.bytes
    }

    /// The cost of those that are bulk.
    pub(crate) const fn bulk_bytes(&self) -> usize {
        self.bulk_bytes
    }

    /// Whether a batch without bulk would get an item.
    pub(crate) fn has_next_without_bulk(&self) -> bool {
        self.flows.values().any(|flow| !flow.is_at_bulk())
    }

    /// Whether `scope` may queue an item that costs `bytes`. The mean of what it and its payer have must not be more than would
    /// be left of `bytes_max`. So one tenant gets half, and all tenants of a payer two thirds. An empty queue takes any item.
    pub(crate) fn has_room(&self, scope: Scope, bytes: usize, bytes_max: usize) -> bool {
        if self.is_empty() || 2 * self.held_bytes + bytes <= bytes_max {
            return true;
        }
        let flow = self.flows.get(&scope.turn_taker());
        let payer = flow.map_or_else(|| payer_of(&self.payers, scope), |flow| flow.payer);
        let of_payer = self.shares.get(&payer).map_or(0, |share| share.held_bytes);
        let own = flow.map_or(0, |flow| flow.held_bytes);
        self.held_bytes + own.midpoint(of_payer) + bytes <= bytes_max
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
        self.take_batch_with_bulk(bytes_max, count_max, usize::MAX)
    }

    /// The same with at most `bulk_max` bulk items. A scope whose next item would exceed that misses its turn.
    pub(crate) fn take_batch_with_bulk(
        &mut self,
        bytes_max: usize,
        count_max: usize,
        bulk_max: usize,
    ) -> Vec<(Scope, T)> {
        let mut batch = Batch {
            items: Vec::new(),
            bytes: 0,
            bytes_max,
            count_max,
            bulk_left: bulk_max,
            bulk_bytes: 0,
        };
        let mut deferred = Vec::new();
        while let Some(payer) = self.ring.pop_front() {
            if self.give_turn(payer, &mut batch, &mut deferred).is_break() {
                break;
            }
        }
        for (payer, scope) in deferred {
            let share = self.shares.entry(payer).or_default();
            if share.ring.is_empty() {
                self.ring.push_back(payer);
            }
            share.ring.push_back(scope);
        }
        self.bytes -= batch.bytes;
        self.bulk_bytes -= batch.bulk_bytes;
        batch.items
    }

    /// Serves the next scope of a payer that was taken from the ring, and puts the payer back if it has more. `Break`: the batch
    /// is full.
    fn give_turn(
        &mut self,
        payer: Option<Payer>,
        batch: &mut Batch<T>,
        deferred: &mut Vec<(Option<Payer>, Scope)>,
    ) -> ControlFlow<()> {
        let Entry::Occupied(mut entry) = self.shares.entry(payer) else {
            return ControlFlow::Continue(());
        };
        let share = entry.get_mut();
        if let Some(scope) = share.ring.pop_front()
            && let Entry::Occupied(mut flow) = self.flows.entry(scope)
        {
            let before = flow.get().held_bytes;
            let turn = flow.get_mut().serve(batch);
            let taken = before - flow.get().held_bytes;
            share.held_bytes -= taken;
            self.held_bytes -= taken;
            match turn {
                TurnEnd::Empty => drop(flow.remove()),
                TurnEnd::Spent => share.ring.push_back(scope),
                TurnEnd::Deferred => deferred.push((payer, scope)),
                TurnEnd::BatchFull => {
                    share.ring.push_front(scope);
                    self.ring.push_front(payer);
                    return ControlFlow::Break(());
                }
            }
        }
        if !share.ring.is_empty() {
            self.ring.push_back(payer);
        } else if share.held_bytes == 0 {
            entry.remove();
        }
        ControlFlow::Continue(())
    }

    /// Takes all items, scope by scope.
    pub(crate) fn drain(&mut self) -> Vec<T> {
        (self.bytes, self.held_bytes, self.bulk_bytes) = (0, 0, 0);
        let shares = self.ring.drain(..);
        let shares = shares.filter_map(|payer| self.shares.remove(&payer));
        let scopes = shares.flat_map(|share| share.ring);
        let flows = scopes.filter_map(|scope| self.flows.remove(&scope));
        flows
            .flat_map(|flow| flow.waiting)
            .map(|item| item.value)
            .collect()
    }
}

/// What an item of this cost adds to the bytes of bulk.
const fn bulk_part(bytes: usize) -> usize {
    if bytes >= BULK_BYTES_MIN { bytes } else { 0 }
}

fn payer_of(payers: &Payers, scope: Scope) -> Option<Payer> {
    match scope.turn_taker() {
        Scope::Tenant(tenant) => Some(payers.of(tenant)),
        Scope::Group => None,
    }
}

struct Batch<T> {
    items: Vec<(Scope, T)>,
    bytes: usize,
    bytes_max: usize,
    count_max: usize,
    bulk_left: usize,
    bulk_bytes: usize,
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
    /// The next item is bulk, and the batch takes no more of those.
    Deferred,
    /// The next item does not fit into the batch. The turn continues in the next batch.
    BatchFull,
}

impl<T> Flow<T> {
    fn is_at_bulk(&self) -> bool {
        self.waiting
            .front()
            .is_some_and(|item| item.bytes >= BULK_BYTES_MIN)
    }

    fn serve(&mut self, batch: &mut Batch<T>) -> TurnEnd {
        // A missed turn earns no quantum, or the scope could send a burst afterwards.
        if batch.bulk_left == 0 && self.is_at_bulk() {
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
            let bulk = usize::from(bytes >= BULK_BYTES_MIN);
            if bulk > batch.bulk_left {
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
            batch.bulk_left -= bulk;
            batch.bulk_bytes += bulk_part(bytes);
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
mod tests;
