//! Text files as people and Windows save them.

use std::borrow::Cow;

use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};

use super::found::{Location, Remark};

/// The text of a file: UTF-8, or UTF-16 with its byte order mark, with one kind of line end. What is neither becomes
/// U+FFFD, which the readers refuse in user names, passwords and topics.
pub(super) fn decode(bytes: &[u8]) -> Cow<'_, str> {
    decode_as(UTF_8, bytes)
}

/// The same for a file that a spreadsheet may have saved in Windows-1252. That is a guess, so it comes with a remark.
pub(super) fn decode_sheet(bytes: &[u8]) -> (Cow<'_, str>, Option<Remark>) {
    // A file that has some UTF-8 is damaged or was joined. The guess would spoil its good lines.
    let has_no_utf8 = bytes.utf8_chunks().all(|chunk| chunk.valid().is_ascii());
    if bytes.is_ascii() || Encoding::for_bom(bytes).is_some() || !has_no_utf8 {
        return (decode(bytes), None);
    }
    let text = "the file is not in UTF-8, and is read as Windows-1252. If it has another encoding, save it as UTF-8";
    (
        decode_as(WINDOWS_1252, bytes),
        Some(Remark::note(Location::WholeFile, text)),
    )
}

/// A byte order mark overrides `encoding`.
fn decode_as<'a>(encoding: &'static Encoding, bytes: &'a [u8]) -> Cow<'a, str> {
    let (text, _, _) = encoding.decode(bytes);
    if !text.contains('\r') {
        return text;
    }
    text.replace("\r\n", "\n").replace('\r', "\n").into()
}

/// The lines with their numbers from 1, without white space around them. Empty lines and comments are left out.
pub(super) fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let lines = text.lines().zip(1..);
    lines
        .map(|(line, number)| (number, line.trim()))
        .filter(|(_, line)| !line.is_empty() && !line.starts_with('#'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_every_editor_have_the_same_text() {
        let utf16 = |unit: fn(u16) -> [u8; 2]| -> Vec<u8> {
            "\u{feff}ä\r\nb".encode_utf16().flat_map(unit).collect()
        };
        let text = "ä\nb";
        for saved in [
            text.as_bytes(),
            "ä\r\nb".as_bytes(),
            "ä\rb".as_bytes(),
            "\u{feff}ä\nb".as_bytes(),
            &utf16(u16::to_le_bytes),
            &utf16(u16::to_be_bytes),
        ] {
            assert_eq!(decode(saved), text);
        }
        assert_eq!(decode(b"\xe4b"), "\u{fffd}b");
        assert_eq!(decode(b"\xff\xfea"), "\u{fffd}");
    }

    #[test]
    fn lines_have_their_numbers() {
        let found: Vec<_> = lines("a\n\n  b \n# c\nd").collect();
        assert_eq!(found, [(1, "a"), (3, "b"), (5, "d")]);
    }
}
