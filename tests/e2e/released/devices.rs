//! The devices of the recorded tenant `fleet`: one for each kind of login, each with a stored session.

use base64::Engine as _;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use jsonwebtoken::{Algorithm, EncodingKey};
use serde::Deserialize;
use tessera_sdk::mqtt::{self, ConnectOptions, Connected, Qos, ReasonCode, RequestError};
use tessera_tenancy::decode_hex;
use tokio::time::timeout;

use super::{CONNACK, Release, Resumed, with_length, with_variable_length};
use crate::dev::{TIMEOUT, text};

const AUTH: u8 = 0xF0;
const PUBLISH_AGAIN: u8 = 0x3A;
const PUBLISH_FIRST_TIME: u8 = 0x32;
/// The payload that each device has left in its queue, and retained.
const STORED: &str = "stored";

#[derive(Deserialize)]
struct Device {
    client_id: String,
    topic: String,
    #[serde(flatten)]
    proof: Proof,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Proof {
    Password { username: String, password: String },
    Certificate { certificate: String, key: String },
    Scram(ScramKeys),
}

/// What a client may keep in place of its secret (RFC 5802, 5.1). The keys are hexadecimal.
#[derive(Deserialize)]
struct ScramKeys {
    username: String,
    client_key: String,
    stored_key: String,
}

/// Where the devices connect.
pub(super) struct Server {
    pub(super) mqtt_port: u16,
    pub(super) mqtts_port: u16,
    /// The issuer of the server's certificate (PEM).
    pub(super) authority: String,
}

/// Each device logs in and finds its session, its queue, its retained message and its policy. They use the servers in turn.
pub(super) async fn assert_all_resume(release: Release, servers: &[Server]) {
    let devices: Vec<Device> =
        serde_json::from_value(release.json("secrets.json")["devices"].take()).unwrap();
    assert_eq!(devices.len(), 13);
    for (device, server) in devices.iter().zip(servers.iter().cycle()) {
        let options = match &device.proof {
            Proof::Scram(keys) => {
                resume_by_scram(server.mqtt_port, &device.client_id, keys);
                continue;
            }
            Proof::Password { username, password } => {
                ConnectOptions::new("127.0.0.1", server.mqtt_port).login(username, password)
            }
            Proof::Certificate { certificate, key } => {
                ConnectOptions::from_url(&format!("mqtts://127.0.0.1:{}", server.mqtts_port))
                    .unwrap()
                    .ca_certificate(&server.authority)
                    .client_certificate(certificate, key)
            }
        };
        resume(device, options).await;
    }
}

async fn resume(
    Device {
        client_id, topic, ..
    }: &Device,
    options: ConnectOptions,
) {
    let options = options
        .client_id(client_id)
        .persistent_session(60)
        .timeout(TIMEOUT);
    let connected = mqtt::connect(options).await;
    let Connected {
        client,
        mut messages,
        acknowledgement,
    } = connected.unwrap_or_else(|error| panic!("{client_id}: {error}"));
    assert!(acknowledgement.session_present, "{client_id}");
    // A setting of the tenant.
    assert!(!acknowledgement.subscription_ids_available, "{client_id}");
    let mut next = async || {
        let received = timeout(TIMEOUT, messages.next()).await.unwrap().unwrap();
        (text(&received.message.payload), received.message.retain)
    };
    assert_eq!(next().await, (STORED.to_owned(), false), "{client_id}");
    client
        .publish_to(topic, "new", Qos::AtLeastOnce)
        .await
        .unwrap();
    assert_eq!(next().await, ("new".to_owned(), false), "{client_id}");
    client.subscribe(topic, Qos::AtLeastOnce).await.unwrap();
    assert_eq!(next().await, (STORED.to_owned(), true), "{client_id}");
    let outside = client
        .publish_to("elsewhere", "new", Qos::AtLeastOnce)
        .await;
    let is_denied = matches!(
        outside,
        Err(RequestError::Refused {
            reason: ReasonCode::NotAuthorized,
            ..
        })
    );
    assert!(is_denied, "{client_id}: {outside:?}");
}

fn resume_by_scram(port: u16, client_id: &str, keys: &ScramKeys) {
    let properties = |data: &str| {
        let (method, data) = (with_length("SCRAM-SHA-256"), with_length(data));
        with_variable_length(&[vec![0x15], method, vec![0x16], data].concat())
    };
    let greeting = format!("n={},r=nonce", keys.username);
    let mut client = Resumed::open(port);
    let header = b"\x00\x04MQTT\x05\x00\x00\x00".to_vec();
    client.send(
        0x10,
        &[
            header,
            properties(&format!("n,,{greeting}")),
            with_length(client_id),
        ]
        .concat(),
    );
    let answer = client.until(AUTH);
    // The challenge is the last property.
    let answer = String::from_utf8_lossy(&answer);
    let challenge = &answer[answer.find("r=nonce").unwrap()..];
    client.send(
        AUTH,
        &[
            vec![0x18],
            properties(&scram_proof(keys, &greeting, challenge)),
        ]
        .concat(),
    );
    assert_eq!(client.until(CONNACK)[..2], [1, 0], "the session is present");
    let (first, message) = client.read();
    assert!(
        [PUBLISH_AGAIN, PUBLISH_FIRST_TIME].contains(&first)
            && message.ends_with(STORED.as_bytes()),
        "{message:?}"
    );
}

/// The client's second message (RFC 5802, 3).
fn scram_proof(keys: &ScramKeys, greeting: &str, challenge: &str) -> String {
    let unproven = format!("c=biws,{}", challenge.split_once(',').unwrap().0);
    let signed = format!("{greeting},{challenge},{unproven}");
    // HS256 is HMAC-SHA-256.
    let stored_key = EncodingKey::from_secret(&decode_hex(&keys.stored_key).unwrap()).unwrap();
    let signature = jsonwebtoken::crypto::sign(signed.as_bytes(), &stored_key, Algorithm::HS256);
    let signature = BASE64_URL_SAFE_NO_PAD.decode(signature.unwrap()).unwrap();
    let client_key = decode_hex(&keys.client_key).unwrap();
    let proof: Vec<u8> = client_key
        .iter()
        .zip(signature)
        .map(|(a, b)| a ^ b)
        .collect();
    format!("{unproven},p={}", BASE64_STANDARD.encode(proof))
}
