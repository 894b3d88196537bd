//! What a caller may see, and which scopes it has there.

use std::collections::BTreeMap;

use tessera_tenancy::{OrganizationId, TenantId};

use crate::api_key::{KeyOwner, KeyTerms};
use crate::role::{MemberRole, Role};
use crate::scope::{Scope, Scopes};

/// What a caller may see, and which scopes it has there. It has no default: the platform is reached only with a platform
/// role, never by lacking a tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reach {
    /// Everything.
    Platform {
        /// What it may do everywhere.
        scopes: Scopes,
        /// What a user may also do in the organizations of which it is a member.
        memberships: BTreeMap<OrganizationId, Scopes>,
    },
    /// These organizations and their tenants. A user may have none.
    Organizations(BTreeMap<OrganizationId, Scopes>),
    /// One tenant.
    Tenant(TenantId, Scopes),
}

impl Reach {
    /// That of an API key.
    pub fn of_key(owner: KeyOwner, terms: &KeyTerms) -> Self {
        let scopes = terms.scopes_for(owner);
        match owner {
            KeyOwner::Platform => Self::Platform {
                scopes,
                memberships: BTreeMap::new(),
            },
            KeyOwner::Organization(id) => Self::Organizations(BTreeMap::from([(id, scopes)])),
            KeyOwner::Tenant(id) => Self::Tenant(id, scopes),
        }
    }

    /// That of a user.
    pub fn of_user(
        platform_role: Option<Role>,
        memberships: impl IntoIterator<Item = (OrganizationId, MemberRole)>,
    ) -> Self {
        let memberships = memberships.into_iter();
        let memberships = memberships.map(|(id, role)| (id, role.scopes())).collect();
        match platform_role.filter(|role| role.is_platform()) {
            Some(role) => Self::Platform {
                scopes: role.scopes(),
                memberships,
            },
            None => Self::Organizations(memberships),
        }
    }

    /// Whether the caller has a platform role.
    pub const fn is_platform(&self) -> bool {
        self.on_platform().is_some()
    }

    /// Its scopes on the platform; `None` for a customer.
    pub const fn on_platform(&self) -> Option<Scopes> {
        match self {
            Self::Platform { scopes, .. } => Some(*scopes),
            Self::Organizations(_) | Self::Tenant(..) => None,
        }
    }

    /// The organizations that it is confined to; `None` for the platform and for a key of a tenant.
    pub fn organizations(&self) -> Option<Vec<OrganizationId>> {
        match self {
            Self::Organizations(organizations) => Some(organizations.keys().copied().collect()),
            Self::Platform { .. } | Self::Tenant(..) => None,
        }
    }

    /// The organizations that it belongs to, whatever its platform role is.
    pub fn memberships(&self) -> Vec<OrganizationId> {
        match self {
            Self::Platform { memberships, .. } | Self::Organizations(memberships) => {
                memberships.keys().copied().collect()
            }
            Self::Tenant(..) => Vec::new(),
        }
    }

    /// Its scopes in an organization; `None` if it does not see that one.
    pub fn in_organization(&self, id: OrganizationId) -> Option<Scopes> {
        match self {
            Self::Platform {
                scopes,
                memberships,
            } => Some(scopes.union(memberships.get(&id).copied().unwrap_or_default())),
            Self::Organizations(organizations) => organizations.get(&id).copied(),
            Self::Tenant(..) => None,
        }
    }

    /// Its scopes in a tenant that belongs to `organization`; `None` if it does not see that tenant.
    pub fn in_tenant(&self, id: TenantId, organization: Option<OrganizationId>) -> Option<Scopes> {
        match (self, organization) {
            (Self::Tenant(own, scopes), _) => (*own == id).then_some(*scopes),
            (_, Some(organization)) => self.in_organization(organization),
            (_, None) => self.on_platform(),
        }
    }

    /// Whether it has the scope in any place.
    pub fn has_anywhere(&self, scope: Scope) -> bool {
        let in_any = |organizations: &BTreeMap<_, Scopes>| {
            organizations.values().any(|scopes| scopes.contains(scope))
        };
        match self {
            Self::Platform {
                scopes,
                memberships,
            } => scopes.contains(scope) || in_any(memberships),
            Self::Organizations(organizations) => in_any(organizations),
            Self::Tenant(_, scopes) => scopes.contains(scope),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: OrganizationId = OrganizationId::from_bytes([1; 16]);
    const OTHER: OrganizationId = OrganizationId::from_bytes([2; 16]);
    const TENANT: TenantId = TenantId::from_bytes([3; 16]);

    #[test]
    fn a_user_without_roles_sees_nothing() {
        for role in [None, Some(Role::TenantAdmin)] {
            let reach = Reach::of_user(role, []);
            assert_eq!(reach.on_platform(), None);
            assert_eq!(reach.in_organization(OWN), None);
            assert_eq!(reach.in_tenant(TENANT, None), None);
            assert!(!Scope::ALL.iter().any(|scope| reach.has_anywhere(*scope)));
        }
    }

    #[test]
    fn a_role_counts_only_in_its_own_organization() {
        let roles = [(OWN, MemberRole::Owner), (OTHER, MemberRole::Viewer)];
        let reach = Reach::of_user(None, roles);
        for (id, role) in roles {
            assert_eq!(reach.in_tenant(TENANT, Some(id)), Some(role.scopes()));
        }
        assert_eq!(reach.in_tenant(TENANT, None), None);
    }

    #[test]
    fn a_membership_adds_nothing_to_a_platform_role_elsewhere() {
        let reach = Reach::of_user(Some(Role::PlatformViewer), [(OWN, MemberRole::Owner)]);
        let reading = Some(Role::PlatformViewer.scopes());
        assert_eq!(reach.on_platform(), reading);
        assert_eq!(reach.in_organization(OTHER), reading);
        let own = reach.in_organization(OWN).unwrap();
        assert!(own.contains(Scope::TenantsDelete));
    }

    #[test]
    fn a_key_of_a_tenant_sees_neither_its_organization_nor_the_other_tenants_there() {
        let reach = Reach::of_key(KeyOwner::Tenant(TENANT), &Role::TenantAdmin.into());
        assert_eq!(reach.in_organization(OWN), None);
        let sibling = TenantId::from_bytes([4; 16]);
        assert_eq!(reach.in_tenant(sibling, Some(OWN)), None);
    }
}
