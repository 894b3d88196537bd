//! The ids of spread tenants, and of their partitions.
//!
//! A **spread** tenant keeps its sessions and retained messages in [`PARTITIONS`] partitions. A store treats each partition
//! like a tenant of its own, so a partition has an id of the same type. The ids say all of this themselves. So no node
//! looks anything up, and no two nodes can disagree about where a key is.
//!
//! ```text
//! tenant:    FF   · FF FF FF FF FF FE · 00     · random (8)
//! partition: slot · FF FF FF FF FF FE · number · the same random bytes
//! ```
//! All spread tenants lie side by side at the end of the keys, so their routes can have a range of their own. The first
//! bytes of a tenant's partitions are evenly apart, so any division of the slots gives each node its share.

use crate::ids::TenantId;

/// How many partitions a spread tenant has. Stored data depends on it.
pub const PARTITIONS: usize = Partition::COUNT as usize;

/// The ids of all spread tenants begin with this.
pub const SPREAD_IDS_START: [u8; 7] = [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFE];

/// Where an id has the number of its partition, counted from 1.
const NUMBER_AT: usize = SPREAD_IDS_START.len();

/// Bytes of an ordinary tenant's id with which the random part of its id as a spread tenant begins.
const INHERITED_LEN: usize = 4;

/// How many slots lie between two partitions of a tenant.
const SLOTS_APART: u8 = u8::MAX / Partition::COUNT + 1;

/// One of the partitions of a spread tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Partition(u8);

impl Partition {
    const COUNT: u8 = 32;

    /// The partition with this index, counted from 0.
    pub const fn new(index: u8) -> Option<Self> {
        match index < Self::COUNT {
            true => Some(Self(index)),
            false => None,
        }
    }

    /// All partitions, in order.
    pub fn all() -> impl Iterator<Item = Self> {
        (0..Self::COUNT).map(Self)
    }

    /// The partition of a client identifier or a topic. Stored data depends on this function.
    pub fn of(name: &[u8]) -> Self {
        // FNV-1a. The last multiplication carries the last byte into the highest bits.
        let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
        let hash = name.iter().fold(0xcbf2_9ce4_8422_2325, step);
        let [highest, ..] = (hash ^ (hash >> 32))
            .wrapping_mul(0x9e37_79b9_7f4a_7c15)
            .to_be_bytes();
        Self(highest / SLOTS_APART)
    }

    /// Its index, counted from 0.
    pub const fn index(self) -> u8 {
        self.0
    }
}

impl TenantId {
    /// The id of a new tenant, from a random source.
    pub fn new(mut random: [u8; 16], is_spread: bool) -> Self {
        if is_spread {
            random[..NUMBER_AT].copy_from_slice(&SPREAD_IDS_START);
            random[NUMBER_AT] = 0;
        } else if Self::from_bytes(random).is_spread() {
            random[1] = 0;
        }
        Self::from_bytes(random)
    }

    /// An id under which this ordinary tenant can become spread, from a random source.
    #[must_use]
    pub fn spread_successor(self, mut random: [u8; 16]) -> Self {
        let start = self.start_of_successors();
        random[..start.len()].copy_from_slice(&start);
        Self::from_bytes(random)
    }

    /// What each [`spread_successor`](Self::spread_successor) of this tenant begins with. So does one in 2³² other spread tenants.
    pub fn start_of_successors(self) -> Vec<u8> {
        let inherited = self.as_bytes().iter().rev().take(INHERITED_LEN);
        let start = SPREAD_IDS_START.iter().chain(&[0]).chain(inherited);
        start.copied().collect()
    }

    /// Whether this id may be a [`spread_successor`](Self::spread_successor) of that one.
    pub fn may_succeed(self, ordinary: Self) -> bool {
        !ordinary.is_spread() && self.as_bytes().starts_with(&ordinary.start_of_successors())
    }

    /// Whether this is a spread tenant, or a partition of one.
    #[inline]
    pub fn is_spread(self) -> bool {
        self.as_bytes()[1..NUMBER_AT] == SPREAD_IDS_START[1..]
    }

    /// Which partition this id names. `None`: it names a tenant.
    #[inline]
    pub fn partition(self) -> Option<Partition> {
        let index = self.as_bytes()[NUMBER_AT].checked_sub(1);
        index.filter(|_| self.is_spread()).and_then(Partition::new)
    }

