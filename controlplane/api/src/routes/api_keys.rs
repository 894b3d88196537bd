//! `…/api-keys`: of a tenant, of an organization and of the platform.

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::named::{OrganizationKeyCreate, PlatformKeyCreate};
use tessera_api_types::{
    ApiKeyDetails, BACKEND_SCOPES, CreatedApiKey, ErrorCode, NewApiKey, Page, Secret,
};
use tessera_domain::api_key::BACKEND_ROLE;
use tessera_domain::{KeyOwner, KeyTerms, Role, Scope, Scopes, Violation};
use tessera_store::{ApiKeyNew, ApiKeyRow, CreateApiKeyError, DeleteApiKeyError, Tx};
use tessera_tenancy::{ApiKeyId, SecretKind, ServerKey};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use utoipa_axum::router::OpenApiRouter;

use crate::access::caller::Caller;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body, NoBody, Params};
use crate::input::list::{ListParams, Paging};
use crate::input::precondition::Precondition;
use crate::random::{random_bytes, random_secret};
use crate::request::audit::Audit;
use crate::request::outcome::{Audited, Outcome};
use crate::request::read::{Read, with_etag};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::{Resource, id_schema};
use crate::shape;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(create_api_key, list_api_keys))
        .routes(routes!(get_api_key, delete_api_key))
        .routes(routes!(
            create_organization_api_key,
            list_organization_api_keys
        ))
        .routes(routes!(
            get_organization_api_key,
            delete_organization_api_key
        ))
        .routes(routes!(create_platform_api_key, list_platform_api_keys))
        .routes(routes!(get_platform_api_key, delete_platform_api_key));
    let id = ApiKeyId::from_bytes([1; 16]).to_string();
    Resource::new(operations).with_path_part("api_key", id_schema(ApiKeyId::PREFIX, &id))
}

/// Creates an API key of a tenant. Its secret is shown here only.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/api-keys", tag = "api keys",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams),
    request_body = NewApiKey,
    responses((status = 201, body = CreatedApiKey, description = "Created")))]
async fn create_api_key(
    write: Write,
    At(tenant): At<String>,
    body: Body<KeyRead>,
) -> Result<Response, ApiError> {
    let request = KeyRequest::new(&write, body.value);
    write
        .in_tenant(
            &[Scope::ApiKeysWrite],
            &tenant,
            &body.bytes,
            |tx, tenant| {
                Box::pin(async move {
                    let require =
                        |creator: &Caller, scopes| creator.require_in_tenant(&tenant, scopes);
                    request
                        .create(tx, KeyOwner::Tenant(tenant.id), require)
                        .await
                })
            },
        )
        .await
}

/// Creates an API key of an organization. Its secret is shown here only.
///
/// The key has its role in all tenants of the organization. It creates and deletes tenants only with the role `backend`, or if
/// its `scopes` say so.
#[utoipa::path(post, path = "/v1/organizations/{organization}/api-keys", tag = "api keys",
    params(("organization" = String, Path, description = "Its id or slug"), WriteParams),
    request_body = OrganizationKeyCreate,
    responses((status = 201, body = CreatedApiKey, description = "Created")))]
async fn create_organization_api_key(
    write: Write,
    At(name): At<String>,
    body: Body<KeyRead>,
) -> Result<Response, ApiError> {
    let request = KeyRequest::new(&write, body.value);
    write
        .in_organization(
            &[Scope::OrganizationKeysWrite],
            &name,
            &body.bytes,
            |tx, organization| {
                let id = organization.id;
                let require =
                    move |creator: &Caller, scopes| creator.require_in_organization(id, scopes);
                Box::pin(request.create(tx, KeyOwner::Organization(id), require))
            },
        )
        .await
}

/// Creates an API key of the platform. Its secret is shown here only.
#[utoipa::path(post, path = "/v1/platform/api-keys", tag = "api keys", params(WriteParams),
    request_body = PlatformKeyCreate,
    responses((status = 201, body = CreatedApiKey, description = "Created")))]
