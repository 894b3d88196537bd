//! Prints the results of commands: as a table for people, or as JSON for programs.
//!
//! Devices, servers and files choose much of what is printed. So all text for people passes through [`escape`]: it
//! can neither steer a terminal nor begin a line of its own.

use std::io::{self, Write as _};
use std::iter::repeat_n;

use serde::Serialize;
pub(crate) use tessera_tenancy::names::escape;
use tessera_tenancy::names::is_invisible;

/// Spaces between the columns of a table.
const COLUMN_GAP: usize = 2;

/// How results are printed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Format {
    /// Human-readable.
    #[default]
    Table,
    /// JSON, as the API returns it.
    Json,
}

/// A table with headings.
#[derive(Debug)]
pub(crate) struct Table {
    headings: &'static [&'static str],
    /// The columns from this one on are aligned to the right.
    first_number: usize,
    rows: Vec<Row>,
}

#[derive(Debug)]
struct Row {
    cells: Vec<String>,
    /// Lines below it, which belong to no column.
    details: Vec<String>,
}

impl Table {
    pub(crate) const fn new(headings: &'static [&'static str]) -> Self {
        Self {
            headings,
            first_number: headings.len(),
            rows: Vec::new(),
        }
    }

    /// Aligns this column and those after it to the right.
    pub(crate) const fn with_numbers_from(mut self, column: usize) -> Self {
        self.first_number = column;
        self
    }

    pub(crate) fn row<const N: usize>(&mut self, cells: [String; N]) {
        debug_assert_eq!(N, self.headings.len());
        self.rows.push(Row {
            cells: cells.map(|cell| escape(&cell)).into(),
            details: Vec::new(),
        });
    }

    /// Adds indented lines below the last row.
    pub(crate) fn details(&mut self, lines: &[String]) {
        if let Some(row) = self.rows.last_mut() {
            row.details.extend(lines.iter().map(|line| escape(line)));
        }
    }

    pub(crate) fn text(&self) -> String {
        let width = |at: usize| {
            let cells = self.rows.iter().map(|row| row.cells[at].chars().count());
            cells.chain([self.headings[at].len()]).max().unwrap_or(0)
        };
        let widths: Vec<usize> = (0..self.headings.len()).map(width).collect();
        let headings = Row {
            cells: self
                .headings
                .iter()
                .map(|heading| heading.to_uppercase())
                .collect(),
            details: Vec::new(),
        };
        let mut text = String::new();
        for row in std::iter::once(&headings).chain(&self.rows) {
            let start = text.len();
            for (at, (cell, width)) in row.cells.iter().zip(&widths).enumerate() {
                let padding = width - cell.chars().count();
                let before = if at < self.first_number { 0 } else { padding };
                text.extend(repeat_n(' ', before));
                text.push_str(cell);
                text.extend(repeat_n(' ', padding - before + COLUMN_GAP));
            }
            text.truncate(start + text[start..].trim_end().len());
            text.push('\n');
            text.extend(row.details.iter().map(|line| format!("    {line}\n")));
        }
        text
    }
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

/// Prints a line for people to standard error.
pub(crate) fn note(line: &str) {
    // If standard error is closed, the line is lost.
    writeln!(io::stderr(), "{}", escape(line)).unwrap_or_default();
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
