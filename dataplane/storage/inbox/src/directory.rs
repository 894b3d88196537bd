//! To which node clients of a tenant are connected, on a node that has no replica.
//!
//! A message of QoS 0 for a stored session goes straight to the client's node, and a query for each would be too slow. So a node
//! copies the registrations that it [needs](crate::locator), and keeps them current with notices.

use indexmap::IndexMap;
use tessera_store_base::NodeSession;

/// Entries that are looked at while publishers wait for the directory.
const SWEPT_PER_STEP: usize = 512;

/// One scan of the registrations. A later one has a larger number.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Scan(u64);

/// Registrations of one tenant. No I/O.
///
/// Pages and notices arrive in any order. A notice wins over the pages of a scan that began before it: if a page is
/// newer, another notice follows.
#[derive(Debug, Default)]
pub(crate) struct Directory {
    /// `None` as the session: the client has left during a scan, whose pages may still have it.
    clients: IndexMap<Box<[u8]>, (Scan, Option<NodeSession>)>,
    latest: Scan,
    is_scanning: bool,
    /// So many of the first entries may be left over from before the last scan.
    unswept: usize,
}

impl Directory {
    pub(crate) fn get(&self, client: &[u8]) -> Option<NodeSession> {
        self.clients.get(client)?.1
    }

    /// A notice says where a client is.
    pub(crate) fn set(&mut self, client: &[u8], session: Option<NodeSession>) {
        if session.is_some() || self.is_scanning {
            self.clients.insert(client.into(), (self.latest, session));
        } else {
            self.clients.swap_remove(client);
        }
    }

    /// Call it before the first query of a scan. Until that ends, the former entries stay.
    pub(crate) fn begin_scan(&mut self) -> Scan {
        (self.latest, self.is_scanning) = (Scan(self.latest.0 + 1), true);
        self.latest
    }

    /// Whether no later scan has begun.
    pub(crate) fn is_latest(&self, scan: Scan) -> bool {
        scan == self.latest
    }

    pub(crate) fn add_page(&mut self, scan: Scan, page: Vec<(Box<[u8]>, NodeSession)>) {
        // The clients that a later scan has removed must not come back.
        if !self.is_scanning {
            return;
        }
        for (client, session) in page {
            if self.clients.get(&client).is_none_or(|(of, _)| *of < scan) {
                self.clients.insert(client, (scan, Some(session)));
            }
        }
    }

    /// One step of removing the clients that neither a page of this scan nor a notice has named. Returns whether more steps
    /// are needed.
    pub(crate) fn end_scan(&mut self, scan: Scan) -> bool {
        if !self.is_latest(scan) {
            return false;
        }
        if std::mem::take(&mut self.is_scanning) {
            self.unswept = self.clients.len();
        }
        // From the end, because a removal moves the last entry into the gap.
        let end = self.unswept.min(self.clients.len());
        self.unswept = end.saturating_sub(SWEPT_PER_STEP);
        for at in (self.unswept..end).rev() {
            let (of, session) = self.clients[at];
            if of != scan || session.is_none() {
                self.clients.swap_remove_index(at);
            }
        }
        self.unswept > 0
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
        let scan = directory.begin_scan();
        directory.set(b"a", Some(on(2)));
        directory.set(b"b", None);
        directory.add_page(scan, page(&["a", "b", "c"], 1));
        directory.end_scan(scan);
        assert_eq!(nodes(&directory), [Some(2), None, Some(1)]);
        directory.set(b"c", None);
        assert_eq!(directory.clients.len(), 1);
    }

    #[test]
    fn a_later_scan_replaces_all_that_lost_notices_have_left_behind() {
        let mut directory = Directory::default();
        let first = directory.begin_scan();
        directory.add_page(first, page(&["a", "b"], 1));
        let second = directory.begin_scan();
        directory.add_page(second, page(&["b"], 2));
        directory.end_scan(first);
        assert_eq!(nodes(&directory), [Some(1), Some(2), None]);
        directory.end_scan(second);
        directory.add_page(first, page(&["c"], 1));
        assert_eq!(nodes(&directory), [None, Some(2), None]);
    }
}
