//! Asks the API whether the tenant has room for messages. A device cannot see that: it only waits.

use tessera_api_types::{HealthProblemKind, TenantHealth};
use tessera_sdk::rest::Client;
use tokio::time::timeout;

use super::network::TIME_LIMIT;
use super::report::{Outcome, Problem, Report};

const NAME: &str = "storage";

pub(super) async fn check(api: Option<Client>, tenant: Option<&str>, report: &mut Report) {
    let (Some(api), Some(tenant)) = (api, tenant) else {
        let to_do =
            "give --api-url, --api-key and --tenant to see whether publishers wait for room";
        return report.skip(NAME, to_do);
    };
    let asking = async { api.api().get_tenant_health(tenant).await };
    match timeout(TIME_LIMIT, asking).await {
        Ok(Ok(health)) => drop(report.add(NAME, room_in(&health))),
        Ok(Err(error)) => report.skip(
            NAME,
            &format!("the health of {tenant} cannot be read: {error}"),
        ),
        Err(_) => report.skip(NAME, "the API does not respond"),
    }
}

fn room_in(health: &TenantHealth) -> Outcome<()> {
    let of_kind = |kind| health.problems.iter().find(|problem| problem.kind == kind);
    if let Some(full) = of_kind(HealthProblemKind::PublishersWaiting) {
        let to_do = full.advice.clone().unwrap_or_default();
        return Err(Problem::new(&full.detail, "room for new messages", to_do));
    }
    let found = match of_kind(HealthProblemKind::StorageFilling) {
        Some(near) => format!(
            "{} {}",
            near.detail,
            near.advice.as_deref().unwrap_or_default()
        ),
        None => "no publisher waits for room".to_owned(),
    };
    Ok((found, ()))
}
