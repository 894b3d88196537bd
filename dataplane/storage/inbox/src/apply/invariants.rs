//! What holds for a tenant's rows after every command. It reads all of them, so only tests and the simulation check it.

#![expect(
    clippy::unwrap_used,
    reason = "a row that cannot be decoded breaks an invariant"
)]

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_shard::{RowError, Rows};
use tessera_store_base::payloads::is_payload_key;
use tessera_store_base::tenant_span;
use tessera_tenancy::{TenantId, is_http_client};

use crate::batch::Batch;
use crate::body::{decode_body, queued_len};
use crate::event_log::keys::is_log_key;
use crate::event_log::query::open_head;
use crate::keys::{
    BlockId, Row, SessionPrefix, integration_of, is_shared, is_shared_queue_name, shared_queue_name,
};
use crate::partition::TransferRow;
use crate::registration::RegistrationRow;
use crate::rows::{
    EndedRow, Presence, SessionRow, SubscriptionRow, TenantRow, body_in_block, decode_refs,
};
use crate::will::WillRow;

/// A [`SessionPrefix`] that borrows nothing.
type OwnedLife = (Vec<u8>, Option<u64>);

fn owned_life(of: SessionPrefix<'_>) -> OwnedLife {
    match of {
        SessionPrefix::Client(name) => (name.to_vec(), None),
        SessionPrefix::Incarnation(incarnation) => (Vec::new(), Some(incarnation)),
    }
}

/// All that a tenant's rows say, gathered.
#[derive(Debug, Default)]
struct Seen {
    is_partition: bool,
    figures: TenantRow,
    sums: TenantRow,
    /// Runs that refer to each block, as counted.
    references: BTreeMap<BlockId, u32>,
    /// Runs that refer to each block, as recorded.
    recorded: BTreeMap<BlockId, u32>,
    blocks: BTreeMap<BlockId, Bytes>,
    bodies: Vec<(BlockId, u32, u32)>,
    sessions: BTreeMap<Vec<u8>, SessionRow>,
    registered: Vec<Vec<u8>>,
    /// Names of integrations, which take no place from devices.
    managed: BTreeSet<Vec<u8>>,
    /// Whose rows there may be besides.
    ended: BTreeSet<OwnedLife>,
    /// Sequences and bytes of each queue, from the session's cursor on.
    queued: BTreeMap<OwnedLife, Vec<(u64, u64)>>,
    subscriptions: BTreeMap<OwnedLife, u32>,
    /// Shared ones of each session.
    shares: BTreeMap<OwnedLife, u32>,
    /// Members of each share, by its name.
    members: BTreeMap<Vec<u8>, u32>,
    finders: BTreeSet<(Vec<u8>, Option<u64>)>,
    /// Clients whose will is armed.
    armed: Vec<Vec<u8>>,
    /// Wills that wait, by their own word and by that of the rows that find them.
    waiting: BTreeSet<(u64, Vec<u8>, u64)>,
    waiting_found: BTreeSet<(u64, Vec<u8>, u64)>,
}

/// The figures are the sums of the rows. Each queue has no gap. Each block has references, and
/// their number is as recorded. Each session has the index row for its presence.
///
/// Returns how many clients are online without a session or a will.
pub(crate) fn assert_invariants(rows: &dyn Rows, tenant: TenantId) -> Result<usize, RowError> {
    let (mut seen, (from, until)) = (Seen::default(), tenant_span(tenant, 0));
    rows.scan(&from, &until, &mut |key, value| {
        if !is_log_key(key) && !is_payload_key(key) {
            seen.see(Row::parse(key).unwrap().1, value);
        }
        ControlFlow::Continue(())
    })?;
    seen.is_partition = tenant.is_partition();
    seen.sums.has_log = open_head(rows, tenant)?.is_some();
    // Rows are erased, and loaded from a backup, in steps.
    Ok(if seen.figures.is_erased {
        0
    } else {
        seen.check()
    })
}

