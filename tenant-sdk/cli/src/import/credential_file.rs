//! Reads the files of `tessera credential import`: a spreadsheet's CSV, or the JSON that the REST API takes.

#[cfg(test)]
mod tests;

use std::collections::HashMap;

use anyhow::ensure;
use tessera_api_types::{CredentialImport, ImportedCredential, Secret};
use tessera_domain::labels::{Labels, violations_of_credential};
use tessera_domain::login::check_password_hash;
use tessera_domain::text::{check_password, check_username};
use tessera_domain::{Violation, policy};

use super::found::{Location, Remark, Rights};
use super::records::{self, LABEL_PREFIX, Record, column_name};
use super::text;

const HEADER: &str = "username,password";
/// The columns that are read, besides those of single labels.
const COLUMNS: [&str; 5] = ["username", "password", "password_hash", "policy", "labels"];
/// What a spreadsheet saves for a text that it took for a formula.
const FORMULA_ERRORS: [&str; 6] = ["#NAME?", "#VALUE!", "#REF!", "#N/A", "#DIV/0!", "#ERROR!"];

/// What a file has.
#[derive(Debug, Default)]
pub(super) struct CredentialFile {
    pub(super) entries: Vec<Entry>,
    pub(super) refusals: Vec<Refusal>,
    /// About the whole file.
    pub(super) remarks: Vec<Remark>,
    /// Whether it has a column for policies, or an entry with one.
    has_policies: bool,
}

/// A credential to create.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) location: Location,
    pub(super) credential: ImportedCredential,
    /// Hashed into the credential before it is sent.
    pub(super) password: Option<Secret>,
}

/// Why an entry is not created. It never has a password.
#[derive(Debug)]
pub(super) struct Refusal {
    pub(super) location: Location,
    pub(super) username: String,
    pub(super) why: String,
}

/// Entries without a policy get the rights `given`.
pub(super) fn read(bytes: &[u8], given: &Rights) -> anyhow::Result<CredentialFile> {
    let text = text::decode(bytes);
    let mut start = text.chars().filter(|character| !character.is_whitespace());
    let mut file = match (start.next(), start.next()) {
        // JSON with a comment above it must get the error of JSON, not that of CSV.
        (first, _) if first == Some('{') || text.contains("\"credentials\":") => {
            from_json(serde_json::from_str::<CredentialImport>(undamaged(&text)?)?.credentials)
        }
        (Some('['), Some('{' | ']')) => from_json(serde_json::from_str(undamaged(&text)?)?),
        _ => from_rows(&records::read_csv(&text, HEADER)?)?,
    };
    file.has_policies |= file.entries.iter().any(Entry::names_rights);
    for entry in file
        .entries
        .iter_mut()
        .filter(|entry| !entry.names_rights())
    {
        entry.credential.everything = *given == Rights::Everything;
        entry.credential.policy_name = given.policy_name().map(str::to_owned);
    }
    // Among entries with policies, one without is a slip, also in a tenant that has no shared policy yet.
    if file.has_policies {
        let forgotten = file.entries.extract_if(.., |entry| !entry.names_rights());
        file.refusals
            .extend(forgotten.map(|entry| entry.refusal_without_rights()));
    }
    Ok(file)
}

impl Entry {
    pub(super) const fn names_rights(&self) -> bool {
        let credential = &self.credential;
        credential.policy.is_some() || credential.policy_name.is_some() || credential.everything
    }

    pub(super) fn refusal_without_rights(&self) -> Refusal {
        let detail = "it names no policy: add one, or give --policy or --everything";
        self.refusal("/policy", detail)
    }

    /// Applies those rules of the server that do not depend on the tenant.
    pub(super) fn check(&self) -> Result<(), Violation> {
        let credential = &self.credential;
        check_username("/username", &credential.username)?;
        match &self.password {
            // Devices keep the passwords that they have, also short ones.
            Some(password) if is_short(password) => {}
            Some(password) => check_password("/password", password.expose())?,
            None => {
                if let Some(hash) = &credential.password_hash {
                    check_password_hash("/password_hash", hash.expose())?;
                }
            }
        }
        if let Some(rules) = &credential.policy {
            if credential.policy_name.is_some() {
                return Err(Violation::new(
                    "/policy_name",
                    "one_of_two",
                    "cannot be combined with `policy`",
                ));
            }
            policy::check(
                "/policy/statements",
                rules.statements.iter().cloned().map(Into::into).collect(),
            )?;
        }
        violations_of_credential(&credential.labels)
            .into_iter()
            .next()
            .map_or(Ok(()), Err)
    }

    /// Refuses it for the member at `pointer`. In a CSV file, that is a column.
    pub(super) fn refusal(&self, pointer: &str, detail: &str) -> Refusal {
        let why = match self.location {
            Location::Line(_) => format!(
                "`{}`: {detail}",
                column_name(&pointer.trim_start_matches('/').replace('/', "."))
            ),
            Location::Entry(_) | Location::WholeFile => detail.to_owned(),
        };
        Refusal {
            location: self.location,
            username: self.credential.username.clone(),
            why,
        }
    }
}