async fn create_platform_api_key(write: Write, body: Body<KeyRead>) -> Result<Response, ApiError> {
    let request = KeyRequest::new(&write, body.value);
    write
        .on_platform(Scope::PlatformKeysWrite, &body.bytes, |tx| {
            Box::pin(request.create(tx, KeyOwner::Platform, Caller::require_platform_scopes))
        })
        .await
}

/// Lists the API keys of a tenant, by id.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/api-keys", tag = "api keys",
    params(("tenant" = String, Path, description = "Its id or slug"), ListParams),
    responses((status = 200, body = Page<ApiKeyDetails>, description = "A page")))]
async fn list_api_keys(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let (tx, tenant) = read.begin_tenant(Scope::ApiKeysRead, &tenant).await?;
    list(&read.app, tx, KeyOwner::Tenant(tenant.id), params).await
}

/// Lists the API keys of an organization, by id.
#[utoipa::path(get, path = "/v1/organizations/{organization}/api-keys", tag = "api keys",
    params(("organization" = String, Path, description = "Its id or slug"), ListParams),
    responses((status = 200, body = Page<ApiKeyDetails>, description = "A page")))]
async fn list_organization_api_keys(
    read: Read,
    At(name): At<String>,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let (tx, organization) = read
        .begin_organization(Scope::OrganizationKeysRead, &name)
        .await?;
    list(
        &read.app,
        tx,
        KeyOwner::Organization(organization.id),
        params,
    )
    .await
}

/// Lists the API keys of the platform, by id.
#[utoipa::path(get, path = "/v1/platform/api-keys", tag = "api keys", params(ListParams),
    responses((status = 200, body = Page<ApiKeyDetails>, description = "A page")))]
async fn list_platform_api_keys(
    read: Read,
    Params(params): Params<ListParams>,
) -> Result<Response, ApiError> {
    let tx = read.begin(Scope::PlatformKeysRead).await?;
    list(&read.app, tx, KeyOwner::Platform, params).await
}

/// Gets an API key of a tenant.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/api-keys/{api_key}", tag = "api keys",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("api_key" = String, Path, description = "Its id")),
    responses((status = 200, body = ApiKeyDetails, description = "The key")))]
async fn get_api_key(
    read: Read,
    At((tenant, id)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let (tx, tenant) = read.begin_tenant(Scope::ApiKeysRead, &tenant).await?;
    get(tx, KeyOwner::Tenant(tenant.id), &id).await
}

/// Gets an API key of an organization.
#[utoipa::path(get, path = "/v1/organizations/{organization}/api-keys/{api_key}", tag = "api keys",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("api_key" = String, Path, description = "Its id")),
    responses((status = 200, body = ApiKeyDetails, description = "The key")))]
async fn get_organization_api_key(
    read: Read,
    At((name, id)): At<(String, String)>,
) -> Result<Response, ApiError> {
    let (tx, organization) = read
        .begin_organization(Scope::OrganizationKeysRead, &name)
        .await?;
    get(tx, KeyOwner::Organization(organization.id), &id).await
}

/// Gets an API key of the platform.
#[utoipa::path(get, path = "/v1/platform/api-keys/{api_key}", tag = "api keys",
    params(("api_key" = String, Path, description = "Its id")),
    responses((status = 200, body = ApiKeyDetails, description = "The key")))]
async fn get_platform_api_key(read: Read, At(id): At<String>) -> Result<Response, ApiError> {
    let tx = read.begin(Scope::PlatformKeysRead).await?;
    get(tx, KeyOwner::Platform, &id).await
}

