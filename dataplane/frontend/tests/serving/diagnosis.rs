//! What a node tells a tenant that looks for a fault.

pub(crate) mod activity;
pub(crate) mod inspection;
mod preview;
pub(crate) mod sorted_clients;
mod trace;

use tessera_frontend::Frontend;
use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse};
use tessera_tenancy::{NodeRequest, NodeRequestId, NodeRequestKind, NodeResponse};

use crate::harness::{Harness, tenant_id};

pub(crate) async fn diagnose(
    harness: &Harness,
    tenant: u8,
    request: DiagnosisRequest,
) -> DiagnosisResponse {
    diagnose_on(&harness.frontend, tenant, request).await
}

async fn diagnose_on(node: &Frontend, tenant: u8, request: DiagnosisRequest) -> DiagnosisResponse {
    let request = NodeRequest {
        id: NodeRequestId::from_bytes([1; 16]),
        tenant: Some(tenant_id(tenant)),
        kind: NodeRequestKind::Diagnosis { request },
    };
    let NodeResponse::Diagnosis { response } = node.respond(request).await.unwrap() else {
        panic!("the response is a diagnosis")
    };
    response
}
