use proptest::prelude::*;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, date_time_ymd,
};
use rustls::crypto::aws_lc_rs;
use rustls::pki_types::CertificateDer;

use super::*;

/// A server's certificate, an intermediate one and the root, and the server's key.
struct Made {
    chain: [CertificateDer<'static>; 3],
    key: KeyPair,
}

impl Made {
    fn new() -> Self {
        let key = || KeyPair::generate().unwrap();
        let root = CertifiedIssuer::self_signed(params("root"), key()).unwrap();
        let between = CertifiedIssuer::signed_by(params("between"), key(), &root).unwrap();
        let key = key();
        let own = params("server").signed_by(&key, &between).unwrap();
        let chain = [own.der(), between.der(), root.der()].map(Clone::clone);
        Self { chain, key }
    }
}

fn params(name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.not_before = date_time_ymd(2020, 1, 1);
    params.not_after = date_time_ymd(2021, 1, 1);
    params
}

#[test]
fn files_are_read_as_editors_and_shells_leave_them() {
    let Made { chain, key } = Made::new();
    let regular = encode_certificates(&chain) + &key.serialize_pem();
    let utf16 = format!("\u{feff}{regular}");
    let utf16 = utf16.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let texts = [
        regular.replace("-----\n-----", "----------"),
        regular.replace("-----BEGIN", "\u{feff}-----BEGIN"),
        regular.replace("-----BEGIN", "subject=CN = x\n-----BEGIN"),
        regular.replace('\n', "\r\n"),
        regular.replace('\n', " \n    "),
        regular.replace('\n', " "),
        regular.replace('\n', ""),
        regular.replace('\n', "\\n"),
    ];
    for file in texts.map(String::into_bytes).into_iter().chain([utf16]) {
        let shown = String::from_utf8_lossy(&file);
        assert_eq!(certificates(&file).unwrap(), chain, "{shown}");
        let read = private_key(&file).unwrap();
        assert_eq!(read.secret_der(), key.serialized_der(), "{shown}");
        assert_eq!(encode_private_key(&read), key.serialize_pem());
    }
    assert!(is_strict(regular.as_bytes(), &chain));
    assert!(!is_strict(regular.replace('\n', "").as_bytes(), &chain));
    assert_eq!(certificates(&chain[0]).unwrap(), chain[..1]);
    let der = private_key(key.serialized_der()).unwrap();
    assert_eq!(der.secret_der(), key.serialized_der());
}

#[test]
fn a_certificate_that_is_commented_out_stays_out() {
    let Made { chain, .. } = Made::new();
    let file = format!("# {}", encode_certificates(&chain));
    assert_eq!(certificates(file.as_bytes()).unwrap(), chain[1..]);
}

#[test]
fn a_chain_may_have_any_order() {
    let Made { chain, key } = Made::new();
    let (key, provider) = (key.serialize_pem(), aws_lc_rs::default_provider());
    for order in [&[0, 1, 2][..], &[2, 1, 0], &[1, 2, 0], &[0, 2, 0, 1]] {
        let file: Vec<_> = order.iter().map(|at| chain[*at].clone()).collect();
        assert_eq!(end_entity(&file), Some(&chain[0]), "{order:?}");
        let file = encode_certificates(&file);
        let read = certified_key(file.as_bytes(), key.as_bytes(), &provider);
        assert_eq!(read.unwrap().cert, chain, "{order:?}");
    }
    assert_eq!(end_entity(&[chain[0].clone(), chain[2].clone()]), None);
}

#[test]
fn an_error_names_the_cause() {
    let Made { chain, key } = Made::new();
    let (chain, key) = (encode_certificates(&chain), key.serialize_pem());
    let pkcs8 = key.replace("PRIVATE KEY", "ENCRYPTED PRIVATE KEY");
    let header = "BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00\n";
    let older = key.replace("PRIVATE KEY", "EC PRIVATE KEY");
    let older = older.replace("BEGIN EC PRIVATE KEY-----", header);
    let other_key = KeyPair::generate().unwrap().serialize_pem();
    let no_key = chain.replace("CERTIFICATE", "PRIVATE KEY");
    let damaged = chain.replacen("MI", "M?", 1);
    for (chain, key, says) in [
        (chain.as_bytes(), &pkcs8, "has an encrypted private key"),
        (chain.as_bytes(), &older, "has an encrypted private key"),
        (chain.as_bytes(), &other_key, "does not match"),
        (chain.as_bytes(), &no_key, "is damaged, or is not RSA"),
        (chain.as_bytes(), &chain, "PEM form, but `CERTIFICATE`"),
        (key.as_bytes(), &chain, "PEM form, but `PRIVATE KEY`"),
        (&chain.as_bytes()[..200], &key, "is cut off"),
        (damaged.as_bytes(), &key, "not valid Base64"),
        (b"\x30\x82\x04\0\x02\x01\x03\x30", &key, "PKCS #12"),
        (b"", &key, "has no certificate in PEM form"),
    ] {
        let error = certified_key(chain, key.as_bytes(), &aws_lc_rs::default_provider());
        let error = error.unwrap_err().to_string();
        assert!(error.contains(says), "{error}");
    }
}

#[test]
fn a_certificate_outside_its_dates_is_named() {
    let validity = Validity::of(&Made::new().chain[0]).unwrap();
    assert_eq!(validity.fault(1_600_000_000), None);
    let late = validity.fault(1_700_000_000).unwrap();
    assert!(late.contains("\"CN=server\" expired on Jan"), "{late}");
    let early = validity.fault(1_500_000_000).unwrap();
    assert!(early.contains("is not valid before"), "{early}");
}

proptest! {
    #[test]
    fn no_input_panics(bytes: Vec<u8>, text in "(-----BEGIN |-----END |X509 CRL|-----|\n|#|é|AA){0,20}") {
        for file in [&bytes[..], text.as_bytes()] {
            prop_assert!(certificates(file).is_err());
            drop((private_key(file), revocation_lists(file)));
        }
    }
}
