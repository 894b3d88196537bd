//! Signs requests as Standard Webhooks says (standardwebhooks.com), so that receivers can verify them with any of its
//! libraries.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;

use crate::client::{HttpsClient, RequestError, Response};
use crate::url::Destination;

/// What a secret begins with.
const PREFIX: &str = "whsec_";

/// Signs the requests to one webhook. `Debug` does not show it.
#[derive(Clone)]
pub struct SigningKey(Hmac<Sha256>);

impl fmt::Debug for SigningKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SigningKey(…)")
    }
}

/// The text is no secret of a webhook.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("a webhook's secret is `whsec_` and Base64")]
pub struct SecretRefused;

impl SigningKey {
    /// Reads a secret: `whsec_` and Base64.
    ///
    /// # Errors
    /// It is something else.
    pub fn parse(secret: &str) -> Result<Self, SecretRefused> {
        let key = secret
            .strip_prefix(PREFIX)
            .and_then(|text| STANDARD.decode(text).ok());
        let key = key.filter(|key| !key.is_empty()).ok_or(SecretRefused)?;
        Hmac::new_from_slice(&key)
            .map(Self)
            .map_err(|_length| SecretRefused)
    }

    /// Reads several secrets.
    ///
    /// # Errors
    /// One of them is no secret.
    pub fn parse_all<'a>(
        secrets: impl Iterator<Item = &'a str>,
    ) -> Result<Vec<Self>, SecretRefused> {
        secrets.map(Self::parse).collect()
    }

    /// One signature for the header `webhook-signature`. `seconds` is the Unix time.
    #[must_use]
    pub fn sign(&self, id: &str, seconds: u64, body: &[u8]) -> String {
        let mut mac = self.0.clone();
        mac.update(format!("{id}.{seconds}.").as_bytes());
        mac.update(body);
        format!("v1,{}", STANDARD.encode(mac.finalize().into_bytes()))
    }
}

impl HttpsClient {
    /// Sends a request with `headers` and a signature of each key. `id` must be the same when the request is sent again;
    /// `seconds` is the Unix time.
    ///
    /// # Errors
    /// There was no response, or one that is too long. The other side may have got the request all the same.
    pub async fn post_signed(
        &self,
        to: &Destination,
        keys: &[SigningKey],
        (id, seconds): (&str, u64),
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> Result<Response, RequestError> {
        let signatures = keys.iter().map(|key| key.sign(id, seconds, &body));
        let signatures = signatures.collect::<Vec<_>>().join(" ");
        let timestamp = seconds.to_string();
        let signing = [
            ("webhook-id", id),
            ("webhook-timestamp", &timestamp),
            ("webhook-signature", &signatures),
        ];
        self.post(to, &[headers, &signing].concat(), body).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_is_that_of_the_standard() {
        // The example of the standard's reference libraries.
        let key = SigningKey::parse("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw").unwrap();
        let signature = key.sign(
            "msg_p5jXN8AQM9LWM0D4loKWxJek",
            1_614_265_330,
            br#"{"test": 2432232314}"#,
        );
        assert_eq!(signature, "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
    }

    #[test]
    fn only_the_text_of_a_secret_is_one() {
        for text in [
            "",
            "whsec_",
            "MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
            "whsec_***",
            "whsec_A",
        ] {
            assert_eq!(SigningKey::parse(text).err(), Some(SecretRefused), "{text}");
        }
    }
}
