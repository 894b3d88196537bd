//! The width of the terminal, and text that fits it.

use std::io::{self, IsTerminal};

/// The width of help, and of a terminal that does not tell its own.
pub(crate) const COLUMNS_DEFAULT: usize = 80;

/// No layout helps in a narrower terminal.
const COLUMNS_MIN: usize = 40;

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
    text.chars().map(width_of_character).sum()
}

/// Accents take no column. East Asian scripts and emoji take two.
const fn width_of_character(character: char) -> usize {
    match character as u32 {
        0x0300..=0x036f => 0,
        0x1100..=0x115f
        | 0x2e80..=0xa4cf
        | 0xac00..=0xd7a3
        | 0xf900..=0xfaff
        | 0xff01..=0xff60
        | 0x1f300..=0x1faff
        | 0x20000..=0x3fffd => 2,
        _ => 1,
    }
}

/// The fewest columns into which [`wrap`] gets a text.
pub(crate) fn width_min(text: &str) -> usize {
    let words = text
        .split(' ')
        .flat_map(|word| word.split_inclusive([',', '|']));
    words.map(width).max().unwrap_or(0)
}

/// Breaks a text into at least one line. A word is never cut, because people copy secrets, links and names.
pub(crate) fn wrap(text: &str, columns: usize) -> Vec<&str> {
    let (mut lines, mut rest) = (Vec::new(), text);
    while let Some(at) = line_end(rest, columns) {
        lines.push(rest[..at].trim_end());
        rest = rest[at..].trim_start();
    }
    lines.push(rest);
    lines
}

/// `None`: the text fits, or cannot be broken. A command in backticks stays on one line if it can.
fn line_end(text: &str, columns: usize) -> Option<usize> {
    let mut taken = 0;
    let (end, _) = text.char_indices().find(|(_, character)| {
        taken += width_of_character(*character);
        taken > columns
    })?;
    let spaces = || text.match_indices(' ').map(|(at, _)| at);
    let fitting = || spaces().take_while(|at| *at <= end);
    let outside_commands =
        fitting().filter(|at| text[..*at].matches('`').count().is_multiple_of(2));
    outside_commands
        .max()
        .or_else(|| fitting().max())
        .or_else(|| Some(text[..end].rfind([',', '|'])? + 1))
        .or_else(|| spaces().next())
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
    }

    #[test]
    fn what_continues_a_line_is_indented() {
        assert_eq!(fit("one two three\nfour\n", 10), "one two\n  three\nfour\n");
        assert_eq!(fit(" ok  one two three", 12), " ok  one two\n     three");
    }
}
