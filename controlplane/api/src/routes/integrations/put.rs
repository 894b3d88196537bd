//! Creates an integration, or replaces its settings.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::json;
use tessera_api_types::{ErrorCode, IntegrationPut, IntegrationTarget, Secret, TargetSettings};
use tessera_domain::Violation;
use tessera_domain::integration::{
    DEFINITIONS_BYTES_MAX, Definition, FORMER_FILTERS_MAX, Pause, check_consumers, check_filters,
};
use tessera_store::{IntegrationNew, TenantRow, Tx};
use tessera_tenancy::integration::{self, Direction};
use tessera_tenancy::{
    ClusterLevel, CredentialId, LimitCode, ObjectId, ObjectName, Policy, TenantId,
};

use super::lookup::no_such;
use crate::app::App;
use crate::error::ApiError;
use crate::integrations::opened::Opened;
use crate::integrations::secrets::{Secrets, TargetSecrets};
use crate::integrations::target;
use crate::logins::webhook_secret;
use crate::outcome::{Audited, Outcome};
use crate::precondition::Precondition;
use crate::random::random_bytes;
use crate::restoring::refuse_while_restoring_logins;

/// What a checked request asks for.
struct Wanted {
    definition: Definition,
    direction: Direction,
    secrets: Secrets,
    new_signing_secret: Option<Secret>,
}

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
        Some(former) => precondition.check(former.row.revision)?,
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

impl Wanted {
    fn read(
        app: &App,
        name: ObjectName,
        mut put: IntegrationPut,
        former: Option<&Opened>,
    ) -> Result<Self, ApiError> {
        let consumers = put.consumers.unwrap_or(1);
        let mut faults = Vec::from_iter(check_filters(&put.filters).err());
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
        let pause = former.and_then(|former| former.row.definition.pause);
        let pause = pause.filter(|pause| *pause != Pause::Restored);
        let mut definition = Definition {
            name,
            filters: put.filters,
            former_filters: Vec::new(),
            consumers,
            removed_consumers: BTreeSet::new(),
            pause: put.paused.map_or(pause, |paused| {
                paused.then(|| pause.unwrap_or(Pause::Requested))
            }),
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
            secrets,
            new_signing_secret,
        })
    }

    async fn create(&self, app: &App, tx: &mut Tx, tenant: TenantId) -> Result<ObjectId, ApiError> {
        app.require_raised_level(ClusterLevel::INTEGRATIONS, "an integration")?;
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

    async fn replace(&self, app: &App, tx: &mut Tx, former: &Opened) -> Result<ObjectId, ApiError> {
        let row = &former.row;
        if self.definition.filters != row.definition.filters {
            tx.set_integration_policy(row, &self.policy(row.id)?)
                .await?;
        }
        let has_new_secrets = former.secrets.as_ref() != Some(&self.secrets);
        if has_new_secrets {
            tx.set_integration_secrets(row, &self.secrets.at_rest(app, row.tenant, row.id)?)
                .await?;
        }
        if has_new_secrets || self.definition != row.definition {
            tx.revise_integration(row.id, &self.definition).await?;
        }
        Ok(row.id)
    }

    fn policy(&self, id: ObjectId) -> Result<Policy, Violation> {
        integration::policy(id, &self.definition.filters, self.direction)
            .map_err(|error| Violation::new("/filters", "invalid_filter", error.to_string()))
    }
}

/// Each of these changes would strand the backlog.
fn check_unchangeable(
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

async fn check_total_size(tx: &mut Tx, tenant: TenantId) -> Result<(), ApiError> {
    let bytes = tx.integration_bytes(tenant).await?;
    if bytes <= DEFINITIONS_BYTES_MAX {
        return Ok(());
    }
    let detail = format!(
        "the settings of a tenant's integrations may have {DEFINITIONS_BYTES_MAX} bytes together, and would have {bytes}"
    );
    Err(ApiError::new(ErrorCode::QuotaExceeded, detail))
}
