//! `/v1/tenants/{tenant}/audit-log`, `/v1/organizations/{organization}/audit-log` and `/v1/platform/audit-log`, each also as CSV

use std::sync::Arc;

use axum::response::{IntoResponse, Json, Response};
use futures_util::stream;
use serde::Deserialize;
use tessera_api_types::{AuditActor, AuditEntry, ErrorCode, Page};
use tessera_domain::audit::{
    OPERATION_LEN_MAX, is_operation_name, scope_for_states, stored_resource,
};
use tessera_domain::{Actor, Scope, Scopes};
use tessera_store::{ActorFilter, AuditId, AuditLog, AuditQuery, AuditRow, Tx, View};
use time::OffsetDateTime;
use utoipa_axum::router::OpenApiRouter;

use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Params};
use crate::input::list::{ListParams, Paging};
use crate::request::csv::{Cell, CsvExport, ROWS_MAX, Row, check_row_count};
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

/// Entries that one page of a CSV file has at most.
const CSV_PAGE_ROWS: u32 = 1_000;
const COLUMNS: [&str; 14] = [
    "id",
    "time",
    "actor_type",
    "actor_id",
    "actor_name",
    "address",
    "request_id",
    "operation",
    "resource",
    "tenant",
    "tenant_slug",
    "organization",
    "before",
    "after",
];

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_tenant_audit_log))
        .routes(routes!(list_tenant_audit_log_csv))
        .routes(routes!(list_organization_audit_log))
        .routes(routes!(list_organization_audit_log_csv))
        .routes(routes!(list_platform_audit_log))
        .routes(routes!(list_platform_audit_log_csv));
    Resource::new(operations)
}

/// Declares the parameters of an operation: the filters, and its own. `serde(flatten)` cannot refuse unknown parameters.
macro_rules! params_with_filters {
    ($name:ident { $($own:tt)* }) => {
        #[derive(Debug, Deserialize, utoipa::IntoParams)]
        #[serde(deny_unknown_fields)]
        #[into_params(parameter_in = Query)]
        struct $name {
            $($own)*
            /// Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and
            /// `system` all jobs.
            actor: Option<String>,
            /// Only entries of this operation, such as `delete_credential`.
            operation: Option<String>,
            /// Only entries about this resource, such as `credentials/sensor-7`.
            resource: Option<String>,
            /// Only entries from this time on.
            #[serde(default, with = "time::serde::rfc3339::option")]
            from: Option<OffsetDateTime>,
            /// Only entries before this time.
            #[serde(default, with = "time::serde::rfc3339::option")]
            to: Option<OffsetDateTime>,
        }

        impl $name {
            fn filters(&self) -> Filters<'_> {
                Filters {
                    actor: self.actor.as_deref(),
                    operation: self.operation.as_deref(),
                    resource: self.resource.as_deref(),
                    from: self.from,
                    to: self.to,
                }
            }
        }
    };
}

params_with_filters!(FileParams {});
params_with_filters!(PageParams {
    /// Items at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
});
params_with_filters!(PlatformFileParams {
    /// Only entries of the tenant with this id or slug. A deleted tenant has only its id.
    tenant: Option<String>,
});
params_with_filters!(PlatformPageParams {
    /// Items at most: 1 to 500, 50 unless given.
    limit: Option<u32>,
    /// The `next_cursor` of the page before.
    cursor: Option<String>,
    /// Only entries of the tenant with this id or slug. A deleted tenant has only its id.
    tenant: Option<String>,
});

struct Filters<'a> {
    actor: Option<&'a str>,
    operation: Option<&'a str>,
    resource: Option<&'a str>,
    from: Option<OffsetDateTime>,
    to: Option<OffsetDateTime>,
}

/// Lists who changed what in a tenant, the newest first.
///
/// Customers see the entries since the tenant has its present organization. A page may have fewer entries than `limit`, or
/// none, and still have a `next_cursor`.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/audit-log", tag = "audit",
    params(("tenant" = String, Path, description = "Its id or slug"), PageParams),
    responses((status = 200, body = Page<AuditEntry>, description = "A page")))]
