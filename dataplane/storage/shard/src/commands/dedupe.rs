//! Remembers which batches of a proposer were applied, and their answers.
//!
//! A proposer numbers its batches 1, 2, 3… A group applies only the next number. So a batch that is
//! sent twice is applied once, and a batch that arrives too early is not applied. The answers to
//! the last batches are kept, so that a repeated batch gets the same answer. This needs
//! [`ANSWERS_KEPT`] rows per node.

use std::collections::BTreeMap;

use bytes::Bytes;
use tessera_tenancy::{Incarnation, NodeId};

use crate::bytes_io::{Reader, put_part};
use crate::commands::batch::{BatchHeader, ProposerId};

/// For how many batches of a node answers are kept. A node may have as many in flight.
pub(crate) const ANSWERS_KEPT: u64 = 8;
/// If the answers to a batch are larger than this, they are not kept.
pub(crate) const ANSWERS_BYTES_MAX: usize = 64 * 1024;

const FORGOTTEN: u8 = 3;
const ANSWERS: u8 = 4;
const MOVED: u8 = 5;

/// What to do with a batch, according to its number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum BatchCheck {
    /// It is the next one: apply it.
    Next,
    /// It was handled before.
    Repeat(PastOutcome),
    /// A batch before it is missing.
    Gap {
        /// The number of the next batch.
        expected: u64,
    },
    /// A newer proposer of the same node has sent batches since.
    Stale,
}

/// What a group remembers of a batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PastOutcome {
    /// It was applied, with these answers.
    Answers(Vec<Bytes>),
    /// It was applied. The answers were too large, or are too old, to be kept.
    Forgotten,
    /// It was not applied and never will be, because it was sent for another epoch of the range.
    Moved,
}

/// The proposers that a group knows, one for each node.
#[derive(Debug, Default)]
pub(crate) struct Proposers(BTreeMap<NodeId, Proposer>);

#[derive(Debug)]
struct Proposer {
    life: ProposerLife,
    last: u64,
    /// The key is the batch number modulo [`ANSWERS_KEPT`].
    kept: BTreeMap<u64, KeptBatch>,
}

/// Orders the proposers of one node. When a newer one sends a batch, older ones are refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct ProposerLife {
    incarnation: Incarnation,
    generation: u64,
}

#[derive(Debug, Clone)]
struct KeptBatch {
    number: u64,
    outcome: PastOutcome,
}

/// The stored form of what a group remembers of a batch. The key is relative to the group.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct OutcomeRow {
    pub(crate) key: [u8; 9],
    pub(crate) value: Vec<u8>,
}

/// The name under which a replica sends its own batches, if its node has a gateway. A group knows one proposer for each
/// name. Applied twice, it gives the node again.
pub(crate) const fn second_sender(node: NodeId) -> NodeId {
    NodeId(!node.0)
}

/// The command with which a group forgets a node that has left the cluster. Its scope is the group.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ForgetNode(pub(crate) NodeId);

impl ForgetNode {
    /// No command of a store begins like this.
    const PREFIX: &[u8] = b"\xfdforget";

    pub(crate) fn encode(self) -> Bytes {
        [Self::PREFIX, &self.0.0.to_be_bytes()].concat().into()
    }

    pub(crate) fn decode(command: &[u8]) -> Option<Self> {
        let node = command.strip_prefix(Self::PREFIX)?.try_into().ok()?;
        Some(Self(NodeId(u64::from_be_bytes(node))))
    }
}

impl Proposers {
    pub(crate) fn nodes(&self) -> Vec<NodeId> {
        self.0.keys().copied().collect()
    }

    /// Forgets all batches of a node. The caller must delete the rows with the returned keys.
    pub(crate) fn forget(&mut self, node: NodeId) -> impl Iterator<Item = [u8; 9]> + use<> {
        self.0.remove(&node);
        (0..ANSWERS_KEPT).map(move |number| key_of(node, number))
    }

    /// Decides whether a batch is applied now.
    pub(crate) fn check(&self, batch: &BatchHeader) -> BatchCheck {
        let life = ProposerLife::of(batch.proposer);
        let known = self.0.get(&batch.proposer.node);
        let Some(known) = known.filter(|known| known.life >= life) else {
            return check_number(None, batch.number);
        };
        if known.life > life {
            return BatchCheck::Stale;
        }
        check_number(Some(known), batch.number)
    }

    /// Remembers an applied batch. The caller must write the row in the same transaction.
    pub(crate) fn record(&mut self, batch: &BatchHeader, answers: &[Bytes]) -> OutcomeRow {
        let is_small = answers.iter().map(Bytes::len).sum::<usize>() <= ANSWERS_BYTES_MAX;
        self.remember_row(
            batch,
            if is_small {
                PastOutcome::Answers(answers.to_vec())
            } else {
                PastOutcome::Forgotten
            },
        )
    }

    /// Remembers that a batch was for another epoch and is not applied. Its number counts as used.
    /// The caller must write the row, as for [`record`](Self::record).
    pub(crate) fn record_moved(&mut self, batch: &BatchHeader) -> OutcomeRow {
        self.remember_row(batch, PastOutcome::Moved)
    }

