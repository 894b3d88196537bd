//! What a replica tells the nodes about its commits.
//!
//! In a cluster, each replica keeps its last notices in memory, by log index. A node asks for those
//! after the index that it has reached, so it can go on with another replica. If they are not kept any more, it is told
//! that notices are lost, and reads again whatever they would have told it.

use std::collections::VecDeque;
use std::pin::pin;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use smallvec::SmallVec;
use tessera_tenancy::NodeId;
use tokio::sync::Notify;

use crate::machine::interests::{Subject, SubjectFilter};
use crate::range::KeyRange;

/// The default of [`EngineOptions::notice_bytes_max`](crate::EngineOptions::notice_bytes_max).
pub(crate) const KEPT_BYTES_MAX: usize = 8 * 1024 * 1024;
/// What a kept notice costs in addition to its bytes.
const NOTICE_OVERHEAD: usize = 96;

/// Takes the notices of a store on a node of a cluster. The calls about one key come in the order of the log,
/// also across splits. A query that begins during or after a call sees the commits that it tells of.
pub trait Watcher: Send + Sync + 'static {
    /// The next notices for this node from the range with these keys. After a change of the leader, the last ones may come again.
    fn notify(&self, keys: &KeyRange, notices: &[Bytes]);

    /// Notices about these keys may be missing. The watch of each range begins with this call. The
    /// [summary](crate::StateMachine::summary) may be newer than the next notices.
    fn note_lost(&self, keys: &KeyRange, summary: Option<&[u8]>);
}

/// The notices of one commit.
#[derive(Debug, Default)]
pub struct NewNotices {
    notices: Vec<(Recipients, Bytes)>,
}

/// The subjects of one notice. No store needs more than two.
type Subjects = SmallVec<Subject, 2>;

#[derive(Debug)]
enum Recipients {
    All,
    One(NodeId),
    Several(Arc<[NodeId]>),
    Interested(Subjects),
}

impl Recipients {
    fn include(&self, node: NodeId, interests: &SubjectFilter) -> bool {
        match self {
            Self::All => true,
            Self::One(one) => *one == node,
            Self::Several(nodes) => nodes.contains(&node),
            Self::Interested(subjects) => subjects.iter().any(|one| interests.passes(*one)),
        }
    }
}

impl NewNotices {
    /// Leaves a notice for one node.
    pub fn add_for(&mut self, node: NodeId, notice: Bytes) {
        self.notices.push((Recipients::One(node), notice));
    }

    /// Leaves a notice for each of these nodes. It is kept once.
    pub fn add_for_each(&mut self, nodes: &Arc<[NodeId]>, notice: Bytes) {
        let nodes = Recipients::Several(Arc::clone(nodes));
        self.notices.push((nodes, notice));
    }

    /// Leaves a notice for the nodes with an [`Interest`](crate::Interest) in any of these subjects. A node that
    /// [catches up](crate::Store::catch_up_to) does not wait for it.
    pub fn add_about(&mut self, subjects: &[Subject], notice: Bytes) {
        let nodes = Recipients::Interested(subjects.into());
        self.notices.push((nodes, notice));
    }

    /// Leaves a notice for all nodes that watch.
    pub fn add_for_all(&mut self, notice: Bytes) {
        self.notices.push((Recipients::All, notice));
    }
}

/// The last notices of one replica, and how far its readers see its log.
#[derive(Debug)]
pub(crate) struct Notices {
    kept: Mutex<Kept>,
    changed: Notify,
}

#[derive(Debug)]
struct Kept {
    /// Readers see the log up to this index.
    visible: u64,
    /// All notices after this index are kept.
    complete_after: u64,
    notices: VecDeque<KeptNotice>,
    bytes: usize,
    /// 0: nobody needs any.
    bytes_max: usize,
}

#[derive(Debug)]
struct KeptNotice {
    index: u64,
    to: Recipients,
    notice: Bytes,
}

/// The notices for one node up to a log index.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct NoticePage {
    pub(crate) index: u64,
    /// `None`: some of them are not kept.
    pub(crate) notices: Option<Vec<Bytes>>,
}

impl Notices {
    /// For a replica whose readers see the log up to this index.
    pub(crate) fn new(visible: u64) -> Self {
        let kept = Kept {
            visible,
            complete_after: visible,
            notices: VecDeque::new(),
            bytes: 0,
            bytes_max: 0,
        };
        Self {
            kept: Mutex::new(kept),
            changed: Notify::new(),
        }
    }

    /// From now on, notices are kept.
    pub(crate) fn keep(&self, bytes_max: usize) {
        self.kept.lock().bytes_max = bytes_max;
    }

    /// Begins the notices of a commit. `None`: nobody needs them.
    pub(crate) fn begin(&self) -> Option<NewNotices> {
        (self.kept.lock().bytes_max > 0).then(NewNotices::default)
    }

