//! Compares every command that a replica applies with what the others applied.

use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;

use tessera_shard::{LogChecksum, LogPosition, ShardStatus, StateDigest};

use crate::invariants::leader_completeness::CommandPosition;
use crate::invariants::one_leader_per_term::Led;
use crate::invariants::one_owner_per_epoch::Owned;
use crate::invariants::{
    AppliedOnce, LeaderCompleteness, LogMatching, OneDigest, OneLeaderPerTerm, OneOwnerPerEpoch,
    StateMachineSafety, applied_once, leader_completeness, log_matching, one_digest,
    one_leader_per_term, one_owner_per_epoch, state_machine_safety,
};
use crate::journal::Journal;
use crate::register::{Applied, Digest, OpId};
use crate::wire::{self, Append};

/// Gets events from all state machines of a run, and from the network.
#[derive(Debug)]
pub(crate) struct Observer {
    journal: Journal,
    machines: AtomicU64,
    checks: Mutex<Checks>,
}

#[derive(Debug, Default)]
struct Checks {
    safety: StateMachineSafety,
    once: AppliedOnce,
    digests: OneDigest,
    leaders: OneLeaderPerTerm,
    matching: LogMatching,
    completeness: LeaderCompleteness,
    owners: OneOwnerPerEpoch,
}

impl Observer {
    pub(crate) fn new(journal: Journal) -> Self {
        Self {
            journal,
            machines: AtomicU64::new(0),
            checks: Mutex::default(),
        }
    }

    /// The number of a new machine.
    pub(crate) fn number_machine(&self) -> u64 {
        self.machines.fetch_add(1, Ordering::Relaxed)
    }

    pub(crate) fn applied(&self, applied: &Applied) {
        let numbers = [
            applied.node,
            applied.shard,
            applied.index,
            u64::from(applied.ordinal),
            applied.op.0,
            applied.digest,
        ];
        self.journal.note("apply", &numbers);
        let mut checks = self.checks.lock();
        let journal = &self.journal;
        journal.check(state_machine_safety::NAME, checks.safety.applied(applied));
        journal.check(applied_once::NAME, checks.once.applied(applied));
        journal.check(one_digest::NAME, checks.digests.applied(applied));
    }

    /// A request was sent.
    pub(crate) fn sent(&self, request: &[u8]) {
        let Some(append) = wire::read_append(request) else {
            return;
        };
        self.journal.count_append();
        self.journal.trace(|| {
            let Append {
                shard,
                before,
                committed,
                entries,
                ..
            } = &append;
            let last = entries.last();
            format!("append to {shard:x} behind {before:?}, committed {committed:?}, to {last:?}")
        });
        let led = Led {
            shard: append.shard,
            term: append.term,
            node: append.leader,
        };
        let mut checks = self.checks.lock();
        self.led(&mut checks, &led);
        let held = checks.matching.sent(&append);
        self.journal.check(log_matching::NAME, held);
    }

    /// The status of a replica.
    pub(crate) fn note_status(&self, node: u64, shard: u64, status: &ShardStatus) {
        let index = |position: Option<LogPosition>| position.map_or(0, |position| position.index);
        let numbers = [
            node,
            shard,
            status.term,
            status.epoch,
            index(status.last),
            index(status.applied),
        ];
        self.journal.note("status", &numbers);
        let mut checks = self.checks.lock();
        if let Some(committed) = status.committed {
            checks.completeness.committed(shard, status.term, committed);
        }
        if status.is_leader {
            let term = status.term;
            self.led(&mut checks, &Led { shard, term, node });
            let held = checks.completeness.led(shard, term, status.last);
            self.journal.check(leader_completeness::NAME, held);
        }
        let held = checks.owners.owns(shard, status.epoch, &Owned::of(status));
        self.journal.check(one_owner_per_epoch::NAME, held);
    }

    /// Entries in a replica's log file, and up to which one the replica knew them to be committed.
    pub(crate) fn note_log(
        &self,
        node: u64,
        shard: u64,
        committed: Option<LogPosition>,
        entries: &[LogChecksum],
    ) {
        let mut checks = self.checks.lock();
        let held = checks.matching.stored(node, shard, entries);
        self.journal.check(log_matching::NAME, held);
        let is_committed = |entry: &&LogChecksum| {
            committed.is_some_and(|committed| entry.position.index <= committed.index)
        };
        let entries = entries.iter().filter(is_committed);
        let held = checks.safety.committed(node, shard, entries);
        self.journal.check(state_machine_safety::NAME, held);
    }

    fn led(&self, checks: &mut Checks, led: &Led) {
        match checks.leaders.led(led) {
            Ok(true) => self.journal.count_election(),
            Ok(false) => {}
            Err(detail) => self.journal.violated(one_leader_per_term::NAME, detail),
        }
    }

    /// A client got the answer that its change took effect.
    pub(crate) fn acknowledged(&self, op: OpId) {
        let mut checks = self.checks.lock();
        match checks.once.position(op) {
            Some((shard, index, ordinal)) => {
                checks.completeness.acknowledged(shard, (index, ordinal));
            }
            None => {
                let detail = format!("{op:?} was acknowledged and never applied");
                self.journal.violated(leader_completeness::NAME, detail);
            }
        }
    }

    /// The last position in a shard's log that was acknowledged to a client.
    pub(crate) fn furthest(&self, shard: u64) -> CommandPosition {
        self.checks.lock().completeness.furthest(shard)
    }

    /// A linearizable read that began at `before` saw this.
    pub(crate) fn confirmed(&self, shard: u64, before: CommandPosition, digest: &Digest) {
        let held = leader_completeness::check(shard, before, digest);
        self.journal.check(leader_completeness::NAME, held);
    }

    /// The shards that applied these operations.
    pub(crate) fn shards_of(&self, ops: &[OpId]) -> Vec<u64> {
        let checks = self.checks.lock();
        let positions = ops.iter().filter_map(|op| checks.once.position(*op));
        positions.map(|(shard, _, _)| shard).collect()
    }

    /// The digest that the engine itself has of a replica.
    pub(crate) fn note_engine_digest(&self, node: u64, shard: u64, digest: &StateDigest) {
        let numbers = [node, shard, digest.index, digest.digest];
        self.journal.note("digest", &numbers);
        let mut checks = self.checks.lock();
        let held = checks.digests.note_engine_digest(node, shard, digest);
        self.journal.check(one_digest::NAME, held);
    }

    /// The digest in a replica's rows.
    pub(crate) fn note_digest(&self, node: u64, shard: u64, digest: &Digest) {
        let checks = self.checks.lock();
        let held = checks.digests.note_digest(node, shard, digest);
        self.journal.check(one_digest::NAME, held);
    }
}
