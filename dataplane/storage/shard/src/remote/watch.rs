//! Gets the notices of one range from this node's replica or from the leader, and finds out whether more are to come.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::task::yield_now;
use tokio::time::{sleep, timeout};

use super::RemoteStore;
use super::own_replicas::{LagCheck, OwnReplicas};
use super::watch_positions::{WatchPosition, WatchPositions};
use crate::error::ReadError;
use crate::machine::interests::{Interest, Interests};
use crate::machine::notices::Watcher;
use crate::network::remote_range::RemoteRange;
use crate::range::KeyRange;
use crate::wire::{NoticesAfter, RemoteRequest, WatchOptions, Watched};

/// How long a call may take. A leader answers after half of this time at the latest.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(2);
/// Pause after a call without an answer.
const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// How long a node tries to catch up: the time of a split or a hand-over, and of finding the new leader.
const CATCH_UP_MAX: Duration = Duration::from_secs(4);
/// Notices that the watcher gets before other tasks may run.
const NOTICES_PER_TURN: usize = 256;

/// Gives the notices of one range to the watcher.
pub(super) struct Watch {
    pub(super) range: Arc<RemoteRange>,
    pub(super) watcher: Arc<dyn Watcher>,
    pub(super) positions: Arc<WatchPositions>,
    pub(super) interests: Arc<Interests>,
    pub(super) own_replicas: Arc<OwnReplicas>,
}

/// Who is asked for notices.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Source {
    OwnReplica,
    Leader,
}

impl Watch {
    /// Runs until it is dropped.
    pub(super) async fn run(self) {
        let (mut after, mut lag) = (None, LagCheck::new(&self.range));
        loop {
            let watched = self.next(self.source(after, &mut lag), after).await;
            // A replica that has applied nothing may lack what happened before a split.
            let Some(watched) = watched.filter(|watched| watched.index() > 0) else {
                sleep(RETRY_PAUSE).await;
                continue;
            };
            // First, so that the queries which the watcher causes see these commits.
            self.range.note_seen(watched.index());
            after = Some(watched.index());
            self.take(watched).await;
        }
    }

    fn source(&self, after: Option<u64>, lag: &mut LagCheck) -> Source {
        let (own, range) = (&self.own_replicas, &self.range);
        let has_notices = after.is_some_and(|after| own.keeps_notices_after(range, after));
        match lag.keeps_up(own, range) && has_notices {
            true => Source::OwnReplica,
            false => Source::Leader,
        }
    }

    /// A new interest replaces the open request. The second one does not wait and is not replaced, so that a stream of
    /// new interests cannot keep the notices from arriving.
    async fn next(&self, source: Source, after: Option<u64>) -> Option<Watched> {
        tokio::select! {
            biased;
            watched = self.request(source, after, true) => watched,
            () = self.range.filter_in_use.until_outdated() => self.request(source, after, false).await,
        }
    }

    async fn request(&self, source: Source, after: Option<u64>, waits: bool) -> Option<Watched> {
        let (interests, version) = self.interests.filter();
        self.range.filter_in_use.set(version);
        let request = RemoteRequest::Watch {
            node: self.range.link.node_link.node.0,
            after,
            options: WatchOptions { interests, waits },
        };
        let (own, range) = (&self.own_replicas, &self.range);
        match source {
            Source::OwnReplica => own.call(range, request, ANSWER_WAIT_MAX).await,
            Source::Leader => range.call_leader(request, ANSWER_WAIT_MAX).await,
        }
    }

    async fn take(&self, watched: Watched) {
        match watched {
            Watched::Notices { index, notices } => self.deliver(index, &notices).await,
            Watched::Lost {
                index,
                start,
                end,
                summary,
            } => {
                let keys = KeyRange::new(&start, end.as_deref());
                self.restart(index, keys, summary.as_deref());
            }
        }
    }

    async fn deliver(&self, index: u64, notices: &[Bytes]) {
        for (turn, some) in notices.chunks(NOTICES_PER_TURN).enumerate() {
            if turn > 0 {
                yield_now().await;
            }
            let notify = |keys: &KeyRange| self.watcher.notify(keys, some);
            self.positions.while_current(&self.range, notify);
        }
        self.positions.advance(&self.range, index);
    }

    fn restart(&self, index: u64, keys: KeyRange, summary: Option<&[u8]>) {
        // The range may have been split, and its other part needs a watch too.
        self.range.link.map_outdated.notify_one();
        let position = WatchPosition {
            range: Arc::clone(&self.range),
            keys: Arc::new(keys),
            index,
        };
        let tell = |keys: &KeyRange| self.watcher.note_lost(keys, summary);
        self.positions.restart(position, tell);
    }
}

impl RemoteStore {
    /// See [`Store::until_in_force`](crate::Store::until_in_force). If another watch takes the key meanwhile, that one begins
    /// by reporting lost notices.
    pub(crate) async fn until_in_force(&self, key: &[u8], interest: &Interest) {
        loop {
            if let Some(WatchPosition { range, .. }) = self.watch_positions.of(key) {
                return range.filter_in_use.require(interest.since).await;
            }
            self.watch_positions.until_changed(key, None).await;
        }
    }

    /// Returns when the watcher has had all notices of a key's range up to a log index. `None`: up to all that was committed
    /// before the call. The result is such an index, and the range had the key at that index.
    pub(crate) async fn catch_up(
        &self,
        key: &[u8],
        at_least: Option<u64>,
    ) -> Result<u64, ReadError> {
        let caught_up = timeout(CATCH_UP_MAX, self.until_caught_up(key, at_least)).await;
        caught_up.map_err(|_elapsed| ReadError::NotLeader { leader: None })
    }

    /// A watch hears nothing of commits that have no notice for its node. So a replica is asked, unless the watch is far enough.
    async fn until_caught_up(&self, key: &[u8], mut at_least: Option<u64>) -> u64 {
        let positions = &self.watch_positions;
        loop {
            let Some(WatchPosition { range, index, .. }) = positions.of(key) else {
                positions.until_changed(key, None).await;
                continue;
            };
            if at_least.is_some_and(|wanted| index >= wanted) {
                return index;
            }
            let request = RemoteRequest::HasNotices {
                node: range.link.node_link.node.0,
                after: index,
                at_least,
            };
            let own = &self.own_replicas;
            let is_here = at_least.is_some_and(|wanted| own.has_applied(&range, wanted));
            let answer = match is_here && own.keeps_notices_after(&range, index) {
                true => own.call(&range, request, ANSWER_WAIT_MAX).await,
                false => range.call_leader(request, ANSWER_WAIT_MAX).await,
            };
            match answer {
                Some(NoticesAfter::NoneUpTo(reached)) => {
                    range.note_seen(reached);
                    return reached;
                }
                Some(NoticesAfter::SomeUpTo(reached)) => at_least = at_least.or(Some(reached)),
                Some(NoticesAfter::Lost) => {}
                None => {
                    sleep(RETRY_PAUSE).await;
                    continue;
                }
            }
            positions.until_changed(key, Some(index)).await;
        }
    }
}
