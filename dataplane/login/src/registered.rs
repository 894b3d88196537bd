//! Decides between tenants that have all registered what a device shows, without I/O.
//!
//! Anybody can register any fingerprint or issuer. So only the organization that was first counts, and within it the most exact proof.

use tessera_tenancy::{Precedence, TenantId};

/// How exactly a registration names a device. The most exact one is the smallest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Exactness {
    /// A credential has this very certificate.
    Certificate,
    /// An authority or issuer vouches for it.
    Issuer,
}

/// A tenant that would accept a device.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Registered {
    pub(crate) tenant: TenantId,
    pub(crate) precedence: Precedence,
    pub(crate) exactness: Exactness,
    /// The user name in CONNECT is the device's own name in this tenant. So a dot in it does not follow a slug.
    pub(crate) has_sent_name: bool,
}

/// The tenants of the organization that was first, with the most exact proof among them. Each is named once.
pub(crate) fn first_in_line(all: &[Registered]) -> Vec<Registered> {
    let since = all.iter().map(|one| one.precedence.since).min();
    let earliest = || all.iter().filter(|one| Some(one.precedence.since) == since);
    let counts = |one: &Registered| {
        earliest().any(|first| {
            first.tenant == one.tenant || one.precedence.counts_beside(first.precedence)
        })
    };
    let mut first = Vec::from_iter(all.iter().copied().filter(counts));
    let exactness = first.iter().map(|one| one.exactness).min();
    first.retain(|one| Some(one.exactness) == exactness);
    first.sort_by_key(|one| (one.tenant, !one.has_sent_name));
    first.dedup_by_key(|one| one.tenant);
    first
}

/// The tenants that may have the device: the one before the dot of its user name if that would accept it, or else the first in line.
pub(crate) fn tenants_of(all: &[Registered], by_username: Option<TenantId>) -> Vec<TenantId> {
    let first = first_in_line(all);
    let is_own_name = matches!(first[..], [only] if only.has_sent_name);
    match by_username.filter(|named| all.iter().any(|one| one.tenant == *named)) {
        Some(named) if !is_own_name => vec![named],
        Some(_) | None => first.iter().map(|one| one.tenant).collect(),
    }
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::OrganizationId;

    use super::Exactness::{Certificate, Issuer};
    use super::*;

    fn id(tenant: u8) -> TenantId {
        TenantId::from_bytes([tenant; 16])
    }

    fn registered(tenant: u8, organization: u8, since: u64, exactness: Exactness) -> Registered {
        let organization =
            (organization > 0).then(|| OrganizationId::from_bytes([organization; 16]));
        Registered {
            tenant: id(tenant),
            precedence: Precedence {
                since,
                organization,
            },
            exactness,
            has_sent_name: false,
        }
    }

    #[test]
    fn the_first_organization_counts_and_within_it_the_most_exact_proof() {
        let lobby = registered(1, 1, 5, Issuer);
        for (other, expected) in [
            (registered(2, 2, 6, Certificate), &[1][..]),
            (registered(2, 0, 6, Certificate), &[1]),
            (registered(2, 2, 4, Issuer), &[2]),
            (registered(2, 1, 6, Certificate), &[2]),
            // Nothing says which of two siblings is meant.
            (registered(2, 1, 6, Issuer), &[1, 2]),
        ] {
            let expected = Vec::from_iter(expected.iter().copied().map(id));
            assert_eq!(tenants_of(&[lobby, other], None), expected, "{other:?}");
        }
    }

    #[test]
    fn a_slug_in_the_user_name_decides_unless_it_is_part_of_the_name() {
        let (mut first, later) = (registered(1, 1, 5, Issuer), registered(2, 2, 6, Issuer));
        assert_eq!(tenants_of(&[first, later], Some(id(2))), [id(2)]);
        first.has_sent_name = true;
        assert_eq!(tenants_of(&[first, later], Some(id(2))), [id(1)]);
    }
}