async fn list_tenant_audit_log(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<PageParams>,
) -> Result<Response, ApiError> {
    let (tx, reader) = Reader::of_tenant(read, &tenant).await?;
    let query = reader.query(&params.filters())?;
    let PageParams { limit, cursor, .. } = params;
    reader.page(tx, &query, ListParams { limit, cursor }).await
}

/// Exports the audit log of a tenant as CSV.
///
/// 400 if more than 100,000 entries would have to be read.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/audit-log.csv", tag = "audit",
    params(("tenant" = String, Path, description = "Its id or slug"), FileParams),
    responses((status = 200, content_type = "text/csv", body = String, description = "The entries, the newest first")))]
async fn list_tenant_audit_log_csv(
    read: Read,
    export: CsvExport,
    At(tenant): At<String>,
    Params(params): Params<FileParams>,
) -> Result<Response, ApiError> {
    let (tx, reader) = Reader::of_tenant(read, &tenant).await?;
    let query = reader.query(&params.filters())?;
    reader.export(tx, query, export).await
}

/// Lists who changed what in an organization and its tenants, the newest first.
///
/// It has the entries of tenants that were deleted or given away since. A page may have fewer entries than `limit`, or none,
/// and still have a `next_cursor`.
#[utoipa::path(get, path = "/v1/organizations/{organization}/audit-log", tag = "audit",
    params(("organization" = String, Path, description = "Its id or slug"), PageParams),
    responses((status = 200, body = Page<AuditEntry>, description = "A page")))]
async fn list_organization_audit_log(
    read: Read,
    At(organization): At<String>,
    Params(params): Params<PageParams>,
) -> Result<Response, ApiError> {
    let (tx, reader) = Reader::of_organization(read, &organization).await?;
    let query = reader.query(&params.filters())?;
    let PageParams { limit, cursor, .. } = params;
    reader.page(tx, &query, ListParams { limit, cursor }).await
}

/// Exports the audit log of an organization as CSV.
///
/// 400 if more than 100,000 entries would have to be read.
#[utoipa::path(get, path = "/v1/organizations/{organization}/audit-log.csv", tag = "audit",
    params(("organization" = String, Path, description = "Its id or slug"), FileParams),
    responses((status = 200, content_type = "text/csv", body = String, description = "The entries, the newest first")))]
async fn list_organization_audit_log_csv(
    read: Read,
    export: CsvExport,
    At(organization): At<String>,
    Params(params): Params<FileParams>,
) -> Result<Response, ApiError> {
    let (tx, reader) = Reader::of_organization(read, &organization).await?;
    let query = reader.query(&params.filters())?;
    reader.export(tx, query, export).await
}

/// Lists who changed what in the whole installation, the newest first.
///
/// A page may have fewer entries than `limit`, or none, and still have a `next_cursor`.
#[utoipa::path(get, path = "/v1/platform/audit-log", tag = "audit", params(PlatformPageParams),
    responses((status = 200, body = Page<AuditEntry>, description = "A page")))]
async fn list_platform_audit_log(
    read: Read,
    Params(params): Params<PlatformPageParams>,
) -> Result<Response, ApiError> {
    let (tx, reader) = Reader::of_platform(read, params.tenant.as_deref()).await?;
    let query = reader.query(&params.filters())?;
    let PlatformPageParams { limit, cursor, .. } = params;
    reader.page(tx, &query, ListParams { limit, cursor }).await
}

/// Exports the audit log of the whole installation as CSV.
///
/// 400 if more than 100,000 entries would have to be read.
#[utoipa::path(get, path = "/v1/platform/audit-log.csv", tag = "audit", params(PlatformFileParams),
    responses((status = 200, content_type = "text/csv", body = String, description = "The entries, the newest first")))]
