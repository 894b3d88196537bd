//! Finds the organization or plan that a request's body names. An unknown one is a violation of that member.

use tessera_domain::Violation;
use tessera_domain::text::check_plan;
use tessera_store::Tx;
use tessera_tenancy::{OrganizationId, PlanSlug};

use crate::access::visible::find_organization;
use crate::error::ApiError;

pub(crate) async fn known_organization(
    tx: &mut Tx,
    name: Option<&str>,
) -> Result<Option<OrganizationId>, ApiError> {
    let Some(name) = name else {
        return Ok(None);
    };
    let found = find_organization(tx, name).await?;
    Ok(Some(found.ok_or_else(|| unknown_organization(name))?.id))
}

pub(crate) fn unknown_organization(name: &str) -> Violation {
    let detail = format!("there is no organization {name}");
    Violation::new("/organization", "unknown_organization", detail)
}

/// Only for the platform: the refusal names every plan.
pub(crate) async fn known_plan(
    tx: &mut Tx,
    pointer: &str,
    slug: PlanSlug,
) -> Result<PlanSlug, ApiError> {
    match tx.plan(&slug).await? {
        Some(plan) => Ok(plan.slug),
        None => {
            let known = tx.plans().await?;
            let known: Vec<_> = known.iter().map(|plan| plan.slug.as_str()).collect();
            let detail = format!(
                "there is no plan {slug}; the plans are: {}",
                known.join(", ")
            );
            Err(Violation::new(pointer, "unknown_plan", detail).into())
        }
    }
}

/// The plans of the list at `list`, in the order given, and each once.
pub(crate) async fn known_plans(
    tx: &mut Tx,
    list: &str,
    names: &[String],
    max: usize,
) -> Result<Vec<PlanSlug>, ApiError> {
    if names.len() > max {
        let detail = format!("must have at most {max} plans, has {}", names.len());
        return Err(Violation::new(list, "too_long", detail).into());
    }
    let mut plans = Vec::new();
    for (at, name) in names.iter().enumerate() {
        let pointer = format!("{list}/{at}");
        let plan = known_plan(tx, &pointer, check_plan(&pointer, name)?).await?;
        if !plans.contains(&plan) {
            plans.push(plan);
        }
    }
    Ok(plans)
}
