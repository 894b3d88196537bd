//! Empties the queues of a restored tenant's clients, so that no device gets a command twice.
//!
//! The backlogs of integrations and the queues of shared subscriptions stay: they hold what devices have sent.

use futures_util::future::try_join_all;
use tessera_domain::backup_call::QueueCursor;
use tessera_tenancy::queues::QueueName;
use tessera_tenancy::stored::{StoredRequest, StoredResponse};
use tessera_tenancy::{NodeId, NodeRequestKind, TenantId};

use crate::app::App;
use crate::error::ApiError;
use crate::nodes::stored::{no_response, stored_response};

/// Queues of one step.
const QUEUES_PER_STEP: u32 = 16;

/// One bounded step. Returns where the next one begins; `None` at the end.
pub(super) async fn empty_some(
    app: &App,
    (tenant, node): (TenantId, NodeId),
    from: QueueCursor,
) -> Result<Option<QueueCursor>, ApiError> {
    let ask = async |request| {
        let kind = NodeRequestKind::Stored { request };
        stored_response(app.request_node(Some(tenant), node, kind).await?)
    };
    let listing = StoredRequest::ListQueues {
        after: from.after.clone(),
        limit: QUEUES_PER_STEP,
    };
    let StoredResponse::Queues { queues, next } = ask(listing).await? else {
        return Err(no_response());
    };
    let requests = queues.into_iter().filter_map(|queue| {
        let (None, QueueName::Session { client_id }) = (queue.name.integration(), queue.name)
        else {
            return None;
        };
        let through = None;
        Some(StoredRequest::DropQueued { client_id, through })
    });
    let responses = try_join_all(Vec::from_iter(requests.map(ask))).await?;
    let has_more =
        |response: &StoredResponse| matches!(response, StoredResponse::Dropped { more: true, .. });
    Ok(match responses.iter().any(has_more) {
        true => Some(from),
        false => next.is_some().then_some(QueueCursor { after: next }),
    })
}
