//! The rows of a CSV file and the entries of a JSON file, as names and texts.
//!
//! Spreadsheets save CSV with various separators and with rows above the header, which is found nevertheless.

use std::collections::{BTreeMap, BTreeSet, HashMap};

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

/// How the header of a kind of file is recognized.
pub(super) struct Header {
    /// The name of the column with the user names.
    pub(super) key: &'static str,
    /// The name of the column that a heading stands for.
    pub(super) name_of: fn(&str) -> String,
    /// A right header, for messages.
    pub(super) example: &'static str,
}

/// One user: texts by the names of their columns.
pub(super) struct Record {
    pub(super) location: Location,
    /// Why the fields may not be what the file's author meant. It continues a sentence such as "the row …".
    pub(super) fault: Option<&'static str>,
    fields: BTreeMap<String, String>,
}

struct Row<'a> {
    line: usize,
    /// As it stands in the file.
    text: &'a str,
    fields: csv::StringRecord,
}

impl Record {
    /// The text, if there is any.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        let text = self.fields.get(name)?;
        Some(text.as_str()).filter(|text| !text.is_empty())
    }

    /// The names and texts of the columns that have a text.
    pub(super) fn fields(&self) -> impl Iterator<Item = (&str, &str)> {
        let filled = self.fields.iter().filter(|(_, text)| !text.is_empty());
        filled.map(|(name, text)| (name.as_str(), text.as_str()))
    }
}

pub(super) fn read_csv(text: &str, header: &Header) -> anyhow::Result<Vec<Record>> {
    ensure!(
        !text.starts_with("PK\x03\x04"),
        "it is a workbook or an archive: save the sheet as CSV"
    );
    let names_in = |row: &Row<'_>| -> Vec<String> {
        row.fields
            .iter()
            .map(|heading| (header.name_of)(heading.trim()))
            .collect()
    };
    let is_header = |names: &Vec<String>| {
        names.iter().any(|name| name == header.key)
            && names.iter().any(|name| name.starts_with(PASSWORD))
    };
    for separator in SEPARATORS {
        let mut rows = rows(text, separator);
        let mut top = rows.by_ref().take(ROWS_ABOVE_MAX).map(|row| names_in(&row));
        if let Some(names) = top.find(is_header) {
            check_headings(&names)?;
            // Files that were joined have their header several times.
            let users = rows.filter(|row| names_in(row) != names);
            return Ok(users.map(|row| row.record(&names)).collect());
        }
    }
    bail!("found no header line, such as `{}`", header.example)
}

/// People write `User ID` for `user_id`.
pub(super) fn column_name(heading: &str) -> String {
    heading
        .to_ascii_lowercase()
        .replace([' ', '\u{a0}', '\n', '-'], "_")
}

/// A column such as `disabled` must not be passed over in silence.
pub(super) fn unknown_columns(
    records: &[Record],
    is_known: impl Fn(&str) -> bool,
) -> Option<Remark> {
    let columns = records
        .iter()
        .flat_map(Record::fields)
        .map(|(name, _)| name);
    let unknown: BTreeSet<&str> = columns.filter(|name| !is_known(name)).collect();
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
            fields,
        })
    });
    all.filter(|row| row.fields.iter().any(|field| !field.trim().is_empty()))
}

impl Row<'_> {
    fn record(&self, names: &[String]) -> Record {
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
            fields: fields.filter(|(_, text)| !text.is_empty()).collect(),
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
