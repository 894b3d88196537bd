//! Decides whose expensive work runs next. Tenants take turns, so one with a thousand waiting devices delays another by one piece
//! of work at most.

use std::collections::{BTreeMap, VecDeque};

/// Bounds of what runs and waits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SchedulerBounds {
    /// Work that runs at once.
    pub(crate) running: usize,
    /// Work of one tenant that runs at once.
    pub(crate) running_of_tenant: usize,
    /// Work that waits.
    pub(crate) waiting: usize,
    /// Work of one tenant that waits.
    pub(crate) waiting_of_tenant: usize,
}

/// Queues work by tenant, and lets it start in round-robin order within [`SchedulerBounds`].
#[derive(Debug)]
pub(crate) struct Scheduler<K, W> {
    bounds: SchedulerBounds,
    running: usize,
    waiting: usize,
    /// Only those whose work runs or waits.
    tenants: BTreeMap<K, Tenant<W>>,
    /// Those whose work waits, in the order of their turns.
    order: VecDeque<K>,
}

#[derive(Debug)]
struct Tenant<W> {
    running: usize,
    waiting: VecDeque<W>,
}

/// Too much waits already.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TooManyWait;

impl<K: Ord + Copy, W> Scheduler<K, W> {
    pub(crate) const fn new(bounds: SchedulerBounds) -> Self {
        Self {
            bounds,
            running: 0,
            waiting: 0,
            tenants: BTreeMap::new(),
            order: VecDeque::new(),
        }
    }

    /// Queues work. [`Self::next`] says when it may run.
    pub(crate) fn add(&mut self, tenant: K, work: W) -> Result<(), TooManyWait> {
        let found = self.tenants.get(&tenant);
        let waiting = found.map_or(0, |found| found.waiting.len());
        if self.waiting >= self.bounds.waiting || waiting >= self.bounds.waiting_of_tenant {
            return Err(TooManyWait);
        }
        let entry = self.tenants.entry(tenant).or_insert_with(|| Tenant {
            running: 0,
            waiting: VecDeque::new(),
        });
        entry.waiting.push_back(work);
        if waiting == 0 {
            self.order.push_back(tenant);
        }
        self.waiting += 1;
        Ok(())
    }

    /// The next work that may run now. It counts as running until [`Self::finish`].
    pub(crate) fn next(&mut self) -> Option<(K, W)> {
        if self.running >= self.bounds.running {
            return None;
        }
        // At most as many tenants are passed over as have running work.
        for _ in 0..self.order.len() {
            let tenant = self.order.pop_front()?;
            let entry = self.tenants.get_mut(&tenant)?;
            if entry.running >= self.bounds.running_of_tenant {
                self.order.push_back(tenant);
                continue;
            }
            let work = entry.waiting.pop_front()?;
            entry.running += 1;
            if !entry.waiting.is_empty() {
                self.order.push_back(tenant);
            }
            self.running += 1;
            self.waiting -= 1;
            return Some((tenant, work));
        }
        None
    }

    /// Work of this tenant has ended.
    pub(crate) fn finish(&mut self, tenant: K) {
        self.running = self.running.saturating_sub(1);
        let Some(entry) = self.tenants.get_mut(&tenant) else {
            return;
        };
        entry.running = entry.running.saturating_sub(1);
        if entry.running == 0 && entry.waiting.is_empty() {
            self.tenants.remove(&tenant);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const BOUNDS: SchedulerBounds = SchedulerBounds {
        running: 2,
        running_of_tenant: 1,
        waiting: 6,
        waiting_of_tenant: 4,
    };

    #[test]
    fn a_tenant_with_much_work_delays_others_by_one_piece() {
        let mut scheduler = Scheduler::new(SchedulerBounds {
            running: 1,
            ..BOUNDS
        });
        for work in 0..4 {
            scheduler.add("busy", work).unwrap();
        }
        assert_eq!(scheduler.add("busy", 4), Err(TooManyWait));
        assert_eq!(scheduler.next(), Some(("busy", 0)));
        assert_eq!(scheduler.next(), None);
        scheduler.add("quiet", 10).unwrap();
        scheduler.finish("busy");
        assert_eq!(scheduler.next(), Some(("busy", 1)));
        scheduler.finish("busy");
        assert_eq!(scheduler.next(), Some(("quiet", 10)));
    }

    proptest! {
        #[test]
        fn all_that_was_taken_runs_once_within_the_bounds(steps in prop::collection::vec((0..3, 0..4u8), 0..60)) {
            let mut scheduler = Scheduler::new(BOUNDS);
            let (mut added, mut ran, mut running) = (Vec::new(), Vec::new(), Vec::new());
            for (number, (step, tenant)) in steps.into_iter().enumerate() {
                match step {
                    0 => added.extend(scheduler.add(tenant, number).map(|()| number).ok()),
                    1 => if let Some((tenant, work)) = scheduler.next() {
                        running.push(tenant);
                        ran.push(work);
                    },
                    _ => if let Some(tenant) = running.pop() {
                        scheduler.finish(tenant);
                    },
                }
                prop_assert!(running.len() <= BOUNDS.running);
                prop_assert!((0..4).all(|one| running.iter().filter(|of| **of == one).count() <= 1));
                prop_assert!(added.len() - ran.len() <= BOUNDS.waiting);
            }
            while let Some(tenant) = running.pop() {
                scheduler.finish(tenant);
            }
            while let Some((tenant, work)) = scheduler.next() {
                ran.push(work);
                scheduler.finish(tenant);
            }
            ran.sort_unstable();
            prop_assert_eq!(ran, added);
            prop_assert!(scheduler.tenants.is_empty() && scheduler.order.is_empty());
        }
    }
}
