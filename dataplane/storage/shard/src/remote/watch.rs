//! Gets the notices of one range from its leader, and finds out whether more are to come.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tokio::task::yield_now;
use tokio::time::{sleep, timeout};

use super::RemoteStore;
use super::watch_positions::{WatchPosition, WatchPositions};
use crate::error::ReadError;
use crate::notices::Watcher;
use crate::range::KeyRange;
use crate::remote_range::RemoteRange;
use crate::wire::{NoticesAfter, RemoteRequest, Watched};

/// How long a call may take. A leader answers after half of this time at the latest.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(2);
/// Pause after a call without an answer.
const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// How long a node tries to catch up: the time of a split or a hand-over, and of finding the new leader.
const CATCH_UP_MAX: Duration = Duration::from_secs(2);
/// Notices that the watcher gets before other tasks may run.
const NOTICES_PER_TURN: usize = 256;

/// Runs until it is dropped.
pub(super) async fn watch(
    range: Arc<RemoteRange>,
    watcher: Arc<dyn Watcher>,
    positions: Arc<WatchPositions>,
) {
    let (node, mut after) = (range.link.node_link.node.0, None);
    let watch = Watch {
        range,
        watcher,
        positions,
    };
    loop {
        let request = RemoteRequest::Watch { node, after };
        let answer = watch.range.call_leader(request, ANSWER_WAIT_MAX).await;
        // A replica that has applied nothing may lack what happened before a split.
        let Some(watched) = answer.filter(|watched: &Watched| watched.index() > 0) else {
            sleep(RETRY_PAUSE).await;
            continue;
        };
        // First, so that the queries which the watcher causes see these commits.
        watch.range.note_seen(watched.index());
        after = Some(watched.index());
        watch.take(watched).await;
    }
}

struct Watch {
    range: Arc<RemoteRange>,
    watcher: Arc<dyn Watcher>,
    positions: Arc<WatchPositions>,
}

impl Watch {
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

    /// A watch hears nothing of commits that have no notice for its node. So the leader is asked, unless the watch is far enough.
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
            match range.call_leader(request, ANSWER_WAIT_MAX).await {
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
