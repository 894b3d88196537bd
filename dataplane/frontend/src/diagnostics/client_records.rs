//! What outlives the connections of a tenant's clients on this node: their exact denials and drops, and how their last
//! connections ended. It is kept in memory, for a number of clients that grows with the tenant's connections.

use std::ops::ControlFlow;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use tessera_mqtt::ClientId;
use tessera_shard::StepBudget;
use tessera_tenancy::client_activity::{EndedConnection, LossCount, LossCounts, LossKind};
use tessera_tenancy::diagnosis::RecentDrop;
use tessera_tenancy::integration::owner_of;

use super::client_table::ClientTable;
use super::loss_tally::{Incident, LossTally};

/// Clients are divided among so many locks, so that threads rarely wait for each other in a flood of drops.
const STRIPES: usize = 16;
/// Twice the peak of the tenant's connections are remembered, within these bounds.
const CLIENTS_MIN: usize = 1_024;
const CLIENTS_MAX: usize = 128 * 1_024;

/// It allocates nothing until there is something to remember. Its times are monotonic.
#[derive(Debug, Default)]
pub(crate) struct ClientRecords {
    stripes: OnceLock<Box<[Mutex<Stripe>; STRIPES]>>,
    connections_peak: AtomicUsize,
}

#[derive(Debug, Default)]
struct Stripe {
    /// Also has the losses of clients that are forgotten, or were never known.
    total: LossTally,
    losses: ClientTable<LossTally>,
    /// Apart from `losses`, so that many short connections do not evict those.
    ends: ClientTable<EndedConnection>,
}

impl ClientRecords {
    /// The tenant has so many connections now.
    pub(crate) fn note_connections(&self, count: u64) {
        let count = usize::try_from(count).unwrap_or(usize::MAX);
        self.connections_peak.fetch_max(count, Ordering::Relaxed);
    }

    pub(super) fn note_incident(&self, mut incident: Incident<'_>) {
        // The sessions of integrations are no clients, so their losses are only in the total.
        if owner_of(incident.client.as_bytes()).is_some() {
            incident.client = "";
        }
        let mut stripe = self.stripe_of(incident.client).lock();
        stripe.total.add(incident);
        if !incident.client.is_empty() {
            let len_max = self.stripe_len_max();
            stripe
                .losses
                .update(incident.client, len_max, |tally| tally.add(incident));
        }
    }

    pub(crate) fn note_end(&self, client: &ClientId, ended: EndedConnection) {
        let (client, len_max) = (client.as_str(), self.stripe_len_max());
        let mut stripe = self.stripe_of(client).lock();
        stripe.ends.update(client, len_max, |last| *last = ended);
    }

    pub(crate) fn last_end(&self, client: &ClientId) -> Option<EndedConnection> {
        let client = client.as_str();
        self.stripe_of(client).lock().ends.get(client).cloned()
    }

    pub(crate) fn losses_of(&self, client: &ClientId) -> Vec<LossCount> {
        let stripe = self.stripe_of(client.as_str()).lock();
        let tally = stripe.losses.get(client.as_str());
        tally.map_or_else(Vec::new, |tally| tally.since(0).collect())
    }

    /// The last message that the client did not get. `date_of` converts monotonic milliseconds.
    pub(crate) fn last_drop(
        &self,
        client: &ClientId,
        date_of: impl Fn(u64) -> u64,
    ) -> Option<RecentDrop> {
        let losses = self.losses_of(client).into_iter();
        let drops = losses.filter(|of| of.kind == LossKind::Delivery);
        let last = drops.max_by_key(|of| of.last_ms)?;
        Some(RecentDrop {
            at_ms: date_of(last.last_ms),
            is_refusal: false,
            client_id: last.client_id,
            topic: None,
            reason: last.reason,
            detail: last.detail,
        })
    }

