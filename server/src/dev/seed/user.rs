//! Creates the two users of a new installation. Both own its organization, and one is also an administrator of the platform.
//!
//! The password is stored only after the API has accepted it. If it is missing although the user exists, the next start
//! sets a new one.

use std::path::Path;

use serde::Serialize;
use serde_json::json;
use tessera_api_types::context::ADMIN_EMAIL;
use tessera_api_types::{
    ErrorCode, InvitationCreate, Link, MemberRole, OrganizationLimitsPut, PlatformRole, Secret,
    UserPatch,
};
use tessera_sdk::rest::untyped::UntypedRequest;
use tessera_sdk::rest::{Client, Error};
use tessera_tenancy::encode_hex;

use super::{ORGANIZATION, SeedError, api, if_found};
use crate::dev::folder::DataFolder;
use crate::dev::private_file;

const OWNER_EMAIL: &str = "demo@example.com";
/// The number of random bytes in the password, which is written in hexadecimal.
const PASSWORD_LEN: usize = 12;
/// The most plans that the limits of an organization can name.
const PLANS_MAX: usize = 100;

/// Who can sign in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Users {
    /// Has the rights of a customer.
    #[serde(rename = "user")]
    pub(crate) owner: User,
    pub(crate) admin: User,
    /// Signs the administrator in to the console, once.
    pub(crate) console_link: String,
}

/// What a user signs in with.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct User {
    pub(crate) email: &'static str,
    pub(crate) password: Secret,
}

/// Makes sure that the users exist, and that the folder has their passwords. `visitor` is a client without a key.
pub(crate) async fn ensure_users(
    platform: &Client,
    visitor: &Client,
    folder: &DataFolder,
) -> Result<Users, SeedError> {
    let (owner_file, admin_file) = (folder.key("user.key"), folder.key("admin.key"));
    if !exists(platform, OWNER_EMAIL).await? {
        let lifted = lift_limits(platform).await;
        lifted.map_err(api("lifting the limits of the organization"))?;
    }
    let owner = ensure_user(platform, visitor, (OWNER_EMAIL, None), &owner_file).await?;
    let admin = ensure_user(
        platform,
        visitor,
        (ADMIN_EMAIL, Some(PlatformRole::Admin)),
        &admin_file,
    )
    .await?;
    let link = platform.api().create_sign_in_link(ADMIN_EMAIL).await;
    let console_link = link.map_err(api("creating the link to the console"))?.url;
    Ok(Users {
        owner,
        admin,
        console_link,
    })
}

async fn ensure_user(
    platform: &Client,
    visitor: &Client,
    (email, platform_role): (&'static str, Option<PlatformRole>),
    password_file: &Path,
) -> Result<User, SeedError> {
    let exists = exists(platform, email).await?;
    let link = match std::fs::read_to_string(password_file) {
        Ok(password) if exists => {
            let password = Secret::new(password.trim().to_owned());
            return Ok(User { email, password });
        }
        Err(_) if exists => platform
            .api()
            .create_password_reset_link(email)
            .await
            .map(Some),
        Ok(_) | Err(_) => invite_owner(platform, email).await,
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
    if platform_role.is_some() {
        let mut patch = UserPatch::default();
        patch.platform_role = Some(platform_role);
        let updated = platform.api().update_user(email, &patch).await;
        updated.map_err(api("giving the user a role of the platform"))?;
    }
    private_file::replace(password_file, password.expose().as_bytes()).map_err(cannot_write)?;
    Ok(User { email, password })
}

async fn exists(platform: &Client, email: &str) -> Result<bool, SeedError> {
    let found = if_found(platform.api().get_user(email).await);
    Ok(found.map_err(api("reading the user"))?.is_some())
}

async fn lift_limits(platform: &Client) -> Result<(), Error> {
    let plans = platform.api().list_plans().collect(PLANS_MAX).await?;
    let mut limits = OrganizationLimitsPut::default();
    (limits.tenants, limits.members) = (Some(None), Some(None));
    limits.plans = Some(plans.iter().map(|plan| plan.slug.to_string()).collect());
    platform
        .api()
        .put_organization_limits(ORGANIZATION, &limits)
        .await
        .map(drop)
}

async fn invite_owner(platform: &Client, email: &str) -> Result<Option<Link>, Error> {
    let mut invitation = InvitationCreate::new(email, MemberRole::Owner);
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

#[cfg(test)]
pub(crate) fn example() -> Users {
    let user = |email, password: &str| User {
        email,
        password: Secret::new(password.to_owned()),
    };
    Users {
        owner: user(OWNER_EMAIL, "0123"),
        admin: user(ADMIN_EMAIL, "4567"),
        console_link: "http://127.0.0.1:7880/console/link#token=tsl_x".to_owned(),
    }
}
