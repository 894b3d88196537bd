//! Creates an integration, or replaces its settings.

use tessera_api_types::IntegrationPut;
use tessera_store::{TenantRow, Tx};
use tessera_tenancy::{ObjectId, ObjectName};

use super::lookup::no_such;
use crate::app::App;
use crate::error::ApiError;
use crate::input::precondition::Precondition;
use crate::integrations::opened::Opened;
use crate::integrations::wanted::{Wanted, check_total_size};
use crate::request::outcome::{Audited, Outcome};
use crate::restoring::refuse_while_restoring_logins;
use crate::templates::managed::refuse_copied_integration;

/// The tenant is locked.
pub(super) async fn put(
    app: &App,
    tx: &mut Tx,
    tenant: &TenantRow,
    name: ObjectName,
    put: IntegrationPut,
    precondition: &Precondition,
) -> Result<(ObjectId, Audited), ApiError> {
    refuse_while_restoring_logins(tx, tenant).await?;
    let former = tx
        .lock_integration(tenant.id, &name)
        .await?
        .map(|row| Opened::new(app, row));
    match &former {
        Some(former) => {
            refuse_copied_integration(&former.row)?;
            precondition.check(former.row.revision)?;
        }
        None if precondition.is_given() => return Err(no_such(name.as_str())),
        None => {}
    }
    let location = format!("/v1/tenants/{}/integrations/{name}", tenant.id);
    let wanted = Wanted::read(app, name, put, former.as_ref())?;
    let id = match &former {
        Some(former) => wanted.replace(app, tx, former).await?,
        None => wanted.create(app, tx, tenant.id).await?,
    };
    check_total_size(tx, tenant.id).await?;
    let written = Opened::written(app, tx, id).await?;
    let mut shown = written.shown();
    shown.signing_secret = wanted.new_signing_secret;
    let (revision, config) = (written.row.revision, written.row.config_revision);
    let outcome = match former {
        Some(_) => Outcome::ok(revision, &shown, config),
        None => Outcome::created(location, revision, &shown, config),
    };
    Ok((id, outcome.audited(written.audit_since(former.as_ref()))))
}
