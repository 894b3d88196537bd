//! `usage` and `usage.csv` of a tenant, an organization and the platform.

use axum::response::{IntoResponse, Json, Response};
use futures_util::{Stream, StreamExt as _, stream};
use serde::Deserialize;
use tessera_api_types::{ErrorCode, Page, Usage};
use tessera_domain::Scope;
use tessera_domain::usage::{Step, TimeRange};
use tessera_store::{Store, TenantUsageRow, Tx, UsageOf, View};
use tessera_tenancy::TenantId;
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

/// The columns of the CSV with `by=tenant`. A time series lacks the first two.
static COLUMNS: [&str; 12] = [
    "tenant",
    "tenant_slug",
    "start",
    "end",
    "messages_in",
    "messages_out",
    "messages_dropped",
    "bytes_in",
    "bytes_out",
    "connection_seconds",
    "connections_peak",
    "stored_bytes_peak",
];
/// Rows of a CSV that are sent at once.
const CSV_CHUNK_ROWS: u32 = 1_000;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_tenant_usage))
        .routes(routes!(get_tenant_usage_csv))
        .routes(routes!(get_organization_usage))
        .routes(routes!(get_organization_usage_csv))
        .routes(routes!(get_platform_usage))
        .routes(routes!(get_platform_usage_csv));
    Resource::new(operations)
}

/// Which usage is asked for.
#[derive(Debug, Clone, Copy, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct UsageParams {
    /// The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end, or 30
    /// days with `step=1d`. There may be at most 1,000 steps.
    #[serde(default, with = "time::serde::rfc3339::option")]
    from: Option<OffsetDateTime>,
    /// The end; it is rounded up to a step. Default: now.
    #[serde(default, with = "time::serde::rfc3339::option")]
    to: Option<OffsetDateTime>,
    /// The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the shortest that
    /// is possible.
    #[param(inline)]
    step: Option<UsageStep>,
    /// `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time series on
    /// one page.
    #[param(inline)]
    by: Option<Grouping>,
    /// Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids.
    #[param(inline)]
    sort: Option<Meter>,
}

/// [`UsageParams`] and [`ListParams`] in one query.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct UsagePageParams {
    #[serde(default, with = "time::serde::rfc3339::option")]
    from: Option<OffsetDateTime>,
    #[serde(default, with = "time::serde::rfc3339::option")]
    to: Option<OffsetDateTime>,
    step: Option<UsageStep>,
    by: Option<Grouping>,
    sort: Option<Meter>,
    limit: Option<u32>,
    cursor: Option<String>,
}

#[derive(Debug, Clone, Copy, Deserialize, utoipa::ToSchema)]
enum UsageStep {
    #[serde(rename = "5m")]
    FiveMinutes,
    #[serde(rename = "1h")]
    Hour,
    #[serde(rename = "1d")]
    Day,
}

#[derive(Debug, Clone, Copy, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
enum Grouping {
    Tenant,
}

#[derive(Debug, Clone, Copy, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
enum Meter {
    MessagesIn,
    MessagesOut,
    MessagesDropped,
    BytesIn,
    BytesOut,
    ConnectionSeconds,
    ConnectionsPeak,
    StoredBytesPeak,
}

/// Where a page of tenants continues.
#[derive(Debug, Clone, Copy)]
struct Position {
    /// When the first page was read. The defaults of `from` and `to` follow from it, so all pages have the same range.
    began_at: OffsetDateTime,
    rank: u64,
    tenant: TenantId,
}

/// Gets what a tenant has used.
///
/// Nodes report once a minute. With `by=tenant`, the one item is the sum over the whole time.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/usage", tag = "usage",
    params(("tenant" = String, Path, description = "Its id or slug"), UsageParams, ListParams),
    responses((status = 200, body = Page<Usage>, description = "The time series, or a page of tenants")))]
async fn get_tenant_usage(
    read: Read,
    At(tenant): At<String>,
    Params(params): Params<UsagePageParams>,
) -> Result<Response, ApiError> {
    let (tx, of) = begin_tenant(&read, &tenant).await?;
    page(&read.app, tx, of, params).await
}

/// Gets what a tenant has used, as CSV.
#[utoipa::path(get, path = "/v1/tenants/{tenant}/usage.csv", tag = "usage",
    params(("tenant" = String, Path, description = "Its id or slug"), UsageParams),
    responses((status = 200, content_type = "text/csv", body = String, description = "With `sort`, at most 100,000 rows")))]
async fn get_tenant_usage_csv(
    read: Read,
    export: CsvExport,
    At(tenant): At<String>,
    Params(params): Params<UsageParams>,
) -> Result<Response, ApiError> {
    let (tx, of) = begin_tenant(&read, &tenant).await?;
    csv(&read.app, export, tx, of, params).await
}

/// A customer sees only what the tenant has used under its present organization.
async fn begin_tenant(read: &Read, name: &str) -> Result<(Tx, UsageOf), ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::UsageRead, name).await?;
    if let Some(organization) = tenant.organization
        && !read.caller.has_on_platform(Scope::UsageRead)
    {
        tx.set_view(View::organization(organization)).await?;
    }
    Ok((tx, UsageOf::Tenant(tenant.id)))
}

