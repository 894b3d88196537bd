//! Handles the requests of gateways.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tessera_tenancy::{NodeId, TenantId};
use tokio::time::{Instant, timeout, timeout_at};

use crate::commands::batch::EncodedBatch;
use crate::commands::submission::DiskUse;
use crate::error::{ReadError, RowError};
use crate::frozen::{Frozen, Source};
use crate::machine::Rows;
use crate::machine::extract::{Extract, Query};
use crate::machine::interests::SubjectFilter;
use crate::range::ShardId;
use crate::replica::Replica;
use crate::running::open_store::OpenStore;
use crate::runtime::walks::{StepBudget, Walks};
use crate::state::View;
use crate::wire::{
    BatchTiming, Extracted, FrozenView, NoticesAfter, Proposed, Refusal, RemoteRequest,
    WatchOptions, Watched, answer,
};

/// How long a query waits for this replica to apply its log.
const APPLY_WAIT_MAX: Duration = Duration::from_millis(500);
/// How long a watch waits for notices.
const WATCH_WAIT_MAX: Duration = Duration::from_secs(1);

pub(super) async fn serve(
    store: &OpenStore,
    walks: &Walks,
    shard: ShardId,
    request: RemoteRequest,
) -> Result<Bytes, Refusal> {
    let replica = store.replicas().get(shard).ok_or(Refusal::UnknownShard);
    Ok(match request {
        RemoteRequest::Ranges => answer(&store.report()),
        RemoteRequest::Propose(batches) => {
            answer(&propose(store, &*replica?, batches, BatchTiming::AtOnce).await)
        }
        RemoteRequest::ProposePaced(batches) => {
            answer(&propose(store, &*replica?, batches, BatchTiming::Paced).await)
        }
        RemoteRequest::Query {
            tenant,
            at_least,
            query,
        } => {
            let (replica, tenant) = (replica?, TenantId::from_bytes(tenant));
            until_applied(&replica, at_least).await?;
            let step = move |_: &mut StepBudget| {
                let extracted = extract(&replica, tenant, &query);
                ControlFlow::Break(extracted.map(|extracted| answer(&extracted)))
            };
            let answered = walks.run(tenant, step).await.and_then(Result::ok);
            answered.ok_or(Refusal::Unavailable)?
        }
        RemoteRequest::Watch {
            node,
            after,
            options,
        } => answer(&watch(&*replica?, NodeId(node), after, &options).await),
        RemoteRequest::HasNotices {
            node,
            after,
            at_least,
        } => answer(&has_notices(&*replica?, NodeId(node), after, at_least).await?),
        RemoteRequest::Freeze { tenant } => {
            answer(&freeze(store, &*replica?, TenantId::from_bytes(tenant)).await?)
        }
        RemoteRequest::ReadFrozen {
            tenant,
            view,
            query,
        } => {
            let frozen = find_frozen(store, walks, TenantId::from_bytes(tenant), view);
            let extracted = frozen.ok_or(Refusal::Unavailable)?.extract(query).await;
            answer(&extracted.map_err(|_failed| Refusal::Unavailable)?)
        }
        // The engine answers these, because they are about no single store.
        RemoteRequest::Weights | RemoteRequest::Ping => return Err(Refusal::Malformed),
    })
}

async fn propose(
    store: &OpenStore,
    replica: &Replica,
    batches: Vec<Bytes>,
    timing: BatchTiming,
) -> Proposed {
    // A batch cannot be refused, because its number must be used. But the disk is measured sooner when much is stored.
    let bytes = batches.iter().map(Bytes::len).sum();
    store.gauge().take(DiskUse::Stores, bytes);
    let batches = batches.into_iter().map(EncodedBatch::from_stored);
    Proposed {
        outcomes: replica.forward(batches.collect(), timing).await,
        index: replica.state.group.applied_index(),
        disk: store.gauge().room(),
    }
}

