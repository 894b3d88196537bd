//! The rows of a CSV file and the entries of a JSON file, as names and texts.
//!
//! Spreadsheets save CSV with various separators and with rows above the header, which is found nevertheless. `psql` and
//! `mysql` add rules, a count of rows, and words for no value. All importers know the same headings and words.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

use anyhow::{Context as _, bail, ensure};
use serde_json::Value;

use super::found::{Location, Remark};

/// What separates columns depends on the program and the country.
const SEPARATORS: [u8; 4] = *b",;\t|";
/// Rows above the header, such as a title.
const ROWS_ABOVE_MAX: usize = 20;
/// Bytes of a heading.
const HEADING_BYTES_MAX: usize = 256;
/// Names that one message lists.
const NAMES_SHOWN_MAX: usize = 20;
/// The only column in which spaces between quotation marks count.
const PASSWORD: &str = "password";

/// The column with the user names.
pub(super) const USERNAME: &str = "username";
/// How the column of a single label begins.
pub(super) const LABEL_PREFIX: &str = "label.";
/// What databases export for no value.
const NULLS: [&str; 2] = ["NULL", "\\N"];
/// Columns that say whether a user may log in, and the value with which it may not.
const SWITCHES: [(&str, bool); 7] = [
    ("disabled", true),
    ("banned", true),
    ("blocked", true),
    ("locked", true),
    ("deleted", true),
    ("enabled", false),
    ("active", false),
];

/// One user: texts by the names of their columns.
pub(super) struct Record {
    pub(super) location: Location,
    /// Why the fields may not be what the file's author meant. It continues a sentence such as "the row …".
    fault: Option<&'static str>,
    /// The header of a CSV file.
    columns: Rc<BTreeSet<String>>,
    fields: BTreeMap<String, String>,
}

struct Row<'a> {
    line: usize,
    /// As it stands in the file.
    text: &'a str,
    separator: u8,
    fields: csv::StringRecord,
}

impl Record {
    /// The text, if there is any.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        let text = self.fields.get(name)?;
        Some(text.as_str()).filter(|text| !text.is_empty())
    }

    /// Whether the file has this column, also if it is empty here.
    pub(super) fn has_column(&self, name: &str) -> bool {
        self.columns.contains(name) || self.fields.contains_key(name)
    }

    /// The value of a column of truth values. The error continues a sentence as `fault` does.
    pub(super) fn flag(&self, name: &str) -> Result<Option<bool>, String> {
        match self.get(name).map(str::to_ascii_lowercase).as_deref() {
            None => Ok(None),
            Some("true" | "t" | "yes" | "y" | "on" | "1") => Ok(Some(true)),
            Some("false" | "f" | "no" | "n" | "off" | "0") => Ok(Some(false)),
            Some(_) => Err(format!("must have true or false in `{name}`")),
        }
    }

    /// Refuses a row that is misread, or whose user may not log in. The error continues a sentence as `fault` does.
    pub(super) fn check(&self) -> Result<(), String> {
        if let Some(fault) = self.fault {
            return Err(fault.to_owned());
        }
        for (name, is_off) in SWITCHES {
            // A query such as `WHERE enabled` passes over a row without a value.
            if self.has_column(name) && self.flag(name)?.unwrap_or(false) == is_off {
                return Err(format!("is switched off by the column `{name}`"));
            }
        }
        Ok(())
    }

    /// The names and texts of the columns that have a text.
    pub(super) fn fields(&self) -> impl Iterator<Item = (&str, &str)> {
        let filled = self.fields.iter().filter(|(_, text)| !text.is_empty());
        filled.map(|(name, text)| (name.as_str(), text.as_str()))
    }
}

