//! What the other nodes were told about this node's clients (protocols/messages.md, Subscriptions).
//!
//! `dist` has one route for a filter and this node, however many clients subscribe to it. A node that is alone needs no
//! such routes: it finds its clients in [`LocalMembers`](crate::tenant::local::LocalMembers).

use std::collections::HashMap;

use tessera_dist::NodeSession;
use tessera_mqtt::FilterSpec;

/// What `dist` was told about one tenant's clients on this node. Empty if the node is alone.
#[derive(Debug, Default)]
pub(crate) struct NodeRoutes {
    routes: HashMap<FilterSpec, AnnouncedRoute>,
    /// The routes carry this node session, and are gone when it has ended.
    session: Option<NodeSession>,
    next_number: u64,
}

#[derive(Debug, Clone, Copy)]
struct AnnouncedRoute {
    /// If the route is removed and added again, it gets another number.
    number: u64,
    /// The route is known to exist. Until then, each new member has it added again, which does no harm.
    is_stored: bool,
}

/// What `dist` must be told.
#[derive(Debug, Default)]
pub(crate) struct RouteChanges {
    /// With the number of each route.
    pub(crate) added: Vec<(FilterSpec, u64)>,
    pub(crate) removed: Vec<FilterSpec>,
}

impl NodeRoutes {
    /// Compares what was told about these filters with their members.
    pub(crate) fn changes(
        &mut self,
        session: NodeSession,
        filters: Vec<FilterSpec>,
        has_members: impl Fn(&FilterSpec) -> bool,
    ) -> RouteChanges {
        if self.session != Some(session) {
            self.session = Some(session);
            self.routes.clear();
        }
        let mut changes = RouteChanges::default();
        for filter in filters {
            if !has_members(&filter) {
                if self.routes.remove(&filter).is_some() {
                    changes.removed.push(filter);
                }
                continue;
            }
            let number = self.next_number;
            let route = self.routes.entry(filter.clone()).or_insert(AnnouncedRoute {
                number,
                is_stored: false,
            });
            if route.number == number {
                self.next_number += 1;
            }
            if !route.is_stored {
                changes.added.push((filter, route.number));
            }
        }
        changes
    }

    /// These routes exist.
    pub(crate) fn note_stored(&mut self, added: &[(FilterSpec, u64)]) {
        for (filter, number) in added {
            let route = self.routes.get_mut(filter);
            if let Some(route) = route.filter(|route| route.number == *number) {
                route.is_stored = true;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filters(texts: &[&str]) -> Vec<FilterSpec> {
        let texts = texts.iter().map(|text| FilterSpec::try_from(*text));
        texts.map(Result::unwrap).collect()
    }

    fn session(number: u64) -> NodeSession {
        let node = tessera_tenancy::NodeId(1);
        NodeSession { node, number }
    }

    #[test]
    fn a_route_is_added_until_it_is_stored_and_removed_after_the_last_member() {
        let mut told = NodeRoutes::default();
        let first = told
            .changes(session(1), filters(&["a", "b"]), |_| true)
            .added;
        assert_eq!(first.len(), 2);
        let again = told.changes(session(1), filters(&["a"]), |_| true).added;
        assert_eq!(again, first[..1], "nobody knows yet whether it is stored");
        told.note_stored(&first);
        assert!(
            told.changes(session(1), filters(&["a"]), |_| true)
                .added
                .is_empty()
        );
        let removed = told
            .changes(session(1), filters(&["a", "c"]), |_| false)
            .removed;
        assert_eq!(removed, filters(&["a"]));
        let later = told.changes(session(1), filters(&["a"]), |_| true).added;
        told.note_stored(&first);
        let unknown = told.changes(session(1), filters(&["a"]), |_| true).added;
        assert_eq!(unknown, later, "only the route before it was stored");
    }

    #[test]
    fn a_route_ends_with_the_node_session_that_it_carries() {
        let mut told = NodeRoutes::default();
        let first = told.changes(session(1), filters(&["a"]), |_| true).added;
        told.note_stored(&first);
        let again = told.changes(session(2), filters(&["a"]), |_| true).added;
        assert_eq!(
            again.len(),
            1,
            "a member of the session before is still there"
        );
    }
}
