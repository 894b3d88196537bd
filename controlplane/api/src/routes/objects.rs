//! What a tenant has besides its credentials. Each type of object has a file that says what is special about it; this one
//! has the four operations that are the same for all.

pub(crate) mod bans;
pub(crate) mod certificate_authorities;
pub(crate) mod custom_domains;
pub(crate) mod event_webhooks;
pub(crate) mod login_webhooks;
pub(crate) mod shared_policies;
pub(crate) mod token_issuers;
pub(crate) mod webhook_secret;
mod write_context;

use std::sync::Arc;

use axum::response::{IntoResponse, Json, Response};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tessera_api_types::{Ban, ObjectInfo, PolicyRules};
use tessera_domain::{Scope, Violation, secret_url};
use tessera_store::{ObjectRow, TenantRow, Tx};
use tessera_tenancy::names::LABEL_LEN_MAX;
use tessera_tenancy::{
    EventLog, ObjectId, ObjectName, ObjectType, Policy, SettingValues, TenantId, TenantObject,
};

pub(crate) use self::write_context::WriteContext;
use crate::access::caller::Caller;
use crate::error::ApiError;
use crate::input::extract::{Body, NoBody};
use crate::input::list::{ListParams, Paging, unix_now};
use crate::random::random_bytes;
use crate::request::audit::{Audit, Auditor};
use crate::request::outcome::{Audited, Outcome};
use crate::request::read::{Read, with_etag};
use crate::request::write::Write;
use crate::routing::resource::text_schema;
use crate::shape;
use crate::templates::managed::refuse_copied_object;
use crate::tenants::issuers;
use crate::tenants::logins::{SharedPolicies, has_policy};
use crate::tenants::object_limits::{check_counts, refuse_if_used};

/// A type of object, as REST has it.
pub(crate) trait ObjectResource: Sized + Serialize + Send + 'static {
    /// The body of a `PUT`.
    type Put: DeserializeOwned + Send + 'static;
    /// What it is.
    const TYPE: ObjectType;
    /// What refusals call it.
    const WORD: &'static str;
    /// Whether devices log in with it.
    const IS_LOGIN: bool = false;
    /// The right to read it.
    const READ: Scope = Scope::CredentialsRead;
    /// The right to change it.
    const WRITE: Scope = Scope::CredentialsWrite;

    /// The object that a body describes.
    fn object(
        put: Self::Put,
        name: ObjectName,
        at: &WriteContext<'_>,
    ) -> Result<TenantObject, ApiError>;

    /// What is shown of an object; `None` if it is of another type, which the database never gives.
    fn shown(info: ObjectInfo, object: TenantObject, at: &ShowContext<'_>) -> Option<Self>;

    /// Removes from a copy what only the organization may see.
    fn withhold(&mut self) {}
}

/// How an object is shown.
#[derive(Clone, Copy)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "each holds or not, whatever the others do"
)]
pub(crate) struct ShowContext<'a> {
    pub(crate) policies: &'a SharedPolicies,
    pub(crate) has_event_log: bool,
    /// The template of the tenant.
    template: Option<&'a ObjectName>,
    is_for_tenant_key: bool,
    /// Its secret is new, so its owner does not know it yet.
    pub(crate) has_new_secret: bool,
    /// The caller may read it, but not change it.
    is_for_viewer: bool,
    /// Another organization has registered the same earlier.
    is_later: bool,
}

impl<'a> ShowContext<'a> {
    fn new(policies: &'a SharedPolicies, tenant: &'a TenantRow) -> Self {
        Self {
            template: tenant.template.as_ref().map(|template| &template.name),
            ..Self::in_template(policies, &tenant.settings, false)
        }
    }

    /// For the entries of a template whose tenants have these settings.
    pub(crate) fn in_template(
        policies: &'a SharedPolicies,
        settings: &SettingValues,
        is_for_viewer: bool,
    ) -> Self {
        Self {
            policies,
            has_event_log: settings.effective().event_log == EventLog::On,
            template: None,
            is_for_tenant_key: false,
            has_new_secret: false,
            is_for_viewer,
            is_later: false,
        }
    }

