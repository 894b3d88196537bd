//! What bodies say of passwords, certificates and policies, checked and made ready to be stored.

use std::sync::Arc;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use tessera_api_types::{PolicyRules, Secret, SecretForm};
use tessera_domain::template::Contents;
use tessera_domain::text::check_password;
use tessera_domain::{Violation, login, policy};
use tessera_login_methods::password::{hash_password, password_matches};
use tessera_login_methods::scram::{scram_keys, scram_salt};
use tessera_store::{SecretNew, StoreError, Tx};
use tessera_tenancy::object::{SharedPolicy, WebhookSecret};
use tessera_tenancy::{
    CertificateFingerprint, CredentialId, GeneratedSecret, ObjectId, ObjectName, ObjectType,
    PasswordHash, Policy, SecretKind, Statement, TenantId, TenantObject,
};

use crate::app::App;
use crate::error::ApiError;
use crate::input::list::unix_now;
use crate::random::random_bytes;

/// Random bytes of a webhook's secret: as many as the HMAC has.
const WEBHOOK_SECRET_BYTES: usize = 32;

/// The policy that a body names.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PolicyChoice {
    /// One of its own, or everything.
    Own(Policy),
    /// A shared one, by name.
    Shared(ObjectName),
}

impl PolicyChoice {
    /// Reads `policy`, `policy_name` and `everything`. `None`: the body has none of them.
    pub(crate) fn read(
        policy: Option<PolicyRules>,
        name: Option<String>,
        everything: bool,
    ) -> Result<Option<Self>, Violation> {
        let choice = match (policy, name, everything) {
            (None, None, false) => return Ok(None),
            (None, None, true) => Self::Own(Policy::AllowAll),
            // A text that is no name at all finds nothing either. The database would not even take some of them.
            (None, Some(name), false) => Self::Shared(name.parse().map_err(|_| unknown_policy())?),
            (Some(policy), None, false) => {
                let statements = policy.statements.into_iter().map(Statement::from);
                Self::Own(policy::check("/policy/statements", statements.collect())?)
            }
            (Some(_), Some(_), false) => {
                let detail = "cannot be combined with `policy`";
                return Err(Violation::new("/policy_name", "one_of_two", detail));
            }
            (_, _, true) => {
                let detail = "cannot be combined with `policy` or `policy_name`";
                return Err(Violation::new("/everything", "one_of_two", detail));
            }
        };
        Ok(Some(choice))
    }

    /// The policy as it is stored.
    pub(crate) async fn find(self, tx: &mut Tx, tenant: TenantId) -> Result<Policy, ApiError> {
        let name = match self {
            Self::Own(policy) => return Ok(policy),
            Self::Shared(name) => name,
        };
        let found = tx.object(tenant, ObjectType::Policy, name.as_str()).await?;
        let found = found.ok_or_else(unknown_policy)?;
        Ok(Policy::Shared(found.id))
    }
}

/// Whether a tenant has a policy: a shared one, or that of a credential, a token issuer, a certificate authority or a login webhook.
pub(crate) async fn has_policy(tx: &mut Tx, tenant: TenantId) -> Result<bool, StoreError> {
    let all = tx.all_objects(tenant).await?;
    Ok(all.iter().any(|row| is_or_has_policy(&row.object)) || tx.has_own_policy(tenant).await?)
}

pub(crate) fn is_or_has_policy(object: &TenantObject) -> bool {
    let own = object.policy_of_devices();
    matches!(object, TenantObject::Policy(_)) || own.is_some_and(|own| *own != Policy::AllowAll)
}

/// The policy of a new login whose body names none. Where others are limited, that was most likely forgotten.
pub(crate) fn unnamed_policy(has_policy: bool) -> Result<Policy, Violation> {
    if !has_policy {
        return Ok(Policy::AllowAll);
    }
    let detail = "is required once there is a policy: give `policy_name` (--policy), `policy` (--allow), or `everything` \
        (--everything) to allow all topics";
    Err(Violation::new("/policy", "policy_needed", detail))
}

/// All shared policies of a tenant.
pub(crate) struct SharedPolicies(Vec<(ObjectId, SharedPolicy)>);

impl SharedPolicies {
    pub(crate) async fn read(tx: &mut Tx, tenant: TenantId) -> Result<Self, StoreError> {
        let count_max = u32::try_from(TenantObject::COUNT_MAX).unwrap_or(u32::MAX);
        let rows = tx
            .objects(tenant, ObjectType::Policy, "", count_max)
            .await?;
        Ok(Self::among(
            rows.into_iter().map(|row| (row.id, row.object)),
        ))
    }

    /// Those of a template, under its own ids.
    pub(crate) fn of_template(contents: &Contents) -> Self {
        Self::among(contents.objects.clone())
    }

