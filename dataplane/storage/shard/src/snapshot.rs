//! Sends snapshots to replicas that are too far behind for the log, and receives them.
//!
//! The leader reads its rows and sends them in parts of limited size. The receiver writes them to a
//! file.

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use openraft::alias::SnapshotOf;
use openraft::storage::Snapshot;
use tessera_tenancy::NodeId;
use tokio::sync::OwnedMutexGuard;

use crate::link::{CallError, GroupLink};
use crate::raft::Raft;
use crate::raft_types::{Types, Vote};
use crate::state::{CHUNK_BYTES, SnapshotData, SnapshotFile, SnapshotWriter, StateHandle};
use crate::transport::TransportError;
use crate::wire::{Refusal, Request, SnapshotEnd, SnapshotPart};

/// How long sending a snapshot may take. It keeps pages of the state file in use meanwhile. After
/// this time a new snapshot is sent from the start.
pub(crate) const SNAPSHOT_TIME_MAX: Duration = Duration::from_mins(15);
/// How long the receiver of a part may take to store it. After that the part is sent again, because
/// the part or the answer may have been lost.
const PART_TIMEOUT: Duration = Duration::from_secs(2);
/// How often a part is sent before the transfer fails.
const PART_TRIES: usize = 25;
/// How often the last part is sent. Its answer comes only when the snapshot is installed, which may
/// take up to 10 minutes. The repeated short requests notice if a request or an answer was lost.
const LAST_PART_TRIES: usize = 300;

/// Why a snapshot was not sent.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SendError {
    #[error(transparent)]
    Call(#[from] CallError),
    #[error("the snapshot cannot be read: {0}")]
    Read(#[from] io::Error),
}

/// Sends a snapshot. Returns the receiver's vote, which is larger than `vote` if there is a newer
/// leader.
pub(crate) async fn send_snapshot(
    group: &GroupLink,
    to: NodeId,
    vote: Vote,
    snapshot: SnapshotOf<Types, SnapshotData>,
) -> Result<Vote, SendError> {
    let SnapshotData::View(view) = snapshot.snapshot else {
        return Err(io::Error::other("a received snapshot cannot be sent").into());
    };
    let workers = group.node_link.workers;
    let mut sender = Sender {
        group,
        to,
        vote,
        transfer: group.node_link.transfers.fetch_add(1, Ordering::Relaxed),
        offset: 0,
        hasher: crc32fast::Hasher::new(),
    };
    let mut records = view.records().map_err(io::Error::other)?;
    loop {
        let read = workers.run(move || (records.next_block(), records)).await;
        let (block, rest) = read.ok_or_else(|| io::Error::other("a panic"))?;
        records = rest;
        let block = Bytes::from(block.map_err(io::Error::other)?);
        if block.is_empty() {
            break;
        }
        if let Some(later) = sender.send_block(&block).await? {
            return Ok(later);
        }
    }
    let end = SnapshotEnd {
        meta: snapshot.meta,
        check: sender.hasher.clone().finalize(),
    };
    sender.send(Bytes::new(), Some(end)).await
}

struct Sender<'a> {
    group: &'a GroupLink,
    to: NodeId,
    vote: Vote,
    transfer: u64,
    offset: u64,
    hasher: crc32fast::Hasher,
}

impl Sender<'_> {
    /// Sends a block in parts. Returns the receiver's vote if there is a newer leader.
    async fn send_block(&mut self, block: &Bytes) -> Result<Option<Vote>, SendError> {
        for at in (0..block.len()).step_by(CHUNK_BYTES) {
            let part = block.slice(at..block.len().min(at + CHUNK_BYTES));
            let answered = self.send(part.clone(), None).await?;
            if answered > self.vote {
                return Ok(Some(answered));
            }
            self.hasher.update(&part);
            self.offset += u64::try_from(part.len()).map_err(io::Error::other)?;
        }
        Ok(None)
    }

    async fn send(&self, bytes: Bytes, last: Option<SnapshotEnd>) -> Result<Vote, SendError> {
        let tries_max = if last.is_some() {
            LAST_PART_TRIES
        } else {
            PART_TRIES
        };
        let request = Request::Snapshot(SnapshotPart {
            vote: self.vote,
            transfer: self.transfer,
            offset: self.offset,
            bytes,
            last,
        });
        let mut tries = 0;
        loop {
            let called = self.group.call(self.to, &request, PART_TIMEOUT).await;
            tries += 1;
            match called {
                Ok(vote) => return Ok(vote),
                Err(CallError::Transport(TransportError::Timeout { .. })) if tries < tries_max => {}
                Err(error) => return Err(error.into()),
            }
        }
    }
}

