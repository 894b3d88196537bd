//! What a node tells a tenant that looks for a fault.

pub(crate) mod inspection;
mod preview;
mod trace;

use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse};
use tessera_tenancy::{NodeRequest, NodeRequestId, NodeRequestKind, NodeResponse};

use crate::harness::{Harness, tenant_id};

async fn diagnose(harness: &Harness, tenant: u8, request: DiagnosisRequest) -> DiagnosisResponse {
    let request = NodeRequest {
        id: NodeRequestId::from_bytes([1; 16]),
        tenant: Some(tenant_id(tenant)),
        kind: NodeRequestKind::Diagnosis { request },
    };
    let NodeResponse::Diagnosis { response } = harness.frontend.respond(request).await.unwrap()
    else {
        panic!("the response is a diagnosis")
    };
    response
}
