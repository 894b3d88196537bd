//! Asks all nodes for what helps to find a fault: the facts about a client, the preview of a policy, the records of a trace.

use std::time::Duration;

use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse};
use tessera_tenancy::{NodeRequestKind, NodeResponse, TenantId};

use crate::app::App;
use crate::error::ApiError;
use crate::nodes::node_requests::CollectedResponses;

impl App {
    /// Waits no longer than `limit`. `read` takes the responses that belong to the request. Fails if there is none.
    pub(crate) async fn request_diagnosis<T>(
        &self,
        tenant: TenantId,
        (request, limit): (DiagnosisRequest, Duration),
        read: fn(DiagnosisResponse) -> Option<T>,
    ) -> Result<CollectedResponses<T>, ApiError> {
        let read = |response| {
            let NodeResponse::Diagnosis { response } = response else {
                return None;
            };
            read(response)
        };
        let kind = NodeRequestKind::Diagnosis { request };
        self.request_all_nodes_within(limit, Some(tenant), kind, read)
            .await
    }
}