    fn for_reader<T: ObjectResource>(mut self, caller: &Caller, tenant: &TenantRow) -> Self {
        self.is_for_viewer = caller.require_in_tenant(tenant, T::WRITE.into()).is_err();
        self.is_for_tenant_key = caller.is_tenant_key();
        self
    }

    /// The member `url` of a webhook. Whoever knows it whole may be able to post to the receiver.
    fn webhook_url(&self, url: String) -> String {
        if self.is_for_viewer {
            secret_url::redacted(&url)
        } else {
            url
        }
    }

    /// A policy with the statements of the shared one that it may name.
    pub(crate) fn resolved(&self, policy: &Policy) -> Policy {
        policy.resolved(|id| Some(self.policies.get(id)?.statements.clone()))
    }

    /// The members `policy` and `policy_name`.
    pub(crate) fn policy(&self, policy: &Policy) -> (Option<PolicyRules>, Option<String>) {
        let shared = match policy {
            Policy::Shared(id) => self.policies.get(*id),
            Policy::AllowAll | Policy::Statements(_) => None,
        };
        let name = shared.map(|shared| shared.name.to_string());
        (shape::policy(&self.resolved(policy)), name)
    }
}

/// The schema of a name in a path.
pub(crate) fn name_schema() -> Value {
    text_schema(tessera_domain::text_rule::SLUG, LABEL_LEN_MAX, "main")
}

pub(crate) async fn list<T: ObjectResource>(
    read: Read,
    tenant: &str,
    params: ListParams,
) -> Result<Response, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(T::READ, tenant).await?;
    let list = format!("{} of {}", T::TYPE.as_str(), tenant.id);
    let paging = Paging::new(&read.app, list, params)?;
    let rows = tx
        .objects(tenant.id, T::TYPE, &paging.after, paging.rows())
        .await?;
    let policies = SharedPolicies::read(&mut tx, tenant.id).await?;
    tx.commit().await?;
    let how = ShowContext::new(&policies, &tenant).for_reader::<T>(&read.caller, &tenant);
    let name = |row: &ObjectRow| row.object.name().to_string();
    let page = paging.page(rows, name, |row| show::<T>(row, &how));
    Ok(Json(page).into_response())
}

pub(crate) async fn get<T: ObjectResource>(
    read: Read,
    tenant: &str,
    name: &str,
) -> Result<Response, ApiError> {
    let (mut tx, tenant) = read.begin_tenant(T::READ, tenant).await?;
    let row = found::<T>(&mut tx, tenant.id, name).await?;
    let policies = SharedPolicies::read(&mut tx, tenant.id).await?;
    tx.commit().await?;
    let how = ShowContext::new(&policies, &tenant).for_reader::<T>(&read.caller, &tenant);
    Ok(with_etag(row.revision, show::<T>(row, &how)))
}

/// Creates or replaces an object.
pub(crate) async fn put<T: ObjectResource>(
    write: Write,
    tenant: &str,
    name: String,
    body: Body<T::Put>,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    let app = Arc::clone(&write.app);
    let Body { value, bytes } = body;
    write
        .in_tenant(&[T::WRITE], tenant, &bytes, |tx, tenant| {
            Box::pin(async move {
                let policies = SharedPolicies::read(tx, tenant.id).await?;
                let former = tx.object(tenant.id, T::TYPE, &name).await?;
                match &former {
                    Some(former) => {
                        refuse_copied_object(&tenant, former)?;
                        precondition.check(former.revision)?;
                    }
                    None if precondition.is_given() => {
                        return Err(ApiError::no_such(T::WORD, &name));
                    }
                    None => {}
                }
                let context = WriteContext {
                    app: &app,
                    tenant: tenant.id,
                    policies: &policies,
                    has_policy: T::IS_LOGIN
                        && former.is_none()
                        && has_policy(tx, tenant.id).await?,
                    former: former.as_ref().map(|row| &row.object),
                };
                let object = T::object(value, checked_name(&name)?, &context)?;
                check_size(&object)?;
                if former.is_none() {
                    make_room(tx, &tenant, T::TYPE).await?;
                }
                store::<T>(tx, &tenant, former, object).await
            })
        })
        .await
}