    fn remember_row(&mut self, batch: &BatchHeader, outcome: PastOutcome) -> OutcomeRow {
        let row = encode(batch, &outcome);
        self.remember(batch.proposer, batch.number, outcome);
        row
    }

    /// Loads a stored row. The order of the rows does not matter.
    pub(crate) fn load(&mut self, key: &[u8], value: &[u8]) -> Option<()> {
        let mut key = Reader::new(key);
        let node = NodeId(u64::from_be_bytes(key.array()?));
        let mut value = Reader::new(value);
        let incarnation = Incarnation(value.u64()?);
        let number = value.u64()?;
        let code = value.u8()?;
        let generation = value.u64()?;
        let outcome = match code {
            FORGOTTEN => PastOutcome::Forgotten,
            ANSWERS => PastOutcome::Answers(read_answers(value)?),
            MOVED => PastOutcome::Moved,
            0..FORGOTTEN | 6.. => return None,
        };
        let proposer = ProposerId {
            node,
            incarnation,
            generation,
        };
        self.remember(proposer, number, outcome);
        Some(())
    }

    fn remember(&mut self, proposer: ProposerId, number: u64, outcome: PastOutcome) {
        let known = self
            .0
            .entry(proposer.node)
            .or_insert_with(|| Proposer::new(proposer));
        let life = ProposerLife::of(proposer);
        if known.life > life {
            return;
        }
        if known.life < life {
            *known = Proposer::new(proposer);
        }
        known.last = known.last.max(number);
        known
            .kept
            .insert(number % ANSWERS_KEPT, KeptBatch { number, outcome });
    }
}

impl ProposerLife {
    const fn of(proposer: ProposerId) -> Self {
        Self {
            incarnation: proposer.incarnation,
            generation: proposer.generation,
        }
    }
}

impl Proposer {
    const fn new(proposer: ProposerId) -> Self {
        Self {
            life: ProposerLife::of(proposer),
            last: 0,
            kept: BTreeMap::new(),
        }
    }
}

fn check_number(known: Option<&Proposer>, number: u64) -> BatchCheck {
    let last = known.map_or(0, |known| known.last);
    if number == last + 1 {
        return BatchCheck::Next;
    }
    if number > last || number == 0 {
        return BatchCheck::Gap { expected: last + 1 };
    }
    let kept = known.and_then(|known| known.kept.get(&(number % ANSWERS_KEPT)));
    let kept = kept.filter(|kept| kept.number == number);
    BatchCheck::Repeat(kept.map_or(PastOutcome::Forgotten, |kept| kept.outcome.clone()))
}

fn key_of(node: NodeId, number: u64) -> [u8; 9] {
    let mut key = [0; 9];
    key[..8].copy_from_slice(&node.0.to_be_bytes());
    key[8] = u8::try_from(number % ANSWERS_KEPT).unwrap_or(0);
    key
}

/// `incarnation u64 | number u64 | outcome u8 | generation u64 | (count u32 | (len u32 | bytes)…)?`
fn encode(batch: &BatchHeader, outcome: &PastOutcome) -> OutcomeRow {
    let key = key_of(batch.proposer.node, batch.number);
    let mut value = Vec::with_capacity(32);
    value.extend_from_slice(&batch.proposer.incarnation.0.to_le_bytes());
    value.extend_from_slice(&batch.number.to_le_bytes());
    value.push(match outcome {
        PastOutcome::Forgotten => FORGOTTEN,
        PastOutcome::Moved => MOVED,
        PastOutcome::Answers(_) => ANSWERS,
    });
    value.extend_from_slice(&batch.proposer.generation.to_le_bytes());
    if let PastOutcome::Answers(answers) = outcome {
        let count = u32::try_from(answers.len()).unwrap_or(u32::MAX);
        value.extend_from_slice(&count.to_le_bytes());
        for answer in answers {
            put_part(&mut value, answer);
        }
    }
    OutcomeRow { key, value }
}

