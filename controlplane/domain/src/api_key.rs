//! Whom an API key belongs to, what it may do, and for how long.

use tessera_tenancy::{OrganizationId, TenantId};
use time::{Duration, OffsetDateTime, UtcOffset};

use crate::role::Role;
use crate::scope::{Scope, Scopes};
use crate::text::Violation;

/// The last use of a key is stored at most once in this time.
pub const LAST_USE_PRECISION: Duration = Duration::MINUTE;
/// The role for a program that manages an organization's tenants. Only a request has this name: released programs cannot read
/// a key with a role that they do not know, so it is stored and shown as a `tenant-admin` with a list of scopes.
pub const BACKEND_ROLE: &str = "backend";

/// What a key of an organization has besides the scopes of its role.
const OF_ORGANIZATION: Scopes = Scopes::of(&[Scope::OrganizationsRead]);
/// What a key of an organization has only if its list of scopes names it.
const OF_ORGANIZATION_IF_NAMED: Scopes = Scopes::of(&[
    Scope::TenantsCreate,
    Scope::TenantsDelete,
    Scope::TenantsControl,
    Scope::BillingRead,
    Scope::BillingWrite,
    Scope::PlansAssign,
]);
/// What `tenants:manage` includes.
const PART_OF_MANAGING: Scopes = Scopes::of(&[Scope::TenantsCreate, Scope::TenantsDelete]);

/// Whom an API key belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyOwner {
    /// The operator.
    Platform,
    /// An organization. The key has its role in all tenants of it.
    Organization(OrganizationId),
    /// One tenant.
    Tenant(TenantId),
}

/// What an API key may do, and for how long.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct KeyTerms {
    /// Its role.
    pub role: Role,
    /// Its only scopes; `None` for all of its role, also those that later releases add.
    pub scopes: Option<Scopes>,
    /// From then on it is refused.
    pub expires_at: Option<OffsetDateTime>,
}

impl KeyOwner {
    /// The tenant, if it is one.
    pub const fn tenant(self) -> Option<TenantId> {
        match self {
            Self::Tenant(id) => Some(id),
            Self::Platform | Self::Organization(_) => None,
        }
    }

    /// The organization, if it is one.
    pub const fn organization(self) -> Option<OrganizationId> {
        match self {
            Self::Organization(id) => Some(id),
            Self::Platform | Self::Tenant(_) => None,
        }
    }

    /// The scopes that its keys with this role can have.
    pub const fn possible_scopes(self, role: Role) -> Scopes {
        match self {
            Self::Organization(_) => organization_key_scopes(role),
            Self::Platform | Self::Tenant(_) => role.scopes(),
        }
    }
}

/// The scopes that a key of an organization with this role can have.
pub const fn organization_key_scopes(role: Role) -> Scopes {
    role.scopes()
        .union(OF_ORGANIZATION)
        .union(OF_ORGANIZATION_IF_NAMED)
}

impl From<Role> for KeyTerms {
    /// All scopes of the role, for ever.
    fn from(role: Role) -> Self {
        Self {
            role,
            scopes: None,
            expires_at: None,
        }
    }
}

impl KeyTerms {
    /// Checks what a body says of a new key.
    pub fn checked(
        owner: KeyOwner,
        role: Role,
        scopes: Option<&[String]>,
        expires_at: Option<OffsetDateTime>,
        now: OffsetDateTime,
    ) -> Result<Self, Vec<Violation>> {
        check_role(owner, role).map_err(|violation| vec![violation])?;
        let possible = owner.possible_scopes(role);
        let scopes = scopes.map(|names| check_scopes(names, role, possible));
        let expires_at = expires_at.map(|time| check_expiry(time, now));
        match (scopes.transpose(), expires_at.transpose()) {
            (Ok(scopes), Ok(expires_at)) => Ok(Self {
                role,
                scopes,
                expires_at,
            }),
            (scopes, expires_at) => Err(scopes.err().into_iter().chain(expires_at.err()).collect()),
        }
    }

    /// What a key of this owner may do.
    pub const fn scopes_for(&self, owner: KeyOwner) -> Scopes {
        let scopes = match (self.scopes, owner) {
            (Some(named), _) => named.intersection(owner.possible_scopes(self.role)),
            (None, KeyOwner::Organization(_)) => self.role.scopes().union(OF_ORGANIZATION),
            (None, KeyOwner::Platform | KeyOwner::Tenant(_)) => self.role.scopes(),
        };
        if scopes.contains(Scope::TenantsManage) {
            scopes.union(PART_OF_MANAGING)
        } else {
            scopes
        }
    }

    /// Whether the key is refused at this time.
    pub fn has_expired(&self, now: OffsetDateTime) -> bool {
        self.expires_at.is_some_and(|end| end <= now)
    }

