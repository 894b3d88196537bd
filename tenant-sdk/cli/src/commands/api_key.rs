//! `tessera api-key`: API keys of a tenant, an organization or the platform.

use anyhow::{Context as _, anyhow, ensure};
use tessera_api_types::{ApiKeyDetails, CreatedApiKey, NewApiKey, Role};
use tessera_sdk::rest::{Client, Error};
use tessera_tenancy::{GeneratedSecret, SecretKind};
use time::OffsetDateTime;

use super::owner::Owner;
use crate::access::ApiArgs;
use crate::exit::WrongArgument;
use crate::output::{Table, note, print, print_text, word};
use crate::units::{future_time, time_text};

/// The most API keys that are listed.
const API_KEYS_MAX: usize = 100_000;

#[derive(Debug, clap::Args)]
pub(crate) struct ApiKeyArgs {
    #[command(flatten)]
    api: ApiArgs,
    /// Manage the keys of this tenant (ID or slug). Default: platform keys.
    #[arg(long, global = true)]
    tenant: Option<String>,
    /// Manage the keys of this organization (ID or slug). They work in all its tenants.
    #[arg(long, global = true, conflicts_with = "tenant")]
    organization: Option<String>,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    /// List API keys, without their secrets.
    List,
    /// Show an API key, without its secret.
    Get {
        /// ID, as shown in the list.
        key: String,
    },
    /// Create an API key. Its secret is shown only once.
    Create(CreateArgs),
    /// Generate a key for `tessera control --bootstrap-platform-key-file`, offline.
    ///
    /// The key becomes valid when a control plane starts with it.
    Generate,
    /// Revoke an API key.
    Delete {
        /// ID, as shown in the list.
        key: String,
    },
}

#[derive(Debug, clap::Args)]
struct CreateArgs {
    /// Display name.
    name: String,
    /// Role of the key. Required for a platform key. Default for others: admin.
    #[arg(long, value_enum)]
    role: Option<RoleName>,
    /// Restrict the key to this scope, such as credentials:write. Repeatable. Organization keys can also have
    /// tenants:create, tenants:delete, tenants:control, plans:assign, billing:read and billing:write.
    #[arg(long = "scope", value_name = "SCOPE", value_delimiter = ',')]
    scopes: Vec<String>,
    /// When the key expires: after a duration such as 90d, at a date, or at a time such as 2027-01-01T12:00:00Z.
    #[arg(long, alias = "expires-in", value_name = "TIME", value_parser = future_time)]
    expires: Option<OffsetDateTime>,
}

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
enum RoleName {
    /// Full access to its tenants, or to the platform.
    Admin,
    /// Read-only access.
    Viewer,
    /// For an organization: as admin, and it also creates, limits, suspends and deletes tenants.
    Backend,
}

/// The keys of one owner.
struct Keys {
    client: Client,
    owner: Owner,
}

