//! `tessera api-key`: API keys of a tenant or of the platform.

use anyhow::{Context as _, anyhow, ensure};
use tessera_api_types::{ApiKey, ApiKeyCreate, ApiKeyWithSecret, Role};
use tessera_sdk::rest::{Client, Error};
use tessera_tenancy::{GeneratedSecret, SecretKind};

use crate::access::ApiArgs;
use crate::output::{Table, note, print, print_text};

/// The most API keys that are listed.
const API_KEYS_MAX: usize = 100_000;

#[derive(Debug, clap::Args)]
pub(crate) struct ApiKeyArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// The tenant whose keys are meant: its id or slug. Default: the keys of the platform.
    #[arg(long, global = true)]
    tenant: Option<String>,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// Lists the keys; their secrets are not shown.
    List,
    /// Shows one key without its secret.
    Get {
        /// Its id.
        key: String,
    },
    /// Creates a key and shows its secret. The secret cannot be shown again.
    Create {
        /// A name for people.
        name: String,
        /// What the key may do. Default: admin.
        #[arg(long, value_enum)]
        role: Option<RoleName>,
    },
    /// Prints a new key for `tessera control --bootstrap-platform-key-file`. It calls no API.
    ///
    /// The key opens nothing until a control plane is started with it.
    Generate,
    /// Deletes a key. Requests with it are refused from then on.
    Delete {
        /// Its id.
        key: String,
    },
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum RoleName {
    /// May read and change everything in its tenant, or on the platform.
    Admin,
    /// May only read.
    Viewer,
}

/// The keys of one tenant, or of the platform.
struct Keys {
    client: Client,
    tenant: Option<String>,
}

impl ApiKeyArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let format = self.api.output;
        let keys = || {
            anyhow::Ok(Keys {
                client: self.api.client()?,
                tenant: self.tenant.clone(),
            })
        };
        match self.action {
            Action::List => {
                let found = keys()?.list().await.context("listing API keys")?;
                print(format, &found, || table(&found))
            }
            Action::Get { key } => {
                let found = keys()?.get(&key).await;
                let found = found.with_context(|| format!("reading API key {key}"))?;
                print(format, &found, || table(std::slice::from_ref(&found)))
            }
            Action::Create { name, role } => {
                let made = keys()?.create(name, role.unwrap_or(RoleName::Admin)).await;
                let made = made.context("creating an API key")?;
                print(format, &made, || {
                    let mut table = Table::new(&["name", "key", "id"]);
                    let (name, id) = (made.key.name.clone(), made.key.id.to_string());
                    table.row([name, made.secret.expose().to_owned(), id]);
                    table
                })?;
                note("Store the key now: it cannot be shown again.");
                Ok(())
            }
            Action::Generate => {
                ensure!(
                    self.tenant.is_none(),
                    "only the first key of the platform is generated: use `api-key create` for a tenant"
                );
                let mut random = [0; _];
                getrandom::fill(&mut random)
                    .map_err(|error| anyhow!("no random bytes: {error}"))?;
                let key = GeneratedSecret::from_random(SecretKind::ApiKey, random);
                print_text(&format!("{}\n", key.expose()))
            }
            Action::Delete { key } => {
                let deleted = keys()?.delete(&key).await;
                deleted.with_context(|| format!("deleting API key {key}"))?;
                note("deleted");
                Ok(())
            }
        }
    }
}

impl Keys {
    async fn list(&self) -> Result<Vec<ApiKey>, Error> {
        let listing = match &self.tenant {
            Some(tenant) => self.client.tenant(tenant).api_keys(),
            None => self.client.platform_api_keys(),
        };
        listing.collect(API_KEYS_MAX).await
    }

    async fn get(&self, key: &str) -> Result<ApiKey, Error> {
        match &self.tenant {
            Some(tenant) => self.client.tenant(tenant).api_key(key).await,
            None => self.client.platform_api_key(key).await,
        }
    }

    async fn create(&self, name: String, role: RoleName) -> Result<ApiKeyWithSecret, Error> {
        let role = match (&self.tenant, role) {
            (Some(_), RoleName::Admin) => Role::TenantAdmin,
            (Some(_), RoleName::Viewer) => Role::TenantViewer,
            (None, RoleName::Admin) => Role::PlatformAdmin,
            (None, RoleName::Viewer) => Role::PlatformViewer,
        };
        let create = ApiKeyCreate { name, role };
        match &self.tenant {
            Some(tenant) => self.client.tenant(tenant).create_api_key(&create).await,
            None => self.client.create_platform_api_key(&create).await,
        }
    }

    async fn delete(&self, key: &str) -> Result<(), Error> {
        match &self.tenant {
            Some(tenant) => self.client.tenant(tenant).delete_api_key(key).await,
            None => self.client.delete_platform_api_key(key).await,
        }
    }
}

fn table(keys: &[ApiKey]) -> Table {
    let mut table = Table::new(&["name", "role", "begins with", "id"]);
    for key in keys {
        table.row([
            key.name.clone(),
            role_name(key.role).to_owned(),
            format!("tsk_{}", key.key_id.as_str()),
            key.id.to_string(),
        ]);
    }
    table
}

/// The name of the role in the API.
pub(crate) const fn role_name(role: Role) -> &'static str {
    match role {
        Role::PlatformAdmin => "platform-admin",
        Role::PlatformViewer => "platform-viewer",
        Role::TenantAdmin => "tenant-admin",
        Role::TenantViewer => "tenant-viewer",
    }
}
