//! Keeps a will from reaching a connection both from its session's queue and directly.
//!
//! A will can be published more than once (protocols/messages.md, Wills). The inbox queues it once for a session, and
//! [`DeliveredPublishes`](crate::tenant::deduplication::DeliveredPublishes) lets one copy of QoS 0 pass. If a subscription
//! changes to or from QoS 0 in between, there is one copy of each kind, and only the connection sees both.

use std::collections::VecDeque;

use tessera_inbox::WillNumber;

use super::Outbox;

/// Wills that a connection remembers. They take 8 `KiB`.
const WILLS_MAX: usize = 512;

/// How a will reaches a persistent session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum WillPath {
    /// At QoS 1 or 2.
    Queue,
    /// At QoS 0.
    Direct,
}

/// The last wills that a connection got, the oldest first.
#[derive(Debug, Default)]
pub(super) struct RecentWills(VecDeque<(WillNumber, WillPath)>);

impl RecentWills {
    fn admit(&mut self, will: WillNumber, path: WillPath) -> bool {
        if let Some((_, first)) = self.0.iter().rfind(|(known, _)| *known == will) {
            // A queued message is fetched again if the outbox had no room for it.
            return *first == path;
        }
        if self.0.len() >= WILLS_MAX {
            self.0.pop_front();
        }
        self.0.push_back((will, path));
        true
    }
}

impl Outbox {
    /// Records that the client gets a will on this path. `false`: it has got it on the other one, so leave it out.
    #[cold]
    pub(crate) fn admit_will(&self, will: WillNumber, path: WillPath) -> bool {
        let mut state = self.state.lock();
        let extras = state.extras.get_or_insert_default();
        extras.wills.get_or_insert_default().admit(will, path)
    }
}

#[cfg(test)]
mod tests {
    use super::WillPath::{Direct, Queue};
    use super::*;

    #[test]
    fn a_will_keeps_its_first_path_and_only_the_last_ones_are_remembered() {
        let mut recent = RecentWills::default();
        for (will, path, is_admitted) in [
            (1, Queue, true),
            (2, Direct, true),
            (1, Direct, false),
            (2, Queue, false),
            (1, Queue, true),
        ] {
            assert_eq!(
                recent.admit(WillNumber(will), path),
                is_admitted,
                "{will} {path:?}"
            );
        }
        for will in 3..1_000 {
            assert!(recent.admit(WillNumber(will), Direct));
        }
        assert_eq!(recent.0.len(), WILLS_MAX);
        assert!(!recent.admit(WillNumber(999), Queue));
    }
}
