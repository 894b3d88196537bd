//! `/v1/tenants/{tenant}/credentials`

use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::response::Response;
use serde::Deserialize;
use tessera_api_types::{
    CreatedCredential, CredentialChange, CredentialDetails, ErrorCode, NewCredential, Secret,
    SecretForm, WriteAccepted,
};
use tessera_domain::labels::{self, Labels, LabelsPatch};
use tessera_domain::text::check_username;
use tessera_domain::text_rule::username_pattern;
use tessera_domain::{Scope, Violation};
use tessera_store::{
    CredentialNew, CredentialRef, CredentialRow, CredentialUpdate, PasswordUpdate, StoredMessages,
    TenantRow, Tx, WriteCredentialError,
};
use tessera_tenancy::names::USERNAME_LEN_MAX;
use tessera_tenancy::{
    CertificateFingerprint, CredentialId, GeneratedSecret, PasswordHash, Policy, TenantId,
};
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody};
use crate::random::random_bytes;
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::{Wait, Write, WriteParams};
use crate::routes::collect;
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, text_schema};
use crate::shape;
use crate::tenants::logins::{
    PolicyChoice, at_rest, certificates_of, device_secret, has_policy, is_password, password_of,
    unnamed_policy,
};

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(create_credential))
        .routes(routes!(get_credential, patch_credential, delete_credential))
        .routes(routes!(rotate_credential))
        .routes(routes!(revoke_credential_secret));
    let name = text_schema(&username_pattern(), USERNAME_LEN_MAX, "sensor-7");
    Resource::new(operations)
        .with_path_part("credential", name)
        .with_path_part("key_id", text_schema("[0-9A-Za-z]{8}", 8, "Kx2mQ81s"))
}

/// Creates a credential. A generated secret is shown here only.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/credentials", tag = "credentials",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams),
    request_body = NewCredential,
    responses((status = 201, body = CreatedCredential, description = "Created"),
    (status = 202, body = CreatedCredential, description = "Created; some node has not applied it yet")))]
async fn create_credential(
    write: Write,
    At(tenant): At<String>,
    body: Body<NewCredential>,
) -> Result<Response, ApiError> {
    let (policy, secret, mut new) = read_new(&write.app, body.value).await?;
    write
        .in_tenant(
            &[Scope::CredentialsWrite],
            &tenant,
            &body.bytes,
            |tx, tenant| {
                Box::pin(async move {
                    new.policy = match policy {
                        Some(choice) => choice.find(tx, tenant.id).await?,
                        None => unnamed_policy(has_policy(tx, tenant.id).await?)?,
                    };
                    let row = tx.create_credential(tenant.id, &new).await?;
                    let location = format!("/v1/tenants/{}/credentials/{}", tenant.id, row.id);
                    let (revision, config) = (row.revision, row.config_revision);
                    let audit = audit_of(&row).after(&shape::credential(row.clone(), &tenant.slug));
                    let is_later = tx.has_later_certificate(tenant.id, &row).await?;
                    let mut created = with_secret(row, &tenant, secret.as_ref());
                    created.credential.needs_server_name = is_later;
                    Ok(Outcome::created(location, revision, &created, config).audited(audit))
                })
            },
        )
        .await
}

/// What a body says of a new credential, whose policy is yet to be found.
async fn read_new(
    app: &App,
    new: NewCredential,
) -> Result<(Option<PolicyChoice>, Option<GeneratedSecret>, CredentialNew), ApiError> {
    let mut violations = Vec::new();
    let username = collect(&mut violations, check_username("/username", &new.username));
    let choice = PolicyChoice::read(new.policy, new.policy_name, new.everything);
    let choice = collect(&mut violations, choice);
    let certificates = collect(&mut violations, certificates_of(&new.certificates));
    violations.extend(labels::violations_of_credential(&new.labels));
    let (Some(username), Some(choice), Some(certificates), true) =
        (username, choice, certificates, violations.is_empty())
    else {
        return Err(ApiError::invalid(violations));
    };
    let password = password_of(app, new.password.as_ref(), new.password_hash.as_ref()).await?;
    let has_other_login = password.is_some() || !certificates.is_empty();
    let secret = if new.secret.unwrap_or(!has_other_login) {
        Some(device_secret(new.secret_form)?)
    } else {
        None
    };
    let id = CredentialId::new(random_bytes()?, &username);
    let stored = CredentialNew {
        id,
        username,
        policy: Policy::AllowAll,
        secret: match &secret {
            Some(secret) => Some(at_rest(app, secret, id).await?),
            None => None,
        },
        password,
        certificates,
        labels: new.labels,
    };
    Ok((choice, secret, stored))
}