/// Gets what the tenants of an organization have used.
///
/// A tenant counts for the time in which it belonged to the organization, also after it was deleted.
#[utoipa::path(get, path = "/v1/organizations/{organization}/usage", tag = "usage",
    params(("organization" = String, Path, description = "Its id or slug"), UsageParams, ListParams),
    responses((status = 200, body = Page<Usage>, description = "The time series, or a page of tenants")))]
async fn get_organization_usage(
    read: Read,
    At(organization): At<String>,
    Params(params): Params<UsagePageParams>,
) -> Result<Response, ApiError> {
    let (tx, organization) = read
        .begin_organization(Scope::UsageRead, &organization)
        .await?;
    page(
        &read.app,
        tx,
        UsageOf::Organization(organization.id),
        params,
    )
    .await
}

/// Gets what the tenants of an organization have used, as CSV.
#[utoipa::path(get, path = "/v1/organizations/{organization}/usage.csv", tag = "usage",
    params(("organization" = String, Path, description = "Its id or slug"), UsageParams),
    responses((status = 200, content_type = "text/csv", body = String, description = "With `sort`, at most 100,000 rows")))]
async fn get_organization_usage_csv(
    read: Read,
    export: CsvExport,
    At(organization): At<String>,
    Params(params): Params<UsageParams>,
) -> Result<Response, ApiError> {
    let (tx, organization) = read
        .begin_organization(Scope::UsageRead, &organization)
        .await?;
    csv(
        &read.app,
        export,
        tx,
        UsageOf::Organization(organization.id),
        params,
    )
    .await
}

/// Gets what all tenants have used.
///
/// `sort=messages_in` lists the tenants that cause the load.
#[utoipa::path(get, path = "/v1/platform/usage", tag = "usage",
    params(UsageParams, ListParams),
    responses((status = 200, body = Page<Usage>, description = "The time series, or a page of tenants")))]
async fn get_platform_usage(
    read: Read,
    Params(params): Params<UsagePageParams>,
) -> Result<Response, ApiError> {
    let tx = read.begin(Scope::UsageRead).await?;
    page(&read.app, tx, UsageOf::Platform, params).await
}

/// Gets what all tenants have used, as CSV.
#[utoipa::path(get, path = "/v1/platform/usage.csv", tag = "usage",
    params(UsageParams),
    responses((status = 200, content_type = "text/csv", body = String, description = "With `sort`, at most 100,000 rows")))]
async fn get_platform_usage_csv(
    read: Read,
    export: CsvExport,
    Params(params): Params<UsageParams>,
) -> Result<Response, ApiError> {
    let tx = read.begin(Scope::UsageRead).await?;
    csv(&read.app, export, tx, UsageOf::Platform, params).await
}

async fn page(
    app: &App,
    mut tx: Tx,
    of: UsageOf,
    params: UsagePageParams,
) -> Result<Response, ApiError> {
    let (params, list) = params.split();
    let paging = Paging::new(app, format!("usage of {of:?}, {params:?}"), list)?;
    let (now, after) = (OffsetDateTime::now_utc(), Position::parse(&paging.after));
    let began_at = after.map_or(now, |after| after.began_at);
    let range = params.range(began_at)?;
    let page = if params.is_by_tenant() {
        let order = (
            params.sort.map(Meter::name),
            after.map(|after| (after.rank, after.tenant)),
        );
        let periods = range.cover(now);
        let rows = tx
            .usage_by_tenant(of, &periods, order, paging.rows())
            .await?;
        paging.page(
            rows,
            |row| Position::key(began_at, row),
            |row| sum_of(&range, row),
        )
    } else {
        Page {
            data: series(&mut tx, of, &range, now).await?,
            next_cursor: None,
        }
    };
    tx.commit().await?;
    Ok(Json(page).into_response())
}

/// Sorted rows are read as one page. In several, a tenant whose usage grows meanwhile could change its place and be missed.
async fn csv(
    app: &App,
    export: CsvExport,
    mut tx: Tx,
    of: UsageOf,
    params: UsageParams,
) -> Result<Response, ApiError> {
    let now = OffsetDateTime::now_utc();
    let range = params.range(now)?;
    if let (Some(Grouping::Tenant), None, Some(view)) = (params.by, params.sort, view_of_many(of)) {
        tx.commit().await?;
        let pages = pages_by_id(app.store.clone(), view, of, range, now);
        return export.respond("usage", &COLUMNS, pages).await;
    }
    let (columns, usage): (&'static [&str], Vec<_>) = if params.is_by_tenant() {
        let (periods, order) = (range.cover(now), (params.sort.map(Meter::name), None));
        let rows = tx
            .usage_by_tenant(of, &periods, order, ROWS_MAX + 1)
            .await?;
        check_row_count(rows.len() as u64, "ask for `by=tenant` without `sort`")?;
        (
            &COLUMNS,
            rows.into_iter().map(|row| sum_of(&range, row)).collect(),
        )
    } else {
        (&COLUMNS[2..], series(&mut tx, of, &range, now).await?)
    };
    tx.commit().await?;
    let chunks = stream::iter(usage)
        .map(csv_row)
        .chunks(CSV_CHUNK_ROWS as usize);
    export.respond("usage", columns, chunks.map(Ok)).await
}

