//! Decides which slots a node reassigns. Does no I/O.
//!
//! The **pressure** of a node is the larger of its load and its bytes, each relative to the mean of its peers. A reassignment
//! must leave both nodes clearly below the pressure that the first had. So with steady weights, the moves end.

use std::iter::Sum;
use std::ops::Range;

use tessera_tenancy::NodeId;

use crate::layout::{Layout, NodePlacement, Reassignments};
use crate::options::Rebalancing;
use crate::range::slots::{SLOTS, Slot};

/// Slots are taken only from a node with more pressure than this, in thousandths of the mean.
pub(super) const PRESSURE_MAX: u64 = 1_200;
/// A reassignment must lower the pressure by this fraction of it: one twentieth.
const GAIN_MIN: u64 = 20;
/// A slice moves whole, or as one of so many parts. Ranges never merge, so this bounds their number.
const PARTS_OF_SLICE: [usize; 3] = [1, 2, 4];

/// What some slots cost a node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Weight {
    /// See [`Rebalancing::load_min`].
    pub(super) load: u64,
    /// Of keys and values.
    pub(super) bytes: u64,
}

impl Weight {
    const fn plus(self, other: Self) -> Self {
        Self {
            load: self.load.saturating_add(other.load),
            bytes: self.bytes.saturating_add(other.bytes),
        }
    }

    const fn minus(self, other: Self) -> Self {
        Self {
            load: self.load.saturating_sub(other.load),
            bytes: self.bytes.saturating_sub(other.bytes),
        }
    }
}

impl Sum for Weight {
    fn sum<I: Iterator<Item = Self>>(weights: I) -> Self {
        weights.fold(Self::default(), Self::plus)
    }
}

/// A node, with the weights of its slots.
#[derive(Debug)]
pub(super) struct WeightedNode<'a> {
    placement: &'a NodePlacement,
    has_room: bool,
    slots: Vec<Weight>,
    pub(super) total: Weight,
}

impl<'a> WeightedNode<'a> {
    /// `slots` are in order. Those that the node should not have do not count: their replicas are about to go.
    pub(super) fn new(
        layout: &Layout,
        placement: &'a NodePlacement,
        has_room: bool,
        slots: impl Iterator<Item = Weight>,
    ) -> Self {
        let counted = |(slot, weight)| match layout.should_have(placement, slot) {
            true => weight,
            false => Weight::default(),
        };
        let slots = Vec::from_iter(Slot::all().zip(slots).map(counted));
        Self {
            placement,
            has_room,
            total: slots.iter().copied().sum(),
            slots,
        }
    }

    fn weight_of(&self, part: &Part) -> Weight {
        let slots = self.slots.get(part.0.clone()).unwrap_or_default();
        slots.iter().copied().sum()
    }
}

/// A slice, or a half or a quarter of one.
#[derive(Debug, Clone)]
struct Part(Range<usize>);

impl Part {
    fn slots(&self) -> impl Iterator<Item = Slot> {
        Slot::all().filter(|slot| self.has(*slot))
    }

    fn has(&self, slot: Slot) -> bool {
        self.0.contains(&usize::from(slot.0))
    }
}

/// A reassignment that would lower the pressure of a node.
#[derive(Debug)]
struct Candidate<'a> {
    part: Part,

    to: &'a NodePlacement,
    /// In thousandths of the mean.
    gain: u64,
}

/// The peers of a node, and the node itself.
pub(super) struct Planner<'a> {
    layout: &'a Layout,
    peers: &'a [WeightedNode<'a>],
    mean: Weight,
}

impl<'a> Planner<'a> {
    pub(super) fn new(
        layout: &'a Layout,
        peers: &'a [WeightedNode<'a>],
        options: Rebalancing,
    ) -> Self {
        let sum: Weight = peers.iter().map(|peer| peer.total).sum();
        let mean = |sum: u64, least: u64| (sum / peers.len().max(1) as u64).max(least).max(1);
        Self {
            layout,
            peers,
            mean: Weight {
                load: mean(sum.load, options.load_min),
                bytes: mean(sum.bytes, options.bytes_min),
            },
        }
    }

    /// What an owner announces next. `None`: the same as before. Reassignments that do not count any more are dropped, so that
    /// they cannot return by themselves.
    pub(super) fn next_reassignments(&self, owner: NodeId) -> Option<Reassignments> {
        let mut candidates =
            Vec::from_iter(self.parts().flat_map(|part| self.candidates(owner, part)));
        // The sort is stable, so of equal candidates the larger part comes first. It needs fewer splits.
        candidates.sort_by_key(|candidate| std::cmp::Reverse(candidate.gain));
        let best = candidates.iter().find_map(|one| self.apply(owner, one));
        let present = &self.layout.placement(owner)?.reassignments;
        best.or_else(|| self.reassignments_with(owner, None))
            .filter(|next| next != present)
    }

    /// In thousandths of the mean.
    pub(super) fn pressure(&self, weight: Weight) -> u64 {
        let relative = |value: u64, mean: u64| value.saturating_mul(1_000) / mean;
        relative(weight.load, self.mean.load).max(relative(weight.bytes, self.mean.bytes))
    }

    /// The larger ones first.
    fn parts(&self) -> impl Iterator<Item = Part> {
        let sizes = PARTS_OF_SLICE.map(|parts| self.layout.slots_per_slice() / parts);
        let of_size = |size| (0..SLOTS).step_by(size).map(move |at| Part(at..at + size));
        sizes.into_iter().filter(|size| *size > 0).flat_map(of_size)
    }

    /// The nodes that are light enough to get a part of the owner.
    fn candidates(&self, owner: NodeId, part: Part) -> impl Iterator<Item = Candidate<'a>> {
        let from = self.holder(owner, &part);
        let from = from.filter(|from| self.pressure(from.total) > PRESSURE_MAX);
        let with_room = self.peers.iter().filter(|to| to.has_room);
        with_room.filter_map(move |to| {
            let from = from?;
            let (weight, before) = (from.weight_of(&part), self.pressure(from.total));
            let after = [from.total.minus(weight), to.total.plus(weight)];
            let after = self.pressure(after[0]).max(self.pressure(after[1]));
            let gain = before.saturating_sub(after);
            (gain >= before / GAIN_MIN).then(|| Candidate {
                part: part.clone(),

                to: to.placement,
                gain,
            })
        })
    }

    /// The one node that has all slots of a part for their owner.
    fn holder(&self, owner: NodeId, part: &Part) -> Option<&'a WeightedNode<'a>> {
        let mut holders = part.slots().map(|slot| self.layout.holder(owner, slot));
        let first = holders.next()??;
        let peer = self.peers.iter().find(|peer| peer.placement.node == first);
        peer.filter(|_| holders.all(|other| other == Some(first)))
    }

    /// `None`: the layout does not allow it.
    fn apply(&self, owner: NodeId, candidate: &Candidate<'_>) -> Option<Reassignments> {
        let mut slots = candidate.part.slots();
        let is_allowed = slots.all(|slot| self.layout.can_reassign(owner, slot, candidate.to));
        is_allowed.then(|| self.reassignments_with(owner, Some(candidate)))?
    }

    fn reassignments_with(
        &self,
        owner: NodeId,
        new: Option<&Candidate<'_>>,
    ) -> Option<Reassignments> {
        Reassignments::from_fn(|slot| {
            let new = new.filter(|new| new.part.has(slot));
            let holder = new.map(|new| new.to.node);
            holder
                .or_else(|| self.layout.holder(owner, slot))
                .filter(|holder| *holder != owner)
        })
    }
}