/// Gets a credential.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/credentials/{credential}", tag = "credentials",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("credential" = String, Path, description = "Its id or user name")),
    responses((status = 200, body = CredentialDetails, description = "The credential")))]
async fn get_credential(
    read: Read,
    At((tenant, name)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::CredentialsRead, &tenant).await?;
    let row = found(&mut tx, tenant.id, &name).await?;
    tx.commit().await?;
    Ok(with_etag(
        row.revision,
        shape::credential(row, &tenant.slug),
    ))
}

/// Changes how the devices of a credential log in, what they may do, and its labels.
///
/// This applies at once, also to connected devices. A device with a subscription that is denied now
/// is disconnected, and its session loses that subscription. Queued and retained messages and wills
/// are delivered only if their writer may publish them at that time, and their reader may subscribe
/// to their topic. That also holds after a change of a label that the policy uses.
///
/// A new password ends the former one, and its connections. For an overlap, rotate a generated secret.
#[utoipa::path(patch, path = "/v1/tenants/{tenant}/credentials/{credential}", tag = "credentials",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("credential" = String, Path, description = "Its id or user name"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body(content((CredentialChange = "application/json"), (CredentialChange = "application/merge-patch+json"))),
    responses((status = 200, body = CredentialDetails, description = "Changed"),
    (status = 202, body = CredentialDetails, description = "Changed; some node has not applied it yet")))]
async fn patch_credential(
    write: Write,
    At((tenant, name)): At<(String, String)>,
    body: Body<CredentialChange>,
) -> Result<Response, ApiError> {
    let change = Change::read(&write.app, body.value).await?;
    let precondition = write.precondition();
    let app = Arc::clone(&write.app);
    write
        .in_tenant(
            &[Scope::CredentialsWrite],
            &tenant,
            &body.bytes,
            |tx, tenant| {
                Box::pin(async move {
                    let old = found(tx, tenant.id, &name).await?;
                    precondition.check(old.revision)?;
                    let update = change.update_of(&app, tx, tenant.id, &old).await?;
                    let audit =
                        audit_of(&old).before(&shape::credential(old.clone(), &tenant.slug));
                    let row = if update == CredentialUpdate::default() {
                        old
                    } else {
                        tx.update_credential(tenant.id, &old, &update).await?
                    };
                    let (revision, config) = (row.revision, row.config_revision);
                    let is_later = tx.has_later_certificate(tenant.id, &row).await?;
                    let mut changed = shape::credential(row, &tenant.slug);
                    let audit = audit.after(&changed);
                    changed.needs_server_name = is_later;
                    Ok(Outcome::ok(revision, &changed, config).audited(audit))
                })
            },
        )
        .await
}

/// What a body changes.
struct Change {
    policy: Option<PolicyChoice>,
    password: Option<PasswordChange>,
    certificates: Option<Vec<CertificateFingerprint>>,
    secret: Option<bool>,
    labels: LabelsChange,
}

enum LabelsChange {
    RemoveAll,
    Merge(LabelsPatch),
}

enum PasswordChange {
    End,
    /// The password itself is there unless only its hash came.
    Set(Option<Secret>, PasswordHash),
}

impl Change {
    async fn read(app: &App, change: CredentialChange) -> Result<Self, ApiError> {
        // In a merge patch, null is an order.
        let is_lifted = change.policy == Some(None) && change.policy_name.is_none();
        let everything = change.everything || is_lifted;
        let policy = PolicyChoice::read(change.policy.flatten(), change.policy_name, everything)?;
        let certificates = change.certificates.as_deref().map(certificates_of);
        let certificates = certificates.transpose()?;
        let password = match (change.password, change.password_hash) {
            (Some(None), None) => Some(PasswordChange::End),
            (password, hash) => {
                let password = password.flatten();
                let hash = password_of(app, password.as_ref(), hash.as_ref()).await?;
                hash.map(|hash| PasswordChange::Set(password, hash))
            }
        };
        Ok(Self {
            policy,
            password,
            certificates,
            secret: change.secret,
            labels: match change.labels {
                Some(None) => LabelsChange::RemoveAll,
                patch => LabelsChange::Merge(patch.flatten().unwrap_or_default()),
            },
        })
    }

