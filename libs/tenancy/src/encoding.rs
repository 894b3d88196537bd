//! Text with a byte-order mark, as editors, shells and web services on Windows write it.

use std::borrow::Cow;

/// Removes a byte-order mark, and converts the text to UTF-8 if the mark says UTF-16. Broken text is returned unchanged, so
/// the caller must still check that the result is UTF-8.
pub fn to_utf8(bytes: &[u8]) -> Cow<'_, [u8]> {
    match decode(bytes) {
        (Cow::Borrowed(text), false) => text.as_bytes().into(),
        (Cow::Owned(text), false) => text.into_bytes().into(),
        (_, true) => bytes.into(),
    }
}

/// The same for a reader that can use the good parts of a broken text. The others become U+FFFD.
pub fn to_text_lossy(bytes: &[u8]) -> Cow<'_, str> {
    decode(bytes).0
}

/// The text, and whether it is broken. It is UTF-8 unless its mark says otherwise: no encoding is guessed.
fn decode(bytes: &[u8]) -> (Cow<'_, str>, bool) {
    let (text, _, is_broken) = encoding_rs::UTF_8.decode(bytes);
    (text, is_broken)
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
            assert_eq!(to_text_lossy(saved), "ä");
        }
    }

    #[test]
    fn broken_text_is_not_repaired() {
        for broken in [&b"\xe4"[..], b"\xff\xfea", b"\xff\xfe\0\xd8"] {
            assert_eq!(to_utf8(broken), broken);
            assert_eq!(to_text_lossy(broken), "\u{fffd}");
        }
    }
}
