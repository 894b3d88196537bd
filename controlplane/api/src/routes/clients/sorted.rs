//! The list of clients with `sort` or `q`.

use std::time::Duration;

use serde::Deserialize;
use tessera_api_types::{ClientPage, ErrorCode};
use tessera_domain::KnownClient;
use tessera_domain::client_lists::{NoPage, SortedPage};
use tessera_tenancy::client_list::{
    ClientListing, ClientOrder, ClientQuery, SORTED_CLIENTS_MAX, SortKey, fold_case,
};
use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse};
use tessera_tenancy::{CLIENT_ID_LEN_MAX, ClientFilter, TenantId};
use time::OffsetDateTime;

use super::shape;
use crate::app::App;
use crate::error::ApiError;
use crate::input::filters::check_search_text;
use crate::input::list::{ListParams, Paging};
use crate::nodes::node_requests::ALL_NODES_LIMIT;

/// An order of clients.
#[derive(Debug, Clone, Copy, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum ClientSort {
    Natural,
    LongestQueue,
}

/// The query for all pages.
pub(super) fn query_of(
    filter: ClientFilter,
    sort: Option<ClientSort>,
    text: &str,
) -> Result<ClientQuery, ApiError> {
    check_search_text(text, CLIENT_ID_LEN_MAX)?;
    Ok(ClientQuery {
        order: match sort {
            None => ClientOrder::Length,
            Some(ClientSort::Natural) => ClientOrder::Natural,
            Some(ClientSort::LongestQueue) => ClientOrder::LongestQueue,
        },
        online: filter.online,
        username: filter.username,
        prefix: filter.prefix,
        text: fold_case(text),
        ..ClientQuery::default()
    })
}

pub(super) async fn read_page(
    app: &App,
    tenant: TenantId,
    mut query: ClientQuery,
    params: ListParams,
) -> Result<ClientPage, ApiError> {
    let paging = Paging::new(app, format!("clients of {tenant} with {query:?}"), params)?;
    (query.after, query.limit) = (decode_key(&paging.after), paging.limit());
    let order = query.order;
    let request = (DiagnosisRequest::Clients { query }, ALL_NODES_LIMIT);
    let collected = app.request_diagnosis(tenant, request, listing_of).await?;
    let sorted = SortedPage::of_nodes(collected.responses, order).map_err(error_of)?;
    let end = sorted
        .end
        .map(|(id, queued)| encode_key((id.as_str(), queued)));
    let key_of = |client: &KnownClient| encode_key(client.state.sort_key());
    let page = paging.page_until(sorted.clients, end, key_of, shape);
    let mut page = ClientPage::new(page.data, page.next_cursor, collected.nodes_missing);
    page.total = Some(sorted.total);
    let age = Duration::from_millis(sorted.age_ms.min(u32::MAX.into()));
    page.as_of = Some(OffsetDateTime::now_utc() - age);
    Ok(page)
}

fn encode_key((client_id, queued): SortKey<'_>) -> String {
    format!("{queued}:{client_id}")
}

/// `None` on the first page.
fn decode_key(key: &str) -> Option<(String, u64)> {
    let (queued, client_id) = key.split_once(':')?;
    Some((client_id.to_owned(), queued.parse().ok()?))
}

fn listing_of(response: DiagnosisResponse) -> Option<ClientListing> {
    let DiagnosisResponse::Clients { listing } = response else {
        return None;
    };
    Some(listing)
}

fn error_of(cause: NoPage) -> ApiError {
    match cause {
        NoPage::Pending => ApiError::new(
            ErrorCode::ListNotReady,
            "the list of clients is still being prepared",
        ),
        NoPage::TooMany => ApiError::new(
            ErrorCode::TooManyClients,
            format!(
                "`sort` and `q` support up to {SORTED_CLIENTS_MAX} clients, and this tenant has more"
            ),
        ),
        NoPage::NoSessions => ApiError::new(
            ErrorCode::NodesUnavailable,
            "no node with the tenant's sessions has responded",
        ),
    }
}
