//! `/v1/platform/nodes`

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use axum::response::{IntoResponse, Json, Response};
use tessera_api_types::{NodeStatus, Page};
use tessera_domain::Scope;
use tessera_push::NodeView;
use tessera_push::nodes::LIVE_FOR;
use tessera_store::CheckInRow;
use tessera_tenancy::{ClusterLevel, Incarnation, NodeId};
use time::OffsetDateTime;
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::Params;
use crate::input::list::{ListParams, Paging};
use crate::request::read::Read;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

/// The problem of a node that does not know [`ClusterLevel::FLOOR`]. It gets the configuration, but may refuse any part of it.
const OUTDATED: &str = "this node is too old for this control plane, or `--cluster-level-max` holds it at a former level: \
    upgrade it, and remove that flag";

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(list_nodes)))
}

/// Lists the data nodes that were heard from, by id.
///
/// An ephemeral node is listed until a day after its end.
#[utoipa::path(get, path = "/v1/platform/nodes", tag = "platform", params(ListParams),
    responses((status = 200, body = Page<NodeStatus>, description = "A page")))]
async fn list_nodes(read: Read, Params(params): Params<ListParams>) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::PlatformRead).await?;
    let (check_ins, gone) = (tx.check_ins().await?, tx.gone_nodes().await?);
    tx.commit().await?;
    let paging = Paging::new(&read.app, "nodes".into(), params)?;
    let after = paging.after.parse().ok().map(NodeId);
    let nodes = statuses(&read.app.hub.all_nodes(), check_ins, &gone).into_iter();
    let nodes = nodes
        .filter(|(node, _)| Some(*node) > after)
        .map(|(_, status)| status);
    let page = paging.page(nodes.collect(), |status| status.id.clone(), |status| status);
    Ok(Json(page).into_response())
}

/// Puts together what the streams of nodes and their check-ins say.
fn statuses(
    views: &[NodeView],
    check_ins: Vec<CheckInRow>,
    gone: &BTreeSet<NodeId>,
) -> BTreeMap<NodeId, NodeStatus> {
    let mut nodes: BTreeMap<_, _> = views
        .iter()
        .map(|view| (view.node, status_of(view)))
        .collect();
    for row in check_ins {
        // A node that is refused opens no stream. One that is accepted is listed once changes reach it.
        if gone.contains(&row.node) {
            let checked_in = seen(row.node, row.incarnation, row.silent_for);
            let known = nodes.entry(row.node).or_insert_with(|| checked_in.clone());
            if checked_in.incarnation > known.incarnation {
                *known = checked_in;
            }
        }
        if let Some(status) = nodes.get_mut(&row.node) {
            add_profile(status, row);
        }
    }
    for (node, status) in &mut nodes {
        status.gone = gone.contains(node);
    }
    nodes
}

fn status_of(view: &NodeView) -> NodeStatus {
    let silent_for = Instant::now().saturating_duration_since(view.last_seen_at);
    let mut status = seen(view.node, view.incarnation, silent_for);
    if let Some(report) = &view.report {
        status.applied_revision = Some(report.revision.0);
        let is_outdated = report.level_max < Some(ClusterLevel::FLOOR);
        let outdated = is_outdated.then(|| OUTDATED.to_owned());
        status.problem = both(outdated, report.problem.clone());
    }
    status
}

fn seen(node: NodeId, incarnation: Incarnation, silent_for: Duration) -> NodeStatus {
    NodeStatus::new(
        node.to_string(),
        incarnation.0,
        silent_for < LIVE_FOR,
        OffsetDateTime::now_utc() - silent_for,
    )
}

fn add_profile(status: &mut NodeStatus, row: CheckInRow) {
    // The node has restarted, and not checked in since.
    if row.incarnation.0 < status.incarnation {
        return;
    }
    let profile = row.profile;
    if row.silent_for < LIVE_FOR {
        status.resources = profile.resources.map(Into::into);
    }
    status.cluster = Some(profile.cluster.to_string());
    status.server_key_fingerprints = profile
        .server_keys
        .iter()
        .map(ToString::to_string)
        .collect();
    status.push_key_fingerprints = profile.push_keys.iter().map(ToString::to_string).collect();
    status.problem = both(profile.problem, status.problem.take());
}

fn both(first: Option<String>, second: Option<String>) -> Option<String> {
    let problems = first.into_iter().chain(second);
    problems.reduce(|first, second| format!("{first}; {second}"))
}
