//! Key ranges: how the keys of a store are divided into shards.

pub(crate) mod slots;

use std::fmt;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{NodeId, TenantId};

use crate::bytes_io::{Reader, put_part};

/// A store. Each store has its own ordered keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StoreKind {
    /// Routes: which receivers subscribe to which topics.
    Dist,
    /// Persistent sessions and their queues.
    Inbox,
    /// Retained messages.
    Retain,
}

impl StoreKind {
    /// All stores.
    pub const ALL: [Self; 3] = [Self::Dist, Self::Inbox, Self::Retain];
    /// The number of stores.
    pub(crate) const COUNT: usize = Self::ALL.len();

    /// Whether spread tenants have their rows of this store in partitions.
    pub const fn has_partitions(self) -> bool {
        !matches!(self, Self::Dist)
    }

    /// The byte that stands for the store in keys and ids.
    pub(crate) const fn code(self) -> u8 {
        match self {
            Self::Dist => 1,
            Self::Inbox => 2,
            Self::Retain => 3,
        }
    }

    /// The store with this byte.
    pub(crate) const fn from_code(code: u8) -> Option<Self> {
        match code {
            1 => Some(Self::Dist),
            2 => Some(Self::Inbox),
            3 => Some(Self::Retain),
            0 | 4.. => None,
        }
    }

    /// The name of the store in file names and messages.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Dist => "dist",
            Self::Inbox => "inbox",
            Self::Retain => "retain",
        }
    }
}

impl fmt::Display for StoreKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The id of a shard (one Raft group) in its cluster. The highest byte stands for the store.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ShardId(u64);

impl ShardId {
    /// The id of one of the first shards of a store.
    pub(crate) const fn initial(kind: StoreKind, ordinal: u8) -> Self {
        Self(((kind.code() as u64) << 56) | ordinal as u64)
    }

    /// The id of the shard that a split creates. It is computed from the id of the old shard and
    /// the log index of the split, so all replicas compute the same id. The bit below the store's
    /// byte is set only in these ids. The remaining 55 bits are mixed well enough to make equal ids
    /// practically impossible.
    pub(crate) const fn child(parent: Self, index: u64) -> Self {
        let mixed = mix(parent.0 ^ index.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let kind = parent.0 & (0xff << 56);
        Self(kind | (1 << 55) | (mixed & ((1 << 55) - 1)))
    }

    /// The shard with this number.
    pub const fn from_u64(number: u64) -> Self {
        Self(number)
    }

    /// The shard's number.
    pub const fn as_u64(self) -> u64 {
        self.0
    }
}

impl fmt::Display for ShardId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}", self.0)
    }
}