async fn list_platform_audit_log_csv(
    read: Read,
    export: CsvExport,
    Params(params): Params<PlatformFileParams>,
) -> Result<Response, ApiError> {
    let (tx, reader) = Reader::of_platform(read, params.tenant.as_deref()).await?;
    let query = reader.query(&params.filters())?;
    reader.export(tx, query, export).await
}

/// A caller who may read a log, and what it may learn from it.
struct Reader {
    app: Arc<App>,
    log: AuditLog,
    view: View,
    /// Its scopes where the log belongs.
    scopes: Scopes,
    /// It reads as the platform, so it sees which of the staff did something.
    is_staff: bool,
}

impl Reader {
    async fn of_tenant(read: Read, name: &str) -> Result<(Tx, Self), ApiError> {
        let (tx, tenant) = read.begin_tenant(Scope::AuditRead, name).await?;
        let log = if read.caller.has_on_platform(Scope::AuditRead) {
            AuditLog::Tenant(tenant.id)
        } else {
            AuditLog::TenantSinceOwnedBy(tenant.id, tenant.organization)
        };
        let scopes = read.caller.reach.in_tenant(tenant.id, tenant.organization);
        Ok((tx, Self::new(read, log, View::Tenant(tenant.id), scopes)))
    }

    async fn of_organization(read: Read, name: &str) -> Result<(Tx, Self), ApiError> {
        let (tx, row) = read.begin_organization(Scope::AuditRead, name).await?;
        let (log, view) = (AuditLog::Organization(row.id), View::organization(row.id));
        let scopes = read.caller.reach.in_organization(row.id);
        Ok((tx, Self::new(read, log, view, scopes)))
    }

    async fn of_platform(read: Read, tenant: Option<&str>) -> Result<(Tx, Self), ApiError> {
        let log = match tenant.map(|name| (name, name.parse())) {
            None => AuditLog::Platform,
            Some((_, Ok(id))) => AuditLog::Tenant(id),
            Some((slug, Err(_))) => return Self::of_tenant(read, slug).await,
        };
        let tx = read.begin(Scope::AuditRead).await?;
        let scopes = read.caller.reach.on_platform();
        Ok((tx, Self::new(read, log, View::Platform, scopes)))
    }

    fn new(read: Read, log: AuditLog, view: View, scopes: Option<Scopes>) -> Self {
        Self {
            is_staff: read.caller.has_on_platform(Scope::AuditRead),
            app: read.app,
            log,
            view,
            scopes: scopes.unwrap_or_default(),
        }
    }

    fn query(&self, filters: &Filters<'_>) -> Result<AuditQuery, ApiError> {
        if !filters.operation.is_none_or(is_operation_name) {
            let detail = format!(
                "`operation` must have 1 to {OPERATION_LEN_MAX} characters of a-z and _, such as `delete_credential`"
            );
            return Err(ApiError::new(ErrorCode::InvalidParameter, detail));
        }
        Ok(AuditQuery {
            log: self.log,
            actor: filters.actor.map(|text| self.actor(text)).transpose()?,
            operation: filters.operation.map(str::to_owned),
            resource: filters.resource.map(stored_resource),
            from: filters.from,
            to: filters.to,
        })
    }

    /// A customer who knows the id of somebody of the staff must not find out by it which entries are theirs.
    fn actor(&self, text: &str) -> Result<ActorFilter, ApiError> {
        match (text, text.parse()) {
            ("system", _) => Ok(ActorFilter::System),
            ("platform", _) => Ok(ActorFilter::Staff),
            (_, Ok(actor)) if self.is_staff => Ok(ActorFilter::Actor(actor)),
            (_, Ok(actor)) => Ok(ActorFilter::Customer(actor)),
            (_, Err(_)) => {
                let detail =
                    "`actor` must be the id of an API key or a user, `platform` or `system`";
                Err(ApiError::new(ErrorCode::InvalidParameter, detail))
            }
        }
    }

