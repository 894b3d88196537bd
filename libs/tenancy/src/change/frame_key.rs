//! Signs and verifies what the control plane and the nodes send to each other.

use std::fmt;
use std::str::FromStr;

use hmac::{Hmac, KeyInit as _, Mac as _};
use serde::Serialize;
use sha2::Sha256;
use subtle::ConstantTimeEq as _;

use super::{Frame, PushEnvelope};
use crate::hex::{decode_hex, encode_hex};
use crate::key_file::{KeyFileError, KeyFingerprint, read_keys};

/// The key under which frames and node requests are signed: shared by control plane and nodes. What was signed under
/// another key of the same file is accepted too.
#[derive(Clone)]
pub struct FrameKey {
    current: [u8; 32],
    others: Vec<[u8; 32]>,
}

/// Why a line is not a frame of this stream.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FrameOpenError {
    /// Not `signature space JSON`, or over [`Frame::LINE_BYTES_MAX`].
    #[error("not a signed line of at most {} bytes", Frame::LINE_BYTES_MAX)]
    Form,
    /// Signed under another key, or changed on its way.
    #[error("the signature does not fit")]
    Signature,
    /// Well signed, but not a frame that this version knows.
    #[error("not a frame: {0}")]
    Json(String),
}

/// A signed line without its line feed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedFrame(String);

impl SignedFrame {
    /// The line to write; a line feed follows it.
    pub fn as_line(&self) -> &str {
        &self.0
    }
}

impl FrameKey {
    /// The header with the signature of a node's request, or of the response to it.
    pub const SIGNATURE_HEADER: &str = "x-tessera-signature";
    /// The header with the signature of a request's method and target. With it, the control plane can tell a node from a
    /// stranger before the body has arrived.
    pub const HEAD_SIGNATURE_HEADER: &str = "x-tessera-head-signature";

    /// The key that these bytes are.
    pub const fn from_bytes(bytes: [u8; 32]) -> Self {
        Self {
            current: bytes,
            others: Vec::new(),
        }
    }

    /// Signs any text: frames, and the requests of nodes.
    pub fn sign(&self, text: &[u8]) -> String {
        encode_hex(&mac(&self.current, text))
    }

    /// Whether `signature` (hexadecimal) is this key's for `text`; in constant time.
    pub fn verifies(&self, text: &[u8], signature: &str) -> bool {
        let Some(given) = decode_hex(signature) else {
            return false;
        };
        let mut keys = std::iter::once(&self.current).chain(&self.others);
        keys.any(|key| given.ct_eq(&mac(key, text)).into())
    }

    /// Signs the method of a request and its target, which is the path with its query.
    pub fn sign_head(&self, method: &str, target: &str) -> String {
        self.sign(&request_head(method, target))
    }

    /// Whether `signature` is what [`sign_head`](Self::sign_head) returns.
    pub fn verifies_head(&self, method: &str, target: &str, signature: &str) -> bool {
        self.verifies(&request_head(method, target), signature)
    }

    /// A secret for this context from each key, that of the signing key first. No signature shows any of them.
    pub fn derive(&self, context: &[u8]) -> impl Iterator<Item = [u8; 32]> {
        // No request and no JSON, which are all that is signed, begins like this.
        let text = [b"derived\0", context].concat();
        let keys = std::iter::once(&self.current).chain(&self.others);
        keys.map(move |key| mac(key, &text))
    }

    /// A name for each key, for operators.
    pub fn short_fingerprints(&self) -> Vec<KeyFingerprint> {
        let keys = std::iter::once(&self.current).chain(&self.others);
        keys.map(|key| KeyFingerprint::of(&mac(key, b"fingerprint of a push key")))
            .collect()
    }

    /// The signed line of an envelope.
    pub fn seal<Body: Serialize>(&self, envelope: &PushEnvelope<Body>) -> SignedFrame {
        // Serialising these types cannot fail: no map has keys that are not text.
        let json = serde_json::to_string(envelope).unwrap_or_default();
        SignedFrame([&self.sign(json.as_bytes()), " ", &json].concat())
    }

    /// Verifies a line and reads it. The signature is checked before anything is parsed.
    pub fn open(&self, line: &str) -> Result<PushEnvelope, FrameOpenError> {
        if line.len() >= Frame::LINE_BYTES_MAX {
            return Err(FrameOpenError::Form);
        }
        let (signature, json) = line.split_once(' ').ok_or(FrameOpenError::Form)?;
        if !self.verifies(json.as_bytes(), signature) {
            return Err(FrameOpenError::Signature);
        }
        serde_json::from_str(json).map_err(|error| FrameOpenError::Json(error.to_string()))
    }
}

fn request_head(method: &str, target: &str) -> Vec<u8> {
    format!("{method} {target}").into_bytes()
}

impl FromStr for FrameKey {
    type Err = KeyFileError;

    /// Reads the content of a key file: a key in each line. The first one signs.
    fn from_str(text: &str) -> Result<Self, KeyFileError> {
        let (current, others) = read_keys(text)?;
        Ok(Self { current, others })
    }
}

fn mac(key: &[u8; 32], text: &[u8]) -> [u8; 32] {
    // A key of any length is valid for HMAC, so construction cannot fail.
    let Ok(mut mac) = Hmac::<Sha256>::new_from_slice(key) else {
        return [0; 32];
    };
    mac.update(text);
    mac.finalize().into_bytes().into()
}

impl fmt::Debug for FrameKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("FrameKey(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::change::tests::envelope;

    #[test]
    fn a_sealed_frame_opens_under_its_key_only() {
        let key = FrameKey::from_bytes([1; 32]);
        let line = key.seal(&envelope());
        assert_eq!(key.open(line.as_line()).unwrap(), envelope());
        let other = FrameKey::from_bytes([2; 32]);
        assert_eq!(other.open(line.as_line()), Err(FrameOpenError::Signature));
    }

    #[test]
    fn a_key_can_be_replaced_while_both_sides_run() {
        let (old, new) = ("11".repeat(32), "22".repeat(32));
        let key = |text: &str| text.parse::<FrameKey>().unwrap();
        let steps = [
            &old,
            &format!("{old}\n{new}"),
            &format!("{new}\n{old}"),
            &new,
        ];
        for (one, next) in steps.iter().zip(&steps[1..]) {
            for (signs, opens) in [(one, next), (next, one)] {
                let line = key(signs).seal(&envelope());
                assert!(key(opens).open(line.as_line()).is_ok());
            }
        }
    }

    #[test]
    fn a_changed_line_is_refused() {
        let key = FrameKey::from_bytes([1; 32]);
        let line = key.seal(&envelope()).as_line().replace("acme", "acne");
        assert_eq!(key.open(&line), Err(FrameOpenError::Signature));
        assert_eq!(key.open("nonsense"), Err(FrameOpenError::Form));
    }
}
