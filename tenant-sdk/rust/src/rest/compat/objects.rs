//! What a tenant has besides its credentials: shared policies, token issuers, certificate authorities, webhooks.

use std::marker::PhantomData;
use std::time::Duration;

use serde::Serialize;
use serde::de::DeserializeOwned;
use tessera_api_types::{
    Ban, BanPut, CertificateAuthority, CertificateAuthorityPut, EventWebhook, EventWebhookPut,
    LoginWebhook, LoginWebhookPut, PolicyPut, PolicyRename, SharedPolicy, TokenIssuer,
    TokenIssuerPut, VerificationCode, WriteAccepted,
};

use super::resources::TenantClient;
use crate::rest::client::Request;
use crate::rest::error::Error;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, Wait};
use crate::rest::versioned::Versioned;

/// A type of object that tenants have.
pub trait TenantObject: DeserializeOwned {
    /// What creates or replaces one.
    type Put: Serialize;
    /// The last fixed part of its path.
    const PATH: &'static str;
    /// Whether the answer that creates one has a secret that is never shown again.
    const HAS_SECRET: bool = false;
}

impl TenantObject for SharedPolicy {
    type Put = PolicyPut;
    const PATH: &'static str = "policies";
}

impl TenantObject for TokenIssuer {
    type Put = TokenIssuerPut;
    const PATH: &'static str = "token-issuers";
}

impl TenantObject for CertificateAuthority {
    type Put = CertificateAuthorityPut;
    const PATH: &'static str = "certificate-authorities";
}

impl TenantObject for LoginWebhook {
    type Put = LoginWebhookPut;
    const PATH: &'static str = "login-webhooks";
    const HAS_SECRET: bool = true;
}

impl TenantObject for EventWebhook {
    type Put = EventWebhookPut;
    const PATH: &'static str = "event-webhooks";
    const HAS_SECRET: bool = true;
}

impl TenantObject for Ban {
    type Put = BanPut;
    const PATH: &'static str = "bans";
}

/// The objects of one type that a tenant has, each by its name.
#[derive(Debug, Clone)]
pub struct Objects<T> {
    tenant: TenantClient,
    of_type: PhantomData<T>,
}

impl TenantClient {
    /// Its objects of one type, for code that handles several types.
    pub fn objects<T: TenantObject>(&self) -> Objects<T> {
        Objects::of(self)
    }

    /// `…/policies`: policies that credentials share.
    pub fn policies(&self) -> Objects<SharedPolicy> {
        Objects::of(self)
    }

    /// `…/token-issuers`: who issues tokens (JWT) for devices.
    pub fn token_issuers(&self) -> Objects<TokenIssuer> {
        Objects::of(self)
    }

    /// `…/certificate-authorities`: who issues certificates for devices.
    pub fn certificate_authorities(&self) -> Objects<CertificateAuthority> {
        Objects::of(self)
    }

    /// `…/login-webhooks`: web services that decide who may connect.
    pub fn login_webhooks(&self) -> Objects<LoginWebhook> {
        Objects::of(self)
    }

    /// `…/event-webhooks`: web services that get the tenant's events.
    pub fn event_webhooks(&self) -> Objects<EventWebhook> {
        Objects::of(self)
    }

    /// `POST …/certificate-authorities/verification-code`: let the authority issue a certificate with this code as its
    /// common name, and register the authority with that certificate.
    pub async fn verification_code(&self) -> Result<VerificationCode, Error> {
        self.api().create_verification_code(&self.name).await
    }
}

impl<T: TenantObject> Objects<T> {
    fn of(tenant: &TenantClient) -> Self {
        Self {
            tenant: tenant.clone(),
            of_type: PhantomData,
        }
    }

    /// `GET …`: all of them, by name.
    pub fn list(&self) -> Listing<T> {
        Listing::new(&self.tenant.client, self.tenant.path(&[T::PATH]))
    }

    /// `GET …/{name}`
    pub async fn get(&self, name: &str) -> Result<Versioned<T>, Error> {
        let request = Request::get(self.path(name));
        self.tenant.client.send(request).await?.versioned()
    }

    /// `PUT …/{name}`: creates it, or replaces it whole. With an `etag` only that version is replaced.
    pub async fn put(
        &self,
        name: &str,
        put: &T::Put,
        etag: Option<&str>,
        wait: Wait,
    ) -> Result<Versioned<T>, Error> {
        let path = self.path(name).waiting(wait);
        let request = Request::put(path).json(put)?.if_match(etag)?;
        let request = if T::HAS_SECRET {
            request.at_most_once()
        } else {
            request
        };
        self.tenant.client.send(request).await?.versioned()
    }

    /// `DELETE …/{name}`
    pub async fn delete(&self, name: &str, wait: Wait) -> Result<Option<WriteAccepted>, Error> {
        let request = Request::delete(self.path(name).waiting(wait));
        self.tenant.client.send(request).await?.optional_json()
    }

    fn path(&self, name: &str) -> PathAndQuery {
        self.tenant.path(&[T::PATH, name])
    }
}

impl Objects<SharedPolicy> {
    /// `POST …/{name}/rename`: the logins that use the policy go on using it.
    pub async fn rename(
        &self,
        name: &str,
        rename: &PolicyRename,
        wait: Wait,
    ) -> Result<Versioned<SharedPolicy>, Error> {
        let call = self
            .tenant
            .api()
            .rename_policy(&self.tenant.name, name, rename);
        call.wait(wait).await
    }
}

impl Objects<LoginWebhook> {
    /// `POST …/{name}/rotate`: a new secret, which is in the answer and never again. The former one also signs, until
    /// `former_secret_expires_at`.
    pub async fn rotate(&self, name: &str, wait: Wait) -> Result<Versioned<LoginWebhook>, Error> {
        let (api, tenant) = (self.tenant.api(), &self.tenant.name);
        api.rotate_login_webhook(tenant, name).wait(wait).await
    }

    /// The same, with the time for which the former secret also signs. Zero ends it at once.
    pub async fn rotate_with_overlap(
        &self,
        name: &str,
        overlap: Duration,
        wait: Wait,
    ) -> Result<Versioned<LoginWebhook>, Error> {
        let (api, tenant) = (self.tenant.api(), &self.tenant.name);
        let call = api.rotate_login_webhook(tenant, name).wait(wait);
        call.overlap_seconds(overlap.as_secs()).await
    }
}

impl Objects<EventWebhook> {
    /// `POST …/{name}/rotate`: a new secret, which is in the answer and never again. The former one also signs, until
    /// `former_secret_expires_at`.
    pub async fn rotate(&self, name: &str, wait: Wait) -> Result<Versioned<EventWebhook>, Error> {
        let (api, tenant) = (self.tenant.api(), &self.tenant.name);
        api.rotate_event_webhook(tenant, name).wait(wait).await
    }

    /// The same, with the time for which the former secret also signs. Zero ends it at once.
    pub async fn rotate_with_overlap(
        &self,
        name: &str,
        overlap: Duration,
        wait: Wait,
    ) -> Result<Versioned<EventWebhook>, Error> {
        let (api, tenant) = (self.tenant.api(), &self.tenant.name);
        let call = api.rotate_event_webhook(tenant, name).wait(wait);
        call.overlap_seconds(overlap.as_secs()).await
    }
}
