use proptest::prelude::*;
use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, ExtendedKeyUsagePurpose, IsCa,
    KeyPair, KeyUsagePurpose, SanType, SigningKey as _, date_time_ymd,
};
use tessera_pem::der::{Signed, sequence};
use tessera_tenancy::object::CertificateField::{self, CommonName, DnsName, Uri};

use super::*;

/// In 2027.
const NOW: u64 = 1_800_000_000;

type Issuer = CertifiedIssuer<'static, KeyPair>;

fn params(common_name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params
        .distinguished_name
        .push(DnType::CommonName, common_name);
    params
}

fn authority_params(common_name: &str) -> CertificateParams {
    let mut params = params(common_name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn authority(common_name: &str) -> Issuer {
    Issuer::self_signed(authority_params(common_name), KeyPair::generate().unwrap()).unwrap()
}

fn issue(issuer: &Issuer, params: &CertificateParams) -> Vec<u8> {
    let key = KeyPair::generate().unwrap();
    params.signed_by(&key, issuer).unwrap().der().to_vec()
}

/// A certificate without extensions, issued again as version 1.
fn version_1(issuer: &Issuer, der: &[u8]) -> Vec<u8> {
    let signed = Signed::read(der).unwrap();
    let [_version, fields @ ..] = signed.body.members::<7>().unwrap();
    let body = sequence(&fields.map(|field| field.whole));
    let signature = issuer.key().sign(&body).unwrap();
    let bit_string = [3, u8::try_from(signature.len() + 1).unwrap(), 0];
    sequence(&[&body, signed.algorithm.whole, &bit_string, &signature])
}

fn revocation_list(issuer: &Issuer, serial: u64) -> Vec<u8> {
    let list = rcgen::CertificateRevocationListParams {
        this_update: date_time_ymd(2021, 1, 1),
        next_update: date_time_ymd(2030, 1, 1),
        crl_number: 1.into(),
        issuing_distribution_point: None,
        revoked_certs: vec![rcgen::RevokedCertParams {
            serial_number: serial.into(),
            revocation_time: date_time_ymd(2021, 1, 1),
            reason_code: None,
            invalidity_date: None,
        }],
        key_identifier_method: rcgen::KeyIdMethod::Sha256,
    };
    list.signed_by(issuer).unwrap().der().to_vec()
}

fn registered(issuer: &Issuer) -> Authority {
    Authority::read(&issuer.pem()).unwrap()
}

fn verify(
    issuer: &Issuer,
    chain: &[Vec<u8>],
    field: CertificateField,
) -> Result<String, CertificateError> {
    let username = registered(issuer).verify(chain, field, NOW)?;
    Ok(username.as_str().to_owned())
}

#[test]
fn a_device_is_who_its_certificate_says() {
    let issuer = authority("Acme devices");
    let mut params = params("sensor-7");
    params.subject_alt_names = vec![
        SanType::URI("spiffe://acme.example/site/sensor-9".try_into().unwrap()),
        SanType::DnsName("sensor-8.acme.example".try_into().unwrap()),
        SanType::DnsName("other.acme.example".try_into().unwrap()),
    ];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    let device = issue(&issuer, &params);
    let read = DeviceCertificate::read(&device).unwrap();
    assert_eq!(read.issuer, registered(&issuer).subject());
    assert_eq!(
        read.fingerprint.as_bytes(),
        Sha256::digest(&device).as_slice()
    );
    let chain = [device];
    for (field, username) in [
        (CommonName, "sensor-7"),
        (DnsName, "sensor-8.acme.example"),
        (Uri, "sensor-9"),
    ] {
        assert_eq!(verify(&issuer, &chain, field).as_deref(), Ok(username));
    }
}

#[test]
fn an_authority_between_is_accepted_if_it_is_shown() {
    let root = authority("Acme");
    let key = KeyPair::generate().unwrap();
    let between = Issuer::signed_by(authority_params("Acme devices"), key, &root).unwrap();
    let device = issue(&between, &params("sensor-7"));
    let chain = [device.clone(), between.der().to_vec()];
    assert_eq!(verify(&root, &chain, CommonName).as_deref(), Ok("sensor-7"));
    assert_eq!(
        verify(&root, &[device], CommonName),
        Err(CertificateError::Issuer)
    );
}

#[test]
fn the_authority_of_another_tenant_issues_nothing_here() {
    // Both have the same name; only the keys differ.
    let (own, foreign) = (authority("Devices"), authority("Devices"));
    let device = issue(&foreign, &params("sensor-7"));
    let read = DeviceCertificate::read(&device).unwrap();
    assert_eq!(read.issuer, registered(&own).subject());
    for chain in [vec![device.clone()], vec![device, foreign.der().to_vec()]] {
        assert_eq!(
            verify(&own, &chain, CommonName),
            Err(CertificateError::Issuer)
        );
    }
    let other = authority("Other devices");
    let device = issue(&other, &params("sensor-7"));
    assert_eq!(
        verify(&own, &[device], CommonName),
        Err(CertificateError::Issuer)
    );
}

#[test]
fn a_device_certificate_issues_nothing() {
    let root = authority("Acme");
    let key = KeyPair::generate().unwrap();
    let device = Issuer::signed_by(params("sensor-7"), key, &root).unwrap();
    let forged = issue(&device, &params("sensor-8"));
    let refusal = verify(&root, &[forged, device.der().to_vec()], CommonName);
    assert_eq!(refusal, Err(CertificateError::Issuer));
}

#[test]
fn version_1_is_verified_like_version_3() {
    let root = authority("Acme");
    let key = KeyPair::generate().unwrap();
    let between = Issuer::signed_by(authority_params("Acme devices"), key, &root).unwrap();
    let old = |issuer: &Issuer, params| version_1(issuer, &issue(issuer, &params));
    for chain in [
        vec![old(&root, params("sensor-7"))],
        vec![old(&between, params("sensor-7")), between.der().to_vec()],
    ] {
        assert_eq!(verify(&root, &chain, CommonName).as_deref(), Ok("sensor-7"));
        assert!(PublicKey::of_certificate(&chain[0]).is_some());
    }
    let foreign = old(&authority("Acme"), params("sensor-7"));
    let refusal = verify(&root, &[foreign], CommonName);
    assert_eq!(refusal, Err(CertificateError::Issuer));
    let mut expired = params("sensor-7");
    expired.not_after = date_time_ymd(2020, 1, 1);
    let refusal = verify(&root, &[old(&root, expired)], CommonName);
    assert!(matches!(refusal, Err(CertificateError::Expired { .. })));
}

#[test]
fn version_1_issues_nothing() {
    let root = authority("Acme");
    let device =
        Issuer::signed_by(params("sensor-7"), KeyPair::generate().unwrap(), &root).unwrap();
    let forged = issue(&device, &params("admin"));
    for forged in [version_1(&device, &forged), forged] {
        let refusal = verify(&root, &[forged, version_1(&root, device.der())], CommonName);
        assert_eq!(refusal, Err(CertificateError::Version));
    }
}

#[test]
fn a_revocation_list_counts_for_the_key_that_signed_it() {
    let numbered = |mut params: CertificateParams, serial: u64| {
        params.serial_number = Some(serial.into());
        params
    };
    let (root, twin) = (authority("Acme"), authority("Acme"));
    let between = numbered(authority_params("Acme devices"), 5);
    let between = Issuer::signed_by(between, KeyPair::generate().unwrap(), &root).unwrap();
    let verify = |lists: &[(&Issuer, u64)], issuer: &Issuer| {
        let mut port = PortAuthorities::new(&[root.der().clone(), twin.der().clone()]).unwrap();
        for (signer, serial) in lists {
            port.add_revocation_list(&revocation_list(signer, *serial))
                .unwrap();
        }
        let device = issue(issuer, &numbered(params("sensor"), 7));
        port.verify(&device, &[between.der().clone()], NOW)
    };
    let (revoked, stranger) = (Err(TrustError::Revoked), authority("Acme devices"));
    assert_eq!(verify(&[(&root, 1), (&root, 7)], &root), revoked);
    assert_eq!(verify(&[(&twin, 1), (&root, 7)], &root), revoked);
    assert_eq!(verify(&[(&twin, 7)], &root), Ok(()));
    assert_eq!(verify(&[(&root, 7), (&between, 5)], &between), Ok(()));
    assert_eq!(verify(&[(&between, 1), (&between, 7)], &between), revoked);
    assert_eq!(verify(&[(&root, 1), (&root, 5)], &between), revoked);
    assert_eq!(
        verify(&[(&stranger, 1)], &between),
        Err(TrustError::UnverifiedList)
    );

    let mut port = PortAuthorities::new(&[root.der().clone()]).unwrap();
    let foreign = port.add_revocation_list(&revocation_list(&twin, 7));
    assert_eq!(foreign, Err(InvalidList::Signature("CN=Acme".into())));
}

#[test]
fn a_chain_with_many_paths_is_refused_before_they_are_searched_but_a_long_one_is_not() {
    let root = authority("Acme");
    let port = PortAuthorities::new(&[root.der().clone()]).unwrap();
    let key = KeyPair::generate().unwrap();
    let between = Issuer::signed_by(authority_params("devices"), key, &root).unwrap();
    let device = issue(&between, &params("sensor"));
    let verify = |name: &str, count| {
        let others = (0..count).map(|_| authority(name).der().clone());
        let mut chain = Vec::from_iter(others);
        chain.extend([&between, &between, &root].map(|one| one.der().clone()));
        port.verify(&device, &chain, NOW)
    };
    assert_eq!(verify("unrelated", 20), Ok(()));
    assert_eq!(verify("devices", 1), Ok(()));
    let refused = verify("devices", 4).unwrap_err().to_string();
    assert!(
        refused.contains("too many certificates of one name"),
        "{refused}"
    );
}

#[test]
fn a_chain_may_have_all_certificates_with_which_its_root_changes_its_key() {
    let roots = ["Acme"; 2].map(authority);
    let mut chain = vec![issue(&roots[1], &params("sensor"))];
    for (holder, signer) in [(0, 0), (0, 1), (1, 0), (1, 1)] {
        let signed = authority_params("Acme").signed_by(roots[holder].key(), &roots[signer]);
        chain.push(signed.unwrap().der().to_vec());
    }
    for root in &roots {
        assert_eq!(verify(root, &chain, CommonName), Ok("sensor".to_owned()));
    }
}

#[test]
fn a_text_may_hold_a_chain_in_any_order() {
    let root = authority("Acme");
    let key = KeyPair::generate().unwrap();
    let between = Issuer::signed_by(authority_params("Acme devices"), key, &root).unwrap();
    let device = params("code")
        .signed_by(&KeyPair::generate().unwrap(), &between)
        .unwrap();
    let joined = [root.pem(), device.pem(), between.pem()]
        .map(|pem| pem.trim().to_owned())
        .concat();
    let expected = DeviceCertificate::read(device.der()).unwrap();
    assert_eq!(DeviceCertificate::read_pem(&joined), Ok(expected));
    let unrelated = DeviceCertificate::read_pem(&(root.pem() + &device.pem()));
    assert_eq!(unrelated, Err(InvalidPem::Several(2)));

    let [first, second] = &Authority::read_all(&joined).unwrap()[..] else {
        panic!("expected the two authorities");
    };
    assert_eq!(second.proves_possession("code", &joined), Ok(()));
    assert_eq!(Authority::read(&joined).unwrap().der(), first.der());
    // Released nodes read only the first certificate of a text, and only with its line ends.
    assert_eq!(second.text_to_store(joined), between.pem());
    assert_eq!(
        first.text_to_store(root.pem().replace('\n', " ")),
        root.pem()
    );
    let saved = format!("\u{feff}{}", root.pem().replace('\n', "\r\n"));
    assert_eq!(first.text_to_store(saved.clone()), saved);
}

#[test]
fn an_authority_is_no_device() {
    let root = authority("sensor-7");
    let refusal = verify(&root, &[root.der().to_vec()], CommonName);
    assert_eq!(refusal, Err(CertificateError::IsAuthority));
}

#[test]
fn certificates_hold_within_their_dates() {
    let issuer = authority("Acme");
    let mut old = params("sensor-7");
    old.not_after = date_time_ymd(2020, 1, 1);
    let (at, now) = (1_577_836_800, NOW);
    assert_eq!(
        verify(&issuer, &[issue(&issuer, &old)], CommonName),
        Err(CertificateError::Expired { at, now })
    );
    let mut new = params("sensor-7");
    new.not_before = date_time_ymd(2030, 1, 1);
    let from = 1_893_456_000;
    assert_eq!(
        verify(&issuer, &[issue(&issuer, &new)], CommonName),
        Err(CertificateError::NotYetValid { from, now })
    );
    let mut expired = authority_params("Old");
    expired.not_after = date_time_ymd(2020, 1, 1);
    let expired = Issuer::self_signed(expired, KeyPair::generate().unwrap()).unwrap();
    assert_eq!(registered(&expired).not_after(), at);
    assert_eq!(
        verify(&expired, &[issue(&expired, &params("a"))], CommonName),
        Err(CertificateError::Authority)
    );
}

#[test]
fn a_certificate_for_servers_is_refused() {
    let issuer = authority("Acme");
    let mut params = params("sensor-7");
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    let refusal = verify(&issuer, &[issue(&issuer, &params)], CommonName);
    assert_eq!(refusal, Err(CertificateError::Usage));
}

#[test]
fn the_user_name_is_unambiguous_and_valid() {
    let issuer = authority("Acme");
    let mut two = params("sensor-7");
    let common_name = DnType::CustomDnType(vec![2, 5, 4, 3]);
    two.distinguished_name.push(common_name, "admin");
    let mut none = CertificateParams::default();
    none.distinguished_name.remove(DnType::CommonName);
    for (params, field, says) in [
        (&two, CommonName, "more than once"),
        (&none, CommonName, "missing"),
        (&none, DnsName, "missing"),
        (&none, Uri, "missing"),
        (&params("a\nb"), CommonName, "must not contain '\\n'"),
    ] {
        let refusal = verify(&issuer, &[issue(&issuer, params)], field).unwrap_err();
        assert!(refusal.to_string().contains(says), "{refusal}");
    }
}

#[test]
fn a_chain_has_bounds() {
    let issuer = authority("Acme");
    let device = issue(&issuer, &params("sensor-7"));
    assert_eq!(
        verify(&issuer, &[], CommonName),
        Err(CertificateError::Missing)
    );
    let count = CHAIN_LEN_MAX + 1;
    assert_eq!(
        verify(&issuer, &vec![device; count], CommonName),
        Err(CertificateError::Count { count })
    );
}

#[test]
fn only_the_certificate_of_an_authority_can_be_registered() {
    let issuer = authority("Acme");
    let read = |text: &str| Authority::read_all(text).map(drop);
    assert_eq!(read(&issuer.pem()), Ok(()));
    let saved = format!(
        "\u{feff}Subject: CN=Acme\r\n{}",
        issuer.pem().replace('\n', "\r\n")
    );
    assert_eq!(read(&saved), Ok(()));

    let key = KeyPair::generate().unwrap();
    let device = params("sensor-7").self_signed(&key).unwrap().pem();
    assert_eq!(read(&device), Err(InvalidAuthority::NoAuthority));
    let mut signs_nothing = authority_params("Acme");
    signs_nothing.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    let signs_nothing = signs_nothing.self_signed(&key).unwrap().pem();
    assert_eq!(read(&signs_nothing), Err(InvalidAuthority::KeyUsage));
    let with_key = format!("{}{}", issuer.pem(), key.serialize_pem());
    assert_eq!(read(&with_key), Err(InvalidAuthority::PrivateKey));
    let long = format!("{}{}", " ".repeat(PEM_BYTES_MAX), issuer.pem());
    for (wrong, says) in [
        ("", "has no certificate in PEM form"),
        (&issuer.pem()[..200], "is cut off"),
        (&long, "at most 8192"),
    ] {
        let error = read(wrong).unwrap_err().to_string();
        assert!(error.contains(says), "{error}");
    }
}

#[test]
fn the_authority_signs_the_verification_code() {
    let issuer = authority("Acme");
    let registered = registered(&issuer);
    let key = KeyPair::generate().unwrap();
    let issued_by =
        |issuer: &Issuer, params: &CertificateParams| params.signed_by(&key, issuer).unwrap().pem();
    let mut old = params("code-1");
    old.not_after = date_time_ymd(2020, 1, 1);
    for params in [params("code-1"), old] {
        let proof = issued_by(&issuer, &params);
        assert_eq!(registered.proves_possession("code-1", &proof), Ok(()));
        assert_eq!(
            registered.proves_possession("code-2", &proof),
            Err(NoPossession::Code)
        );
    }
    for forged in [
        issued_by(&authority("Acme"), &params("code-1")),
        issued_by(&authority("Other"), &params("code-1")),
        params("code-1").self_signed(&key).unwrap().pem(),
    ] {
        let refusal = registered.proves_possession("code-1", &forged);
        assert_eq!(refusal, Err(NoPossession::Issuer));
    }
    let refusal = registered.proves_possession("code-1", "code-1");
    assert!(matches!(refusal, Err(NoPossession::Form(_))), "{refusal:?}");
}

#[test]
fn a_changed_certificate_neither_panics_nor_verifies() {
    let issuer = authority("Acme");
    let registered = registered(&issuer);
    let device = issue(&issuer, &params("sensor-7"));
    let both = [version_1(&issuer, &device), device];
    let places = both
        .iter()
        .flat_map(|one| (0..one.len()).map(move |at| (one, at)));
    for (device, at) in places {
        let mut changed = device.clone();
        changed[at] ^= 0x11;
        let _is_read = DeviceCertificate::read(&changed).is_ok();
        assert!(registered.verify(&[changed], CommonName, NOW).is_err());
        let cut = device[..at].to_vec();
        assert!(registered.verify(&[cut], CommonName, NOW).is_err());
    }
}

proptest! {
    #[test]
    fn no_input_panics(bytes: Vec<u8>, text: String) {
        prop_assert_eq!(DeviceCertificate::read(&bytes), Err(CertificateError::Form));
        prop_assert!(Authority::read(&text).is_err());
    }
}
