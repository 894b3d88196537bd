//! `tessera credential`: the logins of a tenant's devices.

use anyhow::Context as _;
use tessera_api_types::{
    CreatedCredential, CredentialChange, CredentialDetails, NewCredential, Secret, SecretForm,
};
use tessera_sdk::rest::{Api, Client, Error, Versioned};
use tessera_tenancy::{KeyId, ObjectName};

use super::client::time_text;
use super::login_args::{LoginArgs, SecretFormArgs};
use super::owner::with_options;
use super::policy_args::{PolicyArgs, policy_text};
use super::tenant::key_value;
use super::{WaitArgs, note_applied};
use crate::access::ApiArgs;
use crate::commands::objects::note_if_later;
use crate::import::CredentialFileArgs;
use crate::output::{Format, Table, note, print};

/// The most credentials that are listed.
const CREDENTIALS_MAX: usize = 100_000;

#[derive(Debug, clap::Args)]
pub(crate) struct CredentialArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List a tenant's credentials.
    List(ListArgs),
    /// Show a credential.
    Get {
        /// Tenant ID or slug.
        tenant: String,
        /// Credential ID or username.
        credential: String,
    },
    /// Create a credential. Its secret is shown only once.
    Create(Box<CreateArgs>),
    /// Change a credential's permissions. Applies to connected devices immediately.
    #[command(group(clap::ArgGroup::new("rights").required(true).multiple(true).args(["allow", "deny", "policy", "everything"])))]
    Policy {
        /// Tenant ID or slug.
        tenant: String,
        /// Credential ID or username.
        credential: String,
        #[command(flatten)]
        policy: PolicyArgs,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Change a credential's password or certificates. A new password ends the previous one and its connections.
    Login(Box<ChangeLoginArgs>),
    /// Set or remove labels. If the policy uses one as `{label.NAME}`, connected devices follow at once.
    Label(LabelArgs),
    /// Import credentials from a CSV or JSON file.
    ///
    /// Valid entries are created. Rejected entries are listed, and the exit code is then 1.
    Import {
        #[command(flatten)]
        import: CredentialFileArgs,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Generate a new secret, shown only once. The previous one stays valid until you revoke it or rotate again.
    Rotate {
        /// Tenant ID or slug.
        tenant: String,
        /// Credential ID or username.
        credential: String,
        #[command(flatten)]
        secret_form: SecretFormArgs,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Revoke one secret, and disconnect the devices that use it.
    #[command(alias = "revoke-secret")]
    Revoke(RevokeArgs),
    /// Delete a credential and disconnect its devices. Their published messages are kept.
    Delete {
        /// Tenant ID or slug.
        tenant: String,
        /// Credential ID or username.
        credential: String,
        /// Also discard the retained and queued messages that its devices published.
        #[arg(long)]
        purge_messages: bool,
        #[command(flatten)]
        wait: WaitArgs,
    },
}

#[derive(Debug, clap::Args)]
struct ListArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Filter by exact username.
    #[arg(long, value_name = "NAME")]
    username: Option<String>,
    /// Filter by username prefix.
    #[arg(long, value_name = "TEXT")]
    prefix: Option<String>,
    /// Filter by label.
    #[arg(long, value_name = "KEY[=VALUE]")]
    label: Option<String>,
    /// Only credentials with a connected device, or with `=false` those without.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    online: Option<bool>,
}

#[derive(Debug, clap::Args)]
struct CreateArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Device username, without the tenant prefix.
    username: String,
    #[command(flatten)]
    login: LoginArgs,
    #[command(flatten)]
    secret_form: SecretFormArgs,
    /// Generate a secret in addition to the password or certificate.
    #[arg(long)]
    with_secret: bool,
    /// Generate no secret. The credential then gives its policy and labels to whoever logs in under its name through a
    /// certificate authority, token issuer or login webhook.
    #[arg(long, conflicts_with_all = ["with_secret", "short_secret"])]
    no_secret: bool,
    /// Label to add. Repeatable.
    #[arg(long = "label", value_name = "KEY=VALUE", value_parser = key_value)]
    labels: Vec<(String, String)>,
    #[command(flatten)]
    policy: PolicyArgs,
    #[command(flatten)]
    wait: WaitArgs,
}

#[derive(Debug, clap::Args)]
struct ChangeLoginArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Credential ID or username.
    credential: String,
    #[command(flatten)]
    login: LoginArgs,
    /// Revoke all passwords.
    #[arg(long, conflicts_with_all = ["password_file", "password_hash_file"])]
    end_passwords: bool,
    /// Revoke all client certificates.
    #[arg(long, conflicts_with = "certificates")]
    end_certificates: bool,
    /// Revoke all secrets.
    #[arg(long)]
    end_secrets: bool,
    #[command(flatten)]
    wait: WaitArgs,
}

