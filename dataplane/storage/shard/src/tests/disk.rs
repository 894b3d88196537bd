//! A disk for tests. It can delay syncs, let them fail, and lose power.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;

use parking_lot::{Condvar, Mutex};
use tokio::sync::watch;

use crate::{Disk, DiskFile};

/// The disk writes this many bytes at once. A write that was not synced may be interrupted between
/// sectors.
const SECTOR: usize = 512;

/// Files in memory, by name. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct TestDisk(Arc<Shared>);

#[derive(Debug)]
struct Shared {
    /// One lock for all files, so that a power failure affects them at the same moment.
    state: Mutex<State>,
    changed: Condvar,
    /// How many syncs are delayed now.
    held: watch::Sender<usize>,
}

#[derive(Debug, Default)]
struct State {
    files: BTreeMap<String, File>,
    /// Syncs of files with this prefix are delayed.
    holding: Option<&'static str>,
    /// Syncs of files with this prefix fail.
    failing: Option<&'static str>,
    /// All writes and syncs in order. Written bytes are represented by their checksum.
    history: Vec<String>,
    recording: Option<Recording>,
    /// Limit for the size of all files together.
    limit: Option<usize>,
}

#[derive(Debug, Default)]
struct File {
    live: Vec<u8>,
    durable: Vec<u8>,
    unsynced: Vec<Change>,
    syncs: u64,
}

#[derive(Debug, Clone)]
enum Change {
    Len(usize),
    Write(usize, Vec<u8>),
}

impl TestDisk {
    pub(crate) fn new() -> Self {
        Self(Arc::new(Shared {
            state: Mutex::default(),
            changed: Condvar::new(),
            held: watch::Sender::new(0),
        }))
    }

    /// Delays syncs of these files until [`release`](Self::release).
    pub(super) fn hold(&self, prefix: &'static str) {
        self.0.state.lock().holding = Some(prefix);
    }

    pub(super) fn release(&self) {
        self.0.state.lock().holding = None;
        self.0.changed.notify_all();
    }

    /// Returns when a sync is delayed.
    pub(super) async fn until_held(&self) {
        self.0
            .held
            .subscribe()
            .wait_for(|held| *held > 0)
            .await
            .unwrap();
    }

    /// Lets syncs of these files fail from now on.
    pub(super) fn fail(&self, prefix: &'static str) {
        self.0.state.lock().failing = Some(prefix);
    }

    /// Limits the size of all files together; `None`: no limit.
    pub(super) fn set_limit(&self, limit: Option<usize>) {
        self.0.state.lock().limit = limit;
    }

    /// The size of all files together.
    pub(super) fn used(&self) -> usize {
        self.0
            .state
            .lock()
            .files
            .values()
            .map(|file| file.live.len())
            .sum()
    }

    /// How often a file was synced.
    pub(super) fn syncs(&self, name: &str) -> u64 {
        self.0.state.lock().files[name].syncs
    }

    /// All writes and syncs in order.
    pub(super) fn history(&self) -> Vec<String> {
        self.0.state.lock().history.clone()
    }

    /// What is on the disk after a power failure now: everything that was synced, and of the other
    /// sectors those that `keep` selects. The files of the running engine do not change.
    pub(super) fn cut(&self, folder: &Path, keep: impl FnMut() -> bool) {
        for (name, image) in self.0.state.lock().images(keep) {
            std::fs::write(folder.join(name), image).unwrap();
        }
    }

    /// A copy with what a power failure now would leave: only what was synced.
    pub(super) fn after_power_cut(&self) -> Self {
        Self::of(self.0.state.lock().images(|| false))
    }

    /// From now on records what a power failure would leave, before and after each sync.
    pub(crate) fn record(&self, seed: u64) {
        self.0.state.lock().recording = Some(Recording {
            seed,
            images: Vec::new(),
        });
    }

    /// All recorded disks.
    pub(crate) fn recorded(&self) -> Vec<Self> {
        let recording = self.0.state.lock().recording.take();
        let images = recording.map(|recording| recording.images);
        images.into_iter().flatten().map(Self::of).collect()
    }

    fn of(images: Images) -> Self {
        let disk = Self::new();
        let files = images.into_iter().map(|(name, image)| {
            let file = File {
                live: image.clone(),
                durable: image,
                ..File::default()
            };
            (name, file)
        });
        disk.0.state.lock().files = files.collect();
        disk
    }
}

/// Names and contents of files.
type Images = Vec<(String, Vec<u8>)>;

#[derive(Debug)]
struct Recording {
    seed: u64,
    images: Vec<Images>,
}

