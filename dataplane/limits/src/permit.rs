//! The permit that each connection of a tenant holds.

use std::sync::{Arc, Weak};

use crate::connections::ConnectionKind;
use crate::refusal::Refusal;
use crate::tenant::TenantLimits;

/// One counted connection. It counts until this is dropped.
#[derive(Debug)]
#[must_use = "the connection counts only while its permit lives"]
pub struct ConnectionPermit {
    counted: Arc<CountedConnection>,
}

/// One connection in the tenant's count. Dropping it lowers the count.
#[derive(Debug)]
struct CountedConnection {
    tenant: Arc<TenantLimits>,
    kind: ConnectionKind,
}

impl TenantLimits {
    /// Counts one more connection, if the limit has room for it.
    pub fn try_connect(self: &Arc<Self>) -> Result<ConnectionPermit, Refusal> {
        self.permit(ConnectionKind::Device)
    }

    /// The same for a connection that carries HTTP requests. No device is refused because of it.
    pub fn try_connect_for_http(self: &Arc<Self>) -> Result<ConnectionPermit, Refusal> {
        self.permit(ConnectionKind::Http)
    }

    /// The permit of an integration's connection. It is refused only if the tenant is suspended or removed.
    pub fn connect_integration(self: &Arc<Self>) -> Result<ConnectionPermit, Refusal> {
        self.take_over()?;
        self.permit(ConnectionKind::Integration)
    }

    fn permit(self: &Arc<Self>, kind: ConnectionKind) -> Result<ConnectionPermit, Refusal> {
        self.count_connection(kind)?;
        let tenant = Arc::clone(self);
        Ok(ConnectionPermit {
            counted: Arc::new(CountedConnection { tenant, kind }),
        })
    }
}

/// Finds the permit of a connection, as long as that has one. By itself it does not count.
#[derive(Debug, Clone)]
pub struct PermitRef(Weak<CountedConnection>);

impl PermitRef {
    /// The permit, if the connection still has it.
    pub fn find(&self) -> Option<ConnectionPermit> {
        let counted = self.0.upgrade()?;
        Some(ConnectionPermit { counted })
    }
}

impl ConnectionPermit {
    /// A reference that finds this permit without keeping it alive.
    pub fn reference(&self) -> PermitRef {
        PermitRef(Arc::downgrade(&self.counted))
    }

    /// A permit for the connection that takes this one's session over. The two count as one
    /// connection until both are dropped, so this succeeds at the limit and above it. Refused only
    /// if the tenant is suspended or removed.
    pub fn take_over(&self) -> Result<Self, Refusal> {
        self.counted.tenant.take_over()?;
        Ok(Self {
            counted: Arc::clone(&self.counted),
        })
    }

    /// The limits that it is counted under.
    pub fn limits(&self) -> &Arc<TenantLimits> {
        &self.counted.tenant
    }
}

impl Drop for CountedConnection {
    fn drop(&mut self) {
        self.tenant.counted().give_back(self.kind);
    }
}
