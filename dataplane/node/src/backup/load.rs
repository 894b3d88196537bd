//! Replaces the data of a suspended tenant with that of a file. Each step is bounded, may be repeated, and is followed
//! by a pause, so that other tenants do not become slower.

use std::ops::ControlFlow;
use std::time::Duration;

use futures_util::future::try_join_all;
use tessera_config::Config;
use tessera_dist::{Dist, OwnerEpoch, Receiver, RouteError, RouteOptions};
use tessera_frontend::{Frontend, Stores};
use tessera_inbox::{RoutesCursor, SessionError, SessionRoutes, StoredSubscription};
use tessera_retain::RetainedPage;
use tessera_tenancy::backup::BackupResponse;
use tessera_tenancy::{TenantId, TenantStatus};
use tokio::time::{Instant, sleep};
use tracing::info;

use super::error::BackupError;
use super::input::Input;
use super::purpose::Purpose;
use super::records::Record;
use crate::eraser::{CONNECTIONS_END_MAX, rest_after};

/// Pause before it looks again whether the tenant's connections have ended.
const LOOK_PAUSE: Duration = Duration::from_millis(20);
/// The first steps have no pause after them. They are all that a small tenant needs, and tenants that stay in step share their commits.
const STEPS_WITHOUT_REST: u8 = 6;

/// A job that replaces a suspended tenant's data with that of a file, step by step.
pub(super) struct Load {
    tenant: TenantId,
    purpose: Purpose,
    input: Input,
    stage: Stage,
    /// What is left of [`STEPS_WITHOUT_REST`].
    steps_without_rest: u8,
    /// How far the dates in the file are ahead of the time of the stores.
    date_ahead_ms: i64,
}

/// ```text
/// Preparing ─> Disconnecting ─> Erasing ─> Reading <─> Storing
///     └───────── a conversion ─────────────┘  └─> Routes ─> Finishing
/// ```
enum Stage {
    Preparing,
    /// The tenant's connections are ending. They and their wills could still store something.
    Disconnecting {
        since: Instant,
    },
    Erasing,
    Reading,
    Storing(Record),
    /// Routes are made from the sessions, so the two always fit together.
    Routes(RoutesCursor),
    Finishing,
}

impl Load {
    pub(super) const fn new(
        tenant: TenantId,
        purpose: Purpose,
        input: Input,
        date_ahead_ms: i64,
    ) -> Self {
        Self {
            tenant,
            purpose,
            input,
            stage: Stage::Preparing,
            steps_without_rest: STEPS_WITHOUT_REST,
            date_ahead_ms,
        }
    }

    pub(super) async fn step(
        &mut self,
        config: &Config,
        frontend: &Frontend,
        stores: &Stores,
        now_ms: u64,
    ) -> Result<ControlFlow<BackupResponse>, BackupError> {
        let (tenant, started) = (self.tenant, Instant::now());
        if self.purpose == Purpose::Restore {
            expect_suspended(config, tenant)?;
        }
        self.stage = match &self.stage {
            Stage::Preparing => {
                self.stage = match (self.input.prepare(self.purpose)?, self.purpose) {
                    (true, _) => Stage::Preparing,
                    (false, Purpose::Restore) => Stage::Disconnecting { since: started },
                    (false, Purpose::Conversion) => Stage::Reading,
                };
                return Ok(ControlFlow::Continue(()));
            }
            Stage::Disconnecting { since } => {
                disconnect(frontend, stores, tenant, *since, now_ms).await?
            }
            Stage::Erasing => erase(stores, tenant).await?,
            Stage::Reading => {
                self.stage =
                    match self.input.read()? {
                        Some(record) => Stage::Storing(record.with_times_shifted(
                            self.date_ahead_ms.saturating_neg(),
                            self.purpose,
                        )?),
                        None => Stage::Routes(RoutesCursor::default()),
                    };
                return Ok(ControlFlow::Continue(()));
            }
            Stage::Storing(record) => {
                store(
                    stores,
                    self.purpose,
                    self.input.target(tenant),
                    record,
                    now_ms,
                )
                .await?
            }
            Stage::Routes(from) => {
                let next = add_next_routes(stores, tenant, from.clone()).await?;
                next.map_or(Stage::Finishing, Stage::Routes)
            }
            Stage::Finishing => {
                let finished = stores.inbox.backups().finish_load(tenant).await;
                finished.map_err(BackupError::of_store)?;
                info!(%tenant, "the data of a tenant is restored");
                return Ok(ControlFlow::Break(BackupResponse::Done));
            }
        };
        match self.steps_without_rest.checked_sub(1) {
            Some(left) => self.steps_without_rest = left,
            None => rest_after(started).await,
        }
        Ok(ControlFlow::Continue(()))
    }
}

