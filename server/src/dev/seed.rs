//! Creates the first data of a new installation through the public API: an organization, a tenant with high limits, a
//! tenant with low limits, their credentials, an API key, and two [`user`]s.
//!
//! Later starts keep this data. If a start was killed after it created a secret and before it stored it, the next start
//! replaces the secret.

pub(crate) mod user;

use std::path::Path;
use std::time::Duration;

use tessera_api_types::{
    CredentialDetails, ErrorCode, NewApiKey, NewCredential, OrganizationCreate, Role, Secret,
    TenantDefinition,
};
use tessera_sdk::rest::{Api, Client, Error};
use tessera_tenancy::{GeneratedSecret, KeyId, SecretKind};
use tokio::time::{Instant, sleep};

use super::private_file;
use tessera_api_types::context::{Context, Login, TenantContext};

/// The slug of the organization that owns the tenants.
pub(crate) const ORGANIZATION: &str = "demo";
/// The name of the tenant's key among its API keys.
const API_KEY_NAME: &str = "tessera dev";
/// How long a node may take to apply the new configuration.
const APPLY_TIMEOUT: Duration = Duration::from_secs(30);
const CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// The most nodes that are read.
const NODES_MAX: usize = 10_000;

struct TenantSeed {
    slug: &'static str,
    plan: &'static str,
    devices: &'static [&'static str],
    has_api_key: bool,
}

/// The ready file and the examples in the banner use the first one.
const TENANTS: [TenantSeed; 2] = [
    TenantSeed {
        slug: "demo",
        plan: "dev",
        devices: &["device-1", "device-2"],
        has_api_key: true,
    },
    TenantSeed {
        slug: "tiny",
        plan: "free",
        devices: &["device-1"],
        has_api_key: false,
    },
];

/// Errors of creating the first data.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SeedError {
    #[error("{doing}: {source}")]
    Api { doing: String, source: Error },
    #[error("writing {path}: {source}")]
    Write {
        path: String,
        source: std::io::Error,
    },
    #[error("the API did not show the link of the user's invitation")]
    NoLink,
    #[error("the API did not show the secret of a new credential")]
    NoSecret,
    #[error("no node has applied configuration revision {revision} after {} s", APPLY_TIMEOUT.as_secs())]
    NotApplied { revision: u64 },
}

impl SeedError {
    /// Whether the API refused the platform key.
    pub(crate) fn is_unauthenticated(&self) -> bool {
        match self {
            Self::Api { source, .. } => source.code() == Some(ErrorCode::Unauthenticated),
            Self::Write { .. } | Self::NoLink | Self::NoSecret | Self::NotApplied { .. } => false,
        }
    }
}

fn api(doing: impl Into<String>) -> impl FnOnce(Error) -> SeedError {
    let doing = doing.into();
    move |source| SeedError::Api { doing, source }
}

/// `None` if the API has no such resource.
pub(super) fn if_found<T>(response: Result<T, Error>) -> Result<Option<T>, Error> {
    match response {
        Err(error) if error.code() == Some(ErrorCode::NotFound) => Ok(None),
        other => other.map(Some),
    }
}

/// Creates the tenants and their secrets, and adds them to `context`. Secrets in `previous` that are still valid are kept.
/// Writes the context to `path` after each secret. Returns the configuration revision that nodes must apply.
pub(crate) async fn seed(
    client: &Client,
    previous: Option<&Context>,
    context: &mut Context,
    path: &Path,
) -> Result<u64, SeedError> {
    ensure_organization(client).await?;
    let mut newest = 0;
    for seed in &TENANTS {
        let known = previous.and_then(|previous| previous.tenant(Some(seed.slug)));
        context.tenants.push(TenantContext {
            slug: seed.slug.to_owned(),
            plan: seed.plan.to_owned(),
            api_key: known.and_then(|tenant| tenant.api_key.clone()),
            credentials: known
                .map(|tenant| tenant.credentials.clone())
                .unwrap_or_default(),
        });
    }
    // The file now has the earlier secrets, so a crash after this point does not lose them.
    save(context, path)?;
    for at in 0..TENANTS.len() {
        newest = newest.max(seed_tenant(client, at, context, path).await?);
    }
    Ok(newest)
}

