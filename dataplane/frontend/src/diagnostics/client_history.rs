//! The last broken connections of each client.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use parking_lot::Mutex;
use tessera_mqtt::ClientId;
use tessera_tenancy::diagnosis::BrokenConnection;

/// At least so many of a tenant's clients are remembered, and at most twice as many.
const CLIENTS_MIN: usize = 64;
/// Broken connections that are remembered of one client.
const CONNECTIONS_MAX: usize = 5;
/// Broken connections of other clients in one inspection.
const LISTED_OTHERS_MAX: usize = 40;

/// It allocates nothing until something goes wrong. Its times are monotonic.
#[derive(Debug, Default)]
pub(crate) struct ClientHistory {
    connections: Mutex<RecentClients<Vec<BrokenConnection>>>,
}

impl ClientHistory {
    pub(crate) fn note_broken(&self, client: &ClientId, connection: BrokenConnection) {
        self.connections.lock().update(client.as_str(), |known| {
            if known.len() == CONNECTIONS_MAX {
                known.remove(0);
            }
            known.reserve_exact(1);
            known.push(connection);
        });
    }

    /// A connection of the client has ended well, so it is in no loop.
    pub(crate) fn forget_broken(&self, client: &ClientId) {
        self.connections.lock().remove(client.as_str());
    }

    /// The broken connections of the client, and the last ones of others that a PUBLISH has ended.
    pub(crate) fn broken_connections(
        &self,
        client: &ClientId,
        date_of: impl Fn(u64) -> u64,
    ) -> Vec<BrokenConnection> {
        let connections = self.connections.lock();
        let all = connections.values().flatten();
        let mut listed: Vec<_> = all
            .filter(|of| of.is_publish_refused && of.client_id != client.as_str())
            .collect();
        listed.sort_by_key(|of| Reverse(of.ended_ms));
        listed.truncate(LISTED_OTHERS_MAX);
        listed.extend(connections.get(client.as_str()).into_iter().flatten());
        let dated = |of: &BrokenConnection| BrokenConnection {
            ended_ms: date_of(of.ended_ms),
            ..of.clone()
        };
        listed.into_iter().map(dated).collect()
    }
}

/// A value for each of the clients that were updated last. When the newer half is full, the older one is forgotten.
#[derive(Debug, Default)]
struct RecentClients<T> {
    newer: BTreeMap<Box<str>, T>,
    older: BTreeMap<Box<str>, T>,
}

impl<T: Default> RecentClients<T> {
    fn update(&mut self, client: &str, change: impl FnOnce(&mut T)) {
        if let Some(value) = self.newer.get_mut(client) {
            return change(value);
        }
        let mut value = self.older.remove(client).unwrap_or_default();
        change(&mut value);
        if self.newer.len() == CLIENTS_MIN {
            self.older = std::mem::take(&mut self.newer);
        }
        self.newer.insert(client.into(), value);
    }

    fn get(&self, client: &str) -> Option<&T> {
        self.newer.get(client).or_else(|| self.older.get(client))
    }

    fn remove(&mut self, client: &str) {
        self.newer.remove(client);
        self.older.remove(client);
    }

    fn values(&self) -> impl Iterator<Item = &T> {
        self.newer.values().chain(self.older.values())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_client_that_comes_again_outlasts_thousands_that_come_once() {
        let mut clients = RecentClients::<usize>::default();
        for number in 0..5_000 {
            clients.update(&number.to_string(), |count| *count += 1);
            if number % 50 == 0 {
                clients.update("looping", |count| *count += 1);
            }
        }
        assert_eq!(
            (clients.get("looping"), clients.get("0")),
            (Some(&100), None)
        );
        assert!(clients.values().count() <= 2 * CLIENTS_MIN);
    }
}
