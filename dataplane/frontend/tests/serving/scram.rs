//! Logins by SCRAM-SHA-256, and re-authentication.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::{Digest as _, Sha256};
use tessera_login_methods::scram::{scram_keys, scram_salt};
use tessera_mqtt::{Auth, ConnAck, Packet, Qos, ReasonCode};
use tessera_tenancy::secret::RANDOM_LEN;
use tessera_tenancy::{
    ChangeBody, CredentialRecord, CredentialSecret, GeneratedSecret, Policy, TenantId,
};

use crate::client::{Device, Hello, text};
use crate::harness::{ACME, Harness, credential_id, server_key, tenant_id};

const METHOD: &str = "SCRAM-SHA-256";

pub(crate) fn secret(number: u8) -> GeneratedSecret {
    GeneratedSecret::short_from_random([number; RANDOM_LEN])
}

/// The change that gives the tenant the credential `three` with these secrets.
pub(crate) fn set_secrets(numbers: &[u8]) -> (TenantId, ChangeBody) {
    let id = credential_id(ACME, "three");
    let mut record = CredentialRecord::new("three".parse().unwrap(), Policy::AllowAll);
    let secrets = numbers.iter().map(|number| {
        let secret = secret(*number);
        let text = secret.expose().as_bytes();
        CredentialSecret {
            key_id: secret.key_id(),
            digest: server_key().digest(text),
            scram: Some(scram_keys(text, &scram_salt(id))),
        }
    });
    record.secrets = secrets.collect();
    (tenant_id(ACME), ChangeBody::Credential { id, record })
}

fn hmac(key: &[u8], message: &str) -> [u8; 32] {
    let mut mac = Hmac::<Sha256>::new_from_slice(key).unwrap();
    mac.update(message.as_bytes());
    mac.finalize().into_bytes().into()
}

/// The second message of a device (RFC 5802, 3).
fn second(secret: &str, username: &str, answer: &str) -> String {
    let fields: Vec<&str> = answer.split(',').collect();
    let salt = BASE64_STANDARD
        .decode(fields[1].strip_prefix("s=").unwrap())
        .unwrap();
    let mut salted = [0; 32];
    pbkdf2::pbkdf2_hmac::<Sha256>(secret.as_bytes(), &salt, 4_096, &mut salted);
    let unproven = format!("c=biws,{}", fields[0]);
    let signed = format!("n={username},r=abc,{answer},{unproven}");
    let client = hmac(&salted, "Client Key");
    let signature = hmac(&Sha256::digest(client), &signed);
    let proof: Vec<u8> = client.iter().zip(signature).map(|(a, b)| a ^ b).collect();
    format!("{unproven},p={}", BASE64_STANDARD.encode(proof))
}

fn auth(reason: ReasonCode, data: String) -> Packet {
    Packet::Auth(Auth::new(reason, text(METHOD), Some(data.into())))
}

/// Answers the server's first message, and returns what follows.
async fn prove(device: &mut Device, username: &str, secret: &str) -> Packet {
    let Packet::Auth(answer) = device.next().await else {
        panic!("AUTH comes first")
    };
    let answer = String::from_utf8(answer.data.unwrap().to_vec()).unwrap();
    let proof = second(secret, username, &answer);
    device
        .send(&auth(ReasonCode::ContinueAuthentication, proof))
        .await;
    device.next().await
}

pub(crate) async fn log_in(device: &mut Device, username: &str, secret: &str) -> ConnAck {
    let mut connect = Hello::new(ACME, "client").packet();
    (connect.username, connect.password) = (None, None);
    connect.authentication_method = Some(text(METHOD));
    connect.authentication_data = Some(format!("n,,n={username},r=abc").into());
    device.send(&Packet::Connect(Box::new(connect))).await;
    let Packet::ConnAck(answer) = prove(device, username, secret).await else {
        panic!("CONNACK comes next")
    };
    *answer
}

#[tokio::test(start_paused = true)]
async fn a_device_proves_its_secret_without_sending_it_and_may_change_it_while_connected() {
    let harness = Harness::start().await;
    harness.change(set_secrets(&[1, 2]));
    let (old, new) = (secret(1), secret(2));
    let mut device = harness.device().await;
    let answer = log_in(&mut device, "acme.three", old.expose()).await;
    assert_eq!(answer.reason, ReasonCode::Success);
    assert!(answer.authentication_data.unwrap().starts_with(b"v="));
    let again = "n,,n=acme.three,r=abc".to_owned();
    device.send(&auth(ReasonCode::ReAuthenticate, again)).await;
    let proved = prove(&mut device, "acme.three", new.expose()).await;
    assert!(matches!(proved, Packet::Auth(auth) if auth.reason == ReasonCode::Success));
    // The old secret is removed. The connection relies on the new one.
    harness.change(set_secrets(&[2]));
    device.subscribe("t", Qos::AtMostOnce).await;
    harness.change(set_secrets(&[3]));
    assert_eq!(device.ended_with().await, ReasonCode::NotAuthorized);
}

#[tokio::test(start_paused = true)]
async fn a_wrong_secret_and_an_unknown_device_look_the_same() {
    let harness = Harness::start().await;
    harness.change(set_secrets(&[1]));
    let mut answers = Vec::new();
    // `acme.one` has a secret from before SCRAM was offered.
    for username in [
        "acme.three",
        "acme.one",
        "acme.nobody",
        "nobody.three",
        "three",
    ] {
        let mut device = harness.device().await;
        answers.push(log_in(&mut device, username, secret(2).expose()).await);
    }
    assert_eq!(answers[0].reason, ReasonCode::NotAuthorized);
    assert!(
        answers.iter().all(|answer| *answer == answers[0]),
        "{answers:?}"
    );
}
