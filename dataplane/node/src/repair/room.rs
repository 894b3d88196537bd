//! Checks that a new copy of a member's data fits on its disk. Otherwise a repair would trade a voter for one that never comes.
//!
//! Nothing is deleted to make room, because what was set aside may be the only copy of acknowledged messages.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use tessera_cluster::Redundancy;
use tessera_shard::DISK_HIGH_PERCENT;
use tessera_tenancy::{NodeId, Utilization};

use super::redundancy::Obstacle;
use crate::data_folder::{CONFIG_FILE, shards_folder};
use crate::resources;

/// A state file needs up to this much for each byte of its rows.
const SPACE_PER_ROW_BYTE: u64 = 2;
/// The engine receives this many ranges at once, each into a file that lasts until its rows are installed.
const RANGES_IN_TRANSIT: usize = 4;
/// From here on, a large disk is not nearly full.
const SPARE_BYTES_MAX: u64 = 2 << 30;

pub(super) fn check_room(
    data_dir: &Path,
    cluster: &Redundancy,
    node: NodeId,
) -> Result<(), Obstacle> {
    // A file system that tells no size has no limit that could be checked.
    let Some(disk) = resources::disk(data_dir) else {
        return Ok(());
    };
    // The others' count comes first, because the own files may be the damaged ones.
    let ranges = cluster.range_bytes(node);
    let copy_bytes = ranges.map_or_else(|| own_bytes(data_dir), space_for);
    let config_bytes = fs::metadata(data_dir.join(CONFIG_FILE)).map_or(0, |file| file.len());
    fits(copy_bytes.saturating_add(config_bytes), disk)
}

fn space_for(mut range_bytes: Vec<u64>) -> u64 {
    range_bytes.sort_unstable();
    let in_transit: u64 = range_bytes.iter().rev().take(RANGES_IN_TRANSIT).sum();
    range_bytes.iter().sum::<u64>() * SPACE_PER_ROW_BYTE + in_transit
}

/// The blocks of the engine's files, and as much again for ranges in transit.
fn own_bytes(data_dir: &Path) -> u64 {
    let files = fs::read_dir(shards_folder(data_dir)).into_iter().flatten();
    let sizes = files.flatten().flat_map(|file| file.metadata());
    2 * sizes.map(|file| file.blocks() * 512).sum::<u64>()
}

fn fits(bytes: u64, disk: Utilization) -> Result<(), Obstacle> {
    let spare_bytes = (disk.total / 100 * (100 - DISK_HIGH_PERCENT)).min(SPARE_BYTES_MAX);
    let needed_bytes = bytes.saturating_add(spare_bytes);
    let free_bytes = disk.total.saturating_sub(disk.used);
    if needed_bytes > free_bytes {
        return Err(Obstacle::NoRoom {
            needed_bytes,
            free_bytes,
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_copy_must_fit_with_its_largest_ranges_in_transit_and_leave_a_tenth_free() {
        let copy = space_for(vec![10, 50, 10, 20, 10]);
        assert_eq!(copy, 200 + 90);
        let with_used = |used| fits(copy, Utilization { used, total: 1_000 });
        assert_eq!(with_used(610), Ok(()));
        assert!(!with_used(611).unwrap_err().is_final());
    }

    #[test]
    fn only_the_ranges_of_the_member_count() {
        let data_dir = tempfile::tempdir().unwrap();
        let name = |node| NodeId(node).to_string();
        let range =
            json!({"id": "r", "voters": [name(1)], "learners": [name(2)], "bytes": 1_u64 << 60});
        let cluster = serde_json::from_value(json!({"members": [], "ranges": [range]})).unwrap();
        let has_room = |node| check_room(data_dir.path(), &cluster, NodeId(node)).is_ok();
        assert_eq!([1, 2, 3].map(has_room), [false, false, true]);
    }
}