    /// What differs from the credential as it is.
    async fn update_of(
        self,
        app: &App,
        tx: &mut Tx,
        tenant: TenantId,
        old: &CredentialRow,
    ) -> Result<CredentialUpdate, ApiError> {
        let policy = match self.policy {
            Some(choice) => Some(choice.find(tx, tenant).await?),
            None => None,
        };
        let mut known = old.certificates.iter().map(|one| one.fingerprint);
        let certificates = self
            .certificates
            .filter(|wanted| !wanted.iter().copied().eq(&mut known));
        if self.secret == Some(true) && old.secrets.is_empty() {
            let detail = "to get a generated secret, rotate the credential";
            return Err(Violation::new("/secret", "rotate_instead", detail).into());
        }
        Ok(CredentialUpdate {
            policy: policy.filter(|policy| *policy != old.policy),
            passwords: match self.password {
                Some(change) => change.update_of(app, old).await?,
                None => None,
            },
            certificates,
            ends_secrets: self.secret == Some(false) && !old.secrets.is_empty(),
            labels: self.labels.update_of(old)?,
        })
    }
}

impl LabelsChange {
    /// All labels afterwards, if they differ.
    fn update_of(self, old: &CredentialRow) -> Result<Option<Labels>, ApiError> {
        let new = match self {
            Self::RemoveAll => Labels::new(),
            Self::Merge(patch) => labels::merged(old.labels.clone(), patch),
        };
        let violations = labels::violations_of_credential(&new);
        if !violations.is_empty() {
            return Err(ApiError::invalid(violations));
        }
        Ok(Some(new).filter(|new| *new != old.labels))
    }
}

impl PasswordChange {
    /// A password that is set again keeps its hash, and so its connections. Clients repeat a request whose answer was lost.
    async fn update_of(
        self,
        app: &App,
        old: &CredentialRow,
    ) -> Result<Option<PasswordUpdate>, ApiError> {
        let newest = old.passwords.first().map(|password| &password.hash);
        let hash = match (self, newest) {
            (Self::End, newest) => return Ok(newest.map(|_| PasswordUpdate::End)),
            (Self::Set(Some(password), _), Some(newest))
                if is_password(app, &password, newest).await? =>
            {
                newest.clone()
            }
            (Self::Set(_, hash), _) => hash,
        };
        let is_as_before = newest == Some(&hash) && old.passwords.len() == 1;
        Ok((!is_as_before).then_some(PasswordUpdate::Replace(hash)))
    }
}

/// How a credential is deleted.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct DeleteParams {
    /// `applied` waits up to five seconds until every live node has applied the write; 202 if one
    /// has not.
    #[param(value_type = Option<String>, inline)]
    wait: Option<Wait>,
    /// With `messages`, what its devices published is no longer delivered: retained messages, and
    /// messages in the queues of others.
    #[param(value_type = Option<String>, inline)]
    purge: Option<Purge>,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Purge {
    Messages,
}

/// A request to delete a credential.
struct Deletion {
    write: Write,
    messages: StoredMessages,
}

impl FromRequestParts<Arc<App>> for Deletion {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        let read = Write::read(parts, app, |params: &DeleteParams| params.wait);
        let (write, params) = read.await?;
        Ok(Self {
            write,
            messages: match params.purge {
                None => StoredMessages::Kept,
                Some(Purge::Messages) => StoredMessages::Purged,
            },
        })
    }
}

/// Deletes a credential: devices that use it are disconnected.
///
/// Messages that they published stay: retained ones, and those in the queues of others.
/// With `purge=messages` they are no longer delivered. Nor are they listed. Retained ones are removed
/// in the background, and queued ones when their receivers reach them.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/credentials/{credential}", tag = "credentials",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("credential" = String, Path, description = "Its id or user name"), DeleteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone"),
    (status = 202, body = WriteAccepted, description = "Gone; some node has not applied it yet")))]
async fn delete_credential(
    Deletion { write, messages }: Deletion,
    At((tenant, name)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_tenant(
            &[Scope::CredentialsWrite],
            &tenant,
            &body.bytes,
            |tx, tenant| {
                Box::pin(async move {
                    let row = found(tx, tenant.id, &name).await?;
                    precondition.check(row.revision)?;
                    let config = tx.delete_credential(tenant.id, &row, messages).await?;
                    let audit = audit_of(&row).before(&shape::credential(row, &tenant.slug));
                    Ok(Outcome::gone(config).audited(audit))
                })
            },
        )
        .await
}

/// How a credential is rotated.
#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct RotateParams {
    /// `applied` waits up to five seconds until every live node has applied the write; 202 if one
    /// has not.
    #[param(value_type = Option<String>, inline)]
    wait: Option<Wait>,
    /// `short` for a secret of 32 characters, for small devices.
    #[param(value_type = Option<String>, inline)]
    secret_form: Option<SecretForm>,
}

/// A request to rotate a credential.
struct Rotation {
    write: Write,
    secret_form: SecretForm,
}

