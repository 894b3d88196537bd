//! Whether the devices of a tenant are served, and who can change that.

use tessera_tenancy::TenantStatus;

use crate::billing::SpendStop;

/// Whether the devices of a tenant are served.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    /// They are.
    Active,
    /// An operator has suspended it.
    Suspended,
    /// An operator has suspended its organization.
    OrganizationSuspended,
    /// Its own organization has suspended it.
    SuspendedByOwner,
    /// A spend limit has stopped it.
    Stopped,
    /// Its organization has reached its credit limit.
    AtCreditLimit,
}

/// Why no device of a tenant can connect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lockout {
    /// One sentence.
    pub cause: &'static str,
    /// What ends it.
    pub advice: String,
}

impl Standing {
    /// From what the operator has set, and from what else stops the tenant.
    pub const fn of(status: TenantStatus, stop: Option<SpendStop>) -> Self {
        match (status, stop) {
            (TenantStatus::Suspended, _) => Self::Suspended,
            (_, Some(SpendStop::OrganizationSuspended)) => Self::OrganizationSuspended,
            (_, Some(SpendStop::OwnerSuspended)) => Self::SuspendedByOwner,
            (_, Some(SpendStop::CreditLimit)) => Self::AtCreditLimit,
            (_, Some(SpendStop::OwnLimit | SpendStop::OrganizationLimit)) => Self::Stopped,
            (_, None) => Self::Active,
        }
    }

    /// `None` if the tenant with this slug is active.
    pub fn lockout(self, slug: &str) -> Option<Lockout> {
        let (cause, advice) = match self {
            Self::Active => return None,
            Self::Suspended => (
                "The tenant is suspended by the operator, so no device can connect.",
                "Only an operator can resume it. Contact support.".to_owned(),
            ),
            Self::OrganizationSuspended => (
                "The tenant's organization is suspended, so no device can connect.",
                "`tessera organization list` shows the reason. Only an operator can resume it."
                    .to_owned(),
            ),
            Self::SuspendedByOwner => (
                "The tenant is suspended by its organization, so no device can connect.",
                format!(
                    "An admin of the organization can resume it with `tessera tenant resume {slug}`."
                ),
            ),
            Self::AtCreditLimit => (
                "The organization has reached its credit limit, so no device can connect.",
                "Contact support for a higher limit, or wait until next month.".to_owned(),
            ),
            Self::Stopped => (
                "A spend limit has stopped the tenant, so no device can connect.",
                "Raise or remove the spend limit of the tenant or its organization.".to_owned(),
            ),
        };
        Some(Lockout { cause, advice })
    }
}
