//! Passwords that were right lately, so that a device that comes back costs no hash.
//!
//! An entry belongs to one hash of one credential of one tenant. When the password changes, its hash does, and the entry
//! fits nothing any more. The passwords themselves are not kept: only their HMAC under a key that ends with the process.

use moka::sync::Cache;
use tessera_tenancy::{CredentialId, PasswordHash, ServerKey, TenantId};

/// Passwords that are remembered. Each takes some 200 bytes.
const REMEMBERED_MAX: u64 = 131_072;

/// A cache of passwords that were verified lately, which saves a hash when a device connects again.
#[derive(Debug)]
pub(crate) struct Remembered {
    /// `None`: the system gave no random key, so nothing is remembered.
    key: Option<ServerKey>,
    entries: Cache<Entry, ()>,
}

/// A password that was right.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Entry {
    tenant: TenantId,
    credential: CredentialId,
    password: [u8; 32],
}

impl Remembered {
    pub(crate) fn new() -> Self {
        let mut key = [0; 32];
        let filled = getrandom::fill(&mut key);
        if let Err(error) = &filled {
            tracing::warn!(%error, "passwords are not remembered: each login computes its hash");
        }
        Self {
            key: filled.is_ok().then(|| ServerKey::from_bytes(key)),
            entries: Cache::new(REMEMBERED_MAX),
        }
    }

    /// What is remembered if this password fits this hash.
    pub(crate) fn entry(
        &self,
        tenant: TenantId,
        credential: CredentialId,
        hash: &PasswordHash,
        password: &[u8],
    ) -> Option<Entry> {
        // A hash holds no NUL, so no other hash and password give the same text.
        let text = [hash.as_str().as_bytes(), &[0], password].concat();
        Some(Entry {
            tenant,
            credential,
            password: *self.key.as_ref()?.digest(&text).as_bytes(),
        })
    }

    pub(crate) fn contains(&self, entry: &Entry) -> bool {
        self.entries.get(entry).is_some()
    }

    pub(crate) fn add(&self, entry: Entry) {
        self.entries.insert(entry, ());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_remembered_for_its_tenant_credential_and_hash_only() {
        let remembered = Remembered::new();
        let tenant = |number| TenantId::from_bytes([number; 16]);
        let credential = |number| CredentialId::from_bytes([number; 16]);
        let (hash, other): (PasswordHash, PasswordHash) =
            ("$a$1".parse().unwrap(), "$a$2".parse().unwrap());
        let entry = |number, id, hash, password: &str| {
            let (tenant, credential) = (tenant(number), credential(id));
            let entry = remembered.entry(tenant, credential, hash, password.as_bytes());
            entry.unwrap()
        };
        remembered.add(entry(1, 1, &hash, "right"));
        assert!(remembered.contains(&entry(1, 1, &hash, "right")));
        for stranger in [
            entry(2, 1, &hash, "right"),
            entry(1, 2, &hash, "right"),
            entry(1, 1, &other, "right"),
            entry(1, 1, &hash, "wrong"),
        ] {
            assert!(!remembered.contains(&stranger));
        }
    }
}
