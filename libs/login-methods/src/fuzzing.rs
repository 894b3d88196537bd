//! What must hold for all SCRAM messages and certificates of a device, and for all PEM files. The fuzz target `scram`
//! runs it.

#![allow(clippy::unwrap_used, reason = "a broken invariant must panic")]

use std::sync::LazyLock;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use rustls_pki_types::CertificateDer;
use sha2::{Digest as _, Sha256};
use tessera_tenancy::ScramKeys;
use tessera_tenancy::object::CertificateField;
use x509_parser::prelude::{FromDer as _, X509Certificate};

use crate::certificate::{Authority, PublicKey};
use crate::scram::{ClientFirst, MESSAGE_LEN_MAX, ScramError};

const CLIENT_KEY: [u8; 32] = [1; 32];
const SERVER_KEY: [u8; 32] = [2; 32];
const SALT: [u8; 16] = [3; 16];
const RANDOM: [u8; 18] = [4; 18];

const AUTHORITY_PEM: &str = include_str!("../../../fuzz/certificates/authority.pem");
/// All that the authority has issued: one certificate of version 1, and one of version 3.
const DEVICES_PEM: &str = include_str!("../../../fuzz/certificates/devices.pem");
/// A time at which they are valid.
const NOW_SECONDS: u64 = 2_000_000_000;

static AUTHORITY: LazyLock<Authority> = LazyLock::new(|| Authority::read(AUTHORITY_PEM).unwrap());
static DEVICES: LazyLock<Vec<CertificateDer<'static>>> =
    LazyLock::new(|| tessera_pem::certificates(DEVICES_PEM.as_bytes()).unwrap());

/// The first byte says what the rest of the input is. Returns whether it is accepted.
pub fn check(input: &[u8]) -> bool {
    match input {
        [b's', messages @ ..] => check_scram(messages),
        [b'c', der @ ..] => check_certificate(der),
        [b'p', file @ ..] => check_pem(file),
        _ => false,
    }
}

/// A line feed separates the two messages of the device.
fn check_scram(messages: &[u8]) -> bool {
    let mut messages = messages.splitn(2, |byte| *byte == b'\n');
    let (first, second) = (
        messages.next().unwrap(),
        messages.next().unwrap_or_default(),
    );
    let Ok(read) = ClientFirst::read(first) else {
        return false;
    };
    assert!(first.len() <= MESSAGE_LEN_MAX && !read.username.is_empty());
    let (answer, exchange) = read.answer(&SALT, RANDOM);
    let device = Device::new(str::from_utf8(first).unwrap(), &answer);
    let escaped = read.username.replace('=', "=3D").replace(',', "=2C");
    assert!(device.transcript.starts_with(&format!("n={escaped},r=")));

    let keys = [ScramKeys {
        stored: Sha256::digest(CLIENT_KEY).into(),
        server: SERVER_KEY,
    }];
    let (honest, signature) = device.prove(&device.required);
    if honest.len() <= MESSAGE_LEN_MAX {
        assert_eq!(exchange.finish(honest.as_bytes(), &keys), Ok(signature));
        assert_eq!(
            exchange.finish(honest.as_bytes(), &[]),
            Err(ScramError::Proof)
        );
    }

    let Ok(signature) = exchange.finish(second, &keys) else {
        return false;
    };
    let second = str::from_utf8(second).unwrap();
    let (unproven, _) = second.rsplit_once(",p=").unwrap();
    assert!(unproven.starts_with(&device.required));
    assert_eq!(
        device.prove(unproven),
        (second.to_owned(), signature),
        "a forged proof"
    );
    true
}

/// The device's side of RFC 5802, after the server's answer.
struct Device {
    /// The first message of both, as they are signed.
    transcript: String,
    /// What its second message must begin with.
    required: String,
}

impl Device {
    fn new(first: &str, answer: &str) -> Self {
        let (header, bare) = first.split_at("n,,".len());
        let (own_nonce, nonce) = (
            bare.split(',').nth(1).unwrap(),
            answer.split(',').next().unwrap(),
        );
        assert!(nonce.starts_with(own_nonce) && nonce.len() > own_nonce.len());
        Self {
            transcript: format!("{bare},{answer}"),
            required: format!("c={},{nonce}", BASE64_STANDARD.encode(header)),
        }
    }

