//! Makes the words of a customer's server fit for a status or a dead letter.

use std::collections::HashSet;

const BYTES_MAX: usize = 600;
/// Any part of a secret of this length is hidden, so that a secret which was escaped or cut off is hidden too.
const SECRET_PART_BYTES: usize = 8;

/// The beginning of a text in one line, without the secrets, which a server may repeat.
pub(crate) fn quote<'a>(text: &str, secrets: impl IntoIterator<Item = &'a str>) -> String {
    let searched = &text.as_bytes()[..text.len().min(BYTES_MAX + SECRET_PART_BYTES)];
    let mut is_secret = vec![false; searched.len()];
    for secret in secrets.into_iter().filter(|secret| !secret.is_empty()) {
        let len = secret.len().min(SECRET_PART_BYTES);
        let parts: HashSet<&[u8]> = secret.as_bytes().windows(len).collect();
        for (at, part) in searched.windows(len).enumerate() {
            if parts.contains(part) {
                is_secret[at..at + len].fill(true);
            }
        }
    }
    let (mut line, mut was_secret) = (String::new(), false);
    for (at, character) in text[..text.floor_char_boundary(BYTES_MAX)].char_indices() {
        match (is_secret[at], was_secret) {
            (true, true) => {}
            (true, false) => line.push_str("***"),
            (false, _) if character.is_control() => line.push(' '),
            (false, _) => line.push(character),
        }
        was_secret = is_secret[at];
    }
    line.trim().to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_hidden_also_if_it_is_escaped_or_cut_off() {
        let secrets = ["Bearer 0123456789/abcdefghij", "pin"];
        for (text, shown) in [
            ("bad: Bearer 0123456789/abcdefghij\n", "bad: ***"),
            (
                r#"{"token":"0123456789\/abcdefghij"}"#,
                r#"{"token":"***\***"}"#,
            ),
            ("01234567… and pin\0ü", "***… and *** ü"),
        ] {
            assert_eq!(quote(text, secrets), shown);
        }
        let filler = "ü".repeat(BYTES_MAX / 2 - 1);
        let at_the_end = format!("{filler}0123456789");
        assert_eq!(quote(&at_the_end, secrets), format!("{filler}***"));
    }
}
