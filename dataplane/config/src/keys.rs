//! Keys of the rows. Persisted: a new form needs a new format number.
//!
//! ```text
//! tenant (16) · bank (1) · kind (1) · rest
//! ```
//! | kind | tenant | rest | value |
//! |---|---|---|---|
//! | position | nobody's, no bank | | format, timeline, revision, bank in force |
//! | restores | nobody's, no bank (0) | | how often another history has replaced the one in force |
//! | erasure | nobody's, no bank (0) | tenant (16) | nothing |
//! | provided | nobody's, no bank (0) | tenant (16) | limits and settings of the node's provider |
//! | issuer keys | nobody's, no bank (0) | tenant (16) · object (16) | address and keys of a token issuer |
//! | spread | nobody's, no bank (0) | tenant (16) | slug |
//! | change log | nobody's, no bank (0) | time (8) · revision (8) · change id (16) | for each change: tenant (16) · event (1) · its subject (16) |
//! | tenant | nobody's | tenant (16) | tenant record |
//! | slug | nobody's | slug | tenant (16) |
//! | key id | nobody's | key id (8) | tenant (16) · credential (16) |
//! | orphan | nobody's | tenant (16) | nothing |
//! | credential | its own | credential (16) | credential record |
//! | user name | its own | user name | credential (16) · credential record |
//! | former credential | its own | credential (16) | credential record without secrets |
//! | object | its own | object (16) | object |
//! | hint | nobody's | hint (16) · tenant (16) · credential or object (16) | nothing |
//! | ordered hint | nobody's | hint (16) · since (8) · tenant (16) · credential or object (16) | nothing |
//! | certificate | nobody's | hint (16) · tenant (16) · credential (16) | nothing |
//!
//! What has a precedence has the last two in place of a hint, so that no later registration hides an earlier one.
//!
//! A tenant's own rows begin with its id. Rows that find tenants cannot; they begin with sixteen
//! zeros, an id that no tenant has. A variable part stands last, so no key is another's prefix by
//! accident: all the parts before it are of fixed length.

use tessera_tenancy::lost_changes::AppliedWrite;
use tessera_tenancy::{
    ChangeId, CredentialId, CredentialRecord, DeviceUsername, KeyId, ObjectId, Precedence,
    Revision, TenantId, TenantSlug,
};

use crate::hint::LoginHint;

/// The first component of the rows that are no tenant's. Never a tenant's id.
pub(crate) const NOBODY: TenantId = TenantId::from_bytes([0; 16]);

/// One of the two copies of the configuration on disk. One bank is in force, and a snapshot is staged in the other.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bank {
    Left,
    Right,
}

impl Bank {
    pub(crate) const fn other(self) -> Self {
        match self {
            Self::Left => Self::Right,
            Self::Right => Self::Left,
        }
    }

    /// Persisted.
    pub(crate) const fn byte(self) -> u8 {
        match self {
            Self::Left => 1,
            Self::Right => 2,
        }
    }

    pub(crate) const fn from_byte(byte: u8) -> Option<Self> {
        match byte {
            1 => Some(Self::Left),
            2 => Some(Self::Right),
            _ => None,
        }
    }
}

/// What a row is. Persisted: append only.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Tenant = 1,
    Slug = 2,
    KeyId = 3,
    /// The tenant has credential rows in this bank but no tenant row: it was removed and is not yet
    /// swept, or the snapshot being staged has not named it yet.
    Orphan = 4,
    Credential = 5,
    Username = 6,
    /// What the policy of a deleted credential was: its stored messages are still checked against it.
    Former = 7,
    Erasure = 8,
    Object = 9,
    Hint = 10,
    Provided = 11,
    IssuerKeys = 12,
    Restores = 13,
    Spread = 14,
    OrderedHint = 15,
    Certificate = 16,
    ChangeLog = 17,
}

/// Stands where a bank would.
const NO_BANK: u8 = 0;

/// Bytes before the rest of a key.
const HEAD_LEN: usize = 18;

/// Where the position stands: in no bank.
pub(crate) fn position() -> Vec<u8> {
    NOBODY.as_bytes().to_vec()
}