impl ApiKeyArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let format = self.api.output;
        let keys = || {
            anyhow::Ok(Keys {
                client: self.api.client()?,
                owner: match (&self.tenant, &self.organization) {
                    (Some(tenant), _) => Owner::Tenant(tenant.clone()),
                    (None, Some(organization)) => Owner::Organization(organization.clone()),
                    (None, None) => Owner::Platform,
                },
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
            Action::Create(args) => {
                let keys = keys()?;
                let made = keys.create(args).await;
                let made = made.context("creating an API key")?;
                print(format, &made, || {
                    let mut table = Table::new(&["name", "key", "id", "role", "reach"]);
                    let (name, id) = (made.key.name.clone(), made.key.id.to_string());
                    let secret = made.secret.expose().to_owned();
                    table.row([name, secret, id, word(made.key.role), keys.reach()]);
                    table
                })?;
                note("Store the key now: it cannot be shown again.");
                Ok(())
            }
            Action::Generate => {
                ensure!(
                    self.tenant.is_none() && self.organization.is_none(),
                    "only the first key of the platform is generated: use `api-key create` for others"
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
    fn reach(&self) -> String {
        match &self.owner {
            Owner::Platform => "the platform: all tenants".to_owned(),
            Owner::Organization(name) => format!("organization {name}"),
            Owner::Tenant(name) => format!("tenant {name}"),
        }
    }

    async fn list(&self) -> Result<Vec<ApiKeyDetails>, Error> {
        let api = self.client.api();
        match &self.owner {
            Owner::Platform => api.list_platform_api_keys().collect(API_KEYS_MAX).await,
            Owner::Organization(name) => {
                api.list_organization_api_keys(name)
                    .collect(API_KEYS_MAX)
                    .await
            }
            Owner::Tenant(name) => api.list_api_keys(name).collect(API_KEYS_MAX).await,
        }
    }

    async fn get(&self, key: &str) -> Result<ApiKeyDetails, Error> {
        let api = self.client.api();
        let found = match &self.owner {
            Owner::Platform => api.get_platform_api_key(key).await,
            Owner::Organization(name) => api.get_organization_api_key(name, key).await,
            Owner::Tenant(name) => api.get_api_key(name, key).await,
        };
        Ok(found?.value)
    }

    async fn create(&self, args: CreateArgs) -> anyhow::Result<CreatedApiKey> {
        let name = args.name;
        if matches!(self.owner, Owner::Platform) && args.role.is_none() {
            let advice = "give --tenant or --organization; a platform key reaches all tenants, and needs --role";
            return Err(WrongArgument(advice.to_owned()).into());
        }
        let mut new = match (&self.owner, args.role.unwrap_or(RoleName::Admin)) {
            (Owner::Platform, RoleName::Admin) => NewApiKey::new(name, Role::PlatformAdmin),
            (Owner::Platform, RoleName::Viewer) => NewApiKey::new(name, Role::PlatformViewer),
            (Owner::Organization(_) | Owner::Tenant(_), RoleName::Admin) => {
                NewApiKey::new(name, Role::TenantAdmin)
            }
            (Owner::Organization(_) | Owner::Tenant(_), RoleName::Viewer) => {
                NewApiKey::new(name, Role::TenantViewer)
            }
            (Owner::Organization(_), RoleName::Backend) => NewApiKey::backend(name),
            (Owner::Platform | Owner::Tenant(_), RoleName::Backend) => {
                return Err(
                    WrongArgument("the role backend needs --organization".to_owned()).into(),
                );
            }
        };
        if !args.scopes.is_empty() {
            new.scopes = Some(args.scopes);
        }
        new.expires_at = args.expires;
        let api = self.client.api();
        let created = match &self.owner {
            Owner::Platform => api.create_platform_api_key(&new).await,
            Owner::Organization(name) => api.create_organization_api_key(name, &new).await,
            Owner::Tenant(name) => api.create_api_key(name, &new).await,
        };
        Ok(created?.value)
    }

    async fn delete(&self, key: &str) -> Result<(), Error> {
        let api = self.client.api();
        match &self.owner {
            Owner::Platform => api.delete_platform_api_key(key).await,
            Owner::Organization(name) => api.delete_organization_api_key(name, key).await,
            Owner::Tenant(name) => api.delete_api_key(name, key).await,
        }
    }
}

fn table(keys: &[ApiKeyDetails]) -> Table {
    let mut table = Table::new(&["name", "role", "begins with", "id", "last used", "expires"])
        .with_optional(&["begins with", "last used", "expires"]);
    let time = |time: Option<OffsetDateTime>| time.map_or_else(|| "never".to_owned(), time_text);
    for key in keys {
        table.row([
            key.name.clone(),
            word(key.role),
            format!("tsk_{}", key.key_id.as_str()),
            key.id.to_string(),
            time(key.last_used_at),
            time(key.expires_at),
        ]);
        if let Some(scopes) = &key.scopes {
            table.details(&[format!("scopes: {}", scopes.join(" "))]);
        }
    }
    table
}
