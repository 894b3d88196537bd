//! Checks whether one order of a register's operations explains all answers that clients got.
//!
//! A depth-first search over which operation takes effect next, after Wing and Gong, that tries no
//! pair of (operations that took effect, state) twice, after Lowe. Operations with an unknown
//! outcome may take effect at any time after they began, until a time that is known, or never.
//!
//! A crash leaves dozens of such operations. The search of the crate stateright would try all their orders.

use std::collections::HashSet;

/// Most steps of one search. A history that needs more cannot be checked: the load must be changed.
const STEPS_MAX: usize = 2_000_000;

/// The result of a search.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Linearizable,
    Not,
    /// Too many operations at once.
    TooLong,
}

/// One operation of a register. Those that tell nothing are left out.
pub(super) trait Operation: Copy {
    /// The contents of the register.
    type State: Clone + Eq + std::hash::Hash;

    /// Its place in the order of all beginnings and ends.
    fn begun(&self) -> u64;
    /// The place of its end; the largest number if its outcome is unknown.
    fn ended(&self) -> u64;
    /// The place after which it does not take effect any more, if its outcome is unknown.
    fn until(&self) -> u64;
    /// It surely takes effect.
    fn is_done(&self) -> bool;
    /// It sets the register, whatever the register contains. All other operations depend on the contents.
    fn is_write(&self) -> bool;
    /// The register after it takes effect; `None` if its client was told something else.
    fn after(&self, state: &Self::State) -> Option<Self::State>;
}

/// Searches an order of the operations of one register that holds `start` at first.
pub(super) fn check<O: Operation>(ops: &[O], start: O::State) -> Verdict {
    let mut ops = ops.to_vec();
    ops.sort_by_key(Operation::begun);
    Search::new(&ops, start).run()
}

/// A set of operations, a bit each.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Taken(Vec<u64>);

impl Taken {
    fn new(len: usize) -> Self {
        Self(vec![0; len.div_ceil(64)])
    }

    fn has(&self, at: usize) -> bool {
        self.0[at / 64] >> (at % 64) & 1 == 1
    }

    fn toggle(&mut self, at: usize) {
        self.0[at / 64] ^= 1 << (at % 64);
    }
}

/// A step that was taken: which operation, and what was before it.
struct Step<S> {
    at: usize,
    before: S,
    latest: u64,
    first: usize,
    first_done: usize,
}

struct Search<'a, O: Operation> {
    ops: &'a [O],
    taken: Taken,
    tried: HashSet<(Taken, O::State)>,
    path: Vec<Step<O::State>>,
    state: O::State,
    /// Operations that are done and did not take effect yet.
    left: usize,
    /// The latest beginning of those that took effect.
    latest: u64,
    /// No operation before this one can take effect any more.
    first: usize,
    /// All operations before this one that are done took effect.
    first_done: usize,
    steps: usize,
}

impl<'a, O: Operation> Search<'a, O> {
    fn new(ops: &'a [O], start: O::State) -> Self {
        Self {
            ops,
            taken: Taken::new(ops.len()),
            tried: HashSet::new(),
            path: Vec::new(),
            state: start,
            left: ops.iter().filter(|op| op.is_done()).count(),
            latest: 0,
            first: 0,
            first_done: 0,
            steps: 0,
        }
    }

    fn run(mut self) -> Verdict {
        let mut from = 0;
        while self.left > 0 {
            self.steps += 1;
            if self.steps > STEPS_MAX {
                return Verdict::TooLong;
            }
            match self.next(from) {
                Some((at, state)) => {
                    self.take(at, state);
                    from = 0;
                }
                None => match self.undo() {
                    Some(at) => from = at + 1,
                    None => return Verdict::Not,
                },
            }
        }
        Verdict::Linearizable
    }

    /// The next operation, at or after `from`, that may take effect now and leads to something new.
    fn next(&mut self, from: usize) -> Option<(usize, O::State)> {
        let horizon = self.horizon()?;
        let seers = self.seers(horizon);
        for at in from.max(self.first)..self.ops.len() {
            let op = &self.ops[at];
            if op.begun() > horizon {
                return None;
            }
            if self.is_over(at) || self.is_pointless(op) {
                continue;
            }
            let Some(state) = op.after(&self.state) else {
                continue;
            };
            if op.is_write() && !op.is_done() && !self.is_seen(at, &state, &seers) {
                continue;
            }
            if self.tried.insert((self.after(at), state.clone())) {
                return Some((at, state));
            }
        }
        None
    }

    /// It took effect, or cannot any more: something took effect that began after its time.
    fn is_over(&self, at: usize) -> bool {
        let op = &self.ops[at];
        self.taken.has(at) || (!op.is_done() && op.until() < self.latest)
    }

    /// What is over once this one took effect.
    fn after(&self, at: usize) -> Taken {
        let mut over = self.taken.clone();
        over.toggle(at);
        let latest = self.latest.max(self.ops[at].begun());
        for (other, op) in self.ops.iter().enumerate() {
            if op.begun() > latest {
                break;
            }
            if !op.is_done() && op.until() < latest && !over.has(other) {
                over.toggle(other);
            }
        }
        over
    }

    /// Whatever ended before another one began took effect before it: nothing that begins later than
    /// this can be the next. `None` if all that is done took effect.
    fn horizon(&self) -> Option<u64> {
        let mut horizon = None;
        for (at, op) in self.ops.iter().enumerate().skip(self.first_done) {
            if horizon.is_some_and(|horizon| op.begun() > horizon) {
                break;
            }
            if op.is_done() && !self.taken.has(at) {
                let ended = op.ended();
                horizon = Some(horizon.map_or(ended, |horizon: u64| horizon.min(ended)));
            }
        }
        horizon
    }