#[derive(Debug, clap::Args)]
struct LabelArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Credential ID or username.
    credential: String,
    /// Labels to set.
    #[arg(value_name = "KEY=VALUE", value_parser = key_value, required_unless_present = "remove")]
    labels: Vec<(String, String)>,
    /// A label to remove. Repeatable.
    #[arg(long, value_name = "KEY")]
    remove: Vec<String>,
    #[command(flatten)]
    wait: WaitArgs,
}

#[derive(Debug, clap::Args)]
struct RevokeArgs {
    /// Tenant ID or slug.
    tenant: String,
    /// Credential ID or username.
    credential: String,
    /// Key ID of the secret. `tessera credential get` lists them, newest first.
    #[arg(value_parser = key_id)]
    key_id: KeyId,
    #[command(flatten)]
    wait: WaitArgs,
}

/// A whole secret is refused here, before it gets into a URL and the logs of a proxy.
fn key_id(text: &str) -> Result<KeyId, &'static str> {
    text.parse().map_err(
        |_| "must be 8 letters and digits, as `tessera credential get` shows under SECRETS",
    )
}

impl RevokeArgs {
    async fn run(self, api: Api<'_>) -> anyhow::Result<()> {
        let (credential, key_id) = (&self.credential, self.key_id.as_str());
        let call = api.revoke_credential_secret_by_query(&self.tenant, credential, key_id);
        let done = call.wait(self.wait.wait()).await;
        let done = done.with_context(|| format!("revoking a secret of {credential}"))?;
        note_applied("revoked", done.map(|accepted| accepted.applied));
        Ok(())
    }
}

impl CredentialArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let client = self.api.client()?;
        let (api, format) = (client.api(), self.api.output);
        match self.action {
            Action::List(list) => list.run(&client, format).await,
            Action::Get { tenant, credential } => {
                let found = api.get_credential_by_query(&tenant, &credential).await;
                let found = found.with_context(|| format!("reading credential {credential}"))?;
                let found = found.value;
                print(format, &found, || table(std::slice::from_ref(&found)))
            }
            Action::Create(create) => create.run(&client, format).await,
            Action::Policy {
                tenant,
                credential,
                policy,
                wait,
            } => {
                let mut to = CredentialChange::default();
                let rules;
                (rules, to.policy_name, to.everything) = policy.choice();
                to.policy = rules.map(Some);
                change(api, &tenant, format, &credential, &to, wait).await
            }
            Action::Login(login) => login.run(&client, format).await,
            Action::Label(label) => label.run(&client, format).await,
            Action::Import { import, wait } => import.run(&client, format, wait.wait()).await,
            Action::Rotate {
                tenant,
                credential,
                secret_form,
                wait,
            } => {
                let made = rotate(api, &tenant, &credential, secret_form.form(), wait).await;
                let made = made.with_context(|| format!("rotating credential {credential}"))?;
                show_secret(format, "rotated", &made)
            }
            Action::Revoke(revoke) => revoke.run(api).await,
            Action::Delete {
                tenant,
                credential,
                purge_messages,
                wait,
            } => delete(api, &tenant, &credential, purge_messages, wait).await,
        }
    }
}

impl ListArgs {
    async fn run(self, client: &Client, format: Format) -> anyhow::Result<()> {
        let tenant = &self.tenant;
        let mut listing = client.api().list_credentials(tenant);
        if let Some(username) = &self.username {
            listing = listing.username(username);
        }
        if let Some(prefix) = &self.prefix {
            listing = listing.prefix(prefix);
        }
        if let Some(label) = &self.label {
            listing = listing.label(label);
        }
        if let Some(online) = self.online {
            listing = listing.online(online);
        }
        let found = listing.collect(CREDENTIALS_MAX).await;
        let found = found.with_context(|| format!("listing credentials of {tenant}"))?;
        print(format, &found, || table(&found))
    }
}

impl CreateArgs {
    async fn run(self, client: &Client, format: Format) -> anyhow::Result<()> {
        let username = &self.username;
        let mut new = NewCredential::new(username.as_str());
        (new.policy, new.policy_name, new.everything) = self.policy.choice();
        self.login.add_to(&mut new)?;
        new.secret_form = self.secret_form.form();
        new.secret = (self.with_secret || self.no_secret).then_some(self.with_secret);
        new.labels = self.labels.into_iter().collect();
        let call = client.api().create_credential(&self.tenant, &new);
        let made = call.wait(self.wait.wait()).await;
        let made = made.with_context(|| format!("creating credential {username}"))?;
        show_secret(format, "created", &made)
    }
}

