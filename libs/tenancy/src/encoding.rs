//! Text with a byte-order mark, as editors, shells and web services on Windows write it.

use std::borrow::Cow;

/// Removes a byte-order mark, and converts the text to UTF-8 if the mark says UTF-16. All other bytes are returned
/// unchanged, also broken UTF-16, so the caller must still check that the result is UTF-8.
pub fn to_utf8(bytes: &[u8]) -> Cow<'_, [u8]> {
    let converted = match bytes {
        [0xef, 0xbb, 0xbf, rest @ ..] => return rest.into(),
        [0xff, 0xfe, rest @ ..] => from_utf16(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => from_utf16(rest, u16::from_be_bytes),
        _ => None,
    };
    converted.map_or(Cow::Borrowed(bytes), |text| text.into_bytes().into())
}

fn from_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Option<String> {
    let (pairs, []) = bytes.as_chunks() else {
        return None;
    };
    char::decode_utf16(pairs.iter().copied().map(unit))
        .map(Result::ok)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_byte_order_mark_names_the_encoding_and_is_removed() {
        for saved in [
            &b"\xc3\xa4"[..],
            b"\xef\xbb\xbf\xc3\xa4",
            b"\xff\xfe\xe4\0",
            b"\xfe\xff\0\xe4",
        ] {
            assert_eq!(to_utf8(saved), "ä".as_bytes());
        }
    }

    #[test]
    fn broken_text_is_not_repaired() {
        for broken in [&b"\xe4"[..], b"\xff\xfea", b"\xff\xfe\0\xd8"] {
            assert_eq!(to_utf8(broken), broken);
        }
    }
}
