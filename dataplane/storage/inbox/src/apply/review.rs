//! Schedules reviews, and removes the records of publishers in other partitions when these are gone.

use tessera_shard::RowError;

use super::change::Change;
use crate::keys::Row;
use crate::partition::{Finding, Review};
use crate::reply::Reply;

/// How long after its creation a publisher's record is reviewed, and how long it stays after the publisher is found gone.
/// A command that was sent before then has been applied or given up by that time.
pub(super) const PUBLISHER_GRACE_MS: u64 = 60_000;

/// How often the record of a publisher that lives on is reviewed.
const PUBLISHER_INTERVAL_MS: u64 = 60 * 60 * 1_000;

/// Reviews are due at multiples of this, so that repeated causes lead to the same row.
const STEP_MS: u64 = 5_000;

/// Has the row of this name and incarnation reviewed after some time. `value` is that of the review's row.
pub(super) fn schedule(
    change: &mut Change<'_>,
    (name, incarnation): (&[u8], u64),
    after_ms: u64,
    value: [u8; 2],
) -> Result<(), RowError> {
    let due_ms = (change.now_ms().saturating_add(after_ms) / STEP_MS + 1).saturating_mul(STEP_MS);
    change.note_due(due_ms);
    change.put(
        Row::Review(Review {
            due_ms,
            name,
            incarnation,
        }),
        &value,
    )
}

pub(super) fn of_publisher(
    change: &mut Change<'_>,
    review: Review<'_>,
    finding: Finding,
) -> Result<Reply, RowError> {
    let Some(value) = change.get(Row::Review(review))? else {
        return Ok(Reply::Done);
    };
    change.delete(Row::Review(review))?;
    let (client, incarnation) = (review.name, review.incarnation);
    match finding {
        _ if *value == Review::LAST => change.delete(Row::Publisher {
            client,
            incarnation,
        })?,
        Finding::Unneeded { .. } => schedule(
            change,
            (client, incarnation),
            PUBLISHER_GRACE_MS,
            Review::LAST,
        )?,
        Finding::Needed => schedule(
            change,
            (client, incarnation),
            PUBLISHER_INTERVAL_MS,
            Review::FIRST,
        )?,
    }
    Ok(Reply::Done)
}
