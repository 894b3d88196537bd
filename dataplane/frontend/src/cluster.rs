//! What the front ends of a cluster do for each other: they hand over messages, announce and show routes, renew their
//! node sessions, and close connections that another node has taken over (protocols/cluster.md, Node sessions). A front
//! end that is alone needs none of this.
//!
//! - `lease` opens and renews this node's sessions.
//! - `announce` stores the routes that lead to this node, and `catch_up` waits until every node shows them.
//! - `receive` delivers the messages that other nodes send.
//! - `flush` makes sure that nothing of a closed connection takes effect after the client's next one has begun.
//! - `rates` exchanges how much of each rate the nodes use.

mod announce;
mod catch_up;
mod flush;
mod lease;
mod rates;
mod receive;

use std::sync::Arc;

use bytes::Bytes;
use tessera_dist::{NodeSession, Renewal};
use tessera_inbox::Registration;
use tessera_shard::ShardId;
use tessera_tenancy::{NodeId, PrincipalId, TenantId};

use self::receive::deliver_batch;
use crate::peers::{BatchKind, Request, Response, client_id};
use crate::state::FrontendState;
use crate::tenant::Tenant;
use crate::tenant::leftovers::Heir;

pub(crate) use catch_up::CatchUpError;
pub(crate) use flush::FlushOutcome;
pub(crate) use lease::{end_own_sessions, keep_sessions};
pub(crate) use rates::share_rates;

/// Handles an encoded request of another front end, and returns the encoded response.
pub(crate) async fn handle(state: &Arc<FrontendState>, request: &[u8]) -> Bytes {
    let response = match postcard::from_bytes(request) {
        Ok(request) => respond(state, request).await,
        Err(error) => {
            tracing::warn!(%error, "a request of another front end cannot be decoded");
            Response::Unavailable
        }
    };
    // A response has only numbers, flags and bytes: encoding it cannot fail.
    postcard::to_vec(&response).unwrap_or_default().into()
}

async fn interrupt(state: &FrontendState, tenant: TenantId, client: &[u8]) -> Response {
    let Some(client) = client_id(client) else {
        return Response::Unavailable;
    };
    state.inbox.interrupt(tenant, &client).await;
    Response::Done
}

async fn respond(state: &Arc<FrontendState>, request: Request) -> Response {
    match request {
        Request::Renew { node, sessions } => {
            let node = NodeId(node);
            let renewals = sessions.into_iter().map(|(shard, number)| Renewal {
                shard: ShardId::from_u64(shard),
                session: NodeSession { node, number },
            });
            let renewals: Vec<_> = renewals.collect();
            let outcomes = state.dist.grant_renewals(&renewals).await;
            Response::Renewed(outcomes.into_iter().map(Into::into).collect())
        }
        Request::CatchUp { tenant } => catch_up_here(state, tenant.into(), None).await,
        Request::CatchUpTo { tenant, index } => {
            catch_up_here(state, tenant.into(), Some(index)).await
        }
        Request::CatchUpEverywhere { tenant } => {
            match Box::pin(state.coordinate_for_peer(tenant.into())).await {
                true => Response::Done,
                false => Response::Unavailable,
            }
        }
        Request::Fence {
            tenant,
            client,
            registration,
        } => {
            let Some(client) = client_id(&client) else {
                return Response::Unavailable;
            };
            let registration = Registration(registration);
            match flush::close_connection(state, tenant.into(), &client, registration).await {
                true => Response::Done,
                false => Response::Unavailable,
            }
        }
        Request::LastChange { tenant } => {
            Response::LastChange(state.config.last_change(tenant.into()))
        }
        Request::Figures { tenant } => Response::Figures(state.node_figures(tenant.into())),
        Request::CheckUnlocked { tenant, lock } => {
            match state.tenants.read(tenant.into(), |tenant| {
                tenant.response_locks.is_locked(&lock)
            }) {
                Some(true) => Response::Unavailable,
                Some(false) | None => Response::Done,
            }
        }
        Request::TakeLeftovers {
            tenant,
            client,
            principal,
            is_v5,
        } => {
            let principal = PrincipalId::from_bytes(principal);
            let heir = Heir { principal, is_v5 };
            let take = |tenant: &Tenant| tenant.leftovers.take_part(&client_id(&client)?, heir);
            Response::Leftovers(state.tenants.read(tenant.into(), take).flatten())
        }
        Request::Interrupt { tenant, client } => interrupt(state, tenant.into(), &client).await,
        Request::Reserved => Response::Unavailable,
        Request::Deliver(batch) => deliver_batch(state, batch, BatchKind::Plain).await,
        Request::DeliverOneWay(batch) => deliver_batch(state, batch, BatchKind::OneWay).await,
        Request::DeliverAndConfirm(batch) => {
            deliver_batch(state, batch, BatchKind::Confirming).await
        }
        Request::Spent {
            node,
            round,
            tenants,
        } => {
            rates::hear(state, NodeId(node), round, &tenants);
            Response::Done
        }
    }
}

async fn catch_up_here(state: &FrontendState, tenant: TenantId, index: Option<u64>) -> Response {
    match state.catch_up_here(tenant, index).await {
        Ok(()) => Response::Done,
        Err(error) => {
            tracing::debug!(%error, "this node does not show all routes yet");
            Response::Unavailable
        }
    }
}