impl fmt::Debug for ShardId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Turns similar numbers into very different ones. Stored ids depend on it.
pub(crate) const fn mix(number: u64) -> u64 {
    let mut mixed = (number ^ (number >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}

/// The keys `start <= key < end` of a store. The last range has no end.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct KeyRange {
    start: Vec<u8>,
    end: Option<Vec<u8>>,
}

impl KeyRange {
    /// A range without keys.
    pub(crate) const EMPTY: Self = Self {
        start: Vec::new(),
        end: Some(Vec::new()),
    };

    /// The keys `start..end`.
    pub fn new(start: &[u8], end: Option<&[u8]>) -> Self {
        Self {
            start: start.to_vec(),
            end: end.map(<[u8]>::to_vec),
        }
    }

    /// Whether the range has this key.
    pub fn contains(&self, key: &[u8]) -> bool {
        self.start.as_slice() <= key && self.is_before_end(key)
    }

    /// Whether the range contains at least one key of `tenant`.
    pub(crate) fn touches(&self, tenant: TenantId) -> bool {
        let first = tenant.as_bytes().as_slice();
        // `start` is after all keys of the tenant only if it is larger than the tenant's prefix and
        // does not begin with it.
        let starts_after = self.start.as_slice() > first && !self.start.starts_with(first);
        !starts_after && self.is_before_end(first)
    }

    /// The first key.
    pub fn start(&self) -> &[u8] {
        &self.start
    }

    /// The first key after the range; `None` if it has no end.
    pub fn end(&self) -> Option<&[u8]> {
        self.end.as_deref()
    }

    /// The part of `from..until` that is in the range: its start, and its end if it has one. An
    /// empty `until` means the end of all keys.
    pub(crate) fn clamp<'a>(
        &'a self,
        from: &'a [u8],
        until: &'a [u8],
    ) -> (&'a [u8], Option<&'a [u8]>) {
        let until = (!until.is_empty()).then_some(until);
        let end = match (until, self.end.as_deref()) {
            (Some(until), Some(end)) => Some(until.min(end)),
            (until, end) => until.or(end),
        };
        (self.start.as_slice().max(from), end)
    }

    /// Whether the two ranges have a key in common.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.is_before_end(&other.start) && other.is_before_end(&self.start)
    }

    /// Whether the range has all keys of the other one.
    pub(crate) fn includes(&self, other: &Self) -> bool {
        let ends_within = |end: &[u8]| other.end().is_some_and(|other| other <= end);
        self.start <= other.start && self.end().is_none_or(ends_within)
    }

    /// The parts before `at` and from `at` on, if both contain keys.
    pub(crate) fn split(&self, at: &[u8]) -> Option<(Self, Self)> {
        if at <= self.start.as_slice() || !self.is_before_end(at) {
            return None;
        }
        let before = Self {
            start: self.start.clone(),
            end: Some(at.to_vec()),
        };
        let after = Self {
            start: at.to_vec(),
            end: self.end.clone(),
        };
        Some((before, after))
    }

    /// The parts of the range that are in none of the `others`.
    pub(crate) fn without(&self, others: &[std::sync::Arc<Self>]) -> Vec<Self> {
        let mut left = vec![self.clone()];
        for other in others {
            left = left.iter().flat_map(|part| part.minus(other)).collect();
        }
        left
    }

    fn minus(&self, other: &Self) -> Vec<Self> {
        if !self.overlaps(other) {
            return vec![self.clone()];
        }
        let before = Self {
            start: self.start.clone(),
            end: Some(other.start.clone()),
        };
        let after = other.end.clone().map(|start| Self {
            start,
            end: self.end.clone(),
        });
        let parts = std::iter::once(before).chain(after);
        parts.filter(|part| !part.is_empty()).collect()
    }

    fn is_empty(&self) -> bool {
        self.end.as_ref().is_some_and(|end| *end <= self.start)
    }

    fn is_before_end(&self, key: &[u8]) -> bool {
        self.end.as_deref().is_none_or(|end| key < end)
    }
}

/// What a node records of a range that it has a replica of.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RangeRecord {
    pub(crate) shard: ShardId,
    /// The version of the range. Each split increases it.
    pub(crate) epoch: u64,
    /// The number of the state file that contains the rows on this node.
    pub(crate) stripe: u8,
    pub(crate) range: KeyRange,
    /// The first members of the group, on the node that has to initialize it; otherwise empty.
    pub(crate) initial_members: Vec<NodeId>,
}

/// The epoch of the first ranges of a store.
pub(crate) const FIRST_EPOCH: u64 = 1;
/// Largest number of ranges that a store can start with: one for each first byte.
pub(crate) const INITIAL_RANGES_MAX: usize = 256;
/// Largest number of state files of a store on a node.
pub(crate) const STRIPES_MAX: usize = 8;