impl FromRequestParts<Arc<App>> for Rotation {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        let read = Write::read(parts, app, |params: &RotateParams| params.wait);
        let (write, params) = read.await?;
        Ok(Self {
            write,
            secret_form: params.secret_form.unwrap_or_default(),
        })
    }
}

/// Gives a credential a new secret, which is shown here only.
///
/// The former secret stays valid until it is revoked or until the next rotation, so that no device is cut off.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/credentials/{credential}/rotate", tag = "credentials",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("credential" = String, Path, description = "Its id or user name"), RotateParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 200, body = CreatedCredential, description = "Rotated"),
    (status = 202, body = CreatedCredential, description = "Rotated; some node has not applied it yet")))]
async fn rotate_credential(
    Rotation { write, secret_form }: Rotation,
    At((tenant, name)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let secret = device_secret(secret_form)?;
    let app = Arc::clone(&write.app);
    let precondition = write.precondition();
    write
        .in_tenant(
            &[Scope::CredentialsWrite],
            &tenant,
            &body.bytes,
            |tx, tenant| {
                Box::pin(async move {
                    let old = found(tx, tenant.id, &name).await?;
                    precondition.check(old.revision)?;
                    let new = at_rest(&app, &secret, old.id).await?;
                    let row = tx.rotate_credential(tenant.id, &old, &new).await?;
                    let (revision, config) = (row.revision, row.config_revision);
                    let audit = audit_of(&row)
                        .before(&shape::credential(old, &tenant.slug))
                        .after(&shape::credential(row.clone(), &tenant.slug));
                    let rotated = with_secret(row, &tenant, Some(&secret));
                    Ok(Outcome::ok(revision, &rotated, config).audited(audit))
                })
            },
        )
        .await
}

/// Revokes one generated secret of a credential.
///
/// Devices that logged in with it are disconnected. Its other secret, its passwords and its certificates stay valid.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/credentials/{credential}/secrets/{key_id}", tag = "credentials",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("credential" = String, Path, description = "Its id or user name"),
        ("key_id" = String, Path, description = "The `key_id` of one of its `secrets`"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` of the credential that was read")),
    responses((status = 204, description = "Revoked"),
    (status = 202, body = WriteAccepted, description = "Revoked; some node has not applied it yet")))]
async fn revoke_credential_secret(
    write: Write,
    At((tenant, name, key_id)): At<(String, String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_tenant(
            &[Scope::CredentialsWrite],
            &tenant,
            &body.bytes,
            |tx, tenant| {
                Box::pin(async move {
                    let old = found(tx, tenant.id, &name).await?;
                    precondition.check(old.revision)?;
                    let secret = old
                        .secrets
                        .iter()
                        .find(|secret| secret.key_id.as_str() == key_id);
                    let secret = secret.ok_or_else(|| ApiError::no_such("secret", &key_id))?;
                    let row = tx.revoke_secret(tenant.id, &old, secret.key_id).await?;
                    let config = row.config_revision;
                    let audit = audit_of(&row)
                        .before(&shape::credential(old, &tenant.slug))
                        .after(&shape::credential(row, &tenant.slug));
                    Ok(Outcome::gone(config).audited(audit))
                })
            },
        )
        .await
}

/// The credential that a path or a body names.
pub(crate) async fn found(
    tx: &mut Tx,
    tenant: TenantId,
    name: &str,
) -> Result<CredentialRow, ApiError> {
    let id = name.parse().map(CredentialRef::Id);
    let reference = id.or_else(|_| name.parse().map(CredentialRef::Username));
    let no_such = || ApiError::no_such("credential", name);
    let reference = reference.map_err(|_| no_such())?;
    tx.credential(tenant, &reference).await?.ok_or_else(no_such)
}

fn audit_of(row: &CredentialRow) -> Audit {
    Audit::of("credentials", &row.username)
}

fn with_secret(
    row: CredentialRow,
    tenant: &TenantRow,
    secret: Option<&GeneratedSecret>,
) -> CreatedCredential {
    let secret = secret.map(|secret| Secret::new(secret.expose().to_owned()));
    CreatedCredential::new(shape::credential(row, &tenant.slug), secret)
}

impl From<WriteCredentialError> for ApiError {
    fn from(error: WriteCredentialError) -> Self {
        let by = "another credential of the tenant";
        match error {
            WriteCredentialError::UsernameTaken => {
                Self::taken(ErrorCode::UsernameTaken, "/username", by)
            }
            WriteCredentialError::CertificateTaken { .. } => {
                Self::taken(ErrorCode::CertificateTaken, "/certificates", by)
            }
            WriteCredentialError::TooMany { .. } => {
                Self::new(ErrorCode::QuotaExceeded, error.to_string())
            }
            WriteCredentialError::Store(error) => error.into(),
        }
    }
}
