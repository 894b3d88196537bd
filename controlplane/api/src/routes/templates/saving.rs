//! Stores the contents of a template, and starts their rollout.

use std::sync::Arc;

use tessera_domain::template::Contents;
use tessera_domain::write_budget::{BudgetKind, IfUsedUp};
use tessera_store::{TemplateRow, Tx, View};
use tessera_tenancy::{ObjectId, ObjectName, OrganizationId};

use super::shown::{Showing, audit_of};
use crate::access::caller::Caller;
use crate::app::App;
use crate::error::ApiError;
use crate::request::outcome::{Audited, Outcome};
use crate::request::write::Write;
use crate::request::write_budget::Charge;
use crate::templates::forced::Backlogs;
use crate::templates::rollout::ENTRY_BYTES;

/// A request that writes a template.
pub(super) struct Saving {
    pub(super) app: Arc<App>,
    caller: Caller,
}

impl Saving {
    pub(super) fn of(write: &Write) -> Self {
        Self {
            app: Arc::clone(&write.app),
            caller: write.caller.clone(),
        }
    }

    /// Refuses a caller who could not write these contents into each tenant by hand.
    pub(super) fn require_scopes(
        &self,
        organization: OrganizationId,
        contents: &Contents,
    ) -> Result<(), ApiError> {
        self.caller
            .require_in_organization(organization, contents.scopes())
    }

    pub(super) async fn create(
        &self,
        tx: &mut Tx,
        (organization, name): (OrganizationId, &ObjectName),
        id: ObjectId,
        contents: Contents,
    ) -> Result<Audited, ApiError> {
        let row = tx.put_template((organization, name), id, &contents).await?;
        let config = tx.config_revision().await?;
        let shown = Showing::for_writer(&self.app).show_with_new_secrets(&row, None);
        let location = format!("/v1/organizations/{organization}/templates/{name}");
        let audit = audit_of(&self.app, name, None, Some(&row));
        Ok(Outcome::created(location, row.revision, &shown, config).audited(audit))
    }

    /// `former` is locked.
    pub(super) async fn replace(
        &self,
        tx: &mut Tx,
        former: TemplateRow,
        contents: Contents,
        backlogs: Backlogs,
    ) -> Result<Audited, ApiError> {
        let tenants = tx.rollout_counts(&former).await?;
        for name in former.contents.integration_names() {
            if tenants.total() > 0 && contents.integration(name.as_str()).is_none() {
                backlogs.check_removal(name)?;
            }
        }
        let mut row = former.clone();
        if contents != former.contents || tenants.failed > 0 {
            let place = (former.organization, &former.name);
            row = tx.put_template(place, former.id, &contents).await?;
            self.start_rollout(tx, row.organization, tenants.total())
                .await?;
        }
        let config = tx.config_revision().await?;
        let how = Showing::for_writer(&self.app);
        let shown = how.show_with_new_secrets(&row, Some(&former));
        let audit = audit_of(&self.app, &row.name, Some(&former), Some(&row));
        Ok(Outcome::ok(row.revision, &shown, config).audited(audit))
    }

    /// The organization pays now for the entries that the job will write into its tenants' audit logs.
    async fn start_rollout(
        &self,
        tx: &mut Tx,
        organization: OrganizationId,
        tenants: u64,
    ) -> Result<(), ApiError> {
        if tenants == 0 {
            return Ok(());
        }
        tx.start_rollout(organization).await?;
        let view = View::organization(organization);
        let charge = Charge::new(&self.caller, &view, BudgetKind::Changes, IfUsedUp::Refuse);
        charge.pay(tx, tenants * ENTRY_BYTES).await.map(drop)
    }
}
