//! Lower-case hexadecimal, for digests and keys in files and headers.

/// The bytes as two lower-case digits each.
pub fn encode_hex(bytes: &[u8]) -> String {
    hex::encode(bytes)
}

/// The bytes that `text` stands for; `None` if it is not an even number of hexadecimal digits.
pub fn decode_hex(text: &str) -> Option<Vec<u8>> {
    hex::decode(text).ok()
}