impl State {
    fn images(&self, mut keep: impl FnMut() -> bool) -> Images {
        let image_of = |file: &File, keep: &mut dyn FnMut() -> bool| {
            let mut image = file.durable.clone();
            for change in &file.unsynced {
                match change {
                    Change::Len(len) => {
                        if keep() {
                            image.resize(*len, 0);
                        }
                    }
                    Change::Write(at, bytes) => {
                        for (i, sector) in bytes.chunks(SECTOR).enumerate() {
                            if keep() {
                                write_at(&mut image, at + i * SECTOR, sector);
                            }
                        }
                    }
                }
            }
            image
        };
        let files = self.files.iter();
        files
            .map(|(name, file)| (name.clone(), image_of(file, &mut keep)))
            .collect()
    }

    fn remember(&mut self) {
        let Some(mut recording) = self.recording.take() else {
            return;
        };
        let random = &mut recording.seed;
        let images = self.images(|| {
            *random = random
                .wrapping_mul(6_364_136_223_846_793_005)
                .wrapping_add(1);
            *random >> 63 == 1
        });
        recording.images.push(images);
        self.recording = Some(recording);
    }
}

impl Disk for TestDisk {
    fn open(&self, path: &Path) -> io::Result<Box<dyn DiskFile>> {
        let name = name_of(path);
        self.0.state.lock().files.entry(name.clone()).or_default();
        Ok(Box::new(Backend {
            disk: Arc::clone(&self.0),
            name,
        }))
    }

    fn exists(&self, path: &Path) -> io::Result<bool> {
        Ok(self.0.state.lock().files.contains_key(&name_of(path)))
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        self.0.state.lock().files.remove(&name_of(path));
        Ok(())
    }
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap().to_str().unwrap().to_owned()
}

#[derive(Debug)]
struct Backend {
    disk: Arc<Shared>,
    name: String,
}

impl Backend {
    fn with<R>(&self, work: impl FnOnce(&mut File) -> R) -> R {
        work(self.disk.state.lock().files.get_mut(&self.name).unwrap())
    }

    fn is(&self, prefix: Option<&str>) -> bool {
        prefix.is_some_and(|prefix| self.name.starts_with(prefix))
    }
}

impl DiskFile for Backend {
    fn len(&self) -> io::Result<u64> {
        Ok(self.with(|file| file.live.len()) as u64)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        let offset = index(offset);
        self.with(|file| {
            let bytes = file.live.get(offset..offset + out.len());
            out.copy_from_slice(bytes.ok_or(io::ErrorKind::UnexpectedEof)?);
            Ok(())
        })
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        let len = index(len);
        let mut state = self.disk.state.lock();
        let all: usize = state.files.values().map(|file| file.live.len()).sum();
        let limit = state.limit;
        let file = state.files.get_mut(&self.name).unwrap();
        if limit.is_some_and(|limit| all - file.live.len() + len > limit) {
            return Err(io::ErrorKind::StorageFull.into());
        }
        file.live.resize(len, 0);
        file.unsynced.push(Change::Len(len));
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        let mut state = self.disk.state.lock();
        while self.is(state.holding) {
            self.disk.held.send_modify(|held| *held += 1);
            self.disk.changed.wait(&mut state);
            self.disk.held.send_modify(|held| *held -= 1);
        }
        if self.is(state.failing) {
            return Err(io::Error::other("the disk failed"));
        }
        state.history.push(format!("{} synced", self.name));
        state.remember();
        let file = state.files.get_mut(&self.name).unwrap();
        for change in std::mem::take(&mut file.unsynced) {
            match change {
                Change::Len(len) => file.durable.resize(len, 0),
                Change::Write(at, bytes) => write_at(&mut file.durable, at, &bytes),
            }
        }
        file.syncs += 1;
        state.remember();
        Ok(())
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        let check = crc32fast::hash(data);
        let asked = format!(
            "{} at {offset}: {} bytes {check:08x}",
            self.name,
            data.len()
        );
        self.disk.state.lock().history.push(asked);
        let offset = index(offset);
        self.with(|file| {
            write_at(&mut file.live, offset, data);
            file.unsynced.push(Change::Write(offset, data.to_vec()));
        });
        Ok(())
    }
}

fn write_at(image: &mut Vec<u8>, at: usize, bytes: &[u8]) {
    if image.len() < at + bytes.len() {
        image.resize(at + bytes.len(), 0);
    }
    image[at..at + bytes.len()].copy_from_slice(bytes);
}

fn index(number: u64) -> usize {
    usize::try_from(number).unwrap()
}
