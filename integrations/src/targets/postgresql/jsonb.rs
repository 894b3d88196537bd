//! Which payloads the type `jsonb` can hold. It refuses some valid JSON, and that would fail the whole batch.

use serde::de::IgnoredAny;

/// PostgreSQL parses recursively. This fits its default stack several times.
const DEPTH_MAX: usize = 1_000;

/// The range of the type `numeric`.
const WHOLE_DIGITS_MAX: usize = 131_072;
const FRACTION_DIGITS_MAX: usize = 16_383;

/// Which JSON a database can store, by its encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Storable {
    All,
    /// `SQL_ASCII` keeps any bytes, but cannot convert an escape such as `\u00b0`.
    WithoutEscapes,
    Nothing,
}

pub(super) fn is_storable(payload: &[u8], storable: Storable) -> bool {
    storable != Storable::Nothing
        && str::from_utf8(payload)
            .is_ok_and(|text| serde_json::from_str::<IgnoredAny>(text).is_ok())
        && check_limits(payload, storable).is_some()
}

/// Walks through valid JSON. Here and below, `None` means that PostgreSQL would refuse it.
fn check_limits(mut json: &[u8], storable: Storable) -> Option<()> {
    let mut depth: usize = 0;
    while let Some((first, rest)) = json.split_first() {
        match first {
            b'[' | b'{' if depth == DEPTH_MAX => return None,
            b'[' | b'{' => depth += 1,
            b']' | b'}' => depth = depth.checked_sub(1)?,
            _ => {}
        }
        json = match first {
            b'"' => skip_string(rest, storable)?,
            b'0'..=b'9' => skip_number(json)?,
            _ => rest,
        };
    }
    Some(())
}

fn skip_string(mut json: &[u8], storable: Storable) -> Option<&[u8]> {
    loop {
        json = match json {
            [] => return None,
            [b'"', rest @ ..] => return Some(rest),
            [b'\\', b'u', ..] => skip_escaped_character(json, storable)?,
            [b'\\', _, rest @ ..] | [_, rest @ ..] => rest,
        };
    }
}

/// A text can hold neither U+0000 nor half of a surrogate pair.
fn skip_escaped_character(json: &[u8], storable: Storable) -> Option<&[u8]> {
    match split_code_unit(json)? {
        (0 | 0xDC00..=0xDFFF, _) => None,
        (0x80.., _) if storable == Storable::WithoutEscapes => None,
        (0xD800..=0xDBFF, rest) => match split_code_unit(rest)? {
            (0xDC00..=0xDFFF, rest) => Some(rest),
            _ => None,
        },
        (_, rest) => Some(rest),
    }
}

fn split_code_unit(json: &[u8]) -> Option<(u16, &[u8])> {
    let (digits, rest) = json.strip_prefix(b"\\u")?.split_at_checked(4)?;
    Some((
        u16::from_str_radix(str::from_utf8(digits).ok()?, 16).ok()?,
        rest,
    ))
}

fn skip_number(json: &[u8]) -> Option<&[u8]> {
    let is_of_number =
        |byte: &&u8| matches!(**byte, b'0'..=b'9' | b'.' | b'e' | b'E' | b'+' | b'-');
    let (number, rest) = json.split_at(json.iter().take_while(is_of_number).count());
    let number = str::from_utf8(number).ok()?;
    let (digits, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let exponent: isize = exponent.parse().ok()?;
    let fits = whole.len().saturating_add_signed(exponent) <= WHOLE_DIGITS_MAX
        && fraction.len().saturating_sub_signed(exponent) <= FRACTION_DIGITS_MAX;
    fits.then_some(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nested(depth: usize) -> String {
        "[".repeat(depth) + &"]".repeat(depth)
    }

    #[test]
    fn json_within_the_limits_is_stored() {
        for text in [
            r#" {"a": [1, -2.5E+3, true, null]} "#,
            "21.5",
            r#""\\u0000 \" 1e999999 ] \ud83d\ude00 ä""#,
            "1e131071",
            "1e-16383",
            &nested(DEPTH_MAX),
        ] {
            assert!(is_storable(text.as_bytes(), Storable::All), "{text}");
        }
    }

    #[test]
    fn what_postgresql_would_refuse_is_not() {
        for text in [
            "",
            "on",
            "NaN",
            "01",
            "1 2",
            "[1,]",
            "\"\0\"",
            "\u{feff}1",
            r#"{"\u0000": 1}"#,
            r#""\ud83d""#,
            r#""\ude00""#,
            r#""\ud83d\u0041""#,
            "1e131072",
            "1.0e-16383",
            "0e99999999999999999999",
            &nested(DEPTH_MAX + 1),
            &nested(100_000),
        ] {
            assert!(!is_storable(text.as_bytes(), Storable::All), "{text}");
        }
        assert!(!is_storable(b"\"\xff\"", Storable::All));
    }

    #[test]
    fn sql_ascii_takes_a_degree_sign_unless_it_is_escaped() {
        for (text, is_stored) in [(r#""°C \u0041""#, true), (r#""\u00b0C""#, false)] {
            assert_eq!(
                is_storable(text.as_bytes(), Storable::WithoutEscapes),
                is_stored
            );
        }
    }
}
