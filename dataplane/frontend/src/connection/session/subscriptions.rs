//! What a session subscribes to.

use std::borrow::Cow;

use smallvec::SmallVec;
use tessera_mqtt::FilterSpec;

/// The subscriptions of a session, sorted by filter. Many sessions have only one, which needs no further memory here.
#[derive(Debug, Default)]
pub(crate) struct Subscriptions(SmallVec<Subscription, 1>);

#[derive(Debug)]
struct Subscription {
    /// The filter as in a SUBSCRIBE packet, with the name of the group if it is shared. It has memory of its own: a
    /// [`FilterSpec`] from a packet keeps everything in memory that was read together with it.
    text: Box<str>,
    location: SubscriptionLocation,
}

/// Where a subscription is kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SubscriptionLocation {
    /// In the memory of this node.
    Node,
    /// In the inbox: all subscriptions of a persistent session, and shared subscriptions that have a stored member.
    Inbox,
}

impl Subscriptions {
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    /// Whether one of them is shared.
    pub(crate) fn has_shared(&self) -> bool {
        ["$share/", "$oshare/"].into_iter().any(|prefix| {
            let at = self.0.partition_point(|known| *known.text < *prefix);
            let first = self.0.get(at);
            first.is_some_and(|first| first.text.starts_with(prefix))
        })
    }

    pub(crate) fn contains(&self, filter: &FilterSpec) -> bool {
        self.find(&text_of(filter)).is_ok()
    }

    /// Returns where the subscription was kept, if there was one.
    pub(crate) fn insert(
        &mut self,
        filter: &FilterSpec,
        location: SubscriptionLocation,
    ) -> Option<SubscriptionLocation> {
        let text = text_of(filter);
        match self.find(&text) {
            Ok(at) => Some(std::mem::replace(&mut self.0[at].location, location)),
            Err(at) => {
                let text = Box::from(text);
                self.0.insert(at, Subscription { text, location });
                None
            }
        }
    }

    /// The same for many. Those that are neighbours in the order need only one search, and move the later ones only once.
    pub(crate) fn insert_all<'a>(
        &mut self,
        filters: impl Iterator<Item = &'a FilterSpec>,
        location: SubscriptionLocation,
    ) {
        let mut texts = Vec::from_iter(filters.map(text_of));
        texts.sort();
        texts.dedup();
        let mut rest = &texts[..];
        while let Some(first) = rest.first() {
            let count = match self.find(first) {
                Ok(at) => {
                    self.0[at].location = location;
                    1
                }
                Err(at) => {
                    let next = self.0.get(at).map(|next| &*next.text);
                    let count = rest.partition_point(|text| next.is_none_or(|next| **text < *next));
                    let new = rest[..count].iter().map(|text| Box::from(&**text));
                    self.0
                        .splice(at..at, new.map(|text| Subscription { text, location }));
                    count
                }
            };
            rest = &rest[count..];
        }
    }

    /// Returns where the subscription was kept, if there was one.
    pub(crate) fn remove(&mut self, filter: &FilterSpec) -> Option<SubscriptionLocation> {
        let at = self.find(&text_of(filter)).ok()?;
        Some(self.0.remove(at).location)
    }

    pub(crate) fn filters(&self) -> impl Iterator<Item = FilterSpec> {
        self.filters_from(0)
    }

    pub(super) fn filters_from(&self, position: usize) -> impl Iterator<Item = FilterSpec> {
        self.0
            .iter()
            .skip(position)
            .filter_map(Subscription::filter)
    }

    /// Those in the memory of this node.
    pub(crate) fn of_node(&self) -> impl Iterator<Item = FilterSpec> {
        let of_node = self
            .0
            .iter()
            .filter(|known| known.location == SubscriptionLocation::Node);
        of_node.filter_map(Subscription::filter)
    }

    fn find(&self, text: &str) -> Result<usize, usize> {
        self.0.binary_search_by(|known| (*known.text).cmp(text))
    }
}

impl Subscription {
    fn filter(&self) -> Option<FilterSpec> {
        let filter = FilterSpec::try_from(&*self.text).ok();
        debug_assert!(filter.is_some(), "the text was made from a filter");
        filter
    }
}

fn text_of(filter: &FilterSpec) -> Cow<'_, str> {
    match filter.share {
        None => Cow::Borrowed(filter.filter.as_str()),
        Some(_) => Cow::Owned(filter.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::SubscriptionLocation::{Inbox, Node};
    use super::*;

    /// Some of six filters, in no order, and each of them twice.
    fn filters(choice: u8) -> Vec<FilterSpec> {
        let all = ["c", "$share/g/a", "a/#", "d", "a", "b"]
            .into_iter()
            .enumerate();
        let chosen = all.filter(|(bit, _)| choice >> bit & 1 == 1);
        let twice = chosen.clone().chain(chosen);
        Vec::from_iter(twice.map(|(_, text)| FilterSpec::try_from(text).unwrap()))
    }

    #[test]
    fn inserting_many_is_inserting_each() {
        for (known, new) in (0..64).flat_map(|known| (0..64).map(move |new| (known, new))) {
            let (mut together, mut singly) = (Subscriptions::default(), Subscriptions::default());
            for (filters, location) in [(filters(known), Inbox), (filters(new), Node)] {
                together.insert_all(filters.iter(), location);
                for filter in &filters {
                    singly.insert(filter, location);
                }
            }
            assert_eq!(format!("{together:?}"), format!("{singly:?}"));
        }
    }
}
