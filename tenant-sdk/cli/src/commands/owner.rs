//! Whose usage, audit log, members or keys a command means.

use anyhow::Context as _;
use serde::Serialize;
use tessera_api_types::{Me, WhoamiDetails};
use tessera_sdk::rest::Client;

use crate::exit::WrongArgument;
use crate::output::note;

/// The status with which `whoami` refuses a user.
const FORBIDDEN: u16 = 403;

/// With the id or slug.
#[derive(Debug)]
pub(super) enum Owner {
    Platform,
    Organization(String),
    Tenant(String),
}

#[derive(Debug, clap::Args)]
pub(super) struct OwnerArgs {
    /// Tenant ID or slug.
    #[arg(long, global = true, conflicts_with = "organization")]
    tenant: Option<String>,
    /// Organization ID or slug. Default without --tenant: your own tenant, organization or platform.
    #[arg(long, global = true)]
    organization: Option<String>,
}

impl OwnerArgs {
    pub(super) async fn owner(&self, client: &Client) -> anyhow::Result<Owner> {
        match (&self.tenant, &self.organization) {
            (Some(tenant), _) => Ok(Owner::Tenant(tenant.clone())),
            (None, Some(organization)) => Ok(Owner::Organization(organization.clone())),
            (None, None) => Identity::of(client).await?.owner(),
        }
    }
}

/// Who calls the API.
#[derive(Debug, Serialize)]
#[serde(untagged)]
pub(super) enum Identity {
    Key(WhoamiDetails),
    User(Me),
}

impl Identity {
    pub(super) async fn of(client: &Client) -> anyhow::Result<Self> {
        match client.api().whoami().await {
            Err(error) if error.status() == Some(FORBIDDEN) => client
                .api()
                .get_me()
                .await
                .map(|me| Self::User(me.value))
                .context("reading your account"),
            key => key
                .map(Self::Key)
                .context("reading the name and role of the API key"),
        }
    }

    /// What it belongs to.
    pub(super) fn owner(self) -> anyhow::Result<Owner> {
        match self {
            Self::Key(key) => Ok(match (key.tenant, key.organization) {
                (Some(tenant), _) => Owner::Tenant(tenant.slug.to_string()),
                (None, Some(organization)) => Owner::Organization(organization.slug),
                (None, None) => Owner::Platform,
            }),
            Self::User(me) if me.user.platform_role.is_some() => Ok(Owner::Platform),
            Self::User(me) => only_organization(&me).map(Owner::Organization),
        }
    }

    /// Whether it is a key or a user of the operator.
    pub(super) const fn is_of_platform(&self) -> bool {
        match self {
            Self::Key(key) => key.tenant.is_none() && key.organization.is_none(),
            Self::User(me) => me.user.platform_role.is_some(),
        }
    }

    /// The one organization that it belongs to.
    pub(super) fn organization(self) -> anyhow::Result<String> {
        match self {
            Self::Key(key) => {
                let missing = || WrongArgument("give --organization".to_owned());
                Ok(key.organization.ok_or_else(missing)?.slug)
            }
            Self::User(me) => only_organization(&me),
        }
    }
}

/// Tells a user which roles the session lacks, and how to get them.
pub(super) fn note_unmet_requirements(me: &Me) {
    for unmet in &me.unmet_requirements {
        note(&unmet.detail);
    }
    if !me.unmet_requirements.is_empty() {
        note("then run `tessera sign-in` without an address, and approve it in that browser");
    }
}

fn only_organization(me: &Me) -> anyhow::Result<String> {
    let slugs: Vec<&str> = me
        .memberships
        .iter()
        .map(|membership| membership.slug.as_str())
        .collect();
    let fault = match slugs.as_slice() {
        [only] => return Ok((*only).to_owned()),
        [] => match me.unmet_requirements.first() {
            Some(unmet) => unmet.detail.clone(),
            None => "you are not a member of any organization".to_owned(),
        },
        several => format!("give --organization with one of {}", several.join(", ")),
    };
    Err(WrongArgument(fault).into())
}

/// `with_options!(request, from: a, to: b)` calls the methods `from` and `to` of a request for those of the options `a` and
/// `b` that are set. The requests of the three owners have the same methods, but no type in common.
macro_rules! with_options {
    ($request:expr, $($method:ident: $option:expr),+ $(,)?) => {{
        let mut request = $request;
        $(if let Some(value) = $option {
            request = request.$method(value);
        })+
        request
    }};
}
pub(super) use with_options;