/// The first ranges of a store: the first key byte is divided into `count` equal parts. The ranges
/// are distributed over the state files. `None` unless `count` is between 1 and
/// [`INITIAL_RANGES_MAX`].
pub(crate) fn initial_ranges(
    kind: StoreKind,
    count: usize,
    stripes: usize,
    initial_members: &[NodeId],
) -> Option<Vec<RangeRecord>> {
    if count == 0 || count > INITIAL_RANGES_MAX {
        return None;
    }
    let stripes = stripes.clamp(1, STRIPES_MAX).min(count);
    let ranges: Option<Vec<_>> = (0..count)
        .map(|i| {
            let start = if i == 0 { Vec::new() } else { cut(i, count)? };
            let end = if i + 1 == count {
                None
            } else {
                Some(cut(i + 1, count)?)
            };
            Some(RangeRecord {
                shard: ShardId::initial(kind, u8::try_from(i).ok()?),
                epoch: FIRST_EPOCH,
                stripe: u8::try_from(i % stripes).ok()?,
                range: KeyRange { start, end },
                initial_members: initial_members.to_vec(),
            })
        })
        .collect();
    debug_assert!(ranges.as_deref().is_none_or(is_partition));
    ranges
}

fn cut(i: usize, count: usize) -> Option<Vec<u8>> {
    Some(vec![u8::try_from(i * 256 / count).ok()?])
}

/// `form u8 | epoch u64 | stripe u8 | start | has_end u8 | end? | member u64…`, where `start` and
/// `end` are preceded by their length.
impl RangeRecord {
    const FORM: u8 = 2;

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![Self::FORM];
        out.extend_from_slice(&self.epoch.to_le_bytes());
        out.push(self.stripe);
        put_part(&mut out, &self.range.start);
        out.push(u8::from(self.range.end.is_some()));
        if let Some(end) = &self.range.end {
            put_part(&mut out, end);
        }
        for member in &self.initial_members {
            out.extend_from_slice(&member.0.to_le_bytes());
        }
        out
    }

    pub(crate) fn decode(shard: ShardId, bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        reader.u8().filter(|form| *form == Self::FORM)?;
        let (epoch, stripe) = (reader.u64()?, reader.u8()?);
        let start = reader.part()?.to_vec();
        let end = match reader.u8()? {
            0 => None,
            1 => Some(reader.part()?.to_vec()),
            2.. => return None,
        };
        let mut initial_members = Vec::new();
        while !reader.is_empty() {
            initial_members.push(NodeId(reader.u64()?));
        }
        reader.is_empty().then_some(Self {
            shard,
            epoch,
            stripe,
            range: KeyRange { start, end },
            initial_members,
        })
    }
}

