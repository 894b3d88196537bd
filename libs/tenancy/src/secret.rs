//! Generated secrets: `tsd_<key id>_<secret><check>`.
//!
//! A double-click selects all of it, a secret scanner can verify its checksum, and the key id finds its record in one
//! lookup. Only an HMAC-SHA256 under a server key is stored.
//!
//! Small devices may have room for 32 characters only. Their short form has the same parts without separators and
//! checksum, and 125 secret bits: `tsd<key id><secret>`.

use std::fmt;
use std::str::FromStr;

use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::{Deserialize, Serialize};
use sha2::Sha256;
use subtle::ConstantTimeEq as _;

use crate::backup::Checksum;
use crate::hex::{decode_hex, encode_hex};
use crate::key_file::{KeyFileError, KeyFingerprint, read_keys};

const ALPHABET: &[u8; 62] = b"0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
/// Characters of a key id: 8 of base 62.
pub const KEY_ID_LEN: usize = 8;
/// Characters that carry the 256 secret bits: 43 of base 62.
pub const SECRET_LEN: usize = 43;
/// Characters of the CRC32 at the end.
pub const CHECK_LEN: usize = 6;
/// Random bytes that one new secret takes: 6 for the key id, 32 for the secret.
pub const RANDOM_LEN: usize = 38;
/// Characters of a device's secret in its short form.
pub const SHORT_LEN: usize = 32;

/// What a generated secret gives access to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum SecretKind {
    /// `tsk`: an API key.
    ApiKey,
    /// `tsd`: a device's secret.
    Device,
    /// `tss`: the cookie of a user session.
    UserSession,
    /// `tsl`: the token of a link.
    Link,
}

impl SecretKind {
    /// The prefix without its underscore.
    pub const fn prefix(self) -> &'static str {
        match self {
            Self::ApiKey => "tsk",
            Self::Device => "tsd",
            Self::UserSession => "tss",
            Self::Link => "tsl",
        }
    }
}

/// Why a text is not a generated secret of the expected kind. The text itself is never repeated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum SecretError {
    /// Wrong prefix, length or alphabet.
    #[error("not of the form prefix_keyid_secret")]
    Form,
    /// The checksum at the end does not fit: a typing error.
    #[error("the checksum does not match: a character is wrong or missing")]
    Check,
}

/// The public part that finds a secret's record.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct KeyId([u8; KEY_ID_LEN]);

impl KeyId {
    /// The eight characters.
    pub fn as_str(&self) -> &str {
        std::str::from_utf8(&self.0).unwrap_or_default()
    }

    /// The eight characters as bytes, as they stand in keys.
    pub const fn as_bytes(&self) -> &[u8; KEY_ID_LEN] {
        &self.0
    }
}

impl fmt::Display for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for KeyId {
    type Err = SecretError;

    fn from_str(text: &str) -> Result<Self, SecretError> {
        let bytes: [u8; KEY_ID_LEN] = text.as_bytes().try_into().map_err(|_| SecretError::Form)?;
        if !bytes.iter().all(u8::is_ascii_alphanumeric) {
            return Err(SecretError::Form);
        }
        Ok(Self(bytes))
    }
}

impl Serialize for KeyId {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de> Deserialize<'de> for KeyId {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?
            .parse()
            .map_err(serde::de::Error::custom)
    }
}

/// A secret in plain text. Its `Debug` shows the key id only.
#[derive(Clone, PartialEq, Eq)]
pub struct GeneratedSecret {
    kind: SecretKind,
    key_id: KeyId,
    text: String,
}

impl GeneratedSecret {
    /// A new secret from random bytes.
    pub fn from_random(kind: SecretKind, random: [u8; RANDOM_LEN]) -> Self {
        let (id, secret) = random.split_at(RANDOM_LEN - 32);
        let mut text = format!(
            "{}_{}_{}",
            kind.prefix(),
            base62(id, KEY_ID_LEN),
            base62(secret, SECRET_LEN)
        );
        let check = check_of(&text);
        text.extend(check.map(char::from));
        let mut key_id = [b'0'; KEY_ID_LEN];
        key_id.copy_from_slice(&text.as_bytes()[4..4 + KEY_ID_LEN]);
        Self {
            kind,
            key_id: KeyId(key_id),
            text,
        }
    }

