//! Linearizability: each register behaves as if every operation took effect at one moment between
//! its beginning and its end.
//!
//! A register's last row lists its changes in the order in which they were applied. That order must explain all
//! answers, so no search is needed, however many outcomes a crash has left unknown.

use std::collections::BTreeMap;

use crate::history::{Op, Outcome, Request};
use crate::register::{Change, Key, OpId, Register, chain_after};

pub(crate) const NAME: &str = "linearizable";

/// Every operation on `key`, and its row at the end.
pub(crate) fn check(key: Key, ops: &[Op], row: &Register) -> Result<(), String> {
    let explained = Replay::new(ops).explain(&row.ops);
    explained.map_err(|why| format!("{why}; {key:?} has {:?} after {ops:?}", row.ops))
}

/// Gives each operation the earliest moment that the order allows, which leaves the most room for later ones.
#[derive(Default)]
struct Replay<'a> {
    /// The changes that may take effect, and have not yet.
    changes: BTreeMap<OpId, (Change, &'a Op)>,
    /// The answered reads that have no moment yet, by the chain that they saw. A register never has a chain twice.
    reads: BTreeMap<u64, Vec<&'a Op>>,
    chain: u64,
    /// The moment of the latest operation.
    now: u64,
}

impl<'a> Replay<'a> {
    fn new(ops: &'a [Op]) -> Self {
        let mut replay = Self::default();
        for op in ops {
            match (op.request, op.outcome) {
                (_, Outcome::Refused) | (Request::Read, Outcome::Open | Outcome::Unknown) => {}
                (Request::Read, Outcome::Done { chain }) => {
                    replay.reads.entry(chain).or_default().push(op);
                }
                (Request::Change(change), _) => {
                    replay.changes.insert(op.id, (change, op));
                }
            }
        }
        replay
    }

    fn explain(mut self, applied: &[OpId]) -> Result<(), String> {
        self.place_reads()?;
        for id in applied {
            self.apply(*id)?;
            self.place_reads()?;
        }
        if let Some(read) = self.reads.values().flatten().next() {
            return Err(format!("{read:?} saw what the register never held"));
        }
        let mut left = self.changes.values();
        match left.find(|(_, op)| matches!(op.outcome, Outcome::Done { .. })) {
            Some((_, op)) => Err(format!("{op:?} was answered, and not applied")),
            None => Ok(()),
        }
    }

    fn apply(&mut self, id: OpId) -> Result<(), String> {
        let Some((change, op)) = self.changes.remove(&id) else {
            return Err(format!(
                "{id:?} was applied twice, refused, or never requested"
            ));
        };
        let after = chain_after(change, self.chain, id);
        let answer = match change {
            Change::Write => self.chain,
            Change::Append => after,
        };
        if matches!(op.outcome, Outcome::Done { chain } if chain != answer) {
            return Err(format!("{op:?} should have been answered with {answer}"));
        }
        self.chain = after;
        self.place(op)
    }

    /// Places the reads that saw the present chain. Among themselves they may have any order.
    fn place_reads(&mut self) -> Result<(), String> {
        let mut reads = self.reads.remove(&self.chain).unwrap_or_default();
        reads.sort_by_key(|read| read.begun);
        reads.into_iter().try_for_each(|read| self.place(read))
    }