/// `example` is a right header, for messages.
pub(super) fn read_csv(text: &str, example: &str) -> anyhow::Result<Vec<Record>> {
    ensure!(
        !text.starts_with("PK\x03\x04"),
        "it is a workbook or an archive: save the sheet as CSV"
    );
    let names_in = |row: &Row<'_>| -> Vec<String> {
        row.fields
            .iter()
            .map(|heading| column_name(heading.trim()))
            .collect()
    };
    let mut missing = None;
    for separator in SEPARATORS {
        let mut rows = rows(text, separator);
        let is_header = |row: &Row<'_>| {
            let names = names_in(row);
            let has_user = names.iter().any(|name| name == USERNAME);
            let has_password = names.iter().any(|name| name.starts_with(PASSWORD));
            if has_user != has_password && names.len() > 1 {
                let column = if has_user {
                    "`password` or `password_hash`"
                } else {
                    "`username`"
                };
                missing.get_or_insert((row.line, column));
            }
            has_user && has_password
        };
        let header = rows.by_ref().take(ROWS_ABOVE_MAX).find(is_header);
        if let Some(names) = header.as_ref().map(names_in) {
            check_headings(&names)?;
            let columns = Rc::new(BTreeSet::from_iter(names.iter().cloned()));
            // Files that were joined have their header several times.
            let users = rows.filter(|row| !row.is_decoration() && names_in(row) != names);
            return Ok(users.map(|row| row.record(&names, &columns)).collect());
        }
    }
    match missing {
        Some((line, column)) => {
            bail!("the header in line {line} has no column {column}; a right one is `{example}`")
        }
        None => bail!("found no header line, such as `{example}`"),
    }
}

/// The name of the column that a heading stands for. People write `User ID`, and EMQX `user_id`, for `username`.
pub(super) fn column_name(heading: &str) -> String {
    let lower = heading.to_ascii_lowercase();
    if let Some(("label" | "labels", name)) = lower.split_once(['.', ':', ' ', '_']) {
        return format!("{LABEL_PREFIX}{}", name.trim());
    }
    let name = lower.replace([' ', '\u{a0}', '\n', '-'], "_");
    let joined = name.replace('_', "");
    let adjective = joined.strip_prefix("is").unwrap_or(&joined);
    let known = match joined.as_str() {
        "username" | "user" | "userid" => USERNAME,
        "passwordhash" => "password_hash",
        "policyname" => "policy",
        _ if adjective == "superuser" => "is_superuser",
        _ if is_switch(adjective) => adjective,
        _ => &name,
    };
    known.to_owned()
}

fn is_switch(column: &str) -> bool {
    SWITCHES.iter().any(|(name, _)| *name == column)
}

/// No column is passed over in silence.
pub(super) fn unknown_columns(
    records: &[Record],
    is_known: impl Fn(&str) -> bool,
) -> Option<Remark> {
    let columns = records
        .iter()
        .flat_map(Record::fields)
        .map(|(name, _)| name);
    let unknown = columns.filter(|name| !is_known(name) && !is_switch(name));
    let unknown = BTreeSet::from_iter(unknown);
    let text = format!("these columns are not read: {}", listed(&unknown));
    (!unknown.is_empty()).then(|| Remark::note(Location::WholeFile, text))
}

pub(super) fn listed(names: &BTreeSet<&str>) -> String {
    let shown = names.iter().take(NAMES_SHOWN_MAX);
    let shown: Vec<String> = shown.map(|name| format!("{name:?}")).collect();
    let more = if shown.len() < names.len() {
        ", …"
    } else {
        ""
    };
    shown.join(", ") + more
}

fn check_headings(names: &[String]) -> anyhow::Result<()> {
    let mut seen = BTreeSet::new();
    for name in names.iter().filter(|name| !name.is_empty()) {
        ensure!(
            name.len() <= HEADING_BYTES_MAX,
            "a heading has more than {HEADING_BYTES_MAX} bytes"
        );
        ensure!(
            seen.insert(name),
            "two columns stand for {name:?}: rename or remove one"
        );
    }
    Ok(())
}

