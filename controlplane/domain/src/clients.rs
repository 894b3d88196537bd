//! Puts together what several nodes know of a tenant's clients.

use std::collections::BTreeMap;

use tessera_tenancy::{CLIENT_ID_LEN_MAX, ClientPage, ClientState, NodeId, Presence, client_order};

use crate::text::Violation;

/// Accepts any identifier that a device can send, however odd it is.
pub(crate) fn check_client_id(pointer: &str, text: &str) -> Result<(), Violation> {
    if (1..=CLIENT_ID_LEN_MAX).contains(&text.len()) && !text.contains('\0') {
        return Ok(());
    }
    let detail = format!("must have 1 to {CLIENT_ID_LEN_MAX} bytes, and no NUL");
    Err(Violation::new(pointer, "invalid_value", detail))
}

/// What the nodes together know of a client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KnownClient {
    /// What the node said that knows most.
    pub state: ClientState,
    /// The node that has its connection.
    pub node: Option<NodeId>,
    /// The node that said it.
    pub told_by: NodeId,
}

/// One page of clients.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KnownClients {
    /// In the order of [`client_order`], each once.
    pub clients: Vec<KnownClient>,
    /// The identifier after which the next page begins. `None`: this is the last page.
    pub end: Option<String>,
}

impl KnownClients {
    /// Every page begins at the same place. The result ends where the first node has told no further, so that it has no
    /// gap.
    pub fn of_pages(pages: Vec<(NodeId, ClientPage)>) -> Self {
        let ends = pages.iter().filter_map(|(_, page)| page.end());
        let end = ends.map(key_of).min();
        let mut known: BTreeMap<(usize, String), KnownClient> = BTreeMap::new();
        for (node, page) in pages {
            for client in page.clients {
                let (key, client) = (key_of(&client.client_id), KnownClient::new(node, client));
                let better = known
                    .get(&key)
                    .is_none_or(|other| client.rank() > other.rank());
                if better && end.as_ref().is_none_or(|end| key <= *end) {
                    known.insert(key, client);
                }
            }
        }
        Self {
            clients: known.into_values().collect(),
            end: end.map(|(_, client_id)| client_id),
        }
    }
}

impl KnownClient {
    pub(crate) fn new(told_by: NodeId, state: ClientState) -> Self {
        let node = match state.presence {
            Presence::Here { .. } => Some(told_by),
            Presence::Elsewhere { node } => Some(node),
            Presence::Offline { .. } => None,
        };
        Self {
            state,
            node,
            told_by,
        }
    }

    /// The node with the connection knows most. If two have one, the later connection replaces the other.
    pub(crate) const fn rank(&self) -> (u8, u64) {
        match self.state.presence {
            Presence::Here { since_ms, .. } => (2, since_ms),
            Presence::Elsewhere { .. } => (1, 0),
            Presence::Offline { since_ms, .. } => match since_ms {
                Some(since_ms) => (0, since_ms),
                None => (0, 0),
            },
        }
    }
}

fn key_of(client_id: &str) -> (usize, String) {
    let (len, client_id) = client_order(client_id);
    (len, client_id.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    const OFFLINE: Presence = Presence::Offline {
        since_ms: Some(1),
        expires_ms: None,
    };

    fn here(since_ms: u64) -> Presence {
        Presence::Here {
            since_ms,
            protocol: "5".to_owned(),
            address: [192, 0, 2, 7].into(),
        }
    }

    fn page<const N: usize>(more: bool, clients: [(&str, Presence); N]) -> ClientPage {
        let clients = clients.map(|(client_id, presence)| ClientState {
            client_id: client_id.to_owned(),
            username: None,
            presence,
            session_expiry_seconds: 0,
            subscriptions: 0,
            queued_messages: 0,
        });
        ClientPage {
            clients: clients.into(),
            more,
            examined_until: None,
        }
    }

    fn told(pages: Vec<(NodeId, ClientPage)>) -> (Vec<(String, Option<u64>)>, bool) {
        let known = KnownClients::of_pages(pages);
        let clients = known.clients.into_iter();
        let clients = clients.map(|known| (known.state.client_id, known.node.map(|node| node.0)));
        (clients.collect(), known.end.is_some())
    }

    #[test]
    fn the_node_with_the_connection_is_believed() {
        let elsewhere = Presence::Elsewhere { node: NodeId(9) };
        let pages = vec![
            (
                NodeId(1),
                page(
                    false,
                    [("a", OFFLINE), ("b", elsewhere.clone()), ("c", here(5))],
                ),
            ),
            (
                NodeId(2),
                page(false, [("a", here(1)), ("b", OFFLINE), ("c", here(6))]),
            ),
            (NodeId(3), page(false, [("a", elsewhere), ("d", OFFLINE)])),
        ];
        let expected = [("a", Some(2)), ("b", Some(9)), ("c", Some(2)), ("d", None)];
        let expected = expected.map(|(id, node)| (id.to_owned(), node));
        assert_eq!(told(pages), (expected.into(), false));
    }

    #[test]
    fn a_page_ends_where_the_first_node_told_no_further() {
        let pages = vec![
            (NodeId(1), page(true, [("a", OFFLINE), ("d", OFFLINE)])),
            (NodeId(2), page(false, [("c", here(1)), ("aa", here(1))])),
        ];
        let (clients, more) = told(pages);
        let names: Vec<_> = clients.iter().map(|(id, _)| id.as_str()).collect();
        assert_eq!((names, more), (vec!["a", "c", "d"], true));
    }

    #[test]
    fn a_filtered_page_ends_where_the_first_node_stopped_looking() {
        let stopped = ClientPage {
            examined_until: Some("c".to_owned()),
            ..page(true, [])
        };
        let other = page(true, [("b", here(1)), ("d", here(1))]);
        let known = KnownClients::of_pages(vec![(NodeId(1), stopped), (NodeId(2), other)]);
        assert_eq!((known.clients.len(), known.end.as_deref()), (1, Some("c")));
    }
}
