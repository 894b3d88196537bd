//! The width of the terminal, and text that fits it.

use std::io::{self, IsTerminal};

use textwrap::core::Fragment;
use textwrap::wrap_algorithms::wrap_first_fit;
use unicode_width::UnicodeWidthStr as _;

/// The width of help, and of a terminal that does not tell its own.
pub(crate) const COLUMNS_DEFAULT: usize = 80;

/// No layout helps in a narrower terminal.
const COLUMNS_MIN: usize = 40;

/// A list without spaces may be broken after these.
const LIST_SEPARATORS: [char; 2] = [',', '|'];

/// The width of standard output. `None`: it is a pipe or a file, whose text scripts rely on.
pub(crate) fn output_columns() -> Option<usize> {
    columns_of(&io::stdout())
}

/// The same for standard error.
pub(crate) fn error_columns() -> Option<usize> {
    columns_of(&io::stderr())
}

fn columns_of(stream: &impl IsTerminal) -> Option<usize> {
    // Unit tests give the same results in a terminal as in CI.
    (!cfg!(test) && stream.is_terminal()).then(|| {
        let size = terminal_size::terminal_size();
        size.map_or(COLUMNS_DEFAULT, |(width, _)| {
            usize::from(width.0).max(COLUMNS_MIN)
        })
    })
}

/// The columns that a text takes.
pub(crate) fn width(text: &str) -> usize {
    text.width()
}

/// The fewest columns into which [`wrap`] gets a text.
pub(crate) fn width_min(text: &str) -> usize {
    let words = text
        .split(' ')
        .flat_map(|word| word.split_inclusive(LIST_SEPARATORS));
    words.map(width).max().unwrap_or(0)
}

/// Breaks a text into at least one line. A word is never cut, because people copy secrets, links and names. A command in
/// backticks stays on one line if it can.
pub(crate) fn wrap(text: &str, columns: usize) -> Vec<String> {
    if width(text) <= columns || text.trim().is_empty() {
        return vec![text.to_owned()];
    }
    let mut is_in_command = false;
    let phrases = text.split_inclusive(|character| {
        is_in_command ^= character == '`';
        character == ' ' && !is_in_command
    });
    let pieces: Vec<Piece<'_>> = phrases
        .flat_map(|phrase| split_if_wider(phrase, columns, &[' ']))
        .flat_map(|word| split_if_wider(word, columns, &LIST_SEPARATORS))
        .map(Piece)
        .collect();
    wrap_first_fit(&pieces, &[columns as f64])
        .into_iter()
        .map(|line| line.iter().map(|piece| piece.0).collect::<String>())
        .map(|line| line.trim().to_owned())
        .filter(|line| !line.is_empty())
        .collect()
}

fn split_if_wider<'a>(
    text: &'a str,
    columns: usize,
    after: &'a [char],
) -> impl Iterator<Item = &'a str> {
    let is_wider = width(text.trim_end()) > columns;
    text.split_inclusive(if is_wider { after } else { &[] })
}

/// What stays on one line, with the space after it. The library's own words are measured character by character, which is
/// wrong for joined emoji.
#[derive(Debug)]
struct Piece<'a>(&'a str);

impl Fragment for Piece<'_> {
    fn width(&self) -> f64 {
        width(self.0.trim_end()) as f64
    }

    fn whitespace_width(&self) -> f64 {
        width(self.0) as f64 - self.width()
    }

    fn penalty_width(&self) -> f64 {
        0.0
    }
}

/// Wraps the lines that are too wide. What continues a line is indented, so foreign text cannot begin one.
pub(crate) fn fit(text: &str, columns: usize) -> String {
    let lines: Vec<String> = text
        .split('\n')
        .map(|line| fit_line(line, columns))
        .collect();
    lines.join("\n")
}

fn fit_line(line: &str, columns: usize) -> String {
    if width(line) <= columns {
        return line.to_owned();
    }
    // In `  name  explanation`, the explanation continues below itself.
    let words = line.trim_start();
    let explanation = words.split_once("  ").map(|(_, rest)| rest.trim_start());
    let explanation = explanation
        .filter(|rest| width(line) - width(rest) + width_min(rest).max(columns / 3) <= columns);
    let rest = explanation.unwrap_or(words);
    let start = &line[..line.len() - rest.len()];
    let indent = width(start) + if explanation.is_some() { 0 } else { 2 };
    let lines = wrap(rest, columns.saturating_sub(indent));
    format!(
        "{start}{}",
        lines.join(&format!("\n{}", " ".repeat(indent)))
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_end_between_words_and_outside_commands() {
        assert_eq!(wrap("", 5), [""]);
        assert_eq!(wrap("aa bb cc", 5), ["aa bb", "cc"]);
        assert_eq!(wrap("run `a b` now", 7), ["run", "`a b`", "now"]);
        assert_eq!(wrap("a=1,b=2", 5), ["a=1,", "b=2"]);
        assert_eq!(wrap("a tsd_secret b", 5), ["a", "tsd_secret", "b"]);
        assert_eq!(wrap("水水 水", 5), ["水水", "水"]);
        assert_eq!(wrap("`aa bb cc`", 6), ["`aa bb", "cc`"]);
        assert_eq!(wrap("aaaaa  bbbbb", 5), ["aaaaa", "bbbbb"]);
        assert_eq!(wrap("✅✅ ✅", 5), ["✅✅", "✅"]);
    }

    #[test]
    fn a_text_is_as_wide_as_a_terminal_shows_it() {
        for (text, columns) in [
            ("a水", 3),
            ("✅", 2),
            ("e\u{301}", 1),
            // Thai and Arabic letters with a mark.
            ("\u{e01}\u{e34}", 1),
            ("\u{628}\u{64e}", 1),
            // An emoji with a variation selector, and two that are joined.
            ("\u{2764}\u{fe0f}", 2),
            ("\u{1f469}\u{200d}\u{1f527}", 2),
        ] {
            assert_eq!(width(text), columns, "{text:?}");
        }
    }

    #[test]
    fn what_continues_a_line_is_indented() {
        assert_eq!(fit("one two three\nfour\n", 10), "one two\n  three\nfour\n");
        assert_eq!(fit(" ok  one two three", 12), " ok  one two\n     three");
    }
}
