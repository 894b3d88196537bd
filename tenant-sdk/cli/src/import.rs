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
//! - No device may do more than before. If one may do less, or a rule is left out, the import ends with an error.
//! - Time and memory grow with the file, and no faster.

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
use found::{Found, Rights};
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
    /// may read. Users without a password become credentials without a secret, for devices with certificates.
    Mosquitto {
        /// Tenant ID or slug.
        tenant: String,
        /// `password_file` in mosquitto's configuration.
        #[arg(
            long,
            value_name = "FILE",
            required_unless_present_any = ["dynamic_security", "acl"]
        )]
        passwords: Option<PathBuf>,
        /// `acl_file` in mosquitto's configuration.
        #[arg(long, value_name = "FILE", conflicts_with = "given_rights")]
        acl: Option<PathBuf>,
        /// `plugin_opt_config_file` of the dynamic security plugin, with clients, groups and roles.
        #[arg(long, value_name = "FILE", conflicts_with_all = ["passwords", "acl", "given_rights"])]
        dynamic_security: Option<PathBuf>,
        /// The version that uses the files. Needed only for rules that 2.0 and 2.1 read differently.
        #[arg(long, value_name = "VERSION")]
        mosquitto_version: Option<mosquitto::Version>,
        #[command(flatten)]
        rights: RightsArgs,
    },
    /// Import the users of EMQX, from its built-in database or from a table of PostgreSQL or MySQL.
    ///
    /// The file is CSV or JSON with `user_id` or `username`, and with `password_hash` and `salt` or with `password`. Or
    /// it is what `emqx_ctl data export` of EMQX 4 writes. EMQX's rules are not imported, so give --policy or
    /// --everything. Superusers may do everything in the tenant.
    Emqx {
        /// Tenant ID or slug.
        tenant: String,
        /// File to import.
        file: PathBuf,
        #[command(flatten)]
        rights: RightsArgs,
        #[command(flatten)]
        options: emqx::Options,
    },
}

// What users may do for whom the files do not say it.
#[derive(Debug, clap::Args)]
#[group(id = "given_rights", multiple = false)]
struct RightsArgs {
    /// Shared policy for users whose rights are not in the file.
    #[arg(long, value_name = "NAME")]
    policy: Option<String>,
    /// Let users whose rights are not in the file do everything in the tenant.
    #[arg(long)]
    everything: bool,
}

/// The arguments of `tessera credential import`.
#[derive(Debug, clap::Args)]
pub(crate) struct CredentialFileArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// CSV with the columns `username` and `password` or `password_hash`, and optionally `policy`, `labels` and
    /// `label.NAME`. Or JSON: `{"credentials": [{"username": "…", "password_hash": "…"}]}`.
    file: PathBuf,
    #[command(flatten)]
    rights: RightsArgs,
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
        let file = credential_file::read(&read(&self.file)?, &self.rights.given());
        let mut file = file.with_context(|| format!("reading {}", self.file.display()))?;
        for remark in &file.remarks {
            note(&remark.text);
        }
        let usernames = file.entries.iter().map(|one| &*one.credential.username);
        doubled_tenant::warn(Some(client), &self.tenant, usernames).await;
        let outcome = if self.dry_run {
            let count = credentials::check(client, &self.tenant, &mut file).await;
            count.map(|count| format!("would be created: {count}"))
        } else {
            let count = credentials::create(client, &self.tenant, &mut file, wait).await;
            count.map(|count| format!("created: {count}"))
        };
        credentials::print_result(outcome, file.refusals, format)
    }
}

impl RightsArgs {
    fn given(&self) -> Rights {
        match &self.policy {
            Some(name) => Rights::ExistingPolicy(name.clone()),
            None if self.everything => Rights::Everything,
            None => Rights::Unnamed,
        }
    }

    /// `missing` says why users have no rights, and what to do.
    fn complete(&self, found: &mut Found, missing: &str) -> anyhow::Result<()> {
        let given = self.given();
        ensure!(
            !found.has_unread_rules || given != Rights::Everything,
            "--everything would allow what the rules of the file deny: write a policy, and give --policy"
        );
        let devices = found.devices.iter_mut();
        for device in devices.filter(|device| device.rights == Rights::Unnamed) {
            ensure!(given != Rights::Unnamed, "{missing}");
            device.rights = given.clone();
        }
        Ok(())
    }
}

impl ImportArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (tenant, files, mut found) = self.source.read()?;
        if let Err(error) = self.import(tenant, files, &mut found).await {
            report::print_remarks(&found, files);
            return Err(error);
        }
        report::print_result(&found, files, self.api.output, self.dry_run)
    }

    async fn import(
        &self,
        tenant: &str,
        files: Files<'_>,
        found: &mut Found,
    ) -> anyhow::Result<()> {
        self.source.complete(found)?;
        let client = (!self.dry_run).then(|| self.api.client()).transpose()?;
        let usernames = found.devices.iter().map(|one| one.username.as_str());
        doubled_tenant::warn(client.as_ref(), tenant, usernames).await;
        if let Some(client) = client {
            if files.acl.is_some() {
                upload::filter_wide_subscriptions(&client, tenant).await?;
            }
            upload::create_policies(&client, tenant, found).await?;
            upload::create_credentials(&client, tenant, found).await?;
        } else if files.acl.is_some() {
            note("the tenant would get the setting wide_subscriptions=filter");
        }
        Ok(())
    }
}

impl Source {
    /// The tenant, the files, and what is in them.
    fn read(&self) -> anyhow::Result<(&str, Files<'_>, Found)> {
        let (tenant, users, acl, found) = match self {
            Self::Mosquitto {
                tenant,
                dynamic_security: Some(file),
                mosquitto_version,
                ..
            } => {
                let found = mosquitto::dynamic_security::read(&read(file)?, *mosquitto_version);
                (tenant, file.as_path(), Some(file.as_path()), found)
            }
            Self::Mosquitto {
                tenant,
                passwords,
                acl,
                mosquitto_version,
                ..
            } => {
                let (passwords, acl) = (passwords.as_deref(), acl.as_deref());
                let users = passwords.or(acl).context("give --passwords or --acl")?;
                let (logins, rules) =
                    (passwords.map(read).transpose()?, acl.map(read).transpose()?);
                let found =
                    mosquitto::read(logins.as_deref(), rules.as_deref(), *mosquitto_version);
                return Ok((tenant, Files { users, acl }, found?));
            }
            Self::Emqx {
                tenant,
                file,
                options,
                ..
            } => (
                tenant,
                file.as_path(),
                None,
                emqx::read(&read(file)?, options),
            ),
        };
        let found = found.with_context(|| format!("reading {}", users.display()))?;
        Ok((tenant, Files { users, acl }, found))
    }

    /// Applies the options that say or check what the files do not.
    fn complete(&self, found: &mut Found) -> anyhow::Result<()> {
        match self {
            Self::Mosquitto { rights, .. } => rights.complete(
                found,
                "a password file does not say what its users may do: give --acl, --policy or --everything",
            ),
            Self::Emqx { rights, options, .. } => {
                options.test(found)?;
                rights.complete(
                    found,
                    "EMQX's rules are not imported, so say what its users may do: give --policy or --everything",
                )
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
