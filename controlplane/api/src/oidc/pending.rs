//! A sign-in that has begun at an identity provider. The browser keeps it in a cookie, encrypted under the server key.

use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use tessera_domain::seal::Purpose;
use tessera_store::ProviderRow;
use tessera_tenancy::{ObjectName, ServerKey, UserId};

use crate::random::{NoRandomness, random_bytes};

/// The name of the cookie, without its prefix.
pub(crate) const COOKIE: &str = "tessera-oidc";
/// How long somebody may take at the provider.
pub(crate) const LIFETIME: Duration = Duration::from_secs(10 * 60);

/// What ties the end of a sign-in to its beginning, in the same browser.
#[derive(Serialize, Deserialize)]
pub(crate) struct PendingSignIn {
    pub(crate) provider: ObjectName,
    /// The code must not go to another issuer than the one that has given it.
    pub(crate) provider_revision: u64,
    pub(crate) state: String,
    pub(crate) nonce: String,
    pub(crate) code_verifier: String,
    /// In Unix time.
    expires_at: u64,
    /// The user who was signed in at the beginning, and to whom the identity is joined.
    pub(crate) joining: Option<UserId>,
    /// The name of the new organization, if this turns out to be a sign-up.
    pub(crate) organization_name: Option<String>,
}

impl PendingSignIn {
    pub(crate) fn begin(provider: &ProviderRow, now: u64) -> Result<Self, NoRandomness> {
        let random = || random_bytes::<32>().map(|bytes| BASE64_URL_SAFE_NO_PAD.encode(bytes));
        Ok(Self {
            provider: provider.settings.name.clone(),
            provider_revision: provider.revision,
            state: random()?,
            nonce: random()?,
            code_verifier: random()?,
            expires_at: now + LIFETIME.as_secs(),
            joining: None,
            organization_name: None,
        })
    }

    /// RFC 7636, 4.2.
    pub(crate) fn code_challenge(&self) -> String {
        BASE64_URL_SAFE_NO_PAD.encode(Sha256::digest(self.code_verifier.as_bytes()))
    }

    /// The value of the cookie. `None` if the cryptographic library fails.
    pub(crate) fn seal(&self, key: &ServerKey) -> Option<String> {
        let sealed = Purpose::OidcSignIn.seal(key, &serde_json::to_vec(self).ok()?)?;
        Some(BASE64_URL_SAFE_NO_PAD.encode(sealed))
    }

    /// Reads the value of the cookie. `None` if it was altered or has expired.
    pub(crate) fn open(key: &ServerKey, cookie: &str, now: u64) -> Option<Self> {
        let sealed = BASE64_URL_SAFE_NO_PAD.decode(cookie).ok()?;
        let pending: Self =
            serde_json::from_slice(&Purpose::OidcSignIn.open(key, &sealed)?).ok()?;
        (now < pending.expires_at).then_some(pending)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Control planes of different versions read each other's cookies. The verifier is that of RFC 7636, appendix B.
    const GOLDEN: &str = concat!(
        r#"{"provider":"sso","provider_revision":7,"state":"s","nonce":"n","#,
        r#""code_verifier":"dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk","expires_at":600,"#,
        r#""joining":"usr_01jd4m8x2k9v7c3n5q6r0t1w2y","organization_name":"Acme"}"#
    );

    #[test]
    fn a_cookie_keeps_its_form_and_opens_until_it_expires() {
        let key = ServerKey::from_bytes([9; 32]);
        let pending: PendingSignIn = serde_json::from_str(GOLDEN).unwrap();
        assert_eq!(
            pending.code_challenge(),
            "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
        );
        let cookie = pending.seal(&key).unwrap();
        let opened = PendingSignIn::open(&key, &cookie, 599).unwrap();
        assert_eq!(serde_json::to_string(&opened).unwrap(), GOLDEN);
        assert!(PendingSignIn::open(&key, &cookie, 600).is_none());
    }
}
