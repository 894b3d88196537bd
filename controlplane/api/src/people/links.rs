//! Issues links that can be used once, and says how to use them.

use tessera_api_types::{ErrorCode, Link, Secret};
use tessera_domain::EmailAddress;
use tessera_store::{LinkRequest, LinkRow, Tx};
use tessera_tenancy::{GeneratedSecret, LinkId, OrganizationId, SecretKind, ServerKey};

use crate::app::App;
use crate::error::ApiError;
use crate::mail::Mail;
use crate::public_url::PublicUrl;
use crate::random::{random_bytes, random_secret};

/// A new link with its token, of which only a digest is stored.
pub(crate) struct IssuedLink {
    pub(crate) row: LinkRow,
    pub(crate) token: GeneratedSecret,
}

pub(crate) async fn issue(
    tx: &mut Tx,
    key: &ServerKey,
    request: LinkRequest,
) -> Result<IssuedLink, ApiError> {
    let (id, token) = (
        LinkId::from_bytes(random_bytes()?),
        random_secret(SecretKind::Link)?,
    );
    let digest = key.digest(token.expose().as_bytes());
    let row = tx
        .create_link(id, token.key_id(), &digest, &request)
        .await?;
    Ok(IssuedLink { row, token })
}

/// The public URL, without which no link could be used.
pub(crate) fn require_public_url(app: &App) -> Result<&PublicUrl, ApiError> {
    let detail = "links are unavailable: the control plane was started without --public-url";
    let url = app.public_url.as_ref();
    url.ok_or_else(|| ApiError::new(ErrorCode::PublicUrlNeeded, detail))
}

/// A link as the caller who has made it is shown it.
pub(crate) fn shown(public_url: &PublicUrl, link: &IssuedLink) -> Link {
    let token = Secret::new(link.token.expose().to_owned());
    Link::new(token, url_of(public_url, link), link.row.expires_at)
}

/// The page of the console that uses a link. Browsers never send a fragment, so the token reaches no log of a proxy.
fn url_of(public_url: &PublicUrl, link: &IssuedLink) -> String {
    format!("{public_url}/console/link#token={}", link.token.expose())
}

/// Ends a mail with the button for a link, and with the way to use it without a browser. The token is in the mail only once.
pub(crate) fn add_to_mail(
    mail: Mail,
    label: &str,
    public_url: &PublicUrl,
    link: &IssuedLink,
) -> Mail {
    let until = link.row.expires_at.to_utc();
    let (date, hour, minute) = (until.date(), until.hour(), until.minute());
    let command = format!(
        "Without a browser, put the link in place of LINK: tessera sign-in --api-url {public_url} --link LINK"
    );
    mail.button(label, url_of(public_url, link))
        .paragraph(format!("This link works once, and expires on {date} at {hour:02}:{minute:02} UTC. Do not share it."))
        .text_only(command)
        .keep_for(link.row.purpose.lifetime())
}

/// Withdraws the invitation of an address to an organization or the platform. It could give back a role that was just taken.
pub(crate) async fn withdraw_invitation_of(
    tx: &mut Tx,
    email: &EmailAddress,
    organization: Option<OrganizationId>,
) -> Result<(), ApiError> {
    let invitations = tx.invitations(organization).await?;
    if let Some(invitation) = invitations.iter().find(|row| row.email == *email) {
        tx.delete_link(invitation.id).await?;
    }
    Ok(())
}
