//! `Idempotency-Key`: a repeated request gets the same answer.
//!
//! The response may hold a secret that is shown once, and the database holds no readable secret. So the response is
//! encrypted with the server key *and* the caller's idempotency key, of which only a digest is stored. A copy of the
//! database alone does not reveal it.
//!
//! The cipher is AES-256-GCM, with a key of its own for each response.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use tessera_tenancy::{SecretDigest, ServerKey};

use crate::actor::Actor;

/// Longest key, in bytes.
pub const IDEMPOTENCY_KEY_LEN_MAX: usize = 255;
/// How long a response is kept, in seconds.
pub const IDEMPOTENCY_SECONDS: u64 = 24 * 60 * 60;
/// Random bytes that one sealed answer takes.
pub const SALT_LEN: usize = 16;

/// A key encrypts one response only, because it is derived from a random salt. So the nonce can be the same for all.
const NONCE: [u8; NONCE_LEN] = [0; NONCE_LEN];

/// A caller's key for one request.
#[derive(Clone, PartialEq, Eq)]
pub struct IdempotencyKey(String);

/// The header holds no key.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the header `Idempotency-Key` must have 1 to {IDEMPOTENCY_KEY_LEN_MAX} visible ASCII characters"
)]
pub struct IdempotencyKeyError;

/// An encrypted response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SealedResponse {
    /// Random, so that equal answers look different.
    pub salt: [u8; SALT_LEN],
    /// The ciphertext, then the tag.
    pub bytes: Vec<u8>,
}

impl IdempotencyKey {
    /// Reads the value of the header.
    pub fn parse(text: &str) -> Result<Self, IdempotencyKeyError> {
        let visible = text.bytes().all(|byte| (0x21..=0x7e).contains(&byte));
        if text.is_empty() || text.len() > IDEMPOTENCY_KEY_LEN_MAX || !visible {
            return Err(IdempotencyKeyError);
        }
        Ok(Self(text.to_owned()))
    }

    /// What finds the record of this key of this caller.
    pub fn lookup(&self, server: &ServerKey, caller: Actor) -> SecretDigest {
        self.derive(server, caller, b"idempotency lookup", &[])
    }

    /// Seals a response. `salt` must be new each time. `None` if the cryptographic library fails.
    pub fn seal(
        &self,
        server: &ServerKey,
        caller: Actor,
        salt: [u8; SALT_LEN],
        response: &[u8],
    ) -> Option<SealedResponse> {
        let mut bytes = response.to_vec();
        let nonce = Nonce::assume_unique_for_key(NONCE);
        let key = self.answer_key(server, caller, salt)?;
        key.seal_in_place_append_tag(nonce, Aad::empty(), &mut bytes)
            .ok()?;
        Some(SealedResponse { salt, bytes })
    }

    /// Opens a response; `None` if it was sealed under other keys or altered.
    pub fn open(
        &self,
        server: &ServerKey,
        caller: Actor,
        sealed: &SealedResponse,
    ) -> Option<Vec<u8>> {
        let mut bytes = sealed.bytes.clone();
        let nonce = Nonce::assume_unique_for_key(NONCE);
        let key = self.answer_key(server, caller, sealed.salt)?;
        let response = key.open_in_place(nonce, Aad::empty(), &mut bytes).ok()?;
        Some(response.to_vec())
    }

    fn answer_key(
        &self,
        server: &ServerKey,
        caller: Actor,
        salt: [u8; SALT_LEN],
    ) -> Option<LessSafeKey> {
        let derived = self.derive(server, caller, b"idempotency AES-256-GCM", &salt);
        let key = UnboundKey::new(&AES_256_GCM, derived.as_bytes());
        key.ok().map(LessSafeKey::new)
    }

    /// For each label, the parts before the key have fixed lengths, so two different inputs never give the same bytes.
    fn derive(&self, server: &ServerKey, caller: Actor, label: &[u8], salt: &[u8]) -> SecretDigest {
        server.digest(&[label, salt, caller.as_bytes(), self.0.as_bytes()].concat())
    }
}