impl Seen {
    fn see(&mut self, row: Row<'_>, value: &[u8]) {
        match row {
            Row::Tenant => self.figures = TenantRow::decode(value).unwrap(),
            Row::Session { client } => {
                let session = SessionRow::decode(value).unwrap();
                self.sessions.insert(client.to_vec(), session);
            }
            Row::Ended { incarnation } => {
                let EndedRow { name, session } = EndedRow::decode(value).unwrap();
                assert_eq!(session.incarnation, incarnation);
                self.ended.insert(owned_life(session.prefix(&name)));
            }
            Row::Queue { of, last } => self.see_batch(of, last, &Batch::decode(value).unwrap()),
            Row::Block(block) => {
                self.blocks.insert(block, Bytes::copy_from_slice(value));
            }
            Row::BlockRefs(block) => {
                self.recorded.insert(block, decode_refs(value).unwrap());
            }
            Row::Subscription { of, filter } => {
                SubscriptionRow::decode(value).unwrap();
                *self.subscriptions.entry(owned_life(of)).or_default() += 1;
                if is_shared(filter) {
                    *self.shares.entry(owned_life(of)).or_default() += 1;
                    *self.members.entry(shared_queue_name(filter)).or_default() += 1;
                }
            }
            // What it still has for others is found there too.
            Row::Due { due_ms: 0, .. } if !value.is_empty() => {}
            Row::Due { due_ms, client } => {
                assert!(self.finders.insert((client.to_vec(), Some(due_ms))));
            }
            Row::Online { client } => assert!(self.finders.insert((client.to_vec(), None))),
            Row::Transfer { .. } => assert!(TransferRow::decode(value).is_some()),
            Row::Review(_) | Row::TransferPause | Row::Integration(_) => {}
            Row::Managed { name, .. } => {
                self.managed.insert(name.to_vec());
            }
            Row::Registration { client } => {
                RegistrationRow::decode(value).unwrap();
                self.registered.push(client.to_vec());
            }
            Row::Will { client, number } => self.see_will(client, number, value),
            Row::WillDue {
                due_ms,
                client,
                number,
            } => {
                self.waiting_found.insert((due_ms, client.to_vec(), number));
            }
            Row::Received { .. } | Row::Mark { .. } | Row::Publisher { .. } => {}
        }
    }

    fn see_will(&mut self, client: &[u8], number: u64, value: &[u8]) {
        match WillRow::decode(value).unwrap().state.due_ms() {
            None => self.armed.push(client.to_vec()),
            Some(due_ms) => {
                self.waiting.insert((due_ms, client.to_vec(), number));
            }
        }
    }

    fn see_batch(&mut self, of: SessionPrefix<'_>, last: u64, batch: &Batch) {
        for block in batch.blocks() {
            *self.references.entry(block).or_default() += 1;
        }
        for (sequence, reference) in batch.numbered(last) {
            let block = BlockId {
                index: batch.index,
                chunk: reference.chunk,
            };
            if !reference.is_discarded() {
                self.bodies.push((block, reference.offset, reference.len));
            }
            let queued = self.queued.entry(owned_life(of)).or_default();
            queued.push((sequence, u64::from(reference.len)));
        }
    }

