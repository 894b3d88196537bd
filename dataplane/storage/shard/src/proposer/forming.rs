//! Forms batches of the commands that wait.

use tokio::time::Instant;

use crate::clock::Clock;
use crate::commands::batch::{BatchHeader, EncodedBatch};
use crate::machine::Scope;
use crate::proposer::{BATCH_COMMANDS_MAX, BATCHES_IN_FLIGHT_MAX, Pending, Proposer, Queue};

impl Proposer {
    /// Forms batches while there are commands and room for more batches. Returns the time of the next one, if it
    /// waits for more commands. `is_local`: this node leads the range.
    pub(super) fn form_batches(&self, clock: &Clock, is_local: bool) -> Option<Instant> {
        let deferred_until = self.submit_deferred_if_due();
        let mut queue = self.queue.lock();
        queue.bulk.advance();
        if deferred_until.is_some() {
            return deferred_until;
        }
        while self.can_form_batch(&queue, is_local) {
            let now = Instant::now();
            if let Some(until) = queue.lingers_until().filter(|until| *until > now) {
                return Some(until);
            }
            queue.timing = queue.linger.note_batch(now);
            let commands = self.take_commands(&mut queue);
            let epoch = self.extent().epoch;
            let is_current = |(_, pending): &(Scope, Pending)| pending.epoch == epoch;
            if commands.iter().all(is_current) {
                self.add_batch(&mut queue, clock, epoch, commands);
                continue;
            }
            // The group must refuse commands that were sent for an older epoch. They get a batch of
            // their own, with an older epoch: the group does not distinguish between older epochs.
            let (commands, outdated): (Vec<_>, Vec<_>) = commands.into_iter().partition(is_current);
            self.add_batch(&mut queue, clock, epoch - 1, outdated);
            self.add_batch(&mut queue, clock, epoch, commands);
        }
        None
    }

    /// Takes the commands of the next batch. If one of them is bulk, a pause begins.
    fn take_commands(&self, queue: &mut Queue) -> Vec<(Scope, Pending)> {
        let (waiting, bytes_max) = (&mut queue.waiting, queue.window.batch_bytes());
        let (bulk_before, bulk_max) = (waiting.bulk_bytes(), queue.bulk.until().is_none().into());
        let commands = waiting.take_batch_with_bulk(bytes_max, BATCH_COMMANDS_MAX, bulk_max);
        if let taken @ 1.. = bulk_before - waiting.bulk_bytes() {
            let is_part = commands.iter().any(|(_, one)| !one.attachment.is_empty());
            let pause = queue.bulk.distance_after(taken, is_part, bulk_before);
            queue.bulk.begin(self.pace.add_bulk_pause(pause));
        }
        commands
    }

    fn add_batch(
        &self,
        queue: &mut Queue,
        clock: &Clock,
        epoch: u64,
        commands: Vec<(Scope, Pending)>,
    ) {
        if commands.is_empty() {
            return;
        }
        let sizes = commands
            .iter()
            .map(|(_, pending)| pending.command.len() + pending.attachment.len());
        let bytes = sizes.sum();
        let header = BatchHeader {
            proposer: self.id,
            number: queue.in_flight.next_number(),
            time_ms: clock(),
            epoch,
        };
        let parts = commands
            .iter()
            .map(|(scope, pending)| (*scope, &pending.command[..], &pending.attachment[..]));
        let batch = EncodedBatch::with_attachments(&header, parts, bytes);
        let responders = commands.into_iter().map(|(_, pending)| pending.responder);
        queue.in_flight.add(batch, responders.collect(), bytes);
    }

    /// Whether there are commands, and nothing but the wait for more keeps them from becoming a batch.
    pub(super) fn can_form_batch(&self, queue: &Queue, is_local: bool) -> bool {
        if !queue.has_ready_commands()
            || !queue
                .in_flight
                .has_room(BATCHES_IN_FLIGHT_MAX, queue.window.bytes())
        {
            return false;
        }
        // If the log is still writing the last batch, the next one would have to wait for that
        // write anyway.
        let last = queue.in_flight.last_sent();
        queue.has_full_batch()
            || !is_local
            || last.is_none_or(|last| !self.destination.is_writing(last))
    }
}
