//! For background work: which tenants have routes, removing those of a deleted tenant, and finding
//! routes of sessions that have ended.

use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_mqtt::{ClientId, FilterSpec, TopicFilter};
use tessera_shard::{ReadError, RowError, Rows, StepBudget};
use tessera_store_base::{Erased, SessionIncarnation, has_rows, tenants_after};
use tessera_tenancy::TenantId;

use crate::command::{Command, Reply};
use crate::keys::{DecodeError, parse_tail, routes_end, routes_start, split_levels};
use crate::route::Receiver;
use crate::service::{Dist, RouteError};

/// A route to a persistent session.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PersistentRoute {
    /// The filter.
    pub filter: FilterSpec,
    /// The client.
    pub client: ClientId,
    /// Which of the client's sessions.
    pub incarnation: SessionIncarnation,
}

/// Where a walk over the routes of a tenant continues.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RouteCursor(Vec<u8>);

/// Some routes of a tenant.
#[derive(Debug, Default)]
pub struct RoutePage {
    /// Routes to persistent sessions.
    pub routes: Vec<PersistentRoute>,
    /// Where the next page begins. `None`: this was the last one.
    pub next: Option<RouteCursor>,
}

impl Dist {
    /// Removes some routes of a deleted tenant. Call it again while there are more.
    pub async fn erase(&self, tenant: TenantId) -> Result<Erased, RouteError> {
        let submission = (&Command::EraseTenant).into();
        let answer = self.store.submit(tenant, Vec::new(), submission).await?;
        match Reply::decode(&answer) {
            Ok(Reply::Removed { routes, more }) => Ok(Erased {
                rows: u64::from(routes),
                more,
            }),
            Ok(Reply::Refused(refusal)) => Err(refusal.into()),
            Ok(Reply::Done | Reply::Opened { .. }) | Err(DecodeError(_)) => {
                Err(RouteError::UnexpectedReply)
            }
        }
    }

    /// Whether this store has any row of a tenant, as far as this node has applied the log.
    pub fn has_data(&self, tenant: TenantId) -> Result<bool, ReadError> {
        if self.store.has_no_replicas() {
            return Ok(false);
        }
        let shard = self.store.shard_for(tenant, &[]);
        shard.read(|rows| has_rows(rows, tenant))
    }

    /// The next tenants with routes after the id `after`, sorted by id; at most `max`.
    pub fn tenants(&self, after: Option<TenantId>, max: usize) -> Result<Vec<TenantId>, ReadError> {
        let mut tenants = Vec::new();
        for shard in self.store.shards() {
            let left = max - tenants.len();
            tenants.extend(shard.read(|rows| tenants_after(rows, after, left))?);
        }
        Ok(tenants)
    }

    /// The next routes of a tenant that go to persistent sessions, as far as this node has applied
    /// the log. One step of a walk, on another thread.
    pub async fn persistent_routes(
        &self,
        tenant: TenantId,
        from: Option<RouteCursor>,
    ) -> Result<RoutePage, ReadError> {
        let from = from.map_or_else(|| routes_start(tenant), |cursor| cursor.0);
        let step = move |rows: &dyn Rows, budget: &mut StepBudget| {
            read_page(rows, tenant, &from, budget).map(ControlFlow::Break)
        };
        self.store.walk(tenant, step).await
    }
}

fn read_page(
    rows: &dyn Rows,
    tenant: TenantId,
    from: &[u8],
    budget: &mut StepBudget,
) -> Result<RoutePage, RowError> {
    let start = routes_start(tenant);
    let (mut page, mut damaged) = (RoutePage::default(), None);
    rows.scan(from, &routes_end(tenant), &mut |key, _| {
        if !budget.take_row() {
            page.next = Some(RouteCursor(key.to_vec()));
            return ControlFlow::Break(());
        }
        match parse(key.strip_prefix(start.as_slice()).unwrap_or_default()) {
            Ok(route) => page.routes.extend(route),
            Err(DecodeError(what)) => damaged = Some(RowError::undecodable(what)),
        }
        ControlFlow::Continue(())
    })?;
    damaged.map_or(Ok(page), Err)
}

/// Reads a route, if it goes to a persistent session.
fn parse(identity: &[u8]) -> Result<Option<PersistentRoute>, DecodeError> {
    let (text, tail) = split_levels(identity)?;
    let (share, receiver) = parse_tail(tail)?;
    let Receiver::Persistent {
        client,
        incarnation,
    } = receiver
    else {
        return Ok(None);
    };
    let filter = TopicFilter::try_from(Bytes::from(text));
    let filter = filter.map_err(|_| DecodeError("a route's filter"))?;
    Ok(Some(PersistentRoute {
        filter: FilterSpec { share, filter },
        client,
        incarnation,
    }))
}
