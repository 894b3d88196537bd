//! Damage that waits for the next start of a node.

use crate::disk::{DiskCopy, SimDisk};
use crate::lives::{Lives, LivesCopy};

/// What is done to the data of a node.
#[derive(Debug)]
pub(crate) enum Planned {
    Flip(usize),
    FlipAnywhere(usize),
    Cut,
    Rollback(DiskCopy, LivesCopy),
}

impl Planned {
    pub(crate) fn happen(self, disk: &SimDisk, lives: &Lives) {
        match self {
            Self::Flip(count) => disk.flip(count),
            Self::FlipAnywhere(count) => disk.flip_anywhere(count),
            Self::Cut => disk.cut_file(),
            Self::Rollback(files, copy) => {
                disk.roll_back(files);
                lives.restore(copy);
            }
        }
    }
}
