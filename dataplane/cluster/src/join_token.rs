//! A text that lets a node join a cluster, for a limited time.

use std::fmt;
use std::str::FromStr;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use hmac::digest::Key;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};
use tokio_rustls::rustls::pki_types::{Der, TrustAnchor};

use crate::key::{ClusterKey, KeyError};

/// How each token begins.
const PREFIX: &str = "tjn_";
/// The current form of a token.
const FORM: u8 = 1;
pub(crate) const PROOF_LEN: usize = 32;
/// A public key of the curve P-256.
pub(crate) const AUTHORITY_KEY_LEN: usize = 89;
/// Longer ones are refused unread.
const TOKEN_BYTES_MAX: usize = 1_024;
/// Keeps this use of the cluster's key apart from others.
const PURPOSE: &[u8] = b"tessera join token 1";

/// Lets a node join a cluster.
///
/// It has the public key of the cluster, so that the node knows whom it talks to; and a proof that
/// only members can make, so that they know that the node was invited.
#[derive(Clone, PartialEq, Eq)]
pub struct JoinToken {
    /// In seconds since 1970.
    ends_at: u64,
    proof: [u8; PROOF_LEN],
    authority_key: [u8; AUTHORITY_KEY_LEN],
}

/// The text is no token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("this is not a join token: one begins with {PREFIX}, and `tessera cluster token` makes it")]
pub struct NoJoinToken;

impl JoinToken {
    /// Makes a token that is valid from now on.
    pub fn new(key: &ClusterKey, valid_for: Duration) -> Result<Self, KeyError> {
        let ends_at = unix_seconds().saturating_add(valid_for.as_secs());
        let authority_key = key.anchor().subject_public_key_info.as_ref().try_into();
        Ok(Self {
            ends_at,
            proof: proof(key, ends_at).finalize().into_bytes().into(),
            authority_key: authority_key.map_err(|_length| KeyError::OtherKind)?,
        })
    }

    /// A token with the proof of a [`JoinSecret`](crate::JoinSecret). It ends when the members get another secret.
    pub(crate) const fn of_secret(
        proof: [u8; PROOF_LEN],
        authority_key: [u8; AUTHORITY_KEY_LEN],
    ) -> Self {
        Self {
            ends_at: 0,
            proof,
            authority_key,
        }
    }

    pub(crate) const fn proof(&self) -> &[u8] {
        &self.proof
    }

    /// Whether a member may let its owner in.
    pub(crate) fn admits(&self, key: &ClusterKey) -> bool {
        self.ends_at > unix_seconds() && proof(key, self.ends_at).verify_slice(&self.proof).is_ok()
    }

    /// The authority that has signed the certificates of all members.
    pub(crate) fn authority(&self) -> Result<TrustAnchor<'static>, KeyError> {
        // The authorities of all clusters differ only in their keys.
        let other = ClusterKey::generate()?;
        Ok(TrustAnchor {
            subject_public_key_info: Der::from(self.authority_key.to_vec()),
            ..other.anchor().clone()
        })
    }

    fn read(text: &str) -> Option<Self> {
        let encoded = text.trim().strip_prefix(PREFIX)?;
        if encoded.len() > TOKEN_BYTES_MAX {
            return None;
        }
        let bytes = URL_SAFE_NO_PAD.decode(encoded).ok()?;
        let rest = bytes.strip_prefix(&[FORM])?;
        let (ends_at, rest) = rest.split_first_chunk()?;
        let (proof, authority_key) = rest.split_first_chunk()?;
        Some(Self {
            ends_at: u64::from_le_bytes(*ends_at),
            proof: *proof,
            authority_key: authority_key.try_into().ok()?,
        })
    }
}

fn proof(key: &ClusterKey, ends_at: u64) -> Hmac<Sha256> {
    let mut secret = Key::<Hmac<Sha256>>::default();
    secret[..PROOF_LEN].copy_from_slice(&Sha256::digest(key.secret()));
    let mut mac = Hmac::new(&secret);
    mac.update(PURPOSE);
    mac.update(&ends_at.to_le_bytes());
    mac
}

fn unix_seconds() -> u64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    now.map_or(0, |now| now.as_secs())
}

impl FromStr for JoinToken {
    type Err = NoJoinToken;

    fn from_str(text: &str) -> Result<Self, NoJoinToken> {
        Self::read(text).ok_or(NoJoinToken)
    }
}

/// The text to give to a new node. Whoever has it can join.
impl fmt::Display for JoinToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ends_at = self.ends_at.to_le_bytes();
        let bytes = [&[FORM][..], &ends_at, &self.proof, &self.authority_key].concat();
        write!(f, "{PREFIX}{}", URL_SAFE_NO_PAD.encode(bytes))
    }
}

impl fmt::Debug for JoinToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JoinToken")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: Duration = Duration::from_hours(1);

    #[test]
    fn a_token_admits_to_its_cluster_until_it_ends() {
        let key = ClusterKey::generate().unwrap();
        let token = JoinToken::new(&key, HOUR).unwrap();
        let read: JoinToken = format!(" {token}\n").parse().unwrap();
        assert_eq!(read, token);
        assert!(read.admits(&ClusterKey::from_pem(&key.to_pem()).unwrap()));
        assert!(!read.admits(&ClusterKey::generate().unwrap()));
        let ended = JoinToken::new(&key, Duration::ZERO).unwrap();
        assert!(!ended.admits(&key));
        let longer = JoinToken {
            ends_at: ended.ends_at + 100,
            ..ended
        };
        assert!(!longer.admits(&key), "its end was changed");
        let authority = read.authority().unwrap();
        assert_eq!(&authority, key.anchor());
    }

    #[test]
    fn other_texts_are_refused() {
        let key = ClusterKey::generate().unwrap();
        let text = JoinToken::new(&key, HOUR).unwrap().to_string();
        assert!(text.len() < 200, "{text}");
        let long = format!("{PREFIX}{}", "A".repeat(TOKEN_BYTES_MAX + 1));
        for other in [
            "",
            "tjn_",
            &text[1..],
            &text[..text.len() - 1],
            "tjn_ü",
            &long,
        ] {
            assert_eq!(other.parse::<JoinToken>(), Err(NoJoinToken), "{other}");
        }
    }
}