pub(crate) async fn delete<T: ObjectResource>(
    write: Write,
    tenant: &str,
    name: String,
    body: NoBody,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_tenant(&[T::WRITE], tenant, &body.bytes, |tx, tenant| {
            Box::pin(async move {
                let row = found::<T>(tx, tenant.id, &name).await?;
                refuse_copied_object(&tenant, &row)?;
                precondition.check(row.revision)?;
                if T::TYPE == ObjectType::Policy {
                    refuse_if_used(tx, tenant.id, row.id).await?;
                }
                let policies = SharedPolicies::read(tx, tenant.id).await?;
                let audit = audit_of::<T>(
                    &name,
                    Some(&row),
                    None,
                    &ShowContext::new(&policies, &tenant),
                );
                let successor = match T::TYPE == ObjectType::TokenIssuer {
                    true => issuers::successor(tx, &tenant, &row).await?,
                    false => None,
                };
                let config = tx.delete_object(tenant.id, row.id).await?;
                let Some((id, successor)) = successor else {
                    return Ok(Outcome::gone(config).audited(audit));
                };
                let new = tx.create_object(tenant.id, id, &successor).await?;
                let how = ShowContext::new(&policies, &tenant);
                let audit = audit_of::<T>(&name, Some(&row), Some(&new), &how);
                Ok(Outcome::gone(new.config_revision).audited(audit))
            })
        })
        .await
}

/// Gives an object another content that the server has chosen, such as a new secret.
pub(crate) async fn change<T: ObjectResource>(
    write: Write,
    tenant: &str,
    name: String,
    body: NoBody,
    to: impl FnOnce(TenantObject) -> Result<TenantObject, ApiError> + Send + 'static,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_tenant(&[T::WRITE], tenant, &body.bytes, |tx, tenant| {
            Box::pin(async move {
                let old = found::<T>(tx, tenant.id, &name).await?;
                refuse_copied_object(&tenant, &old)?;
                precondition.check(old.revision)?;
                let object = to(old.object.clone())?;
                check_size(&object)?;
                let row = tx.replace_object(tenant.id, old.id, &object).await?;
                let policies = SharedPolicies::read(tx, tenant.id).await?;
                let mut how = ShowContext::new(&policies, &tenant);
                let audit = audit_of::<T>(&name, Some(&old), Some(&row), &how);
                how.has_new_secret = true;
                let (revision, config) = (row.revision, row.config_revision);
                Ok(Outcome::ok(revision, &show::<T>(row, &how), config).audited(audit))
            })
        })
        .await
}

/// Creates an object that the server has chosen. The transaction has locked the tenant, and found the name free.
pub(crate) async fn create<T: ObjectResource>(
    tx: &mut Tx,
    tenant: &TenantRow,
    id: ObjectId,
    object: &TenantObject,
) -> Result<Audit, ApiError> {
    make_room(tx, tenant, T::TYPE).await?;
    let policies = SharedPolicies::read(tx, tenant.id).await?;
    let row = tx.create_object(tenant.id, id, object).await?;
    Ok(audit_of::<T>(
        object.name().as_str(),
        None,
        Some(&row),
        &ShowContext::new(&policies, tenant),
    ))
}

/// Refuses unless the tenant may have another object of this type. An expired ban is deleted if that makes room for it.
async fn make_room(
    tx: &mut Tx,
    tenant: &TenantRow,
    object_type: ObjectType,
) -> Result<(), ApiError> {
    let counts = tx.object_counts(tenant.id).await?.with(object_type);
    let Err(refusal) = check_counts(&counts) else {
        return Ok(());
    };
    check_counts(&counts.without(ObjectType::Ban))?;
    let expired = tx.oldest_expired_ban(tenant.id, unix_now()).await?;
    let expired = expired.ok_or(refusal)?;
    let policies = SharedPolicies::read(tx, tenant.id).await?;
    let how = ShowContext::new(&policies, tenant);
    let audit = audit_of::<Ban>(expired.object.name().as_str(), Some(&expired), None, &how);
    tx.delete_object(tenant.id, expired.id).await?;
    let auditor = Auditor::system("delete_expired_ban");
    Ok(auditor.record(tx, audit.in_tenant(tenant)).await?)
}