    /// Whether the key is still valid after this time.
    pub fn outlives(&self, time: OffsetDateTime) -> bool {
        self.expires_at.is_none_or(|end| end > time)
    }
}

fn check_role(owner: KeyOwner, role: Role) -> Result<(), Violation> {
    let detail = match (owner == KeyOwner::Platform, role.is_platform()) {
        (true, false) => "must be platform-admin or platform-viewer for a platform key",
        (false, true) => {
            "must be tenant-admin or tenant-viewer for a key of a tenant or an organization"
        }
        (true, true) | (false, false) => return Ok(()),
    };
    Err(Violation::new("/role", "role_of_another_owner", detail))
}

fn check_scopes(names: &[String], role: Role, possible: Scopes) -> Result<Scopes, Violation> {
    if names.is_empty() {
        let detail = "must include at least one scope; omit it to grant all scopes of the role";
        return Err(Violation::new("/scopes", "empty", detail));
    }
    let check = |(at, name): (usize, &String)| {
        let scope = name.parse().ok().filter(|scope| possible.contains(*scope));
        scope.ok_or_else(|| {
            let (role, possible) = (role.as_str(), possible.names().join(", "));
            let detail = format!("must be a scope that this key can have as a {role}: {possible}");
            Violation::new(format!("/scopes/{at}"), "scope_of_another_role", detail)
        })
    };
    names.iter().enumerate().map(check).collect()
}

/// Returns the time as the database stores it: in UTC, and in whole microseconds.
fn check_expiry(time: OffsetDateTime, now: OffsetDateTime) -> Result<OffsetDateTime, Violation> {
    let stored = time.checked_to_offset(UtcOffset::UTC);
    let stored = stored.and_then(|time| time.replace_microsecond(time.microsecond()).ok());
    stored.filter(|time| *time > now).ok_or_else(|| {
        let detail = "must be in the future, and before the year 10000 in UTC";
        Violation::new("/expires_at", "invalid_value", detail)
    })
}

#[cfg(test)]
mod tests {
    use time::format_description::well_known::Rfc3339;

    use super::*;

    const ORGANIZATION: KeyOwner = KeyOwner::Organization(OrganizationId::from_bytes([1; 16]));
    const TENANT: KeyOwner = KeyOwner::Tenant(TenantId::from_bytes([1; 16]));

    fn at(text: &str) -> OffsetDateTime {
        OffsetDateTime::parse(text, &Rfc3339).unwrap()
    }

    /// The pointer of the first violation, or the terms.
    fn checked(owner: KeyOwner, names: &[&str], expires_at: &str) -> Result<KeyTerms, String> {
        let names: Vec<String> = names.iter().map(ToString::to_string).collect();
        let (expires_at, now) = (Some(at(expires_at)), at("2030-01-01T00:00:00Z"));
        KeyTerms::checked(owner, Role::TenantAdmin, Some(&names), expires_at, now)
            .map_err(|violations| violations[0].pointer.clone())
    }

    #[test]
    fn only_a_key_of_an_organization_creates_tenants_and_only_if_its_scopes_say_so() {
        let (names, later) = (["tenants:read", "tenants:create"], "2031-01-01T00:00:00Z");
        let terms = checked(ORGANIZATION, &names, later).unwrap();
        assert_eq!(terms.scopes_for(ORGANIZATION).names(), names);
        assert_eq!(checked(TENANT, &names, later).unwrap_err(), "/scopes/1");
        assert_eq!(checked(TENANT, &[], later).unwrap_err(), "/scopes");
        let unnamed = KeyTerms::from(Role::TenantAdmin).scopes_for(ORGANIZATION);
        assert!(!unnamed.contains(Scope::TenantsCreate));
    }

    #[test]
    fn stored_scopes_never_exceed_what_the_owner_can_give() {
        let terms = KeyTerms {
            scopes: Some(Scopes::of(Scope::ALL)),
            ..Role::TenantViewer.into()
        };
        assert_eq!(terms.scopes_for(TENANT), Role::TenantViewer.scopes());
        assert!(
            !terms
                .scopes_for(ORGANIZATION)
                .contains(Scope::TenantsManage)
        );
    }

    #[test]
    fn an_expiry_is_in_the_future_and_can_be_stored() {
        let checked = |time| checked(TENANT, &["usage:read"], time);
        for refused in [
            "0000-01-01T00:00:00+23:00",
            "2030-01-01T00:00:00Z",
            "9999-12-31T23:00:00-02:00",
        ] {
            assert_eq!(checked(refused).unwrap_err(), "/expires_at", "{refused}");
        }
        let terms = checked("2031-01-01T01:00:00.123456789+01:00").unwrap();
        let end = at("2031-01-01T00:00:00.123456Z");
        assert!(terms.has_expired(end) && !terms.outlives(end));
        assert!(!terms.has_expired(end - Duration::MICROSECOND));
        assert!(terms.outlives(end - Duration::MICROSECOND));
    }
}
