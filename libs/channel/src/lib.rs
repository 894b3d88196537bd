//! Encrypts a node's HTTP request and the control plane's response with `push.key`.
//!
//! The node draws a salt for each request. From `push.key`, the salt, the method and the target, both sides derive a key for each
//! direction, and a proof. Salt and proof are the value of [`HEADER`], so the control plane can tell a node from a stranger before the
//! body has arrived. Nothing is negotiated, and the request has no signature that would pass without encryption.
//!
//! A body is a sequence of records, so that a stream can be read as it arrives. The cipher is AES-256-GCM.
//!
//! ```text
//! length u32 | nonce | ciphertext | tag        the record's number is the associated data
//! ```
//!
//! [`note`] uses the same records for a text that a worker leaves for the control plane.

#![warn(missing_docs)]

pub mod note;

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::constant_time::verify_slices_are_equal;
use tessera_tenancy::{FrameKey, decode_hex, encode_hex};

/// The header of an encrypted request.
pub const HEADER: &str = "x-tessera-channel";

const SALT_LEN: usize = 16;
const LENGTH_LEN: usize = 4;
const TAG_LEN: usize = 16;
/// Bytes of text in one record. No more is held before it is authenticated.
const TEXT_LEN_MAX: usize = 64 * 1_024;
/// What a record has behind its length, besides its text.
const OVERHEAD: usize = NONCE_LEN + TAG_LEN;

/// Why a body cannot be encrypted or decrypted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ChannelError {
    /// The system or the cryptographic library has failed.
    #[error("the body cannot be encrypted")]
    Encrypt,
    /// It was not made for this request with this key.
    #[error("the body is not encrypted with push.key, or was changed on its way")]
    Decrypt,
}

/// One side of one request and its response.
#[derive(Debug)]
pub struct Channel {
    /// For the body that this side sends.
    pub encryptor: Encryptor,
    /// For the body that it receives.
    pub decryptor: Decryptor,
}

/// Encrypts one body, part by part.
#[derive(Debug)]
pub struct Encryptor {
    key: LessSafeKey,
    records: u64,
}

/// Decrypts one body as it arrives.
#[derive(Debug)]
pub struct Decryptor {
    key: LessSafeKey,
    records: u64,
    /// The beginning of the next record.
    pending: Vec<u8>,
}

/// What follows from one key of `push.key` for one request.
struct Secrets {
    proof: [u8; 32],
    request: [u8; 32],
    response: [u8; 32],
}

impl Channel {
    /// The node's side of a new request, and the value of its [`HEADER`]. `target` is the path with its query.
    pub fn open(
        key: &FrameKey,
        method: &str,
        target: &str,
    ) -> Result<(Self, String), ChannelError> {
        let salt: [u8; SALT_LEN] = random()?;
        let secrets = derive(key, &salt, method, target).next();
        let secrets = secrets.ok_or(ChannelError::Encrypt)?;
        let channel = Self::new(&secrets.request, &secrets.response);
        let header = encode_hex(&[&salt[..], &secrets.proof].concat());
        Ok((channel.ok_or(ChannelError::Encrypt)?, header))
    }

    /// The control plane's side. `None`: the header was not made for this request with any of its keys.
    pub fn accept(key: &FrameKey, method: &str, target: &str, header: &str) -> Option<Self> {
        let header = decode_hex(header)?;
        let (salt, proof) = header.split_first_chunk()?;
        let is_proven = |secrets: &Secrets| verify_slices_are_equal(&secrets.proof, proof).is_ok();
        let secrets = derive(key, salt, method, target).find(is_proven)?;
        Self::new(&secrets.response, &secrets.request)
    }

    fn new(sending: &[u8; 32], receiving: &[u8; 32]) -> Option<Self> {
        let cipher = |key| UnboundKey::new(&AES_256_GCM, key).map(LessSafeKey::new);
        Some(Self {
            encryptor: Encryptor {
                key: cipher(sending).ok()?,
                records: 0,
            },
            decryptor: Decryptor {
                key: cipher(receiving).ok()?,
                records: 0,
                pending: Vec::new(),
            },
        })
    }
}

impl Encryptor {
    /// The records of the next part of the body.
    pub fn encrypt(&mut self, text: &[u8]) -> Result<Vec<u8>, ChannelError> {
        let mut records = Vec::with_capacity(encrypted_len(text.len()));
        for text in text.chunks(TEXT_LEN_MAX) {
            // Not the record's number: a request that somebody repeats gets another response under the same key.
            let nonce: [u8; NONCE_LEN] = random()?;
            let length = u32::try_from(OVERHEAD + text.len()).unwrap_or(u32::MAX);
            records.extend(length.to_be_bytes());
            records.extend(nonce);
            let start = records.len();
            records.extend_from_slice(text);
            let tag = self.key.seal_in_place_separate_tag(
                Nonce::assume_unique_for_key(nonce),
                Aad::from(self.records.to_be_bytes()),
                &mut records[start..],
            );
            records.extend(tag.map_err(|_unspecified| ChannelError::Encrypt)?.as_ref());
            self.records += 1;
        }
        Ok(records)
    }
}

impl Decryptor {
    /// The text of the records that these bytes complete.
    pub fn decrypt(&mut self, bytes: &[u8]) -> Result<Vec<u8>, ChannelError> {
        self.pending.extend_from_slice(bytes);
        let (mut text, mut used) = (Vec::new(), 0);
        while let Some((length, rest)) = self.pending[used..].split_first_chunk_mut::<LENGTH_LEN>()
        {
            let length = usize::try_from(u32::from_be_bytes(*length)).unwrap_or(usize::MAX);
            if length > OVERHEAD + TEXT_LEN_MAX {
                return Err(ChannelError::Decrypt);
            }
            let Some(record) = rest.get_mut(..length) else {
                break;
            };
            let (nonce, sealed) = record
                .split_first_chunk_mut()
                .ok_or(ChannelError::Decrypt)?;
            let nonce = Nonce::assume_unique_for_key(*nonce);
            let opened =
                (self.key).open_in_place(nonce, Aad::from(self.records.to_be_bytes()), sealed);
            text.extend_from_slice(opened.map_err(|_unspecified| ChannelError::Decrypt)?);
            self.records += 1;
            used += LENGTH_LEN + length;
        }
        self.pending.drain(..used);
        Ok(text)
    }
}

/// The bytes that a text of this length has when it is encrypted in one part.
pub const fn encrypted_len(text_len: usize) -> usize {
    text_len + text_len.div_ceil(TEXT_LEN_MAX) * (LENGTH_LEN + OVERHEAD)
}

/// The secrets under each key, that of the signing key first.
fn derive(
    key: &FrameKey,
    salt: &[u8; SALT_LEN],
    method: &str,
    target: &str,
) -> impl Iterator<Item = Secrets> {
    let salt = encode_hex(salt);
    let [proofs, requests, responses] = ["proof", "request", "response"].map(|purpose| {
        let context = format!("channel {purpose} {salt} {method} {target}");
        Vec::from_iter(key.derive(context.as_bytes()))
    });
    let all = proofs.into_iter().zip(requests).zip(responses);
    all.map(|((proof, request), response)| Secrets {
        proof,
        request,
        response,
    })
}

fn random<const LEN: usize>() -> Result<[u8; LEN], ChannelError> {
    let mut bytes = [0; LEN];
    getrandom::fill(&mut bytes).map_err(|_none| ChannelError::Encrypt)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests;
