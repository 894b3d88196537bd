//! The leader's end of a transfer.

use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use openraft::alias::SnapshotOf;
use tessera_tenancy::NodeId;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, sleep};

use super::STALL_MAX;
use crate::log::raft_formats::WireVote;
use crate::log::raft_types::{Types, Vote};
use crate::network::link::{CallError, GroupLink};
use crate::state::{CHUNK_BYTES, SnapshotData};
use crate::transport::TransportError;
use crate::wire::{Refusal, Request, SnapshotEnd, SnapshotPart};

/// How long the receiver of a part may take to store it. After that the part is sent again, because
/// the part or the answer may have been lost.
const PART_TIMEOUT: Duration = Duration::from_secs(2);
/// A part that times out is halved, down to this size, so that a slow network still makes progress.
const PART_BYTES_MIN: usize = 16 * 1024;

/// Why a snapshot was not sent.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SendError {
    #[error(transparent)]
    Call(#[from] CallError),
    #[error("the snapshot cannot be read: {0}")]
    Read(#[from] io::Error),
}

/// A transfer that has the permits of both nodes.
#[derive(Debug)]
pub(crate) struct Sender {
    transfer: Transfer,
    permit: OwnedSemaphorePermit,
}

impl Sender {
    /// Waits for the receiver's permit, and then for that of this node.
    pub(crate) async fn with_permits(
        group: GroupLink,
        to: NodeId,
        vote: Vote,
    ) -> Result<Self, SendError> {
        let permits = Arc::clone(&group.node_link.send_permits);
        let transfer = Transfer {
            number: group.node_link.transfers.fetch_add(1, Ordering::Relaxed),
            group,
            to,
            vote,
            offset: 0,
            part_bytes: CHUNK_BYTES,
            hasher: crc32fast::Hasher::new(),
        };
        transfer.await_receiver().await?;
        let permit = tokio::select! {
            biased;
            permit = permits.acquire_owned() => permit.map_err(io::Error::other)?,
            Err(error) = transfer.keep_receiver() => return Err(error.into()),
        };
        Ok(Self { transfer, permit })
    }

    /// Sends a snapshot. Returns the receiver's vote, which is larger than the sender's if there is a newer leader.
    pub(crate) async fn send(
        self,
        snapshot: SnapshotOf<Types, SnapshotData>,
    ) -> Result<Vote, SendError> {
        let Self {
            mut transfer,
            permit,
        } = self;
        if let Some(later) = transfer.send_rows(snapshot.snapshot).await? {
            return Ok(later);
        }
        drop(permit);
        let end = SnapshotEnd {
            meta: (&snapshot.meta).into(),
            check: transfer.hasher.clone().finalize(),
        };
        Ok(transfer.send_end(end).await?)
    }
}

#[derive(Debug)]
struct Transfer {
    group: GroupLink,
    to: NodeId,
    vote: Vote,
    number: u64,
    /// How many bytes the receiver has.
    offset: u64,
    /// The size of the next part.
    part_bytes: usize,
    hasher: crc32fast::Hasher,
}

impl Transfer {
    /// Asks until the receiver has a permit for this transfer.
    async fn await_receiver(&self) -> Result<(), CallError> {
        let mut heard_at = Instant::now();
        loop {
            match self.call(Bytes::new(), None).await {
                Ok(_vote) => return Ok(()),
                Err(CallError::Refused(Refusal::Unavailable)) => {
                    heard_at = Instant::now();
                    sleep(self.group.node_link.timing.heartbeat).await;
                }
                Err(error) => check_retry(error, heard_at)?,
            }
        }
    }

    /// Goes on asking, so that the receiver keeps its permit for this transfer.
    async fn keep_receiver(&self) -> Result<Infallible, CallError> {
        loop {
            sleep(PART_TIMEOUT).await;
            self.await_receiver().await?;
        }
    }

    /// Returns the receiver's vote if there is a newer leader.
    async fn send_rows(&mut self, rows: SnapshotData) -> Result<Option<Vote>, SendError> {
        let SnapshotData::View(view) = rows else {
            return Err(io::Error::other("a received snapshot cannot be sent").into());
        };
        let workers = self.group.node_link.workers;
        let mut records = view.records();
        loop {
            let read = workers.run(move || (records.next_block(), records)).await;
            let (block, rest) = read.ok_or_else(|| io::Error::other("a panic"))?;
            records = rest;
            let block = Bytes::from(block.map_err(io::Error::other)?);
            if block.is_empty() {
                return Ok(None);
            }
            if let Some(later) = self.send_block(block).await? {
                return Ok(Some(later));
            }
        }
    }

    /// Sends a block in parts. Returns the receiver's vote if there is a newer leader.
    async fn send_block(&mut self, mut rest: Bytes) -> Result<Option<Vote>, CallError> {
        self.part_bytes = (2 * self.part_bytes).min(CHUNK_BYTES);
        let mut heard_at = Instant::now();
        while !rest.is_empty() {
            let part = rest.slice(..rest.len().min(self.part_bytes));
            match self.call(part.clone(), None).await {
                Ok(later) if later > self.vote => return Ok(Some(later)),
                Ok(_vote) => {
                    heard_at = Instant::now();
                    self.hasher.update(&part);
                    self.offset += part.len() as u64;
                    rest = rest.slice(part.len()..);
                }
                Err(error) => {
                    check_retry(error, heard_at)?;
                    self.part_bytes = (self.part_bytes / 2).max(PART_BYTES_MIN);
                }
            }
        }
        Ok(None)
    }

    /// The answer comes only when the snapshot is installed, which takes as long as the receiver's disk needs. This node holds
    /// nothing meanwhile, so it waits without a limit. A receiver that has lost the transfer refuses the repeated request.
    async fn send_end(&self, end: SnapshotEnd) -> Result<Vote, CallError> {
        loop {
            let answered = self.call(Bytes::new(), Some(end.clone())).await;
            if !answered.as_ref().is_err_and(is_timeout) {
                return answered;
            }
        }
    }

    async fn call(&self, bytes: Bytes, last: Option<SnapshotEnd>) -> Result<Vote, CallError> {
        let request = Request::Snapshot(SnapshotPart {
            vote: self.vote,
            transfer: self.number,
            offset: self.offset,
            bytes,
            last,
        });
        let answered = self.group.call(self.to, &request, PART_TIMEOUT).await;
        answered.map(WireVote::into)
    }
}

/// Returns the error, unless the request should be sent again.
fn check_retry(error: CallError, heard_at: Instant) -> Result<(), CallError> {
    if is_timeout(&error) && heard_at.elapsed() < STALL_MAX {
        Ok(())
    } else {
        Err(error)
    }
}

const fn is_timeout(error: &CallError) -> bool {
    matches!(error, CallError::Transport(TransportError::Timeout { .. }))
}