    /// The second message, and the answer that it expects.
    fn prove(&self, unproven: &str) -> (String, String) {
        let signed = format!("{},{unproven}", self.transcript);
        let sign = |key: &[u8]| {
            Hmac::<Sha256>::new_from_slice(key)
                .unwrap()
                .chain_update(&signed)
                .finalize()
                .into_bytes()
        };
        let signature = sign(&Sha256::digest(CLIENT_KEY));
        let proof: Vec<u8> = CLIENT_KEY
            .iter()
            .zip(signature)
            .map(|(key, signature)| key ^ signature)
            .collect();
        (
            format!("{unproven},p={}", BASE64_STANDARD.encode(proof)),
            format!("v={}", BASE64_STANDARD.encode(sign(&SERVER_KEY))),
        )
    }
}

/// The handshake and the login must see the same key. Only the very bytes that were issued may log in, because a
/// certificate is revoked by its fingerprint.
fn check_certificate(der: &[u8]) -> bool {
    if let (Some(key), Ok((_, parsed))) = (
        PublicKey::of_certificate(der),
        X509Certificate::from_der(der),
    ) {
        assert_eq!(key.info(), parsed.public_key().raw);
    }
    let verified = AUTHORITY.verify(&[der.to_vec()], CertificateField::CommonName, NOW_SECONDS);
    assert_eq!(
        verified.is_ok(),
        DEVICES.iter().any(|issued| issued.as_ref() == der),
        "{verified:?}"
    );
    verified.is_ok()
}

/// What is read from a file stays the same when it is written in the strict form.
fn check_pem(file: &[u8]) -> bool {
    if let Ok(key) = tessera_pem::private_key(file) {
        let strict = tessera_pem::encode_private_key(&key);
        assert_eq!(tessera_pem::private_key(strict.as_bytes()).ok(), Some(key));
    }
    let Ok(certificates) = tessera_pem::certificates(file) else {
        return false;
    };
    let strict = tessera_pem::encode_certificates(&certificates);
    assert!(tessera_pem::is_strict(strict.as_bytes(), &certificates));
    assert_eq!(
        tessera_pem::certificates(strict.as_bytes()).unwrap(),
        certificates
    );
    let Ok(text) = str::from_utf8(file) else {
        return true;
    };
    for authority in Authority::read_all(text).unwrap_or_default() {
        let stored = authority.text_to_store(text.to_owned());
        assert_eq!(Authority::read(&stored).unwrap().der(), authority.der());
    }
    true
}

/// Inputs that [`check`] accepts.
pub fn seeds() -> Vec<Vec<u8>> {
    let logins = [
        ("n,,n=user,r=abc", ""),
        ("y,,n=a=2Cb=3Dä,r=%x,e=1", ",x=later"),
    ]
    .map(|(first, extension)| {
        let (answer, _) = ClientFirst::read(first.as_bytes())
            .unwrap()
            .answer(&SALT, RANDOM);
        let device = Device::new(first, &answer);
        let (second, _) = device.prove(&format!("{}{extension}", device.required));
        format!("s{first}\n{second}")
    });
    let key = tessera_pem::encode_private_key(
        &rustls_pki_types::PrivatePkcs8KeyDer::from(vec![0x30; 9]).into(),
    );
    let files = [
        format!("p{AUTHORITY_PEM}"),
        format!("p\u{feff}{}{key}", AUTHORITY_PEM.replace('\n', "\\n")),
    ];
    let certificates = DEVICES.iter().map(|der| [b"c", der.as_ref()].concat());
    logins
        .into_iter()
        .chain(files)
        .map(String::into_bytes)
        .chain(certificates)
        .collect()
}

#[cfg(test)]
#[path = "../../../fuzz/seeded.rs"]
mod seeded;

#[test]
fn seeds_and_their_mutants_keep_the_invariants() {
    seeded::run(check, &seeds(), 3_000);
}
