//! The rows of a CSV file and the entries of a JSON file, as names and texts.

use std::collections::HashMap;

use anyhow::{Context as _, bail};
use serde_json::Value;

use super::super::found::Location;

/// What separates columns depends on the program and the country.
const SEPARATORS: [u8; 4] = [b',', b';', b'\t', b'|'];
/// Rows above the header, such as a title.
const ROWS_ABOVE_MAX: usize = 20;

/// One user: texts by the names of their columns.
pub(super) struct Record {
    pub(super) location: Location,
    /// A separator inside a field has moved the later ones to other columns.
    pub(super) has_extra_fields: bool,
    fields: HashMap<String, String>,
}

/// A row and its line.
type Row = (usize, Vec<String>);

impl Record {
    /// The text, if there is any.
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        let text = self.fields.get(name)?;
        Some(text.as_str()).filter(|text| !text.is_empty())
    }

    /// The names of the columns that have a text.
    pub(super) fn columns(&self) -> impl Iterator<Item = &str> {
        let filled = self.fields.iter().filter(|(_, text)| !text.is_empty());
        filled.map(|(name, _)| name.as_str())
    }
}

pub(super) fn read_csv(text: &str) -> anyhow::Result<Vec<Record>> {
    for separator in SEPARATORS {
        let mut rows = read_rows(text, separator)?.into_iter();
        let header = rows.by_ref().take(ROWS_ABOVE_MAX).find_map(|(_, row)| {
            let names: Vec<String> = row.iter().map(|name| column_name(name)).collect();
            (names.len() > 1 && names.iter().any(|name| name == "user_id")).then_some(names)
        });
        if let Some(header) = header {
            let is_filled = |(_, row): &Row| row.iter().any(|field| !field.is_empty());
            // Files that were joined have their header several times.
            let is_header = |row: &[String]| {
                row.iter()
                    .map(|name| column_name(name))
                    .eq(header.iter().cloned())
            };
            let rows = rows.filter(is_filled).filter(|(_, row)| !is_header(row));
            let users = rows.map(|(line, row)| Record {
                location: Location::Line(line),
                has_extra_fields: row.iter().skip(header.len()).any(|field| !field.is_empty()),
                fields: header.iter().cloned().zip(row).collect(),
            });
            return Ok(users.collect());
        }
    }
    bail!("found no header line, such as `user_id,password_hash,salt,is_superuser`")
}

/// People write `User ID` for `user_id`.
fn column_name(heading: &str) -> String {
    heading.to_ascii_lowercase().replace([' ', '-'], "_")
}

fn read_rows(text: &str, separator: u8) -> anyhow::Result<Vec<Row>> {
    let mut reader = csv::ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .trim(csv::Trim::All)
        .from_reader(text.as_bytes());
    let rows = reader.records().map(|row| {
        let row = row?;
        let line = row.position().map_or(0, csv::Position::line);
        let fields = row.iter().map(str::to_owned).collect();
        Ok((usize::try_from(line)?, fields))
    });
    rows.collect()
}

pub(super) fn read_json(text: &str) -> anyhow::Result<Vec<Record>> {
    let entries: Vec<HashMap<String, Value>> = serde_json::from_str(text)
        .context("expected a list of objects, `[{\"user_id\": …}, …]`")?;
    let users = entries.into_iter().zip(1..).map(|(entry, number)| Record {
        location: Location::Entry(number),
        has_extra_fields: false,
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
