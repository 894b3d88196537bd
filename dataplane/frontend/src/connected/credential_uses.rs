//! When credentials were last used, until the node has reported it.
//!
//! A credential waits here once, however often it is used. So whoever takes the uses decides how much the control plane
//! has to do, and devices do not.

use std::collections::{BTreeMap, VecDeque};

use parking_lot::Mutex;
use tessera_login::Identity;
use tessera_tenancy::{CredentialId, CredentialUse, TenantId};

/// Credentials that may wait, of all tenants together. Each takes about 50 bytes. Further uses are not reported.
const WAITING_MAX: usize = 1_000_000;
/// So many credentials of each tenant may wait even then, so that a large fleet does not shut its neighbours out.
const TENANT_RESERVE: usize = 100;

/// The uses that are not reported yet.
#[derive(Debug, Default)]
pub(crate) struct CredentialUses(Mutex<Waiting>);

#[derive(Debug, Default)]
struct Waiting {
    tenants: BTreeMap<TenantId, TenantUses>,
    /// Each of these tenants once. The first one has the next turn.
    turns: VecDeque<TenantId>,
    /// The credentials of all tenants.
    count: usize,
}

#[derive(Debug, Default)]
struct TenantUses {
    /// The last use of each, in Unix milliseconds.
    last_ms: BTreeMap<CredentialId, u64>,
    /// The credential that was taken last. The next turn goes on from there, so that busy ones do not keep others waiting.
    taken: Option<CredentialId>,
}

impl CredentialUses {
    /// Notes that a device has used its credential, if it has one.
    pub(crate) fn note(&self, identity: &Identity, at_ms: u64) {
        if let Some(credential) = identity.credential() {
            let used = CredentialUse {
                tenant: identity.tenant,
                credential,
                at_ms,
            };
            self.0.lock().note(used, WAITING_MAX);
        }
    }

    /// Takes at most `max` uses. Tenants take turns.
    pub(crate) fn take(&self, max: usize) -> Vec<CredentialUse> {
        let mut waiting = self.0.lock();
        std::iter::from_fn(|| waiting.take_one())
            .take(max)
            .collect()
    }
}

impl Waiting {
    fn note(&mut self, used: CredentialUse, waiting_max: usize) {
        let uses = self.tenants.entry(used.tenant).or_default();
        if let Some(last_ms) = uses.last_ms.get_mut(&used.credential) {
            *last_ms = used.at_ms;
        } else if self.count < waiting_max || uses.last_ms.len() < TENANT_RESERVE {
            if uses.last_ms.is_empty() {
                self.turns.push_back(used.tenant);
            }
            uses.last_ms.insert(used.credential, used.at_ms);
            self.count += 1;
        }
    }

    fn take_one(&mut self) -> Option<CredentialUse> {
        let tenant = self.turns.pop_front()?;
        let uses = self.tenants.get_mut(&tenant)?;
        let (credential, at_ms) = uses.take_next()?;
        self.count -= 1;
        if uses.last_ms.is_empty() {
            self.tenants.remove(&tenant);
        } else {
            self.turns.push_back(tenant);
        }
        Some(CredentialUse {
            tenant,
            credential,
            at_ms,
        })
    }
}

impl TenantUses {
    fn take_next(&mut self) -> Option<(CredentialId, u64)> {
        let later = self.taken.and_then(|taken| {
            let mut later = self.last_ms.range(taken..);
            later.find(|(credential, _)| **credential != taken)
        });
        let next = *later.or_else(|| self.last_ms.first_key_value())?.0;
        self.taken = Some(next);
        self.last_ms.remove_entry(&next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn used(tenant: u8, credential: u8, at_ms: u64) -> CredentialUse {
        CredentialUse {
            tenant: TenantId::from_bytes([tenant; 16]),
            credential: CredentialId::from_bytes([credential; 16]),
            at_ms,
        }
    }

    fn take_all(waiting: &mut Waiting) -> Vec<CredentialUse> {
        std::iter::from_fn(|| waiting.take_one()).collect()
    }

    #[test]
    fn each_credential_waits_once_and_tenants_take_turns() {
        let mut waiting = Waiting::default();
        for at_ms in 1..=1_000 {
            for credential in 1..=3 {
                waiting.note(used(1, credential, at_ms), WAITING_MAX);
            }
        }
        waiting.note(used(2, 1, 7), WAITING_MAX);
        let expected = [(1, 1, 1_000), (2, 1, 7), (1, 2, 1_000), (1, 3, 1_000)];
        let expected = expected.map(|(tenant, credential, at_ms)| used(tenant, credential, at_ms));
        assert_eq!(take_all(&mut waiting), expected);
        assert_eq!((waiting.count, waiting.tenants.len()), (0, 0));
    }

    #[test]
    fn a_credential_that_is_used_all_the_time_keeps_no_other_waiting() {
        let mut waiting = Waiting::default();
        waiting.note(used(1, 2, 5), WAITING_MAX);
        for expected in [1, 2, 1] {
            waiting.note(used(1, 1, 5), WAITING_MAX);
            assert_eq!(waiting.take_one(), Some(used(1, expected, 5)));
        }
    }

    #[test]
    fn a_fleet_that_fills_the_memory_leaves_room_for_its_neighbour() {
        let mut waiting = Waiting::default();
        for tenant in [1, 2] {
            for credential in 0..200 {
                waiting.note(used(tenant, credential, 5), 150);
            }
        }
        let taken = take_all(&mut waiting);
        let count_of = |number| {
            let tenant = TenantId::from_bytes([number; 16]);
            taken.iter().filter(|one| one.tenant == tenant).count()
        };
        assert_eq!((count_of(1), count_of(2)), (150, TENANT_RESERVE));
    }
}
