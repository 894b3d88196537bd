//! Submits stamped commands and fences to one store.

use std::collections::VecDeque;
use std::fmt;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};

use bytes::Bytes;
use futures_util::future::{BoxFuture, try_join_all};
use parking_lot::Mutex;
use tessera_shard::{DiskUse, Proposal, ProposeError, StateMachine, Store, StoreKind, Submission};
use tessera_tenancy::TenantId;

use super::apply::{Fence, SessionStamp, is_fenced};
use crate::erase::tenant_span;

/// Fences that a node without a replica remembers. If it has forgotten one, it stores it again.
const REMEMBERED_MAX: usize = 256;

/// The stamped commands and the fences of one store. Cheap to clone.
#[derive(Clone)]
pub struct Fences(Arc<Inner>);

struct Inner {
    store: Box<dyn AnyStore>,
    kind: StoreKind,
    stamp_of: OnceLock<Box<dyn Fn(TenantId) -> SessionStamp + Send + Sync>>,
    /// The last fences that this node has stored where it cannot look for them in a replica.
    remembered: Mutex<VecDeque<Fence>>,
}

impl Fences {
    /// For a store whose state machine calls [`admit`](super::admit), and never answers with no bytes itself.
    pub fn new<M: StateMachine>(store: Store<M>) -> Self {
        Self(Arc::new(Inner {
            kind: store.kind(),
            store: Box::new(store),
            stamp_of: OnceLock::new(),
            remembered: Mutex::default(),
        }))
    }

    /// Says where this node's stamps are found. Until then commands have none, as on a node that is alone. The first
    /// call counts.
    pub fn stamp_with(&self, stamp_of: impl Fn(TenantId) -> SessionStamp + Send + Sync + 'static) {
        self.0.stamp_of.get_or_init(|| Box::new(stamp_of));
    }

    /// Submits a command that must not take effect once this node's present session is fenced. It keeps its order with
    /// all other commands of the tenant.
    pub fn submit(&self, tenant: TenantId, mut submission: Submission) -> StampedProposal {
        if let Some(stamp_of) = self.0.stamp_of.get() {
            submission.command = stamp_of(tenant.whole()).on(&submission.command);
        }
        StampedProposal(self.0.store.submit(tenant, submission))
    }

    /// See [`Store::flush`]. It covers all partitions.
    pub async fn flush(&self, tenant: TenantId) -> Result<(), ProposeError> {
        if !self.has_partitions(tenant) {
            return self.0.store.flush(tenant).await;
        }
        let flushing = tenant.partitions().map(|id| self.0.store.flush(id));
        try_join_all(flushing).await.map(drop)
    }

    /// Whether all shards with rows of the tenant refuse this stamp, as far as this node knows.
    pub fn is_fenced(&self, tenant: TenantId, stamp: SessionStamp) -> bool {
        let has_partitions = self.has_partitions(tenant);
        // A fence that is remembered for other tenants says nothing about the shards of the partitions.
        let is_meant = |fence: &Fence| !has_partitions || fence.start == tenant.as_bytes()[..];
        let refuses = |fence: &Fence| is_meant(fence) && fence.refuses(tenant, stamp);
        (!has_partitions && self.0.store.is_fenced(tenant, stamp))
            || self.0.remembered.lock().iter().any(refuses)
    }

    /// Stores a fence in all shards with rows of the tenant.
    pub async fn fence(&self, tenant: TenantId, fence: &Fence) -> Result<(), ProposeError> {
        // Sessions cannot end without it, and ending them frees space.
        let submit = |id| {
            self.0
                .store
                .submit(id, Submission::new(fence.encode(), DiskUse::Frees))
        };
        let fenced_keys = if self.has_partitions(tenant) {
            try_join_all(tenant.partitions().map(submit)).await?;
            let (from, until) = (tenant.as_bytes().to_vec(), tenant_span(tenant, 0).1);
            Some((from.into(), Some(until.into())))
        } else {
            submit(tenant).await?;
            // Ranges only shrink, and both parts of a split keep the fence. So all keys that the range has now are fenced.
            self.0.store.remote_keys_around(tenant)
        };
        if let Some(keys) = fenced_keys {
            let mut remembered = self.0.remembered.lock();
            remembered.truncate(REMEMBERED_MAX - 1);
            remembered.push_front(fence.within(keys));
        }
        Ok(())
    }

    fn has_partitions(&self, tenant: TenantId) -> bool {
        tenant.is_spread() && self.0.kind.has_partitions()
    }
}

impl fmt::Debug for Fences {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Fences").finish_non_exhaustive()
    }
}

/// A [`Proposal`] that fails with [`ProposeError::SessionEnded`] if a fence refuses its command.
#[derive(Debug)]
pub struct StampedProposal(Proposal);

impl From<Proposal> for StampedProposal {
    fn from(proposal: Proposal) -> Self {
        Self(proposal)
    }
}

impl Future for StampedProposal {
    type Output = Result<Bytes, ProposeError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let answer = Pin::new(&mut self.0).poll(cx);
        answer.map(|answer| match answer {
            Ok(answer) if answer.is_empty() => Err(ProposeError::SessionEnded),
            Ok(_) | Err(_) => answer,
        })
    }
}

/// A store, whatever its state machine is.
trait AnyStore: Send + Sync {
    fn submit(&self, tenant: TenantId, submission: Submission) -> Proposal;

    fn flush(&self, tenant: TenantId) -> BoxFuture<'_, Result<(), ProposeError>>;

    fn is_fenced(&self, tenant: TenantId, stamp: SessionStamp) -> bool;

    /// See [`Store::keys_around`]. `None` also if this node is alone.
    fn remote_keys_around(&self, tenant: TenantId) -> Option<(Bytes, Option<Bytes>)>;
}

impl<M: StateMachine> AnyStore for Store<M> {
    fn submit(&self, tenant: TenantId, submission: Submission) -> Proposal {
        Self::submit(self, tenant, Vec::new(), submission)
    }

    fn flush(&self, tenant: TenantId) -> BoxFuture<'_, Result<(), ProposeError>> {
        Box::pin(Self::flush(self, tenant))
    }

    fn is_fenced(&self, tenant: TenantId, stamp: SessionStamp) -> bool {
        let shard = self.find_shard(tenant, &[]);
        shard.is_some_and(|shard| shard.read(|rows| is_fenced(rows, tenant, stamp)) == Ok(true))
    }

    fn remote_keys_around(&self, tenant: TenantId) -> Option<(Bytes, Option<Bytes>)> {
        self.keys_around(tenant).filter(|_| self.is_remote())
    }
}
