//! A disk in memory with the faults of real disks.
//!
//! Writes go to a page cache. They reach the disk, sector by sector, when the file is synced. A power cut keeps some of
//! the unsynced sectors and loses the others. A failed sync does the same to the sectors of its file, and later syncs
//! do not restore them. The page cache survives the end of a process.

mod damage;
mod image;
mod life;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_shard::Disk;
use tokio::sync::Notify;

pub(crate) use crate::disk::damage::{Damage, DiskCopy};
use crate::disk::image::Image;
use crate::disk::life::Life;
use crate::journal::{FaultKind, Journal};
use crate::rng::{Rng, hash_bytes};

/// The file of a received snapshot. It is synced before it is installed.
const SPOOL_PREFIX: &str = "spool-";
/// Space that others use on a disk that is nearly full.
const OTHERS_BYTES: u64 = 1 << 30;
/// Free space on a disk that is not nearly full.
const ROOM_BYTES: u64 = 1 << 34;
/// Time for each started page of 4,096 bytes that is read or written.
const PAGE_COST: Duration = Duration::from_micros(4);

/// What kind of disk it is.
#[derive(Debug, Clone, Copy)]
pub(crate) struct DiskProfile {
    /// Bytes of a sector: 512 or 4096. A sector is written completely or not at all.
    pub(crate) sector: usize,
    /// Time of a sync.
    pub(crate) sync: Duration,
}

/// The disk of one node. Cheap to clone. It stays when the node's processes end.
#[derive(Debug, Clone)]
pub(crate) struct SimDisk(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    state: Mutex<State>,
    /// Power was cut by the disk itself, in the middle of something.
    cut: Notify,
}

#[derive(Debug)]
struct State {
    node: u64,
    profile: DiskProfile,
    rng: Rng,
    journal: Journal,
    files: BTreeMap<String, Image>,
    /// The process that may use it now. For all others the power is off.
    life: Option<u64>,
    lives: u64,
    cost: Duration,
    slow_factor: u32,
    /// No piece of work takes longer, whatever it costs.
    latency_max: Duration,
    /// Writes and syncs until the power is cut.
    cut_in: Option<u64>,
    /// The same, counted from the installation of the next snapshot.
    cut_in_install: Option<u64>,
    failing_syncs: u32,
    failing_writes: u32,
    /// Bytes of all files, at most.
    capacity: Option<usize>,
    /// The process got an error, or may read damaged data.
    has_reported_errors: bool,
    /// What was last done to the stored data.
    damage: Option<Damage>,
}

impl SimDisk {
    pub(crate) fn new(node: u64, profile: DiskProfile, rng: Rng, journal: Journal) -> Self {
        let state = State {
            node,
            profile,
            rng,
            journal,
            files: BTreeMap::new(),
            life: None,
            lives: 0,
            cost: Duration::ZERO,
            slow_factor: 1,
            latency_max: Duration::MAX,
            cut_in: None,
            cut_in_install: None,
            failing_syncs: 0,
            failing_writes: 0,
            capacity: None,
            has_reported_errors: false,
            damage: None,
        };
        Self(Arc::new(Shared {
            state: Mutex::new(state),
            cut: Notify::new(),
        }))
    }

    /// The disk for a new process of the node.
    pub(crate) fn begin_life(&self) -> Arc<dyn Disk> {
        let mut state = self.0.state.lock();
        state.lives += 1;
        state.life = Some(state.lives);
        state.cost = Duration::ZERO;
        state.has_reported_errors = state.damage.is_some() || state.capacity.is_some();
        let life = state.lives;
        Arc::new(Life {
            shared: Arc::clone(&self.0),
            life,
        })
    }

    /// The process has ended; the page cache stays.
    pub(crate) fn end_life(&self) {
        let mut state = self.0.state.lock();
        state.life = None;
        state.cut_in = None;
    }

    /// The power is cut.
    pub(crate) fn cut_power(&self) {
        self.0.state.lock().cut_power();
    }

    /// The power will be cut in the middle of the `operations`th write or sync from now.
    pub(crate) fn cut_power_after(&self, operations: u64) {
        self.0.state.lock().cut_in = Some(operations);
    }

    /// The same, counted from the installation of the next snapshot.
    pub(crate) fn cut_power_in_install(&self, operations: u64) {
        self.0.state.lock().cut_in_install = Some(operations);
    }

    /// Returns once the power was cut in that way.
    pub(crate) async fn until_cut(&self) {
        self.0.cut.notified().await;
    }

    pub(crate) fn fail_next_sync(&self) {
        self.0.state.lock().failing_syncs = 1;
    }

    pub(crate) fn fail_next_write(&self) {
        self.0.state.lock().failing_writes = 1;
    }

    /// Everything takes so many times longer.
    pub(crate) fn set_slow(&self, factor: u32) {
        self.0.state.lock().slow_factor = factor;
    }

    /// From now on no piece of work takes longer than this.
    pub(crate) fn set_latency_max(&self, latency_max: Duration) {
        self.0.state.lock().latency_max = latency_max;
    }

    /// From now on files cannot grow by more than `room` bytes.
    pub(crate) fn fill(&self, room: usize) {
        let mut state = self.0.state.lock();
        state.capacity = Some(state.used() + room);
    }

    /// Files can grow again.
    pub(crate) fn make_room(&self) {
        self.0.state.lock().capacity = None;
    }

    /// Ends all faults. Damage stays.
    pub(crate) fn heal(&self) {
        let mut state = self.0.state.lock();
        state.cut_in = None;
        state.cut_in_install = None;
        state.failing_syncs = 0;
        state.failing_writes = 0;
        state.slow_factor = 1;
        state.capacity = None;
    }

