//! Numbered batches that were formed and whose outcome is not known yet.
//!
//! If the outcome of a batch is uncertain, because its leader has failed or did not answer in time,
//! the batch is sent again with the same number. The group applies each number once, and only
//! directly after the number before it. So repeated batches change nothing, and the order is kept
//! when the leader changes.

use std::collections::BTreeMap;

use tokio::time::Instant;

use crate::commands::batch::EncodedBatch;
use crate::commands::proposal::Responder;
use crate::machine::Scope;

/// A batch whose outcome is not known yet.
#[derive(Debug)]
pub(super) struct BatchInFlight {
    pub(super) batch: EncodedBatch,
    /// One for each command. Empty after the callers were told that the shard does not answer.
    pub(super) responders: Vec<Responder>,
    pub(super) formed_at: Instant,
    /// Its share of the bytes that may be in flight.
    pub(super) bytes: usize,
    /// Whether an answer is expected. Otherwise the batch has to be sent.
    is_sent: bool,
}

impl BatchInFlight {
    /// The scope of each command.
    fn scopes(&self) -> impl Iterator<Item = Scope> {
        let decoded = self.batch.decode().into_iter();
        decoded.flat_map(|(_, commands)| commands.flatten().map(|(scope, _)| scope))
    }

    /// Whether it was sent for an epoch before `epoch`. This reads only its header.
    fn is_older_than(&self, epoch: u64) -> bool {
        let decoded = self.batch.decode();
        decoded.is_some_and(|(header, _)| header.epoch < epoch)
    }
}

/// The batches in flight of one proposer.
#[derive(Debug, Default)]
pub(super) struct BatchesInFlight {
    last_number: u64,
    in_flight: BTreeMap<u64, BatchInFlight>,
    bytes: usize,
}

impl BatchesInFlight {
    /// The number of the next batch. The first one is 1.
    pub(super) const fn next_number(&self) -> u64 {
        self.last_number + 1
    }

    /// Bytes of all batches in flight.
    pub(super) const fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn is_empty(&self) -> bool {
        self.in_flight.is_empty()
    }

    /// Whether another batch may be formed. Always true if nothing is in flight. Batches that are
    /// complete but newer than the oldest one in flight count too, because the group keeps only the
    /// last answers.
    pub(super) fn has_room(&self, batches_max: u64, bytes_max: usize) -> bool {
        let Some((oldest, _)) = self.in_flight.first_key_value() else {
            return true;
        };
        self.next_number() - oldest < batches_max && self.bytes < bytes_max
    }

    /// Adds the batch with [`next_number`](Self::next_number). It has to be sent.
    pub(super) fn add(&mut self, batch: EncodedBatch, responders: Vec<Responder>, bytes: usize) {
        self.last_number += 1;
        self.bytes += bytes;
        let batch = BatchInFlight {
            batch,
            responders,
            formed_at: Instant::now(),
            bytes,
            is_sent: false,
        };
        self.in_flight.insert(self.last_number, batch);
    }

    pub(super) fn has_unsent(&self) -> bool {
        self.in_flight.values().any(|batch| !batch.is_sent)
    }

    /// The largest number that was sent and is not answered yet.
    pub(super) fn last_sent(&self) -> Option<u64> {
        let mut last = self.in_flight.iter().rev();
        last.find_map(|(number, batch)| batch.is_sent.then_some(*number))
    }

    /// All batches that have to be sent, in order. They are then marked as sent.
    pub(super) fn take_unsent(&mut self) -> Vec<(u64, EncodedBatch)> {
        let unsent = self
            .in_flight
            .iter_mut()
            .filter(|(_, batch)| !batch.is_sent);
        unsent
            .map(|(number, batch)| {
                batch.is_sent = true;
                (*number, batch.batch.clone())
            })
            .collect()
    }

    /// The batch has to be sent again.
    pub(super) fn set_unsent(&mut self, number: u64) {
        if let Some(batch) = self.in_flight.get_mut(&number) {
            batch.is_sent = false;
        }
    }

    /// Removes a batch because its outcome is known. Returns `None` if it was removed before.
    pub(super) fn complete(&mut self, number: u64) -> Option<BatchInFlight> {
        let batch = self.in_flight.remove(&number)?;
        self.bytes -= batch.bytes;
        Some(batch)
    }

    /// Whether a caller still waits for a matching command that was sent for an epoch before
    /// `epoch`.
    pub(super) fn has_outdated(&self, epoch: u64, is_meant: impl Fn(Scope) -> bool) -> bool {
        let outdated = self.awaited().filter(|batch| batch.is_older_than(epoch));
        outdated.flat_map(BatchInFlight::scopes).any(is_meant)
    }

