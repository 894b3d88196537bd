//! Reads a spread tenant. All partitions that can have a match are asked at once, and their pages are merged in the order of
//! keys. So callers get the same pages and cursors as for any other tenant. That is its own only partition, so a node without
//! a replica browses it in the same way.
//!
//! Each query sees all that was committed before it. So nobody has to catch up with partitions that a filter does not need.

use std::ops::Range;

use futures_util::future::try_join_all;
use tessera_mqtt::TopicFilter;
use tessera_shard::{Freshness, ReadError, RowError, Rows};
use tessera_store_base::page_len_per_partition;
use tessera_tenancy::TenantId;

use super::Retain;
use crate::browse::{BrowsedPage, with_excerpts};
use crate::levels::{LevelPage, LevelQuery};
use crate::lookup::Lookup;
use crate::message::{MatchCursor, Matches};
use crate::path::{path_of, topic_of};
use crate::search::PageQuery;

/// Items in the order of their keys. There is no gap before `next`.
#[derive(Debug, PartialEq, Eq)]
struct Page<K, T> {
    items: Vec<(K, T)>,
    next: Option<K>,
}

impl<K: Ord, T> Page<K, T> {
    /// The items that no page may have left out. Equal keys stand side by side.
    fn merge(pages: impl Iterator<Item = Self>) -> Self {
        let (items, ends): (Vec<_>, Vec<_>) = pages.map(|page| (page.items, page.next)).unzip();
        let next = ends.into_iter().flatten().min();
        let is_before_end = |(key, _): &(K, T)| next.as_ref().is_none_or(|next| key < next);
        let mut items: Vec<_> = items.into_iter().flatten().filter(is_before_end).collect();
        items.sort_by(|(a, _), (b, _)| a.cmp(b));
        Self { items, next }
    }

    /// The first items, and the key of the one after them.
    fn first(self, count: usize) -> (Vec<T>, Option<K>) {
        let mut items = self.items.into_iter();
        let first = items.by_ref().take(count).map(|(_, item)| item).collect();
        (first, items.next().map(|(key, _)| key).or(self.next))
    }
}

impl Retain {
    pub(super) async fn search_partitions(
        &self,
        tenant: TenantId,
        query: &PageQuery,
    ) -> Result<Matches, ReadError> {
        let each = for_each_partition(tenant, query);
        let read = |rows: &dyn Rows, partition| each.run(rows, partition);
        let found = self
            .ask(
                partitions_for(tenant, &query.filter),
                Lookup::Matches(each.clone()),
                read,
            )
            .await?;
        let rows_read = found.iter().map(|page| page.rows_read).sum();
        let merged = Page::merge(found.into_iter().map(|page| {
            let (count, messages) = (page.messages.len(), (1..).zip(page.messages));
            let items = messages.map(|(number, one)| {
                let unloaded = page.unloaded.filter(|_| number == count);
                (path_of(&one.message.topic), (one, unloaded))
            });
            let next = page.next.map(|MatchCursor(path)| path);
            Page {
                items: items.collect(),
                next,
            }
        }));
        // A page ends with its first large message.
        let large = merged
            .items
            .iter()
            .position(|(_, (_, unloaded))| unloaded.is_some());
        let (items, next) = merged.first(large.map_or(query.limit, |at| query.limit.min(at + 1)));
        Ok(Matches {
            unloaded: items.last().and_then(|(_, unloaded)| *unloaded),
            messages: items.into_iter().map(|(message, _)| message).collect(),
            next: next.map(MatchCursor),
            rows_read,
        })
    }

    pub(super) async fn browse_partitions(
        &self,
        tenant: TenantId,
        query: &PageQuery,
        payload: &Range<usize>,
    ) -> Result<BrowsedPage, ReadError> {
        let each = for_each_partition(tenant, query);
        let read = |rows: &dyn Rows, partition| {
            with_excerpts(rows, partition, each.run(rows, partition)?, payload)
        };
        let lookup = Lookup::Excerpts(each.clone(), payload.clone());
        let found = self
            .ask(partitions_for(tenant, &query.filter), lookup, read)
            .await?;
        let rows_read = found.iter().map(|page| page.rows_read).sum();
        let merged = Page::merge(found.into_iter().map(|page| {
            let items = page
                .messages
                .into_iter()
                .map(|one| (path_of(&one.0.message.topic), one));
            let next = page.next.as_ref().map(path_of);
            Page {
                items: items.collect(),
                next,
            }
        }));
        let (messages, next) = merged.first(query.limit);
        Ok(BrowsedPage {
            messages,
            next: next.as_deref().and_then(topic_of),
            rows_read,
        })
    }

    pub(super) async fn levels_of_partitions(
        &self,
        tenant: TenantId,
        query: &LevelQuery,
    ) -> Result<LevelPage, ReadError> {
        let read = |rows: &dyn Rows, partition| query.run(rows, partition);
        let found = self
            .ask(
                tenant.partitions().collect(),
                Lookup::Levels(query.clone()),
                read,
            )
            .await?;
        let key = |name: String| (name.len(), name);
        let mut merged = Page::merge(found.into_iter().map(|page| {
            let items = page
                .levels
                .into_iter()
                .map(|level| (key(level.name.clone()), level));
            Page {
                items: items.collect(),
                next: page.next.map(key),
            }
        }));
        // The topics below one level are in many partitions.
        merged.items.dedup_by(|(key, level), (kept_key, kept)| {
            if key == kept_key {
                kept.has_message |= level.has_message;
                kept.has_children |= level.has_children;
            }
            key == kept_key
        });
        let (levels, next) = merged.first(query.limit);
        Ok(LevelPage {
            levels,
            next: next.map(|(_, name)| name),
        })
    }

    async fn ask<T>(
        &self,
        partitions: Vec<TenantId>,
        lookup: Lookup,
        read: impl Fn(&dyn Rows, TenantId) -> Result<T, RowError>,
    ) -> Result<Vec<T>, ReadError> {
        let (lookup, read) = (&lookup, &read);
        let queries = partitions.into_iter().map(|id| {
            let read = move |rows: &dyn Rows| read(rows, id);
            self.store
                .query(id, Freshness::Committed, move || lookup.encode(), read)
        });
        try_join_all(queries).await
    }
}

fn partitions_for(tenant: TenantId, filter: &TopicFilter) -> Vec<TenantId> {
    match filter.has_wildcard() {
        true => tenant.partitions().collect(),
        false => vec![tenant.partition_of(filter.as_bytes())],
    }
}

fn for_each_partition(tenant: TenantId, query: &PageQuery) -> PageQuery {
    PageQuery {
        limit: page_len_per_partition(tenant, query.limit),
        ..query.clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn page(keys: &[u8], next: Option<u8>) -> Page<u8, u8> {
        let items = keys.iter().map(|key| (*key, *key)).collect();
        Page { items, next }
    }

    #[test]
    fn a_merged_page_ends_where_the_first_partition_has_more() {
        let pages = || {
            [
                page(&[1, 6], None),
                page(&[2, 3], Some(5)),
                page(&[4, 7], Some(8)),
            ]
        };
        assert_eq!(
            Page::merge(pages().into_iter()).first(9),
            (vec![1, 2, 3, 4], Some(5))
        );
        assert_eq!(
            Page::merge(pages().into_iter()).first(2),
            (vec![1, 2], Some(3))
        );
        assert_eq!(
            Page::merge([page(&[2], None), page(&[1], None)].into_iter()).first(2),
            (vec![1, 2], None)
        );
    }
}