    fn among(objects: impl IntoIterator<Item = (ObjectId, TenantObject)>) -> Self {
        let policies = objects.into_iter().filter_map(|(id, object)| match object {
            TenantObject::Policy(policy) => Some((id, policy)),
            TenantObject::TokenIssuer(_)
            | TenantObject::CertificateAuthority(_)
            | TenantObject::LoginWebhook(_)
            | TenantObject::EventWebhook(_)
            | TenantObject::Ban(_)
            | TenantObject::CustomDomain(_) => None,
        });
        Self(policies.collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn get(&self, id: ObjectId) -> Option<&SharedPolicy> {
        let found = self.0.iter().find(|(known, _)| *known == id);
        found.map(|(_, policy)| policy)
    }

    /// The policy as it is stored.
    pub(crate) fn find(&self, choice: PolicyChoice) -> Result<Policy, Violation> {
        let name = match choice {
            PolicyChoice::Own(policy) => return Ok(policy),
            PolicyChoice::Shared(name) => name,
        };
        let found = self.0.iter().find(|(_, policy)| policy.name == name);
        found
            .map(|(id, _)| Policy::Shared(*id))
            .ok_or_else(unknown_policy)
    }
}

fn unknown_policy() -> Violation {
    let detail = "is not the name of a shared policy of this tenant";
    Violation::new("/policy_name", "unknown_policy", detail)
}

/// The hash of the password that a body names, if it names one.
pub(crate) async fn password_of(
    app: &App,
    password: Option<&Secret>,
    hash: Option<&Secret>,
) -> Result<Option<PasswordHash>, ApiError> {
    match (password, hash) {
        (None, None) => Ok(None),
        (None, Some(hash)) => Ok(Some(login::check_password_hash(
            "/password_hash",
            hash.expose(),
        )?)),
        (Some(password), None) => {
            check_password("/password", password.expose())?;
            let (password, salt) = (password.clone(), random_bytes()?);
            let hashing = move || hash_password(password.expose().as_bytes(), salt);
            on_hashing_thread(app, hashing).await.map(Some)
        }
        (Some(_), Some(_)) => {
            let detail = "cannot be combined with `password`";
            Err(Violation::new("/password_hash", "one_of_two", detail).into())
        }
    }
}

/// Whether a password is the one that was hashed.
pub(crate) async fn is_password(
    app: &App,
    password: &Secret,
    hash: &PasswordHash,
) -> Result<bool, ApiError> {
    let (password, hash) = (password.clone(), hash.clone());
    on_hashing_thread(app, move || {
        password_matches(&hash, password.expose().as_bytes())
    })
    .await
}

/// Hashing takes some 30 ms and 19 MiB, so only a few do it at once, and none on a thread that serves sockets.
async fn on_hashing_thread<T: Send + 'static>(
    app: &App,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, ApiError> {
    let turn = Arc::clone(&app.hashing).acquire_owned().await;
    let turn = turn.map_err(|_closed| ApiError::unavailable())?;
    let work = tokio::task::spawn_blocking(move || {
        let _turn = turn;
        work()
    });
    work.await.map_err(|error| {
        tracing::error!(%error, "a password was not hashed");
        ApiError::internal()
    })
}

/// The fingerprints of the certificates that a body names.
pub(crate) fn certificates_of(given: &[String]) -> Result<Vec<CertificateFingerprint>, Violation> {
    login::check_certificates("/certificates", given)
}

/// A new secret for a device.
pub(crate) fn device_secret(form: SecretForm) -> Result<GeneratedSecret, ApiError> {
    let random = random_bytes()?;
    Ok(if form == SecretForm::Short {
        GeneratedSecret::short_from_random(random)
    } else {
        GeneratedSecret::from_random(SecretKind::Device, random)
    })
}

/// What is stored of a device's secret.
pub(crate) async fn at_rest(
    app: &App,
    secret: &GeneratedSecret,
    credential: CredentialId,
) -> Result<SecretNew, ApiError> {
    let text = secret.expose().as_bytes().to_vec();
    let digest = app.device_secret_key.digest(&text);
    let deriving = move || scram_keys(&text, &scram_salt(credential));
    Ok(SecretNew {
        key_id: secret.key_id(),
        digest,
        scram: Some(on_hashing_thread(app, deriving).await?),
    })
}

/// A new key for the requests to a webhook.
pub(crate) fn webhook_secret() -> Result<WebhookSecret, ApiError> {
    let random: [u8; WEBHOOK_SECRET_BYTES] = random_bytes()?;
    let text = format!("whsec_{}", BASE64_STANDARD.encode(random));
    Ok(WebhookSecret::new(text))
}

/// A new key, beside which the former one signs for so many seconds.
pub(crate) fn rotated_secret(
    former: Option<&WebhookSecret>,
    overlap_seconds: u32,
) -> Result<WebhookSecret, ApiError> {
    let new = webhook_secret()?;
    Ok(match former.filter(|_| overlap_seconds > 0) {
        Some(former) => new.overlapping(former, unix_now() + u64::from(overlap_seconds)),
        None => new,
    })
}

/// The address of a web service that nodes send requests to.
pub(crate) fn check_url(app: &App, pointer: &str, url: &str) -> Result<(), Violation> {
    match app.allowed_networks.check_url(url) {
        Ok(_) => Ok(()),
        Err(refused) => Err(Violation::new(
            pointer,
            "url_forbidden",
            refused.to_string(),
        )),
    }
}