async fn store<T: ObjectResource>(
    tx: &mut Tx,
    tenant: &TenantRow,
    former: Option<ObjectRow>,
    object: TenantObject,
) -> Result<Audited, ApiError> {
    let is_new = former.is_none();
    let row = match &former {
        Some(former) if former.object == object => former.clone(),
        Some(former) => tx.replace_object(tenant.id, former.id, &object).await?,
        None => {
            let id = ObjectId::from_bytes(random_bytes()?);
            tx.create_object(tenant.id, id, &object).await?
        }
    };
    let policies = SharedPolicies::read(tx, tenant.id).await?;
    let mut how = ShowContext::new(&policies, tenant);
    let (revision, config) = (row.revision, row.config_revision);
    let name = row.object.name().clone();
    let audit = audit_of::<T>(name.as_str(), former.as_ref(), Some(&row), &how);
    how.has_new_secret = is_new;
    how.is_later = T::IS_LOGIN && tx.is_later_object(tenant.id, row.id).await?;
    let shown = show::<T>(row, &how);
    let outcome = if is_new {
        let location = format!("/v1/tenants/{}/{}/{name}", tenant.id, path_of(T::TYPE));
        Outcome::created(location, revision, &shown, config)
    } else {
        Outcome::ok(revision, &shown, config)
    };
    Ok(outcome.audited(audit))
}

fn audit_of<T: ObjectResource>(
    name: &str,
    before: Option<&ObjectRow>,
    after: Option<&ObjectRow>,
    how: &ShowContext<'_>,
) -> Audit {
    let how = ShowContext {
        has_new_secret: false,
        ..*how
    };
    let shown = |row: &ObjectRow| show::<T>(row.clone(), &how);
    Audit::of(path_of(T::TYPE), name)
        .before(&before.and_then(shown))
        .after(&after.and_then(shown))
}

pub(super) async fn found<T: ObjectResource>(
    tx: &mut Tx,
    tenant: TenantId,
    name: &str,
) -> Result<ObjectRow, ApiError> {
    let no_such = || ApiError::no_such(T::WORD, name);
    // The database would not take every text.
    let valid: ObjectName = name.parse().map_err(|_| no_such())?;
    let row = tx.object(tenant, T::TYPE, valid.as_str()).await?;
    row.ok_or_else(no_such)
}

fn show<T: ObjectResource>(row: ObjectRow, how: &ShowContext<'_>) -> Option<T> {
    let revisions = (row.revision, row.config_revision.0);
    let name = row.object.name().clone();
    let mut info = ObjectInfo::new(row.id, name, revisions, row.created_at);
    info.updated_at = row.updated_at;
    info.needs_server_name = how.is_later;
    info.managed_by = how
        .template
        .filter(|_| row.is_copy)
        .map(ToString::to_string);
    let mut shown = T::shown(info, row.object, how)?;
    if row.is_copy && how.is_for_tenant_key {
        shown.withhold();
    }
    Some(shown)
}

pub(super) fn checked_name(name: &str) -> Result<ObjectName, Violation> {
    name.parse().map_err(|error: tessera_tenancy::NameError| {
        Violation::new("", "invalid_name", format!("its name in the path: {error}"))
    })
}

/// Nodes refuse larger ones.
pub(super) fn check_size(object: &TenantObject) -> Result<(), Violation> {
    // Serialising these types cannot fail: no map has keys that are not text.
    let bytes = serde_json::to_vec(object).map_or(usize::MAX, |json| json.len());
    if bytes <= TenantObject::JSON_BYTES_MAX {
        return Ok(());
    }
    let max = TenantObject::JSON_BYTES_MAX;
    let detail = format!("must have at most {max} bytes, has {bytes}");
    Err(Violation::new("", "too_long", detail))
}