    fn place(&mut self, op: &Op) -> Result<(), String> {
        self.now = self.now.max(op.begun);
        if op.ended < self.now {
            return Err(format!(
                "{op:?} ended before an operation began that precedes it"
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: Key = Key {
        tenant: 0,
        register: 0,
    };

    fn op(id: u64, request: Request, outcome: Outcome, begun: u64, ended: u64) -> Op {
        Op {
            id: OpId(id),
            key: KEY,
            request,
            outcome,
            begun,
            ended,
        }
    }

    fn done(change: Change, id: u64, chain: u64, begun: u64, ended: u64) -> Op {
        op(
            id,
            Request::Change(change),
            Outcome::Done { chain },
            begun,
            ended,
        )
    }

    fn write(id: u64, before: u64, begun: u64, ended: u64) -> Op {
        done(Change::Write, id, before, begun, ended)
    }

    fn unknown(change: Change, id: u64, begun: u64) -> Op {
        op(
            id,
            Request::Change(change),
            Outcome::Unknown,
            begun,
            u64::MAX,
        )
    }

    fn read(id: u64, chain: u64, begun: u64, ended: u64) -> Op {
        op(id, Request::Read, Outcome::Done { chain }, begun, ended)
    }

    fn chain(id: u64) -> u64 {
        chain_after(Change::Write, 0, OpId(id))
    }

    fn explains(applied: &[u64], ops: &[Op]) -> bool {
        let row = Register {
            ops: applied.iter().copied().map(OpId).collect(),
            ..Register::default()
        };
        check(KEY, ops, &row).is_ok()
    }

    #[test]
    fn one_after_the_other_is_linearizable() {
        let ops = [
            write(1, 0, 1, 2),
            read(2, chain(1), 3, 4),
            write(3, chain(1), 5, 6),
        ];
        assert!(explains(&[1, 3], &ops));
    }

    #[test]
    fn a_read_is_neither_stale_nor_early() {
        assert!(!explains(&[1], &[write(1, 0, 1, 2), read(2, 0, 3, 4)]));
        assert!(!explains(
            &[2],
            &[read(1, chain(2), 1, 2), write(2, 0, 3, 4)]
        ));
    }

    #[test]
    fn a_read_during_a_write_sees_either() {
        for seen in [0, chain(1)] {
            assert!(explains(&[1], &[write(1, 0, 1, 4), read(2, seen, 2, 3)]));
        }
    }

    #[test]
    fn reads_of_one_chain_need_no_order() {
        assert!(explains(&[], &[read(2, 0, 3, 4), read(1, 0, 1, 2)]));
    }

    #[test]
    fn reads_do_not_go_back() {
        let ops = [
            write(1, 0, 1, 10),
            read(2, chain(1), 2, 3),
            read(3, 0, 4, 5),
        ];
        assert!(!explains(&[1], &ops));
    }

    #[test]
    fn a_change_is_not_applied_before_one_that_had_ended() {
        let ops = [write(1, chain(2), 1, 2), write(2, 0, 3, 4)];
        assert!(!explains(&[2, 1], &ops));
    }

    #[test]
    fn an_unknown_write_may_take_effect_late_or_never_but_not_twice() {
        let lost = unknown(Change::Write, 1, 1);
        assert!(explains(&[], &[lost, read(2, 0, 2, 3)]));
        let late = [lost, read(2, 0, 2, 3), read(3, chain(1), 4, 5)];
        assert!(explains(&[1], &late));
        let twice = [lost, write(2, chain(1), 2, 3), read(3, chain(1), 4, 5)];
        assert!(!explains(&[1, 2, 1], &twice));
        assert!(!explains(&[1, 2], &twice));
    }

    #[test]
    fn a_refused_write_is_never_seen() {
        let refused = op(1, Request::Change(Change::Write), Outcome::Refused, 1, 2);
        let ops = [refused, read(2, chain(1), 3, 4)];
        assert!(!explains(&[], &ops));
        assert!(!explains(&[1], &ops));
    }

    #[test]
    fn a_lost_append_is_noticed() {
        let first = |id, begun| {
            let chain = chain_after(Change::Append, 0, OpId(id));
            done(Change::Append, id, chain, begun, begun + 1)
        };
        let ops = [first(1, 1), first(2, 3)];
        assert!(!explains(&[2], &ops));
        assert!(!explains(&[1, 2], &ops));
    }

    /// Each order of appends leaves another chain, so a search would have to try them all.
    #[test]
    fn many_unknown_appends_get_a_verdict() {
        let mut ops: Vec<_> = (1..=40).map(|id| unknown(Change::Append, id, id)).collect();
        let applied: Vec<_> = (1..=40).rev().step_by(2).collect();
        let append = |chain, id: &u64| chain_after(Change::Append, chain, OpId(*id));
        ops.push(read(41, applied.iter().fold(0, append), 41, 42));
        assert!(explains(&applied, &ops));
        assert!(!explains(&applied[1..], &ops));
    }
}
