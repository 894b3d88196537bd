//! Carries out the requests that help a tenant to find a fault.
//!
//! `inspection` collects the facts about a client and a topic, and `nearest` finds the filter that almost matches.
//! `preview` has connections judge another policy, and `preview_queues` judges queued messages by it. `activity` reports message counts, denials and drops.

mod activity;
mod inspection;
mod nearest;
mod preview;
mod preview_queues;

use tessera_mqtt::{ClientId, TopicFilter};
use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse, TracePage, TraceSubject};
use tessera_tenancy::{NodeRequestId, NodeResponse, TenantId};

use super::error::RequestError;
use crate::diagnostics::Subject;
use crate::frontend::Frontend;

impl Frontend {
    /// Responds also if this node does not serve the tenant.
    pub(super) async fn diagnose(
        &self,
        tenant: TenantId,
        request: DiagnosisRequest,
    ) -> Result<NodeResponse, RequestError> {
        let response = match request {
            DiagnosisRequest::Inspect { client_id, topic } => {
                let client = ClientId::try_from(client_id.as_str())?;
                let inspection = self.inspect(tenant, client, &topic).await?;
                Some(DiagnosisResponse::Inspection(Box::new(inspection)))
            }
            DiagnosisRequest::Preview { policy, statements } => {
                let preview = self.preview(tenant, policy, statements).await?;
                Some(DiagnosisResponse::Preview(preview))
            }
            DiagnosisRequest::Trace { trace, subject } => {
                let page = self.trace(tenant, trace, &subject);
                page.map(DiagnosisResponse::Trace)
            }
            DiagnosisRequest::Clients { query } => {
                let listing = self.sorted_clients(tenant, query).await?;
                Some(DiagnosisResponse::Clients { listing })
            }
            DiagnosisRequest::Activity {
                client_id,
                with_payload,
            } => {
                let client = ClientId::try_from(client_id.as_str())?;
                let activity = self.activity(tenant, client, with_payload).await?;
                Some(DiagnosisResponse::Activity(Box::new(activity)))
            }
            DiagnosisRequest::Losses { by_client } => {
                let losses = self.losses(tenant, by_client).await?;
                Some(DiagnosisResponse::Losses(losses))
            }
            DiagnosisRequest::Unknown => None,
        };
        let diagnosis = |response| NodeResponse::Diagnosis { response };
        Ok(response.map_or(NodeResponse::Unavailable, diagnosis))
    }

    /// Takes the records of a trace, which begins if it is new. `None`: this node does not know the tenant, or the subject
    /// is invalid.
    fn trace(
        &self,
        tenant: TenantId,
        id: NodeRequestId,
        subject: &TraceSubject,
    ) -> Option<TracePage> {
        let state = &self.state;
        let counts = state.counts.ensure(&state.limits.tenant(tenant)?);
        if let Some(page) = counts.diagnostics.take_records(id) {
            return Some(page);
        }
        let subject = match subject {
            TraceSubject::ClientId(id) => Subject::Client(ClientId::try_from(id.as_str()).ok()?),
            TraceSubject::Filter(filter) => {
                Subject::Filter(TopicFilter::try_from(filter.as_str()).ok()?)
            }
        };
        let date_ms = state.environment.date_ms();
        let trace = counts.diagnostics.start(id, subject, date_ms);
        let (page, shutdown) = (trace.take_page(), state.shutdown.clone());
        state.detach(async move {
            let forgotten = counts.diagnostics.forget_when_idle(&trace);
            shutdown.run_until_cancelled(forgotten).await;
        });
        Some(page)
    }
}
