//! Reads the sessions of a tenant for a backup, and loads them from one.

use std::time::Duration;

use futures_util::future::try_join_all;
use tessera_shard::{Freshness, Frozen, ProposeError, ReadError};
use tessera_store_base::{Pages, ToBackup, frozen_figures, tenant_span};
use tessera_tenancy::TenantId;
use tokio::time::timeout;

use super::Inbox;
use crate::backup::{to_backup, to_conversion, without_received};
use crate::command::{Command, PartitionCommand};
use crate::error::SessionError;
use crate::reply::Reply;
use crate::routes_walk::{RoutesCursor, RoutesStep, SessionRoutes};
use crate::session::TenantFigures;

/// For how long transfers pause at most while the partitions of a tenant are frozen.
const TRANSFER_PAUSE_MS: u32 = 10_000;

/// The sessions of tenants on their way into a backup, or out of one. See [`Inbox::backups`].
#[derive(Debug, Clone, Copy)]
pub struct Backups<'a> {
    pub(super) inbox: &'a Inbox,
}

impl Backups<'_> {
    /// The sessions of each partition of a tenant at one moment after the call, and the sum of their figures. They include
    /// everything that was committed before the call.
    pub async fn export(
        self,
        tenant: TenantId,
    ) -> Result<(Vec<Pages>, TenantFigures), SessionError> {
        self.export_with(tenant, to_backup).await
    }

    /// The same with the event log, for an ordinary tenant that becomes spread.
    pub async fn export_for_conversion(
        self,
        tenant: TenantId,
    ) -> Result<(Vec<Pages>, TenantFigures), SessionError> {
        self.export_with(tenant, to_conversion).await
    }

    async fn export_with(
        self,
        tenant: TenantId,
        map_row: ToBackup,
    ) -> Result<(Vec<Pages>, TenantFigures), SessionError> {
        let frozen = match tenant.is_spread() {
            true => self.freeze_partitions(tenant).await?,
            false => vec![self.inbox.inner.store.freeze(tenant).await?],
        };
        let figures = frozen_figures(&frozen).await?;
        let pages = frozen.into_iter().map(|frozen| {
            let span = tenant_span(frozen.tenant(), 0);
            Pages::new(frozen, span, map_row)
        });
        Ok((pages.collect(), figures))
    }

    /// Each partition has its own moment. So transfers pause, or a message could leave one that is not frozen yet for one
    /// that is.
    async fn freeze_partitions(self, tenant: TenantId) -> Result<Vec<Frozen>, SessionError> {
        let pause = |for_ms| {
            let command = Command::Partition(PartitionCommand::PauseTransfers { for_ms });
            try_join_all(Vec::from_iter(
                tenant
                    .partitions()
                    .map(|id| self.inbox.submit(id, &command)),
            ))
        };
        let freezing = async {
            pause(TRANSFER_PAUSE_MS).await?;
            Ok(try_join_all(
                tenant
                    .partitions()
                    .map(|id| self.inbox.inner.store.freeze(id)),
            )
            .await?)
        };
        let frozen = timeout(
            Duration::from_millis((TRANSFER_PAUSE_MS / 2).into()),
            freezing,
        )
        .await;
        // If this fails, the pause ends by itself.
        drop(pause(0));
        frozen.unwrap_or(Err(ProposeError::Unavailable.into()))
    }

    /// Stores the next page of a tenant or a partition that has passed [`SessionsCheck`](crate::SessionsCheck). It may be repeated.
    /// [Erase](crate::Inbox::erase) the tenant before the first page. Other commands of the tenant are refused until
    /// [`finish_load`](Self::finish_load).
    pub async fn load(self, tenant: TenantId, page: &[u8]) -> Result<(), SessionError> {
        let kept = without_received(page);
        // The shard refuses a page that cannot be read.
        self.load_current(tenant, kept.as_deref().unwrap_or(page))
            .await
    }

    /// The same for a page of sessions that no client has used since. Their unfinished QoS 2 publishes go on.
    pub async fn load_current(self, tenant: TenantId, page: &[u8]) -> Result<(), SessionError> {
        done(&self.inbox.propose(tenant, Command::Load { page }).await?)
    }

    /// All pages are stored. Sessions that were online in the backup go offline, as after a crash.
    pub async fn finish_load(self, tenant: TenantId) -> Result<(), SessionError> {
        let replies = tenant
            .with_partitions()
            .map(|id| self.inbox.propose(id, Command::FinishLoad));
        try_join_all(replies).await?.iter().try_for_each(done)
    }

    /// The next subscriptions of a tenant that need a route, and where the walk continues. One step, on another thread.
    pub async fn routes_needed(
        self,
        tenant: TenantId,
        from: RoutesCursor,
    ) -> Result<(Vec<SessionRoutes>, Option<RoutesCursor>), ReadError> {
        let partitions = from.partitions + 1;
        let Some(partition) = tenant.partitions().nth(from.partitions) else {
            return Ok((Vec::new(), None));
        };
        let step = RoutesStep {
            tenant: partition,
            from,
        };
        let store = &self.inbox.inner.store;
        let (found, next) = store
            .read_in_steps(partition, Freshness::Committed, step)
            .await?;
        let next_partition = tenant.partitions().nth(partitions).map(|_| RoutesCursor {
            partitions,
            ..RoutesCursor::default()
        });
        Ok((found, next.or(next_partition)))
    }
}

fn done(reply: &Reply) -> Result<(), SessionError> {
    if *reply == Reply::Stale {
        return Err(SessionError::Stale);
    }
    let is_done = *reply == Reply::Done;
    is_done.then_some(()).ok_or(SessionError::UnexpectedReply)
}