/// It is missing until the first restore. Older versions never read it.
pub(crate) fn restores() -> Vec<u8> {
    let mut key = position();
    key.extend([NO_BANK, Kind::Restores as u8]);
    key
}

/// Tenants that were deleted, and whose data is still to be removed from the node. In no bank: another
/// snapshot does not bring the data back.
pub(crate) fn erasures() -> Vec<u8> {
    let mut key = position();
    key.extend([NO_BANK, Kind::Erasure as u8]);
    key
}

pub(crate) fn erasure(tenant: TenantId) -> Vec<u8> {
    [&erasures()[..], tenant.as_bytes()].concat()
}

/// What the node's provider of settings said last of each tenant. In no bank: a snapshot does not change it.
pub(crate) fn all_provided() -> Vec<u8> {
    let mut key = position();
    key.extend([NO_BANK, Kind::Provided as u8]);
    key
}

pub(crate) fn provided(tenant: TenantId) -> Vec<u8> {
    [&all_provided()[..], tenant.as_bytes()].concat()
}

/// The last good keys of each token issuer that has them at an address. In no bank, as above.
pub(crate) fn all_issuer_keys() -> Vec<u8> {
    let mut key = position();
    key.extend([NO_BANK, Kind::IssuerKeys as u8]);
    key
}

pub(crate) fn issuer_keys(tenant: TenantId, issuer: ObjectId) -> Vec<u8> {
    [&all_issuer_keys()[..], tenant.as_bytes(), issuer.as_bytes()].concat()
}

/// The tenant and the issuer in such a key.
pub(crate) fn issuer_of_keys(key: &[u8]) -> Option<(TenantId, ObjectId)> {
    let (tenant, issuer) = key.get(HEAD_LEN..)?.split_first_chunk()?;
    let issuer = ObjectId::from_bytes(issuer.try_into().ok()?);
    Some((TenantId::from_bytes(*tenant), issuer))
}

/// The spread tenants that were ever known and not deleted, as far as their ids begin with `start`. In no bank, as above.
pub(crate) fn spread(start: &[u8]) -> Vec<u8> {
    [&position()[..], &[NO_BANK, Kind::Spread as u8], start].concat()
}

/// What the writes of the last weeks have changed, the oldest first. In no bank, as above. Older versions never read it.
pub(crate) fn change_log() -> Vec<u8> {
    [&position()[..], &[NO_BANK, Kind::ChangeLog as u8]].concat()
}

/// `None`: its id does not tell its time.
pub(crate) fn logged_write(write: AppliedWrite) -> Option<Vec<u8>> {
    let (time, revision) = (write.change.recorded_at_ms()?, write.revision.0);
    let order = [time.to_be_bytes(), revision.to_be_bytes()].concat();
    Some([&change_log()[..], &order, write.change.as_bytes()].concat())
}

/// The write in such a key.
pub(crate) fn write_of(key: &[u8]) -> Option<AppliedWrite> {
    let (rest, change) = key.split_last_chunk()?;
    Some(AppliedWrite {
        revision: Revision(u64::from_be_bytes(*rest.last_chunk()?)),
        change: ChangeId::from_bytes(*change),
    })
}

/// Every row of a kind of a tenant's (or of nobody's) in a bank.
pub(crate) fn kind(tenant: TenantId, bank: Bank, kind: Kind) -> Vec<u8> {
    let mut key = owned(tenant, bank);
    key.push(kind as u8);
    key
}

/// Every row of a tenant's (or of nobody's) in a bank.
pub(crate) fn owned(tenant: TenantId, bank: Bank) -> Vec<u8> {
    let mut key = Vec::with_capacity(HEAD_LEN + 16);
    key.extend_from_slice(tenant.as_bytes());
    key.push(bank.byte());
    key
}

pub(crate) fn tenant(bank: Bank, tenant: TenantId) -> Vec<u8> {
    with(NOBODY, bank, Kind::Tenant, tenant.as_bytes())
}

pub(crate) fn slug(bank: Bank, slug: &TenantSlug) -> Vec<u8> {
    with(NOBODY, bank, Kind::Slug, slug.as_str().as_bytes())
}