pub(super) fn expect_suspended(config: &Config, tenant: TenantId) -> Result<(), BackupError> {
    if config.tenant(tenant).map(|known| known.status) != Some(TenantStatus::Suspended) {
        return Err(BackupError::NotSuspended);
    }
    Ok(())
}

async fn disconnect(
    frontend: &Frontend,
    stores: &Stores,
    tenant: TenantId,
    since: Instant,
    now_ms: u64,
) -> Result<Stage, BackupError> {
    stores.inbox.refresh_figures(tenant).await;
    let is_in_use = frontend.has_connections(tenant)
        || stores.inbox.figures(tenant)?.connections > 0
        || stores.inbox.wills().has_due(tenant, now_ms);
    if !is_in_use || since.elapsed() >= CONNECTIONS_END_MAX {
        return Ok(Stage::Erasing);
    }
    sleep(LOOK_PAUSE).await;
    Ok(Stage::Disconnecting { since })
}

/// Sessions go before retained messages, because their wills may still become retained ones.
async fn erase(stores: &Stores, tenant: TenantId) -> Result<Stage, BackupError> {
    let Stores {
        dist,
        inbox,
        retain,
        ..
    } = stores;
    let has_more = dist
        .erase(tenant)
        .await
        .map_err(BackupError::of_store)?
        .more
        || inbox
            .erase(tenant)
            .await
            .map_err(BackupError::of_store)?
            .more
        || retain
            .erase(tenant)
            .await
            .map_err(BackupError::of_store)?
            .more;
    Ok(if has_more {
        Stage::Erasing
    } else {
        Stage::Reading
    })
}

async fn store(
    stores: &Stores,
    purpose: Purpose,
    target: TenantId,
    record: &Record,
    now_ms: u64,
) -> Result<Stage, BackupError> {
    match record {
        Record::Partition(_) | Record::Conversion => {}
        Record::Sessions(page) => {
            let loaded = match purpose {
                Purpose::Restore => stores.inbox.backups().load(target, page).await,
                Purpose::Conversion => stores.inbox.backups().load_current(target, page).await,
            };
            if matches!(loaded, Err(SessionError::Stale)) {
                return Err(BackupError::InUse);
            }
            loaded.map_err(BackupError::of_store)?;
        }
        Record::Retained(page) => {
            let page = RetainedPage::read(page, now_ms).ok_or(BackupError::UnknownForm)?;
            let loaded = stores.retain.load(target.whole(), &page).await;
            loaded.map_err(BackupError::of_store)?;
        }
    }
    Ok(Stage::Reading)
}

/// Adds the routes of some of a tenant's sessions. Returns where the next ones are.
pub(crate) async fn add_next_routes(
    stores: &Stores,
    tenant: TenantId,
    from: RoutesCursor,
) -> Result<Option<RoutesCursor>, BackupError> {
    let (sessions, next) = stores.inbox.backups().routes_needed(tenant, from).await?;
    let sessions = sessions.into_iter();
    let adding = sessions.map(|session| add_routes_of(&stores.dist, tenant, session));
    try_join_all(adding).await.map_err(BackupError::of_store)?;
    Ok(next)
}

async fn add_routes_of(
    dist: &Dist,
    tenant: TenantId,
    session: SessionRoutes,
) -> Result<(), RouteError> {
    let receiver = Receiver::Persistent {
        client: session.client,
        incarnation: session.incarnation,
    };
    let subscriptions = session.subscriptions.iter();
    let routes: Vec<_> = subscriptions
        .map(|one| (&one.filter, options_of(one)))
        .collect();
    dist.add_routes(tenant, &receiver, &routes, OwnerEpoch::NONE)
        .await
}

const fn options_of(subscription: &StoredSubscription) -> RouteOptions {
    RouteOptions {
        qos: subscription.options.qos,
        no_local: subscription.options.no_local,
        retain_as_published: subscription.options.retain_as_published,
        subscription_id: subscription.subscription_id,
    }
}
