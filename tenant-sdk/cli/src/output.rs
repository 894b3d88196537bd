//! Prints the results of commands: as a table for people, or as JSON for programs.
//!
//! Devices, servers and files choose much of what is printed. So all text for people passes through [`escape`]: it
//! can neither steer a terminal nor begin a line of its own.

use std::io::{self, Write as _};

use serde::Serialize;
pub(crate) use tessera_tenancy::names::escape;

/// How results are printed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Format {
    /// For people.
    #[default]
    Table,
    /// For programs: JSON as the API returns it.
    Json,
}

/// A table with headings.
#[derive(Debug)]
pub(crate) struct Table {
    headings: &'static [&'static str],
    rows: Vec<Vec<String>>,
}

impl Table {
    pub(crate) const fn new(headings: &'static [&'static str]) -> Self {
        Self {
            headings,
            rows: Vec::new(),
        }
    }

    pub(crate) fn row<const N: usize>(&mut self, cells: [String; N]) {
        debug_assert_eq!(N, self.headings.len());
        self.rows.push(cells.map(|cell| escape(&cell)).into());
    }

    fn text(&self) -> String {
        let width = |at: usize| {
            let cells = self.rows.iter().map(|row| row[at].chars().count());
            cells.chain([self.headings[at].len()]).max().unwrap_or(0)
        };
        let widths: Vec<usize> = (0..self.headings.len()).map(width).collect();
        let headings = self
            .headings
            .iter()
            .map(|heading| heading.to_uppercase())
            .collect();
        let mut text = String::new();
        for row in std::iter::once(&headings).chain(&self.rows) {
            let cells = row
                .iter()
                .zip(&widths)
                .map(|(cell, width)| cell.clone() + &" ".repeat(width - cell.chars().count()));
            text.push_str(cells.collect::<Vec<_>>().join("  ").trim_end());
            text.push('\n');
        }
        text
    }
}

/// Prints a result in the format that was asked for.
pub(crate) fn print(
    format: Format,
    result: &impl Serialize,
    table: impl FnOnce() -> Table,
) -> anyhow::Result<()> {
    let text = match format {
        Format::Table => table().text(),
        Format::Json => serde_json::to_string_pretty(result)? + "\n",
    };
    Ok(io::stdout().lock().write_all(text.as_bytes())?)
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
        let expected = "ID                    N\n\\u{1b}[2J\\nb\\u{202e}  1\n";
        assert_eq!(table.text(), expected);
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
