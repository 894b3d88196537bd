//! Changes the tenant as an import needs it: a setting, shared policies, credentials.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, bail};
use tessera_api_types::{
    CredentialImport, ErrorCode, ImportResult, ImportedCredential, PolicyPut, PolicyRule,
    PolicyRules, Secret, TenantChange,
};
use tessera_login_methods::password::hash_password;
use tessera_sdk::rest::{Client, Wait};
use tessera_tenancy::Statements;

use super::found::{Device, Found, Location, Password, Remark, Rights};
use super::sharing::name_of;
use crate::output::note;

/// Credentials of one request: as many as the server takes.
const BATCH_LEN: usize = 1_000;

/// Lets devices subscribe to more than they may read, as mosquitto does.
pub(super) async fn filter_wide_subscriptions(client: &Client, tenant: &str) -> anyhow::Result<()> {
    let change = TenantChange::default().with_setting("wide_subscriptions", "filter");
    let call = client.api().patch_tenant(tenant, &change);
    let changed = call.wait(Wait::Applied).await;
    changed.context("setting wide_subscriptions=filter")?;
    note("the tenant has the setting wide_subscriptions=filter now");
    Ok(())
}

/// Creates the shared policies. The users of one that cannot be created get policies of their own.
pub(super) async fn create_policies(
    client: &Client,
    tenant: &str,
    found: &mut Found,
) -> anyhow::Result<()> {
    if let Some(statements) = &found.authority_policy {
        let name = name_of(statements);
        let ensured = ensure_policy(client, tenant, &name, statements).await;
        if let Err(reason) = ensured.with_context(|| format!("creating the policy {name}"))? {
            let text = format!("the `pattern` lines cannot become the policy {name}: {reason}");
            found.acl_remarks.push(Remark {
                location: Location::WholeFile,
                text,
                is_loss: found.devices.is_empty() || found.count_without_password() > 0,
            });
            found.authority_policy = None;
        }
    }
    let mut policies = BTreeMap::new();
    for device in &found.devices {
        if let Rights::NewPolicy { name, statements } = &device.rights {
            policies.insert(name, statements);
        }
    }
    let mut refused = BTreeSet::new();
    for (name, statements) in policies {
        let ensured = ensure_policy(client, tenant, name, statements).await;
        if let Err(reason) = ensured.with_context(|| format!("creating the policy {name}"))? {
            let text = format!("the users of {name} get policies of their own: {reason}");
            found
                .acl_remarks
                .push(Remark::note(Location::WholeFile, text));
            refused.insert(name.clone());
        }
    }
    for device in &mut found.devices {
        if let Rights::NewPolicy { name, statements } = &device.rights
            && refused.contains(name)
        {
            device.rights = Rights::Statements(statements.clone());
        }
    }
    Ok(())
}

/// The inner error says why the tenant cannot have this policy.
async fn ensure_policy(
    client: &Client,
    tenant: &str,
    name: &str,
    statements: &Statements,
) -> anyhow::Result<Result<(), String>> {
    let rules = rules_of(statements);
    match client.api().get_policy(tenant, name).await {
        Ok(existing) if existing.value.statements == rules => return Ok(Ok(())),
        Ok(_) => return Ok(Err("it was changed since an earlier import".to_owned())),
        Err(error) if error.code() == Some(ErrorCode::NotFound) => {}
        Err(error) => return Err(error.into()),
    }
    let mut put = PolicyPut::default();
    put.statements = rules;
    match client.api().put_policy(tenant, name, &put).await {
        Ok(_) => Ok(Ok(())),
        Err(error) if error.code() == Some(ErrorCode::QuotaExceeded) => Ok(Err(error.to_string())),
        Err(error) => Err(error.into()),
    }
}

/// Creates them in batches. Those that the server refuses become remarks, and are taken out of `found`.
pub(super) async fn create_credentials(
    client: &Client,
    tenant: &str,
    found: &mut Found,
) -> anyhow::Result<()> {
    let mut devices = std::mem::take(&mut found.devices);
    // Then the names of a batch stand together in the indexes of the database and of the nodes, and few pages are written.
    devices.sort_unstable_by(|a, b| a.username.as_str().cmp(b.username.as_str()));
    let count = devices.len();
    let mut created = Vec::with_capacity(count);
    let mut devices = devices.into_iter().peekable();
    while devices.peek().is_some() {
        let batch: Vec<Device> = devices.by_ref().take(BATCH_LEN).collect();
        let credentials = batch
            .iter()
            .map(credential)
            .collect::<anyhow::Result<_>>()?;
        // Only the last batch is waited for: nodes apply changes in their order.
        let wait = match devices.peek() {
            Some(_) => Wait::Committed,
            None => Wait::Applied,
        };
        let import = CredentialImport { credentials };
        let call = client.api().import_credentials(tenant, &import);
        let done = call.wait(wait).await;
        let so_far = created.len();
        let done = done.with_context(|| format!("importing; {so_far} of {count} are done"))?;
        for (device, result) in batch.into_iter().zip(&done.results) {
            match refusal(result) {
                None => created.push(device),
                Some(reason) => {
                    let text = format!("{}: {reason}", device.username);
                    found.remarks.push(Remark::loss(device.location, text));
                }
            }
        }
        if devices.peek().is_some() {
            note(&format!("{} of {count} …", created.len()));
        }
    }
    created.sort_by_key(|device| device.location);
    found.devices = created;
    Ok(())
}

fn credential(device: &Device) -> anyhow::Result<ImportedCredential> {
    let name = device.username.as_str();
    let mut credential = match &device.password {
        Password::Hash(hash) => {
            ImportedCredential::new(name, Secret::new(hash.as_str().to_owned()))
        }
        Password::Plain(password) => ImportedCredential::new(name, salted_hash(password)?),
        Password::None => ImportedCredential::without_secret(name),
    };
    match &device.rights {
        Rights::Unnamed => bail!("the rights of {name:?} are not known"),
        Rights::Everything => credential.everything = true,
        Rights::Statements(statements) => {
            credential.policy = Some(PolicyRules {
                statements: rules_of(statements),
            });
        }
        Rights::NewPolicy { name, .. } | Rights::ExistingPolicy(name) => {
            credential.policy_name = Some(name.clone());
        }
    }
    Ok(credential)
}

pub(super) fn salted_hash(password: &str) -> anyhow::Result<Secret> {
    let mut salt = [0; 16];
    getrandom::fill(&mut salt).context("getting random bytes")?;
    Ok(Secret::new(
        hash_password(password.as_bytes(), salt).as_str().to_owned(),
    ))
}

fn rules_of(statements: &Statements) -> Vec<PolicyRule> {
    statements
        .as_slice()
        .iter()
        .cloned()
        .map(PolicyRule::from)
        .collect()
}

/// Why a credential was not created.
fn refusal(result: &ImportResult) -> Option<String> {
    if result.id.is_some() {
        return None;
    }
    let reasons = result.errors.iter().map(|error| error.detail.as_str());
    Some(reasons.collect::<Vec<_>>().join("; "))
}
