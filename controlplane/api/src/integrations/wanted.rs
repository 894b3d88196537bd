//! What a request or a template wants an integration to be, and the writes that make it so.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;
use tessera_api_types::{ErrorCode, IntegrationPut, IntegrationTarget, Secret, TargetSettings};
use tessera_domain::Violation;
use tessera_domain::integration::{
    DEFINITIONS_BYTES_MAX, Definition, FORMER_FILTERS_MAX, Pause, check_consumers,
    check_filter_levels, check_filters,
};
use tessera_store::{IntegrationNew, Tx};
use tessera_tenancy::integration::{self, Direction};
use tessera_tenancy::{CredentialId, LimitCode, ObjectId, ObjectName, Policy, TenantId};

use super::opened::Opened;
use super::secrets::{Secrets, TargetSecrets};
use super::target;
use crate::app::App;
use crate::error::ApiError;
use crate::random::random_bytes;
use crate::tenants::logins::webhook_secret;

/// A checked integration.
pub(crate) struct Wanted {
    pub(crate) definition: Definition,
    direction: Direction,
    /// The template that it is a copy from.
    template: Option<ObjectId>,
    pub(crate) secrets: Secrets,
    pub(crate) new_signing_secret: Option<Secret>,
}

impl Wanted {
    pub(crate) fn read(
        app: &App,
        name: ObjectName,
        mut put: IntegrationPut,
        former: Option<&Opened>,
    ) -> Result<Self, ApiError> {
        let consumers = put.consumers.unwrap_or(1);
        let filters = check_filters(&put.filters).and_then(|()| check_filter_levels(&put.filters));
        let mut faults = Vec::from_iter(filters.err());
        faults.extend(check_consumers(consumers).err());
        let former_target = former.map(|former| &former.target);
        faults.extend(target::check_and_complete(
            &mut put.target,
            former_target,
            &app.allowed_networks,
        ));
        if !faults.is_empty() {
            return Err(ApiError::invalid(faults));
        }
        if let Some(former) = former {
            check_unchangeable(former, &put.target, consumers)?;
        }
        let mut secrets = take_secrets(&mut put.target, former)?;
        let mut new_signing_secret = None;
        if put.target.http.is_some() && secrets.signing.is_none() {
            let new = secrets.signing.insert(webhook_secret()?);
            new_signing_secret = Some(Secret::new(new.expose().to_owned()));
        }
        let mut definition = Definition {
            name,
            filters: put.filters,
            former_filters: Vec::new(),
            consumers,
            removed_consumers: BTreeSet::new(),
            pause: next_pause(former, put.paused),
            target: json!(put.target),
            secret_names: secrets.target.names(),
            header_names: secrets
                .target
                .headers
                .iter()
                .flat_map(BTreeMap::keys)
                .cloned()
                .collect(),
        };
        if let Some(former) = former {
            succeed(&mut definition, former)?;
        }
        let direction = if put.target.is_inward() {
            Direction::In
        } else {
            Direction::Out
        };
        Ok(Self {
            definition,
            direction,
            template: None,
            secrets,
            new_signing_secret,
        })
    }

    /// The copy of a template's integration. It has its own login, and all else from the original.
    pub(crate) fn copy_of(
        original: &Opened,
        paused: Option<bool>,
        former: Option<&Opened>,
    ) -> Result<Self, ApiError> {
        let Some(shared) = original.secrets.clone() else {
            let detail = "the template has lost its secrets; save it again with them";
            return Err(ApiError::new(ErrorCode::TemplateConflict, detail));
        };
        let own = former.and_then(|former| former.secrets.clone());
        let login = own.map_or_else(Secrets::generate, Ok)?.login;
        let mut definition = original.row.definition.clone();
        definition.pause = next_pause(former, paused);
        if let Some(former) = former {
            succeed(&mut definition, former)?;
        }
        Ok(Self {
            definition,
            direction: Direction::Out,
            template: original.row.template.as_ref().map(|template| template.id),
            secrets: Secrets { login, ..shared },
            new_signing_secret: None,
        })
    }

    pub(crate) async fn create(
        &self,
        app: &App,
        tx: &mut Tx,
        tenant: TenantId,
    ) -> Result<ObjectId, ApiError> {
        let quotas = tx.quotas(tenant).await?;
        let max = quotas.effective().at_most(LimitCode::Integrations);
        if quotas.integrations >= max {
            let detail = format!(
                "the tenant has reached its limit `integrations` of {max}; delete one, or ask for a higher limit"
            );
            return Err(ApiError::new(ErrorCode::QuotaExceeded, detail));
        }
        let (id, username) = (
            ObjectId::from_bytes(random_bytes()?),
            integration::username(&self.definition.name),
        );
        let new = IntegrationNew {
            id,
            credential: CredentialId::new(random_bytes()?, &username),
            template: self.template,
            policy: self.policy(id)?,
            definition: self.definition.clone(),
            secrets: self.secrets.at_rest(app, tenant, id)?,
            created_at: None,
        };
        if tx.create_integration(tenant, &new).await? {
            return Ok(id);
        }
        let detail = format!(
            "the integration needs the username `{username}`, which a credential has; choose another name"
        );
        Err(ApiError::new(ErrorCode::UsernameTaken, detail))
    }

