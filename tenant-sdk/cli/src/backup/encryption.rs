//! Encrypts each file of a backup by itself, with the program `age`. Plain text passes only through pipes.
//!
//! The crate `age` would add about 70 crates to every server. Most files have megabytes, so a process for each costs little.

use std::path::PathBuf;

use anyhow::{Context as _, ensure};

use super::program::Program;
use crate::exit::WrongArgument;

/// How the files of a backup are stored.
#[derive(Debug, Clone)]
pub(super) enum Encryption {
    /// In plain text.
    Off,
    /// They are written for these public keys, and cannot be read again.
    Recipients(Vec<String>),
    /// They are read with the private keys in this file.
    Identity(PathBuf),
}

impl Encryption {
    /// Tries the keys, so that a wrong one is refused before anything is written.
    pub(super) async fn for_recipients(recipients: &[String]) -> anyhow::Result<Self> {
        if recipients.is_empty() {
            return Ok(Self::Off);
        }
        // `age` would repeat a private key in its error, which ends up in a log.
        let is_public = |key: &String| key.starts_with("age1") || key.starts_with("ssh-");
        ensure!(
            recipients.iter().all(is_public),
            WrongArgument(
                "--recipient needs a public key, which `age-keygen -y FILE` prints".to_owned()
            )
        );
        let encryption = Self::Recipients(recipients.to_vec());
        encryption
            .encrypt(Vec::new())
            .await
            .context("trying --recipient")?;
        Ok(encryption)
    }

    pub(super) fn with_identity(file: PathBuf) -> anyhow::Result<Self> {
        // A pipe could be read only once.
        ensure!(
            file.is_file(),
            "the identity {} is not a file",
            file.display()
        );
        Ok(Self::Identity(file))
    }

    pub(super) fn recipients(&self) -> &[String] {
        match self {
            Self::Recipients(recipients) => recipients,
            Self::Off | Self::Identity(_) => &[],
        }
    }

    /// The name that a file has in the storage.
    pub(super) fn stored_name(&self, name: &str) -> String {
        match self {
            Self::Off => name.to_owned(),
            Self::Recipients(_) | Self::Identity(_) => encrypted_name(name),
        }
    }

    pub(super) async fn encrypt(&self, bytes: Vec<u8>) -> anyhow::Result<Vec<u8>> {
        if matches!(self, Self::Off) {
            return Ok(bytes);
        }
        let mut age = Program::new("age", "age");
        for recipient in self.recipients() {
            age.command.args(["--recipient", recipient]);
        }
        Box::pin(age.output_for(&bytes)).await
    }

    pub(super) async fn decrypt(&self, bytes: Vec<u8>) -> anyhow::Result<Vec<u8>> {
        let Self::Identity(file) = self else {
            return Ok(bytes);
        };
        let mut age = Program::new("age", "age");
        age.command.args(["--decrypt", "--identity"]).arg(file);
        Box::pin(age.output_for(&bytes)).await
    }
}

pub(super) fn encrypted_name(name: &str) -> String {
    format!("{name}.age")
}
