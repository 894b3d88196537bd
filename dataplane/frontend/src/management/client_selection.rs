//! Counts the clients of a snapshot that match a query, and finds those of one page. It works in steps, and sorts only that page.

use std::ops::ControlFlow;

use tessera_shard::StepBudget;
use tessera_tenancy::ClientState;
use tessera_tenancy::client_list::{ClientListing, ClientQuery, NodeClients, SortedClients};

use crate::diagnostics::client_snapshots::ClientSnapshot;
use crate::diagnostics::records::milliseconds;

/// The most clients of a page.
const PAGE_LEN_MAX: u32 = 1_000;

/// Where a client is in a snapshot: its part, and its index in that.
type Place = (usize, usize);

#[derive(Debug, Default)]
pub(super) struct Selection {
    next: Place,
    online: Candidates,
    offline: Candidates,
}

/// The first clients among those that were examined so far.
#[derive(Debug, Default)]
struct Candidates {
    places: Vec<Place>,
    more: bool,
    total: u64,
}

impl Selection {
    pub(super) fn step(
        &mut self,
        snapshot: &ClientSnapshot,
        query: &ClientQuery,
        budget: &mut StepBudget,
    ) -> ControlFlow<ClientListing> {
        let Some(parts) = &snapshot.parts else {
            return ControlFlow::Break(ClientListing::TooMany);
        };
        while let Some(part) = parts.get(self.next.0) {
            if !budget.take_row() {
                return ControlFlow::Continue(());
            }
            let Some(client) = part.get(self.next.1) else {
                self.next = (self.next.0 + 1, 0);
                continue;
            };
            match (query.matches(client), client.is_online()) {
                (true, true) => self.online.add(parts, self.next, query),
                (true, false) => self.offline.add(parts, self.next, query),
                (false, _) => {}
            }
            self.next.1 += 1;
        }
        ControlFlow::Break(ClientListing::Ready(NodeClients {
            online: self.online.page(parts),
            offline: snapshot.has_offline.then(|| self.offline.page(parts)),
            age_ms: milliseconds(snapshot.begun_at.elapsed()),
        }))
    }
}

impl Candidates {
    fn add(&mut self, parts: &[Vec<ClientState>], place: Place, query: &ClientQuery) {
        self.total += 1;
        let client = client_at(parts, place);
        if query.has_passed(client) {
            return;
        }
        let is_before = |other: &Place| {
            let other = client_at(parts, *other).sort_key();
            query.order.compare(other, client.sort_key()).is_lt()
        };
        // Most clients come after all candidates, which one comparison shows.
        let at = match self.places.last().is_none_or(is_before) {
            true => self.places.len(),
            false => self.places.partition_point(is_before),
        };
        self.places.insert(at, place);
        if self.places.len() > query.limit.clamp(1, PAGE_LEN_MAX) as usize {
            self.places.pop();
            self.more = true;
        }
    }

    fn page(&self, parts: &[Vec<ClientState>]) -> SortedClients {
        let clients = self
            .places
            .iter()
            .map(|place| client_at(parts, *place).clone());
        let page = SortedClients {
            clients: clients.collect(),
            more: self.more,
            total: self.total,
        };
        page.shortened()
    }
}

fn client_at(parts: &[Vec<ClientState>], (part, index): Place) -> &ClientState {
    &parts[part][index]
}
