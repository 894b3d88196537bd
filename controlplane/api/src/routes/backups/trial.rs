//! Tries a restored tenant on a node that serves it.
//!
//! No secret of a device is stored, so the login is that of a credential which exists for a moment, and may do nothing.

use std::collections::BTreeMap;

use tessera_api_types::SecretForm;
use tessera_domain::backup_call::{Trial, TrialLogin};
use tessera_store::{CredentialNew, CredentialRef, StoredMessages, Tx, View, WriteCredentialError};
use tessera_tenancy::stored::{StoredRequest, StoredResponse};
use tessera_tenancy::{
    CredentialId, DeviceUsername, NodeRequestKind, NodeResponse, Policy, Statements, TenantId,
    TenantStatus,
};

use crate::app::App;
use crate::error::ApiError;
use crate::nodes::stored::no_response;
use crate::restoring::commit;
use crate::tenants::logins::{at_rest, device_secret};
use crate::time_limits::WAIT_LIMIT;

const USERNAME: &str = "tessera-restore-trial";

pub(super) async fn run(app: &App, tenant: TenantId) -> Result<Trial, ApiError> {
    Ok(Trial {
        login: Box::pin(try_login(app, tenant)).await?,
        has_read_message: read_message(app, tenant).await?,
    })
}

async fn try_login(app: &App, tenant: TenantId) -> Result<TrialLogin, ApiError> {
    let username: DeviceUsername = USERNAME.parse().map_err(|_| ApiError::internal())?;
    // With the same id each time, a trial finds what an interrupted one has left.
    let id = CredentialId::new([0; _], &username);
    let secret = device_secret(SecretForm::default())?;
    let new = CredentialNew {
        id,
        username,
        policy: Policy::Statements(Statements::default()),
        secret: Some(at_rest(app, &secret, id).await?),
        password: None,
        certificates: Vec::new(),
        labels: BTreeMap::new(),
    };
    let Some(slug) = create(app, tenant, &new).await? else {
        return Ok(TrialLogin::NotTried);
    };
    let kind = NodeRequestKind::TryLogin {
        username: format!("{slug}.{USERNAME}"),
        password: secret.expose().to_owned(),
    };
    let response = app.request_serving_node(tenant, kind).await;
    let mut tx = app.store.begin(View::Tenant(tenant)).await?;
    tx.lock_tenant(tenant).await?;
    delete(&mut tx, tenant, id).await?;
    commit(app, tx).await?;
    let response = response?;
    if let NodeResponse::Refused { reason } = response {
        return Ok(TrialLogin::Refused(reason));
    }
    (response == NodeResponse::Done)
        .then_some(TrialLogin::Accepted)
        .ok_or_else(no_response)
}

/// Returns the tenant's slug when the nodes have the credential. `None`: the tenant cannot have it.
async fn create(
    app: &App,
    tenant: TenantId,
    new: &CredentialNew,
) -> Result<Option<String>, ApiError> {
    let mut tx = app.store.begin(View::Tenant(tenant)).await?;
    let row = tx.lock_tenant(tenant).await?;
    let Some(row) = row.filter(|row| row.effective_status() == TenantStatus::Active) else {
        return Ok(None);
    };
    delete(&mut tx, tenant, new.id).await?;
    match tx.create_credential(tenant, new).await {
        Ok(_) => {}
        Err(WriteCredentialError::Store(error)) => return Err(error.into()),
        Err(_taken_or_too_many) => return Ok(None),
    }
    let change = tx.recorded();
    commit(app, tx).await?;
    if let Some(change) = change {
        app.hub
            .wait_applied(&app.push_source(), change, WAIT_LIMIT)
            .await;
    }
    Ok(Some(row.slug.to_string()))
}

async fn delete(tx: &mut Tx, tenant: TenantId, id: CredentialId) -> Result<(), ApiError> {
    if let Some(mut row) = tx.credential(tenant, &CredentialRef::Id(id)).await? {
        // It has written no message, so no record of its policy has to stay.
        row.policy = Policy::AllowAll;
        tx.delete_credential(tenant, &row, StoredMessages::Kept)
            .await?;
    }
    Ok(())
}

async fn read_message(app: &App, tenant: TenantId) -> Result<bool, ApiError> {
    let retained = StoredRequest::ListRetained {
        filter: "#".to_owned(),
        from: None,
        limit: 1,
    };
    let retained = app.request_stored(tenant, retained).await?;
    if matches!(retained, StoredResponse::Retained { messages, .. } if !messages.is_empty()) {
        return Ok(true);
    }
    let (after, limit) = (None, 1);
    let queues = app.request_stored(tenant, StoredRequest::ListQueues { after, limit });
    let StoredResponse::Queues { mut queues, .. } = queues.await? else {
        return Err(no_response());
    };
    let Some(queue) = queues.pop() else {
        return Ok(false);
    };
    let reading = StoredRequest::ReadQueue {
        queue: queue.name,
        from: 0,
        limit,
        offset: 0,
    };
    let read = app.request_stored(tenant, reading).await?;
    Ok(matches!(read, StoredResponse::QueueEntries { entries, .. } if !entries.is_empty()))
}
