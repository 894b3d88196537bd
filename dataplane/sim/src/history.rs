//! The operations of all clients, with their answers.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use crate::register::{Change, Key, OpId, Register};

/// A request of a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Request {
    Change(Change),
    /// A linearizable read.
    Read,
}

/// The result of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// There is no answer yet.
    Open,
    /// Done: the chain that a change answered, or that a read saw.
    Done { chain: u64 },
    /// It is not known whether it took effect, or still will.
    Unknown,
    /// It did not take effect, and never will.
    Refused,
}

/// One operation. `begun` and `ended` are places in the order of all beginnings and ends; one of
/// unknown outcome has no end, it may take effect at any time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Op {
    pub(crate) id: OpId,
    pub(crate) key: Key,
    pub(crate) request: Request,
    pub(crate) outcome: Outcome,
    pub(crate) begun: u64,
    pub(crate) ended: u64,
}

/// Every operation of a run.
#[derive(Debug, Default)]
pub(crate) struct History(Mutex<Inner>);

#[derive(Debug, Default)]
struct Inner {
    ops: Vec<Op>,
    moments: u64,
    /// What reads returned, including reads of old data.
    seen: Vec<(Key, Register)>,
}

impl History {
    pub(crate) fn begin(&self, key: Key, request: Request) -> OpId {
        let mut inner = self.0.lock();
        inner.moments += 1;
        let id = OpId(u64::try_from(inner.ops.len()).unwrap_or(u64::MAX) + 1);
        let op = Op {
            id,
            key,
            request,
            outcome: Outcome::Open,
            begun: inner.moments,
            ended: u64::MAX,
        };
        inner.ops.push(op);
        id
    }

    pub(crate) fn end(&self, id: OpId, outcome: Outcome) {
        let mut inner = self.0.lock();
        inner.moments += 1;
        let ended = match outcome {
            Outcome::Done { .. } | Outcome::Refused => inner.moments,
            Outcome::Open | Outcome::Unknown => u64::MAX,
        };
        let at = usize::try_from(id.0).unwrap_or(0).saturating_sub(1);
        if let Some(op) = inner.ops.get_mut(at) {
            op.outcome = outcome;
            op.ended = ended;
        }
    }

    /// Records what a read returned.
    pub(crate) fn saw(&self, key: Key, register: Register) {
        self.0.lock().seen.push((key, register));
    }

    pub(crate) fn seen(&self) -> Vec<(Key, Register)> {
        self.0.lock().seen.clone()
    }

    pub(crate) fn by_key(&self) -> BTreeMap<Key, Vec<Op>> {
        let mut keys: BTreeMap<Key, Vec<Op>> = BTreeMap::new();
        for op in &self.0.lock().ops {
            keys.entry(op.key).or_default().push(*op);
        }
        keys
    }

    /// Operations that were answered.
    pub(crate) fn done(&self) -> u64 {
        self.count(|outcome| matches!(outcome, Outcome::Done { .. }))
    }

    pub(crate) fn unknown(&self) -> u64 {
        self.count(|outcome| outcome == Outcome::Unknown)
    }

    pub(crate) fn open(&self) -> u64 {
        self.count(|outcome| outcome == Outcome::Open)
    }

    fn count(&self, is: impl Fn(Outcome) -> bool) -> u64 {
        let inner = self.0.lock();
        let counted = inner.ops.iter().filter(|op| is(op.outcome)).count();
        u64::try_from(counted).unwrap_or(u64::MAX)
    }
}