    /// Whether a batch has a command of this scope.
    pub(super) fn has(&self, scope: Scope) -> bool {
        let mut scopes = self.in_flight.values().flat_map(BatchInFlight::scopes);
        scopes.any(|of| of == scope)
    }

    /// The scope of each command that a caller still waits for.
    pub(super) fn awaited_scopes(&self) -> impl Iterator<Item = Scope> {
        self.awaited().flat_map(BatchInFlight::scopes)
    }

    fn awaited(&self) -> impl Iterator<Item = &BatchInFlight> {
        let batches = self.in_flight.values();
        batches.filter(|batch| !batch.responders.is_empty())
    }

    /// Takes all responders. The batches stay in flight, because the group needs every number.
    pub(super) fn take_responders(&mut self) -> Vec<Responder> {
        let in_flight = self.in_flight.values_mut();
        in_flight
            .flat_map(|batch| std::mem::take(&mut batch.responders))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use tessera_tenancy::{Incarnation, NodeId, TenantId};

    use super::*;
    use crate::commands::batch::{BatchHeader, ProposerId};
    use crate::error::fence::Fence;

    fn add(in_flight: &mut BatchesInFlight, bytes: usize) {
        let batch = EncodedBatch::from_stored(Bytes::new());
        in_flight.add(batch, Vec::new(), bytes);
    }

    fn sent(in_flight: &mut BatchesInFlight) -> Vec<u64> {
        in_flight
            .take_unsent()
            .into_iter()
            .map(|(number, _)| number)
            .collect()
    }

    #[test]
    fn batches_with_an_unknown_outcome_are_sent_again_in_order_with_the_same_numbers() {
        let mut in_flight = BatchesInFlight::default();
        (0..4).for_each(|_| add(&mut in_flight, 1));
        assert_eq!(sent(&mut in_flight), [1, 2, 3, 4]);
        assert!(sent(&mut in_flight).is_empty());
        assert!(in_flight.complete(1).is_some());
        assert!(in_flight.complete(1).is_none(), "known before");
        in_flight.set_unsent(4);
        in_flight.set_unsent(2);
        in_flight.set_unsent(1);
        assert!(in_flight.has_unsent());
        assert_eq!(sent(&mut in_flight), [2, 4]);
        assert_eq!(in_flight.next_number(), 5);
    }

    #[test]
    fn batches_in_flight_are_limited_by_number_and_bytes_but_one_is_always_allowed() {
        let mut in_flight = BatchesInFlight::default();
        assert!(in_flight.has_room(0, 0));
        add(&mut in_flight, 10);
        assert!(in_flight.has_room(2, 11));
        assert!(!in_flight.has_room(2, 10));
        assert!(!in_flight.has_room(1, 11));
        in_flight.complete(1);
        assert!(in_flight.is_empty() && in_flight.has_room(0, 0));
    }

    #[test]
    fn a_tenant_has_outdated_commands_while_a_caller_waits_for_them() {
        let tenant = |byte| Scope::Tenant(TenantId::from_bytes([byte; 16]));
        let header = BatchHeader {
            proposer: ProposerId {
                node: NodeId(1),
                incarnation: Incarnation(1),
                generation: 0,
            },
            number: 1,
            time_ms: 0,
            epoch: 1,
        };
        let batch = EncodedBatch::new(&header, [(tenant(7), &b"a"[..])].into_iter(), 1);
        let (responder, _proposal) = Responder::new(None, &Fence::new());
        let mut in_flight = BatchesInFlight::default();
        in_flight.add(batch, vec![responder], 1);
        let is_former = |in_flight: &BatchesInFlight, epoch, byte| {
            in_flight.has_outdated(epoch, |scope| scope == tenant(byte))
        };
        assert!(is_former(&in_flight, 2, 7));
        assert!(!is_former(&in_flight, 1, 7), "its range is still the same");
        assert!(!is_former(&in_flight, 2, 8), "another tenant goes on");
        drop(in_flight.take_responders());
        assert!(
            !is_former(&in_flight, 2, 7),
            "it will not be submitted again"
        );
        assert!(in_flight.has(tenant(7)), "but it may still be applied");
        assert!(!in_flight.has(tenant(8)));
    }

    #[test]
    fn a_group_keeps_the_answers_of_all_batches_in_flight() {
        let mut in_flight = BatchesInFlight::default();
        (0..3).for_each(|_| add(&mut in_flight, 1));
        assert_eq!(sent(&mut in_flight), [1, 2, 3]);
        in_flight.complete(2);
        in_flight.complete(3);
        assert!(in_flight.has_room(4, 100) && !in_flight.has_room(3, 100));
        in_flight.complete(1);
        assert!(in_flight.has_room(3, 100));
    }
}
