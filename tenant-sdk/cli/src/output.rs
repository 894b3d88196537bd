//! Prints the results of commands: as a table for people, or as JSON for programs.
//!
//! Devices, servers and files choose much of what is printed. So all text for people passes through [`escape`]: it
//! can neither steer a terminal nor begin a line of its own.

mod table;

use std::io::{self, Write as _};

use serde::Serialize;
pub(crate) use tessera_tenancy::names::escape;
use tessera_tenancy::names::is_invisible;

pub(crate) use self::table::Table;
use crate::terminal::{error_columns, fit, output_columns};

/// How results are printed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Format {
    /// Human-readable.
    #[default]
    Table,
    /// JSON, as the API returns it.
    Json,
}

/// The case of an enum, as the API spells it.
pub(crate) fn word(case: impl Serialize) -> String {
    let json = serde_json::to_value(case).unwrap_or_default();
    json.as_str().unwrap_or_default().to_owned()
}

/// A cell that answers the question in its heading.
pub(crate) fn yes_or_no(holds: bool) -> String {
    if holds { "yes" } else { "no" }.to_owned()
}

/// Prints a result in the format that was asked for.
pub(crate) fn print(
    format: Format,
    result: &impl Serialize,
    table: impl FnOnce() -> Table,
) -> anyhow::Result<()> {
    let text = match format {
        Format::Table => table().text(),
        Format::Json => json_text(result)? + "\n",
    };
    Ok(io::stdout().lock().write_all(text.as_bytes())?)
}

/// Indented JSON in which all invisible characters are escapes. JSON itself asks that only of those below U+0020.
pub(crate) fn json_text(value: &impl Serialize) -> serde_json::Result<String> {
    Ok(escape_json(&serde_json::to_string_pretty(value)?))
}

/// The same on one line.
pub(crate) fn json_line(value: &impl Serialize) -> serde_json::Result<String> {
    Ok(escape_json(&serde_json::to_string(value)?))
}

fn escape_json(json: &str) -> String {
    let mut text = String::with_capacity(json.len());
    for character in json.chars() {
        if character != '\n' && is_invisible(character) {
            for unit in character.encode_utf16(&mut [0; 2]) {
                text += &format!("\\u{unit:04x}");
            }
        } else {
            text.push(character);
        }
    }
    text
}

/// Prints a result that has only one format, and lines of its own.
pub(crate) fn print_text(text: &str) -> anyhow::Result<()> {
    Ok(io::stdout()
        .lock()
        .write_all(escape_lines(text).as_bytes())?)
}

/// Prints sentences, which a terminal gets wrapped.
pub(crate) fn print_prose(text: &str) -> anyhow::Result<()> {
    print_text(&fit(text, output_columns().unwrap_or(usize::MAX)))
}

/// Whether a person reads the result. A pipe gets exact numbers, and columns that never change.
pub(crate) fn for_terminal() -> bool {
    output_columns().is_some()
}

/// Prints a line for people to standard error.
pub(crate) fn note(line: &str) {
    let line = fit(&escape(line), error_columns().unwrap_or(usize::MAX));
    // If standard error is closed, the line is lost.
    writeln!(io::stderr(), "{line}").unwrap_or_default();
}

/// [`escape`] for a text whose line breaks are its own.
pub(crate) fn escape_lines(text: &str) -> String {
    text.split('\n').map(escape).collect::<Vec<_>>().join("\n")
}

/// [`escape`] for bytes. Those that are not UTF-8 are spelled out too: `\xff`.
pub(crate) fn escape_bytes(bytes: &[u8]) -> String {
    let chunks = bytes.utf8_chunks();
    chunks
        .map(|chunk| {
            format!(
                "{}{}",
                escape(chunk.valid()),
                chunk.invalid().escape_ascii()
            )
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_as_wide_as_their_widest_cell() {
        let mut table = Table::new(&["slug", "plan"]);
        table.row(["demo".into(), "dev".into()]);
        table.row(["ümläut-long".into(), "free".into()]);
        let expected = "SLUG         PLAN\ndemo         dev\nümläut-long  free\n";
        assert_eq!(table.text(), expected);
    }

    #[test]
    fn a_cell_can_neither_steer_the_terminal_nor_forge_a_row() {
        let mut table = Table::new(&["id", "n"]);
        table.row(["\x1b[2J\nb\u{202e}".into(), "1".into()]);
        table.details(&["c\nd".into()]);
        let expected = "ID                    N\n\\u{1b}[2J\\nb\\u{202e}  1\n    c\\nd\n";
        assert_eq!(table.text(), expected);
    }

    #[test]
    fn json_cannot_steer_the_terminal_and_keeps_its_value() {
        let value = "ä\x1b\u{9b}\u{202e}\u{e0041}\n";
        let text = json_text(&value).unwrap();
        assert_eq!(text, r#""ä\u001b\u009b\u202e\udb40\udc41\n""#);
        assert_eq!(serde_json::from_str::<String>(&text).unwrap(), value);
    }

    #[test]
    fn only_what_cannot_be_seen_is_escaped() {
        let visible = r#"Küche 水 {"a": "b\n"}"#;
        assert_eq!(escape(visible), visible);
        assert_eq!(
            escape("\r\t\x7f\u{9b}\u{2028}"),
            r"\r\t\u{7f}\u{9b}\u{2028}"
        );
        assert_eq!(escape_lines("a\r\nb\n"), "a\\r\nb\n");
        assert_eq!(escape_bytes(b"\xc3\xa4\x9b\x07"), r"ä\x9b\u{7}");
    }
}
