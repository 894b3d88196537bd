//! Finds the messages of a queue for which nothing is promised, and discards them.

use std::ops::ControlFlow;

use tessera_mqtt::Qos;
use tessera_shard::{Freshness, Query, RowError, Rows, StepBudget, SteppedRead};
use tessera_store_base::payloads::PayloadRef;
use tessera_tenancy::TenantId;
use tessera_tenancy::queues::QueueName;

use super::Queues;
use crate::bounds::DISCARDED_MAX;
use crate::command::{Command, Discard};
use crate::error::SessionError;
use crate::lookup::Lookup;
use crate::query::{self, FetchBounds};
use crate::queue::Fetched;
use crate::queue_search::place_of;
use crate::queue_walk::live_session;
use crate::reply::Reply;

/// What one step reads of a queue.
const STEP: FetchBounds = FetchBounds {
    messages_max: DISCARDED_MAX,
    bytes_max: 512 * 1024,
};

/// Messages that may give way.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unpromised {
    /// All whose expiry interval is over.
    Expired,
    /// The oldest that were published at QoS 0, until about so many bytes are free.
    Qos0 {
        /// The bytes that are needed.
        bytes: u64,
    },
}

/// The result of [`Queues::discard`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Discarded {
    /// How many messages have given way.
    pub messages: u64,
    /// At least so many bytes are free, if the messages had QoS 0.
    pub bytes: u64,
}

impl Queues<'_> {
    /// Discards such messages among those that the queue has now. It reads in steps, on another thread. Below level 7, it does
    /// nothing.
    pub async fn discard(
        self,
        tenant: TenantId,
        queue: &QueueName,
        which: Unpromised,
        now_ms: u64,
    ) -> Result<Discarded, SessionError> {
        let (store, mut discarded) = (&self.inbox.inner.store, Discarded::default());
        let place = place_of(tenant, queue).filter(|_| self.inbox.has_level_7());
        let Some((partition, name)) = place else {
            return Ok(discarded);
        };
        let row = self.inbox.session_row(partition, &name, Freshness::Seen);
        let Some(row) = row.await? else {
            return Ok(discarded);
        };
        let mut search = Search {
            partition,
            name,
            incarnation: row.incarnation,
            from: row.cursor,
            which,
            now_ms,
        };
        while search.from < row.next && search.which != (Unpromised::Qos0 { bytes: 0 }) {
            let found = store.read_in_steps(partition, Freshness::Seen, search.clone());
            let Some(found) = found.await?.filter(|found| found.next > search.from) else {
                break;
            };
            discarded.messages += self.discard_found(&search, &found.sequences).await?;
            discarded.bytes += found.bytes;
            search.go_past(&found);
        }
        Ok(discarded)
    }

    async fn discard_found(self, search: &Search, sequences: &[u64]) -> Result<u64, SessionError> {
        let mut discarded = 0;
        for sequences in sequences.chunks(DISCARDED_MAX) {
            let command = Command::Discard(Discard {
                client: &search.name,
                incarnation: search.incarnation,
                sequences: sequences.to_vec(),
            });
            let reply = self.inbox.propose(search.partition, command).await?;
            if let Reply::Dropped { count, .. } = reply {
                discarded += u64::from(count);
            }
        }
        Ok(discarded)
    }
}

/// Reads the next messages of a queue.
#[derive(Debug, Clone)]
struct Search {
    partition: TenantId,
    name: Vec<u8>,
    incarnation: u64,
    from: u64,
    which: Unpromised,
    now_ms: u64,
}

/// What may give way among them.
#[derive(Debug, Default)]
struct Found {
    /// In order.
    sequences: Vec<u64>,
    bytes: u64,
    next: u64,
}

impl Search {
    const fn go_past(&mut self, found: &Found) {
        self.from = found.next;
        if let Unpromised::Qos0 { bytes } = &mut self.which {
            *bytes = bytes.saturating_sub(found.bytes);
        }
    }
}

impl Found {
    /// A fetch skips the expired messages of a session, and returns those of an integration.
    fn expired(fetched: &Fetched) -> Self {
        let returned = fetched.messages.iter();
        let returned = returned.filter(|queued| queued.left.is_some_and(|left| left.is_zero()));
        let mut sequences = Vec::from_iter(returned.map(|queued| queued.sequence));
        if fetched.expired > 0 {
            let skipped = fetched.skipped.iter().cloned().flatten();
            sequences.extend(skipped.filter(|one| fetched.discarded.binary_search(one).is_err()));
            sequences.sort_unstable();
        }
        Self {
            sequences,
            bytes: 0,
            next: fetched.next,
        }
    }

    fn qos0(fetched: &Fetched, bytes_needed: u64) -> Self {
        let mut found = Self {
            next: fetched.next,
            ..Self::default()
        };
        for (count, queued) in (1..).zip(&fetched.messages) {
            if queued.message.qos == Qos::AtMostOnce && found.bytes < bytes_needed {
                let large = fetched.to_load.filter(|_| count == fetched.messages.len());
                let stamp = queued.stamp.as_ref().map_or(0, |stamp| stamp.len());
                let bytes =
                    queued.message.body_bytes() + stamp + large.map_or(0, PayloadRef::bytes);
                found.bytes += bytes as u64;
                found.sequences.push(queued.sequence);
            }
        }
        found
    }
}

impl SteppedRead for Search {
    /// `None`: the queue has ended.
    type Output = Option<Found>;

    fn query(&self) -> Query {
        let lookup = Lookup::Fetch {
            client: &self.name,
            from: self.from,
            bounds: STEP,
            now_ms: self.now_ms,
        };
        lookup.encode()
    }

    fn step(
        &mut self,
        rows: &dyn Rows,
        _: &mut StepBudget,
    ) -> Result<ControlFlow<Self::Output>, RowError> {
        let (partition, name) = (self.partition, &self.name[..]);
        let row = live_session(rows, partition, name)?;
        let Some(row) = row.filter(|row| row.incarnation == self.incarnation) else {
            return Ok(ControlFlow::Break(None));
        };
        let from = self.from.max(row.cursor);
        let fetched = query::fetch(rows, partition, name, &row, from, STEP, self.now_ms)?;
        Ok(ControlFlow::Break(Some(match self.which {
            Unpromised::Expired => Found::expired(&fetched),
            Unpromised::Qos0 { bytes } => Found::qos0(&fetched, bytes),
        })))
    }
}
