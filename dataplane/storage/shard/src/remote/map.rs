//! The map of ranges: which ones a store has, and who leads them.
//!
//! The node asks all permanent nodes once a second, and sooner after a refusal. Its own replicas tell it at once. Where reports overlap, the higher
//! epoch wins. The leader is that of the highest term.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tessera_tenancy::{NodeId, TenantId};
use tokio::time::{Instant, sleep_until};

use super::{RemoteStore, UsedRange};
use crate::disk::space::{DiskRoom, DiskState};
use crate::layout::Layout;
use crate::network::remote_range::StoreLink;
use crate::range::slots::Slots;
use crate::range::{KeyRange, ShardId};
use crate::state::Extent;
use crate::wire::{RangeReport, RangeReports, RemoteRequest};

/// The longest pause between two rounds of requests.
const PAUSE_MAX: Duration = Duration::from_secs(1);
/// The shortest one, which is used while a range has no leader that answers.
const PAUSE_MIN: Duration = Duration::from_millis(50);
/// How long a node may take to answer. No round waits for that.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(1);

/// Runs until the store is dropped.
pub(super) async fn keep_current(store: Weak<RemoteStore>, link: StoreLink) {
    let link = &link;
    let ask = |node: NodeId| async move {
        let (shard, request) = (ShardId::from_u64(0), RemoteRequest::Ranges);
        let reports = link.call::<RangeReports>(node, shard, request, ANSWER_WAIT_MAX);
        (node, reports.await.ok())
    };
    let (mut asking, mut asked) = (FuturesUnordered::new(), BTreeSet::new());
    // Those that have answered their last request.
    let mut answering = BTreeSet::from([link.node_link.node]);
    loop {
        let Some(nodes) = store.upgrade().map(|store| store.nodes_to_ask()) else {
            return;
        };
        answering.retain(|node| nodes.contains(node) || *node == link.node_link.node);
        asking.extend(
            nodes
                .into_iter()
                .filter(|node| asked.insert(*node))
                .map(ask),
        );
        let (began, mut is_outdated) = (Instant::now(), false);
        loop {
            let is_complete = store
                .upgrade()
                .is_some_and(|store| store.is_led_by(&answering));
            let pause = if is_complete && !is_outdated {
                PAUSE_MAX
            } else {
                PAUSE_MIN
            };
            tokio::select! {
                biased;
                Some((node, reports)) = asking.next() => {
                    asked.remove(&node);
                    answering.remove(&node);
                    if let Some((store, reports)) = store.upgrade().zip(reports) {
                        store.merge(node, &reports);
                        answering.insert(node);
                    }
                }
                () = link.map_outdated.notified(), if !is_outdated => is_outdated = true,
                () = sleep_until(began + pause) => break,
            }
        }
    }
}

/// The reachable permanent nodes. All of them if none counts as reachable, as just after the start.
fn reachable_in(layout: &Layout) -> BTreeSet<NodeId> {
    let is_any_reachable = layout.permanent_members().any(|one| one.is_reachable);
    let members = layout.permanent_members();
    let asked = members.filter(|one| one.is_reachable || !is_any_reachable);
    asked.map(|one| one.node).collect()
}

impl RemoteStore {
    /// Takes the report of this node.
    pub(crate) fn note_own_replicas(&self, reports: &RangeReports, voters: BTreeSet<NodeId>) {
        *self.own_voters.lock() = voters;
        self.merge(self.setup.options.node, reports);
    }

    /// The voters of its own replicas are asked even if they seem to be down, because Raft may know better.
    fn nodes_to_ask(&self) -> BTreeSet<NodeId> {
        let layouts = self.setup.layouts.get();
        let mut nodes = layouts.map_or_default(|layouts| reachable_in(&layouts.borrow()));
        nodes.extend(self.own_voters.lock().iter());
        nodes.remove(&self.setup.options.node);
        nodes
    }

    /// The range that has a tenant, with its keys and epoch at this moment.
    pub(crate) fn find(&self, tenant: TenantId) -> Option<(UsedRange, Extent)> {
        let (ranges, key) = (self.ranges.read(), tenant.as_bytes().as_slice());
        let after = ranges.partition_point(|used| used.range.extent().range.start() <= key);
        let found = after.checked_sub(1).and_then(|at| ranges.get(at));
        let found = found.map(|used| (used.clone(), used.range.extent()));
        found.filter(|(_, extent)| extent.range.contains(key))
    }

    /// The slots whose ranges are all known.
    pub(crate) fn known_slots(&self) -> Slots {
        let ranges = self.ranges.read();
        let extents: Vec<_> = ranges.iter().map(|used| used.range.extent()).collect();
        let keys = extents.iter().map(|extent| &extent.range);
        Slots::covered_by(keys.map(|keys| (keys.start(), keys.end())))
    }

    /// Whether all keys have a known range, whose leader is one of these nodes.
    fn is_led_by(&self, nodes: &BTreeSet<NodeId>) -> bool {
        let is_led = |used: &UsedRange| used.range.leader().is_some_and(|one| nodes.contains(&one));
        let are_led = self.ranges.read().iter().all(is_led);
        are_led && self.known_slots() == Slots::ALL
    }

    fn merge(&self, from: NodeId, reports: &RangeReports) {
        let mut ranges = self.ranges.write();
        for report in &reports.ranges {
            let shard = ShardId::from_u64(report.shard);
            let known = ranges.iter().find(|one| one.range.extent().shard == shard);
            let used = known.cloned().unwrap_or_else(|| {
                let new = self.start_range(shard);
                ranges.push(new.clone());
                new
            });
            used.range.note_report(from, report, reports.disk);
            if take_extent(&ranges, &used, report) {
                self.version.fetch_add(1, Ordering::AcqRel);
            }
        }
        // Those without keys come before the one that begins with the empty key.
        ranges.sort_by_cached_key(|used| {
            let keys = used.range.extent().range;
            (keys.start().to_vec(), *keys != KeyRange::EMPTY)
        });
        let is_full = ranges.iter().any(|one| one.range.disk() != DiskRoom::All);
        let disk = match is_full {
            true => DiskState::Full,
            false => DiskState::Normal,
        };
        self.disk
            .send_if_modified(|known| std::mem::replace(known, disk) != disk);
    }
}

/// Gives a range the keys of a report, unless newer ones are known. Returns whether it has.
fn take_extent(all: &[UsedRange], used: &UsedRange, report: &RangeReport) -> bool {
    let known = used.range.extent();
    let has_keys = *known.range != KeyRange::EMPTY;
    if report.epoch < known.epoch || (report.epoch == known.epoch && has_keys) {
        return false;
    }
    let keys = KeyRange::new(&report.start, report.end.as_deref());
    let overlapping = all.iter().map(|other| &other.range).filter(|other| {
        let extent = other.extent();
        extent.shard != known.shard && extent.range.overlaps(&keys)
    });
    let overlapping: Vec<_> = overlapping.collect();
    if overlapping
        .iter()
        .any(|other| other.extent().epoch >= report.epoch)
    {
        return false;
    }
    overlapping.iter().for_each(|other| other.note_split());
    used.range.set_extent(Extent {
        shard: known.shard,
        range: Arc::new(keys),
        epoch: report.epoch,
    });
    true
}
