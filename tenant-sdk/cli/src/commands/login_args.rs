//! The options that say how the devices of a credential log in.

use std::path::{Path, PathBuf};

use tessera_api_types::{CredentialChange, NewCredential, Secret, SecretForm};

use crate::input::read_text;
use crate::trust::certificates_in;

/// Passwords come from files: everybody on the machine can read the arguments of a process.
#[derive(Debug, clap::Args)]
pub(crate) struct LoginArgs {
    /// Read a password of 8 to 128 characters from this file's first line, or `-` for standard input.
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// Read a password hash, such as `$argon2id$…` or `$2b$…`, from this file's first line.
    #[arg(long, value_name = "FILE", conflicts_with = "password_file")]
    password_hash_file: Option<PathBuf>,
    /// Client certificate: a PEM file or a SHA-256 fingerprint. Up to two.
    #[arg(long = "certificate", value_name = "FILE|FINGERPRINT")]
    certificates: Vec<String>,
}

/// The option for small devices.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(crate) struct SecretFormArgs {
    /// Generate a 32-character secret, for constrained devices.
    #[arg(long)]
    short_secret: bool,
}

impl SecretFormArgs {
    pub(crate) const fn form(self) -> SecretForm {
        if self.short_secret {
            SecretForm::Short
        } else {
            SecretForm::Long
        }
    }
}

impl LoginArgs {
    pub(crate) const fn is_empty(&self) -> bool {
        self.password_file.is_none()
            && self.password_hash_file.is_none()
            && self.certificates.is_empty()
    }

    /// Writes the logins into a request for a new credential.
    pub(crate) fn add_to(&self, new: &mut NewCredential) -> anyhow::Result<()> {
        new.password = self.password_file.as_deref().map(secret_in).transpose()?;
        let hash = self.password_hash_file.as_deref();
        new.password_hash = hash.map(secret_in).transpose()?;
        new.certificates = self.certificates()?;
        Ok(())
    }

    /// The change that replaces the password and the certificates.
    pub(crate) fn change(&self) -> anyhow::Result<CredentialChange> {
        let mut change = CredentialChange::default();
        let password = self.password_file.as_deref().map(secret_in).transpose()?;
        change.password = password.map(Some);
        let hash = self.password_hash_file.as_deref();
        change.password_hash = hash.map(secret_in).transpose()?;
        if !self.certificates.is_empty() {
            change.certificates = Some(self.certificates()?);
        }
        Ok(change)
    }

    fn certificates(&self) -> anyhow::Result<Vec<String>> {
        self.certificates
            .iter()
            .map(|one| certificate(one))
            .collect()
    }
}

/// A fingerprint as it is, or the certificates of a file.
fn certificate(given: &str) -> anyhow::Result<String> {
    if given
        .parse::<tessera_tenancy::CertificateFingerprint>()
        .is_ok()
    {
        return Ok(given.to_owned());
    }
    certificates_in(Path::new(given))
}

/// The first line of a file, or of standard input.
pub(super) fn secret_in(file: &Path) -> anyhow::Result<Secret> {
    let text = read_text(file)?;
    let line = text.lines().next().unwrap_or_default();
    Ok(Secret::new(line.to_owned()))
}
