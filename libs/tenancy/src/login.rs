//! The ways to log in besides generated secrets, as they are stored.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::hex::{decode_hex, encode_hex};

/// A password that was chosen or imported, as a hash. The text names the method, its costs and the salt:
/// `$argon2id$v=19$m=19456,t=2,p=1$…$…`. `tessera_login_methods::password` verifies it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct PasswordHash(Box<str>);

/// The text is not the hash of a password.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the hash of a password begins with `$` and has at most {} visible ASCII characters",
    PasswordHash::LEN_MAX
)]
pub struct PasswordHashError;

impl PasswordHash {
    /// Characters of one hash.
    pub const LEN_MAX: usize = 512;

    /// The whole text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for PasswordHash {
    type Err = PasswordHashError;

    fn from_str(text: &str) -> Result<Self, PasswordHashError> {
        text.to_owned().try_into()
    }
}

impl TryFrom<String> for PasswordHash {
    type Error = PasswordHashError;

    fn try_from(text: String) -> Result<Self, PasswordHashError> {
        // Unlike `all`, a fold has no early exit, so it needs no branch for each byte.
        let is_valid = text.starts_with('$')
            && text.len() <= Self::LEN_MAX
            && text
                .bytes()
                .fold(true, |all, byte| all & byte.is_ascii_graphic());
        is_valid.then(|| Self(text.into())).ok_or(PasswordHashError)
    }
}

impl From<PasswordHash> for String {
    fn from(hash: PasswordHash) -> Self {
        hash.0.into()
    }
}

impl fmt::Debug for PasswordHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let method = self.0.split('$').nth(1).unwrap_or_default();
        write!(f, "PasswordHash(${method}$…)")
    }
}

/// SHA-256 of a certificate in DER form: 64 hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CertificateFingerprint([u8; 32]);

/// The keys of SCRAM-SHA-256 for one secret (RFC 5802, 3). Neither is enough to log in.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ScramKeys {
    /// `StoredKey`: verifies the client.
    #[serde(with = "hex_32")]
    pub stored: [u8; 32],
    /// `ServerKey`: shows the client that the server knows the secret.
    #[serde(with = "hex_32")]
    pub server: [u8; 32],
}

impl ScramKeys {
    /// Rounds of PBKDF2. The secrets are random, so the least that RFC 7677 allows is enough.
    pub const ITERATIONS: u32 = 4_096;
}

impl fmt::Debug for ScramKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ScramKeys(…)")
    }
}

/// The text is no fingerprint.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("a certificate's SHA-256 fingerprint has 64 hexadecimal digits, with or without colons")]
pub struct FingerprintError;

impl CertificateFingerprint {
    /// The fingerprint that these bytes are.
    pub const fn from_bytes(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// The 32 bytes.
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl FromStr for CertificateFingerprint {
    type Err = FingerprintError;

    /// Reads also the form of `openssl x509 -fingerprint`: capital letters and colons.
    fn from_str(text: &str) -> Result<Self, FingerprintError> {
        let digits = text.replace(':', "").to_ascii_lowercase();
        let bytes = decode_hex(&digits).and_then(|bytes| bytes.try_into().ok());
        bytes.map(Self).ok_or(FingerprintError)
    }
}

impl fmt::Display for CertificateFingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&encode_hex(&self.0))
    }
}

impl fmt::Debug for CertificateFingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for CertificateFingerprint {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for CertificateFingerprint {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        text.parse().map_err(serde::de::Error::custom)
    }
}

/// 32 bytes as hexadecimal digits.
mod hex_32 {
    use serde::{Deserialize as _, Deserializer, Serializer};

    use crate::hex::{decode_hex, encode_hex};

    pub(super) fn serialize<S: Serializer>(bytes: &[u8; 32], to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&encode_hex(bytes))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<[u8; 32], D::Error> {
        let bytes = decode_hex(&String::deserialize(from)?).and_then(|bytes| bytes.try_into().ok());
        bytes.ok_or_else(|| serde::de::Error::custom("expected 64 hexadecimal digits"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_hash_has_its_form_and_shows_only_its_method() {
        let text = "$argon2id$v=19$m=19456,t=2,p=1$c2FsdHNhbHQ$aGFzaA";
        let hash: PasswordHash = text.parse().unwrap();
        assert_eq!(hash.as_str(), text);
        assert_eq!(format!("{hash:?}"), "PasswordHash($argon2id$…)");
        let long = format!("${}", "a".repeat(PasswordHash::LEN_MAX));
        for wrong in ["", "secret", "$a b", "$a\n", "$ä", &long] {
            assert!(wrong.parse::<PasswordHash>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_fingerprint_is_read_as_openssl_prints_it() {
        let plain = "ab".repeat(32);
        let colons = vec!["AB"; 32].join(":");
        let read: CertificateFingerprint = colons.parse().unwrap();
        assert_eq!(read.to_string(), plain);
        assert_eq!(plain.parse(), Ok(read));
        for wrong in ["", "ab", &format!("{plain}ab"), &plain.replace('a', "g")] {
            assert!(wrong.parse::<CertificateFingerprint>().is_err(), "{wrong}");
        }
    }

    #[test]
    fn scram_keys_are_golden() {
        let keys = ScramKeys {
            stored: [0xab; 32],
            server: [0xcd; 32],
        };
        let golden = format!(
            r#"{{"stored":"{}","server":"{}"}}"#,
            "ab".repeat(32),
            "cd".repeat(32)
        );
        assert_eq!(serde_json::to_string(&keys).unwrap(), golden);
        assert_eq!(serde_json::from_str::<ScramKeys>(&golden).unwrap(), keys);
        assert!(!format!("{keys:?}").contains("171"));
    }
}
