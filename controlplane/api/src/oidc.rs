//! The client side of the authorization code flow of `OpenID` Connect, with PKCE (RFC 7636).
//!
//! ```text
//! begin ─> cookie, and the provider's page ─> the provider redirects with a code ─> finish ─> ID token verified
//! ```
//!
//! Between the two requests nothing is stored: the browser keeps the [`pending`] sign-in in a cookie. The provider's
//! endpoints and keys are read for each sign-in, so a change of them needs no cache to expire.

mod entra;
pub(crate) mod pending;
pub(crate) mod person;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tessera_api_types::ErrorCode;
use tessera_egress::{
    AllowedNetworks, AuthoritiesError, Destination, HttpsClient, OutboundProxy, ProxyTarget,
    Response, SystemResolver,
};
use tessera_login_methods::token::id_token::{self, Expected, IdTokenError};
use tessera_store::ProviderSettings;
use tessera_tenancy::ObjectName;
use tessera_tenancy::encoding::{to_text_lossy, to_utf8};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use url::Url;
use url::form_urlencoded::{Serializer, byte_serialize};

use crate::error::ApiError;
use crate::public_url::PublicUrl;
use crate::quote::shortened;
use pending::PendingSignIn;
use person::{EmailTrust, Person};

/// Requests that wait for one provider at once. So a slow provider keeps only its own users out.
const WAITING_MAX: usize = 16;
/// Characters of a provider's `error_description` that the log gets.
const DESCRIPTION_LEN_MAX: usize = 500;
const FORM: (&str, &str) = ("content-type", "application/x-www-form-urlencoded");

/// Sends the requests to all identity providers.
#[derive(Debug)]
pub(crate) struct OidcClient {
    networks: AllowedNetworks,
    proxy: Option<OutboundProxy>,
    /// Built at the first sign-in, because that reads the certificate authorities of the system.
    https: OnceLock<Result<HttpsClient, AuthoritiesError>>,
    /// The same for the providers of customers.
    https_for_customers: OnceLock<Result<HttpsClient, AuthoritiesError>>,
    /// Only providers that the operator has entered get an entry.
    waiting: Mutex<BTreeMap<ObjectName, Arc<Semaphore>>>,
}

/// A provider whose endpoints were just read.
pub(crate) struct Discovered<'a> {
    https: &'a HttpsClient,
    provider: &'a ProviderSettings,
    metadata: Metadata,
    _permit: OwnedSemaphorePermit,
}

/// Why a provider has not vouched for somebody.
#[derive(Debug, thiserror::Error)]
pub(crate) enum OidcError {
    #[error("{WAITING_MAX} requests are waiting for this identity provider already")]
    Busy,
    /// The text may name addresses of the operator's network, so only the log gets it.
    #[error(
        "the identity provider is unavailable; the operator can find the cause in the control plane's log"
    )]
    Unusable(String),
    #[error(
        "the identity provider rejected the code: it has expired, was already used, or belongs to another sign-in"
    )]
    CodeRefused,
    #[error(
        "this account's domain is not allowed for this identity provider (`hd`); use your work account"
    )]
    HostedDomain,
    #[error(transparent)]
    Token(#[from] IdTokenError),
}

/// What a provider says of itself (`OpenID` Connect Discovery 1.0, 3).
#[derive(Deserialize)]
struct Metadata {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
    userinfo_endpoint: Option<String>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct Tokens {
    id_token: String,
    access_token: Option<String>,
}

/// RFC 6749, 5.2.
#[derive(Deserialize)]
struct TokenRefusal {
    error: String,
    error_description: Option<String>,
}

impl OidcClient {
    pub(crate) fn new(networks: AllowedNetworks, proxy: Option<OutboundProxy>) -> Self {
        Self {
            networks,
            proxy,
            https: OnceLock::new(),
            https_for_customers: OnceLock::new(),
            waiting: Mutex::default(),
        }
    }

    /// Reads the endpoints of a provider.
    pub(crate) async fn discover<'a>(
        &'a self,
        provider: &'a ProviderSettings,
    ) -> Result<Discovered<'a>, OidcError> {
        let permit = self.permit(&provider.name)?;
        let https = self.https(provider)?;
        let url = format!(
            "{}/.well-known/openid-configuration",
            provider.issuer.trim_end_matches('/')
        );
        let metadata: Metadata = read_json("the discovery document", &get(https, &url).await?)?;
        metadata.check_issuer(provider)?;
        Ok(Discovered {
            https,
            provider,
            metadata,
            _permit: permit,
        })
    }

    fn permit(&self, provider: &ObjectName) -> Result<OwnedSemaphorePermit, OidcError> {
        let mut waiting = self.waiting.lock().unwrap_or_else(PoisonError::into_inner);
        let permits = waiting
            .entry(provider.clone())
            .or_insert_with(|| Arc::new(Semaphore::new(WAITING_MAX)));
        Arc::clone(permits)
            .try_acquire_owned()
            .map_err(|_none| OidcError::Busy)
    }

    fn https(&self, provider: &ProviderSettings) -> Result<&HttpsClient, OidcError> {
        // A customer decides where the names of its provider lead, so the proxy must not look them up.
        let (https, target) = match provider.organization {
            Some(_) => (&self.https_for_customers, ProxyTarget::CheckedAddress),
            None => (&self.https, ProxyTarget::Name),
        };
        let build = || {
            let no_further_authorities: [&[u8]; 0] = [];
            let direct = HttpsClient::allowing(
                Arc::new(SystemResolver::default()),
                self.networks.clone(),
                &no_further_authorities,
            )?;
            Ok(match self.proxy.clone() {
                Some(proxy) => direct.through(proxy, target, &[]),
                None => direct,
            })
        };
        https.get_or_init(build).as_ref().map_err(unusable)
    }
}

