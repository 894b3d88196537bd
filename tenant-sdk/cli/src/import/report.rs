//! Prints the result of an import.

use std::path::Path;

use anyhow::bail;
use serde::Serialize;

use super::found::{Device, Found, Password, Remark};
use super::sharing::name_of;
use crate::output::{Format, Table, note, print};

/// Remarks that are printed for people. JSON has them all.
const REMARKS_SHOWN_MAX: usize = 100;

/// The files that remarks are about.
#[derive(Debug, Clone, Copy)]
pub(super) struct Files<'a> {
    pub(super) users: &'a Path,
    pub(super) acl: Option<&'a Path>,
}

/// Programs rely on the members: new ones may be added, existing ones never change.
#[derive(Debug, Serialize)]
struct Report {
    credentials: Vec<Credential>,
    remarks: Vec<FileRemark>,
    /// The shared policy for a certificate authority.
    #[serde(skip_serializing_if = "Option::is_none")]
    authority_policy: Option<String>,
}

#[derive(Debug, Serialize)]
struct Credential {
    username: String,
    /// How the password is hashed.
    password: String,
    rights: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    policy_name: Option<String>,
}

#[derive(Debug, Serialize)]
struct FileRemark {
    file: String,
    #[serde(rename = "place")]
    location: String,
    text: String,
    left_out: bool,
}

/// It is an error if something was left out.
pub(super) fn print_result(
    found: &Found,
    files: Files<'_>,
    format: Format,
    is_dry_run: bool,
) -> anyhow::Result<()> {
    let report = Report {
        credentials: found.devices.iter().map(Credential::new).collect(),
        remarks: all_remarks(found, files),
        authority_policy: found.authority_policy.as_ref().map(name_of),
    };
    // A closed pipe is no error, and must not hide that something was left out.
    let printed = print(format, &report, || report.table());
    note_remarks(&report.remarks);
    advise_on_certificates(found);
    if found.has_untested_hashes {
        note(
            "the file does not say how its passwords were hashed: check --algorithm with --test-user and --test-password",
        );
    }
    let count = report.credentials.len();
    note(&if is_dry_run {
        format!("{count} credentials can be imported")
    } else {
        format!("{count} credentials imported")
    });
    match report.remarks.iter().filter(|one| one.left_out).count() {
        0 => printed,
        losses => bail!("left out: {losses}, as listed above"),
    }
}

/// For an import that ends with an error, whose cause they may name.
pub(super) fn print_remarks(found: &Found, files: Files<'_>) {
    note_remarks(&all_remarks(found, files));
}

fn note_remarks(remarks: &[FileRemark]) {
    for remark in remarks.iter().take(REMARKS_SHOWN_MAX) {
        note(&format!(
            "{}, {}: {}",
            remark.file, remark.location, remark.text
        ));
    }
    if let more @ 1.. = remarks.len().saturating_sub(REMARKS_SHOWN_MAX) {
        note(&format!(
            "{more} more remarks: see them with `--output json`"
        ));
    }
}

/// An authority also admits names without a credential, and its policy decides what they may do.
fn advise_on_certificates(found: &Found) {
    let count = found.count_without_password();
    if count > 0 {
        note(&format!(
            "credentials without a password: {count}. Their devices log in with a certificate of that name"
        ));
    }
    if let Some(statements) = &found.authority_policy {
        note(&format!(
            "the `pattern` lines are the policy {0}. For devices with certificates, use `tessera certificate-authority set --policy {0}`",
            name_of(statements)
        ));
    } else if count > 0 {
        note(
            "other names may do nothing, so use `tessera certificate-authority set --deny 'publish=#' --deny 'subscribe=#'`",
        );
    }
}

fn all_remarks(found: &Found, files: Files<'_>) -> Vec<FileRemark> {
    let mut remarks = remarks_of(files.users, &found.remarks);
    if let Some(acl) = files.acl {
        remarks.extend(remarks_of(acl, &found.acl_remarks));
    }
    remarks
}

/// In the order of the file.
fn remarks_of(file: &Path, remarks: &[Remark]) -> Vec<FileRemark> {
    let mut remarks: Vec<&Remark> = remarks.iter().collect();
    remarks.sort_by_key(|remark| remark.location);
    let remarks = remarks.into_iter().map(|remark| FileRemark {
        file: file.display().to_string(),
        location: remark.location.to_string(),
        text: remark.text.clone(),
        left_out: remark.is_loss,
    });
    remarks.collect()
}

impl Report {
    fn table(&self) -> Table {
        let mut table = Table::new(&["username", "password", "shared policy", "may do"]);
        for credential in &self.credentials {
            table.row([
                credential.username.clone(),
                credential.password.clone(),
                credential.policy_name.as_deref().unwrap_or("-").to_owned(),
                credential.rights.clone(),
            ]);
        }
        table
    }
}

impl Credential {
    fn new(device: &Device) -> Self {
        let method = match &device.password {
            Password::Hash(hash) => hash.as_str().split('$').nth(1).unwrap_or_default(),
            Password::Plain(_) => "argon2id",
            Password::None => "none",
        };
        Self {
            username: device.username.to_string(),
            password: method.to_owned(),
            rights: device.rights.to_string(),
            policy_name: device.rights.policy_name().map(str::to_owned),
        }
    }
}
