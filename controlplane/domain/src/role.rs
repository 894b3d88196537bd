//! Roles: each is a fixed set of scopes.

use std::str::FromStr;

use crate::scope::{Scope, Scopes};

/// The role of an API key. A user may have one of the platform's, too.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Role {
    /// Everything.
    PlatformAdmin,
    /// Reads everything that is not a tenant's payload.
    PlatformViewer,
    /// Everything inside a tenant, except to change its plan or quotas, or to delete it.
    TenantAdmin,
    /// Reads inside a tenant, but no payload.
    TenantViewer,
}

/// The role of a user in an organization. Each may do all that the ones before it may.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum MemberRole {
    /// Reads the organization, and is a `tenant-viewer` in all its tenants.
    Viewer,
    /// Is a `tenant-admin` in all its tenants.
    Developer,
    /// Creates, suspends, caps and deletes tenants, manages members and API keys, and reads invoices.
    Admin,
    /// Changes plans, sets spend limits, appoints owners, and changes or deletes the organization.
    Owner,
}

/// No role has that name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown role")]
pub struct UnknownRole;

const TENANT_VIEWER: Scopes = Scopes::of(&[
    Scope::PlansRead,
    Scope::TenantsRead,
    Scope::CredentialsRead,
    Scope::ApiKeysRead,
    Scope::QuotasRead,
    Scope::UsageRead,
    Scope::EventsRead,
]);
const TENANT_ADMIN: Scopes = TENANT_VIEWER.union(Scopes::of(&[
    Scope::TenantsWrite,
    Scope::CredentialsWrite,
    Scope::ApiKeysWrite,
    Scope::AuditRead,
    Scope::TokensWrite,
    Scope::MessagesRead,
    Scope::MessagesWrite,
]));
const PLATFORM_VIEWER: Scopes = VIEWER.union(Scopes::of(&[
    Scope::PlatformRead,
    Scope::PlatformKeysRead,
    Scope::OrganizationKeysRead,
    Scope::UsersRead,
    Scope::BillingRead,
    Scope::AuditRead,
]));

const VIEWER: Scopes =
    TENANT_VIEWER.union(Scopes::of(&[Scope::OrganizationsRead, Scope::MembersRead]));
const DEVELOPER: Scopes = VIEWER.union(TENANT_ADMIN);
const ADMIN: Scopes = DEVELOPER.union(Scopes::of(&[
    Scope::TenantsCreate,
    Scope::TenantsDelete,
    Scope::TenantsControl,
    Scope::OrganizationKeysRead,
    Scope::OrganizationKeysWrite,
    Scope::MembersWrite,
    Scope::BillingRead,
]));
const OWNER: Scopes = ADMIN.union(Scopes::of(&[
    Scope::OrganizationsWrite,
    Scope::BillingWrite,
    Scope::PlansAssign,
]));

impl Role {
    /// Every role.
    pub const ALL: [Self; 4] = [
        Self::PlatformAdmin,
        Self::PlatformViewer,
        Self::TenantAdmin,
        Self::TenantViewer,
    ];

    /// The name in REST and in the database.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::PlatformAdmin => "platform-admin",
            Self::PlatformViewer => "platform-viewer",
            Self::TenantAdmin => "tenant-admin",
            Self::TenantViewer => "tenant-viewer",
        }
    }

    /// Whether the role is the platform's rather than a customer's.
    pub const fn is_platform(self) -> bool {
        match self {
            Self::PlatformAdmin | Self::PlatformViewer => true,
            Self::TenantAdmin | Self::TenantViewer => false,
        }
    }

    /// What the role may do.
    pub const fn scopes(self) -> Scopes {
        match self {
            Self::PlatformAdmin => Scopes::of(Scope::ALL),
            Self::PlatformViewer => PLATFORM_VIEWER,
            Self::TenantAdmin => TENANT_ADMIN,
            Self::TenantViewer => TENANT_VIEWER,
        }
    }
}

impl MemberRole {
    /// Every role, the weakest first.
    pub const ALL: [Self; 4] = [Self::Viewer, Self::Developer, Self::Admin, Self::Owner];

    /// The name in REST and in the database.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Viewer => "viewer",
            Self::Developer => "developer",
            Self::Admin => "admin",
            Self::Owner => "owner",
        }
    }

    /// What the role may do in the organization and in its tenants.
    pub const fn scopes(self) -> Scopes {
        match self {
            Self::Viewer => VIEWER,
            Self::Developer => DEVELOPER,
            Self::Admin => ADMIN,
            Self::Owner => OWNER,
        }
    }
}

impl FromStr for Role {
    type Err = UnknownRole;

    fn from_str(text: &str) -> Result<Self, UnknownRole> {
        let known = Self::ALL.into_iter().find(|role| role.as_str() == text);
        known.ok_or(UnknownRole)
    }
}

impl FromStr for MemberRole {
    type Err = UnknownRole;

    fn from_str(text: &str) -> Result<Self, UnknownRole> {
        let known = Self::ALL.into_iter().find(|role| role.as_str() == text);
        known.ok_or(UnknownRole)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reads_no_payload(scope: &Scope) -> bool {
        scope.as_str().ends_with(":read") && *scope != Scope::MessagesRead
    }

    #[test]
    fn roles_read_back() {
        for role in Role::ALL {
            assert_eq!(role.as_str().parse(), Ok(role));
        }
        for role in MemberRole::ALL {
            assert_eq!(role.as_str().parse(), Ok(role));
        }
        assert_eq!("root".parse::<Role>(), Err(UnknownRole));
    }

    #[test]
    fn viewers_only_read_and_the_platforms_viewer_reads_everything_but_payloads() {
        let reading: Scopes = Scope::ALL
            .iter()
            .copied()
            .filter(reads_no_payload)
            .collect();
        assert_eq!(PLATFORM_VIEWER, reading);
        assert_eq!(reading.first_missing(TENANT_VIEWER.union(VIEWER)), None);
    }

    #[test]
    fn no_customer_has_a_scope_of_the_platform() {
        let of_platform = Scopes::of(&[
            Scope::TenantsManage,
            Scope::QuotasWrite,
            Scope::PlatformRead,
            Scope::PlatformKeysRead,
            Scope::PlatformKeysWrite,
            Scope::UsersRead,
            Scope::UsersWrite,
        ]);
        assert_eq!(OWNER.intersection(of_platform), Scopes::default());
        assert_eq!(OWNER.first_missing(TENANT_ADMIN), None);
        assert!(!TENANT_ADMIN.contains(Scope::OrganizationsRead));
    }

    /// Nobody can give a role above their own, because they would have to hold all its scopes.
    #[test]
    fn each_member_role_has_more_scopes_than_the_one_before() {
        for pair in MemberRole::ALL.windows(2) {
            let (lower, higher) = (pair[0].scopes(), pair[1].scopes());
            assert_eq!(higher.first_missing(lower), None);
            assert_ne!(lower, higher);
        }
    }
}
