//! The parts of an open engine: its log, its fence and its stores.

use std::io;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_tenancy::NodeId;

use crate::disk::folder::{ARCHIVE_FILE, Folder, JOURNAL_FILE, stripe_path};
use crate::disk::measure::{MeasuredFile, measure_room};
use crate::disk::space::{DiskState, KeptFree, MEASURE_INTERVAL, MEASURE_PAUSE, SharedDiskGauge};
use crate::error::OpenError;
use crate::log::{read_owner, write_owner};
use crate::network::slowness::Slowness;
use crate::range::slots::{SLOTS, Slot};
use crate::range::{StoreKind, initial_ranges};
use crate::replica::{Replica, ReplicaSetup};
use crate::running::open_store::OpenStore;
use crate::running::serve::serve;
use crate::runtime::walks::Walks;
use crate::wire::{Refusal, RemoteRequest, Request, WeightReport, answer};

/// An open engine. Closed when it is dropped, or by [`Engine::shutdown`](crate::Engine::shutdown).
pub(crate) struct OpenEngine {
    pub(crate) setup: ReplicaSetup,
    /// `None` on a simulated disk.
    pub(crate) folder: Option<Folder>,
    pub(crate) walks: Walks,
    pub(crate) slowness: Arc<Slowness>,
    /// A task measures how full the disk is.
    pub(crate) is_measured: AtomicBool,
    pub(crate) kept: KeptFree,
    /// Locked while a store is opened, so that it is not opened twice.
    pub(crate) opening: tokio::sync::Mutex<()>,
    pub(crate) stores: Mutex<Stores>,
}

#[derive(Default)]
pub(crate) struct Stores {
    pub(crate) open: Vec<Arc<OpenStore>>,
    /// The node hands over what it leads. Also set when it is shut down.
    pub(crate) is_stopping: bool,
    pub(crate) is_shut_down: bool,
}

/// Measures how full the disk is until the engine is closed.
pub(crate) async fn keep_measuring(engine: Weak<OpenEngine>, gauge: SharedDiskGauge) {
    loop {
        tokio::time::sleep(MEASURE_PAUSE).await;
        tokio::select! {
            biased;
            () = gauge.measure_due() => {}
            () = tokio::time::sleep(MEASURE_INTERVAL) => {}
        }
        match engine.upgrade() {
            Some(engine) if !engine.stores.lock().is_shut_down => engine.measure().await,
            Some(_) | None => return,
        }
    }
}

impl OpenEngine {
    /// Records this node and this run of its process as the owner of the folder.
    pub(crate) fn claim(&self) -> Result<(), OpenError> {
        let ReplicaSetup {
            options,
            storage,
            log,
            ..
        } = &self.setup;
        let synced = storage.sync_names(&options.folder);
        synced.map_err(|source| OpenError::io(&options.folder, source))?;
        let database = log.database().get_open()?;
        let claimed = options.damage.guard(|| read_owner(&database))?;
        if let Some((node, cluster, last)) = claimed {
            if (node, cluster) != (options.node, options.cluster) {
                return Err(OpenError::Foreign { node, cluster });
            }
            if options.incarnation <= last {
                return Err(OpenError::StaleIncarnation {
                    given: options.incarnation,
                    last,
                });
            }
        }
        // The log's writer has no work yet, so this does not wait for it.
        write_owner(
            &database,
            options.node,
            options.cluster,
            options.incarnation,
        )?;
        Ok(())
    }

    pub(crate) fn check_open(&self, kind: StoreKind) -> Result<(), OpenError> {
        let stores = self.stores.lock();
        if stores.is_shut_down {
            return Err(OpenError::Closed);
        }
        if stores.open.iter().any(|store| store.kind() == kind) {
            return Err(OpenError::AlreadyOpen { kind });
        }
        Ok(())
    }

    /// Records the first ranges of a store. There must be none yet.
    pub(crate) async fn make_ranges(
        &self,
        kind: StoreKind,
        count: usize,
        members: &[NodeId],
    ) -> Result<(), OpenError> {
        let ReplicaSetup {
            options,
            storage,
            log,
            ..
        } = &self.setup;
        let path = stripe_path(&options.folder, kind, 0);
        let exists = storage.exists(&path);
        if exists.map_err(|source| OpenError::io(&path, source))? {
            return Err(OpenError::LogLost { kind, path });
        }
        let records = initial_ranges(kind, count, options.stripes, members);
        let records = records.ok_or(OpenError::RangeCount { given: count })?;
        let written = log.write_ranges(kind, &records).await;
        written.map_err(|_failed| OpenError::Fenced)
    }