impl std::fmt::Debug for IdempotencyKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("IdempotencyKey(…)")
    }
}

/// A digest of the request. It shows whether another request with the same key is a repetition.
pub fn fingerprint(server: &ServerKey, method: &str, target: &str, body: &[u8]) -> SecretDigest {
    let body = server.digest(body);
    let head = format!("idempotency request {method} {target} ");
    server.digest(&[head.as_bytes(), body.as_bytes()].concat())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use tessera_tenancy::{ApiKeyId, encode_hex};

    fn server() -> ServerKey {
        ServerKey::from_bytes([9; 32])
    }

    fn caller(byte: u8) -> Actor {
        Actor::Key(ApiKeyId::from_bytes([byte; 16]))
    }

    proptest! {
        #[test]
        fn a_response_opens_for_its_caller_and_key_only(response: Vec<u8>, salt: [u8; SALT_LEN]) {
            let key = IdempotencyKey::parse("a").unwrap();
            let other = IdempotencyKey::parse("b").unwrap();
            let sealed = key.seal(&server(), caller(1), salt, &response).unwrap();
            prop_assert_eq!(key.open(&server(), caller(1), &sealed), Some(response));
            prop_assert_eq!(other.open(&server(), caller(1), &sealed), None);
            prop_assert_eq!(key.open(&server(), caller(2), &sealed), None);
        }

        #[test]
        fn an_altered_answer_does_not_open(at in 0usize..26, bit in 0u32..8) {
            let key = IdempotencyKey::parse("a").unwrap();
            let mut sealed = key.seal(&server(), caller(1), [0; SALT_LEN], b"tsd_secret").unwrap();
            sealed.bytes[at] ^= 1 << bit;
            prop_assert_eq!(key.open(&server(), caller(1), &sealed), None);
        }
    }

    #[test]
    fn the_stored_form_is_golden() {
        let current = "a8575436c2b3447f99755eddd0bd0a3447c0b75bd4746bceda6293016fae37ee\
            98f0805c949d677175eecabd10911c38b88483d215e4ec";
        let (key, salt) = (IdempotencyKey::parse("a").unwrap(), [7; SALT_LEN]);
        let response = b"an answer that is longer than one block";
        let sealed = key.seal(&server(), caller(1), salt, response).unwrap();
        assert_eq!(encode_hex(&sealed.bytes), current);
        assert_eq!(key.open(&server(), caller(1), &sealed).unwrap(), response);
    }

    #[test]
    fn nothing_of_the_answer_shows() {
        let key = IdempotencyKey::parse("a").unwrap();
        let response = b"tsd_secret".repeat(20);
        let sealed = key
            .seal(&server(), caller(1), [7; SALT_LEN], &response)
            .unwrap();
        assert!(!sealed.bytes.windows(4).any(|part| part == b"tsd_"));
    }

    #[test]
    fn keys_are_visible_and_bounded() {
        for good in ["7c1e", "\"8e03978e-40d5\"", &"k".repeat(255)] {
            assert!(IdempotencyKey::parse(good).is_ok(), "{good}");
        }
        for bad in ["", "a b", "a\n", "ü", &"k".repeat(256)] {
            assert!(IdempotencyKey::parse(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn another_body_path_or_method_is_another_request() {
        let one = fingerprint(&server(), "POST", "/v1/tenants", b"{}");
        assert!(one.matches(&fingerprint(&server(), "POST", "/v1/tenants", b"{}")));
        for (method, target, body) in [
            ("PUT", "/v1/tenants", b"{}".as_slice()),
            ("POST", "/v1/tenants?wait=applied", b"{}"),
            ("POST", "/v1/tenants", b"{ }"),
        ] {
            assert!(!one.matches(&fingerprint(&server(), method, target, body)));
        }
    }
}