    /// Operations that may come next and depend on what the register contains.
    fn seers(&self, horizon: u64) -> Vec<usize> {
        let ops = self.ops.iter().enumerate().skip(self.first);
        let ops = ops.take_while(|(_, op)| op.begun() <= horizon);
        let ops = ops.filter(|(at, op)| !op.is_write() && !self.is_over(*at));
        ops.map(|(at, _)| at).collect()
    }

    /// Whether another operation that may come right after `at` sees what that leaves. A write of
    /// unknown outcome that nothing sees might as well not have been.
    fn is_seen(&self, at: usize, state: &O::State, seers: &[usize]) -> bool {
        let mut others = seers.iter().filter(|other| **other != at);
        others.any(|other| self.ops[*other].after(state).is_some())
    }

    /// A write right behind a change of unknown outcome: nobody can have seen that change, so an
    /// order without it is as good.
    fn is_pointless(&self, op: &O) -> bool {
        let last = self.path.last().map(|step| &self.ops[step.at]);
        op.is_write() && last.is_some_and(|last| !last.is_done())
    }

    fn take(&mut self, at: usize, state: O::State) {
        let before = std::mem::replace(&mut self.state, state);
        self.path.push(Step {
            at,
            before,
            latest: self.latest,
            first: self.first,
            first_done: self.first_done,
        });
        self.taken.toggle(at);
        self.left -= usize::from(self.ops[at].is_done());
        self.latest = self.latest.max(self.ops[at].begun());
        while self.first < self.ops.len() && self.is_over(self.first) {
            self.first += 1;
        }
        while self.first_done < self.ops.len()
            && (self.taken.has(self.first_done) || !self.ops[self.first_done].is_done())
        {
            self.first_done += 1;
        }
    }

    fn undo(&mut self) -> Option<usize> {
        let step = self.path.pop()?;
        self.state = step.before;
        self.latest = step.latest;
        self.first = step.first;
        self.first_done = step.first_done;
        self.taken.toggle(step.at);
        self.left += usize::from(self.ops[step.at].is_done());
        Some(step.at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Copy)]
    struct Op {
        is_write: bool,
        value: u64,
        begun: u64,
        ended: Option<u64>,
    }

    impl Operation for Op {
        type State = u64;

        fn begun(&self) -> u64 {
            self.begun
        }

        fn ended(&self) -> u64 {
            self.ended.unwrap_or(u64::MAX)
        }

        fn until(&self) -> u64 {
            u64::MAX
        }

        fn is_done(&self) -> bool {
            self.ended.is_some()
        }

        fn is_write(&self) -> bool {
            self.is_write
        }

        fn after(&self, state: &u64) -> Option<u64> {
            (self.is_write || *state == self.value).then_some(self.value)
        }
    }

    fn lost_write(value: u64, begun: u64) -> Op {
        Op {
            is_write: true,
            value,
            begun,
            ended: None,
        }
    }

    fn write(value: u64, begun: u64, ended: u64) -> Op {
        Op {
            ended: Some(ended),
            ..lost_write(value, begun)
        }
    }

    fn read(value: u64, begun: u64, ended: u64) -> Op {
        Op {
            is_write: false,
            ..write(value, begun, ended)
        }
    }

    #[test]
    fn one_after_the_other_is_linearizable() {
        let ops = [write(1, 1, 2), read(1, 3, 4), write(2, 5, 6)];
        assert_eq!(check(&ops, 0), Verdict::Linearizable);
    }

    #[test]
    fn a_stale_read_is_refused() {
        assert_eq!(check(&[write(1, 1, 2), read(0, 3, 4)], 0), Verdict::Not);
    }

    #[test]
    fn a_read_during_a_write_sees_either() {
        for seen in [0, 1] {
            let ops = [write(1, 1, 4), read(seen, 2, 3)];
            assert_eq!(check(&ops, 0), Verdict::Linearizable);
        }
    }

    #[test]
    fn reads_do_not_go_back() {
        let ops = [write(1, 1, 10), read(1, 2, 3), read(0, 4, 5)];
        assert_eq!(check(&ops, 0), Verdict::Not);
    }

    #[test]
    fn an_unknown_write_may_take_effect_late_or_never_but_not_twice() {
        let lost = lost_write(1, 1);
        assert_eq!(check(&[lost, read(0, 2, 3)], 0), Verdict::Linearizable);
        let late = [lost, read(0, 2, 3), read(1, 4, 5)];
        assert_eq!(check(&late, 0), Verdict::Linearizable);
        let twice = [
            lost,
            read(1, 2, 3),
            write(2, 4, 5),
            read(2, 6, 7),
            read(1, 8, 9),
        ];
        assert_eq!(check(&twice, 0), Verdict::Not);
    }

    #[test]
    fn many_unknown_writes_are_searched_quickly() {
        let mut ops: Vec<_> = (1..=40).map(|value| lost_write(value, value)).collect();
        ops.extend((0..40).map(|at| read(40 - at, 100 + at * 2, 101 + at * 2)));
        assert_eq!(check(&ops, 0), Verdict::Linearizable);
        ops.push(read(40, 300, 301));
        assert_eq!(check(&ops, 0), Verdict::Not);
    }
}