    /// Measures how full the disk is.
    pub(crate) async fn measure(&self) {
        let ReplicaSetup {
            options,
            storage,
            gauge,
            ..
        } = &self.setup;
        let taken = gauge.taken();
        let (mut files, mut log_bytes, mut pending) = (Vec::new(), 0, 0);
        for store in &self.stores.lock().open {
            files.extend(store.files());
            for replica in store.replicas().all() {
                log_bytes += replica.state.log.bytes();
                pending += replica.proposer.pending_bytes();
            }
        }
        for (name, row_bytes) in [(ARCHIVE_FILE, Some(log_bytes)), (JOURNAL_FILE, None)] {
            let path = options.folder.join(name);
            files.push(MeasuredFile { path, row_bytes });
        }
        let (storage, folder, capacity) =
            (storage.clone(), options.folder.clone(), options.capacity);
        let kept = self.kept.free;
        let look = move || {
            let reserve = storage.reserve();
            let kept = kept + reserve.held_and_missing().1;
            let room = measure_room(&storage, &folder, capacity, &files, kept)?;
            // The measurement counts even if no space can be reserved, or a full disk would stay full.
            if let Some(Err(error)) = room.as_ref().map(|room| reserve.take(room.free)) {
                tracing::warn!(%error, "disk space could not be reserved");
            }
            io::Result::Ok(room)
        };
        match self.setup.workers().run(look).await {
            Some(Ok(Some(room))) => {
                gauge.set(&room, taken, u64::try_from(pending).unwrap_or(u64::MAX));
            }
            Some(Ok(None)) => {}
            Some(Err(error)) => tracing::warn!(%error, "the free disk space could not be measured"),
            None => tracing::warn!("measuring the free disk space panicked"),
        }
    }

    /// Opening the engine failed: closes the file at once. The writer ends by itself.
    pub(crate) fn abandon_log(&self) {
        self.setup.log.begin_close();
        self.setup.log.database().close();
    }

    /// The replicas of all open stores.
    pub(crate) fn replicas(&self) -> Vec<Arc<Replica>> {
        let stores = self.stores.lock();
        let replicas = stores.open.iter().flat_map(|store| store.replicas().all());
        replicas.collect()
    }

    /// The largest group time of all replicas.
    pub(crate) fn time_ms(&self) -> u64 {
        let replicas = self.replicas();
        let times = replicas.iter().map(|replica| replica.state.group.time_ms());
        times.max().unwrap_or(0)
    }

    /// `None` while the bytes of a range are unknown. They are counted for the whole range, so each of its slots gets an equal part.
    fn weigh(&self) -> Option<WeightReport> {
        let (mut work, mut bytes) = (vec![0; SLOTS], vec![0; SLOTS]);
        for replica in self.replicas() {
            for (slot, sum) in Slot::all().zip(&mut work) {
                *sum += replica.state.group.work.of(slot);
            }
            let status = replica.status();
            let (all, slots) = (status.live_bytes?, Vec::from_iter(status.slots().iter()));
            for slot in &slots {
                bytes[usize::from(slot.0)] += all / slots.len() as u64;
            }
        }
        Some(WeightReport {
            incarnation: self.setup.options.incarnation.0,
            has_room: *self.setup.gauge.subscribe().borrow() == DiskState::Normal,
            work,
            bytes,
        })
    }

    fn store(&self, kind: StoreKind) -> Option<Arc<OpenStore>> {
        let stores = self.stores.lock();
        stores
            .open
            .iter()
            .find(|store| store.kind() == kind)
            .cloned()
    }

    pub(crate) async fn serve(&self, request: &Bytes) -> Result<Bytes, Refusal> {
        let (envelope, request) = Request::decode(request)?;
        if envelope.cluster != self.setup.options.cluster {
            return Err(Refusal::OtherCluster);
        }
        if self.setup.fence.is_tripped() {
            return Err(Refusal::Unavailable);
        }
        if matches!(request, Request::CreateReplica(..)) && self.stores.lock().is_stopping {
            return Err(Refusal::Unavailable);
        }
        if matches!(request, Request::Remote(RemoteRequest::Weights)) {
            return Ok(answer(&self.weigh().ok_or(Refusal::Unavailable)?));
        }
        if matches!(request, Request::Remote(RemoteRequest::Ping)) {
            return Ok(answer(&self.slowness.is_quick()));
        }
        let store = self.store(envelope.kind).ok_or(Refusal::Unavailable)?;
        serve(store, &self.walks, envelope.shard, request).await
    }
}

impl Drop for OpenEngine {
    /// Without a shutdown the threads end by themselves, and the next start replays the log.
    fn drop(&mut self) {
        self.setup.log.begin_close();
    }
}