    /// Readers see the log up to `index`. `None`: nobody has noted what has changed since the last call.
    pub(crate) fn publish(&self, index: u64, new: Option<NewNotices>) {
        let mut kept = self.kept.lock();
        kept.visible = index;
        match new {
            Some(new) => kept.add(new),
            None => (kept.complete_after, kept.notices, kept.bytes) = (index, VecDeque::new(), 0),
        }
        drop(kept);
        self.changed.notify_waiters();
    }

    /// The index up to which readers see the log.
    pub(crate) fn visible(&self) -> u64 {
        self.kept.lock().visible
    }

    /// Whether all notices after this index are still kept.
    pub(crate) fn are_kept_after(&self, index: u64) -> bool {
        index >= self.kept.lock().complete_after
    }

    /// Returns when readers see the log up to this index.
    pub(crate) async fn until_visible(&self, index: u64) {
        self.until(|kept| kept.visible >= index).await;
    }

    /// Returns when readers see more of the log than `index`, or when the notices after `position` are not all kept any more.
    pub(crate) async fn until_changed(&self, index: u64, position: u64) {
        self.until(|kept| kept.visible > index || kept.complete_after > position)
            .await;
    }

    async fn until(&self, is_reached: impl Fn(&Kept) -> bool) {
        loop {
            let changed = pin!(self.changed.notified());
            if is_reached(&self.kept.lock()) {
                return;
            }
            changed.await;
        }
    }

    /// The notices for a node after an index. `None` as `after`: it has had none.
    pub(crate) fn page(
        &self,
        node: NodeId,
        interests: &SubjectFilter,
        after: Option<u64>,
    ) -> NoticePage {
        let kept = self.kept.lock();
        let index = kept.visible.max(after.unwrap_or(0));
        let notices = after.filter(|after| *after >= kept.complete_after);
        let notices = notices.map(|after| {
            let first = kept.notices.partition_point(|one| one.index <= after);
            let new = kept.notices.range(first..);
            let own = new.filter(|one| one.to.include(node, interests));
            own.map(|one| one.notice.clone()).collect()
        });
        NoticePage { index, notices }
    }
}

impl Kept {
    fn add(&mut self, new: NewNotices) {
        let index = self.visible;
        for (to, notice) in new.notices {
            self.bytes += notice.len() + NOTICE_OVERHEAD;
            self.notices.push_back(KeptNotice { index, to, notice });
        }
        while self.bytes > self.bytes_max
            && let Some(oldest) = self.notices.pop_front()
        {
            self.bytes -= oldest.notice.len() + NOTICE_OVERHEAD;
            self.complete_after = self.complete_after.max(oldest.index);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    const NODE: NodeId = NodeId(7);

    fn commit(notices: &Notices, index: u64, to: Option<NodeId>, notice: &[u8]) {
        let mut new = notices.begin();
        if let Some(new) = &mut new {
            let to = to.map_or(Recipients::All, Recipients::One);
            new.notices.push((to, Bytes::copy_from_slice(notice)));
        }
        notices.publish(index, new);
    }

    fn after(notices: &Notices, index: u64) -> (u64, Option<Vec<u8>>) {
        let page = notices.page(NODE, &SubjectFilter::ALL, Some(index));
        (page.index, page.notices.map(|notices| notices.concat()))
    }

    #[test]
    fn a_node_gets_its_own_notices_and_those_for_all_after_its_index() {
        let notices = Notices::new(4);
        notices.keep(KEPT_BYTES_MAX);
        assert_eq!(notices.page(NODE, &SubjectFilter::ALL, None).notices, None);
        commit(&notices, 5, Some(NODE), b"a");
        commit(&notices, 6, Some(NodeId(8)), b"b");
        commit(&notices, 8, None, b"c");
        assert_eq!(after(&notices, 4), (8, Some(b"ac".to_vec())));
        assert_eq!(after(&notices, 7), (8, Some(b"c".to_vec())));
        assert_eq!(after(&notices, 9), (9, Some(Vec::new())), "it is behind");
    }

    #[test]
    fn a_waiting_watch_is_woken_when_its_position_is_outdated() {
        let notices = Notices::new(4);
        notices.keep(KEPT_BYTES_MAX);
        commit(&notices, 5, Some(NodeId(8)), b"a");
        let mut waiting = pin!(notices.until_changed(5, 4));
        assert_eq!(waiting.as_mut().now_or_never(), None);
        notices.publish(5, None);
        assert_eq!(waiting.now_or_never(), Some(()));
    }

    #[test]
    fn notices_are_lost_if_they_were_not_kept_or_newer_ones_need_their_memory() {
        let notices = Notices::new(4);
        commit(&notices, 5, None, b"a");
        assert_eq!(after(&notices, 4), (5, None));
        notices.keep(KEPT_BYTES_MAX);
        commit(&notices, 6, None, &vec![0; KEPT_BYTES_MAX / 2]);
        commit(&notices, 7, Some(NodeId(8)), &vec![0; KEPT_BYTES_MAX / 2]);
        assert_eq!(after(&notices, 5), (7, None));
        assert_eq!(after(&notices, 6), (7, Some(Vec::new())));
    }
}
