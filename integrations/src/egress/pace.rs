//! Spreads over time what a tenant could use against others: requests to strangers, and expensive logins.

use std::collections::HashMap;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_api_types::worker::Assignment;
use tessera_tenancy::{OrganizationId, TenantId};
use tokio::time::{Instant, sleep_until};

/// The longest wait for a turn. Together with the work, it must fit into the time of one write.
const WAIT_MAX: Duration = Duration::from_secs(10);

/// Whose integrations take turns with each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Sender {
    Tenant(TenantId),
    /// The copies of its templates. Otherwise, one template would multiply the allowance by its tenants.
    Organization(OrganizationId),
}

impl Sender {
    pub(crate) fn of(assignment: &Assignment) -> Self {
        let copied = assignment.sharing.filter(|sharing| sharing.is_copy);
        let organization = copied.and_then(|sharing| sharing.organization);
        organization.map_or(Self::Tenant(assignment.tenant), Self::Organization)
    }
}

/// What they take turns at.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) enum Paced {
    RequestsTo(String),
    Logins,
}

/// When the next turns begin. Times that have passed are removed.
#[derive(Debug, Default)]
pub(crate) struct Pace(Mutex<HashMap<(Sender, Paced), Instant>>);

impl Pace {
    /// Waits for a turn that lasts `length`. Returns false at once if too many others wait.
    pub(crate) async fn take_turn(&self, sender: Sender, what: Paced, length: Duration) -> bool {
        let Some(turn) = self.reserve((sender, what), length, Instant::now()) else {
            return false;
        };
        sleep_until(turn).await;
        true
    }

    fn reserve(&self, key: (Sender, Paced), length: Duration, now: Instant) -> Option<Instant> {
        let mut turns = self.0.lock();
        turns.retain(|_, next| *next > now);
        let next = turns.entry(key).or_insert(now);
        let turn = *next;
        if turn > now + WAIT_MAX {
            return None;
        }
        *next += length;
        Some(turn)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn turns_follow_each_other_for_each_tenant_and_host() {
        let (pace, now) = (Pace::default(), Instant::now());
        let key = |tenant: u8, host: &str| {
            (
                Sender::Tenant(TenantId::from_bytes([tenant; 16])),
                Paced::RequestsTo(host.into()),
            )
        };
        let wait = |key| Some(pace.reserve(key, WAIT_MAX, now)? - now);
        assert_eq!(wait(key(1, "a")), Some(Duration::ZERO));
        assert_eq!(wait(key(1, "a")), Some(WAIT_MAX));
        assert_eq!(wait(key(1, "a")), None);
        assert_eq!(wait(key(1, "b")), Some(Duration::ZERO));
        assert_eq!(wait(key(2, "a")), Some(Duration::ZERO));
        pace.reserve(key(3, "a"), WAIT_MAX, now + WAIT_MAX * 2);
        assert_eq!(pace.0.lock().len(), 1);
    }
}