/// Waits until a node has applied the revision. Returns how many live nodes have applied it, and how many there are.
pub(crate) async fn until_applied(
    client: &Client,
    revision: u64,
    expected: usize,
) -> Result<usize, SeedError> {
    let deadline = Instant::now() + APPLY_TIMEOUT;
    loop {
        let nodes = client
            .api()
            .list_nodes()
            .collect(NODES_MAX)
            .await
            .map_err(api("reading the nodes"))?;
        let applied = nodes
            .iter()
            .filter(|node| node.live && node.applied_revision >= Some(revision))
            .count();
        if applied >= expected {
            return Ok(applied);
        }
        if Instant::now() >= deadline {
            return Err(SeedError::NotApplied { revision });
        }
        sleep(CHECK_INTERVAL).await;
    }
}

async fn ensure_organization(client: &Client) -> Result<(), SeedError> {
    let create = OrganizationCreate {
        slug: ORGANIZATION.to_owned(),
        name: None,
    };
    match client.api().get_organization(ORGANIZATION).await {
        Ok(_) => return Ok(()),
        Err(error) if error.code() == Some(ErrorCode::NotFound) => {}
        Err(error) => return Err(api("reading the organization")(error)),
    }
    client
        .api()
        .create_organization(&create)
        .await
        .map_err(api("creating the organization"))?;
    Ok(())
}

async fn seed_tenant(
    client: &Client,
    at: usize,
    context: &mut Context,
    path: &Path,
) -> Result<u64, SeedError> {
    let seed = &TENANTS[at];
    let mut definition = TenantDefinition::new(seed.plan);
    definition.organization = Some(ORGANIZATION.to_owned());
    let tenant = client
        .api()
        .ensure_tenant(seed.slug, &definition)
        .await
        .map_err(api(format!("creating tenant {}", seed.slug)))?;
    context.tenants[at].plan = tenant.plan.to_string();
    let mut newest = tenant.config_revision;
    let rest = client.api();
    for (position, device) in seed.devices.iter().enumerate() {
        let known = context.tenants[at].login(Some(device));
        let found = credential(rest, seed.slug, device).await?;
        let step = credential_step(known, found.as_ref());
        let (login, revision) = match step {
            CredentialStep::Keep { login, revision } => (login, revision),
            CredentialStep::Create => {
                create_credential_secret(rest, seed.slug, device, found.as_ref()).await?
            }
        };
        newest = newest.max(revision);
        let logins = &mut context.tenants[at].credentials;
        logins.retain(|known| known.username != login.username);
        logins.insert(position.min(logins.len()), login);
        save(context, path)?;
    }
    if seed.has_api_key {
        let known = context.tenants[at].api_key.take();
        context.tenants[at].api_key = Some(ensure_api_key(rest, seed.slug, known).await?);
        save(context, path)?;
    }
    Ok(newest)
}

async fn credential(
    rest: Api<'_>,
    tenant: &str,
    device: &str,
) -> Result<Option<CredentialDetails>, SeedError> {
    let found = if_found(rest.get_credential(tenant, device).await);
    let found = found.map_err(api(format!("reading credential {device}")))?;
    Ok(found.map(|found| found.value))
}

#[derive(Debug, PartialEq, Eq)]
enum CredentialStep {
    /// The credential exists and its secret is known.
    Keep { login: Login, revision: u64 },
    /// The credential is missing, or its secret is not known.
    Create,
}

fn credential_step(known: Option<&Login>, found: Option<&CredentialDetails>) -> CredentialStep {
    match (known, found) {
        (Some(login), Some(found)) if is_secret_of(&login.password, found) => {
            CredentialStep::Keep {
                login: login.clone(),
                revision: found.config_revision,
            }
        }
        (Some(_) | None, Some(_) | None) => CredentialStep::Create,
    }
}

fn is_secret_of(secret: &Secret, credential: &CredentialDetails) -> bool {
    let key_id = key_id(SecretKind::Device, secret);
    credential
        .secrets
        .iter()
        .any(|secret| Some(secret.key_id) == key_id)
}

pub(super) fn key_id(kind: SecretKind, secret: &Secret) -> Option<KeyId> {
    GeneratedSecret::parse(kind, secret.expose())
        .ok()
        .map(|secret| secret.key_id())
}