    fn check(mut self) -> usize {
        assert_eq!(self.references, self.recorded, "references of blocks");
        assert_eq!(
            self.references.keys().collect::<Vec<_>>(),
            self.blocks.keys().collect::<Vec<_>>(),
            "blocks that are referred to"
        );
        for (block, offset, len) in &self.bodies {
            let bytes = &self.blocks[block];
            if block.is_of_large_message() {
                assert_eq!(queued_len(bytes), *len as usize, "a large message");
            } else {
                let body = body_in_block(bytes, *offset, *len).unwrap();
                assert!(decode_body(&body).is_some());
            }
        }
        let sessions = std::mem::take(&mut self.sessions);
        // The queues of a deleted integration end before the subscriptions of its consumers are removed.
        let is_deleted =
            |name: &Vec<u8>| integration_of(name).is_some() && !self.managed.contains(name);
        for name in self.members.keys().filter(|name| !is_deleted(name)) {
            assert_ne!(sessions[name].presence, Presence::Ended, "it has members");
        }
        let mut finders = BTreeSet::new();
        for (client, session) in &sessions {
            finders.extend(index_row(client, session));
            self.check_session(client, session);
        }
        let rest = self.queued.keys().chain(self.subscriptions.keys());
        for of in rest {
            assert!(self.ended.contains(of), "rows of nobody: {of:?}");
        }
        for client in std::mem::take(&mut self.armed) {
            let is_online = |session: &SessionRow| session.presence == Presence::Online;
            assert!(sessions.get(&client).is_none_or(is_online), "armed");
            assert!(
                finders.insert((client.clone(), None)) || sessions.contains_key(&client),
                "one armed will for each client"
            );
        }
        // A logged connection has such a row without a session or a will, also after its log was removed.
        let others = self.finders.difference(&finders);
        let logged =
            others.filter(|(client, due_ms)| due_ms.is_none() && !sessions.contains_key(client));
        let logged = Vec::from_iter(logged.cloned());
        let logged_connections = logged.len();
        finders.extend(logged);
        if let Some(row @ (client, _)) = finders.symmetric_difference(&self.finders).next() {
            let (is_stored, session) = (self.finders.contains(row), sessions.get(client));
            panic!(
                "a row that finds a session: {row:?}, stored: {is_stored}, session: {session:?}"
            );
        }
        assert_eq!(self.waiting, self.waiting_found, "rows that find wills");
        for client in self
            .registered
            .iter()
            .filter(|one| !self.managed.contains(*one))
        {
            self.sums.registrations += 1;
            self.sums.http_registrations += u64::from(is_http_client(client));
        }
        assert!(self.managed.is_empty() || self.figures.has_had_integrations);
        let kept = TenantRow {
            has_had_integrations: self.figures.has_had_integrations,
            last_incarnation: self.figures.last_incarnation,
            block_index: self.figures.block_index,
            block_chunk: self.figures.block_chunk,
            expiry_clock: self.figures.expiry_clock,
            ..self.sums
        };
        assert_eq!(self.figures, kept, "figures");
        logged_connections
    }

    fn check_session(&mut self, client: &[u8], session: &SessionRow) {
        let of = owned_life(session.prefix(client));
        if session.presence == Presence::Ended {
            self.ended.insert(of);
            return;
        }
        let queued = self.queued.remove(&of).unwrap_or_default();
        let queued: Vec<_> = queued
            .into_iter()
            .filter(|(sequence, _)| *sequence >= session.cursor)
            .collect();
        let sequences: Vec<u64> = queued.iter().map(|(sequence, _)| *sequence).collect();
        let expected: Vec<u64> = (session.cursor..session.next).collect();
        assert_eq!(sequences, expected, "a queue is dense");
        let bytes: u64 = queued.iter().map(|(_, bytes)| *bytes).sum();
        assert_eq!(bytes, session.queue_bytes, "bytes of a queue");
        let subscriptions = match is_shared_queue_name(client) {
            true => self.members.get(client).copied(),
            false => self.subscriptions.remove(&of),
        };
        let subscriptions = subscriptions.unwrap_or_default();
        // While an integration is deleted, a late message makes its queue in a partition again, without members.
        let may_be_late =
            self.is_partition && is_shared_queue_name(client) && integration_of(client).is_some();
        if !(may_be_late && session.subscriptions == 0) {
            assert_eq!(
                subscriptions, session.subscriptions,
                "subscriptions of a session"
            );
        }
        assert!(session.sent_below <= session.next);
        let shares = self.shares.get(&of).copied().unwrap_or_default();
        assert_eq!(shares, session.shares, "shared ones among them");
        if !is_shared_queue_name(client) && !self.managed.contains(client) {
            self.sums.sessions += 1;
            self.sums.http_sessions += u64::from(is_http_client(client));
            self.sums.subscriptions += u64::from(subscriptions);
        }
        self.sums.queue_messages += session.queue_messages();
        self.sums.queue_bytes += bytes;
    }
}

fn index_row(client: &[u8], session: &SessionRow) -> Option<(Vec<u8>, Option<u64>)> {
    let due = match session.presence {
        Presence::Online => None,
        Presence::Offline {
            due_ms: Some(due_ms),
        } => Some(due_ms),
        Presence::Offline { due_ms: None } => return None,
        Presence::Ended => Some(0),
    };
    Some((client.to_vec(), due))
}
