//! Bounds the history that a customer can make the database keep: entries of the audit log, and stored responses.
//!
//! Deleting old entries to make room would let a flood hide what came before it. So the bound is on what is added. Each budget is
//! a token bucket of bytes, and each [`BudgetKind`] has its own, so that one use cannot shut out another.

use std::time::Duration;

use tessera_tenancy::{OrganizationId, TenantId, UserId};

use crate::organization::{LIMIT_MAX, OrganizationLimits};

/// A full budget holds what it gains in this time.
pub const BURST: Duration = Duration::from_secs(32 * 24 * 60 * 60);
/// What the smallest budget gains in a day.
pub const BYTES_PER_DAY_MIN: u64 = 1 << 20;
/// What a row costs besides its texts: its other columns, and its place in the indexes.
pub const ROW_BYTES: usize = 1_024;
/// What the budget of a tenant gains in a day for each credential that it may have.
const BYTES_PER_DAY_PER_CREDENTIAL: u64 = 1_024;

/// Whose budget it is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BudgetOwner {
    /// It pays for what happens in the tenant.
    Tenant(TenantId),
    /// It pays for its members and keys, and for creating tenants.
    Organization(OrganizationId),
    /// The user pays for their own account.
    User(UserId),
}

/// What a budget pays for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BudgetKind {
    /// The entries of changes to what the database has.
    Changes,
    /// The entries of an organization's suspensions and caps, which no key of the tenant can use up.
    Control,
    /// The entries of orders to nodes, and of reading payloads.
    Orders,
    /// The entries of signing in and out.
    SignIns,
    /// The entries of what devices do without one, such as publishing, and of writes that change nothing.
    Routine,
    /// The stored responses of requests that have no entry.
    Responses,
}

/// What happens to a row if its budget is used up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IfUsedUp {
    /// Its request is refused.
    Refuse,
    /// Its request goes on without it.
    Skip,
    /// It is written and paid for anyway. That is for requests that end somebody's access, and cannot be repeated at will.
    Overdraw,
}

impl BudgetOwner {
    /// Its id.
    pub const fn as_bytes(&self) -> &[u8; 16] {
        match self {
            Self::Tenant(id) => id.as_bytes(),
            Self::Organization(id) => id.as_bytes(),
            Self::User(id) => id.as_bytes(),
        }
    }

    /// What refusals call it.
    pub const fn noun(self) -> &'static str {
        match self {
            Self::Tenant(_) => "tenant",
            Self::Organization(_) => "organization",
            Self::User(_) => "user",
        }
    }
}

impl BudgetKind {
    /// Its name in the database and in refusals.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Changes => "changes",
            Self::Control => "control",
            Self::Orders => "orders",
            Self::SignIns => "sign-ins",
            Self::Routine => "routine",
            Self::Responses => "responses",
        }
    }
}

/// The bytes a day of a tenant that may have so many credentials. A larger fleet needs more writes.
pub fn of_tenant(credentials_max: u64) -> u64 {
    credentials_max
        .saturating_mul(BYTES_PER_DAY_PER_CREDENTIAL)
        .max(BYTES_PER_DAY_MIN)
}

/// The bytes a day of an organization.
pub fn of_organization(limits: &OrganizationLimits) -> u64 {
    u64::from(limits.tenants.unwrap_or(LIMIT_MAX).max(1)) * BYTES_PER_DAY_MIN
}