impl ChangeLoginArgs {
    async fn run(self, client: &Client, format: Format) -> anyhow::Result<()> {
        let mut to = self.login.change()?;
        let ends_some = self.end_passwords || self.end_certificates || self.end_secrets;
        anyhow::ensure!(
            ends_some || !self.login.is_empty(),
            "nothing to change: see --help"
        );
        if self.end_passwords {
            to.password = Some(None);
        }
        if self.end_certificates {
            to.certificates = Some(Vec::new());
        }
        to.secret = self.end_secrets.then_some(false);
        change(
            client.api(),
            &self.tenant,
            format,
            &self.credential,
            &to,
            self.wait,
        )
        .await
    }
}

impl LabelArgs {
    async fn run(self, client: &Client, format: Format) -> anyhow::Result<()> {
        let set = self
            .labels
            .into_iter()
            .map(|(key, value)| (key, Some(value)));
        let removed = self.remove.into_iter().map(|key| (key, None));
        let mut to = CredentialChange::default();
        to.labels = Some(Some(set.chain(removed).collect()));
        change(
            client.api(),
            &self.tenant,
            format,
            &self.credential,
            &to,
            self.wait,
        )
        .await
    }
}

async fn rotate(
    api: Api<'_>,
    tenant: &str,
    credential: &str,
    form: SecretForm,
    wait: WaitArgs,
) -> Result<Versioned<CreatedCredential>, Error> {
    let call = api.rotate_credential_by_query(tenant, credential);
    let form = (form == SecretForm::Short).then_some("short");
    with_options!(call, secret_form: form)
        .wait(wait.wait())
        .await
}

async fn delete(
    api: Api<'_>,
    tenant: &str,
    credential: &str,
    purge_messages: bool,
    wait: WaitArgs,
) -> anyhow::Result<()> {
    let call = api.delete_credential_by_query(tenant, credential);
    let call = with_options!(call, purge: purge_messages.then_some("messages"));
    let done = call.wait(wait.wait()).await;
    let done = done.with_context(|| format!("deleting credential {credential}"))?;
    note_applied("deleted", done.map(|accepted| accepted.applied));
    Ok(())
}

async fn change(
    api: Api<'_>,
    tenant: &str,
    format: Format,
    credential: &str,
    to: &CredentialChange,
    wait: WaitArgs,
) -> anyhow::Result<()> {
    let changed = api
        .patch_credential_by_query(tenant, credential, to)
        .wait(wait.wait())
        .await;
    let changed = changed
        .with_context(|| format!("changing credential {credential}"))?
        .value;
    print(format, &changed, || table(std::slice::from_ref(&changed)))?;
    note_if_later(changed.needs_server_name);
    note_applied("changed", changed.applied);
    Ok(())
}

fn show_secret(format: Format, what: &str, made: &CreatedCredential) -> anyhow::Result<()> {
    note_if_later(made.credential.needs_server_name);
    print(format, made, || {
        let mut table = Table::new(&["mqtt user name", "mqtt password", "id"]);
        let (name, id) = (
            made.credential.mqtt_username.clone(),
            made.credential.id.to_string(),
        );
        let secret = made.secret.as_ref().map_or("-", Secret::expose);
        table.row([name, secret.to_owned(), id]);
        table
    })?;
    if made.secret.is_some() {
        note(
            "Save this secret now: it cannot be shown again. The device sends it as its password.",
        );
    }
    note_applied(what, made.credential.applied);
    Ok(())
}

fn table(credentials: &[CredentialDetails]) -> Table {
    let mut table = Table::new(&[
        "username",
        "mqtt user name",
        "policy",
        "secrets",
        "id",
        "last used",
        "labels",
    ])
    .with_optional(&["id", "mqtt user name", "labels", "last used"]);
    for credential in credentials {
        let policy_name = credential.policy_name.as_ref().map(ObjectName::as_str);
        let labels = credential.labels.iter();
        let labels = labels.map(|(key, value)| format!("{key}={value}"));
        table.row([
            credential.username.to_string(),
            credential.mqtt_username.clone(),
            policy_text(credential.policy.as_ref(), policy_name),
            logins(credential),
            credential.id.to_string(),
            credential
                .last_used_at
                .map_or_else(|| "-".to_owned(), time_text),
            labels.collect::<Vec<_>>().join(","),
        ]);
    }
    table
}

/// What its devices can log in with: key ids of secrets, methods of passwords, and the beginning of fingerprints.
fn logins(credential: &CredentialDetails) -> String {
    let secrets = credential.secrets.iter();
    let secrets = secrets.map(|secret| secret.key_id.to_string());
    let passwords = credential.passwords.iter();
    let passwords = passwords.map(|password| format!("password ({})", password.method));
    let certificates = credential.certificates.iter();
    let certificates =
        certificates.map(|one| format!("certificate {:.8}…", one.fingerprint.to_string()));
    let all: Vec<String> = secrets.chain(passwords).chain(certificates).collect();
    all.join(", ")
}