pub(crate) fn key_id(bank: Bank, key_id: KeyId) -> Vec<u8> {
    with(NOBODY, bank, Kind::KeyId, key_id.as_bytes())
}

pub(crate) fn orphan(bank: Bank, tenant: TenantId) -> Vec<u8> {
    with(NOBODY, bank, Kind::Orphan, tenant.as_bytes())
}

pub(crate) fn credential(tenant: TenantId, bank: Bank, id: CredentialId) -> Vec<u8> {
    with(tenant, bank, Kind::Credential, id.as_bytes())
}

pub(crate) fn username(tenant: TenantId, bank: Bank, name: &DeviceUsername) -> Vec<u8> {
    with(tenant, bank, Kind::Username, name.as_str().as_bytes())
}

pub(crate) fn former(tenant: TenantId, bank: Bank, id: CredentialId) -> Vec<u8> {
    with(tenant, bank, Kind::Former, id.as_bytes())
}

/// The sixteen bytes that end a tenant's, an orphan's or a credential's key.
pub(crate) fn id_at_end(key: &[u8]) -> Option<[u8; 16]> {
    key.get(HEAD_LEN..)?.try_into().ok()
}

/// Where something that a tenant has besides its credentials is.
pub(crate) fn object(tenant: TenantId, bank: Bank, id: ObjectId) -> Vec<u8> {
    with(tenant, bank, Kind::Object, id.as_bytes())
}

/// Before every tenant that knows a hint.
pub(crate) fn hints(bank: Bank, hint: LoginHint) -> Vec<u8> {
    with(NOBODY, bank, Kind::Hint, hint.as_bytes())
}

/// Before everything of a tenant that a hint finds.
pub(crate) fn hints_of(bank: Bank, hint: LoginHint, tenant: TenantId) -> Vec<u8> {
    let mut key = hints(bank, hint);
    key.extend_from_slice(tenant.as_bytes());
    key
}

/// What a hint finds in a tenant: a credential or an object.
pub(crate) fn hint(bank: Bank, hint: LoginHint, tenant: TenantId, found: &[u8; 16]) -> Vec<u8> {
    let mut key = hints_of(bank, hint, tenant);
    key.extend_from_slice(found);
    key
}

/// Before every tenant that knows a hint with a precedence, the earliest first.
pub(crate) fn ordered_hints(bank: Bank, hint: LoginHint) -> Vec<u8> {
    with(NOBODY, bank, Kind::OrderedHint, hint.as_bytes())
}

/// The row by which a hint finds a credential or an object among all tenants.
pub(crate) fn indexed_hint(
    bank: Bank,
    (hint, precedence): (LoginHint, Option<Precedence>),
    tenant: TenantId,
    found: &[u8; 16],
) -> Vec<u8> {
    let Some(Precedence { since, .. }) = precedence else {
        return self::hint(bank, hint, tenant, found);
    };
    let first = ordered_hints(bank, hint);
    [&first, &since.to_be_bytes()[..], tenant.as_bytes(), found].concat()
}

/// Before the credential of a tenant that has a certificate with a precedence.
pub(crate) fn certificates_of(bank: Bank, hint: LoginHint, tenant: TenantId) -> Vec<u8> {
    let rest = [&hint.as_bytes()[..], tenant.as_bytes()].concat();
    with(NOBODY, bank, Kind::Certificate, &rest)
}

/// The rows by which the certificates of a credential find it.
pub(crate) fn certificate_rows(
    bank: Bank,
    (tenant, id): (TenantId, CredentialId),
    record: &CredentialRecord,
) -> impl Iterator<Item = Vec<u8>> {
    record.certificates.iter().flat_map(move |certificate| {
        let hint = LoginHint::of_certificate(certificate);
        let precedence = record.precedences.get(certificate).copied();
        let own = |_| [&certificates_of(bank, hint, tenant), &id.as_bytes()[..]].concat();
        let indexed = indexed_hint(bank, (hint, precedence), tenant, id.as_bytes());
        precedence.map(own).into_iter().chain([indexed])
    })
}