impl Discovered<'_> {
    /// The provider's page at which this sign-in goes on.
    pub(crate) fn authorization_url(
        &self,
        pending: &PendingSignIn,
        redirect_uri: &str,
    ) -> Result<String, OidcError> {
        // A page of ours sends the browser there, so it must not be a script.
        let endpoint = &self.metadata.authorization_endpoint;
        destination(self.https, endpoint)?;
        let mut url = Url::parse(endpoint).map_err(unusable)?;
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("scope", "openid email profile"),
            ("client_id", &self.provider.client_id),
            ("redirect_uri", redirect_uri),
            ("state", &pending.state),
            ("nonce", &pending.nonce),
            ("code_challenge", &pending.code_challenge()),
            ("code_challenge_method", "S256"),
        ]);
        Ok(url.into())
    }

    /// Exchanges the code for an ID token, and verifies that.
    pub(crate) async fn identify(
        &self,
        pending: &PendingSignIn,
        code: &str,
        redirect_uri: &str,
        now: u64,
    ) -> Result<Person, OidcError> {
        let tokens = self
            .redeem(code, &pending.code_verifier, redirect_uri)
            .await?;
        let keys = get(self.https, &self.metadata.jwks_uri).await?;
        let keys = to_text_lossy(successful("the key set", &keys)?);
        let claims = unverified_claims(&tokens.id_token).unwrap_or_default();
        let issuer = entra::expected_issuer(&self.metadata.issuer, &claims);
        let expected = Expected {
            issuer: &issuer,
            client_id: &self.provider.client_id,
            nonce: &pending.nonce,
        };
        let subject = id_token::verify(&tokens.id_token, &keys, expected, now)?.subject;
        let person = Person::read(self.provider, &subject, &claims, &claims);
        if !person.has_admitted_domain(self.provider) {
            return Err(OidcError::HostedDomain);
        }
        // Some providers name the address only at their `UserInfo` endpoint. A user who is known needs none.
        if !claims["email"].is_string() || person.email_trust == EmailTrust::Unverified {
            match self.user_info(&subject, &tokens).await {
                Ok(profile) => return Ok(Person::read(self.provider, &subject, &claims, &profile)),
                Err(error) => tracing::debug!(?error, "an identity provider gives no UserInfo"),
            }
        }
        Ok(person)
    }

    async fn redeem(
        &self,
        code: &str,
        code_verifier: &str,
        redirect_uri: &str,
    ) -> Result<Tokens, OidcError> {
        let (client_id, client_secret) = (
            self.provider.client_id.as_str(),
            self.provider.client_secret.as_str(),
        );
        let basic = basic_authorization(client_id, client_secret);
        let mut headers = vec![FORM];
        let mut form = vec![
            ("grant_type", "authorization_code"),
            ("code", code),
            ("code_verifier", code_verifier),
            ("redirect_uri", redirect_uri),
        ];
        if self.metadata.takes_basic_authentication() {
            headers.push(("authorization", &basic));
        } else {
            form.extend([("client_id", client_id), ("client_secret", client_secret)]);
        }
        let body = Serializer::new(String::new()).extend_pairs(form).finish();
        let endpoint = destination(self.https, &self.metadata.token_endpoint)?;
        let response = self
            .https
            .post(&endpoint, &headers, body.into())
            .await
            .map_err(unusable)?;
        match serde_json::from_slice(&to_utf8(&response.body)) {
            Ok(refusal) => Err(TokenRefusal::into_error(refusal, client_secret)),
            Err(_) => read_json("the token endpoint", &response),
        }
    }

    async fn user_info(&self, subject: &str, tokens: &Tokens) -> Result<Value, OidcError> {
        let both = self
            .metadata
            .userinfo_endpoint
            .as_ref()
            .zip(tokens.access_token.as_ref());
        let (endpoint, token) =
            both.ok_or_else(|| unusable("there is no endpoint or no access token"))?;
        let (endpoint, bearer) = (
            destination(self.https, endpoint)?,
            format!("Bearer {token}"),
        );
        let headers = [FORM, ("authorization", &bearer), ("content-length", "0")];
        let response = self
            .https
            .post(&endpoint, &headers, Vec::new().into())
            .await
            .map_err(unusable)?;
        let profile: Value = read_json("the endpoint", &response)?;
        if !person::has_address_of(&profile, subject) {
            return Err(unusable("the response has no address of this subject"));
        }
        Ok(profile)
    }
}

