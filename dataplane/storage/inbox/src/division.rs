//! Divides the backup of an ordinary tenant among the partitions of a spread one.
//!
//! A session goes to the partition of its name, with a number of that partition. Its sequence numbers stay, and so do the
//! packet identifiers that its client knows. Each partition gets a copy of the blocks that its queues refer to.
//! A will goes to the partition of its client, and the event log to the tenant's own id.
//!
//! Figures and blocks come before the rows that they depend on, so the backup is read twice.

mod census;

use std::collections::BTreeMap;

use tessera_store_base::payloads::{PayloadSubset, is_payload_key};
use tessera_store_base::{OwnedRow, PageWriter, read_page};
use tessera_tenancy::{Partition, TenantId};

use crate::backup::{BadSessions, is_of_will};
use crate::body::large_payload_of;
use crate::event_log::PUBLISHER_INCARNATION;
use crate::event_log::keys::{head_key, is_log_key};
use crate::event_log::rows::{HeadRow, PARTITION_BOUNDS};
use crate::integration::IntegrationRow;
use crate::keys::{BlockId, Row, SessionPrefix, is_shared_queue_name};
use crate::partition::{Review, number_in};
use crate::rows::{EndedRow, Presence, SessionRow, TenantRow, encode_refs};

use census::Census;

/// Sessions and copies of blocks that a division keeps track of. Each takes some tens of bytes of memory.
const ENTRIES_MAX: usize = 10_000_000;

/// Stands in keys, because a page does not name its tenant.
const ANY_TENANT: TenantId = TenantId::from_bytes([0; 16]);

/// A page, and the partition that gets it. `None`: it belongs under the tenant's own id.
pub type DividedPage = (Option<Partition>, Vec<u8>);

/// Turns pages that have passed [`SessionsCheck`](crate::SessionsCheck) into pages of partitions.
#[derive(Debug, Default)]
pub struct Division {
    census: Census,
    payloads: BTreeMap<Partition, PayloadSubset>,
    output: Output,
}

/// The pages of the partitions.
#[derive(Debug, Default)]
struct Output {
    open: BTreeMap<Option<Partition>, PageWriter>,
    full: Vec<DividedPage>,
}

impl Division {
    /// Takes the next page of the first pass.
    pub fn count(&mut self, page: &[u8]) -> Result<(), BadSessions> {
        let head = head_key(ANY_TENANT);
        for_each_row(page, |key, value| {
            if key == head.as_slice() {
                self.census.add_log(&HeadRow::decode(value)?);
            } else if !is_log_key(key) && !is_payload_key(key) {
                self.census.add(Row::parse(key)?.1, value)?;
            }
            Some(())
        })?;
        match self.census.entries() <= ENTRIES_MAX {
            true => Ok(()),
            false => Err(BadSessions::TooLargeToDivide { max: ENTRIES_MAX }),
        }
    }

    /// Takes the next page of the second pass, and returns the pages that have become full.
    pub fn divide(&mut self, page: &[u8]) -> Result<Vec<DividedPage>, BadSessions> {
        for_each_row(page, |key, value| {
            if is_log_key(key) {
                return self.add_to_log(key, value);
            }
            if !is_payload_key(key) {
                return self.add(Row::parse(key)?.1, value);
            }
            for (partition, payloads) in &self.payloads {
                if let Some(value) = payloads.value_of(key, value) {
                    self.output.push(Some(*partition), &(key.to_vec(), value));
                }
            }
            Some(())
        })?;
        Ok(std::mem::take(&mut self.output.full))
    }

    /// The last page of each partition.
    pub fn finish(self) -> Vec<DividedPage> {
        let open = self.output.open.into_iter();
        open.map(|(partition, page)| (partition, page.finish()))
            .collect()
    }

    fn add(&mut self, mut row: Row<'_>, value: &[u8]) -> Option<()> {
        let Self { census, output, .. } = self;
        match row {
            Row::Tenant => {
                for (partition, figures) in &census.figures {
                    output.put(*partition, row, &figures.encode());
                }
            }
            Row::Session { client } => self.add_session(client, SessionRow::decode(value)?)?,
            Row::Received { ref mut of }
            | Row::Subscription { ref mut of, .. }
            | Row::Queue { ref mut of, .. }
            | Row::Mark { ref mut of, .. } => {
                let home = census.home(*of);
                if let SessionPrefix::Incarnation(number) = of {
                    *number = number_in(home, *number)?;
                }
                output.put(home, row, value);
            }
            Row::Ended { incarnation } => {
                let home = census.home(SessionPrefix::Incarnation(incarnation));
                let (mut ended, incarnation) =
                    (EndedRow::decode(value)?, number_in(home, incarnation)?);
                ended.session.incarnation = incarnation;
                output.put(home, Row::Ended { incarnation }, &ended.encode());
            }
            Row::Block(block) => self.add_block(block, value)?,
            // These are written with their blocks.
            Row::BlockRefs(_) => {}
            Row::Due { client, .. } | Row::Online { client } => {
                output.put(Partition::of(client), row, value);
            }
            Row::Publisher {
                client,
                incarnation,
            } => self.add_publisher(client, incarnation, value)?,
            Row::Integration(_) => {
                let mut integration = IntegrationRow::decode(value)?;
                for partition in Partition::all() {
                    output.put(partition, row, &integration.encode());
                    // The counts of the partitions are added up.
                    integration.dropped = 0;
                    integration.acknowledged = None;
                }
            }
            Row::Managed { name, .. } => {
                for partition in census.holders(name).into_keys() {
                    output.put(partition, row, value);
                }
            }
            Row::Will {
                client,
                ref mut number,
            }
            | Row::WillDue {
                client,
                ref mut number,
                ..
            } => {
                let home = Partition::of(client);
                *number = number_in(home, *number)?;
                output.put(home, row, value);
            }
            Row::Registration { .. }
            | Row::Review(_)
            | Row::Transfer { .. }
            | Row::TransferPause => return None,
        }
        Some(())
    }

