//! Changes data that was synced: flips bits, cuts files, and returns to an earlier copy of the disk.

use std::collections::BTreeMap;

use crate::disk::image::Image;
use crate::disk::{SimDisk, State, as_u64};
use crate::journal::FaultKind;
use crate::register::MARK;

/// Bytes behind a mark in which bits flip: the number of an operation and some of its padding, the
/// chain and the first operation of a register, or the digest of a shard and its place.
pub(super) const MARKED_LEN: usize = 16;
/// How many syncs old data must be before its bits flip. In newer data redb takes a changed page for one that was
/// not written completely, and returns to the commit before.
const ROT_AGE_SYNCS: u32 = 6;
/// The same in files of states. They are committed in two phases of a sync each, and redb does not
/// fall back from such a commit.
const ROT_AGE_SYNCS_OF_STATE: u32 = 2;
const STATE_PREFIX: &str = "state-";

/// What was done to stored data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Damage {
    Flip,
    Cut,
    Rollback,
}

impl Damage {
    /// What is counted when it happens.
    pub(crate) const fn done(self) -> FaultKind {
        match self {
            Self::Flip => FaultKind::BitFlipped,
            Self::Cut => FaultKind::FileCut,
            Self::Rollback => FaultKind::DiskRolledBack,
        }
    }

    /// What is counted when a repair follows it.
    pub(crate) const fn repaired(self) -> FaultKind {
        match self {
            Self::Flip => FaultKind::FlipRepaired,
            Self::Cut => FaultKind::CutRepaired,
            Self::Rollback => FaultKind::RollbackRepaired,
        }
    }
}

/// All files at one moment.
#[derive(Debug)]
pub(crate) struct DiskCopy(BTreeMap<String, Image>);

impl SimDisk {
    /// Flips a bit in each of up to `count` values of one file, which were stored a while ago.
    pub(crate) fn flip(&self, count: usize) {
        let mut state = self.0.state.lock();
        let sector = state.profile.sector;
        state.flip(count, MARKED_LEN, |name, image| {
            image.places_to_flip(sector, MARK, MARKED_LEN, syncs_before_flips(name))
        });
    }

    /// The same in any bytes of any age: also in keys, headers and the inner pages of trees.
    pub(crate) fn flip_anywhere(&self, count: usize) {
        self.0
            .state
            .lock()
            .flip(count, 1, |_name, image| image.places_in_use());
    }

    /// One file loses its end, or all of its bytes.
    pub(crate) fn cut_file(&self) {
        let state = &mut *self.0.state.lock();
        let mut files = Vec::from_iter(state.files.iter_mut().filter(|(_, image)| image.len() > 0));
        if files.is_empty() {
            return;
        }
        let (name, image) = files.swap_remove(state.rng.index(files.len()));
        let (name, sector) = (name.clone(), state.profile.sector);
        let any = state.rng.index(image.len());
        let len = state.rng.pick(&[
            0,
            any,
            any / sector * sector,
            image.len().saturating_sub(sector),
        ]);
        image.cut(sector, len);
        state.note_damage(Damage::Cut, &name, len);
    }

    pub(crate) fn copy(&self) -> DiskCopy {
        DiskCopy(self.0.state.lock().files.clone())
    }

    /// A snapshot of a volume lacks the page cache, as if the power had been cut when it was taken.
    pub(crate) fn roll_back(&self, copy: DiskCopy) {
        let mut state = self.0.state.lock();
        state.files = copy.0;
        state.cut_power();
        state.note_damage(Damage::Rollback, "all files", 0);
    }

    /// Leaves an empty folder. Returns what was last done to the former one.
    pub(crate) fn set_aside(&self) -> Option<Damage> {
        let mut state = self.0.state.lock();
        state.files.clear();
        state.damage.take()
    }

    /// What was last done to the data. Only for choosing faults and for judging: a node must find out by itself.
    pub(crate) fn damage(&self) -> Option<Damage> {
        self.0.state.lock().damage
    }
}

impl State {
    /// Flips one bit within `len` bytes from each of up to `count` places of one file.
    fn flip(&mut self, count: usize, len: usize, places_in: impl Fn(&str, &Image) -> Vec<usize>) {
        let files = self
            .files
            .iter()
            .map(|(name, image)| (name.clone(), places_in(name, image)));
        let mut files: Vec<_> = files.filter(|(_, places)| !places.is_empty()).collect();
        if files.is_empty() {
            return;
        }
        // A log has many more places than a file of rows, but should not get more flips.
        let (name, mut places) = files.swap_remove(self.rng.index(files.len()));
        for _ in 0..count.min(places.len()) {
            let byte = places.swap_remove(self.rng.index(places.len())) + self.rng.index(len);
            let bit = u8::try_from(self.rng.below(8)).unwrap_or(0);
            if let Some(image) = self.files.get_mut(&name) {
                image.flip(byte, bit);
            }
            self.note_damage(Damage::Flip, &name, byte);
        }
    }

    fn note_damage(&mut self, damage: Damage, name: &str, at: usize) {
        self.damage = Some(damage);
        self.has_reported_errors = true;
        self.journal.count(damage.done());
        self.note(damage.done().name(), name, &[as_u64(at)]);
        self.journal.trace(|| {
            format!(
                "damage on machine {}: {damage:?} of {name} at {at}",
                self.node
            )
        });
    }
}

fn syncs_before_flips(name: &str) -> u32 {
    if name.starts_with(STATE_PREFIX) {
        ROT_AGE_SYNCS_OF_STATE
    } else {
        ROT_AGE_SYNCS
    }
}
