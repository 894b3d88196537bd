//! Reads the subscriptions of all sessions, from which a restore makes the routes.

use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_mqtt::ClientId;
use tessera_shard::{RowError, Rows, StepBudget};
use tessera_store_base::{OwnedRow, SessionIncarnation};
use tessera_tenancy::TenantId;

use crate::keys::{Row, Span, all_clients, subscriptions_of};
use crate::query::read_subscription;
use crate::rows::{Presence, SessionRow};
use crate::session::{StoredSubscription, SubscriptionState};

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
    /// How many partitions are done.
    pub(crate) partitions: usize,
    pub(crate) session: Vec<u8>,
    pub(crate) subscription: Vec<u8>,
}

/// One step, in one partition.
#[derive(Debug)]
pub(crate) struct RoutesStep {
    pub(crate) tenant: TenantId,
    pub(crate) from: RoutesCursor,
}

pub(crate) fn read_routes(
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