    /// The losses of the whole tenant.
    pub(crate) fn total_losses(&self) -> LossCounts {
        let mut counts = Vec::new();
        for stripe in self.used_stripes() {
            counts.extend(stripe.lock().total.since(0));
        }
        LossCounts::sum(counts, false)
    }

    fn used_stripes(&self) -> &[Mutex<Stripe>] {
        let stripes = self.stripes.get();
        stripes
            .map(|stripes| stripes.as_slice())
            .unwrap_or_default()
    }

    fn stripe_of(&self, client: &str) -> &Mutex<Stripe> {
        // FNV-1a, whose low bits are mixed least.
        let mix = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
        let hash = client.bytes().fold(0x811C_9DC5, mix);
        &self.stripes.get_or_init(Box::default)[(hash ^ (hash >> 16)) as usize % STRIPES]
    }

    fn stripe_len_max(&self) -> usize {
        let peak = self.connections_peak.load(Ordering::Relaxed);
        peak.saturating_mul(2).clamp(CLIENTS_MIN, CLIENTS_MAX) / STRIPES
    }
}

/// Finds the latest losses of all clients in steps. It holds a lock for one client at a time.
#[derive(Debug, Default)]
pub(crate) struct LossWalk {
    stripe: usize,
    after: String,
    /// The latest first. One more than a response has shows that it is truncated.
    found: Vec<LossCount>,
}

impl LossWalk {
    pub(crate) fn step(
        &mut self,
        records: &ClientRecords,
        budget: &mut StepBudget,
    ) -> ControlFlow<LossCounts> {
        while budget.take_row() {
            let Some(stripe) = records.used_stripes().get(self.stripe) else {
                return ControlFlow::Break(LossCounts::sum(std::mem::take(&mut self.found), true));
            };
            let stripe = stripe.lock();
            let Some((client, tally)) = stripe.losses.next_after(&self.after) else {
                self.stripe += 1;
                self.after.clear();
                continue;
            };
            client.clone_into(&mut self.after);
            let oldest = self.found.get(LossCounts::LEN_MAX);
            for count in tally.since(oldest.map_or(0, |oldest| oldest.last_ms + 1)) {
                let at = self.found.partition_point(|of| of.last_ms >= count.last_ms);
                self.found.insert(at, count);
            }
            self.found.truncate(LossCounts::LEN_MAX + 1);
        }
        ControlFlow::Continue(())
    }
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::ReasonCode;

    use super::super::loss_tally::Cause;
    use super::*;

    /// Each client is denied once, at the time of its number.
    fn deny(records: &ClientRecords, clients: u64) -> usize {
        let names = Vec::from_iter((0..clients).map(|number| format!("sensor-{number}")));
        for (at_ms, client) in (0..).zip(&names) {
            let cause = Cause::Subscription(ReasonCode::NotAuthorized);
            records.note_incident(Incident {
                cause,
                count: 1,
                at_ms,
                client,
                topic: "t",
            });
        }
        let ids = names
            .iter()
            .map(|name| ClientId::try_from(name.as_str()).unwrap());
        ids.map(|id| records.losses_of(&id).len()).sum()
    }

    #[test]
    fn the_total_stays_exact_when_clients_are_forgotten() {
        let records = ClientRecords::default();
        assert_eq!(deny(&records, 5_000), CLIENTS_MIN);
        assert_eq!(records.total_losses().counts[0].count, 5_000);
    }

    #[test]
    fn all_connected_clients_are_remembered_and_a_walk_finds_the_latest() {
        let (records, mut walk) = (ClientRecords::default(), LossWalk::default());
        records.note_connections(5_000);
        assert_eq!(deny(&records, 5_000), 5_000);
        let step = || {
            walk.step(&records, &mut StepBudget::untimed())
                .break_value()
        };
        let found = std::iter::repeat_with(step).flatten().next().unwrap();
        let times = found.counts.iter().map(|of| of.last_ms);
        assert!(found.is_truncated && times.eq((4_800..5_000).rev()));
    }
}