    async fn page(
        &self,
        mut tx: Tx,
        query: &AuditQuery,
        params: ListParams,
    ) -> Result<Response, ApiError> {
        let paging = Paging::new(&self.app, format!("audit log {query:?}"), params)?;
        let after = paging.after.parse().ok();
        let page = tx.audit_page(query, after, paging.limit()).await?;
        tx.commit().await?;
        let end = page.next.map(|id| id.to_string());
        let page = paging.page_until(
            page.rows,
            end,
            |row| row.id.to_string(),
            |row| self.shown(row),
        );
        Ok(Json(page).into_response())
    }

    async fn export(
        self,
        mut tx: Tx,
        query: AuditQuery,
        export: CsvExport,
    ) -> Result<Response, ApiError> {
        let count = tx.count_audit_entries(&query, ROWS_MAX + 1).await?;
        tx.commit().await?;
        check_row_count(count, "choose a shorter time range")?;
        let first = Some((self, query, None));
        let pages = stream::try_unfold(first, |state| async move {
            let Some((reader, query, after)) = state else {
                return Ok::<_, ApiError>(None);
            };
            let (rows, next) = reader.csv_page(&query, after).await?;
            Ok(Some((rows, next.map(|next| (reader, query, Some(next))))))
        });
        export.respond("audit-log", &COLUMNS, pages).await
    }

    async fn csv_page(
        &self,
        query: &AuditQuery,
        after: Option<AuditId>,
    ) -> Result<(Vec<Row>, Option<AuditId>), ApiError> {
        let mut tx = self.app.store.begin(self.view.clone()).await?;
        let page = tx.audit_page(query, after, CSV_PAGE_ROWS).await?;
        tx.commit().await?;
        let rows = page.rows.into_iter().map(|row| cells(self.shown(row)));
        Ok((rows.collect(), page.next))
    }

    fn shown(&self, AuditRow { id, record }: AuditRow) -> AuditEntry {
        let origin = record.origin;
        let is_anonymous = origin.is_staff && !self.is_staff;
        let actor = AuditActor::new(match origin.actor {
            None => "system",
            Some(_) if is_anonymous => "platform",
            Some(Actor::Key(_)) => "api_key",
            Some(Actor::User(_)) => "user",
        });
        let needed = scope_for_states(&record.resource);
        let mut entry = AuditEntry::new(
            id.to_string(),
            id.at,
            actor,
            record.operation,
            record.resource,
        );
        if !is_anonymous {
            entry.actor.id = origin.actor.map(|actor| actor.to_string());
            entry.actor.name = origin.actor_name;
            entry.address = origin.address;
        }
        entry.request_id = origin.request_id;
        entry.organization = record.logs.organization;
        if let Some((id, slug)) = record.logs.tenant {
            (entry.tenant, entry.tenant_slug) = (Some(id), Some(slug.to_string()));
        }
        if needed.is_none_or(|scope| self.scopes.contains(scope)) {
            let parsed = |json: String| serde_json::from_str(&json).ok();
            entry.before = record.states.before.and_then(parsed);
            entry.after = record.states.after.and_then(parsed);
        }
        entry
    }
}

/// In the order of [`COLUMNS`].
fn cells(entry: AuditEntry) -> Row {
    vec![
        Cell::text(entry.id),
        Cell::time(entry.time),
        Cell::text(entry.actor.kind),
        Cell::optional_text(entry.actor.id),
        Cell::optional_text(entry.actor.name),
        Cell::optional_text(entry.address),
        Cell::optional_text(entry.request_id),
        Cell::text(entry.operation),
        Cell::text(entry.resource),
        Cell::optional_text(entry.tenant),
        Cell::optional_text(entry.tenant_slug),
        Cell::optional_text(entry.organization),
        Cell::optional_text(entry.before),
        Cell::optional_text(entry.after),
    ]
}
