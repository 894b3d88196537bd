//! To which node each client of a tenant is connected, on a node that has no replica.
//!
//! A message of QoS 0 for a stored session goes straight to the client's node, and cannot wait for a query. So a node
//! copies the registrations of each tenant that it serves, and keeps them current with notices.

use std::collections::HashMap;

use tessera_store_base::NodeSession;

/// One reading of all registrations. A later one has a larger number.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Reading(u64);

/// The registrations of one tenant. No I/O.
///
/// Pages and notices arrive in any order. A notice wins over the pages of a reading that began before it: if a page is
/// newer, another notice follows.
#[derive(Debug, Default)]
pub(crate) struct Directory {
    /// `None` as the session: the client has left during a reading, whose pages may still have it.
    clients: HashMap<Box<[u8]>, (Reading, Option<NodeSession>)>,
    latest: Reading,
    is_reading: bool,
}

impl Directory {
    pub(crate) fn get(&self, client: &[u8]) -> Option<NodeSession> {
        self.clients.get(client)?.1
    }

    /// A notice says where a client is.
    pub(crate) fn set(&mut self, client: &[u8], session: Option<NodeSession>) {
        if session.is_some() || self.is_reading {
            self.clients.insert(client.into(), (self.latest, session));
        } else {
            self.clients.remove(client);
        }
    }

    /// Call it before the first query of a reading. Until that ends, the former entries stay.
    pub(crate) fn begin_reading(&mut self) -> Reading {
        (self.latest, self.is_reading) = (Reading(self.latest.0 + 1), true);
        self.latest
    }

    /// Whether no later reading has begun.
    pub(crate) fn is_latest(&self, reading: Reading) -> bool {
        reading == self.latest
    }

    pub(crate) fn add_page(&mut self, reading: Reading, page: Vec<(Box<[u8]>, NodeSession)>) {
        // The clients that a later reading has removed must not come back.
        if !self.is_reading {
            return;
        }
        for (client, session) in page {
            if self
                .clients
                .get(&client)
                .is_none_or(|(of, _)| *of < reading)
            {
                self.clients.insert(client, (reading, Some(session)));
            }
        }
    }

    /// Removes the clients that neither a page of this reading nor a notice has named.
    pub(crate) fn end_reading(&mut self, reading: Reading) {
        if self.is_latest(reading) {
            self.is_reading = false;
            self.clients
                .retain(|_, (of, session)| *of == reading && session.is_some());
        }
    }
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::NodeId;

    use super::*;

    fn on(node: u64) -> NodeSession {
        NodeSession {
            node: NodeId(node),
            number: 1,
        }
    }

    fn page(clients: &[&str], node: u64) -> Vec<(Box<[u8]>, NodeSession)> {
        let entry = |client: &&str| (client.as_bytes().into(), on(node));
        clients.iter().map(entry).collect()
    }

    fn nodes(directory: &Directory) -> [Option<u64>; 3] {
        [b"a", b"b", b"c"].map(|client| directory.get(client).map(|session| session.node.0))
    }

    #[test]
    fn notices_win_over_the_pages_that_were_under_way() {
        let mut directory = Directory::default();
        let reading = directory.begin_reading();
        directory.set(b"a", Some(on(2)));
        directory.set(b"b", None);
        directory.add_page(reading, page(&["a", "b", "c"], 1));
        directory.end_reading(reading);
        assert_eq!(nodes(&directory), [Some(2), None, Some(1)]);
        directory.set(b"c", None);
        assert_eq!(directory.clients.len(), 1);
    }

    #[test]
    fn a_later_reading_replaces_all_that_lost_notices_have_left_behind() {
        let mut directory = Directory::default();
        let first = directory.begin_reading();
        directory.add_page(first, page(&["a", "b"], 1));
        let second = directory.begin_reading();
        directory.add_page(second, page(&["b"], 2));
        directory.end_reading(first);
        assert_eq!(nodes(&directory), [Some(1), Some(2), None]);
        directory.end_reading(second);
        directory.add_page(first, page(&["c"], 1));
        assert_eq!(nodes(&directory), [None, Some(2), None]);
    }
}