/// The view that has this usage, unless it is that of one tenant.
fn view_of_many(of: UsageOf) -> Option<View> {
    match of {
        UsageOf::Tenant(_) => None,
        UsageOf::Organization(id) => Some(View::organization(id)),
        UsageOf::Platform => Some(View::Platform),
    }
}

/// The rows of any number of tenants. Each page has its own transaction, so a slow caller holds no connection.
fn pages_by_id(
    store: Store,
    view: View,
    of: UsageOf,
    range: TimeRange,
    now: OffsetDateTime,
) -> impl Stream<Item = Result<Vec<Row>, ApiError>> + Send + 'static {
    stream::try_unfold(None, move |after: Option<(u64, TenantId)>| {
        let (store, view) = (store.clone(), view.clone());
        Box::pin(async move {
            let (mut tx, periods) = (store.begin(view).await?, range.cover(now));
            let rows = tx
                .usage_by_tenant(of, &periods, (None, after), CSV_CHUNK_ROWS)
                .await?;
            tx.commit().await?;
            let last = rows.last().map(|row| (row.rank, row.tenant));
            let page = Vec::from_iter(rows.into_iter().map(|row| csv_row(sum_of(&range, row))));
            Ok::<_, ApiError>(last.is_some().then_some((page, last)))
        })
    })
}

async fn series(
    tx: &mut Tx,
    of: UsageOf,
    range: &TimeRange,
    now: OffsetDateTime,
) -> Result<Vec<Usage>, ApiError> {
    let points = range
        .series(tx.usage_series(of, range).await?, now)
        .into_iter();
    let points = points.map(|(period, meters)| Usage::new(period.start, period.end(), meters));
    Ok(points.collect())
}

fn sum_of(range: &TimeRange, row: TenantUsageRow) -> Usage {
    let mut usage = Usage::new(range.from, range.to, row.meters);
    usage.tenant = Some(row.tenant.to_string());
    usage.tenant_slug = Some(row.slug);
    usage
}

fn csv_row(usage: Usage) -> Row {
    let names = [usage.tenant, usage.tenant_slug].into_iter().flatten();
    let meters = [
        usage.messages_in,
        usage.messages_out,
        usage.messages_dropped,
        usage.bytes_in,
        usage.bytes_out,
        usage.connection_seconds,
        usage.connections_peak,
        usage.stored_bytes_peak,
    ];
    let cells = names
        .map(Cell::text)
        .chain([usage.start, usage.end].map(Cell::time));
    cells.chain(meters.map(Cell::number)).collect()
}

impl UsageParams {
    const fn is_by_tenant(&self) -> bool {
        self.by.is_some() || self.sort.is_some()
    }

    fn range(&self, now: OffsetDateTime) -> Result<TimeRange, ApiError> {
        let step = self.step.map(|step| match step {
            UsageStep::FiveMinutes => Step::FiveMinutes,
            UsageStep::Hour => Step::Hour,
            UsageStep::Day => Step::Day,
        });
        TimeRange::new((self.from, self.to), step, now)
            .map_err(|error| ApiError::new(ErrorCode::InvalidParameter, error.to_string()))
    }
}

impl UsagePageParams {
    fn split(self) -> (UsageParams, ListParams) {
        let Self {
            from,
            to,
            step,
            by,
            sort,
            limit,
            cursor,
        } = self;
        (
            UsageParams {
                from,
                to,
                step,
                by,
                sort,
            },
            ListParams { limit, cursor },
        )
    }
}

impl Meter {
    const fn name(self) -> &'static str {
        match self {
            Self::MessagesIn => "messages_in",
            Self::MessagesOut => "messages_out",
            Self::MessagesDropped => "messages_dropped",
            Self::BytesIn => "bytes_in",
            Self::BytesOut => "bytes_out",
            Self::ConnectionSeconds => "connection_seconds",
            Self::ConnectionsPeak => "connections_peak",
            Self::StoredBytesPeak => "stored_bytes_peak",
        }
    }
}

impl Position {
    fn key(began_at: OffsetDateTime, last: &TenantUsageRow) -> String {
        format!(
            "{} {} {}",
            began_at.unix_timestamp_nanos(),
            last.rank,
            last.tenant
        )
    }

    fn parse(key: &str) -> Option<Self> {
        let mut parts = key.split(' ');
        Some(Self {
            began_at: OffsetDateTime::from_unix_timestamp_nanos(parts.next()?.parse().ok()?)
                .ok()?,
            rank: parts.next()?.parse().ok()?,
            tenant: parts.next()?.parse().ok()?,
        })
    }
}
