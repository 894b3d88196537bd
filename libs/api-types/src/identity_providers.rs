//! Identity providers, at which people sign in by `OpenID` Connect.

use serde::{Deserialize, Serialize};
use tessera_tenancy::OrganizationId;
use time::OffsetDateTime;
use utoipa::ToSchema;

use crate::named::{DisplayName, MailDomain, TokenText};
use crate::secret::Secret;

/// An identity provider. Its secret is never shown.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct IdentityProvider {
    /// Its name in paths.
    pub name: String,
    /// Its name for people.
    pub display_name: String,
    /// The `iss` of its ID tokens.
    pub issuer: String,
    /// The client that Tessera is at the provider.
    pub client_id: String,
    /// The organization to which it is bound, if any.
    #[schema(value_type = Option<String>)]
    pub organization: Option<OrganizationId>,
    /// The domains of Google Workspace that it admits. If there is none, it admits all.
    #[serde(default)]
    pub hosted_domains: Vec<String>,
    /// Whether its addresses count as verified, whatever it says of them.
    #[serde(default)]
    pub trust_email: bool,
    /// Where the provider must send people back to. Null without `--public-url`.
    pub redirect_uri: Option<String>,
    /// The number in its `ETag`.
    pub revision: u64,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// In the response to a write: the newest configuration revision. Nodes are not told of identity providers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
}

/// `PUT /v1/platform/identity-providers/{identity_provider}`
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"issuer": "https://sso.example.com", "client_id": "tessera", "client_secret": "s3cret"})))]
#[non_exhaustive]
pub struct IdentityProviderPut {
    /// The `iss` of its ID tokens, letter for letter: an HTTPS address without a query. Its endpoints are read from
    /// `/.well-known/openid-configuration` below it.
    #[schema(max_length = 512)]
    pub issuer: String,
    /// The client that Tessera is at the provider.
    #[schema(value_type = TokenText)]
    pub client_id: String,
    /// The secret of that client.
    #[schema(value_type = TokenText)]
    pub client_secret: Secret,
    /// For people; the name unless given.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<DisplayName>)]
    pub display_name: Option<String>,
    /// Binds it to an organization: everybody who signs in through it joins that one as `viewer`, and reaches no other.
    /// If this is absent or null, it stays as it is. An empty text unbinds it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub organization: Option<String>,
    /// Admits only accounts of these domains of Google Workspace, by the claim `hd`. A bound provider at Google needs one.
    /// If this is absent or null, they stay as they are. An empty list admits all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<MailDomain>>, max_items = 100)]
    pub hosted_domains: Option<Vec<String>>,
    /// Counts the addresses of newcomers as verified, whatever the provider says. Set it only if its users cannot choose
    /// their address. It has no effect on a bound provider, or on one for all directories of Microsoft Entra.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub trust_email: bool,
}

/// How the members of an organization sign in.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SingleSignOn {
    /// Whether a session has rights in the organization only if it came through one of `providers`. It has no effect while
    /// there is none.
    pub required: bool,
    /// The first 50 providers that are bound to the organization, by name.
    pub providers: Vec<OfferedProvider>,
    /// The number in its `ETag`.
    pub revision: u64,
    /// In the response to a write: the newest configuration revision. Nodes are not told of this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
}

/// `PUT /v1/organizations/{organization}/single-sign-on`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"required": false})))]
#[non_exhaustive]
pub struct SingleSignOnPut {
    /// Whether a session has rights in the organization only if it came through its identity provider.
    pub required: bool,
}

/// What a page for signing in can offer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SignInOptions {
    /// The first 50 providers that are bound to no organization, by name.
    pub providers: Vec<OfferedProvider>,
    /// Whether newcomers may sign up through these providers.
    pub sign_up: bool,
    /// Whether mail is sent. Resetting a password and signing up without a provider need that.
    pub mail: bool,
    /// The only origin from which people can sign in, such as `https://cloud.example.com`. If it is null, only API keys work.
    pub public_url: Option<String>,
}

/// A provider as everybody may see it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OfferedProvider {
    /// What `POST /v1/login/oidc` takes as `provider`.
    pub name: String,
    /// Its name for people.
    pub display_name: String,
}

/// `POST /v1/login/oidc`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"provider": "google"})))]
#[non_exhaustive]
pub struct OidcBegin {
    /// The name of an identity provider.
    pub provider: String,
    /// The name of the new organization, if this turns out to be a sign-up. Unless given, it is made from the email address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<DisplayName>)]
    pub organization: Option<String>,
}

/// Where a sign-in goes on.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OidcRedirect {
    /// The page of the provider to which the browser is to go.
    pub authorization_url: String,
}

/// `POST /v1/login/oidc/finish`: the parts of the address to which the provider has sent the browser back.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"provider": "google", "code": "Qcb0Orv1zh30", "state": "5f0c9a1e"})))]
#[non_exhaustive]
pub struct OidcFinish {
    /// The last segment of its path.
    pub provider: String,
    /// Its parameter `code`.
    pub code: Secret,
    /// Its parameter `state`.
    pub state: String,
}

/// An account at an identity provider with which a user can sign in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Identity {
    /// The name of the provider.
    pub provider: String,
    /// The `sub` by which the provider knows the user.
    pub subject: String,
    /// When it was joined to the user.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
}

impl IdentityProvider {
    /// A provider that is bound to no organization, and whose name is also that for people.
    pub fn new(
        name: String,
        issuer: String,
        client_id: String,
        revision: u64,
        created_at: OffsetDateTime,
    ) -> Self {
        Self {
            display_name: name.clone(),
            name,
            issuer,
            client_id,
            organization: None,
            hosted_domains: Vec::new(),
            trust_email: false,
            redirect_uri: None,
            revision,
            created_at,
            config_revision: None,
        }
    }
}

impl IdentityProviderPut {
    /// A provider that is bound to no organization.
    pub const fn new(issuer: String, client_id: String, client_secret: Secret) -> Self {
        Self {
            issuer,
            client_id,
            client_secret,
            display_name: None,
            organization: None,
            hosted_domains: None,
            trust_email: false,
        }
    }
}

impl Identity {
    /// An identity with these fields.
    pub const fn new(provider: String, subject: String, created_at: OffsetDateTime) -> Self {
        Self {
            provider,
            subject,
            created_at,
        }
    }
}