async fn create_credential_secret(
    rest: Api<'_>,
    tenant: &str,
    device: &str,
    found: Option<&CredentialDetails>,
) -> Result<(Login, u64), SeedError> {
    let doing = api(format!("creating credential {device}"));
    let made = match found {
        Some(found) => rest.rotate_credential(tenant, &found.id.to_string()).await,
        None => {
            let mut new = NewCredential::new(device);
            new.everything = true;
            rest.create_credential(tenant, &new).await
        }
    }
    .map_err(doing)?
    .value;
    let login = Login {
        username: made.credential.mqtt_username,
        password: made.secret.ok_or(SeedError::NoSecret)?,
    };
    Ok((login, made.credential.config_revision))
}

async fn ensure_api_key(
    rest: Api<'_>,
    tenant: &str,
    known: Option<Secret>,
) -> Result<Secret, SeedError> {
    let known_id = known
        .as_ref()
        .and_then(|known| key_id(SecretKind::ApiKey, known));
    let mut keys = rest.list_api_keys(tenant);
    let mut lost = Vec::new();
    // The keys are read page by page, because the tenant may have many others.
    while let Some(key) = keys
        .next()
        .await
        .map_err(api("reading the tenant's API keys"))?
    {
        match known {
            Some(known) if Some(key.key_id) == known_id => return Ok(known),
            Some(_) | None if key.name == API_KEY_NAME => lost.push(key),
            Some(_) | None => {}
        }
    }
    for lost in lost {
        let doing = api("deleting an API key whose secret is lost");
        rest.delete_api_key(tenant, &lost.id.to_string())
            .await
            .map_err(doing)?;
    }
    let made = rest
        .create_api_key(tenant, &NewApiKey::new(API_KEY_NAME, Role::TenantAdmin))
        .await
        .map_err(api("creating the tenant's API key"))?;
    Ok(made.value.secret)
}

fn save(context: &Context, path: &Path) -> Result<(), SeedError> {
    let json = serde_json::to_vec_pretty(context).map_err(std::io::Error::other);
    json.and_then(|json| private_file::replace(path, &json))
        .map_err(|source| SeedError::Write {
            path: path.display().to_string(),
            source,
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use tessera_tenancy::CredentialId;

    fn secret(seed: u8) -> Secret {
        let random = [seed; tessera_tenancy::secret::RANDOM_LEN];
        let secret = GeneratedSecret::from_random(SecretKind::Device, random);
        Secret::new(secret.expose().to_owned())
    }

    fn credential(secrets: &[&Secret]) -> CredentialDetails {
        let then: serde_json::Value = "2026-01-01T00:00:00Z".into();
        let live = secrets.iter().map(|secret| {
            let key_id = key_id(SecretKind::Device, secret).unwrap();
            serde_json::json!({"key_id": key_id, "created_at": then})
        });
        serde_json::from_value(serde_json::json!({
            "id": CredentialId::from_bytes([1; 16]), "username": "device-1",
            "mqtt_username": "demo.device-1", "policy": null,
            "secrets": live.collect::<Vec<_>>(), "revision": 1, "config_revision": 7,
            "created_at": then, "updated_at": then,
        }))
        .unwrap()
    }

    fn login(password: Secret) -> Login {
        Login {
            username: "demo.device-1".into(),
            password,
        }
    }

    #[test]
    fn a_credential_is_kept_only_if_its_secret_is_known_and_valid() {
        let (ours, other) = (secret(1), secret(2));
        let known = login(ours.clone());
        let kept = CredentialStep::Keep {
            login: known.clone(),
            revision: 7,
        };
        for (known, found, step) in [
            (Some(&known), Some(credential(&[&ours])), &kept),
            (Some(&known), Some(credential(&[&other, &ours])), &kept),
            (
                Some(&known),
                Some(credential(&[&other])),
                &CredentialStep::Create,
            ),
            (None, Some(credential(&[&ours])), &CredentialStep::Create),
            (Some(&known), None, &CredentialStep::Create),
            (None, None, &CredentialStep::Create),
        ] {
            assert_eq!(&credential_step(known, found.as_ref()), step);
        }
        let damaged = login(Secret::new("tsd_x".into()));
        let found: CredentialDetails = credential(&[&ours]);
        assert_eq!(
            credential_step(Some(&damaged), Some(&found)),
            CredentialStep::Create
        );
    }
}
