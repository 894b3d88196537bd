//! The first pass over a backup: finds out which partition gets each session, and counts what each partition gets.

use std::collections::{BTreeMap, BTreeSet};

use tessera_tenancy::{Partition, is_http_client};

use crate::batch::Batch;
use crate::event_log::rows::HeadRow;
use crate::keys::{
    BlockId, Row, SessionPrefix, integration_of, is_shared, is_shared_queue_name, shared_queue_name,
};
use crate::partition::number_in;
use crate::rows::{EndedRow, Presence, PublishState, ReceivedRow, SessionRow, TenantRow};

/// What the rows of a tenant say about each other.
#[derive(Debug, Default)]
pub(super) struct Census {
    /// The row of the undivided tenant.
    whole: TenantRow,
    /// The partition of each session and shared queue, by incarnation.
    homes: BTreeMap<u64, Partition>,
    /// The sessions with a QoS 2 publish that only some receivers may have, by incarnation.
    pub(super) publishing: BTreeSet<u64>,
    /// The last session that was counted. Rows with a client identifier in their key follow their session.
    last_session: u64,
    /// The row that each partition has in place of the tenant's.
    pub(super) figures: BTreeMap<Partition, TenantRow>,
    /// For the name of each shared queue, how many members it has in each partition.
    members: BTreeMap<Vec<u8>, BTreeMap<Partition, u32>>,
    /// How many batches of a partition refer to a block.
    references: BTreeMap<(Partition, BlockId), u32>,
}

impl Census {
    /// Counts the next row. `None`: it cannot be read.
    pub(super) fn add(&mut self, row: Row<'_>, value: &[u8]) -> Option<()> {
        match row {
            Row::Tenant => self.add_tenant(TenantRow::decode(value)?)?,
            Row::Session { client } => self.add_session(client, &SessionRow::decode(value)?)?,
            Row::Ended { incarnation } => {
                let EndedRow { name, session } = EndedRow::decode(value)?;
                let home = self.home(session.prefix(&name));
                self.homes.insert(incarnation, home);
            }
            Row::Subscription { of, filter } if is_shared(filter) => {
                let home = self.home(of);
                let members = self.members.entry(shared_queue_name(filter)).or_default();
                *members.entry(home).or_default() += 1;
            }
            Row::Queue { of, .. } => {
                let (home, batch) = (self.home(of), Batch::decode(value)?);
                for block in batch.blocks() {
                    *self.references.entry((home, block)).or_default() += 1;
                }
            }
            Row::Received { of } => self.add_received(of, &ReceivedRow::decode(value)?),
            Row::Subscription { .. }
            | Row::Mark { .. }
            | Row::Will { .. }
            | Row::Block(_)
            | Row::BlockRefs(_)
            | Row::Due { .. }
            | Row::Online { .. }
            | Row::Publisher { .. }
            | Row::WillDue { .. }
            | Row::Registration { .. }
            | Row::Review(_)
            | Row::Transfer { .. }
            | Row::TransferPause
            | Row::Integration(_)
            | Row::Managed { .. } => {}
        }
        Some(())
    }

    /// Counts the head of the event log.
    pub(super) fn add_log(&mut self, head: &HeadRow) {
        for figures in self.figures.values_mut() {
            figures.has_log = head.is_open;
        }
    }

    /// How many entries it has in memory.
    pub(super) fn entries(&self) -> usize {
        self.homes.len() + self.members.len() + self.references.len()
    }

    /// The partition of a session's rows. The name of an ended session comes after its rows, and nobody looks for it by name.
    pub(super) fn home(&self, of: SessionPrefix<'_>) -> Partition {
        match of {
            SessionPrefix::Client(name) => Partition::of(name),
            SessionPrefix::Incarnation(number) => {
                let known = self.homes.get(&number).copied();
                known.unwrap_or_else(|| Partition::of(&number.to_be_bytes()))
            }
        }
    }

    /// The partitions that get a session row of this name. For a shared queue, each comes with the number of its members.
    pub(super) fn holders(&self, name: &[u8]) -> BTreeMap<Partition, u32> {
        let mut holders = self.members.get(name).cloned().unwrap_or_default();
        holders.entry(Partition::of(name)).or_default();
        holders
    }

    /// The partitions that need a block, each with the number of its batches that refer to it.
    pub(super) fn users(&self, block: BlockId) -> Vec<(Partition, u32)> {
        let counted = |partition| Some((partition, *self.references.get(&(partition, block))?));
        Partition::all().filter_map(counted).collect()
    }

    fn add_tenant(&mut self, whole: TenantRow) -> Option<()> {
        self.whole = whole;
        for partition in Partition::all() {
            let row = TenantRow {
                sessions: 0,
                http_sessions: 0,
                subscriptions: 0,
                queue_messages: 0,
                queue_bytes: 0,
                last_incarnation: number_in(partition, whole.last_incarnation)?,
                ..whole
            };
            self.figures.insert(partition, row);
        }
        Some(())
    }

    fn add_session(&mut self, name: &[u8], session: &SessionRow) -> Option<()> {
        let home = Partition::of(name);
        self.homes.insert(session.incarnation, home);
        self.last_session = session.incarnation;
        if session.presence == Presence::Ended {
            return Some(());
        }
        let figures = self.figures.get_mut(&home)?;
        figures.queue_messages = figures
            .queue_messages
            .checked_add(session.queue_messages())?;
        figures.queue_bytes = figures.queue_bytes.checked_add(session.queue_bytes)?;
        let is_managed = self.whole.has_had_integrations && integration_of(name).is_some();
        if !is_shared_queue_name(name) && !is_managed {
            figures.sessions += 1;
            figures.subscriptions += u64::from(session.subscriptions);
            figures.http_sessions += u64::from(is_http_client(name));
        }
        Some(())
    }

    fn add_received(&mut self, of: SessionPrefix<'_>, received: &ReceivedRow) {
        if received
            .0
            .iter()
            .any(|id| id.state == PublishState::Pending)
        {
            self.publishing.insert(match of {
                SessionPrefix::Client(_) => self.last_session,
                SessionPrefix::Incarnation(number) => number,
            });
        }
    }
}
