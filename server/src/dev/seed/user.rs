//! Creates the user of a new installation, who owns its organization.
//!
//! The password is stored only after the API has accepted it. If it is missing although the user exists, the next start
//! sets a new one.

use std::path::Path;

use serde::Serialize;
use serde_json::json;
use tessera_api_types::{
    ErrorCode, InvitationCreate, Link, MemberRole, OrganizationLimitsPut, Secret,
};
use tessera_sdk::rest::untyped::UntypedRequest;
use tessera_sdk::rest::{Client, Error};
use tessera_tenancy::encode_hex;

use super::{ORGANIZATION, SeedError, api};
use crate::dev::private_file;

const EMAIL: &str = "demo@example.com";
/// The number of random bytes in the password, which is written in hexadecimal.
const PASSWORD_LEN: usize = 12;
/// The most plans that the limits of an organization can name.
const PLANS_MAX: usize = 100;

/// What the user signs in with.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct User {
    pub(crate) email: &'static str,
    pub(crate) password: Secret,
}

impl User {
    pub(crate) const fn new(password: Secret) -> Self {
        Self {
            email: EMAIL,
            password,
        }
    }
}

/// Makes sure that the user exists, and that `password_file` has its password. `visitor` is a client without a key.
pub(crate) async fn ensure_user(
    platform: &Client,
    visitor: &Client,
    password_file: &Path,
) -> Result<User, SeedError> {
    let exists = match platform.api().get_user(EMAIL).await {
        Ok(_) => true,
        Err(error) if error.code() == Some(ErrorCode::NotFound) => false,
        Err(error) => return Err(api("reading the user")(error)),
    };
    let link = match std::fs::read_to_string(password_file) {
        Ok(password) if exists => return Ok(User::new(Secret::new(password.trim().to_owned()))),
        Err(_) if exists => platform
            .api()
            .create_password_reset_link(EMAIL)
            .await
            .map(Some),
        Ok(_) | Err(_) => invite_owner(platform).await,
    };
    let link = link.map_err(api("creating a link for the user"))?;
    let link = link.ok_or(SeedError::NoLink)?;
    let cannot_write = |source| SeedError::Write {
        path: password_file.display().to_string(),
        source,
    };
    private_file::remove(password_file).map_err(cannot_write)?;
    let password = new_password().map_err(cannot_write)?;
    let set = set_password(visitor, &link, &password).await;
    set.map_err(api("setting the user's password"))?;
    private_file::replace(password_file, password.expose().as_bytes()).map_err(cannot_write)?;
    Ok(User::new(password))
}

/// Lifts the limits of the organization, and returns the link that makes its owner.
async fn invite_owner(platform: &Client) -> Result<Option<Link>, Error> {
    let plans = platform.plans().collect(PLANS_MAX).await?;
    let mut limits = OrganizationLimitsPut::default();
    (limits.tenants, limits.members) = (Some(None), Some(None));
    limits.plans = Some(plans.iter().map(|plan| plan.slug.to_string()).collect());
    platform
        .api()
        .put_organization_limits(ORGANIZATION, &limits)
        .await?;
    let mut invitation = InvitationCreate::new(EMAIL, MemberRole::Owner);
    invitation.show_link = true;
    let created = platform
        .api()
        .create_invitation(ORGANIZATION, &invitation)
        .await?;
    Ok(created.value.link)
}

fn new_password() -> std::io::Result<Secret> {
    let mut random = [0; PASSWORD_LEN];
    getrandom::fill(&mut random).map_err(std::io::Error::other)?;
    Ok(Secret::new(encode_hex(&random)))
}

/// The SDK's own method never repeats this request, because the session would be lost. Here only the password matters.
async fn set_password(visitor: &Client, link: &Link, password: &Secret) -> Result<(), Error> {
    let request = UntypedRequest {
        method: "POST".to_owned(),
        segments: ["v1", "login", "link"].map(str::to_owned).into(),
        body: Some(json!({"token": link.token, "password": password})),
        is_repeatable: true,
        ..UntypedRequest::default()
    };
    match request.call(visitor)?.await {
        // An attempt whose response was lost has used the link up.
        Err(error) if error.code() == Some(ErrorCode::LinkExpired) => Ok(()),
        outcome => outcome.map(drop),
    }
}