/// The last fixed part of its path.
const fn path_of(object_type: ObjectType) -> &'static str {
    match object_type {
        ObjectType::Policy => "policies",
        ObjectType::TokenIssuer => "token-issuers",
        ObjectType::CertificateAuthority => "certificate-authorities",
        ObjectType::LoginWebhook => "login-webhooks",
        ObjectType::EventWebhook => "event-webhooks",
        ObjectType::Ban => "bans",
        ObjectType::CustomDomain => "domains",
    }
}

/// The four operations that every type of object has.
macro_rules! object_operations {
    (
        $type:ident, $put:ident, $words:literal, $tag:tt,
        $list:ident at $all:tt,
        $get:ident, $replace:ident, $delete:ident at $one:tt, $part:tt
    ) => {
        #[utoipa::path(get, path = $all, tag = $tag, summary = concat!("Lists the ", $words, " of a tenant, by name."),
            params(("tenant" = String, Path, description = "Its id or slug"), $crate::input::list::ListParams),
            responses((status = 200, body = tessera_api_types::Page<$type>, description = "A page")))]
        async fn $list(
            read: $crate::request::read::Read,
            $crate::input::extract::At(tenant): $crate::input::extract::At<String>,
            $crate::input::extract::Params(params): $crate::input::extract::Params<$crate::input::list::ListParams>,
        ) -> Result<axum::response::Response, $crate::error::ApiError> {
            $crate::routes::objects::list::<$type>(read, &tenant, params).await
        }

        #[utoipa::path(get, path = $one, tag = $tag, summary = concat!("Gets one of the ", $words, "."),
            params(("tenant" = String, Path, description = "Its id or slug"),
                ($part = String, Path, description = "Its name")),
            responses((status = 200, body = $type, description = "What it is")))]
        async fn $get(
            read: $crate::request::read::Read,
            $crate::input::extract::At((tenant, name)): $crate::input::extract::At<(String, String)>,
        ) -> Result<axum::response::Response, $crate::error::ApiError> {
            $crate::routes::objects::get::<$type>(read, &tenant, &name).await
        }

        #[utoipa::path(put, path = $one, tag = $tag,
            summary = concat!("Creates one of the ", $words, ", or replaces it."),
            params(("tenant" = String, Path, description = "Its id or slug"),
                ($part = String, Path, description = "Its name"), $crate::request::write::WriteParams,
                ("If-Match" = Option<String>, Header, description = "The `ETag` that was read"),
                ("If-None-Match" = Option<String>, Header, description = "With `*`, it is only created: 412 if it exists")),
            request_body = $put,
            responses((status = 200, body = $type, description = "Replaced"),
                (status = 201, body = $type, description = "Created"),
                (status = 202, body = $type, description = "Written; some node has not applied it yet")))]
        async fn $replace(
            write: $crate::request::write::Write,
            $crate::input::extract::At((tenant, name)): $crate::input::extract::At<(String, String)>,
            body: $crate::input::extract::Body<$put>,
        ) -> Result<axum::response::Response, $crate::error::ApiError> {
            $crate::routes::objects::put::<$type>(write, &tenant, name, body).await
        }

        #[utoipa::path(delete, path = $one, tag = $tag, summary = concat!("Deletes one of the ", $words, "."),
            params(("tenant" = String, Path, description = "Its id or slug"),
                ($part = String, Path, description = "Its name"), $crate::request::write::WriteParams,
                ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
            responses((status = 204, description = "Gone"),
                (status = 202, body = tessera_api_types::WriteAccepted,
                    description = "Gone; some node has not applied it yet")))]
        async fn $delete(
            write: $crate::request::write::Write,
            $crate::input::extract::At((tenant, name)): $crate::input::extract::At<(String, String)>,
            body: $crate::input::extract::NoBody,
        ) -> Result<axum::response::Response, $crate::error::ApiError> {
            $crate::routes::objects::delete::<$type>(write, &tenant, name, body).await
        }
    };
}

pub(crate) use object_operations;
