//! What REST and the audit log get of a template.

use std::collections::BTreeMap;

use tessera_api_types::{Integration, ObjectInfo, Secret, Template};
use tessera_domain::{Scope, secret_url, setting};
use tessera_store::TemplateRow;
use tessera_tenancy::object::WebhookSecret;
use tessera_tenancy::{ObjectId, ObjectName, OrganizationId, SettingValues, TenantObject};

use crate::app::App;
use crate::error::ApiError;
use crate::integrations::opened::Opened;
use crate::integrations::target::abridge_for_audit;
use crate::request::audit::Audit;
use crate::request::read::Read;
use crate::routes::objects::{ObjectResource, ShowContext};
use crate::tenants::logins::SharedPolicies;

/// How a template is shown.
pub(super) struct Showing<'a> {
    app: &'a App,
    /// The caller may read it, but not change it.
    is_for_viewer: bool,
}

impl<'a> Showing<'a> {
    /// Refuses a caller who may not read policies and token issuers.
    pub(super) fn for_reader(
        read: &'a Read,
        organization: OrganizationId,
    ) -> Result<Self, ApiError> {
        let require = |scope: Scope| {
            read.caller
                .require_in_organization(organization, scope.into())
        };
        require(Scope::CredentialsRead)?;
        Ok(Self {
            app: &read.app,
            is_for_viewer: require(Scope::TenantsWrite).is_err(),
        })
    }

    pub(super) const fn for_writer(app: &'a App) -> Self {
        Self {
            app,
            is_for_viewer: false,
        }
    }

    /// Without secrets.
    pub(super) fn show(&self, row: &TemplateRow) -> Template {
        let mut shown = Template::new(info(row, row.id, &row.name));
        shown.adopt = row.contents.adopt;
        shown.settings.clone_from(&row.contents.settings);
        shown.caps = row.contents.caps.to_map();
        shown.policies = self.objects(row);
        shown.token_issuers = self.objects(row);
        shown.event_webhooks = self.objects(row);
        let ids = row.contents.integrations.keys();
        let integrations = ids.filter_map(|id| self.integration(row, *id));
        shown.integrations = integrations
            .map(|one| (one.info.name.to_string(), one))
            .collect();
        shown
    }

    /// With each signing secret that `former` does not have.
    pub(super) fn show_with_new_secrets(
        &self,
        row: &TemplateRow,
        former: Option<&TemplateRow>,
    ) -> Template {
        let new_secret = |id| {
            let secret = signing_secret(self.app, row, id)?;
            let known = former.and_then(|former| signing_secret(self.app, former, id));
            let is_new = known.is_none_or(|known| known.expose() != secret.expose());
            is_new.then(|| Secret::new(secret.expose().to_owned()))
        };
        let mut shown = self.show(row);
        for webhook in shown.event_webhooks.values_mut() {
            webhook.secret = new_secret(webhook.info.id);
        }
        for integration in shown.integrations.values_mut() {
            integration.signing_secret = new_secret(integration.info.id);
        }
        shown
    }

    fn objects<T: ObjectResource>(&self, row: &TemplateRow) -> BTreeMap<String, T> {
        let policies = SharedPolicies::of_template(&row.contents);
        let mut settings = SettingValues::default();
        for (name, value) in &row.contents.settings {
            // A value of a later release says nothing here.
            drop(setting::set(&mut settings, name, Some(value)));
        }
        let how = ShowContext::in_template(&policies, &settings, self.is_for_viewer);
        let show = |(id, object): (&ObjectId, &TenantObject)| {
            let shown = T::shown(info(row, *id, object.name()), object.clone(), &how)?;
            Some((object.name().to_string(), shown))
        };
        row.contents.objects.iter().filter_map(show).collect()
    }

    fn integration(&self, row: &TemplateRow, id: ObjectId) -> Option<Integration> {
        let opened = Opened::new(self.app, row.integration(id)?);
        let mut shown = match self.is_for_viewer {
            true => opened.redacted(),
            false => opened.shown(),
        };
        shown.info = info(row, id, &opened.row.definition.name);
        Some(shown)
    }
}

/// Nodes get no change for a template itself, so it has no configuration revision.
fn info(row: &TemplateRow, id: ObjectId, name: &ObjectName) -> ObjectInfo {
    let mut info = ObjectInfo::new(id, name.clone(), (row.revision, 0), row.created_at);
    info.updated_at = row.updated_at;
    info
}

/// The entry for the log of the organization.
pub(super) fn audit_of(
    app: &App,
    name: &ObjectName,
    before: Option<&TemplateRow>,
    after: Option<&TemplateRow>,
) -> Audit {
    let audited = |row: &TemplateRow| audited(app, row);
    Audit::of("templates", name)
        .before(&before.map(audited))
        .after(&after.map(audited))
}

/// The audit log removes secrets only from the members of the resource itself, and not from those of its entries.
fn audited(app: &App, row: &TemplateRow) -> Template {
    let how = Showing {
        app,
        is_for_viewer: true,
    };
    let mut shown = how.show(row);
    for issuer in shown.token_issuers.values_mut() {
        issuer.keys_url = issuer.keys_url.as_deref().map(secret_url::redacted);
        if let Some(keys) = &mut issuer.keys {
            tessera_domain::audit::remove_secret_key_members(keys);
        }
    }
    for integration in shown.integrations.values_mut() {
        abridge_for_audit(&mut integration.target);
    }
    shown
}

/// That of the webhook or the integration with this id.
fn signing_secret(app: &App, row: &TemplateRow, id: ObjectId) -> Option<WebhookSecret> {
    match row.contents.objects.get(&id) {
        Some(object) => object.clone().webhook_secret_mut().cloned(),
        None => Opened::new(app, row.integration(id)?).secrets?.signing,
    }
}
