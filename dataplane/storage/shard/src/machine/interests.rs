//! Which notices a node wants, besides those that are addressed to it.
//!
//! Such a notice has subjects, and a node declares its interest in subjects. Each request of a watch carries a Bloom filter of
//! them. So no replica stores interests, and none has to notice that a node is gone. A node may get notices that it does not want.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tessera_tenancy::TenantId;
use tokio::sync::Notify;

/// The length of a filter for each subject. So it passes one of 64 other subjects at most.
const BYTES_PER_SUBJECT: usize = 8;
/// No filter is longer. With more than 512 subjects, it passes more of the others.
const FILTER_BYTES_MAX: usize = 4 * 1024;

/// What a notice is about: the hash of a tenant and a name that the store chooses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Subject(u16);

impl Subject {
    /// All nodes and versions must compute the same.
    pub fn new(tenant: TenantId, name: &[u8]) -> Self {
        let mut hasher = crc32fast::Hasher::new();
        hasher.update(tenant.as_bytes());
        hasher.update(name);
        let [low, high, ..] = hasher.finalize().to_le_bytes();
        Self(u16::from_le_bytes([low, high]))
    }

    /// The position of its byte in a filter of this length, and its bit there. `None`: the filter is empty.
    fn bit_in(self, filter_len: usize) -> Option<(usize, u8)> {
        let at = usize::from(self.0 / 8).checked_rem(filter_len)?;
        Some((at, 1 << (self.0 % 8)))
    }
}

/// A Bloom filter of subjects, with one bit for each. The default passes none.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SubjectFilter(Bytes);

impl SubjectFilter {
    pub(crate) const ALL: Self = Self(Bytes::from_static(&[u8::MAX]));

    pub(crate) fn of(subjects: impl ExactSizeIterator<Item = Subject>) -> Self {
        let len = FILTER_BYTES_MAX.min(subjects.len() * BYTES_PER_SUBJECT);
        let mut bytes = vec![0; len];
        for (at, bit) in subjects.filter_map(|subject| subject.bit_in(len)) {
            bytes[at] |= bit;
        }
        Self(bytes.into())
    }

    pub(crate) fn passes(&self, subject: Subject) -> bool {
        let place = subject.bit_in(self.0.len());
        place.is_some_and(|(at, bit)| self.0[at] & bit != 0)
    }
}

/// Grows with each subject that is added to the interests of a node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FilterVersion(u64);

/// The interests of this node in one store.
#[derive(Debug, Default)]
pub(crate) struct Interests(Mutex<Declared>);

#[derive(Debug, Default)]
struct Declared {
    /// For each subject, the number of its interests, and the version that has added it.
    subjects: BTreeMap<Subject, (usize, FilterVersion)>,
    version: FilterVersion,
    /// `None`: the subjects have changed since it was computed.
    filter: Option<SubjectFilter>,
}

/// While this exists, the node asks for the notices about a subject. See [`Store::declare_interest`](crate::Store::declare_interest).
#[derive(Debug)]
pub struct Interest {
    all: Arc<Interests>,
    subject: Subject,
    pub(crate) since: FilterVersion,
}

impl Interests {
    pub(crate) fn declare(self: &Arc<Self>, subject: Subject) -> Interest {
        let declared = &mut *self.0.lock();
        let (count, since) = declared.subjects.entry(subject).or_insert_with(|| {
            declared.version.0 += 1;
            declared.filter = None;
            (0, declared.version)
        });
        *count += 1;
        Interest {
            all: Arc::clone(self),
            subject,
            since: *since,
        }
    }

    pub(crate) fn filter(&self) -> (SubjectFilter, FilterVersion) {
        let declared = &mut *self.0.lock();
        let compute = || SubjectFilter::of(declared.subjects.keys().copied());
        let filter = declared.filter.get_or_insert_with(compute);
        (filter.clone(), declared.version)
    }
}

impl Drop for Interest {
    fn drop(&mut self) {
        let declared = &mut *self.all.0.lock();
        if let Entry::Occupied(mut entry) = declared.subjects.entry(self.subject) {
            let (count, _) = entry.get_mut();
            *count -= 1;
            if *count == 0 {
                entry.remove();
                declared.filter = None;
            }
        }
    }
}

/// The version of the filter that the watch of one range uses, and the one that somebody waits for.
#[derive(Debug, Default)]
pub(crate) struct FilterInUse {
    used: AtomicU64,
    wanted: AtomicU64,
    changed: Notify,
}

impl FilterInUse {
    /// The watch takes no response to a request with an older filter any more.
    pub(crate) fn set(&self, version: FilterVersion) {
        if self.used.swap(version.0, Ordering::AcqRel) != version.0 {
            self.changed.notify_waiters();
        }
    }

    /// Asks the watch to use this version or a later one, and returns when it does.
    pub(crate) async fn require(&self, version: FilterVersion) {
        self.wanted.fetch_max(version.0, Ordering::AcqRel);
        self.changed.notify_waiters();
        self.until(|used| used >= version.0).await;
    }

    /// Returns when a newer version is required.
    pub(crate) async fn until_outdated(&self) {
        self.until(|used| used < self.wanted.load(Ordering::Acquire))
            .await;
    }

    async fn until(&self, is_reached: impl Fn(u64) -> bool) {
        loop {
            let changed = pin!(self.changed.notified());
            if is_reached(self.used.load(Ordering::Acquire)) {
                return;
            }
            changed.await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn subject(number: u32) -> Subject {
        let name = format!("device-{number}");
        Subject::new(TenantId::from_bytes([1; 16]), name.as_bytes())
    }

    #[test]
    fn a_filter_passes_all_its_subjects_and_few_others() {
        for (count, others_max) in [(0, 0), (1, 200), (100, 200), (512, 200), (5_000, 2_000)] {
            let filter = SubjectFilter::of((0..count).map(subject));
            assert!(filter.0.len() <= FILTER_BYTES_MAX);
            assert!((0..count).all(|number| filter.passes(subject(number))));
            let others = (10_000..20_000).filter(|number| filter.passes(subject(*number)));
            let others = others.count();
            assert!(others <= others_max, "{others} beside {count}");
        }
    }

    #[test]
    fn a_subject_stays_until_its_last_interest_is_dropped() {
        let all = Arc::<Interests>::default();
        let [first, second] = [(); 2].map(|()| all.declare(subject(1)));
        let since = first.since;
        assert_eq!((second.since, all.filter().1), (since, since));
        drop(first);
        assert!(all.filter().0.passes(subject(1)));
        drop(second);
        assert_eq!(all.filter().0, SubjectFilter::default());
        assert!(all.declare(subject(1)).since > since);
    }
}
