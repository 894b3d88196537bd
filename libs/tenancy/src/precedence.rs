//! Which tenant comes first if several have registered what a device shows.

use serde::{Deserialize, Serialize};

use crate::ids::OrganizationId;

/// When and by whom a certificate, an authority or an issuer was registered. At an address that names no tenant, the
/// organization that was first has the device.
///
/// What was registered below [`ClusterLevel::LOGIN_RULES`](crate::ClusterLevel::LOGIN_RULES) has none, and is earlier than
/// all that has one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Precedence {
    /// In microseconds of Unix time, by the clock of the database.
    pub since: u64,
    /// `None`: the tenant belongs to none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub organization: Option<OrganizationId>,
}

impl Precedence {
    /// What it adds to an object at most, with the key id of an authority. That does not count toward the object's own bound.
    pub const JSON_BYTES_MAX: usize = 256;

    /// Whether it counts beside `earliest`: it is as early, or of the same organization.
    pub fn counts_beside(self, earliest: Self) -> bool {
        self.since <= earliest.since
            || (self.organization.is_some() && self.organization == earliest.organization)
    }
}
