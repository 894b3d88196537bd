//! `/v1/tenants/{tenant}/explain`

use std::cmp::Reverse;
use std::time::Duration;

use axum::http::request::Parts;
use axum::response::Json;
use tessera_api_types::{
    CheckResult, DeliveryCheck, DeliveryExplanation, DeliveryQuestion, DeliveryVerdict, RecentDrop,
};
use tessera_domain::Scope;
use tessera_domain::Standing;
use tessera_domain::delivery::{
    self, Check, Evidence, Explanation, Publisher, Question, RefusedLogin, TenantEvidence, Usage,
    Verdict,
};
use tessera_store::{REFUSALS_PER_TENANT_MAX, TenantRow, Tx};
use tessera_tenancy::diagnosis::{self, DiagnosisRequest, DiagnosisResponse, Inspection};
use tessera_tenancy::{LimitCode, NodeId, ObjectType, TenantId, TenantObject};
use time::OffsetDateTime;
use tokio::time::timeout_at;
use utoipa_axum::router::OpenApiRouter;

use super::credentials::found;
use crate::error::ApiError;
use crate::events::event_requests::time_of;
use crate::input::extract::{At, Body};
use crate::request::read::Read;
use crate::request::write::idempotency_key;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::time_limits::database_deadline;

/// How long nodes have to respond. A node itself waits up to two seconds for a connection that is busy.
const NODES_LIMIT: Duration = Duration::from_secs(5);
/// Drops in one response.
const DROPS_MAX: usize = 200;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(explain_delivery)))
}

/// Explains whether a client would get a message now, and if not, why.
///
/// Nothing is published. The checks follow the way of a message, and judge the state of now. 404 if `publisher` is no
/// credential; a client that nobody knows is explained too. 503 `nodes_unavailable`: no node has answered.
///
/// The size and the expiry of the message are not judged, nor more than 10,000 stored subscriptions of the client. For drops
/// and reconnect loops, each node remembers the last 64 of the tenant until it restarts.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/explain", tag = "diagnosis",
    params(("tenant" = String, Path, description = "Its id or slug")),
    request_body = DeliveryQuestion,
    responses((status = 200, body = DeliveryExplanation, description = "The verdict, and the checks that lead to it")))]
async fn explain_delivery(
    read: Read,
    At(tenant): At<String>,
    parts: Parts,
    body: Body<DeliveryQuestion>,
) -> Result<Json<DeliveryExplanation>, ApiError> {
    idempotency_key(&parts)?;
    let asked = body.value;
    let question = Question {
        topic: asked.topic,
        client_id: asked.client_id,
        qos: asked.qos.unwrap_or(1),
        retain: asked.retain.unwrap_or(false),
        publisher_client_id: asked.publisher_client_id,
    };
    let reading = read_evidence(&read, &tenant, &question, asked.publisher.as_deref());
    let stored = timeout_at(database_deadline(&parts), reading).await;
    let (tenant, mut evidence) = stored.unwrap_or_else(|_| Err(ApiError::unavailable()))?;
    let request = DiagnosisRequest::Inspect {
        client_id: question.client_id.clone(),
        topic: question.topic.clone(),
    };
    let asking = read
        .app
        .request_diagnosis(tenant, (request, NODES_LIMIT), inspection_of);
    let collected = asking.await?;
    let (now, drops) = (OffsetDateTime::now_utc(), drops_of(&collected.responses));
    evidence.now_ms = unix_ms(now);
    evidence.nodes_missing = collected.nodes_missing;
    evidence.inspections = collected.responses.into_iter().map(|(_, of)| of).collect();
    let mut shown = shape(delivery::explain_delivery(&question, &evidence), now);
    (shown.drops, shown.nodes_missing) = (drops, evidence.nodes_missing);
    Ok(Json(shown))
}

/// What the database knows. The transaction ends before nodes are asked, so that its connection is free meanwhile.
async fn read_evidence(
    read: &Read,
    tenant: &str,
    question: &Question,
    publisher: Option<&str>,
) -> Result<(TenantId, Evidence), ApiError> {
    let (mut tx, tenant) = read.begin_tenant(Scope::CredentialsRead, tenant).await?;
    question.check().map_err(ApiError::invalid)?;
    let publisher = match publisher {
        None => None,
        Some(name) => Some(found(&mut tx, tenant.id, name).await?),
    };
    let evidence = Evidence {
        now_ms: 0,
        tenant: tenant_evidence(&mut tx, &tenant).await?,
        publisher: publisher.map(|row| Publisher {
            policy: row.resolved_policy(),
            username: row.username,
            labels: row.labels,
        }),
        refused: last_refusal(&mut tx, tenant.id, &question.client_id).await?,
        inspections: Vec::new(),
        nodes_missing: 0,
    };
    tx.commit().await?;
    Ok((tenant.id, evidence))
}

