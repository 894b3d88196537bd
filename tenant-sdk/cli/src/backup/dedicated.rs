//! Says why a restored tenant is not on dedicated nodes again. Those name a tenant by its id, for their whole life.

use std::collections::{BTreeMap, BTreeSet};

use tessera_api_types::MemberState;
use tessera_domain::backup::successor_of;
use tessera_sdk::rest::Error;
use tessera_tenancy::{TenantId, TenantSlug};

use super::calls::Calls;
use super::contents::Summary;
use crate::output::note;

/// Through how many deletions and restores a tenant is followed.
const IDS_MAX: usize = 64;

/// The tenants that have dedicated nodes now.
pub(super) async fn dedicated_tenants(calls: &Calls) -> Result<BTreeSet<TenantId>, Error> {
    let members = calls.members().await?;
    let active = members
        .into_iter()
        .filter(|member| member.state == MemberState::Active);
    Ok(active
        .filter_map(|member| member.dedicated_to?.parse().ok())
        .collect())
}

/// `at_backup` are the tenants that had dedicated nodes then.
pub(super) async fn warn_of_lost_nodes(
    calls: &Calls,
    at_backup: &BTreeSet<TenantId>,
    restored: &[Summary],
) {
    let restored = restored
        .iter()
        .map(|tenant| (tenant.id, &tenant.slug))
        .collect();
    match dedicated_tenants(calls).await {
        Ok(now) => warnings(at_backup, &now, &restored)
            .iter()
            .for_each(|line| note(line)),
        Err(error) => note(&format!(
            "warning: dedicated nodes were not checked: {error}"
        )),
    }
}

fn warnings(
    at_backup: &BTreeSet<TenantId>,
    now: &BTreeSet<TenantId>,
    restored: &BTreeMap<TenantId, &TenantSlug>,
) -> Vec<String> {
    let warning = |former: &TenantId| {
        let ids = std::iter::successors(Some(*former), |id| Some(successor_of(*id)));
        let (id, slug) = ids
            .take(IDS_MAX)
            .find_map(|id| restored.get_key_value(&id))?;
        let why = if now.contains(id) {
            return None;
        } else if now.contains(former) {
            format!(
                "it was deleted and has a new id, but its dedicated nodes keep the former one, {former}. Drain them"
            )
        } else {
            "the dedicated nodes that it had at the backup are not in this cluster".to_owned()
        };
        Some(format!(
            "warning: tenant {slug} is on common nodes: {why}. It moves to nodes that join with an empty data folder and --dedicated-to {id}"
        ))
    };
    at_backup.union(now).filter_map(warning).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_tenant_that_has_lost_its_nodes_gets_a_warning() {
        let (first, other) = (TenantId::from_bytes([1; 16]), TenantId::from_bytes([2; 16]));
        let (third, slug) = (
            successor_of(successor_of(first)),
            "acme".parse::<TenantSlug>().unwrap(),
        );
        let told = |at_backup: &[TenantId], now: &[TenantId], id: TenantId| {
            let [at_backup, now] =
                [at_backup, now].map(|ids| BTreeSet::from_iter(ids.iter().copied()));
            warnings(&at_backup, &now, &BTreeMap::from([(id, &slug)])).concat()
        };
        assert_eq!(told(&[first], &[first], first), "");
        assert_eq!(told(&[first], &[first, third], third), "");
        assert_eq!(told(&[other], &[], first), "");
        assert!(told(&[], &[first], third).contains("has a new id"));
        assert!(told(&[first], &[other], first).contains("not in this cluster"));
    }
}
