//! The routes of one tenant in memory. Finds the routes whose filters match a topic.
//!
//! They are a [`FilterMap`]. The name of a route is its share and its receiver, and the value is its
//! options. Routes of one filter are leaves like all others, so a filter with a million receivers
//! also changes in O(log).
//!
//! A route with a topic of its own takes 120 to 160 bytes (measured with a million routes, 30 bytes
//! of filter and 15 of client identifier): common beginnings are stored once.

use std::fmt;
use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_mqtt::{FilterSpec, TopicFilter, TopicName};

use crate::filter_map::{FilterMap, Path, path};
use crate::keys::{Identity, parse_tail, put_share, split_levels};
use crate::route::{Route, RouteOptions};

/// The routes of one tenant at one moment. A clone shares all memory.
#[derive(Clone, Default)]
pub struct Trie {
    routes: FilterMap<RouteOptions>,
}

impl Trie {
    /// How many routes there are.
    pub const fn len(&self) -> usize {
        self.routes.len()
    }

    /// Whether there are none.
    pub const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// How many receivers have exactly this filter, with its share name. It stops counting at `max`.
    pub fn receivers(&self, filter: &FilterSpec, max: u64) -> u64 {
        let mut share = Vec::new();
        put_share(&mut share, filter.share.as_ref());
        self.routes.count(&filter.filter, &share, max)
    }

    /// Calls `visit` once with each route whose filter matches the topic, in no particular order:
    /// see [`FilterMap::try_for_each_match`].
    pub fn for_each_match(&self, topic: &TopicName, visit: &mut dyn FnMut(&Route)) {
        // The closure never breaks.
        let _whole = self.try_for_each_match(topic, &mut |route| {
            visit(route);
            ControlFlow::Continue(())
        });
    }

    /// Like [`for_each_match`](Self::for_each_match), but `visit` can break: a topic can have as
    /// many routes as the tenant has receivers.
    pub fn try_for_each_match(
        &self,
        topic: &TopicName,
        visit: &mut dyn FnMut(&Route) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        self.try_for_each_match_within(topic, usize::MAX, visit)
    }

    /// See [`FilterMap::try_for_each_match_within`].
    pub fn try_for_each_match_within(
        &self,
        topic: &TopicName,
        bytes_max: usize,
        visit: &mut dyn FnMut(&Route) -> ControlFlow<()>,
    ) -> ControlFlow<()> {
        // Many routes can have the same filter, one after the other.
        let mut last: Option<TopicFilter> = None;
        let routes = &self.routes;
        routes.try_for_each_match_within(topic, bytes_max, &mut |found| {
            let is_same = |last: &TopicFilter| last.as_bytes() == found.filter;
            if !last.as_ref().is_some_and(is_same) {
                last = parse_filter(found.filter);
            }
            let filter = last.clone();
            let route = filter.and_then(|filter| route_of(filter, found.name, *found.value));
            route.map_or(ControlFlow::Continue(()), |route| visit(&route))
        })
    }

    /// Sets or removes the route with this identity. Returns whether anything changed.
    pub(crate) fn set(&mut self, identity: &Identity, options: Option<RouteOptions>) -> bool {
        let path = path_to_identity(identity);
        let routes = &mut self.routes.values;
        let Some(options) = options else {
            return routes.remove(&path).is_some();
        };
        // Read first: if nothing changes, nothing is copied.
        if routes.get(&path) == Some(&options) {
            return false;
        }
        routes.insert(&path, options);
        true
    }
}

impl fmt::Debug for Trie {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Trie").field("routes", &self.len()).finish()
    }
}

fn path_to_identity(identity: &Identity) -> Path {
    let (filter, name) = split_levels(identity.as_bytes()).unwrap_or_default();
    debug_assert!(
        !filter.is_empty(),
        "an identity was checked when it was made"
    );
    path(&filter, name)
}

fn parse_filter(text: &[u8]) -> Option<TopicFilter> {
    let filter = TopicFilter::try_from(Bytes::copy_from_slice(text)).ok();
    debug_assert!(filter.is_some(), "a filter was checked when it went in");
    filter
}

fn route_of(filter: TopicFilter, name: &[u8], options: RouteOptions) -> Option<Route> {
    let parsed = parse_tail(name).ok();
    debug_assert!(parsed.is_some(), "a receiver was checked when it went in");
    let (share, receiver) = parsed?;
    Some(Route {
        filter: FilterSpec { share, filter },
        receiver,
        options,
    })
}

#[cfg(test)]
mod tests;
