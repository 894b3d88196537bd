//! How many passwords were wrong lately, by address, tenant and user name.
//!
//! Whole sites share one address. So a device with an old password uses up only the allowance of its own user name, and
//! whoever tries ever new names only that of the tenant that it names. Over a limit, no password hash is computed.
//! Generated secrets, certificates and remembered passwords cost little, and go on to work.

use std::hash::{BuildHasher as _, RandomState};
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;
use std::time::Duration;

use moka::sync::Cache;
use parking_lot::Mutex;
use tessera_tenancy::TenantId;

/// Wrong passwords that an address may send at once for one user name.
pub(crate) const FAILURES_MAX: u32 = 20;
/// After this long, one failure of a user name is forgotten.
pub(crate) const FORGOTTEN_AFTER: Duration = Duration::from_secs(3);
/// User names of one tenant that may have failed at an address.
pub(crate) const NAMES_MAX: usize = 50;
/// A user name counts for [`NAMES_MAX`] this long after its failures are forgotten.
const NAME_KEPT_FOR: Duration = Duration::from_secs(60);
/// Pairs of address and tenant that are remembered. Each takes some 200 bytes, and 24 for each name.
const SOURCES_MAX: u64 = 65_536;

/// Counts recent wrong passwords by address, tenant and user name, and says when no more may be tried.
#[derive(Debug)]
pub(crate) struct Failures {
    sources: Cache<(IpAddr, Realm), Arc<Mutex<Vec<FailedName>>>>,
    /// Has a random key, so that nobody can choose a name that counts as another.
    hasher: RandomState,
}

/// Who a failure is counted for.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Guesser {
    source: (IpAddr, Realm),
    name: u64,
}

/// Where user names are unique.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Realm {
    Tenant(TenantId),
    /// The hash of a slug that no tenant has. It has the same limits, or the answers would tell which tenants exist.
    UnknownTenant(u64),
    /// All of those together.
    AllUnknownTenants,
}

#[derive(Debug, Clone, Copy)]
struct FailedName {
    name: u64,
    /// When its last failure is forgotten.
    forgotten_at: Duration,
}

impl Failures {
    pub(crate) fn new() -> Self {
        let sources = Cache::builder()
            .max_capacity(SOURCES_MAX)
            .time_to_idle(FAILURES_MAX * FORGOTTEN_AFTER + NAME_KEPT_FOR)
            .build();
        Self {
            sources,
            hasher: RandomState::new(),
        }
    }

    /// A device that names this tenant.
    pub(crate) fn in_tenant(&self, address: IpAddr, tenant: TenantId, username: &str) -> Guesser {
        self.guesser(address, Realm::Tenant(tenant), username)
    }

    /// A device that names a tenant which does not exist.
    pub(crate) fn in_unknown_tenant(&self, address: IpAddr, slug: &str, username: &str) -> Guesser {
        let realm = Realm::UnknownTenant(self.hasher.hash_one(slug));
        self.guesser(address, realm, username)
    }

    /// All devices of an address that do so.
    pub(crate) fn in_all_unknown_tenants(&self, address: IpAddr) -> Guesser {
        self.guesser(address, Realm::AllUnknownTenants, "")
    }

    /// Whether a limit is reached. `now` is any monotonic time.
    pub(crate) fn is_over(&self, guesser: Guesser, now: Duration) -> bool {
        let Some(names) = self.sources.get(&guesser.source) else {
            return false;
        };
        let mut names = names.lock();
        names.retain(|failed| failed.forgotten_at + NAME_KEPT_FOR > now);
        match names.iter().find(|failed| failed.name == guesser.name) {
            Some(failed) => failed.forgotten_at > now + (FAILURES_MAX - 1) * FORGOTTEN_AFTER,
            None => names.len() >= NAMES_MAX,
        }
    }

    /// Counts a wrong password.
    pub(crate) fn add(&self, guesser: Guesser, now: Duration) {
        let names = self.sources.get_with(guesser.source, Arc::default);
        let (mut names, name) = (names.lock(), guesser.name);
        if let Some(failed) = names.iter_mut().find(|failed| failed.name == name) {
            failed.forgotten_at = failed.forgotten_at.max(now) + FORGOTTEN_AFTER;
        } else if names.len() < NAMES_MAX {
            let forgotten_at = now + FORGOTTEN_AFTER;
            names.push(FailedName { name, forgotten_at });
        }
    }

    fn guesser(&self, address: IpAddr, realm: Realm, username: &str) -> Guesser {
        Guesser {
            source: (network(address), realm),
            name: self.hasher.hash_one(username),
        }
    }
}

/// Of version 6, whoever has one address usually has all with the same first half.
fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        address @ IpAddr::V4(_) => address,
        IpAddr::V6(address) => {
            let first_half = address.to_bits() >> 64 << 64;
            IpAddr::V6(Ipv6Addr::from_bits(first_half))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ACME: TenantId = TenantId::from_bytes([1; 16]);
    const BETA: TenantId = TenantId::from_bytes([2; 16]);
    const SITE: IpAddr = IpAddr::V4(std::net::Ipv4Addr::new(192, 0, 2, 1));
    const NOW: Duration = Duration::from_secs(100);

    #[test]
    fn a_user_name_is_over_its_limit_at_one_address_until_a_failure_is_forgotten() {
        let failures = Failures::new();
        let stale = failures.in_tenant(SITE, ACME, "stale");
        for _ in 0..FAILURES_MAX {
            assert!(!failures.is_over(stale, NOW));
            failures.add(stale, NOW);
        }
        assert!(failures.is_over(stale, NOW));
        for innocent in [
            failures.in_tenant(SITE, ACME, "other"),
            failures.in_tenant(SITE, BETA, "stale"),
            failures.in_tenant("192.0.2.2".parse().unwrap(), ACME, "stale"),
        ] {
            assert!(!failures.is_over(innocent, NOW));
        }
        assert!(!failures.is_over(stale, NOW + FORGOTTEN_AFTER));
    }

    #[test]
    fn new_names_are_over_the_limit_in_their_tenant_until_old_ones_are_forgotten() {
        let failures = Failures::new();
        let guess = |number: usize| failures.in_tenant(SITE, ACME, &number.to_string());
        for number in 0..NAMES_MAX {
            assert!(!failures.is_over(guess(number), NOW));
            failures.add(guess(number), NOW);
        }
        assert!(failures.is_over(guess(NAMES_MAX), NOW + NAME_KEPT_FOR));
        assert!(!failures.is_over(failures.in_tenant(SITE, BETA, "x"), NOW));
        let later = NOW + FORGOTTEN_AFTER + NAME_KEPT_FOR;
        assert!(!failures.is_over(guess(NAMES_MAX), later));
    }

    #[test]
    fn half_an_address_of_ipv6_counts_and_mapped_ones_are_those_of_ipv4() {
        let network = |text: &str| network(text.parse().unwrap());
        assert_eq!(network("2001:db8:1:2:3:4:5:6"), network("2001:db8:1:2::1"));
        assert_ne!(network("2001:db8:1:2::1"), network("2001:db8:1:3::1"));
        assert_eq!(network("::ffff:192.0.2.1"), network("192.0.2.1"));
    }
}