    /// A new secret of 32 characters for a small device.
    pub fn short_from_random(random: [u8; RANDOM_LEN]) -> Self {
        let kind = SecretKind::Device;
        let (id, secret) = random.split_at(RANDOM_LEN - 32);
        let prefix = kind.prefix();
        let secret_len = SHORT_LEN - prefix.len() - KEY_ID_LEN;
        let id = base62(id, KEY_ID_LEN);
        let mut key_id = [b'0'; KEY_ID_LEN];
        key_id.copy_from_slice(id.as_bytes());
        Self {
            kind,
            key_id: KeyId(key_id),
            text: format!("{prefix}{id}{}", base62(secret, secret_len)),
        }
    }

    /// Reads a device's secret in either form. The short one has no checksum: a text of 32 letters and digits that begins
    /// with `tsd` may also be a password that somebody chose. Then its key id is known to nobody.
    pub fn parse_device(text: &str) -> Result<Self, SecretError> {
        let kind = SecretKind::Device;
        let short = text
            .strip_prefix(kind.prefix())
            .filter(|rest| {
                text.len() == SHORT_LEN && rest.bytes().all(|b| b.is_ascii_alphanumeric())
            })
            .and_then(|rest| rest.get(..KEY_ID_LEN));
        match short {
            None => Self::parse(kind, text),
            Some(key_id) => Ok(Self {
                kind,
                key_id: key_id.parse()?,
                text: text.to_owned(),
            }),
        }
    }

    /// Whether it has the short form.
    pub const fn is_short(&self) -> bool {
        self.text.len() == SHORT_LEN
    }

    /// Reads a secret of one kind, in its long form, and verifies its checksum.
    pub fn parse(kind: SecretKind, text: &str) -> Result<Self, SecretError> {
        let (head, check) = text
            .split_at_checked(text.len().saturating_sub(CHECK_LEN))
            .ok_or(SecretError::Form)?;
        let mut parts = head.split('_');
        let (prefix, id, secret) = (parts.next(), parts.next(), parts.next());
        if prefix != Some(kind.prefix()) || parts.next().is_some() {
            return Err(SecretError::Form);
        }
        let key_id: KeyId = id.ok_or(SecretError::Form)?.parse()?;
        let secret = secret.ok_or(SecretError::Form)?;
        if secret.len() != SECRET_LEN
            || !text.bytes().all(|b| b == b'_' || b.is_ascii_alphanumeric())
        {
            return Err(SecretError::Form);
        }
        if check.as_bytes() != check_of(head) {
            return Err(SecretError::Check);
        }
        Ok(Self {
            kind,
            key_id,
            text: text.to_owned(),
        })
    }

    /// What it gives access to.
    pub const fn kind(&self) -> SecretKind {
        self.kind
    }

    /// The part that finds its record.
    pub const fn key_id(&self) -> KeyId {
        self.key_id
    }

    /// The whole text. Shown to its owner once, never logged.
    pub fn expose(&self) -> &str {
        &self.text
    }
}

impl fmt::Debug for GeneratedSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}_…", self.kind.prefix(), self.key_id)
    }
}

/// The key under which secrets are kept: 256 bits from a file of the operator's. Secrets that are kept under a former
/// key are still known.
#[derive(Clone)]
pub struct ServerKey {
    current: KeyedHmac,
    former: Vec<KeyedHmac>,
}

/// An HMAC that has its key already. Giving it the key for each secret would make a login a tenth slower.
type KeyedHmac = Hmac<Sha256>;

impl ServerKey {
    /// The key that these bytes are.
    pub fn from_bytes(bytes: [u8; 32]) -> Self {
        Self {
            current: keyed(bytes),
            former: Vec::new(),
        }
    }

    /// What is stored instead of the secret.
    pub fn digest(&self, secret: &[u8]) -> SecretDigest {
        digest_under(&self.current, secret)
    }

    /// The digest under each key: the current one first, then the former ones.
    pub fn digests(&self, secret: &[u8]) -> impl Iterator<Item = SecretDigest> {
        let keys = std::iter::once(&self.current).chain(&self.former);
        keys.map(move |key| digest_under(key, secret))
    }

    /// A name for each key, from which the key cannot be computed. Installations compare them to find out whether one
    /// knows the secrets of the other.
    pub fn fingerprints(&self) -> Vec<Checksum> {
        self.fingerprinted()
            .map(|digest| Checksum::of(digest.as_bytes()))
            .collect()
    }

