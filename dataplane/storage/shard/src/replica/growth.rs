//! Finds ranges that are too large, and the key where to split them.
//!
//! Each replica counts the bytes of its rows while it writes them, so checking the size costs
//! nothing. The rows are read only if the range is too large, to find the key that divides its
//! bytes in half, and after a split, to count the bytes of each part.

use std::ops::ControlFlow;
use std::sync::atomic::Ordering;

use crate::error::{ChangeError, ReadError};
use crate::machine::{Rows as _, StateMachine};
use crate::range::ShardId;
use crate::replica::Replica;
use crate::state::{StateHandle, View};

/// Approximate bytes of rows that are read in one step. Each step has its own read transaction, so
/// that none stays open for long.
const STEP_BYTES: u64 = 8 * 1024 * 1024;
/// How many possible split keys are remembered while a range is read. When the limit is reached,
/// only about [`CUTS_KEPT`] are kept, evenly distributed over the bytes.
const CUTS_MAX: usize = 64;
/// See [`CUTS_MAX`].
const CUTS_KEPT: u64 = 32;
/// A range is split only if each part gets at least this fraction of its bytes: one eighth. If
/// there is no such key, the range is read again when it has grown by the same fraction.
const SMALLEST_PART: u64 = 8;

impl Replica {
    /// Whether the range may be too large, so that its size must be checked. Only on the leader,
    /// and not while its members change or a learner is far behind.
    pub(crate) fn may_be_too_large(&self, bytes_max: u64) -> bool {
        let status = self.status();
        let mut learners = status.members.learners.iter();
        if !status.is_leader
            || self.is_in_joint_config()
            || !learners.all(|learner| status.caught_up.contains(learner))
        {
            return false;
        }
        let unsplittable = self.unsplittable_bytes.load(Ordering::Relaxed);
        let live = self.state.group.live_bytes();
        live.is_none_or(|bytes| bytes > bytes_max.max(unsplittable))
    }

    /// Splits the range near the middle of its bytes if it has more than `bytes`. Returns `None` if
    /// it is smaller, or if no suitable key exists. Only on the leader. Reads all rows.
    pub(crate) async fn split_if_larger(&self, bytes: u64) -> Result<Option<ShardId>, ChangeError> {
        let size = self
            .count_bytes()
            .await
            .map_err(|error| self.measure_error(&error))?;
        if size.bytes <= bytes {
            return Ok(None);
        }
        let again_at = size.bytes + size.bytes / SMALLEST_PART;
        let Some(at) = size.middle() else {
            self.unsplittable_bytes.store(again_at, Ordering::Relaxed);
            return Ok(None);
        };
        self.split_at(&at).await.map(Some)
    }

    /// Counts the bytes of the range, if a split has left them unknown. Otherwise only the leader does that.
    pub(crate) async fn ensure_bytes_counted(&self) -> Result<(), ReadError> {
        match self.state.group.live_bytes() {
            Some(_) => Ok(()),
            None => self.count_bytes().await.map(drop),
        }
    }

    async fn count_bytes(&self) -> Result<RangeSize, ReadError> {
        let epoch = self.state.group.extent().epoch;
        let size = self.measure_size().await?;
        self.state.group.set_live_bytes(epoch, size.bytes);
        Ok(size)
    }

    fn measure_error(&self, error: &ReadError) -> ChangeError {
        tracing::warn!(shard = %self.shard(), %error, "the size of a range could not be measured");
        match error {
            ReadError::Fenced | ReadError::Closed => self.stopped_change_error(),
            ReadError::Installing
            | ReadError::NotLeader { .. }
            | ReadError::NoReplica
            | ReadError::Rows(_) => ChangeError::Unavailable,
        }
    }

    async fn measure_size(&self) -> Result<RangeSize, ReadError> {
        let (mut size, mut from) = (RangeSize::default(), Vec::new());
        loop {
            let state = self.state.clone();
            let step = move || {
                let next = size.step(&state, &from);
                (size, next)
            };
            let stepped = self.link.node_link.workers.run(step).await;
            let (back, next) = stepped.ok_or(ReadError::Closed)?;
            size = back;
            match next? {
                Some(next) => from = next,
                None => return Ok(size),
            }
        }
    }
}