fn read_answers(mut value: Reader<'_>) -> Option<Vec<Bytes>> {
    let count = value.u32()?;
    (0..count)
        .map(|_| value.part().map(Bytes::copy_from_slice))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(node: u64, incarnation: u64, number: u64) -> BatchHeader {
        made(0, node, incarnation, number)
    }

    fn made(generation: u64, node: u64, incarnation: u64, number: u64) -> BatchHeader {
        BatchHeader {
            proposer: ProposerId {
                node: NodeId(node),
                incarnation: Incarnation(incarnation),
                generation,
            },
            number,
            time_ms: 0,
            epoch: 1,
        }
    }

    fn answer(text: &'static str) -> Vec<Bytes> {
        vec![Bytes::from_static(text.as_bytes())]
    }

    #[test]
    fn only_the_next_number_is_applied_and_a_repeated_batch_gets_the_same_answer() {
        let mut proposers = Proposers::default();
        assert_eq!(
            proposers.check(&batch(1, 1, 2)),
            BatchCheck::Gap { expected: 1 }
        );
        assert_eq!(proposers.check(&batch(1, 1, 1)), BatchCheck::Next);
        proposers.record(&batch(1, 1, 1), &answer("one"));
        assert_eq!(
            proposers.check(&batch(1, 1, 1)),
            BatchCheck::Repeat(PastOutcome::Answers(answer("one")))
        );
        assert_eq!(
            proposers.check(&batch(1, 1, 3)),
            BatchCheck::Gap { expected: 2 }
        );
        assert_eq!(
            proposers.check(&batch(2, 1, 1)),
            BatchCheck::Next,
            "another node counts alone"
        );
    }

    #[test]
    fn a_new_incarnation_starts_at_1_and_an_old_one_is_refused() {
        let mut proposers = Proposers::default();
        proposers.record(&batch(1, 5, 1), &answer("old"));
        assert_eq!(proposers.check(&batch(1, 6, 1)), BatchCheck::Next);
        proposers.record(&batch(1, 6, 1), &answer("new"));
        assert_eq!(proposers.check(&batch(1, 5, 2)), BatchCheck::Stale);
        assert_eq!(
            proposers.check(&batch(1, 6, 1)),
            BatchCheck::Repeat(PastOutcome::Answers(answer("new")))
        );
    }

    #[test]
    fn a_replica_that_is_created_again_is_a_new_proposer_and_replaces_the_old_one() {
        let mut proposers = Proposers::default();
        let mut rows: BTreeMap<[u8; 9], Vec<u8>> = BTreeMap::new();
        for header in [
            batch(1, 5, 1),
            batch(1, 5, 2),
            batch(1, 5, 3),
            made(4, 1, 5, 1),
        ] {
            assert_eq!(proposers.check(&header), BatchCheck::Next, "{header:?}");
            let row = proposers.record(&header, &answer("x"));
            rows.insert(row.key, row.value);
        }
        let mut again = Proposers::default();
        for (key, value) in &rows {
            again.load(key, value).unwrap();
        }
        for proposers in [proposers, again] {
            assert_eq!(proposers.check(&batch(1, 5, 4)), BatchCheck::Stale);
            assert_eq!(proposers.check(&made(4, 1, 5, 2)), BatchCheck::Next);
            assert_eq!(proposers.check(&made(0, 1, 6, 1)), BatchCheck::Next);
        }
    }

    #[test]
    fn the_stored_form_is_this() {
        let mut proposers = Proposers::default();
        let row = proposers.record(&made(7, 1, 2, 3), &answer("a"));
        let golden = ["0200000000000000", "0300000000000000", "04"].concat();
        let golden = golden + "0700000000000000" + "010000000100000061";
        assert_eq!(tessera_tenancy::encode_hex(&row.value), golden);
        let mut value = row.value;
        let mut read = Proposers::default();
        read.load(&row.key, &value).unwrap();
        let known = BatchCheck::Repeat(PastOutcome::Answers(answer("a")));
        assert_eq!(read.check(&made(7, 1, 2, 3)), known);
        value[16] = MOVED + 1;
        assert!(read.load(&row.key, &value).is_none());
    }

    #[test]
    fn only_the_last_answers_are_kept() {
        let mut proposers = Proposers::default();
        for number in 1..=ANSWERS_KEPT + 1 {
            proposers.record(&batch(1, 1, number), &answer("x"));
        }
        assert_eq!(
            proposers.check(&batch(1, 1, 1)),
            BatchCheck::Repeat(PastOutcome::Forgotten)
        );
        assert_eq!(
            proposers.check(&batch(1, 1, 2)),
            BatchCheck::Repeat(PastOutcome::Answers(answer("x")))
        );
        let large = vec![Bytes::from(vec![0; ANSWERS_BYTES_MAX + 1])];
        proposers.record(&batch(2, 1, 1), &large);
        assert_eq!(
            proposers.check(&batch(2, 1, 1)),
            BatchCheck::Repeat(PastOutcome::Forgotten)
        );
    }

    #[test]
    fn stored_rows_can_be_loaded_in_any_order() {
        let mut proposers = Proposers::default();
        let mut rows: BTreeMap<[u8; 9], Vec<u8>> = BTreeMap::new();
        for header in (1..=12)
            .map(|n| batch(1, 1, n))
            .chain((1..=3).map(|n| batch(1, 2, n)))
        {
            let row = proposers.record(&header, &answer("a"));
            rows.insert(row.key, row.value);
        }
        assert!(rows.len() <= usize::try_from(ANSWERS_KEPT).unwrap());
        let row = proposers.record_moved(&batch(1, 2, 4));
        rows.insert(row.key, row.value);
        let mut again = Proposers::default();
        for (key, value) in rows.iter().rev() {
            again.load(key, value).unwrap();
        }
        assert_eq!(
            again.check(&batch(1, 2, 3)),
            BatchCheck::Repeat(PastOutcome::Answers(answer("a")))
        );
        let moved = BatchCheck::Repeat(PastOutcome::Moved);
        assert_eq!(again.check(&batch(1, 2, 4)), moved);
        assert_eq!(again.check(&batch(1, 2, 5)), BatchCheck::Next);
        assert_eq!(again.check(&batch(1, 1, 13)), BatchCheck::Stale);
    }
}
