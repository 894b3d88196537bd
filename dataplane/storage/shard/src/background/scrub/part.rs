//! Computes the digest of one part of a group's rows, in short steps.
//!
//! Replicas must end a part at the same row, so its bounds and the hash are a format: other ones need a new cluster level.

use std::ops::ControlFlow;
use std::time::Duration;

use crate::error::RowError;
use crate::machine::Rows as _;
use crate::replica::Replica;
use crate::state::digest::Hasher;
use crate::state::{Area, View};
use crate::wire::{PartDigest, RowCursor};

const PART_STEPS: usize = 16;
/// A step ends after the row that reaches this cost.
const STEP_BYTES: usize = 256 * 1024;
/// What a row costs at least, so that a step has at most 512.
const ROW_BYTES_MIN: usize = 512;
/// Leaves the disk and the processor to tenants.
const STEP_PAUSE: Duration = Duration::from_millis(10);

struct PartReader {
    view: View,
    hasher: Hasher,
}

impl PartReader {
    /// Returns where the next step begins. Blocks.
    fn step(&mut self, from: &RowCursor) -> Result<Option<RowCursor>, RowError> {
        let (mut bytes, mut unread) = (0, None);
        let visit = &mut |key: &[u8], value: &[u8]| {
            if bytes >= STEP_BYTES {
                unread = Some(key.to_vec());
                return ControlFlow::Break(());
            }
            bytes += ROW_BYTES_MIN.max(key.len() + value.len());
            self.hasher.add_row(0, key, value);
            ControlFlow::Continue(())
        };
        Ok(match from {
            RowCursor::Engine(key) => {
                self.view.scan_area(Area::Engine, key, &[], visit)?;
                Some(unread.map_or_else(|| RowCursor::Machine(Vec::new()), RowCursor::Engine))
            }
            RowCursor::Machine(key) => {
                self.view.scan_local(key, &[], visit)?;
                Some(unread.map_or_else(|| RowCursor::Tenants(Vec::new()), RowCursor::Machine))
            }
            RowCursor::Tenants(key) => {
                self.view.scan(key, &[], visit)?;
                unread.map(RowCursor::Tenants)
            }
        })
    }
}

/// `None` if the rows cannot be read. Damage is reported.
pub(super) async fn digest(replica: &Replica, view: View, from: RowCursor) -> Option<PartDigest> {
    let (mut reader, mut next) = (
        PartReader {
            view,
            hasher: Hasher::new(),
        },
        Some(from),
    );
    for _ in 0..PART_STEPS {
        let Some(from) = next else { break };
        tokio::time::sleep(STEP_PAUSE).await;
        let step = move || reader.step(&from).map(|next| (reader, next));
        let read = replica.link.node_link.workers.run(step).await?;
        (reader, next) = read.inspect_err(|error| report(replica, error)).ok()?;
    }
    let digest = reader.hasher.0;
    Some(PartDigest { digest, next })
}

fn report(replica: &Replica, error: &RowError) {
    tracing::warn!(range = %replica.shard(), %error, "the rows of a range cannot be verified");
    if matches!(error, RowError::Corrupt { .. }) {
        replica.fence.damage().report(error);
    }
}
