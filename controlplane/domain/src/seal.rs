//! Encrypts what only control planes may read, although it is kept elsewhere: in the database, or in a browser.
//!
//! The cipher is AES-256-GCM. Each text has a key of its own, derived from the server key and a salt. The salt is a digest
//! of the text, so sealing needs no random bytes, and two different texts never share a key.

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use tessera_tenancy::{SecretDigest, ServerKey};

const SALT_LEN: usize = 16;
/// A key encrypts one text only, so the nonce can be the same for all.
const NONCE: [u8; NONCE_LEN] = [0; NONCE_LEN];

/// What a text is sealed for. It opens for no other purpose.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// A mail that waits in the database.
    WaitingMail,
    /// The cookie of a sign-in that has begun at an identity provider.
    OidcSignIn,
    /// The cookie of such a sign-in that waits for the second factor.
    OidcChallenge,
    /// The key of a second factor in the database.
    SecondFactor,
    /// The secrets of an integration in the database.
    IntegrationSecrets,
    /// The secrets of a token issuer or a webhook, in the database or in a backup.
    ObjectSecrets,
    /// The client secret of an identity provider in the database.
    ClientSecret,
}

impl Purpose {
    /// Returns the salt, the ciphertext and the tag. `None` if the cryptographic library fails.
    pub fn seal(self, server: &ServerKey, text: &[u8]) -> Option<Vec<u8>> {
        let digest = server.digest(&self.labelled("seal salt", text));
        let salt = digest.as_bytes().get(..SALT_LEN)?;
        let key = cipher(&server.digest(&self.labelled("seal key", salt)))?;
        let mut bytes = text.to_vec();
        key.seal_in_place_append_tag(
            Nonce::assume_unique_for_key(NONCE),
            Aad::empty(),
            &mut bytes,
        )
        .ok()?;
        Some([salt, &bytes].concat())
    }

    /// Opens what was sealed under the current server key or a former one. `None` if it was not, or was altered.
    pub fn open(self, server: &ServerKey, sealed: &[u8]) -> Option<Vec<u8>> {
        let (salt, ciphertext) = sealed.split_at_checked(SALT_LEN)?;
        let input = self.labelled("seal key", salt);
        server.digests(&input).find_map(|key| {
            let mut bytes = ciphertext.to_vec();
            let text = cipher(&key)?.open_in_place(
                Nonce::assume_unique_for_key(NONCE),
                Aad::empty(),
                &mut bytes,
            );
            text.ok().map(|text| text.to_vec())
        })
    }

    fn labelled(self, label: &str, bytes: &[u8]) -> Vec<u8> {
        let purpose = match self {
            Self::WaitingMail => "waiting mail",
            Self::OidcSignIn => "OIDC sign-in",
            Self::OidcChallenge => "OIDC challenge",
            Self::SecondFactor => "second factor",
            Self::IntegrationSecrets => "integration secrets",
            Self::ObjectSecrets => "object secrets",
            Self::ClientSecret => "client secret",
        };
        [format!("{label} {purpose}\0").as_bytes(), bytes].concat()
    }
}

fn cipher(key: &SecretDigest) -> Option<LessSafeKey> {
    UnboundKey::new(&AES_256_GCM, key.as_bytes())
        .ok()
        .map(LessSafeKey::new)
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::encode_hex;

    use super::*;

    fn server() -> ServerKey {
        ServerKey::from_bytes([9; 32])
    }

    #[test]
    fn sealed_bytes_never_change() {
        for (purpose, golden) in [
            (
                Purpose::WaitingMail,
                "abd883656c161d986d14b7022106126d96d7ad4eda7418aea862e0e61f1ecf3202b179420b",
            ),
            (
                Purpose::OidcSignIn,
                "3dddf9d8b92f1f22189d075d605883272ef61adc809753a16016366775c05b8ce405628173",
            ),
        ] {
            assert_eq!(
                encode_hex(&purpose.seal(&server(), b"hello").unwrap()),
                golden
            );
        }
    }

    #[test]
    fn a_text_opens_only_unaltered_for_its_purpose_and_with_its_key() {
        let mail = Purpose::WaitingMail;
        let sealed = mail.seal(&server(), b"hello").unwrap();
        let rotated = format!("{}\n{}", "01".repeat(32), "09".repeat(32));
        for key in [server(), rotated.parse().unwrap()] {
            assert_eq!(mail.open(&key, &sealed).unwrap(), b"hello");
        }
        assert_eq!(mail.open(&ServerKey::from_bytes([1; 32]), &sealed), None);
        assert_eq!(Purpose::OidcSignIn.open(&server(), &sealed), None);
        for at in 0..sealed.len() {
            let mut altered = sealed.clone();
            altered[at] ^= 1;
            assert_eq!(mail.open(&server(), &altered), None);
            assert_eq!(mail.open(&server(), &sealed[..at]), None);
        }
    }
}