/// From any such key: since when the hint is registered, by which tenant, and what it finds there.
pub(crate) fn found_by_hint(key: &[u8]) -> Option<(u64, TenantId, [u8; 16])> {
    let (rest, found) = key.get(HEAD_LEN + 16..)?.split_last_chunk()?;
    let (since, tenant) = rest.split_last_chunk()?;
    let since = match since {
        [] => 0,
        since => u64::from_be_bytes(since.try_into().ok()?),
    };
    Some((since, TenantId::from_bytes(*tenant), *found))
}

fn with(tenant: TenantId, bank: Bank, of: Kind, rest: &[u8]) -> Vec<u8> {
    let mut key = kind(tenant, bank, of);
    key.extend_from_slice(rest);
    key
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const ACME: TenantId = TenantId::from_bytes([0xaa; 16]);
    const DEVICE: CredentialId = CredentialId::from_bytes([0xcc; 16]);

    fn hex(key: &[u8]) -> String {
        tessera_tenancy::encode_hex(key)
    }

    #[test]
    fn the_stored_form_is_golden() {
        let shown = LoginHint::of_token_issuer("https://login.example.com");
        let (zeros, aa, cc) = ("00".repeat(16), "aa".repeat(16), "cc".repeat(16));
        let cases = [
            (position(), zeros.clone()),
            (tenant(Bank::Left, ACME), format!("{zeros}0101{aa}")),
            (
                slug(Bank::Right, &"ab".parse().unwrap()),
                format!("{zeros}02026162"),
            ),
            (
                key_id(Bank::Left, "01234567".parse().unwrap()),
                format!("{zeros}01033031323334353637"),
            ),
            (orphan(Bank::Left, ACME), format!("{zeros}0104{aa}")),
            (
                credential(ACME, Bank::Right, DEVICE),
                format!("{aa}0205{cc}"),
            ),
            (
                username(ACME, Bank::Left, &"s-7".parse().unwrap()),
                format!("{aa}0106732d37"),
            ),
            (former(ACME, Bank::Left, DEVICE), format!("{aa}0107{cc}")),
            (restores(), format!("{zeros}000d")),
            (change_log(), format!("{zeros}0011")),
            (erasure(ACME), format!("{zeros}0008{aa}")),
            (spread(ACME.as_bytes()), format!("{zeros}000e{aa}")),
            (provided(ACME), format!("{zeros}000b{aa}")),
            (
                issuer_keys(ACME, ObjectId::from_bytes([0xcc; 16])),
                format!("{zeros}000c{aa}{cc}"),
            ),
            (
                object(ACME, Bank::Left, ObjectId::from_bytes([0xcc; 16])),
                format!("{aa}0109{cc}"),
            ),
            (
                hint(Bank::Left, shown, ACME, &[0xcc; 16]),
                format!("{zeros}010a{}{aa}{cc}", hex(shown.as_bytes())),
            ),
        ];
        for (key, golden) in cases {
            assert_eq!(hex(&key), golden);
        }
    }

    #[test]
    fn banks_read_back() {
        for bank in [Bank::Left, Bank::Right] {
            assert_eq!(Bank::from_byte(bank.byte()), Some(bank));
            assert_eq!(bank.other().other(), bank);
        }
        assert_eq!(Bank::from_byte(0), None);
    }

    proptest! {
        #[test]
        fn keys_of_two_tenants_never_meet(
            a: [u8; 16], b: [u8; 16], x in "[a-z]{1,9}", y in "[a-z]{1,9}",
        ) {
            let (a, b) = (TenantId::from_bytes(a), TenantId::from_bytes(b));
            let (x, y) = (x.parse().unwrap(), y.parse().unwrap());
            let same = username(a, Bank::Left, &x) == username(b, Bank::Left, &y);
            prop_assert_eq!(same, a == b && x == y);
        }

        #[test]
        fn ids_read_back(bytes: [u8; 16]) {
            let id = TenantId::from_bytes(bytes);
            prop_assert_eq!(id_at_end(&tenant(Bank::Left, id)), Some(bytes));
            prop_assert_eq!(id_at_end(&orphan(Bank::Right, id)), Some(bytes));
        }
    }
}