    pub(crate) async fn replace(
        &self,
        app: &App,
        tx: &mut Tx,
        former: &Opened,
    ) -> Result<ObjectId, ApiError> {
        let row = &former.row;
        if self.definition.filters != row.definition.filters {
            tx.set_integration_policy(row, &self.policy(row.id)?)
                .await?;
            tx.order_subscribing(row.id).await?;
        }
        let has_new_secrets = former.secrets.as_ref() != Some(&self.secrets);
        if has_new_secrets {
            let secrets = self.secrets.at_rest(app, row.tenant, row.id)?;
            match &former.secrets {
                Some(old) if old.login == self.secrets.login => {
                    tx.set_sealed_secrets(row.id, &secrets).await?;
                }
                Some(_) | None => tx.set_integration_secrets(row, &secrets).await?,
            }
        }
        let had = row.template.as_ref().map(|template| template.id);
        let new_template = self.template.filter(|template| had != Some(*template));
        if let Some(template) = new_template {
            tx.set_integration_template(row.id, template).await?;
        }
        if has_new_secrets || new_template.is_some() || self.definition != row.definition {
            tx.revise_integration(row.id, &self.definition).await?;
        }
        Ok(row.id)
    }

    fn policy(&self, id: ObjectId) -> Result<Policy, Violation> {
        integration::policy(id, &self.definition.filters, self.direction)
            .map_err(|error| Violation::new("/filters", "invalid_filter", error.to_string()))
    }
}

/// New settings end the pause after a restore. Any other pause lasts until `paused` ends it.
fn next_pause(former: Option<&Opened>, paused: Option<bool>) -> Option<Pause> {
    let pause = former.and_then(|former| former.row.definition.pause);
    let pause = pause.filter(|pause| *pause != Pause::Restored);
    paused.map_or(pause, |paused| {
        paused.then(|| pause.unwrap_or(Pause::Requested))
    })
}

/// Each of these changes would strand the backlog.
pub(crate) fn check_unchangeable(
    former: &Opened,
    target: &IntegrationTarget,
    consumers: u8,
) -> Result<(), ApiError> {
    let change = if former.target.kind() != target.kind() {
        "its type of target"
    } else if former.target.is_inward() != target.is_inward() {
        "its direction"
    } else if (former.row.definition.consumers == 1) != (consumers == 1) {
        "between one and several consumers"
    } else {
        return Ok(());
    };
    let detail = format!("an integration cannot change {change}; create a new one instead");
    Err(ApiError::new(ErrorCode::IntegrationConflict, detail))
}

/// Takes the secrets out of a target, and adds the stored ones that it omits.
fn take_secrets(
    target: &mut IntegrationTarget,
    former: Option<&Opened>,
) -> Result<Secrets, ApiError> {
    let given = TargetSecrets::take_from(target);
    let fault = |name: &str, code, detail: &str| {
        Violation::new(format!("/target/{}/{name}", target.kind()), code, detail)
    };
    let (mut needed, why) = match former {
        // Otherwise, whoever may change the address could read the secrets.
        Some(former) if !target::is_same_server(&former.target, target) => (
            former.row.definition.secret_names.clone(),
            "must be given again, because the server or its security settings have changed",
        ),
        Some(former) => (
            former.missing_secrets(),
            "must be given again, because it is no longer stored",
        ),
        None => (Vec::new(), ""),
    };
    needed.retain(|name| !given.names().contains(name));
    if !needed.is_empty() {
        return Err(ApiError::invalid(
            needed
                .iter()
                .map(|name| fault(name, "secret_needed", why))
                .collect(),
        ));
    }
    let mut secrets = former
        .and_then(|former| former.secrets.clone())
        .map_or_else(Secrets::generate, Ok)?;
    secrets.target = given.or_stored(secrets.target);
    if target
        .kafka
        .as_ref()
        .is_some_and(|kafka| kafka.username.is_some())
        && secrets.target.password.is_none()
    {
        return Err(fault("password", "missing", "is required with `username`").into());
    }
    let has_certificate = match target.settings() {
        Some(TargetSettings::Kafka(kafka)) => kafka.client_certificate.is_some(),
        Some(TargetSettings::Mqtt(mqtt)) => mqtt.client_certificate.is_some(),
        Some(TargetSettings::Http(_) | TargetSettings::Postgresql(_)) | None => false,
    };
    if has_certificate && secrets.target.client_key.is_none() {
        return Err(fault(
            "client_key",
            "missing",
            "is required with `client_certificate`",
        )
        .into());
    }
    Ok(secrets)
}

/// A former filter may be forgotten only after the consumers have unsubscribed from it.
fn succeed(definition: &mut Definition, former: &Opened) -> Result<(), ApiError> {
    definition.succeed(&former.row.definition);
    if definition.former_filters.len() > FORMER_FILTERS_MAX && !former.has_subscribed() {
        let detail = format!(
            "more than {FORMER_FILTERS_MAX} topic filters were removed, and the last change is not in effect yet; \
             try again when the integration is active"
        );
        return Err(ApiError::new(ErrorCode::IntegrationConflict, detail));
    }
    definition.former_filters.truncate(FORMER_FILTERS_MAX);
    Ok(())
}

pub(crate) async fn check_total_size(tx: &mut Tx, tenant: TenantId) -> Result<(), ApiError> {
    let bytes = tx.integration_bytes(tenant).await?;
    if bytes <= DEFINITIONS_BYTES_MAX {
        return Ok(());
    }
    let detail = format!(
        "the settings of a tenant's integrations may have {DEFINITIONS_BYTES_MAX} bytes together, and would have {bytes}"
    );
    Err(ApiError::new(ErrorCode::QuotaExceeded, detail))
}
