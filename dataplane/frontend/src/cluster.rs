//! What the front ends of a cluster do for each other: they hand over messages, announce and show routes, renew their
//! node sessions, and close connections that another node has taken over (PROTOCOLS.md, Node sessions). A front
//! end that is alone needs none of this.

mod announce;
mod catch_up;
mod lease;
mod rates;
mod receive;

use std::sync::Arc;

use bytes::Bytes;
use tessera_dist::NodeSession;
use tessera_inbox::Registration;
use tessera_tenancy::NodeId;

use crate::peers::{Request, Response, client_id};
use crate::shared::Shared;

pub(crate) use catch_up::RoutesNotShown;
pub(crate) use lease::{end_overdue, renew};
pub(crate) use rates::share_rates;

/// Answers another front end.
pub(crate) async fn handle(shared: &Arc<Shared>, request: &[u8]) -> Bytes {
    let response = match postcard::from_bytes(request) {
        Ok(request) => answer(shared, request).await,
        Err(error) => {
            tracing::warn!(%error, "a request of another front end cannot be decoded");
            Response::Unavailable
        }
    };
    // A response has only numbers and flags: encoding it cannot fail.
    postcard::to_stdvec(&response).unwrap_or_default().into()
}

async fn answer(shared: &Arc<Shared>, request: Request) -> Response {
    match request {
        Request::Renew { node, number } => {
            let node = NodeId(node);
            let session = NodeSession { node, number };
            let renewal = shared.dist.grant_renewal(session).await;
            Response::Renewed(renewal.into())
        }
        Request::CatchUp { tenant } => match shared.dist.catch_up(tenant.into()).await {
            Ok(()) => Response::Done,
            Err(error) => {
                tracing::debug!(%error, "this node does not show all routes yet");
                Response::Unavailable
            }
        },
        Request::Fence {
            tenant,
            client,
            registration,
        } => {
            let Some(client) = client_id(&client) else {
                return Response::Unavailable;
            };
            let registration = Registration(registration);
            shared
                .inbox
                .close_connection(tenant.into(), &client, registration);
            Response::Done
        }
        Request::Deliver(batch) => receive::deliver_batch(shared, batch).await,
        Request::Spent {
            node,
            round,
            tenants,
        } => {
            rates::hear(shared, NodeId(node), round, &tenants);
            Response::Done
        }
    }
}