/// Deletes an API key of a tenant: requests with it are refused from then on.
#[utoipa::path(delete, path = "/v1/tenants/{tenant}/api-keys/{api_key}", tag = "api keys",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("api_key" = String, Path, description = "Its id"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone")))]
async fn delete_api_key(
    write: Write,
    At((tenant, id)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_tenant(
            &[Scope::ApiKeysWrite],
            &tenant,
            &body.bytes,
            |tx, tenant| Box::pin(delete(tx, KeyOwner::Tenant(tenant.id), id, precondition)),
        )
        .await
}

/// Deletes an API key of an organization: requests with it are refused from then on.
#[utoipa::path(delete, path = "/v1/organizations/{organization}/api-keys/{api_key}", tag = "api keys",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("api_key" = String, Path, description = "Its id"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone")))]
async fn delete_organization_api_key(
    write: Write,
    At((name, id)): At<(String, String)>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_organization(
            &[Scope::OrganizationKeysWrite],
            &name,
            &body.bytes,
            |tx, organization| {
                Box::pin(delete(
                    tx,
                    KeyOwner::Organization(organization.id),
                    id,
                    precondition,
                ))
            },
        )
        .await
}

/// Deletes an API key of the platform: requests with it are refused from then on.
///
/// Its open links end too, and so do the sessions of its sign-in links. Keys, credentials and integrations that it has created stay.
/// The last `platform-admin` without `scopes` and `expires_at` cannot be deleted.
#[utoipa::path(delete, path = "/v1/platform/api-keys/{api_key}", tag = "api keys",
    params(("api_key" = String, Path, description = "Its id"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    responses((status = 204, description = "Gone")))]
async fn delete_platform_api_key(
    write: Write,
    At(id): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .on_platform(Scope::PlatformKeysWrite, &body.bytes, |tx| {
            Box::pin(delete(tx, KeyOwner::Platform, id, precondition))
        })
        .await
}

/// [`NewApiKey`] as it is read: its role may also be [`BACKEND_ROLE`].
#[derive(serde::Deserialize)]
struct KeyRead {
    name: String,
    role: String,
    scopes: Option<Vec<String>>,
    #[serde(default, with = "time::serde::rfc3339::option")]
    expires_at: Option<OffsetDateTime>,
}

/// A request for a new key. Its name was checked against the API document.
struct KeyRequest {
    body: KeyRead,
    creator: Caller,
    server_key: ServerKey,
}

impl KeyRequest {
    fn new(write: &Write, body: KeyRead) -> Self {
        Self {
            body,
            creator: write.caller.clone(),
            server_key: write.app.server_key.clone(),
        }
    }

    /// `require` refuses unless the creator has these scopes wherever the new key would have them.
    async fn create(
        self,
        tx: &mut Tx,
        owner: KeyOwner,
        require: impl FnOnce(&Caller, Scopes) -> Result<(), ApiError>,
    ) -> Result<Audited, ApiError> {
        let (body, now) = (self.body, OffsetDateTime::now_utc());
        let (role, scopes) = role_and_scopes(owner, &body.role, body.scopes)?;
        let terms = KeyTerms::checked(owner, role, scopes.as_deref(), body.expires_at, now);
        let terms = terms.map_err(ApiError::invalid)?;
        require(&self.creator, terms.scopes_for(owner))?;
        check_lifetime(&self.creator, &terms)?;
        let secret = random_secret(SecretKind::ApiKey)?;
        let new = ApiKeyNew {
            id: ApiKeyId::from_bytes(random_bytes()?),
            owner,
            name: body.name,
            terms,
            key_id: secret.key_id(),
            digest: self.server_key.digest(secret.expose().as_bytes()),
            created_by: Some(self.creator.accountable()),
        };
        let eviction = make_room(tx, owner).await?;
        let row = tx.create_api_key(&new).await?;
        let config = tx.config_revision().await?;
        let (location, revision) = (location(&row), row.revision);
        let secret = Secret::new(secret.expose().to_owned());
        let audit = Audit::of("api-keys", row.id).after(&shape::api_key(row.clone(), None));
        let created = CreatedApiKey::new(shape::api_key(row, Some(config)), secret);
        let audited = Outcome::created(location, revision, &created, config).audited(audit);
        Ok(eviction.into_iter().fold(audited, Audited::and))
    }
}

/// What is stored for the role that a body names. The API document has checked that name.
fn role_and_scopes(
    owner: KeyOwner,
    role: &str,
    scopes: Option<Vec<String>>,
) -> Result<(Role, Option<Vec<String>>), Violation> {
    if let Ok(role) = role.parse() {
        return Ok((role, scopes));
    }
    if owner.organization().is_none() {
        let detail = format!("can be {BACKEND_ROLE} only for a key of an organization");
        return Err(Violation::new("/role", "role_of_another_owner", detail));
    }
    let all = || BACKEND_SCOPES.iter().map(ToString::to_string).collect();
    Ok((Role::TenantAdmin, Some(scopes.unwrap_or_else(all))))
}

/// Deletes an expired key, if its owner could not have a new one otherwise.
async fn make_room(tx: &mut Tx, owner: KeyOwner) -> Result<Option<Audit>, ApiError> {
    let Some(row) = tx.expired_api_key_to_evict(owner).await? else {
        return Ok(None);
    };
    tx.delete_api_key(&row).await?;
    let audit = Audit::of("api-keys", row.id);
    Ok(Some(audit.before(&shape::api_key(row, None))))
}

/// Otherwise a key could escape its expiry by creating its successor.
fn check_lifetime(creator: &Caller, terms: &KeyTerms) -> Result<(), ApiError> {
    let Some(end) = creator.expires_at.filter(|end| terms.outlives(*end)) else {
        return Ok(());
    };
    let end = end.format(&Rfc3339).unwrap_or_default();
    let detail =
        format!("a new key needs an `expires_at` of {end} or earlier, when this API key expires");
    Err(ApiError::new(ErrorCode::Forbidden, detail))
}

async fn list(
    app: &App,
    mut tx: Tx,
    owner: KeyOwner,
    params: ListParams,
) -> Result<Response, ApiError> {
    let paging = Paging::new(app, format!("api keys of {owner:?}"), params)?;
    let rows = tx
        .api_keys(owner, paging.after.parse().ok(), paging.rows())
        .await?;
    tx.commit().await?;
    let page = paging.page(
        rows,
        |row| row.id.to_string(),
        |row| shape::api_key(row, None),
    );
    Ok(Json(page).into_response())
}

async fn get(mut tx: Tx, owner: KeyOwner, id: &str) -> Result<Response, ApiError> {
    let row = found(&mut tx, owner, id).await?;
    tx.commit().await?;
    Ok(with_etag(row.revision, shape::api_key(row, None)))
}

async fn delete(
    tx: &mut Tx,
    owner: KeyOwner,
    id: String,
    precondition: Precondition,
) -> Result<Audited, ApiError> {
    let row = found(tx, owner, &id).await?;
    precondition.check(row.revision)?;
    tx.delete_api_key(&row).await?;
    tx.announce_deleted_key(&row).await?;
    let audit = Audit::of("api-keys", row.id).before(&shape::api_key(row, None));
    Ok(Outcome::gone(tx.config_revision().await?).audited(audit))
}

async fn found(tx: &mut Tx, owner: KeyOwner, id: &str) -> Result<ApiKeyRow, ApiError> {
    let no_such = || ApiError::no_such("API key", id);
    let id = id.parse().map_err(|_| no_such())?;
    tx.api_key(owner, id).await?.ok_or_else(no_such)
}

fn location(row: &ApiKeyRow) -> String {
    match row.owner {
        KeyOwner::Tenant(id) => format!("/v1/tenants/{id}/api-keys/{}", row.id),
        KeyOwner::Organization(id) => format!("/v1/organizations/{id}/api-keys/{}", row.id),
        KeyOwner::Platform => format!("/v1/platform/api-keys/{}", row.id),
    }
}

impl From<DeleteApiKeyError> for ApiError {
    fn from(error: DeleteApiKeyError) -> Self {
        match error {
            DeleteApiKeyError::LastAdmin => Self::new(
                ErrorCode::LastPlatformKey,
                "this is the last API key with the role platform-admin that has all its scopes and does not expire; \
                 create another one first",
            ),
            DeleteApiKeyError::Store(error) => error.into(),
        }
    }
}

impl From<CreateApiKeyError> for ApiError {
    fn from(error: CreateApiKeyError) -> Self {
        match error {
            CreateApiKeyError::TooMany => Self::new(ErrorCode::QuotaExceeded, error.to_string()),
            CreateApiKeyError::Store(error) => error.into(),
        }
    }
}
