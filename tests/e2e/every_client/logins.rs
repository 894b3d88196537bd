//! One device for each kind of credential.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use jsonwebtoken::{EncodingKey, Header, encode};
use rcgen::{CertificateParams, KeyPair};
use serde_json::{Value, json};
use tessera_api_types::{NewCredential, Secret, TokenIssuerPut};
use tessera_sdk::rest::{Client, TenantClient, Wait};

use crate::dev::Sandbox;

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
    pub(super) async fn create(sandbox: &Sandbox, ready: &Value) -> Self {
        let text = |member: &str| ready[member].as_str().unwrap().to_owned();
        let rest = Client::builder(text("api_url")).api_key(text("platform_api_key"));
        let tenant = rest.build().unwrap().tenant(text("tenant"));
        Self {
            secret: with_secret(&tenant).await,
            password: with_password(&tenant).await,
            token: with_token(&tenant).await,
            certificate: with_certificate(&tenant, sandbox).await,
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

async fn with_secret(tenant: &TenantClient) -> Proof {
    let new = NewCredential::new("with-secret");
    let made = tenant.add_credential(&new, Wait::Applied).await.unwrap();
    Proof {
        username: made.credential.mqtt_username,
        password: made.secret.unwrap().expose().to_owned(),
        certificate: None,
    }
}

async fn with_password(tenant: &TenantClient) -> Proof {
    let password = "correct horse battery staple";
    let mut new = NewCredential::new("with-password");
    new.password = Some(Secret::new(password.to_owned()));
    let made = tenant.add_credential(&new, Wait::Applied).await.unwrap();
    Proof {
        username: made.credential.mqtt_username,
        password: password.to_owned(),
        certificate: None,
    }
}

/// Registers an issuer, and issues a token that is valid for an hour.
async fn with_token(tenant: &TenantClient) -> Proof {
    let (issuer, name) = ("https://login.example.com", "with-token");
    let key = EncodingKey::from_secret(&[7; 32]).unwrap();
    let mut put = TokenIssuerPut::default();
    put.issuer = issuer.to_owned();
    // The same 32 bytes in Base64.
    let k = "BwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwcHBwc";
    put.keys = Some(json!({ "keys": [{ "kty": "oct", "k": k }] }));
    put.algorithms = serde_json::from_value(json!(["HS256"])).unwrap();
    "sub".clone_into(&mut put.username_claim);
    let issuers = tenant.token_issuers();
    issuers
        .put("main", &put, None, Wait::Applied)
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
async fn with_certificate(tenant: &TenantClient, sandbox: &Sandbox) -> Proof {
    let key = KeyPair::generate().unwrap();
    let certificate = CertificateParams::default().self_signed(&key).unwrap();
    let files = [sandbox.path("device.pem"), sandbox.path("device.key")];
    fs::write(&files[0], certificate.pem()).unwrap();
    fs::write(&files[1], key.serialize_pem()).unwrap();
    let mut new = NewCredential::new("with-certificate");
    new.certificates = vec![certificate.pem()];
    let made = tenant.add_credential(&new, Wait::Applied).await.unwrap();
    Proof {
        username: made.credential.mqtt_username,
        password: String::new(),
        certificate: Some(files),
    }
}
