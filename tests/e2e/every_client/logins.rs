//! One device for each kind of credential.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use jsonwebtoken::{EncodingKey, Header, encode};
use rcgen::{CertificateParams, KeyPair};
use serde_json::json;
use tessera_api_types::{CreatedCredential, NewCredential, Secret, TokenIssuerPut};
use tessera_sdk::rest::{Api, Wait};

use crate::dev::{Dev, Sandbox};

/// A kind of credential.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Credential {
    GeneratedSecret,
    ChosenPassword,
    Token,
    Certificate,
    /// The generated secret, which the device proves without sending it.
    SecretByScram,
}

/// What a device sends.
#[derive(Debug, Clone, Default)]
pub(super) struct Proof {
    pub(super) username: String,
    pub(super) password: String,
    /// A certificate and its key, each in a file in PEM form.
    pub(super) certificate: Option<[PathBuf; 2]>,
}

/// What the devices of the first tenant send.
pub(super) struct Proofs {
    secret: Proof,
    password: Proof,
    token: Proof,
    certificate: Proof,
}

impl Proofs {
    /// Creates a credential of each kind.
    pub(super) async fn create(sandbox: &Sandbox, dev: &Dev) -> Self {
        let (rest, tenant) = (dev.rest(), dev.ready["tenant"].as_str().unwrap());
        let api = rest.api();
        Self {
            secret: with_secret(api, tenant).await,
            password: with_password(api, tenant).await,
            token: with_token(api, tenant).await,
            certificate: with_certificate(api, tenant, sandbox).await,
        }
    }

    pub(super) fn of(&self, credential: Credential) -> Proof {
        let proof = match credential {
            Credential::GeneratedSecret | Credential::SecretByScram => &self.secret,
            Credential::ChosenPassword => &self.password,
            Credential::Token => &self.token,
            Credential::Certificate => &self.certificate,
        };
        proof.clone()
    }
}

async fn create(api: Api<'_>, tenant: &str, new: &NewCredential) -> CreatedCredential {
    let call = api.create_credential(tenant, new).wait(Wait::Applied);
    call.await.unwrap().value
}

async fn with_secret(api: Api<'_>, tenant: &str) -> Proof {
    let new = NewCredential::new("with-secret");
    let made = create(api, tenant, &new).await;
    Proof {
        username: made.credential.mqtt_username,
        password: made.secret.unwrap().expose().to_owned(),
        certificate: None,
    }
}

async fn with_password(api: Api<'_>, tenant: &str) -> Proof {
    let password = "correct horse battery staple";
    let mut new = NewCredential::new("with-password");
    new.password = Some(Secret::new(password.to_owned()));
    let made = create(api, tenant, &new).await;
    Proof {
        username: made.credential.mqtt_username,
        password: password.to_owned(),
        certificate: None,
    }
}

/// Registers an issuer, and issues a token that is valid for an hour.
async fn with_token(api: Api<'_>, tenant: &str) -> Proof {
    let (issuer, name) = ("https://login.example.com", "with-token");
    let key = EncodingKey::from_secret(&[7; 32]).unwrap();
    let mut put = TokenIssuerPut::default();
    put.issuer = issuer.to_owned();
    // The same 32 bytes in Base64.
    let k = "BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc";
    put.keys = Some(json!({ "keys": [{ "kty": "oct", "k": k }] }));
    put.algorithms = serde_json::from_value(json!(["HS256"])).unwrap();
    "sub".clone_into(&mut put.username_claim);
    api.put_token_issuer(tenant, "main", &put)
        .wait(Wait::Applied)
        .await
        .unwrap();
    let ends_at = SystemTime::now() + Duration::from_secs(3_600);
    let ends_at = ends_at.duration_since(UNIX_EPOCH).unwrap().as_secs();
    let claims = json!({ "iss": issuer, "sub": name, "exp": ends_at });
    Proof {
        username: name.to_owned(),
        password: encode(&Header::default(), &claims, &key).unwrap(),
        certificate: None,
    }
}

/// A self-signed certificate, which the credential accepts by its fingerprint.
async fn with_certificate(api: Api<'_>, tenant: &str, sandbox: &Sandbox) -> Proof {
    let key = KeyPair::generate().unwrap();
    let certificate = CertificateParams::default().self_signed(&key).unwrap();
    let files = [sandbox.path("device.pem"), sandbox.path("device.key")];
    fs::write(&files[0], certificate.pem()).unwrap();
    fs::write(&files[1], key.serialize_pem()).unwrap();
    let mut new = NewCredential::new("with-certificate");
    new.certificates = vec![certificate.pem()];
    let made = create(api, tenant, &new).await;
    Proof {
        username: made.credential.mqtt_username,
        password: String::new(),
        certificate: Some(files),
    }
}
