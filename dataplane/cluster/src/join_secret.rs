//! A secret that lets nodes join, for as long as the members have it too. It can exist before the cluster does.
//!
//! A new node asks an address who is there, before any TLS: one byte and a nonce. The response is signed with the secret. A
//! member names the public key of its cluster, from which the node makes a [`JoinToken`] and joins as with any other. A node
//! without data says that it is empty. The secret itself is never sent.

use std::fmt;
use std::io;
use std::path::Path;
use std::time::Duration;

use hmac::digest::Key;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::join_token::{AUTHORITY_KEY_LEN, JoinToken, PROOF_LEN};
use crate::key::ClusterKey;

/// No TLS record and no stream begins with it.
pub(crate) const FIRST_BYTE: u8 = b'J';
const MEMBER: u8 = b'M';
const EMPTY: u8 = b'E';
const NONCE_LEN: usize = 32;
/// Anybody who reaches the port gets a signature, and could try short secrets against it.
const SECRET_BYTES_MIN: usize = 32;
const RESPONSE_TIME_MAX: Duration = Duration::from_secs(2);
/// These keep the uses of the secret apart.
const FOR_RESPONSES: &[u8] = b"tessera join secret 1 response";
const FOR_TOKENS: &[u8] = b"tessera join secret 1 token";

/// Whoever has it can join, and so read all data.
#[derive(Clone)]
pub struct JoinSecret(Key<Hmac<Sha256>>);

/// Who has the same secret at an address.
#[derive(Debug)]
pub enum Found {
    /// A member, which admits this token.
    Member(JoinToken),
    /// A node that advertises exactly this address, and has no data.
    Empty,
}

impl JoinSecret {
    /// Blocks. White space around the secret does not count.
    pub fn read(file: &Path) -> io::Result<Self> {
        Self::new(std::fs::read(file)?.trim_ascii())
    }

    fn new(secret: &[u8]) -> io::Result<Self> {
        if secret.len() < SECRET_BYTES_MIN {
            return Err(io::Error::other(format!(
                "a join secret needs at least {SECRET_BYTES_MIN} characters: `openssl rand -hex 32` makes one"
            )));
        }
        let mut key = Key::<Hmac<Sha256>>::default();
        key[..PROOF_LEN].copy_from_slice(&Sha256::digest(secret));
        Ok(Self(key))
    }

    /// Asks who is at this address (`HOST:PORT`).
    pub async fn ask(&self, address: &str) -> io::Result<Found> {
        let found = timeout(RESPONSE_TIME_MAX, self.exchange(address)).await;
        found.unwrap_or_else(|_elapsed| Err(io::ErrorKind::TimedOut.into()))
    }

    async fn exchange(&self, address: &str) -> io::Result<Found> {
        let nonce: [u8; NONCE_LEN] = rand::random();
        let mut stream = TcpStream::connect(address).await?;
        stream
            .write_all(&[&[FIRST_BYTE][..], &nonce].concat())
            .await?;
        let kind = stream.read_u8().await.ok();
        let mut authority_key = [0; AUTHORITY_KEY_LEN];
        let (kind, subject, found) = match kind {
            Some(MEMBER) => {
                stream.read_exact(&mut authority_key).await?;
                let proof = self.proof(&authority_key).finalize().into_bytes().into();
                let token = JoinToken::of_secret(proof, authority_key);
                (MEMBER, &authority_key[..], Found::Member(token))
            }
            Some(EMPTY) => (EMPTY, address.as_bytes(), Found::Empty),
            Some(_) | None => return Err(io::Error::other("it has no join secret")),
        };
        let mut signature = [0; PROOF_LEN];
        stream.read_exact(&mut signature).await?;
        let expected = self.mac(&[FOR_RESPONSES, &nonce, &[kind], subject]);
        match expected.verify_slice(&signature) {
            Ok(()) => Ok(found),
            Err(_) => Err(io::Error::other(
                "it has another join secret, or advertises another address",
            )),
        }
    }

    /// Tells a caller that the node which advertises `address` has no data. The caller of this limits the time.
    pub async fn answer_as_empty(&self, stream: TcpStream, address: &str) -> io::Result<()> {
        self.answer(stream, EMPTY, address.as_bytes(), &[]).await
    }

    pub(crate) async fn answer_as_member(
        &self,
        stream: TcpStream,
        key: &ClusterKey,
    ) -> io::Result<()> {
        let authority_key = key.anchor().subject_public_key_info.as_ref();
        self.answer(stream, MEMBER, authority_key, authority_key)
            .await
    }

    async fn answer(
        &self,
        mut stream: TcpStream,
        kind: u8,
        subject: &[u8],
        body: &[u8],
    ) -> io::Result<()> {
        if stream.read_u8().await? != FIRST_BYTE {
            return Err(io::ErrorKind::InvalidData.into());
        }
        let mut nonce = [0; NONCE_LEN];
        stream.read_exact(&mut nonce).await?;
        let signature = self.mac(&[FOR_RESPONSES, &nonce, &[kind], subject]);
        let signature = signature.finalize().into_bytes();
        stream
            .write_all(&[&[kind][..], body, &signature].concat())
            .await
    }

    /// Whether the token was made with this secret, for the cluster of this key.
    pub(crate) fn admits(&self, token: &JoinToken, key: &ClusterKey) -> bool {
        let expected = self.proof(key.anchor().subject_public_key_info.as_ref());
        expected.verify_slice(token.proof()).is_ok()
    }

    fn proof(&self, authority_key: &[u8]) -> Hmac<Sha256> {
        self.mac(&[FOR_TOKENS, authority_key])
    }

    fn mac(&self, parts: &[&[u8]]) -> Hmac<Sha256> {
        let mut mac = Hmac::new(&self.0);
        for part in parts {
            mac.update(part);
        }
        mac
    }
}

impl fmt::Debug for JoinSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JoinSecret")
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::TcpListener;

    use super::*;

    #[test]
    fn a_short_secret_is_refused() {
        let error = JoinSecret::new(&[b'a'; 31]).unwrap_err().to_string();
        assert!(error.contains("at least 32 characters"), "{error}");
    }

    #[tokio::test]
    async fn an_empty_node_counts_only_with_the_same_secret_and_at_its_own_address() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let [ours, other] = b"ab".map(|byte| JoinSecret::new(&[byte; 32]).unwrap());
        for (theirs, advertised, counts) in [
            (&ours, address.as_str(), true),
            (&other, address.as_str(), false),
            (&ours, "another:7882", false),
        ] {
            let answering = async {
                let (stream, _) = listener.accept().await.unwrap();
                theirs.answer_as_empty(stream, advertised).await.unwrap();
            };
            let (found, ()) = tokio::join!(ours.exchange(&address), answering);
            assert_eq!(matches!(found, Ok(Found::Empty)), counts, "{found:?}");
        }
    }
}
