//! Files with the keys of an installation: 64 hexadecimal digits in each line.
//!
//! The first key is used for all that is new. The others are still accepted, so that a key can be replaced while
//! everything runs: add the new one as the second line everywhere, then make it the first line, and at last remove the
//! old one.

use std::fmt;

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::hex::{decode_hex, encode_hex};

/// Keys of one file.
pub(crate) const KEYS_MAX: usize = 4;

/// Why a text is not the content of a key file. The text is never repeated.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyFileError {
    /// None or too many.
    #[error("1 to {KEYS_MAX} keys are expected, one in each line, not {0}")]
    Count(usize),
    /// A line is no key. Lines count from 1.
    #[error("line {0} does not hold 64 hexadecimal digits")]
    Line(usize),
}

/// Names a key for operators, in 16 hexadecimal digits.
///
/// It is the beginning of the SHA-256 of an HMAC under the key. So it shows no bit of the key, and is no valid signature.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct KeyFingerprint(String);

impl KeyFingerprint {
    /// `mac` is the HMAC of a fixed text under the key.
    pub(crate) fn of(mac: &[u8; 32]) -> Self {
        Self(encode_hex(&Sha256::digest(mac)[..8]))
    }
}

impl fmt::Display for KeyFingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for KeyFingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The keys of a file: the first one, and the others.
pub(crate) fn read_keys(text: &str) -> Result<([u8; 32], Vec<[u8; 32]>), KeyFileError> {
    let mut keys = Vec::new();
    for (at, line) in text.trim_end().lines().enumerate().take(KEYS_MAX + 1) {
        let key = decode_hex(line.trim()).and_then(|bytes| bytes.try_into().ok());
        keys.push(key.ok_or(KeyFileError::Line(at + 1))?);
    }
    let count = keys.len();
    let mut keys = keys.into_iter();
    match keys.next() {
        Some(first) if count <= KEYS_MAX => Ok((first, keys.collect())),
        Some(_) | None => Err(KeyFileError::Count(count)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_has_a_key_in_each_line() {
        let (one, other) = ("ab".repeat(32), "01".repeat(32));
        assert_eq!(read_keys(&one), Ok(([0xab; 32], vec![])));
        let both = format!("{one}\r\n{other}\n\n");
        assert_eq!(read_keys(&both), Ok(([0xab; 32], vec![[1; 32]])));
        assert_eq!(read_keys(""), Err(KeyFileError::Count(0)));
        assert_eq!(read_keys(&format!("{one}\nab")), Err(KeyFileError::Line(2)));
        let many = format!("{one}\n").repeat(KEYS_MAX + 1);
        assert_eq!(read_keys(&many), Err(KeyFileError::Count(KEYS_MAX + 1)));
    }
}
