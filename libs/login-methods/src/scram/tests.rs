use proptest::prelude::*;

use super::*;

/// The example of RFC 7677, 3.
const FIRST: &[u8] = b"n,,n=user,r=rOprNGfwEbeRWgbNEkqO";
const SALT: &str = "W22ZaJ0SNY7soEsUEjb6gQ==";
const OWN_NONCE: &str = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
const FINAL: &str = "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,\
    p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";

fn example() -> (String, Exchange, ScramKeys) {
    let salt = BASE64_STANDARD.decode(SALT).unwrap();
    let first = ClientFirst::read(FIRST).unwrap();
    assert_eq!(first.username, "user");
    let (answer, exchange) = first.answer_with(&salt, 4_096, OWN_NONCE);
    (answer, exchange, derive_keys(b"pencil", &salt, 4_096))
}

/// The proof of a device, as it calculates it.
fn proof(secret: &[u8], salt: &[u8], signed: &str) -> String {
    let mut salted = [0; 32];
    pbkdf2_hmac::<Sha256>(secret, salt, ScramKeys::ITERATIONS, &mut salted);
    let client = hmac(&salted, b"Client Key");
    let signature = hmac(&Sha256::digest(client), signed.as_bytes());
    let proof: Vec<u8> = client.iter().zip(signature).map(|(a, b)| a ^ b).collect();
    BASE64_STANDARD.encode(proof)
}

#[test]
fn the_example_of_the_standard_works() {
    let (answer, exchange, keys) = example();
    assert_eq!(
        answer,
        format!("r=rOprNGfwEbeRWgbNEkqO{OWN_NONCE},s={SALT},i=4096")
    );
    assert_eq!(
        exchange.finish(FINAL.as_bytes(), &[keys]).as_deref(),
        Ok("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=")
    );
}

#[test]
fn either_secret_of_a_credential_logs_in() {
    let salt = scram_salt(CredentialId::from_bytes([7; 16]));
    let keys = [
        scram_keys(b"old secret", &salt),
        scram_keys(b"new secret", &salt),
    ];
    for (secret, is_right) in [("old secret", true), ("new secret", true), ("other", false)] {
        let first = ClientFirst::read(b"y,,n=sensor,r=abc").unwrap();
        let (answer, exchange) = first.answer(&salt, [9; 18]);
        let nonce = answer.split(',').next().unwrap();
        let unproven = format!("c=eSws,{nonce}");
        let signed = format!("n=sensor,r=abc,{answer},{unproven}");
        let message = format!("{unproven},p={}", proof(secret.as_bytes(), &salt, &signed));
        let end = exchange.finish(message.as_bytes(), &keys);
        assert_eq!(end.is_ok(), is_right, "{secret}: {end:?}");
        let without_keys = exchange.finish(message.as_bytes(), &[]);
        assert_eq!(without_keys, Err(ScramError::Proof));
    }
}

#[test]
fn a_changed_second_message_is_refused() {
    let (_, exchange, keys) = example();
    for (old, new, error) in [
        ("p=dHzb", "p=dHzc", ScramError::Proof),
        (",p=", ",x=1,p=", ScramError::Proof),
        ("c=biws", "c=eSws", ScramError::Mismatch),
        ("c=biws", "c=biw", ScramError::Mismatch),
        ("hNlF$k0", "hNlF$k1", ScramError::Mismatch),
        ("r=rOpr", "x=rOpr", ScramError::Mismatch),
        ("c=biws,", "", ScramError::Form),
        ("p=dHzb", "p=", ScramError::Form),
        (",p=", ",q=", ScramError::Form),
    ] {
        let message = FINAL.replacen(old, new, 1);
        let end = exchange.finish(message.as_bytes(), &[keys]);
        assert_eq!(end, Err(error), "{message}");
    }
}

#[test]
fn a_first_message_has_its_form() {
    for (message, error) in [
        ("", ScramError::Form),
        ("n,,", ScramError::Form),
        ("n,,n=user", ScramError::Form),
        ("n,,n=,r=abc", ScramError::Form),
        ("n,,n=user,r=", ScramError::Form),
        ("n,,n=us=er,r=abc", ScramError::Form),
        ("n,,r=abc,n=user", ScramError::Form),
        ("x,,n=user,r=abc", ScramError::Form),
        ("n,b,n=user,r=abc", ScramError::Form),
        ("n,a=admin,n=user,r=abc", ScramError::Identity),
        ("p=tls-exporter,,n=user,r=abc", ScramError::ChannelBinding),
        ("n,,m=x,n=user,r=abc", ScramError::Extension),
    ] {
        let read = ClientFirst::read(message.as_bytes());
        assert_eq!(read, Err(error), "{message}");
    }
    let long = format!("n,,n=user,r={}", "a".repeat(MESSAGE_LEN_MAX));
    assert_eq!(ClientFirst::read(long.as_bytes()), Err(ScramError::Form));
    let escaped = ClientFirst::read(b"n,,n=a=2Cb=3Dc,r=abc,x=later").unwrap();
    assert_eq!(escaped.username, "a,b=c");
}

#[test]
fn salts_stay_the_same_and_differ() {
    let of = |byte| scram_salt(CredentialId::from_bytes([byte; 16]));
    assert_eq!(of(1), of(1));
    assert_ne!(of(1), of(2));
    let of_nobody = |byte, username| scram_salt_of_nobody(&[byte; 32], username);
    assert_eq!(of_nobody(1, "a"), of_nobody(1, "a"));
    assert_ne!(of_nobody(1, "a"), of_nobody(1, "b"));
    assert_ne!(of_nobody(1, "a"), of_nobody(2, "a"));
}

proptest! {
    #[test]
    fn no_message_panics(bytes: Vec<u8>, text in "[npya=,m rc0-9]{0,40}") {
        let first = ClientFirst::read(FIRST).unwrap();
        let (_, exchange) = first.answer(&[0; 16], [0; 18]);
        for message in [&bytes, text.as_bytes()] {
            let _is_read = ClientFirst::read(message).is_ok();
            prop_assert!(exchange.finish(message, &[]).is_err());
        }
    }
}
