//! The customers' tenants, and their kinds of devices.

/// A customer's tenant.
#[derive(Debug, Clone)]
pub(super) struct Tenant {
    pub(super) slug: String,
    pub(super) id: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Device {
    /// Publishes at a fixed rate.
    Steady,
    /// Publishes as fast as the node lets it.
    Flood,
    /// Publishes at a fixed rate what the table refuses.
    Refused,
    /// Publishes one message that only the changed template allows and delivers.
    Probe,
}

impl Device {
    /// Its user name and client identifier.
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Steady => "pump",
            Self::Flood => "flood",
            Self::Refused => "broken",
            Self::Probe => "probe",
        }
    }
}
