//! The follower's end of a transfer.

use std::fmt;
use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use openraft::storage::Snapshot;
use tokio::sync::{AcquireError, Mutex, OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use super::STALL_MAX;
use crate::log::raft_types::Vote;
use crate::raft::Raft;
use crate::state::{SnapshotData, SnapshotFile, SnapshotWriter, StateHandle};
use crate::wire::{Refusal, SnapshotEnd, SnapshotPart};

/// The vote of the sender, and its number for the transfer. A later transfer has a larger id.
type TransferId = (Vote, u64);

/// Receives the snapshots for one replica, one at a time.
pub(crate) struct Receiver(Arc<Mutex<Incoming>>);

struct Incoming {
    state: StateHandle,
    /// Shared by all replicas of the node.
    permits: Arc<Semaphore>,
    stage: Stage,
    /// When the sender was last heard.
    heard_at: Instant,
}

/// `Idle` → `Waiting` → `Admitted` → `Installed`, and back to `Idle` if the transfer fails or stalls.
#[derive(Default)]
enum Stage {
    #[default]
    Idle,
    /// The future keeps this replica's position in the queue for a permit.
    Waiting(BoxFuture<'static, Result<OwnedSemaphorePermit, AcquireError>>),
    Admitted(Admitted),
    /// The snapshot was given to Raft, which answered this.
    Installed {
        transfer: TransferId,
        answer: Vote,
    },
    /// The replica has stopped. Its file may belong to a new replica of the shard.
    Stopped,
}

/// The permit belongs to the replica, so a transfer that replaces another one does not wait again.
struct Admitted {
    permit: OwnedSemaphorePermit,
    file: Option<(TransferId, SnapshotWriter)>,
}

impl fmt::Debug for Receiver {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Receiver")
    }
}

impl Receiver {
    pub(crate) fn new(state: StateHandle, permits: Arc<Semaphore>) -> Self {
        Self(Arc::new(Mutex::new(Incoming {
            state,
            permits,
            stage: Stage::Idle,
            heard_at: Instant::now(),
        })))
    }

    /// Handles a part. Returns the vote that this node knows. Continues if the caller drops the
    /// future, so that the file is not overwritten while the snapshot is installed.
    pub(crate) async fn receive(&self, raft: &Raft, part: SnapshotPart) -> Result<Vote, Refusal> {
        let known = raft
            .call(|raft| async move { raft.with_raft_state(|state| *state.vote_ref()).await })
            .await;
        let known = known.map_err(|_ended| Refusal::Unavailable)?;
        if known > part.vote {
            return Ok(known);
        }
        let (mut incoming, raft) = (Arc::clone(&self.0).lock_owned().await, raft.clone());
        let handling = tokio::spawn(async move {
            let answer = incoming.handle(&raft, part).await;
            incoming.heard_at = Instant::now();
            answer
        });
        handling.await.unwrap_or(Err(Refusal::Unavailable))
    }

    /// Frees the permit and the file of a transfer whose sender is not heard any more.
    pub(crate) async fn end_if_stalled(&self) {
        // It is locked while a part is written or the snapshot is installed.
        if let Ok(mut incoming) = self.0.try_lock()
            && matches!(incoming.stage, Stage::Waiting(_) | Stage::Admitted(_))
            && incoming.heard_at.elapsed() >= STALL_MAX
        {
            incoming.abandon(Stage::Idle).await;
        }
    }

    /// Frees the permit and the file, and refuses all later parts.
    pub(crate) async fn stop(&self) {
        self.0.lock().await.abandon(Stage::Stopped).await;
    }
}

impl Incoming {
    async fn handle(&mut self, raft: &Raft, part: SnapshotPart) -> Result<Vote, Refusal> {
        let transfer = (part.vote, part.transfer);
        let begun = match &self.stage {
            Stage::Installed {
                transfer: installed,
                answer,
            } if *installed == transfer => return Ok(*answer),
            Stage::Admitted(admitted) => admitted.file.as_ref().map(|(begun, _)| *begun),
            Stage::Idle | Stage::Waiting(_) | Stage::Installed { .. } | Stage::Stopped => None,
        };
        // A late part of a former transfer must not end the present one.
        if begun != Some(transfer) && (part.offset > 0 || begun > Some(transfer)) {
            return Err(Refusal::Malformed);
        }
        let admitted = self.admit().ok_or(Refusal::Unavailable)?;
        if part.bytes.is_empty() && part.last.is_none() {
            self.stage = Stage::Admitted(admitted);
            return Ok(part.vote);
        }
        let Admitted { permit, file } = admitted;
        let writer = file.and_then(|(begun, writer)| (begun == transfer).then_some(writer));
        let written = write(&self.state, writer, &part).await;
        let writer = self.remove_file_if_failed(written).await?;
        let Some(end) = part.last else {
            let file = Some((transfer, writer));
            self.stage = Stage::Admitted(Admitted { permit, file });
            return Ok(part.vote);
        };
        let finished = finish(&self.state, writer, &end).await;
        let snapshot = Snapshot {
            meta: end.meta.into(),
            snapshot: SnapshotData::File(self.remove_file_if_failed(finished).await?),
        };
        // If Raft stops meanwhile, the installation still needs the file.
        self.stage = Stage::Stopped;
        let vote = part.vote;
        let installed =
            raft.call(|raft| async move { raft.install_full_snapshot(vote, snapshot).await });
        let answer = installed.await.map_err(|_ended| Refusal::Unavailable)?.vote;
        self.stage = Stage::Installed { transfer, answer };
        Ok(answer)
    }

    /// Takes the permit and the file out of the stage. If the replica has no permit yet, it waits in the queue for one.
    fn admit(&mut self) -> Option<Admitted> {
        let mut waiting = match std::mem::take(&mut self.stage) {
            Stage::Admitted(admitted) => return Some(admitted),
            Stage::Waiting(waiting) => waiting,
            Stage::Idle | Stage::Installed { .. } => {
                Arc::clone(&self.permits).acquire_owned().boxed()
            }
            Stage::Stopped => {
                self.stage = Stage::Stopped;
                return None;
            }
        };
        let Some(acquired) = (&mut waiting).now_or_never() else {
            self.stage = Stage::Waiting(waiting);
            return None;
        };
        acquired.ok().map(|permit| Admitted { permit, file: None })
    }

    async fn abandon(&mut self, next: Stage) {
        let former = std::mem::replace(&mut self.stage, next);
        let has_file = matches!(former, Stage::Admitted(Admitted { file: Some(_), .. }));
        drop(former);
        if has_file {
            remove_file(&self.state).await;
        }
    }

    async fn remove_file_if_failed<T>(&mut self, result: Result<T, Refusal>) -> Result<T, Refusal> {
        if result.is_err() {
            remove_file(&self.state).await;
        }
        result
    }
}

/// Writes a part to the file of its transfer, or to a new file.
async fn write(
    state: &StateHandle,
    begun: Option<SnapshotWriter>,
    part: &SnapshotPart,
) -> Result<SnapshotWriter, Refusal> {
    let (stripe, shard) = (state.stripe.clone(), state.group.shard());
    let (offset, bytes) = (part.offset, part.bytes.clone());
    let written = state.stripe.workers().run(move || {
        let mut writer = match begun {
            Some(writer) => writer,
            None => stripe.begin_snapshot_file(shard).ok()?,
        };
        // The file may have this part already, or its beginning. If it is shorter, an earlier part is missing.
        let known = usize::try_from(writer.len().checked_sub(offset)?).ok()?;
        if let Some(new) = bytes.get(known..).filter(|new| !new.is_empty()) {
            writer.append(new).ok()?;
        }
        Some(writer)
    });
    written.await.flatten().ok_or(Refusal::Malformed)
}

/// Makes the file durable, and checks that the replica can install it.
async fn finish(
    state: &StateHandle,
    writer: SnapshotWriter,
    end: &SnapshotEnd,
) -> Result<SnapshotFile, Refusal> {
    let owner = state.clone();
    let finished = state.stripe.workers().run(move || {
        let snapshot_file = owner.stripe.finish_snapshot_file(writer).ok()?;
        let epoch = snapshot_file.epoch(&owner.group.extent()).ok()?;
        Some((snapshot_file, epoch))
    });
    let (snapshot_file, epoch) = finished.await.flatten().ok_or(Refusal::Unavailable)?;
    if snapshot_file.check() != end.check {
        return Err(Refusal::Malformed);
    }
    if epoch < state.group.extent().epoch {
        // The sender has not applied a split that happened before this replica was created. Its
        // snapshot contains rows that belong to the new shard.
        return Err(Refusal::Unavailable);
    }
    Ok(snapshot_file)
}

async fn remove_file(state: &StateHandle) {
    let (stripe, shard) = (state.stripe.clone(), state.group.shard());
    let removed = state
        .stripe
        .workers()
        .run(move || stripe.remove_snapshot_file(shard));
    if let Some(Err(error)) = removed.await {
        tracing::warn!(%shard, %error, "the file of an unfinished snapshot could not be removed");
    }
}
