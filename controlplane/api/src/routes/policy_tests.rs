//! `/v1/tenants/{tenant}/policies/test`

use axum::response::Response;
use tessera_api_types::{PolicyDecision, PolicyRule, PolicyTest, PolicyVariable};
use tessera_domain::explain::{AccessRequest, explain, variables_of};
use tessera_domain::labels::Labels;
use tessera_domain::{Scope, Violation};
use tessera_store::{CredentialRef, Tx};
use tessera_tenancy::{Action, DeviceUsername, Policy, TenantId, VariableValues};
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Body};
use crate::request::outcome::Outcome;
use crate::request::write::{Write, WriteParams};
use crate::routes::credentials::found;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::tenants::logins::{PolicyChoice, SharedPolicies};

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(test_policy)))
}

/// Tells whether a device may do something, and by which statement.
///
/// Nothing is changed, and no device is needed. Nodes decide by the same code.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/policies/test", tag = "policies",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams),
    request_body = PolicyTest,
    responses((status = 200, body = PolicyDecision, description = "What the policy says")))]
async fn test_policy(
    write: Write,
    At(tenant): At<String>,
    body: Body<PolicyTest>,
) -> Result<Response, ApiError> {
    let test = body.value;
    let action = Action::from(test.action);
    let topic = topic_of(action, test.topic.clone())?;
    write
        .in_tenant(
            &[Scope::CredentialsRead],
            &tenant,
            &body.bytes,
            |tx, tenant| {
                Box::pin(async move {
                    let (username, mut labels, policy) = asked(tx, tenant.id, &test).await?;
                    labels.extend(test.labels);
                    let values = VariableValues {
                        labels: &labels,
                        claims: &test.claims,
                    };
                    let access = AccessRequest {
                        action,
                        username: &username,
                        client_id: test.client_id.as_deref().unwrap_or(username.as_str()),
                        values,
                        topic: &topic,
                        wide_subscriptions: tenant.settings.effective().wide_subscriptions,
                    };
                    let explained = explain(&policy, &access);
                    let reason = explained.reason.to_owned();
                    let mut decision = PolicyDecision::new(explained.allowed, reason);
                    decision.statement = explained.statement.map(PolicyRule::from);
                    decision.nearest = explained.nearest.map(PolicyRule::from);
                    decision.variables = shown_variables(&policy, values);
                    let config = tx.config_revision().await?;
                    Ok(Outcome::shown(&decision, config).unaudited())
                })
            },
        )
        .await
}

fn shown_variables(policy: &Policy, values: VariableValues<'_>) -> Vec<PolicyVariable> {
    let each = variables_of(policy, values).into_iter();
    each.map(|(name, value)| PolicyVariable::new(name.to_string(), value.map(str::to_owned)))
        .collect()
}

fn topic_of(action: Action, topic: Option<String>) -> Result<String, Violation> {
    match (action, topic) {
        (Action::Connect, None) => Ok(String::new()),
        (Action::Connect, Some(_)) => {
            let detail = "is not needed to connect: leave it out";
            Err(Violation::new("/topic", "not_needed", detail))
        }
        (_, Some(topic)) if !topic.is_empty() => Ok(topic),
        (_, _) => Err(Violation::new(
            "/topic",
            "missing",
            "is required for this action",
        )),
    }
}

/// The labels and the policy of a device whose name this login confirms.
async fn rights_by_login(
    tx: &mut Tx,
    tenant: TenantId,
    login: &str,
    username: &DeviceUsername,
) -> Result<(Labels, Policy), ApiError> {
    let objects = tx.all_objects(tenant).await?;
    let named = objects
        .iter()
        .filter(|row| row.object.name().as_str() == login || row.id.to_string() == login);
    let logins = named.filter_map(|row| Some((&row.object, row.object.policy_of_devices()?)));
    let [(login, policy)] = Vec::from_iter(logins)[..] else {
        let detail = "must be the name or id of exactly one certificate authority, token issuer or login webhook";
        return Err(Violation::new("/login", "invalid_value", detail).into());
    };
    let name = CredentialRef::Username(username.clone());
    if let Some(row) = tx.credential(tenant, &name).await?
        && let own = row.resolved_policy()
        && (row.record().decides_for(login) || !own.allows_connect())
    {
        return Ok((row.labels, own));
    }
    let policies = SharedPolicies::read(tx, tenant).await?;
    let statements = |id| policies.get(id).map(|shared| shared.statements.clone());
    Ok((Labels::new(), policy.resolved(statements)))
}

/// Who asks, the labels of its credential, and the policy that decides.
async fn asked(
    tx: &mut Tx,
    tenant: TenantId,
    test: &PolicyTest,
) -> Result<(DeviceUsername, Labels, Policy), ApiError> {
    let (username, labels, own) = match (&test.credential, &test.username) {
        (Some(name), None) => {
            let row = found(tx, tenant, name).await?;
            let policy = row.resolved_policy();
            (row.username, row.labels, Some(policy))
        }
        (None, name) => {
            let name = name.as_deref().unwrap_or("device");
            (
                tessera_domain::text::check_username("/username", name)?,
                Labels::new(),
                None,
            )
        }
        (Some(_), Some(_)) => {
            let detail = "cannot be combined with `credential`";
            return Err(Violation::new("/username", "one_of_two", detail).into());
        }
    };
    let choice = PolicyChoice::read(test.policy.clone(), test.policy_name.clone(), false)?;
    if let Some(login) = &test.login {
        if choice.is_some() {
            let detail = "cannot be combined with `policy` or `policy_name`";
            return Err(Violation::new("/login", "one_of_two", detail).into());
        }
        let (labels, policy) = rights_by_login(tx, tenant, login, &username).await?;
        return Ok((username, labels, policy));
    }
    let Some(choice) = choice else {
        let detail = "is required, or `policy_name` or `policy` in its place";
        let own = own.ok_or_else(|| Violation::new("/credential", "missing", detail))?;
        return Ok((username, labels, own));
    };
    let policies = SharedPolicies::read(tx, tenant).await?;
    let statements = |id| policies.get(id).map(|shared| shared.statements.clone());
    Ok((
        username,
        labels,
        policies.find(choice)?.resolved(statements),
    ))
}