/// Whether these ranges, sorted by their start, contain every key exactly once.
pub(crate) fn is_partition(ranges: &[RangeRecord]) -> bool {
    let starts = ranges
        .iter()
        .map(|record| Some(record.range.start.as_slice()));
    let ends = ranges.iter().map(|record| record.range.end.as_deref());
    // Each range starts where the previous one ends. The first one starts at the empty key, and the
    // last one has no end.
    std::iter::once(Some(&[][..]))
        .chain(ends)
        .eq(starts.chain(std::iter::once(None)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn every_key_has_exactly_one_range(
            count in 1usize..=256,
            stripes in 1usize..20,
            key in prop::collection::vec(any::<u8>(), 0..24),
        ) {
            let ranges = initial_ranges(StoreKind::Inbox, count, stripes, &[]).unwrap();
            prop_assert!(is_partition(&ranges));
            let owners = ranges.iter().filter(|record| record.range.contains(&key)).count();
            prop_assert_eq!(owners, 1);
        }

        #[test]
        fn a_tenant_touches_exactly_the_ranges_with_its_keys(
            start in prop::collection::vec(any::<u8>(), 0..20),
            end in prop::option::of(prop::collection::vec(any::<u8>(), 0..20)),
            tenant: [u8; 16],
            inside: bool,
        ) {
            let mut start = start;
            if inside {
                start.splice(..start.len().min(16), tenant);
            }
            let range = KeyRange { start, end };
            let id = TenantId::from_bytes(tenant);
            // The tenant's smallest key that is not before the range.
            let first = if range.start.starts_with(&tenant) { &range.start[..] } else { &tenant[..] };
            prop_assert_eq!(range.touches(id), range.contains(first));
        }

        #[test]
        fn removing_other_ranges_leaves_exactly_the_remaining_keys(
            cuts in prop::collection::vec((0u8..20, prop::option::of(0u8..20)), 1..5),
            key in 0u8..20,
        ) {
            let mut ranges = cuts.into_iter().map(|(start, end)| KeyRange {
                start: vec![start],
                end: end.map(|end| vec![end.max(start + 1)]),
            });
            let whole = ranges.next().unwrap();
            let others: Vec<_> = ranges.map(std::sync::Arc::new).collect();
            let left = whole.without(&others);
            let key = [key];
            let expected = whole.contains(&key) && !others.iter().any(|other| other.contains(&key));
            prop_assert_eq!(left.iter().filter(|part| part.contains(&key)).count(), usize::from(expected));
        }

        #[test]
        fn both_parts_of_a_split_have_keys_and_together_they_have_all(
            start in prop::collection::vec(0u8..4, 0..4),
            end in prop::option::of(prop::collection::vec(0u8..4, 0..4)),
            at in prop::collection::vec(0u8..4, 0..4),
            key in prop::collection::vec(0u8..4, 0..4),
        ) {
            let range = KeyRange { start, end };
            let Some((before, after)) = range.split(&at) else {
                prop_assert!(!range.contains(&at) || range.start == at);
                return Ok(());
            };
            prop_assert!(before.contains(&range.start) && after.contains(&at));
            prop_assert_eq!(range.contains(&key), before.contains(&key) != after.contains(&key));
            prop_assert!(!before.overlaps(&after));
        }

        #[test]
        fn a_range_record_can_be_encoded_and_decoded(count in 1usize..=256, pick: prop::sample::Index) {
            let ranges = initial_ranges(StoreKind::Dist, count, 4, &[NodeId(1), NodeId(7)]).unwrap();
            let record = pick.get(&ranges);
            let read = RangeRecord::decode(record.shard, &record.encode());
            prop_assert_eq!(read.as_ref(), Some(record));
        }
    }

    #[test]
    fn ranges_with_a_gap_or_an_overlap_are_no_partition() {
        let ranges = initial_ranges(StoreKind::Dist, 4, 1, &[]).unwrap();
        assert!(!is_partition(&ranges[1..]));
        assert!(!is_partition(&ranges[..3]));
        assert!(!is_partition(&[]));
        let mut doubled = ranges.clone();
        doubled.insert(1, ranges[1].clone());
        assert!(!is_partition(&doubled));
    }

    #[test]
    fn ranges_overlap_if_a_key_is_in_both() {
        let range = |start: u8, end: Option<u8>| KeyRange {
            start: vec![start],
            end: end.map(|end| vec![end]),
        };
        let all = KeyRange {
            start: Vec::new(),
            end: None,
        };
        for (a, b, expected) in [
            (range(1, Some(3)), range(3, None), false),
            (range(1, Some(4)), range(3, None), true),
            (range(1, None), range(3, Some(4)), true),
            (range(5, None), range(3, Some(4)), false),
            (all.clone(), range(3, Some(4)), true),
            (all.clone(), all, true),
        ] {
            assert_eq!(a.overlaps(&b), expected, "{a:?} {b:?}");
            assert_eq!(b.overlaps(&a), expected, "{b:?} {a:?}");
        }
    }

    #[test]
    fn a_scan_is_limited_to_the_range() {
        let range = KeyRange {
            start: vec![10],
            end: Some(vec![20]),
        };
        assert_eq!(range.clamp(&[], &[]), (&[10][..], Some(&[20][..])));
        assert_eq!(range.clamp(&[12], &[15]), (&[12][..], Some(&[15][..])));
        assert_eq!(range.clamp(&[5], &[30]), (&[10][..], Some(&[20][..])));
        let last = KeyRange {
            start: vec![10],
            end: None,
        };
        assert_eq!(last.clamp(&[11], &[]), (&[11][..], None));
    }
}