    /// The beginning of each of the [`fingerprints`](Self::fingerprints), for operators.
    pub fn short_fingerprints(&self) -> Vec<KeyFingerprint> {
        self.fingerprinted()
            .map(|digest| KeyFingerprint::of(digest.as_bytes()))
            .collect()
    }

    fn fingerprinted(&self) -> impl Iterator<Item = SecretDigest> {
        self.digests(b"fingerprint of a server key")
    }

    /// Whether a secret is the one that is stored as `known`. All keys are tried, whichever fits.
    pub fn is_digest_of(&self, known: &SecretDigest, secret: &[u8]) -> bool {
        let former = self.former.iter().map(|key| digest_under(key, secret));
        former.fold(known.matches(&self.digest(secret)), |found, digest| {
            found | known.matches(&digest)
        })
    }
}

impl FromStr for ServerKey {
    type Err = KeyFileError;

    /// Reads the content of a key file: a key in each line, the current one first.
    fn from_str(text: &str) -> Result<Self, KeyFileError> {
        let (current, former) = read_keys(text)?;
        Ok(Self {
            current: keyed(current),
            former: former.into_iter().map(keyed).collect(),
        })
    }
}

fn keyed(key: [u8; 32]) -> KeyedHmac {
    // HMAC fills a shorter key with zeros up to the size of a block (RFC 2104).
    let mut block = [0; 64];
    block[..key.len()].copy_from_slice(&key);
    KeyedHmac::new(&block.into())
}

fn digest_under(key: &KeyedHmac, secret: &[u8]) -> SecretDigest {
    let mut mac = key.clone();
    mac.update(secret);
    SecretDigest(mac.finalize().into_bytes().into())
}

impl fmt::Debug for ServerKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ServerKey(…)")
    }
}

/// HMAC-SHA256 of a secret under the server key. Compared in constant time.
#[derive(Clone, Copy)]
pub struct SecretDigest([u8; 32]);

impl SecretDigest {
    /// The digest that these bytes are.
    pub const fn from_bytes(bytes: [u8; 32]) -> Self {
        Self(bytes)
    }

    /// The 32 bytes.
    pub const fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Equality that takes the same time wherever the two differ.
    pub fn matches(&self, other: &Self) -> bool {
        self.0.ct_eq(&other.0).into()
    }
}

impl PartialEq for SecretDigest {
    fn eq(&self, other: &Self) -> bool {
        self.matches(other)
    }
}

impl Eq for SecretDigest {}

impl fmt::Debug for SecretDigest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SecretDigest(…)")
    }
}

impl Serialize for SecretDigest {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&encode_hex(&self.0))
    }
}

impl<'de> Deserialize<'de> for SecretDigest {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        decode_hex(&text)
            .and_then(|bytes| <[u8; 32]>::try_from(bytes).ok())
            .map(Self)
            .ok_or_else(|| serde::de::Error::custom("a digest is 64 hexadecimal digits"))
    }
}

/// The CRC32 in base 62. Each login computes it, so it allocates nothing.
fn check_of(head: &str) -> [u8; CHECK_LEN] {
    let mut rest = crc32fast::hash(head.as_bytes()) as usize;
    let mut digits = [b'0'; CHECK_LEN];
    for digit in digits.iter_mut().rev() {
        *digit = ALPHABET[rest % ALPHABET.len()];
        rest /= ALPHABET.len();
    }
    digits
}