/// The size of a range, and the keys where it can be split.
#[derive(Debug, Default)]
struct RangeSize {
    bytes: u64,
    /// The last possible split key.
    boundary: Vec<u8>,
    /// Possible split keys in order, each with the bytes before it. They are at least `spacing`
    /// bytes apart.
    cuts: Vec<(u64, Vec<u8>)>,
    spacing: u64,
}

impl RangeSize {
    /// Reads some rows, starting at a key. Returns the key for the next step, or `None` at the end.
    /// Blocks.
    fn step(&mut self, state: &StateHandle, from: &[u8]) -> Result<Option<Vec<u8>>, ReadError> {
        let (machine, until) = (&*state.group.machine, self.bytes + STEP_BYTES);
        let mut next = None;
        let view = state.view(View::new)?;
        view.scan(from, &[], &mut |key, value| {
            self.add(machine, key, value);
            if self.bytes < until {
                return ControlFlow::Continue(());
            }
            next = Some([key, &[0]].concat());
            ControlFlow::Break(())
        })?;
        Ok(next)
    }

    fn add(&mut self, machine: &dyn StateMachine, key: &[u8], value: &[u8]) {
        let boundary = machine.split_boundary(key);
        if self.boundary != boundary {
            self.boundary.clear();
            self.boundary.extend_from_slice(boundary);
            self.remember_cut();
        }
        self.bytes += u64::try_from(key.len() + value.len()).unwrap_or(0);
    }

    fn remember_cut(&mut self) {
        let last = self.cuts.last().map_or(0, |(before, _)| *before);
        if self.bytes == 0 || self.bytes < last + self.spacing {
            return;
        }
        self.cuts.push((self.bytes, self.boundary.clone()));
        if self.cuts.len() == CUTS_MAX {
            self.spacing = self.bytes / CUTS_KEPT;
            let mut next = 0;
            self.cuts.retain(|(before, _)| {
                let is_kept = *before >= next;
                if is_kept {
                    next = before + self.spacing;
                }
                is_kept
            });
        }
    }

    /// The split key that is closest to the middle of the range, unless one part would be too
    /// small.
    fn middle(self) -> Option<Vec<u8>> {
        let total = self.bytes;
        let is_off_by = |(before, _): &(u64, Vec<u8>)| before.abs_diff(total / 2);
        let (before, at) = self.cuts.into_iter().min_by_key(is_off_by)?;
        let smaller = before.min(total - before);
        (smaller >= total / SMALLEST_PART).then_some(at)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::tests::kit::{Blind, key_of, tenant};

    /// Bytes of a row: tenant, name and value.
    const ROW: usize = 16 + 8 + 76;

    /// Counts the rows of tenants 0, 1, …, which have this many rows each.
    fn measure_size(rows: &[u64]) -> RangeSize {
        let mut size = RangeSize::default();
        for (number, rows) in rows.iter().enumerate() {
            let tenant = tenant(u8::try_from(number).unwrap());
            for name in 0..*rows {
                let key = key_of(tenant, &name.to_be_bytes());
                size.add(&Blind, &key, &[0; ROW - 24]);
            }
        }
        size
    }

    #[test]
    fn a_range_is_split_between_the_tenants_nearest_to_the_middle_unless_a_part_would_be_too_small()
    {
        for (rows, first_after) in [
            (&[1, 1, 1, 1][..], Some(2)),
            (&[1, 1, 5, 1], Some(2)),
            (&[1, 5, 1, 1], Some(2)),
            (&[1, 7], Some(1)),
            (&[1, 8], None),
            (&[30, 1, 1], None),
            (&[5], None),
            (&[], None),
        ] {
            let at = first_after.map(|number| tenant(number).as_bytes().to_vec());
            assert_eq!(measure_size(rows).middle(), at, "{rows:?}");
        }
    }

    proptest! {
        #[test]
        fn a_range_with_many_tenants_is_split_near_the_middle(
            rows in prop::collection::vec(1u64..20, 40..250)
        ) {
            let size = measure_size(&rows);
            let total = rows.iter().sum::<u64>();
            prop_assert_eq!(size.bytes, total * ROW as u64);
            prop_assert!(size.cuts.len() < CUTS_MAX);
            let at = size.middle().unwrap();
            let before = rows[..usize::from(at[0])].iter().sum::<u64>();
            prop_assert!(before.abs_diff(total / 2) <= total / CUTS_KEPT + 20, "{} of {}", before, total);
        }
    }
}