/// Waits for a log index, or for everything that is committed.
async fn until_applied(replica: &Replica, index: Option<u64>) -> Result<(), Refusal> {
    let is_applied = match index {
        None => replica.confirm().await.is_ok(),
        Some(index) => {
            // A replica that has applied nothing may lack rows from before a split.
            let visible = replica.state.group.notices.until_visible(index.max(1));
            timeout(APPLY_WAIT_MAX, visible).await.is_ok()
        }
    };
    is_applied.then_some(()).ok_or(Refusal::Unavailable)
}

fn extract(replica: &Replica, tenant: TenantId, query: &Query) -> Result<Extracted, ReadError> {
    let group = &replica.state.group;
    let read = |rows: &dyn Rows| query.read(rows, |query| group.machine.query(rows, tenant, query));
    let extract = replica.read(|rows| {
        if !rows.covers(tenant.as_bytes()) {
            let shard = group.shard();
            return Err(RowError::OutsideRange { shard });
        }
        Extract::record(rows, tenant, read)
    })?;
    let index = group.applied_index();
    Ok(Extracted { extract, index })
}

/// Waits for the node's next notices. It also responds when the notices after the node's `position` are not all kept any more,
/// because [`has_notices`] cannot confirm anything until the node has a newer position.
async fn watch(
    replica: &Replica,
    node: NodeId,
    position: Option<u64>,
    options: &WatchOptions,
) -> Watched {
    let (kept, deadline) = (
        &replica.state.group.notices,
        Instant::now() + WATCH_WAIT_MAX,
    );
    let mut after = position;
    loop {
        let page = kept.page(node, &options.interests, after);
        let index = page.index;
        let (Some(notices), Some(position)) = (page.notices, position) else {
            return lost(replica, index);
        };
        let waits = options.waits && notices.is_empty() && kept.are_kept_after(position);
        let changed = kept.until_changed(index, position);
        if !waits || timeout_at(deadline, changed).await.is_err() {
            return Watched::Notices { index, notices };
        }
        after = Some(index);
    }
}

fn lost(replica: &Replica, index: u64) -> Watched {
    // In this order, so that the summary is not from after a split that the keys do not show.
    let summary = replica.state.group.machine.summary();
    let keys = replica.state.group.extent().range;
    Watched::Lost {
        index,
        start: Bytes::copy_from_slice(keys.start()),
        end: keys.end().map(Bytes::copy_from_slice),
        summary,
    }
}

async fn has_notices(
    replica: &Replica,
    node: NodeId,
    after: u64,
    at_least: Option<u64>,
) -> Result<NoticesAfter, Refusal> {
    until_applied(replica, at_least).await?;
    let (kept, no_interests) = (&replica.state.group.notices, SubjectFilter::default());
    let page = kept.page(node, &no_interests, Some(after));
    Ok(match page.notices {
        Some(notices) if notices.is_empty() => NoticesAfter::NoneUpTo(page.index),
        Some(_) => NoticesAfter::SomeUpTo(page.index),
        None => NoticesAfter::Lost,
    })
}

async fn freeze(
    store: &OpenStore,
    replica: &Replica,
    tenant: TenantId,
) -> Result<FrozenView, Refusal> {
    until_applied(replica, None).await?;
    let view = replica.state.view(View::new).ok();
    let view = view.filter(|view| view.covers(tenant.as_bytes()));
    let number = view.and_then(|view| store.frozen.keep(tenant, Arc::new(view)));
    Ok(FrozenView {
        node: store.options().node.0,
        incarnation: store.options().incarnation.0,
        number: number.ok_or(Refusal::Unavailable)?,
    })
}

fn find_frozen(
    store: &OpenStore,
    walks: &Walks,
    tenant: TenantId,
    view: FrozenView,
) -> Option<Frozen> {
    let is_own = view.incarnation == store.options().incarnation.0;
    let view = store.frozen.get(tenant, view.number).filter(|_| is_own)?;
    let source = Source::Replica(view, walks.clone());
    Some(Frozen { tenant, source })
}