/// The number that `bytes` are (big-endian) in exactly `len` digits of base 62, cut to the lowest.
fn base62(bytes: &[u8], len: usize) -> String {
    let mut number = bytes.to_vec();
    let mut digits = vec![b'0'; len];
    for digit in digits.iter_mut().rev() {
        let mut rest: u32 = 0;
        for byte in &mut number {
            let value = (rest << 8) | u32::from(*byte);
            *byte = u8::try_from(value / 62).unwrap_or(u8::MAX);
            rest = value % 62;
        }
        *digit = ALPHABET[rest as usize];
    }
    digits.into_iter().map(char::from).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn random(seed: u8) -> [u8; RANDOM_LEN] {
        let mut next = seed;
        std::array::from_fn(|_| {
            next = next.wrapping_mul(31).wrapping_add(7);
            next
        })
    }

    #[test]
    fn a_secret_reads_back_and_shows_only_its_key_id() {
        let secret = GeneratedSecret::from_random(SecretKind::Device, random(5));
        let read = GeneratedSecret::parse(SecretKind::Device, secret.expose()).unwrap();
        assert_eq!(read, secret);
        assert!(secret.expose().starts_with("tsd_"));
        assert!(!format!("{secret:?}").contains(&secret.expose()[14..20]));
        assert!(GeneratedSecret::parse(SecretKind::ApiKey, secret.expose()).is_err());
    }

    #[test]
    fn a_small_device_has_a_secret_of_32_characters() {
        let secret = GeneratedSecret::short_from_random(random(5));
        let text = secret.expose();
        assert_eq!(text.len(), 32);
        assert!(text.bytes().all(|byte| byte.is_ascii_alphanumeric()));
        assert_eq!(GeneratedSecret::parse_device(text), Ok(secret.clone()));
        assert_eq!(&text[3..11], secret.key_id().as_str());
        assert!(!format!("{secret:?}").contains(&text[11..20]));
        let long = GeneratedSecret::from_random(SecretKind::Device, random(5));
        assert_eq!(GeneratedSecret::parse_device(long.expose()), Ok(long));
        for wrong in [
            &text[1..],
            &text[..31],
            &format!("{text}a"),
            &text.replace("tsd", "tsk"),
        ] {
            assert!(GeneratedSecret::parse_device(wrong).is_err(), "{wrong}");
        }
    }

    proptest! {
        #[test]
        fn the_check_is_the_crc32_in_base_62(head in "[a-z_]{56}") {
            let expected = base62(&crc32fast::hash(head.as_bytes()).to_be_bytes(), CHECK_LEN);
            prop_assert_eq!(check_of(&head).to_vec(), expected.into_bytes());
        }

        #[test]
        fn one_wrong_character_is_told(seed: u8, at in 13usize..56, to in 0usize..62) {
            let secret = GeneratedSecret::from_random(SecretKind::Device, random(seed));
            let mut text = secret.expose().as_bytes().to_vec();
            prop_assume!(text[at] != ALPHABET[to]);
            text[at] = ALPHABET[to];
            let text = String::from_utf8(text).unwrap();
            prop_assert_eq!(GeneratedSecret::parse(SecretKind::Device, &text), Err(SecretError::Check));
        }

        #[test]
        fn any_text_is_refused_without_a_panic(text in ".{0,80}") {
            prop_assert!(GeneratedSecret::parse(SecretKind::Device, &text).is_err());
        }
    }

    #[test]
    fn secrets_from_before_a_new_key_are_still_known() {
        let (old, new) = ("11".repeat(32), "22".repeat(32));
        let before: ServerKey = old.parse().unwrap();
        let during: ServerKey = format!("{new}\n{old}\n").parse().unwrap();
        let after: ServerKey = new.parse().unwrap();
        let known = before.digest(b"x");
        assert!(during.is_digest_of(&known, b"x") && !during.is_digest_of(&known, b"y"));
        assert!(!after.is_digest_of(&known, b"x"));
        assert_eq!(during.digest(b"x"), after.digest(b"x"));
    }

    #[test]
    fn the_fingerprints_of_keys_are_golden() {
        let keys = format!("{}\n{}", "11".repeat(32), "22".repeat(32));
        let server = keys.parse::<ServerKey>().unwrap().short_fingerprints();
        assert_eq!(
            format!("{server:?}"),
            "[ea50d3cfbe23995d, 61bddeaff4d1e664]"
        );
        let push = keys
            .parse::<crate::FrameKey>()
            .unwrap()
            .short_fingerprints();
        assert_eq!(format!("{push:?}"), "[5f31bb9818ac1a39, d7c0b68a5e41cc2a]");
    }

    #[test]
    fn digests_differ_by_key_and_by_secret() {
        let (a, b) = (
            ServerKey::from_bytes([1; 32]),
            ServerKey::from_bytes([2; 32]),
        );
        assert_eq!(a.digest(b"x"), a.digest(b"x"));
        assert_ne!(a.digest(b"x"), b.digest(b"x"));
        assert_ne!(a.digest(b"x"), a.digest(b"y"));
    }
}
