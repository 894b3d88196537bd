use std::path::Path;

use tessera_shard::DiskFile;

use crate::disk::damage::MARKED_LEN;
use crate::disk::*;
use crate::register::MARK;

fn disk() -> SimDisk {
    let profile = DiskProfile {
        sector: 512,
        sync: Duration::ZERO,
    };
    SimDisk::new(1, profile, Rng::of_part(1, 1), Journal::new(false))
}

fn open(disk: &SimDisk, name: &str) -> Box<dyn DiskFile> {
    disk.begin_life().open(Path::new(name)).unwrap()
}

/// A marked row that was committed in two phases.
fn commit(disk: &SimDisk, name: &str) -> Vec<u8> {
    let row = [MARK, &[7; MARKED_LEN]].concat();
    let file = open(disk, name);
    file.write(0, &row).unwrap();
    file.sync().unwrap();
    file.sync().unwrap();
    row
}

fn stored(disk: &SimDisk, name: &str) -> Vec<u8> {
    let mut row = vec![0; MARK.len() + MARKED_LEN];
    open(disk, name).read(0, &mut row).unwrap();
    row
}

#[test]
fn a_row_rots_and_stays_so_until_the_data_is_set_aside() {
    let disk = disk();
    let row = commit(&disk, "state-inbox-0.redb");
    disk.flip(1);
    disk.heal();
    assert_ne!(stored(&disk, "state-inbox-0.redb"), row);
    assert!(disk.has_reported_errors());
    assert_eq!(disk.set_aside(), Some(Damage::Flip));
    assert!(disk.lacks("state-inbox-0.redb"));
    disk.begin_life();
    assert!(!disk.has_reported_errors());
}

#[test]
fn a_rollback_loses_what_was_synced_after_the_copy() {
    let disk = disk();
    let row = commit(&disk, "earlier");
    let copy = disk.copy();
    commit(&disk, "later");
    disk.roll_back(copy);
    assert_eq!(stored(&disk, "earlier"), row);
    assert!(disk.lacks("later"));
}

#[test]
fn what_redb_may_still_fall_back_from_does_not_rot() {
    let disk = disk();
    let row = commit(&disk, "log.redb");
    disk.flip(1);
    assert_eq!(disk.damage(), None);
    assert_eq!(stored(&disk, "log.redb"), row);
}
