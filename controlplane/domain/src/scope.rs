//! Scopes: the rights that a request can need.

use std::fmt;
use std::str::FromStr;

macro_rules! scopes {
    ($($(#[$doc:meta])* $name:ident = $text:literal;)*) => {
        /// One right. A refusal names it.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Scope {
            $($(#[$doc])* $name,)*
        }

        impl Scope {
            /// Every scope.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// The name in REST and in the database.
            pub const fn as_str(self) -> &'static str {
                match self { $(Self::$name => $text,)* }
            }
        }
    };
}

scopes! {
    /// Reads organizations and their limits.
    OrganizationsRead = "organizations:read";
    /// Changes and deletes organizations. On the platform, it also creates them and sets their limits.
    OrganizationsWrite = "organizations:write";
    /// Reads plans.
    PlansRead = "plans:read";
    /// Puts a tenant on another plan. A customer has the choice that its organization has.
    PlansAssign = "plans:assign";
    /// Reads tenants.
    TenantsRead = "tenants:read";
    /// Changes a tenant's labels and settings.
    TenantsWrite = "tenants:write";
    /// Suspends and resumes tenants and organizations, moves tenants, makes and restores backups, and gives orders to the
    /// cluster. No customer has it.
    TenantsManage = "tenants:manage";
    /// Reads credentials.
    CredentialsRead = "credentials:read";
    /// Creates, rotates and deletes credentials.
    CredentialsWrite = "credentials:write";
    /// Reads a tenant's API keys.
    ApiKeysRead = "api_keys:read";
    /// Creates and deletes a tenant's API keys.
    ApiKeysWrite = "api_keys:write";
    /// Reads quotas.
    QuotasRead = "quotas:read";
    /// Overrides quotas.
    QuotasWrite = "quotas:write";
    /// Reads nodes and the configuration's head.
    PlatformRead = "platform:read";
    /// Reads platform API keys.
    PlatformKeysRead = "platform_api_keys:read";
    /// Creates and deletes platform API keys.
    PlatformKeysWrite = "platform_api_keys:write";
    /// Creates tenants.
    TenantsCreate = "tenants:create";
    /// Deletes tenants, and protects them against deletion.
    TenantsDelete = "tenants:delete";
    /// Reads an organization's API keys.
    OrganizationKeysRead = "organization_api_keys:read";
    /// Creates and deletes an organization's API keys.
    OrganizationKeysWrite = "organization_api_keys:write";
    /// Reads an organization's members and invitations.
    MembersRead = "members:read";
    /// Invites and removes members, and changes their roles.
    MembersWrite = "members:write";
    /// Reads all users, and how they sign up and sign in.
    UsersRead = "users:read";
    /// Invites and blocks users, gives them platform roles, and sets how they sign up and sign in.
    UsersWrite = "users:write";
    /// Reads usage.
    UsageRead = "usage:read";
    /// Reads invoices and spend limits.
    BillingRead = "billing:read";
    /// Sets spend limits.
    BillingWrite = "billing:write";
    /// Reads the audit log.
    AuditRead = "audit:read";
    /// Creates tokens for browsers and apps.
    TokensWrite = "tokens:write";
    /// Reads a tenant's event log, and when its clients were last seen.
    EventsRead = "events:read";
    /// Reads payloads: retained messages, queues and traces.
    MessagesRead = "messages:read";
    /// Publishes, and deletes retained and queued messages.
    MessagesWrite = "messages:write";
    /// Suspends and resumes tenants on behalf of their organization, and caps their limits. No key of a tenant has it.
    TenantsControl = "tenants:control";
}

/// No scope has that name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown scope")]
pub struct UnknownScope;

/// A set of scopes.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct Scopes(u64);

impl Scopes {
    /// The set of these.
    pub const fn of(mut scopes: &[Scope]) -> Self {
        let mut bits = 0;
        while let [first, rest @ ..] = scopes {
            bits |= 1 << *first as u32;
            scopes = rest;
        }
        Self(bits)
    }

    /// The scopes that have these names. A name from a later release grants nothing here.
    pub fn from_names(names: &[String]) -> Self {
        names.iter().filter_map(|name| name.parse().ok()).collect()
    }

    /// Those that are in either set.
    pub const fn union(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Those that are in both sets.
    pub const fn intersection(self, other: Self) -> Self {
        Self(self.0 & other.0)
    }

    /// Whether the set has this scope.
    pub const fn contains(self, scope: Scope) -> bool {
        self.0 & Self::of(&[scope]).0 != 0
    }

    /// The first of `wanted` that this set lacks.
    pub fn first_missing(self, wanted: Self) -> Option<Scope> {
        wanted.iter().find(|scope| !self.contains(*scope))
    }

    /// Each scope, in the order of [`Scope`].
    pub fn iter(self) -> impl Iterator<Item = Scope> {
        let all = Scope::ALL.iter().copied();
        all.filter(move |scope| self.contains(*scope))
    }

    /// The name of each.
    pub fn names(self) -> Vec<String> {
        self.iter().map(|scope| scope.to_string()).collect()
    }
}

impl From<Scope> for Scopes {
    fn from(scope: Scope) -> Self {
        Self::of(&[scope])
    }
}

impl FromIterator<Scope> for Scopes {
    fn from_iter<I: IntoIterator<Item = Scope>>(scopes: I) -> Self {
        let sets = scopes.into_iter().map(Self::from);
        sets.fold(Self::default(), Self::union)
    }
}

impl fmt::Debug for Scopes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.iter()).finish()
    }
}

impl FromStr for Scope {
    type Err = UnknownScope;

    fn from_str(text: &str) -> Result<Self, UnknownScope> {
        let known = Self::ALL.iter().find(|scope| scope.as_str() == text);
        known.copied().ok_or(UnknownScope)
    }
}

impl fmt::Display for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_scope_has_a_name_and_a_bit_of_its_own() {
        for scope in Scope::ALL.iter().copied() {
            let alone = Scopes::from_names(&Scopes::from(scope).names());
            assert_eq!(alone.iter().collect::<Vec<_>>(), [scope]);
        }
    }

    #[test]
    fn a_name_from_a_later_release_grants_nothing() {
        let names = ["usage:read".to_owned(), "weather:write".to_owned()];
        assert_eq!(Scopes::from_names(&names), Scope::UsageRead.into());
    }
}