fn undamaged(json: &str) -> anyhow::Result<&str> {
    ensure!(
        !json.contains(char::REPLACEMENT_CHARACTER),
        "a part of it is not in UTF-8: save the file as UTF-8"
    );
    Ok(json)
}

fn from_json(credentials: Vec<ImportedCredential>) -> CredentialFile {
    let entries = credentials
        .into_iter()
        .zip(1..)
        .map(|(credential, number)| Entry {
            location: Location::Entry(number),
            credential,
            password: None,
        });
    CredentialFile {
        entries: entries.collect(),
        ..CredentialFile::default()
    }
}

fn from_rows(rows: &[Record]) -> anyhow::Result<CredentialFile> {
    ensure!(!rows.is_empty(), "the file has no row below its header");
    let mut file = CredentialFile {
        has_policies: rows.iter().any(|row| row.has_column("policy")),
        ..CredentialFile::default()
    };
    let mut first_rows = HashMap::new();
    for row in rows {
        let (location, username) = (row.location, row.get("username").unwrap_or_default());
        let first = *first_rows.entry(username).or_insert(location);
        let why = match read_row(row) {
            Ok(_) if first != location => format!("the username is already in {first}"),
            Ok(entry) => match entry.check() {
                Ok(()) => {
                    file.entries.push(entry);
                    continue;
                }
                Err(wrong) => entry.refusal(&wrong.pointer, &wrong.detail).why,
            },
            Err(why) => why,
        };
        // After a wrong separator or an open quotation mark, this field also has passwords.
        let username = username
            .split([',', ';', '\t', '|', '\n'])
            .take(1)
            .collect();
        file.refusals.push(Refusal {
            location,
            username,
            why,
        });
    }
    file.remarks.extend(records::unknown_columns(rows, is_read));
    let mut short = file
        .entries
        .iter()
        .filter(|entry| entry.password.as_ref().is_some_and(is_short));
    if let Some(Entry { location, .. }) = short.next() {
        let text = format!(
            "passwords that are short and easy to guess: {}, the first in {location}",
            1 + short.count()
        );
        file.remarks.push(Remark::note(Location::WholeFile, text));
    }
    Ok(file)
}

fn read_row(row: &Record) -> Result<Entry, String> {
    row.check().map_err(|fault| format!("the row {fault}"))?;
    for (column, text) in row.fields().filter(|(column, _)| is_read(column)) {
        if text.contains(char::REPLACEMENT_CHARACTER) {
            return Err(format!(
                "`{column}` is not in UTF-8: save the file as UTF-8"
            ));
        }
        if COLUMNS.contains(&column) && is_spoiled(text) {
            return Err(format!(
                "the spreadsheet took `{column}` for a number or a formula: format the column as text, and enter it again"
            ));
        }
    }
    let username = row.get("username").ok_or("`username` is empty")?;
    let secret = |column| row.get(column).map(|text| Secret::new(text.to_owned()));
    let (password, hash) = match (secret("password"), secret("password_hash")) {
        (None, None) => return Err("there is neither `password` nor `password_hash`".to_owned()),
        (Some(_), Some(_)) => return Err("give `password` or `password_hash`, not both".to_owned()),
        (Some(password), None) if check_password_hash("", password.expose()).is_ok() => {
            return Err("`password` is a hash: name its column `password_hash`".to_owned());
        }
        given => given,
    };
    let mut credential = ImportedCredential::new(username, hash.unwrap_or_default());
    // Spreadsheets capitalize words, and no policy has a capital in its name.
    credential.policy_name = row.get("policy").map(str::to_ascii_lowercase);
    credential.labels = read_labels(row)?;
    Ok(Entry {
        location: row.location,
        credential,
        password,
    })
}

fn read_labels(row: &Record) -> Result<Labels, String> {
    let listed = row
        .get("labels")
        .unwrap_or_default()
        .split([',', ';', '\n']);
    let listed = listed
        .filter(|pair| !pair.trim().is_empty())
        .map(|pair| pair.split_once('='));
    let single = row
        .fields()
        .filter_map(|(column, value)| Some((column.strip_prefix(LABEL_PREFIX)?, value)));
    let mut labels = Labels::new();
    for label in listed.chain(single.map(Some)) {
        let (name, value) = label.ok_or("`labels` must have the form `site=north, model=x2`")?;
        if labels
            .insert(name.trim().to_ascii_lowercase(), value.trim().to_owned())
            .is_some()
        {
            return Err(format!("the label {:?} is there twice", name.trim()));
        }
    }
    Ok(labels)
}

fn is_read(column: &str) -> bool {
    COLUMNS.contains(&column) || column.starts_with(LABEL_PREFIX)
}

fn is_short(password: &Secret) -> bool {
    check_password("", password.expose()).is_err_and(|wrong| wrong.code == "too_short")
}

/// Whether a spreadsheet has lost the text of a cell, as when it saves a long serial number as `3.52099E+14`.
fn is_spoiled(text: &str) -> bool {
    FORMULA_ERRORS.contains(&text)
        || (text.contains("E+") && text.replace(',', ".").parse::<f64>().is_ok())
}