    /// Whether a process has it.
    pub(crate) fn is_on(&self) -> bool {
        self.0.state.lock().life.is_some()
    }

    /// Whether a file is missing or has no bytes.
    pub(crate) fn lacks(&self, name: &str) -> bool {
        self.0.state.lock().files.get(name).map_or(0, Image::len) == 0
    }

    /// Whether the present process has a reason to be fenced.
    pub(crate) fn has_reported_errors(&self) -> bool {
        self.0.state.lock().has_reported_errors
    }
}

impl State {
    fn used(&self) -> usize {
        self.files.values().map(Image::len).sum()
    }

    fn charge(&mut self, bytes: usize) {
        let pages = u32::try_from(bytes.div_ceil(4096)).unwrap_or(u32::MAX);
        self.cost += PAGE_COST * pages * self.slow_factor;
    }

    fn cut_power(&mut self) {
        self.life = None;
        self.cut_in = None;
        let names: Vec<_> = self.files.keys().cloned().collect();
        for name in names {
            let is_named = self.files.get(&name).is_some_and(Image::is_named);
            if !is_named && self.rng.chance(500) {
                self.files.remove(&name);
                continue;
            }
            self.settle(&name);
        }
    }

    /// Keeps or loses each unsynced sector of a file.
    fn settle(&mut self, name: &str) {
        let Some(image) = self.files.get_mut(name) else {
            return;
        };
        let rng = &mut self.rng;
        let kept_per_mille = rng.pick(&[0, 0, 200, 500, 800, 1000]);
        let is_len_kept = rng.chance(500);
        let settled = image.settle(self.profile.sector, is_len_kept, || {
            rng.chance(kept_per_mille)
        });
        self.journal
            .count_many(FaultKind::UnsyncedLost, settled.lost);
        if settled.kept > 0 && settled.lost > 0 {
            self.journal.count(FaultKind::WriteTorn);
        }
        self.note("settle", name, &[settled.kept, settled.lost]);
    }

    /// One more write or sync; `true` if the power goes in the middle of it.
    fn is_last(&mut self) -> bool {
        match &mut self.cut_in {
            None => false,
            Some(0) => true,
            Some(left) => {
                *left -= 1;
                false
            }
        }
    }

    fn note(&self, event: &'static str, name: &str, numbers: &[u64]) {
        let mut all = vec![self.node, hash_bytes(name.as_bytes())];
        all.extend_from_slice(numbers);
        self.journal.note(event, &all);
    }
}

impl State {
    fn image(&mut self, name: &str) -> io::Result<&mut Image> {
        let image = self.files.get_mut(name);
        image.ok_or_else(|| io::Error::from(io::ErrorKind::NotFound))
    }

    /// Refuses what would make a file longer than there is space for.
    fn check_room(&mut self, name: &str, len: usize) -> io::Result<()> {
        let used = self.used();
        let grown = len.saturating_sub(self.image(name)?.len());
        match self.capacity {
            Some(capacity) if grown > 0 && used + grown > capacity => {
                self.has_reported_errors = true;
                self.journal.count(FaultKind::DiskFull);
                self.note("full", name, &[as_u64(len)]);
                Err(io::ErrorKind::StorageFull.into())
            }
            Some(_) | None => Ok(()),
        }
    }

    fn write(&mut self, name: &str, offset: usize, data: &[u8]) -> io::Result<()> {
        self.charge(data.len());
        self.check_room(name, offset + data.len())?;
        if self.failing_writes > 0 {
            self.failing_writes -= 1;
            self.has_reported_errors = true;
            self.journal.count(FaultKind::WriteFailed);
            self.note("write failed", name, &[as_u64(offset)]);
            return Err(io::Error::other("simulated: the write failed"));
        }
        let sector = self.profile.sector;
        let numbers = [as_u64(offset), as_u64(data.len()), hash_bytes(data)];
        self.note("write", name, &numbers);
        self.image(name)?.write(sector, offset, data);
        self.end_operation()
    }

    fn set_len(&mut self, name: &str, len: usize) -> io::Result<()> {
        self.charge(0);
        self.check_room(name, len)?;
        self.note("set len", name, &[as_u64(len)]);
        let sector = self.profile.sector;
        self.image(name)?.set_len(sector, len);
        self.end_operation()
    }

    fn sync(&mut self, name: &str) -> io::Result<()> {
        self.cost += self.profile.sync * self.slow_factor;
        self.end_operation()?;
        if self.failing_syncs > 0 {
            self.failing_syncs -= 1;
            self.has_reported_errors = true;
            self.journal.count(FaultKind::SyncFailed);
            self.note("sync failed", name, &[]);
            self.settle(name);
            return Err(io::Error::other("simulated: the sync failed"));
        }
        self.note("sync", name, &[]);
        self.image(name)?.sync();
        if name.starts_with(SPOOL_PREFIX) && self.cut_in_install.is_some() {
            self.cut_in = self.cut_in_install.take();
        }
        Ok(())
    }

    fn end_operation(&mut self) -> io::Result<()> {
        if self.is_last() {
            self.journal.count(FaultKind::PowerCutMidWrite);
            self.cut_power();
            return Err(power_is_off());
        }
        Ok(())
    }
}

fn power_is_off() -> io::Error {
    io::Error::other("the power is off")
}

fn as_u64(number: usize) -> u64 {
    u64::try_from(number).unwrap_or(u64::MAX)
}

fn as_usize(number: u64) -> io::Result<usize> {
    usize::try_from(number).map_err(io::Error::other)
}