    /// Whether this id names a partition.
    #[inline]
    pub fn is_partition(self) -> bool {
        self.partition().is_some()
    }

    /// The tenant to which this id belongs: itself, unless it names a partition.
    #[inline]
    #[must_use]
    pub fn whole(self) -> Self {
        match self.is_partition() {
            true => self.with(SPREAD_IDS_START[0], 0),
            false => self,
        }
    }

    /// The id of one of the tenant's partitions. A tenant that is not spread is its own only partition.
    #[must_use]
    pub fn in_partition(self, Partition(index): Partition) -> Self {
        let offset = self.as_bytes()[15] % SLOTS_APART;
        match self.is_spread() {
            true => self.with(index * SLOTS_APART + offset, index + 1),
            false => self,
        }
    }

    /// The id of the partition that has a client identifier or a topic.
    #[inline]
    #[must_use]
    pub fn partition_of(self, name: &[u8]) -> Self {
        match self.is_spread() {
            true => self.in_partition(Partition::of(name)),
            false => self,
        }
    }

    /// The ids of all partitions of the tenant, in order.
    pub fn partitions(self) -> impl Iterator<Item = Self> {
        let count = if self.is_spread() { PARTITIONS } else { 1 };
        Partition::all()
            .take(count)
            .map(move |partition| self.in_partition(partition))
    }

    /// The tenant's own id, and then those of its partitions if it is spread.
    pub fn with_partitions(self) -> impl Iterator<Item = Self> {
        let partitions = self.partitions().filter(|id| id.is_partition());
        std::iter::once(self.whole()).chain(partitions)
    }

    const fn with(self, slot: u8, number: u8) -> Self {
        let mut bytes = *self.as_bytes();
        (bytes[0], bytes[NUMBER_AT]) = (slot, number);
        Self::from_bytes(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::encode_hex;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn each_partition_names_its_tenant_and_has_slots_of_its_own(random: [u8; 16]) {
            let tenant = TenantId::new(random, true);
            prop_assert!(tenant.is_spread() && !tenant.is_partition());
            prop_assert_eq!(tenant.with_partitions().count(), PARTITIONS + 1);
            for (partition, id) in Partition::all().zip(tenant.partitions()) {
                prop_assert_eq!((id.whole(), id.partition()), (tenant, Some(partition)));
                prop_assert_eq!(id.as_bytes()[0] / SLOTS_APART, partition.index());
                prop_assert_eq!(id.partition_of(b"a"), tenant.partition_of(b"a"));
            }
        }
    }

    #[test]
    fn another_tenant_is_its_own_only_partition_whatever_its_random_bytes_are() {
        let spread = TenantId::new([7; 16], true).partition_of(b"a");
        for random in [[0; 16], [0xFF; 16], *spread.as_bytes()] {
            let tenant = TenantId::new(random, false);
            assert_eq!([tenant.whole(), tenant.partition_of(b"a")], [tenant; 2]);
            assert!(tenant.partitions().eq([tenant]) && tenant.with_partitions().eq([tenant]));
        }
    }

    #[test]
    fn ids_and_the_partitions_of_names_stay_as_they_are_stored() {
        let tenant = TenantId::new([0x12; 16], true);
        assert_eq!(
            encode_hex(tenant.as_bytes()),
            "fffffffffffffe001212121212121212"
        );
        assert_eq!(
            encode_hex(tenant.in_partition(Partition(3)).as_bytes()),
            "1afffffffffffe041212121212121212"
        );
        let ordinary = TenantId::from_bytes(*b"0123456789abcdef");
        let successor = ordinary.spread_successor([0x12; 16]);
        assert_eq!(
            encode_hex(successor.as_bytes()),
            "fffffffffffffe006665646312121212"
        );
        assert!(successor.may_succeed(ordinary) && !tenant.may_succeed(ordinary));
        let of = |name: &str| Partition::of(name.as_bytes()).index();
        assert_eq!(
            ["", "a", "sensor-17", "plant/7/temperature"].map(of),
            [16, 16, 30, 26]
        );
    }

    #[test]
    fn numbered_names_fill_all_partitions_evenly() {
        let mut counts = [0; PARTITIONS];
        for number in 0..32_000 {
            counts[usize::from(Partition::of(format!("device-{number}").as_bytes()).index())] += 1;
        }
        assert!(
            counts.iter().all(|count| (880..1_120).contains(count)),
            "{counts:?}"
        );
    }
}