impl TokenRefusal {
    fn into_error(self, client_secret: &str) -> OidcError {
        if self.error == "invalid_grant" {
            return OidcError::CodeRefused;
        }
        // Only the description tells an expired secret from a wrong one. It may quote what was sent.
        let description = self
            .error_description
            .unwrap_or_default()
            .replace(client_secret, "[redacted]");
        let description: String = description.chars().take(DESCRIPTION_LEN_MAX).collect();
        let error = shortened(&self.error);
        unusable(format!(
            "the token endpoint refuses with {error:?}: {description:?}"
        ))
    }
}

impl Metadata {
    fn check_issuer(&self, provider: &ProviderSettings) -> Result<(), OidcError> {
        let is_template = entra::is_template_of(&self.issuer, &provider.issuer);
        if is_template && provider.organization.is_some() {
            return Err(unusable(
                "all directories of Entra would join its organization; enter the issuer of the customer's own",
            ));
        }
        if is_template || self.issuer == provider.issuer {
            return Ok(());
        }
        let named = shortened(&self.issuer);
        Err(unusable(format!(
            "the discovery document names another issuer: {named:?}"
        )))
    }

    /// That is the default, if a provider names no method.
    fn takes_basic_authentication(&self) -> bool {
        let methods = self.token_endpoint_auth_methods_supported.as_ref();
        methods.is_none_or(|methods| methods.iter().any(|method| method == "client_secret_basic"))
    }
}

impl OidcError {
    /// The refusal for the visitor. What only the operator can mend is logged.
    pub(crate) fn into_refusal(self, provider: &ObjectName) -> ApiError {
        match &self {
            Self::Busy => return ApiError::new(ErrorCode::Overloaded, self.to_string()),
            Self::Unusable(error) => {
                tracing::warn!(%provider, error, "an identity provider cannot be used");
            }
            Self::CodeRefused | Self::HostedDomain | Self::Token(_) => {}
        }
        ApiError::unauthenticated(self.to_string())
    }
}

/// Where a provider sends the browser back to. Each has an address of its own, so that one provider cannot get the code of
/// another by sending its users there (RFC 9700, 4.4.2.2).
pub(crate) fn redirect_uri(public_url: &PublicUrl, provider: &ObjectName) -> String {
    format!("{public_url}/console/login/oidc/{provider}")
}

pub(crate) fn no_such_provider(name: &str) -> ApiError {
    ApiError::no_such("identity provider", name)
}

/// All claims of an ID token. Until the token is verified, they may only choose the directory in the expected issuer.
fn unverified_claims(token: &str) -> Option<Value> {
    let json = BASE64_URL_SAFE_NO_PAD
        .decode(token.split('.').nth(1)?)
        .ok()?;
    serde_json::from_slice(&json).ok()
}

/// Both parts are encoded as in a form first (RFC 6749, 2.3.1).
fn basic_authorization(client_id: &str, client_secret: &str) -> String {
    let [id, secret] =
        [client_id, client_secret].map(|part| byte_serialize(part.as_bytes()).collect::<String>());
    format!("Basic {}", BASE64_STANDARD.encode(format!("{id}:{secret}")))
}

async fn get(https: &HttpsClient, url: &str) -> Result<Response, OidcError> {
    https.get(&destination(https, url)?).await.map_err(unusable)
}

/// A provider names its endpoints itself, so each is checked like an address that a customer has entered.
fn destination(https: &HttpsClient, url: &str) -> Result<Destination, OidcError> {
    https
        .check_url(url)
        .map_err(|error| unusable(format!("an endpoint is refused: {error}")))
}

fn successful<'a>(what: &str, response: &'a Response) -> Result<&'a [u8], OidcError> {
    if response.is_success() {
        Ok(&response.body)
    } else {
        Err(unusable(format!(
            "{what} has the status {}",
            response.status
        )))
    }
}

fn read_json<T: DeserializeOwned>(what: &str, response: &Response) -> Result<T, OidcError> {
    let read = serde_json::from_slice(&to_utf8(successful(what, response)?));
    read.map_err(|error| {
        unusable(format!(
            "{what} cannot be read: {}",
            shortened(&error.to_string())
        ))
    })
}

fn unusable(cause: impl std::fmt::Display) -> OidcError {
    OidcError::Unusable(cause.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_provider_keeps_only_its_own_users_out() {
        let client = OidcClient::new(AllowedNetworks::default(), None);
        let (slow, other) = ("slow".parse().unwrap(), "other".parse().unwrap());
        let mut permits: Vec<_> = (0..WAITING_MAX)
            .map(|_| client.permit(&slow).unwrap())
            .collect();
        assert!(matches!(client.permit(&slow), Err(OidcError::Busy)));
        assert!(client.permit(&other).is_ok());
        drop(permits.pop());
        assert!(client.permit(&slow).is_ok());
    }
}
