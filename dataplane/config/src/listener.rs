//! Notifies others of each applied change.

use std::sync::Arc;

use tessera_tenancy::{CredentialId, CredentialRecord, TenantId, TenantRecord};

/// One change that is durable and in force.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConfigChange<'a> {
    /// The tenant is now this.
    TenantSet {
        /// Which one.
        tenant: TenantId,
        /// What it was. `None`: it is new.
        former: Option<&'a Arc<TenantRecord>>,
        /// What it is.
        record: &'a Arc<TenantRecord>,
    },
    /// The tenant was deleted with all its credentials. There is no `CredentialRemoved` for each of them.
    TenantRemoved {
        /// Which one.
        tenant: TenantId,
    },
    /// A snapshot does not name the tenant: the control plane does not know it, or not any more, but did not
    /// say that it was deleted. Its devices are refused; what they stored must stay.
    TenantUnknown {
        /// Which one.
        tenant: TenantId,
    },
    /// The credential is now this. Secrets that the record does not name are no longer valid.
    CredentialSet {
        /// Whose it is.
        tenant: TenantId,
        /// Which one.
        id: CredentialId,
        /// What it is.
        record: &'a CredentialRecord,
    },
    /// The credential is gone.
    CredentialRemoved {
        /// Whose it was.
        tenant: TenantId,
        /// Which one.
        id: CredentialId,
    },
    /// The tenant's shared policies, token issuers, certificate authorities, webhooks or bans have changed.
    ObjectsChanged {
        /// Whose they are.
        tenant: TenantId,
    },
}

/// Receives each applied change, one at a time, in order, after it is durable and in force.
///
/// Of a snapshot it receives the differences from what was in force: unknown tenants first. A tenant that is
/// new or changed comes before its credentials that are removed, new or changed.
///
/// A connection relies on what it looked up for as long as it lives. So it first registers with its listener
/// and looks up afterwards: then it cannot miss a change between the two.
pub trait Listener: Send + Sync {
    /// One change. It may look things up in the configuration; it must not block, apply a push or
    /// subscribe.
    fn applied(&self, change: ConfigChange<'_>);
}
