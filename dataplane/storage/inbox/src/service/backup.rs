//! Reads the sessions of a tenant for a backup, and loads them from one.

use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_mqtt::ClientId;
use tessera_shard::{ReadError, RowError, Rows, StepBudget};
use tessera_store_base::{OwnedRow, Pages, SessionIncarnation, tenant_span};
use tessera_tenancy::TenantId;

use super::Inbox;
use crate::backup::to_backup;
use crate::command::Command;
use crate::error::SessionError;
use crate::keys::{Row, Span, all_clients, subscriptions_of};
use crate::query::{self, read_subscription};
use crate::reply::Reply;
use crate::rows::{Presence, SessionRow};
use crate::session::{StoredSubscription, SubscriptionState, TenantFigures};

/// Some subscriptions of one session that need a route.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SessionRoutes {
    /// The client.
    pub client: ClientId,
    /// Which of the client's sessions.
    pub incarnation: SessionIncarnation,
    /// The subscriptions.
    pub subscriptions: Vec<StoredSubscription>,
}

/// Where a walk over all subscriptions of a tenant continues. The default is its start.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RoutesCursor {
    session: Vec<u8>,
    subscription: Vec<u8>,
}

impl Inbox {
    /// The sessions of a tenant at one moment after the call, and their figures. They include everything that was
    /// committed before the call.
    pub async fn export(&self, tenant: TenantId) -> Result<(Pages, TenantFigures), ReadError> {
        let frozen = self.inner.store.freeze(tenant).await?;
        let figures = move |rows: &dyn Rows, _: &mut StepBudget| {
            query::figures(rows, tenant).map(ControlFlow::Break)
        };
        let figures = frozen.walk(figures).await?;
        let pages = Pages::new(frozen, tenant_span(tenant, 0), to_backup);
        Ok((pages, figures))
    }

    /// Stores the next page of a backup that has passed [`SessionsCheck`](crate::SessionsCheck). It may be repeated.
    /// [Erase](Self::erase) the tenant before the first page. Other commands of the tenant are refused until
    /// [`finish_load`](Self::finish_load).
    pub async fn load(&self, tenant: TenantId, page: &[u8]) -> Result<(), SessionError> {
        done(&self.propose(tenant, Command::Load { page }).await?)
    }

    /// All pages are stored. Sessions that were online in the backup go offline, as after a crash.
    pub async fn finish_load(&self, tenant: TenantId) -> Result<(), SessionError> {
        done(&self.propose(tenant, Command::FinishLoad).await?)
    }

    /// The next subscriptions of a tenant that need a route, and where the walk continues. One step, on another thread.
    pub async fn routes_needed(
        &self,
        tenant: TenantId,
        from: RoutesCursor,
    ) -> Result<(Vec<SessionRoutes>, Option<RoutesCursor>), ReadError> {
        self.inner.store.catch_up(tenant).await?;
        let step = move |rows: &dyn Rows, budget: &mut StepBudget| {
            read_routes(rows, tenant, from.clone(), budget).map(ControlFlow::Break)
        };
        self.inner.store.walk(tenant, step).await
    }
}

fn done(reply: &Reply) -> Result<(), SessionError> {
    if *reply == Reply::Stale {
        return Err(SessionError::Stale);
    }
    let is_done = *reply == Reply::Done;
    is_done.then_some(()).ok_or(SessionError::UnexpectedReply)
}

fn read_routes(
    rows: &dyn Rows,
    tenant: TenantId,
    mut at: RoutesCursor,
    budget: &mut StepBudget,
) -> Result<(Vec<SessionRoutes>, Option<RoutesCursor>), RowError> {
    let mut found = Vec::new();
    while budget.take_row() {
        let Some((key, value)) = first_row(rows, from_on(all_clients(tenant), &at.session))? else {
            return Ok((found, None));
        };
        if let Some((client, session)) = client_session(&key, &value)? {
            let span = subscriptions_of(tenant, session.prefix(client.as_bytes()));
            let (subscriptions, next) = read_needed(rows, from_on(span, &at.subscription), budget)?;
            found.push(SessionRoutes {
                client,
                incarnation: SessionIncarnation(session.incarnation),
                subscriptions,
            });
            if let Some(subscription) = next {
                (at.session, at.subscription) = (key, subscription);
                break;
            }
        }
        (at.session, at.subscription) = ([&key[..], &[0]].concat(), Vec::new());
    }
    Ok((found, Some(at)))
}

/// The session in a row. `None`: it is another kind of row, a shared queue, or a session that has ended.
fn client_session(key: &[u8], value: &[u8]) -> Result<Option<(ClientId, SessionRow)>, RowError> {
    let Some((_, Row::Session { client })) = Row::parse(key) else {
        return Ok(None);
    };
    let session = SessionRow::decode(value).ok_or_else(|| RowError::undecodable("session"))?;
    let client = ClientId::try_from(Bytes::copy_from_slice(client)).ok();
    Ok(client.zip(Some(session).filter(|row| row.presence != Presence::Ended)))
}

/// The subscriptions of a span that need a route, and the key of the next one if the budget is used up.
fn read_needed(
    rows: &dyn Rows,
    (from, until): Span,
    budget: &mut StepBudget,
) -> Result<(Vec<StoredSubscription>, Option<Vec<u8>>), RowError> {
    let (mut found, mut next) = (Vec::new(), None);
    rows.scan(&from, &until, &mut |key, value| {
        if !budget.take_row() {
            next = Some(key.to_vec());
            return ControlFlow::Break(());
        }
        if let Some((_, Row::Subscription { filter, .. })) = Row::parse(key) {
            let subscription = read_subscription(filter, value);
            found.extend(subscription.filter(|one| one.state != SubscriptionState::Leaving));
        }
        ControlFlow::Continue(())
    })?;
    Ok((found, next))
}

fn first_row(rows: &dyn Rows, (from, until): Span) -> Result<Option<OwnedRow>, RowError> {
    let mut first = None;
    rows.scan(&from, &until, &mut |key, value| {
        first = Some((key.to_vec(), value.to_vec()));
        ControlFlow::Break(())
    })?;
    Ok(first)
}

/// The part of a span from a key on.
fn from_on((from, until): Span, key: &[u8]) -> Span {
    (from.max(key.to_vec()), until)
}