    fn add_to_log(&mut self, key: &[u8], value: &[u8]) -> Option<()> {
        if key == head_key(ANY_TENANT).as_slice() {
            self.begin_logs(&HeadRow::decode(value)?);
        }
        self.output.push(None, &(key.to_vec(), value.to_vec()));
        Some(())
    }

    /// Each partition gets an empty log, or it would not log the ends of sessions until one of its clients connects.
    fn begin_logs(&mut self, head: &HeadRow) {
        let own = TenantRow {
            is_erased: true,
            has_log: head.is_open,
            ..TenantRow::default()
        };
        self.output
            .push(None, &(Row::Tenant.key(ANY_TENANT), own.encode()));
        if head.is_open {
            let empty = HeadRow::empty(head.next, PARTITION_BOUNDS, head.used_ms);
            let row = (head_key(ANY_TENANT), empty.encode());
            for partition in Partition::all() {
                self.output.push(Some(partition), &row);
            }
        }
    }

    /// The messages of a shared queue stay together, and so keep their order. Other partitions with members get an empty queue.
    fn add_session(&mut self, name: &[u8], whole: SessionRow) -> Option<()> {
        for (partition, members) in self.census.holders(name) {
            let mut session = whole;
            session.incarnation = number_in(partition, whole.incarnation)?;
            if partition != Partition::of(name) {
                (session.cursor, session.queue_bytes) = (whole.next, 0);
            }
            if is_shared_queue_name(name) && whole.presence != Presence::Ended {
                session.subscriptions = members;
                if members == 0 {
                    self.output.put_review(partition, name, session.incarnation);
                }
            }
            self.output
                .put(partition, Row::Session { client: name }, &session.encode());
        }
        Some(())
    }

    fn add_block(&mut self, block: BlockId, value: &[u8]) -> Option<()> {
        for (partition, batches) in self.census.users(block) {
            if block.is_of_large_message() {
                let payloads = self.payloads.entry(partition).or_default();
                payloads.add_reference(large_payload_of(value)?);
            }
            self.output.put(partition, Row::Block(block), value);
            self.output
                .put(partition, Row::BlockRefs(block), &encode_refs(batches));
        }
        Some(())
    }

    /// If a message, a will or an event may be published again, every partition must know which receivers have it.
    fn add_publisher(&mut self, client: &[u8], number: u64, value: &[u8]) -> Option<()> {
        if number == PUBLISHER_INCARNATION {
            let row = Row::Publisher {
                client,
                incarnation: number,
            };
            Partition::all().for_each(|partition| self.output.put(partition, row, value));
            return Some(());
        }
        let is_will = is_of_will(value);
        let home = match is_will {
            true => Partition::of(client),
            false => self.census.home(SessionPrefix::Incarnation(number)),
        };
        let incarnation = number_in(home, number)?;
        let row = Row::Publisher {
            client,
            incarnation,
        };
        self.output.put(home, row, value);
        if is_will || self.census.publishing.contains(&number) {
            for other in Partition::all().filter(|other| *other != home) {
                self.output.put(other, row, value);
                self.output.put_review(other, client, incarnation);
            }
        }
        Some(())
    }
}

impl Output {
    fn put(&mut self, partition: Partition, row: Row<'_>, value: &[u8]) {
        self.push(Some(partition), &(row.key(ANY_TENANT), value.to_vec()));
    }

    fn put_review(&mut self, partition: Partition, name: &[u8], incarnation: u64) {
        let review = Review {
            due_ms: 0,
            name,
            incarnation,
        };
        self.put(partition, Row::Review(review), &Review::FIRST);
    }

    fn push(&mut self, partition: Option<Partition>, row: &OwnedRow) {
        let full = self.open.entry(partition).or_default().push(row);
        self.full.extend(full.map(|page| (partition, page)));
    }
}

fn for_each_row(
    page: &[u8],
    mut visit: impl FnMut(&[u8], &[u8]) -> Option<()>,
) -> Result<(), BadSessions> {
    for (rest, value) in read_page(page).ok_or(BadSessions::Row)? {
        let key = [&ANY_TENANT.as_bytes()[..], rest].concat();
        visit(&key, value).ok_or(BadSessions::Row)?;
    }
    Ok(())
}
