//! What the platform allows an organization.

use tessera_tenancy::PlanSlug;

use crate::text::Violation;

/// The largest limit on tenants or members. Above it there is only "unlimited".
pub const LIMIT_MAX: u32 = 100_000;
/// Plans that one organization may choose from.
pub const PLANS_MAX: usize = 100;
/// Slugs of deleted tenants that an organization may have reserved, beyond one for each tenant that it may have.
const SPARE_SLUGS: u32 = 100;

/// What an organization's own members and keys may create. It does not bind the platform.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OrganizationLimits {
    /// Tenants at most; `None` is unlimited.
    pub tenants: Option<u32>,
    /// Members at most; `None` is unlimited.
    pub members: Option<u32>,
    /// The plans that it may choose for its tenants.
    pub plans: Vec<PlanSlug>,
}

impl Default for OrganizationLimits {
    /// Those of a new organization.
    fn default() -> Self {
        Self {
            tenants: Some(3),
            members: Some(10),
            plans: "free".parse().into_iter().collect(),
        }
    }
}

impl OrganizationLimits {
    /// With this many reserved slugs, a new tenant must have one of them; `None` is unlimited.
    pub fn reserved_slugs_max(&self) -> Option<u32> {
        self.tenants
            .map(|tenants| tenants.saturating_add(SPARE_SLUGS))
    }

    /// Refuses a plan that the organization may not choose, whether it exists or not.
    pub fn check_plan(&self, pointer: &str, plan: &PlanSlug) -> Result<(), Violation> {
        if self.plans.contains(plan) {
            return Ok(());
        }
        let plans: Vec<_> = self.plans.iter().map(PlanSlug::as_str).collect();
        let detail = match plans.as_slice() {
            [] => "no plans are available to this organization; contact support".to_owned(),
            plans => format!(
                "must be a plan that the organization may choose: {}",
                plans.join(", ")
            ),
        };
        Err(Violation::new(pointer, "plan_not_allowed", detail))
    }
}

/// A limit on tenants or members.
pub fn check_limit(pointer: &str, limit: Option<u64>) -> Result<Option<u32>, Violation> {
    let check = |limit: u64| {
        let small = u32::try_from(limit)
            .ok()
            .filter(|small| *small <= LIMIT_MAX);
        small.ok_or_else(|| {
            let detail = format!("must be at most {LIMIT_MAX}, or null for unlimited; is {limit}");
            Violation::new(pointer, "invalid_value", detail)
        })
    };
    limit.map(check).transpose()
}