/// The rows that are not empty.
fn rows(text: &str, separator: u8) -> impl Iterator<Item = Row<'_>> {
    let mut reader = csv::ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .from_reader(text.as_bytes());
    let all = std::iter::from_fn(move || {
        let (start, mut fields) = (reader.position().clone(), csv::StringRecord::new());
        // A flexible reader of UTF-8 in memory has no errors.
        reader
            .read_record(&mut fields)
            .ok()
            .filter(|has_row| *has_row)?;
        let [from, to, line] = [start.byte(), reader.position().byte(), start.line()]
            .map(|number| usize::try_from(number).ok());
        let read = text.get(from?..to?)?;
        // The reader's position is before the empty lines that it skips.
        let text = read.trim_start_matches('\n');
        Some(Row {
            line: line? + read.len() - text.len(),
            text,
            separator,
            fields,
        })
    });
    all.filter(|row| row.fields.iter().any(|field| !field.trim().is_empty()))
}

impl Row<'_> {
    /// Whether it is a rule of a printed table, or the count below it: `(3 rows)`, `3 rows in set (0.00 sec)`.
    fn is_decoration(&self) -> bool {
        let line = self.text.trim();
        let is_rule =
            line.contains("--") && line.chars().all(|one| matches!(one, '-' | '+' | '|' | ' '));
        let words = Vec::from_iter(line.split(' ').take(5));
        let is_number = |word: &str| word.parse::<u64>().is_ok();
        let is_count = match words.as_slice() {
            [count, word] => count.strip_prefix('(').is_some_and(is_number) && word.ends_with(')'),
            [count, "row" | "rows", "in", "set", ..] => is_number(count),
            _ => false,
        };
        is_rule || (is_count && self.fields.len() == 1)
    }

    fn record(&self, names: &[String], columns: &Rc<BTreeSet<String>>) -> Record {
        let fields = names.iter().zip(&self.fields).map(|(name, field)| {
            let is_exact = name == PASSWORD && self.quotes(field);
            (
                name.clone(),
                if is_exact { field } else { field.trim() }.to_owned(),
            )
        });
        Record {
            location: Location::Line(self.line),
            fault: self.fault(names),
            columns: Rc::clone(columns),
            fields: fields
                .filter(|(_, text)| !text.is_empty() && !NULLS.contains(&text.as_str()))
                .collect(),
        }
    }

    fn fault(&self, names: &[String]) -> Option<&'static str> {
        if self.fields.as_slice().contains('\n')
            && !self.text.matches('"').count().is_multiple_of(2)
        {
            return Some(
                "has a quotation mark that is not closed, so the lines after it are not read",
            );
        }
        if self
            .fields
            .iter()
            .skip(names.len())
            .any(|field| !field.trim().is_empty())
        {
            return Some("has more fields than the header: put a field with a separator in quotes");
        }
        // Databases double a backslash between tabs, and spreadsheets do not.
        if self.separator == b'\t' && self.text.contains("\\\\") {
            return Some(
                "has `\\\\`, which may stand for one backslash or two: export it as CSV with commas",
            );
        }
        let password = self
            .fields
            .get(names.iter().position(|name| name == PASSWORD)?)?;
        let is_plain =
            self.text.contains(password.trim()) && !password.trim_start().starts_with('"');
        (!is_plain && !self.quotes(password))
            .then_some("has text or a space beside the quotation marks around its password")
    }

    /// Whether the file has this field between quotation marks. The reader does not tell.
    fn quotes(&self, field: &str) -> bool {
        self.text
            .contains(&format!("\"{}\"", field.replace('"', "\"\"")))
    }
}

pub(super) fn read_json(text: &str) -> anyhow::Result<Vec<Record>> {
    let entries: Vec<HashMap<String, Value>> = serde_json::from_str(text)
        .context("expected a list of objects, `[{\"user_id\": …}, …]`")?;
    let users = entries.into_iter().zip(1..).map(|(entry, number)| Record {
        location: Location::Entry(number),
        fault: None,
        columns: Rc::default(),
        fields: entry
            .into_iter()
            .filter_map(|(name, value)| Some((column_name(&name), text_of(&value)?)))
            .collect(),
    });
    Ok(users.collect())
}

fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::Null => None,
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Number(_) | Value::Array(_) | Value::Object(_) => {
            Some(value.to_string())
        }
    }
}