async fn tenant_evidence(tx: &mut Tx, tenant: &TenantRow) -> Result<TenantEvidence, ApiError> {
    let usage = tx.usage(tenant.id).await?.into_iter();
    let usage = usage.filter_map(|(name, row)| {
        let (used, exceeded) = (row.usage, row.exceeded);
        Some((LimitCode::named(&name)?, Usage { used, exceeded }))
    });
    let usage = usage.collect();
    let all = u32::try_from(TenantObject::COUNT_MAX).unwrap_or(u32::MAX);
    let objects = tx.objects(tenant.id, ObjectType::Ban, "", all).await?;
    let bans = objects.into_iter().filter_map(|row| {
        let TenantObject::Ban(ban) = row.object else {
            return None;
        };
        Some(ban)
    });
    let reports = tx.tenants_with_reports(&[tenant.id]).await?.pop();
    Ok(TenantEvidence {
        full: reports.and_then(|(_, reports)| reports.full().cloned()),
        slug: tenant.slug.clone(),
        standing: Standing::of(tenant.status, tenant.stop),
        settings: tenant.settings.effective(),
        usage,
        bans: bans.collect(),
        limits: tx.quotas(tenant.id).await?.effective(),
    })
}

async fn last_refusal(
    tx: &mut Tx,
    tenant: TenantId,
    client_id: &str,
) -> Result<Option<RefusedLogin>, ApiError> {
    let rows = tx.refused_connections(tenant, None, REFUSALS_PER_TENANT_MAX);
    let of_client = rows
        .await?
        .into_iter()
        .filter(|row| row.client_id == client_id);
    Ok(of_client
        .max_by_key(|row| row.last_at)
        .map(|row| RefusedLogin {
            at_ms: unix_ms(row.last_at),
            address: row.address,
            cause: row.cause,
            explanation: row.explanation,
        }))
}

fn inspection_of(response: DiagnosisResponse) -> Option<Inspection> {
    let DiagnosisResponse::Inspection(inspection) = response else {
        return None;
    };
    Some(*inspection)
}

fn unix_ms(time: OffsetDateTime) -> u64 {
    u64::try_from(time.unix_timestamp_nanos() / 1_000_000).unwrap_or(0)
}

/// The last drops of all nodes, the newest first.
fn drops_of(responses: &[(NodeId, Inspection)]) -> Vec<RecentDrop> {
    let mut drops = Vec::new();
    for (node, inspection) in responses {
        drops.extend(
            inspection
                .drops
                .iter()
                .map(|drop| shape_drop(*node, drop.clone())),
        );
    }
    drops.sort_by_key(|drop| Reverse(drop.at));
    drops.truncate(DROPS_MAX);
    drops
}

fn shape_drop(node: NodeId, drop: diagnosis::RecentDrop) -> RecentDrop {
    let at = time_of(drop.at_ms);
    let mut shown = RecentDrop::new(at, node.to_string(), drop.reason, drop.detail);
    (shown.refused, shown.client_id, shown.topic) = (drop.is_refusal, drop.client_id, drop.topic);
    shown
}

fn shape(explained: Explanation, now: OffsetDateTime) -> DeliveryExplanation {
    let verdict = match explained.verdict {
        Verdict::Delivered => DeliveryVerdict::Delivered,
        Verdict::Queued => DeliveryVerdict::Queued,
        Verdict::Shared => DeliveryVerdict::Shared,
        Verdict::NotDelivered => DeliveryVerdict::NotDelivered,
        Verdict::Unknown => DeliveryVerdict::Unknown,
    };
    let mut shown = DeliveryExplanation::new(verdict, explained.summary, explained.advice, now);
    shown.cause = explained.cause.map(str::to_owned);
    shown.checks = explained.checks.into_iter().map(shape_check).collect();
    shown
}

fn shape_check(Check { name, finding }: Check) -> DeliveryCheck {
    let result = match finding.weight.has_passed() {
        Some(true) => CheckResult::Passed,
        Some(false) => CheckResult::Failed,
        None => CheckResult::Unknown,
    };
    DeliveryCheck::new(name.to_owned(), result, finding.detail, finding.advice)
}
