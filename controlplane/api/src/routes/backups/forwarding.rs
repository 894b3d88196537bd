//! Sends the requests of backups and restores to the nodes.

use tessera_api_types::ErrorCode;
use tessera_domain::backup_call::BackupNodes;
use tessera_tenancy::backup::{BackupRequest, BackupResponse};
use tessera_tenancy::{NodeId, NodeRequestKind, NodeResponse, TenantId};

use crate::app::App;
use crate::error::ApiError;

pub(super) async fn nodes(app: &App, tenant: TenantId) -> Result<BackupNodes, ApiError> {
    let request = BackupRequest::Describe;
    let described = |response| {
        let NodeResponse::Backup {
            response: BackupResponse::Node(node),
        } = response
        else {
            return None;
        };
        Some(node)
    };
    let mut collected = app
        .request_all_nodes(Some(tenant), NodeRequestKind::Backup { request }, described)
        .await?;
    collected.responses.sort_by_key(|(node, _)| *node);
    Ok(BackupNodes {
        server_keys: app.server_key.fingerprints(),
        nodes: collected.responses,
        nodes_missing: collected.nodes_missing,
    })
}

pub(super) async fn forward(
    app: &App,
    tenant: TenantId,
    node: NodeId,
    request: BackupRequest,
) -> Result<BackupResponse, ApiError> {
    let response = app
        .request_node(Some(tenant), node, NodeRequestKind::Backup { request })
        .await?;
    let NodeResponse::Backup { response } = response else {
        let detail = format!("node {node} knows no backups: upgrade it");
        return Err(ApiError::new(ErrorCode::NodesUnavailable, detail));
    };
    Ok(response)
}