/// The snapshot that a replica is receiving.
#[derive(Debug, Default)]
pub(crate) struct Receiver(Arc<tokio::sync::Mutex<Receiving>>);

#[derive(Debug, Default)]
enum Receiving {
    #[default]
    Nothing,
    Parts {
        transfer: (Vote, u64),
        writer: SnapshotWriter,
    },
    /// The snapshot was received and given to Raft, which answered this.
    Installed { transfer: (Vote, u64), answer: Vote },
}

impl Receiver {
    /// Handles a part. Returns the vote that this node knows. Continues if the caller drops the
    /// future, so that the file is not overwritten while the snapshot is installed.
    pub(crate) async fn receive(
        &self,
        raft: &Raft,
        state: &StateHandle,
        part: SnapshotPart,
    ) -> Result<Vote, Refusal> {
        let known = raft
            .call(|raft| async move { raft.with_raft_state(|state| *state.vote_ref()).await })
            .await;
        let known = known.map_err(|_ended| Refusal::Unavailable)?;
        if known > part.vote {
            return Ok(known);
        }
        let receiving = Arc::clone(&self.0).lock_owned().await;
        let (raft, state) = (raft.clone(), state.clone());
        let taking = tokio::spawn(take_in(receiving, raft, state, part));
        taking.await.unwrap_or(Err(Refusal::Unavailable))
    }
}

async fn take_in(
    mut receiving: OwnedMutexGuard<Receiving>,
    raft: Raft,
    state: StateHandle,
    part: SnapshotPart,
) -> Result<Vote, Refusal> {
    let transfer = (part.vote, part.transfer);
    if let Receiving::Installed {
        transfer: installed,
        answer,
    } = &*receiving
        && *installed == transfer
    {
        return Ok(*answer);
    }
    let writer = receiving.writer(transfer, &part, &state).await?;
    let Some(end) = part.last else {
        *receiving = Receiving::Parts { transfer, writer };
        return Ok(part.vote);
    };
    let (snapshot_file, epoch) = finish(&state, writer).await?;
    if snapshot_file.check() != end.check {
        return Err(Refusal::Malformed);
    }
    if epoch < state.group.extent().epoch {
        // The sender has not applied a split that happened before this replica was created. Its
        // snapshot contains rows that belong to the new shard.
        return Err(Refusal::Unavailable);
    }
    let snapshot = Snapshot {
        meta: end.meta,
        snapshot: SnapshotData::File(snapshot_file),
    };
    let installed = raft
        .call(|raft| async move { raft.install_full_snapshot(part.vote, snapshot).await })
        .await;
    let answer = installed.map_err(|_ended| Refusal::Unavailable)?.vote;
    *receiving = Receiving::Installed { transfer, answer };
    Ok(answer)
}

impl Receiving {
    /// Writes the part to the file of the transfer.
    async fn writer(
        &mut self,
        transfer: (Vote, u64),
        part: &SnapshotPart,
        state: &StateHandle,
    ) -> Result<SnapshotWriter, Refusal> {
        let begun = match std::mem::take(self) {
            Self::Parts {
                transfer: begun,
                writer,
            } if begun == transfer => Some(writer),
            Self::Nothing | Self::Parts { .. } | Self::Installed { .. } => None,
        };
        let (stripe, shard) = (state.stripe.clone(), state.group.shard());
        let (offset, bytes) = (part.offset, part.bytes.clone());
        let workers = stripe.workers();
        let written = workers.run(move || {
            let mut writer = match begun {
                Some(writer) => writer,
                None => stripe.begin_snapshot_file(shard).ok()?,
            };
            let end = offset.checked_add(u64::try_from(bytes.len()).ok()?)?;
            if writer.len() == offset {
                writer.append(&bytes).ok()?;
            }
            // Accept a part that was already written. If an earlier part is missing, the file is
            // too short.
            (writer.len() >= end).then_some(writer)
        });
        written.await.flatten().ok_or(Refusal::Malformed)
    }
}

/// Makes the file durable. Also returns the epoch of the range in the snapshot.
async fn finish(
    state: &StateHandle,
    writer: SnapshotWriter,
) -> Result<(SnapshotFile, u64), Refusal> {
    let owner = state.clone();
    let finished = state.stripe.workers().run(move || {
        let snapshot_file = owner.stripe.finish_snapshot_file(writer).ok()?;
        let epoch = snapshot_file.epoch(&owner.group.extent()).ok()?;
        Some((snapshot_file, epoch))
    });
    finished.await.flatten().ok_or(Refusal::Unavailable)
}
