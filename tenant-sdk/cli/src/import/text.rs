//! Text files as people and Windows save them.

use std::borrow::Cow;

use tessera_tenancy::encoding::to_text_lossy;

/// The text of a file: UTF-8, or UTF-16 with its byte order mark, with one kind of line end. What is neither becomes
/// U+FFFD, which the readers refuse in user names, passwords and topics.
pub(super) fn decode(bytes: &[u8]) -> Cow<'_, str> {
    let text = to_text_lossy(bytes);
    if !text.contains('\r') {
        return text;
    }
    text.replace("\r\n", "\n").replace('\r', "\n").into()
}

/// The lines with their numbers from 1, without white space around them. Empty lines and comments are left out.
pub(super) fn lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let lines = text.lines().zip(1..);
    lines
        .map(|(line, number)| (number, line.trim_ascii()))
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
