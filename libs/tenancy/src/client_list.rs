//! Sorted and searched lists of a tenant's clients, with their totals.
//!
//! Each node reports the clients that are connected to it. Those that are offline come from any one node with the tenant's
//! sessions. So every client is counted once.

use std::cmp::Ordering;

use serde::{Deserialize, Serialize};

use crate::client_state::{ClientState, client_order};
use crate::response_size::count_fitting;

/// The most clients of a tenant that one node sorts or searches.
pub const SORTED_CLIENTS_MAX: usize = 200_000;

/// The order of a list of clients.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ClientOrder {
    /// See [`client_order`].
    #[default]
    Length,
    /// See [`natural_order`].
    Natural,
    /// The most queued messages first, then in natural order.
    LongestQueue,
}

/// What decides a client's place in every order: its identifier, and the length of its queue.
pub type SortKey<'a> = (&'a str, u64);

impl ClientOrder {
    /// Which of two clients comes first.
    pub fn compare(self, (a, queued_a): SortKey<'_>, (b, queued_b): SortKey<'_>) -> Ordering {
        match self {
            Self::Length => client_order(a).cmp(&client_order(b)),
            Self::Natural => natural_order(a, b),
            Self::LongestQueue => queued_b.cmp(&queued_a).then_with(|| natural_order(a, b)),
        }
    }
}

impl ClientState {
    /// What decides its place in a list.
    pub fn sort_key(&self) -> SortKey<'_> {
        (&self.client_id, self.queued_messages)
    }
}

/// Alphabetical, with numbers compared by their value: `pump-2` comes before `Pump-10`. The case of ASCII letters and leading
/// zeros only break ties.
pub fn natural_order(a: &str, b: &str) -> Ordering {
    tokens(a).cmp(tokens(b)).then_with(|| a.cmp(b))
}

/// Each byte in lower case, and each number as its significant digits, so that it can have any length.
fn tokens(text: &str) -> impl Iterator<Item = (u8, usize, &[u8])> {
    let runs = text
        .as_bytes()
        .chunk_by(|a, b| a.is_ascii_digit() && b.is_ascii_digit());
    runs.map(|run| match run {
        [byte] if !byte.is_ascii_digit() => (byte.to_ascii_lowercase(), 0, &run[..0]),
        _ => {
            let zeros = run.iter().take_while(|digit| **digit == b'0').count();
            (b'0', run.len() - zeros, &run[zeros..])
        }
    })
}

/// One page of a list. A client must match every filter; the defaults match all.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientQuery {
    /// The order.
    pub order: ClientOrder,
    /// The [`SortKey`] of the last client before the page.
    pub after: Option<(String, u64)>,
    /// How many clients.
    pub limit: u32,
    /// Whether a client is connected.
    pub online: Option<bool>,
    /// Its user name.
    pub username: Option<String>,
    /// What its identifier begins with.
    pub prefix: String,
    /// A part of its identifier or user name, as [`fold_case`] returns it.
    pub text: String,
}

impl ClientQuery {
    /// Whether the client belongs to the list, on whichever page.
    pub fn matches(&self, client: &ClientState) -> bool {
        let has_text = |name: &str| self.text.is_empty() || fold_case(name).contains(&self.text);
        client.client_id.starts_with(&self.prefix)
            && self
                .online
                .is_none_or(|wanted| wanted == client.is_online())
            && (self.username.is_none() || self.username == client.username)
            && (has_text(&client.client_id) || client.username.as_deref().is_some_and(has_text))
    }

    /// Whether the client's place is on an earlier page.
    pub fn has_passed(&self, client: &ClientState) -> bool {
        self.after.as_ref().is_some_and(|(id, queued)| {
            self.order
                .compare(client.sort_key(), (id.as_str(), *queued))
                .is_le()
        })
    }
}

/// Lower case, letter by letter. `str::to_lowercase` treats the end of a word differently, so a part would not match the whole.
pub fn fold_case(text: &str) -> String {
    match text.is_ascii() {
        true => text.to_ascii_lowercase(),
        false => text.chars().flat_map(char::to_lowercase).collect(),
    }
}

/// A node's response to a [`ClientQuery`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub enum ClientListing {
    /// The node's share of the page.
    Ready(NodeClients),
    /// The node is still reading the clients. A later request gets them.
    Pending,
    /// There are more than [`SORTED_CLIENTS_MAX`].
    TooMany,
}

/// One node's share of a page.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeClients {
    /// The clients that are connected to it.
    pub online: SortedClients,
    /// All clients that are offline. `None`: the node does not have the tenant's sessions.
    pub offline: Option<SortedClients>,
    /// How long ago the node began to read them.
    pub age_ms: u64,
}

/// The next clients that match a query.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SortedClients {
    /// In the order of the query.
    pub clients: Vec<ClientState>,
    /// Whether more follow.
    pub more: bool,
    /// How many match, on all pages.
    pub total: u64,
}

impl SortedClients {
    /// Ends earlier if it could fill more than half of a response, which has two of these.
    #[must_use]
    pub fn shortened(mut self) -> Self {
        let count = count_fitting(
            self.clients
                .iter()
                .map(|client| 2 * client.json_bytes_max()),
        );
        self.more |= count < self.clients.len();
        self.clients.truncate(count);
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_compared_by_value_and_no_two_names_are_equal() {
        let huge = format!("pump-{}", "9".repeat(40));
        let sorted = [
            "-", "0", "00", "9", "10", "backend", "Meter", "meter", "pump", "pump-02", "pump-2",
            "pump-2a", "Pump-10", &huge, "pump1", "ü",
        ];
        for (at, a) in sorted.iter().enumerate() {
            for (other, b) in sorted.iter().enumerate() {
                assert_eq!(natural_order(a, b), at.cmp(&other), "{a} and {b}");
            }
        }
    }

    #[test]
    fn a_part_of_a_name_stays_one_in_lower_case() {
        assert!(fold_case("ΟΣΑ-Küche").contains(&fold_case("ΟΣ")));
        assert!(fold_case("ΟΣΑ-Küche").contains(&fold_case("KÜ")));
    }
}
