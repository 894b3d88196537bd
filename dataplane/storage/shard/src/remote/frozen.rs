//! Rows of one moment that another node keeps for this one.

use std::time::Duration;

use tessera_tenancy::{NodeId, TenantId};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::RemoteStore;
use crate::error::ReadError;
use crate::machine::extract::{Extract, Freshness, Query};
use crate::network::remote_range::StoreLink;
use crate::range::ShardId;
use crate::state::frozen_views::KEPT_FOR;
use crate::wire::{FrozenView, RemoteRequest};

/// How long a call may take.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(3);

/// A view on another node. That node keeps it for as long as this exists.
#[derive(Debug)]
pub(crate) struct RemoteView {
    reader: ViewReader,
    _renewing: JoinSet<()>,
}

#[derive(Debug, Clone)]
struct ViewReader {
    link: StoreLink,
    tenant: TenantId,
    view: FrozenView,
}

impl RemoteStore {
    pub(crate) async fn freeze(&self, tenant: TenantId) -> Result<RemoteView, ReadError> {
        let request = |_| RemoteRequest::Freeze {
            tenant: *tenant.as_bytes(),
        };
        let (view, _) = self
            .call_range(tenant, Freshness::Committed, request, |_| 0)
            .await?;
        let reader = ViewReader {
            link: self.link.clone(),
            tenant,
            view,
        };
        let mut renewing = JoinSet::new();
        renewing.spawn(reader.clone().renew());
        Ok(RemoteView {
            reader,
            _renewing: renewing,
        })
    }
}

impl RemoteView {
    pub(crate) async fn extract(&self, query: Query) -> Result<Extract, ReadError> {
        self.reader.extract(query).await
    }
}

impl ViewReader {
    async fn extract(&self, query: Query) -> Result<Extract, ReadError> {
        let (tenant, view) = (*self.tenant.as_bytes(), self.view);
        let request = RemoteRequest::ReadFrozen {
            tenant,
            view,
            query,
        };
        let called = self.link.call(
            NodeId(view.node),
            ShardId::from_u64(0),
            request,
            ANSWER_WAIT_MAX,
        );
        called
            .await
            .map_err(|_failed| ReadError::NotLeader { leader: None })
    }

    async fn renew(self) {
        loop {
            sleep(KEPT_FOR / 4).await;
            drop(self.extract(Query::Keys(Vec::new())).await);
        }
    }
}
