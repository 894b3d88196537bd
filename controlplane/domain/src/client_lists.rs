//! Makes one sorted page of clients from the shares of several nodes.

use std::collections::BTreeMap;

use tessera_tenancy::NodeId;
use tessera_tenancy::client_list::{ClientListing, ClientOrder, SortedClients};

use crate::clients::KnownClient;

/// One page of a sorted or searched list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SortedPage {
    /// Each client once.
    pub clients: Vec<KnownClient>,
    /// The sort key after which the next page begins. `None`: this is the last page.
    pub end: Option<(String, u64)>,
    /// How many clients match, on all pages.
    pub total: u64,
    /// The age of the oldest share.
    pub age_ms: u64,
}

/// Why the responses make no page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NoPage {
    /// A node is still reading the clients.
    Pending,
    /// The tenant has too many.
    TooMany,
    /// No node with the tenant's sessions has responded.
    NoSessions,
}

impl SortedPage {
    /// It has the connected clients of each node, and the offline clients of one.
    pub fn of_nodes(
        mut responses: Vec<(NodeId, ClientListing)>,
        order: ClientOrder,
    ) -> Result<Self, NoPage> {
        // So all pages have the offline clients of the same node.
        responses.sort_by_key(|(node, _)| *node);
        let (mut shares, mut offline, mut age_ms) = (Vec::new(), None, 0);
        for (node, listing) in responses {
            let clients = match listing {
                ClientListing::Ready(clients) => clients,
                ClientListing::Pending => return Err(NoPage::Pending),
                ClientListing::TooMany => return Err(NoPage::TooMany),
            };
            age_ms = clients.age_ms.max(age_ms);
            shares.push((node, clients.online));
            if offline.is_none() {
                offline = clients.offline.map(|share| (node, share));
            }
        }
        shares.push(offline.ok_or(NoPage::NoSessions)?);
        let end = first_end(&shares, order);
        let (mut clients, total) = distinct_clients(shares);
        clients.sort_by(|a, b| order.compare(a.state.sort_key(), b.state.sort_key()));
        if let Some((id, queued)) = &end {
            clients.retain(|client| {
                order
                    .compare(client.state.sort_key(), (id.as_str(), *queued))
                    .is_le()
            });
        }
        Ok(Self {
            clients,
            end,
            total,
            age_ms,
        })
    }
}

/// Beyond the first share that has more clients, the page could have gaps.
fn first_end(shares: &[(NodeId, SortedClients)], order: ClientOrder) -> Option<(String, u64)> {
    let unfinished = shares.iter().filter(|(_, share)| share.more);
    let ends = unfinished.filter_map(|(_, share)| share.clients.last());
    let first = ends.min_by(|a, b| order.compare(a.sort_key(), b.sort_key()))?;
    Some((first.client_id.clone(), first.queued_messages))
}

/// The clients and their total. One that has just connected or moved can be in two shares.
fn distinct_clients(shares: Vec<(NodeId, SortedClients)>) -> (Vec<KnownClient>, u64) {
    let (mut known, mut total) = (BTreeMap::<String, KnownClient>::new(), 0_u64);
    for (node, share) in shares {
        total = total.saturating_add(share.total);
        for state in share.clients {
            let client = KnownClient::new(node, state);
            let other = known.get(&client.state.client_id);
            total = total.saturating_sub(other.is_some().into());
            if other.is_none_or(|other| client.rank() > other.rank()) {
                known.insert(client.state.client_id.clone(), client);
            }
        }
    }
    (known.into_values().collect(), total)
}
