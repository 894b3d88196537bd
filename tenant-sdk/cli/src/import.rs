//! `tessera import`: takes over the logins of another MQTT server, with the hashes of their passwords, so that no
//! device needs a new one. `tessera credential import` does so for a spreadsheet.
//!
//! # Contents
//! - [`text`]: files of every editor as one kind of text. [`records`]: the rows of CSV files.
//! - [`credential_file`]: reads the files of `credential import`. [`credentials`]: checks or creates what they have.
//! - [`mosquitto`], [`emqx`]: read the files of these servers. Their `read` is a pure function of bytes.
//! - [`found`]: what they find: logins and remarks. [`sharing`]: which logins share a policy.
//! - [`upload`]: changes the tenant. [`report`]: prints the result. [`doubled_tenant`]: warns of names like `acme.acme.x`.
//!
//! # Invariants
//! - What cannot be taken over is named with its file and line. The rest is imported.
//! - No device may use more topics than before.

mod credential_file;
mod credentials;
mod doubled_tenant;
mod emqx;
mod found;
#[cfg(test)]
mod fuzzing;
mod mosquitto;
mod records;
mod report;
mod sharing;
mod text;
mod upload;

use std::io::Read as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use tessera_sdk::rest::{Client, Wait};

use crate::access::ApiArgs;
use crate::output::{Format, note};
use found::Found;
use report::Files;

/// Bytes of a file: some 400,000 logins.
const FILE_BYTES_MAX: u64 = 64 << 20;

#[derive(Debug, clap::Args)]
pub(crate) struct ImportArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Preview the import without changing anything.
    #[arg(long, global = true)]
    dry_run: bool,
    #[command(subcommand)]
    source: Source,
}

#[derive(Debug, clap::Subcommand)]
enum Source {
    /// Import the password file of mosquitto and its ACL file, or its `dynamic-security.json`.
    ///
    /// Rules and roles become policies; users with equal rules share one. The tenant gets the setting
    /// `wide_subscriptions=filter`: as in mosquitto, a device may subscribe to more than it may read, and gets only what it
    /// may read. Here a `deny` wins over every other line.
    Mosquitto {
        /// Tenant ID or slug.
        tenant: String,
        /// `password_file` in mosquitto's configuration.
        #[arg(
            long,
            value_name = "FILE",
            required_unless_present = "dynamic_security"
        )]
        passwords: Option<PathBuf>,
        /// `acl_file` in mosquitto's configuration. Without it, devices may do everything in the tenant.
        #[arg(long, value_name = "FILE")]
        acl: Option<PathBuf>,
        /// `plugin_opt_config_file` of the dynamic security plugin, with clients, groups and roles.
        #[arg(long, value_name = "FILE", conflicts_with_all = ["passwords", "acl"])]
        dynamic_security: Option<PathBuf>,
    },
    /// Import users of EMQX's built-in database: a CSV or JSON file with `user_id`, `password_hash` and `salt`, or with
    /// `user_id` and `password`; or the file that `emqx_ctl data export` of EMQX 4 writes.
    Emqx {
        /// Tenant ID or slug.
        tenant: String,
        /// File to import.
        file: PathBuf,
        #[command(flatten)]
        options: emqx::Options,
    },
}

/// The arguments of `tessera credential import`.
#[derive(Debug, clap::Args)]
pub(crate) struct CredentialFileArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// CSV with the columns `username` and `password` or `password_hash`, and optionally `policy`, `labels` and
    /// `label.NAME`. Or JSON: `{"credentials": [{"username": "…", "password_hash": "…"}]}`.
    file: PathBuf,
    /// Shared policy for entries without one. Default: full access to the tenant.
    #[arg(long, value_name = "NAME")]
    policy: Option<String>,
    /// Validate the file against the tenant's credentials, policies and limits without importing.
    #[arg(long)]
    dry_run: bool,
}

impl CredentialFileArgs {
    pub(crate) async fn run(
        self,
        client: &Client,
        format: Format,
        wait: Wait,
    ) -> anyhow::Result<()> {
        let file = credential_file::read(&read(&self.file)?, self.policy.as_deref());
        let mut file = file.with_context(|| format!("reading {}", self.file.display()))?;
        for remark in &file.remarks {
            note(&remark.text);
        }
        let usernames = file.entries.iter().map(|one| &*one.credential.username);
        doubled_tenant::warn(Some(client), &self.tenant, usernames).await;
        let outcome = if self.dry_run {
            format!(
                "would be created: {}",
                credentials::check(client, &self.tenant, &mut file).await?
            )
        } else {
            format!(
                "created: {}",
                credentials::create(client, &self.tenant, &mut file, wait).await?
            )
        };
        credentials::print_result(&outcome, file.refusals, format)
    }
}

impl ImportArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (tenant, files, mut found) = self.source.read()?;
        let client = (!self.dry_run).then(|| self.api.client()).transpose()?;
        let usernames = found.devices.iter().map(|one| one.username.as_str());
        doubled_tenant::warn(client.as_ref(), tenant, usernames).await;
        if let Some(client) = client {
            if files.acl.is_some() {
                upload::filter_wide_subscriptions(&client, tenant).await?;
            }
            upload::create_policies(&client, tenant, &mut found).await?;
            upload::create_credentials(&client, tenant, &mut found).await?;
        } else if files.acl.is_some() {
            note("the tenant would get the setting wide_subscriptions=filter");
        }
        report::print_result(&found, files, self.api.output, self.dry_run)
    }
}

impl Source {
    /// The tenant, the files, and what is in them.
    fn read(&self) -> anyhow::Result<(&str, Files<'_>, Found)> {
        match self {
            Self::Mosquitto {
                tenant,
                dynamic_security: Some(file),
                ..
            } => {
                let found = mosquitto::dynamic_security::read(&read(file)?);
                let found = found.with_context(|| format!("reading {}", file.display()))?;
                let (users, acl) = (file.as_path(), Some(file.as_path()));
                Ok((tenant, Files { users, acl }, found))
            }
            Self::Mosquitto {
                tenant,
                passwords,
                acl,
                dynamic_security: None,
            } => {
                let passwords = passwords.as_deref().context("--passwords is missing")?;
                let files = Files {
                    users: passwords,
                    acl: acl.as_deref(),
                };
                let (passwords, acl) = (read(passwords)?, files.acl.map(read).transpose()?);
                Ok((tenant, files, mosquitto::read(&passwords, acl.as_deref())))
            }
            Self::Emqx {
                tenant,
                file,
                options,
            } => {
                let found = emqx::read(&read(file)?, options);
                let found = found.with_context(|| format!("reading {}", file.display()))?;
                Ok((
                    tenant,
                    Files {
                        users: file,
                        acl: None,
                    },
                    found,
                ))
            }
        }
    }
}

fn read(file: &Path) -> anyhow::Result<Vec<u8>> {
    let context = || format!("reading {}", file.display());
    let opened = std::fs::File::open(file).with_context(context)?;
    let mut bytes = Vec::new();
    let mut bounded = opened.take(FILE_BYTES_MAX + 1);
    let count = bounded.read_to_end(&mut bytes).with_context(context)?;
    ensure!(
        u64::try_from(count)? <= FILE_BYTES_MAX,
        "{} has over {FILE_BYTES_MAX} bytes: split it",
        file.display()
    );
    Ok(bytes)
}
