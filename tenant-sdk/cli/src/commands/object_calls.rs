//! The operations that all types of a tenant's named objects have, so that one command serves them all.

use tessera_api_types::{
    Ban, BanPut, CertificateAuthority, CertificateAuthorityPut, CustomDomain, CustomDomainPut,
    EventWebhook, EventWebhookPut, LoginWebhook, LoginWebhookPut, PolicyPut, SharedPolicy,
    TokenIssuer, TokenIssuerPut, WriteAccepted,
};
use tessera_sdk::rest::{Api, Call, Listing, TakesWait, Versioned};

/// The generated methods for one type of object.
pub(crate) trait ObjectCalls: serde::de::DeserializeOwned + 'static {
    /// What creates or replaces one.
    type Put;

    fn list(api: Api<'_>, tenant: &str) -> Listing<Self, impl Sized>;
    fn get(api: Api<'_>, tenant: &str, name: &str) -> Call<Versioned<Self>, impl Sized>;
    fn put(
        api: Api<'_>,
        tenant: &str,
        name: &str,
        put: &Self::Put,
    ) -> Call<Versioned<Self>, impl TakesWait>;
    fn delete(
        api: Api<'_>,
        tenant: &str,
        name: &str,
    ) -> Call<Option<WriteAccepted>, impl TakesWait>;
}

macro_rules! object_calls {
    ($($object:ty, $body:ty: $list:ident $get:ident $put:ident $delete:ident;)*) => {$(
        impl ObjectCalls for $object {
            type Put = $body;

            fn list(api: Api<'_>, tenant: &str) -> Listing<Self, impl Sized> {
                api.$list(tenant)
            }

            fn get(api: Api<'_>, tenant: &str, name: &str) -> Call<Versioned<Self>, impl Sized> {
                api.$get(tenant, name)
            }

            fn put(api: Api<'_>, tenant: &str, name: &str, put: &$body) -> Call<Versioned<Self>, impl TakesWait> {
                api.$put(tenant, name, put)
            }

            fn delete(api: Api<'_>, tenant: &str, name: &str) -> Call<Option<WriteAccepted>, impl TakesWait> {
                api.$delete(tenant, name)
            }
        }
    )*};
}

object_calls! {
    CustomDomain, CustomDomainPut:
        list_custom_domains get_custom_domain put_custom_domain delete_custom_domain;
    Ban, BanPut:
        list_bans get_ban put_ban delete_ban;
    CertificateAuthority, CertificateAuthorityPut:
        list_certificate_authorities get_certificate_authority put_certificate_authority delete_certificate_authority;
    EventWebhook, EventWebhookPut:
        list_event_webhooks get_event_webhook put_event_webhook delete_event_webhook;
    LoginWebhook, LoginWebhookPut:
        list_login_webhooks get_login_webhook put_login_webhook delete_login_webhook;
    SharedPolicy, PolicyPut:
        list_policies get_policy put_policy delete_policy;
    TokenIssuer, TokenIssuerPut:
        list_token_issuers get_token_issuer put_token_issuer delete_token_issuer;
}
