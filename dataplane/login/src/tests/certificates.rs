//! Devices with a certificate, alone or beside a password.

use rcgen::{
    BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair, KeyUsagePurpose,
};
use tessera_login_methods::certificate::{Authority, CertificateError, DeviceCertificate};
use tessera_tenancy::object::{CertificateAuthority, CertificateField};
use tessera_tenancy::{
    Action, ChangeBody, CredentialId, CredentialRecord, GeneratedSecret, ObjectId, Policy,
    PrincipalId, SecretKind, TenantObject,
};

use super::{
    ACME, BETA, Node, Sent, allow, behind, credential, denying, random, tenant, with_password,
    with_secrets,
};
use crate::failures::FAILURES_MAX;
use crate::signatures::IN_PLACE_MAX;
use crate::{RefusedCause, is_device_of};

const OBJECT: ObjectId = ObjectId::from_bytes([5; 16]);

pub(super) type AuthorityKey = CertifiedIssuer<'static, KeyPair>;

pub(super) fn params(common_name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    let name = &mut params.distinguished_name;
    name.push(DnType::CommonName, common_name);
    params
}

pub(super) fn authority(common_name: &str) -> AuthorityKey {
    let mut params = params(common_name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign];
    AuthorityKey::self_signed(params, KeyPair::generate().unwrap()).unwrap()
}

fn set_authority(node: &mut Node, slug: &str, issuer: &AuthorityKey) {
    set_authority_as(node, slug, OBJECT, issuer);
}

fn set_authority_as(node: &mut Node, slug: &str, id: ObjectId, issuer: &AuthorityKey) {
    let object = TenantObject::CertificateAuthority(CertificateAuthority {
        name: "main".parse().unwrap(),
        subject: Authority::read(&issuer.pem()).unwrap().subject(),
        certificate: issuer.pem(),
        username_from: CertificateField::CommonName,
        precedence: None,
        key_id: None,
        policy: Policy::AllowAll,
    });
    node.change(slug, ChangeBody::Object { id, object });
}

fn with_certificate(issuer: &AuthorityKey, common_name: &str) -> Sent {
    let key = KeyPair::generate().unwrap();
    let certificate = params(common_name).signed_by(&key, issuer).unwrap();
    Sent {
        certificates: vec![certificate.der().to_vec()],
        ..Sent::default()
    }
}

#[tokio::test(start_paused = true)]
async fn a_certificate_of_a_registered_authority_names_the_device() {
    let mut node = Node::new();
    let issuer = authority("Acme devices");
    set_authority(&mut node, ACME, &issuer);
    let right = with_certificate(&issuer, "sensor-7");
    let device = node.log_in(&right).await.unwrap();
    assert_eq!(device.identity.tenant, tenant(ACME));
    assert_eq!(device.identity.username.as_str(), "sensor-7");
    assert!(is_device_of(device.identity.principal, OBJECT));
    for wrong in [
        behind("beta.mqtt.example.com", right.clone()),
        // Another authority of the same name.
        with_certificate(&authority("Acme devices"), "sensor-7"),
        Sent::default(),
    ] {
        assert!(node.log_in(&wrong).await.is_err(), "{wrong:?}");
    }
    node.change(ACME, ChangeBody::ObjectRemoved { id: OBJECT });
    assert!(node.login.current_policy(&device.identity).is_err());
}

#[tokio::test(start_paused = true)]
async fn of_tenants_with_authorities_of_one_name_the_one_that_issued_the_certificate_has_the_device()
 {
    let mut node = Node::new();
    let [own, foreign] = ["devices"; 2].map(authority);
    set_authority(&mut node, ACME, &own);
    set_authority(&mut node, BETA, &foreign);
    for (issuer, slug) in [(&own, ACME), (&foreign, BETA)] {
        let device = node.log_in(&with_certificate(issuer, "x")).await.unwrap();
        assert_eq!(device.identity.tenant, tenant(slug));
    }
    let unknown = with_certificate(&authority("devices"), "x");
    assert!(node.log_in(&unknown).await.is_err());
    // Both have the same one.
    set_authority(&mut node, BETA, &own);
    let device = with_certificate(&own, "x");
    assert!(node.log_in(&device).await.is_err());
    let named = behind("acme.mqtt.example.com", device);
    assert_eq!(
        node.log_in(&named).await.unwrap().identity.tenant,
        tenant(ACME)
    );
}

#[tokio::test(start_paused = true)]
async fn a_credential_accepts_a_certificate_by_its_fingerprint() {
    let mut node = Node::new();
    let right = with_certificate(&authority("anybody"), "anything");
    let fingerprint = DeviceCertificate::read(&right.certificates[0])
        .unwrap()
        .fingerprint;
    let mut record = CredentialRecord::new("x".parse().unwrap(), Policy::AllowAll);
    record.certificates = vec![fingerprint];
    node.set_credential(ACME, record.clone());
    let device = node.log_in(&right).await.unwrap();
    assert_eq!(device.identity.username.as_str(), "x");
    let named = Sent {
        username: "acme.x".into(),
        ..right.clone()
    };
    node.log_in(&named).await.unwrap();
    // Known to two tenants, it names neither.
    node.set_credential(BETA, record.clone());
    assert!(node.log_in(&right).await.is_err());
    let device = node.log_in(&named).await.unwrap();
    assert_eq!(device.identity.tenant, tenant(ACME));
    record.certificates = Vec::new();
    node.set_credential(ACME, record);
    assert!(node.login.current_policy(&device.identity).is_err());
    assert!(node.log_in(&named).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn what_another_tenant_registers_keeps_no_device_from_its_own() {
    let mut node = Node::new();
    node.set_credential(ACME, with_password("x", "secret"));
    let factory = authority("factory");
    let device = Sent {
        username: "acme.x".into(),
        password: b"secret".to_vec(),
        ..with_certificate(&factory, "x")
    };
    node.log_in(&device).await.unwrap();
    let fingerprint = DeviceCertificate::read(&device.certificates[0])
        .unwrap()
        .fingerprint;
    let mut record = CredentialRecord::new("y".parse().unwrap(), Policy::AllowAll);
    record.certificates = vec![fingerprint];
    node.set_credential(BETA, record);
    node.log_in(&device).await.unwrap();
    // An authority with the same name, but another key.
    set_authority(&mut node, BETA, &authority("factory"));
    node.log_in(&device).await.unwrap();
    let wrong = beside(&device, "acme.x", "wrong");
    assert_eq!(node.refusal(&wrong).await.0, RefusedCause::WrongPassword);
    // The one that issued the certificate.
    set_authority(&mut node, BETA, &factory);
    let identity = node.log_in(&device).await.unwrap().identity;
    assert_eq!(identity.tenant, tenant(ACME));
}

fn beside(certificate: &Sent, username: &str, password: &str) -> Sent {
    Sent {
        username: username.into(),
        password: password.into(),
        ..certificate.clone()
    }
}

fn accepting(mut record: CredentialRecord, device: &Sent) -> CredentialRecord {
    let read = DeviceCertificate::read(&device.certificates[0]).unwrap();
    record.certificates = vec![read.fingerprint];
    record
}

#[tokio::test(start_paused = true)]
async fn placeholders_beside_a_certificate_change_nothing_and_cost_no_hash() {
    let mut node = Node::new();
    let issuer = authority("Acme devices");
    set_authority(&mut node, ACME, &issuer);
    node.set_credential(ACME, with_secrets("admin", &[]));
    let registered = with_certificate(&authority("anybody"), "anything");
    node.set_credential(ACME, accepting(with_secrets("x", &[]), &registered));
    let issued = with_certificate(&issuer, "Pump Station 4");
    for (certificate, name) in [(issued, "Pump Station 4"), (registered, "x")] {
        let alone = node.log_in(&certificate).await.unwrap();
        assert_eq!(alone.identity.username.as_str(), name);
        for username in ["", "?SDK=C", "hub.example.net/d/?v=1", "acme.admin"] {
            for password in ["", "unused"] {
                let sent = beside(&certificate, username, password);
                assert_eq!(node.log_in(&sent).await.as_ref(), Ok(&alone), "{sent:?}");
            }
        }
    }
    assert_eq!(node.login.hashes_computed(), 0);
}

#[tokio::test(start_paused = true)]
async fn beside_a_certificate_a_right_password_decides_and_guesses_are_bounded() {
    let mut node = Node::new();
    let issuer = authority("Acme devices");
    set_authority(&mut node, ACME, &issuer);
    node.set_credential(ACME, with_password("admin", "secret"));
    let certificate = with_certificate(&issuer, "sensor");
    let who = async |password| {
        let device = node.log_in(&beside(&certificate, "admin", password)).await;
        device.unwrap().identity.username.to_string()
    };
    assert_eq!(who("secret").await, "admin");
    for _ in 0..2 * FAILURES_MAX {
        assert_eq!(who("guess").await, "sensor");
    }
    assert_eq!(node.login.hashes_computed(), u64::from(FAILURES_MAX) + 1);
}

#[tokio::test(start_paused = true)]
async fn no_certificate_blocks_a_right_password() {
    let mut node = Node::new();
    let (own, foreign) = (authority("own"), authority("foreign"));
    set_authority(&mut node, ACME, &own);
    set_authority(&mut node, BETA, &foreign);
    let secret = GeneratedSecret::from_random(SecretKind::Device, random(ACME));
    node.set_credential(ACME, with_password("x", "secret"));
    node.set_credential(ACME, with_secrets("y", &[&secret]));
    let unreadable = Sent {
        certificates: vec![vec![0x30, 0x00]],
        ..Sent::default()
    };
    for certificate in [
        unreadable,
        expired(&own),
        with_certificate(&foreign, "z"),
        with_certificate(&authority("unknown"), "z"),
    ] {
        for (name, password) in [("x", "secret"), ("y", secret.expose())] {
            for sent in [
                beside(&certificate, &format!("acme.{name}"), password),
                behind(
                    "acme.mqtt.example.com",
                    beside(&certificate, name, password),
                ),
            ] {
                let identity = node.log_in(&sent).await.unwrap().identity;
                let found = (identity.tenant, identity.username.as_str());
                assert_eq!(found, (tenant(ACME), name), "{sent:?}");
            }
        }
    }
}

fn expired(issuer: &AuthorityKey) -> Sent {
    let mut params = params("sensor");
    params.not_after = rcgen::date_time_ymd(2020, 1, 1);
    let certificate = params.signed_by(&KeyPair::generate().unwrap(), issuer);
    Sent {
        certificates: vec![certificate.unwrap().der().to_vec()],
        ..Sent::default()
    }
}

#[tokio::test(start_paused = true)]
async fn the_tenant_learns_what_is_wrong_with_a_certificate_beside_placeholders() {
    let mut node = Node::new();
    let issuer = authority("Acme devices");
    set_authority(&mut node, ACME, &issuer);
    let sent = beside(&expired(&issuer), "unused", "unused");
    for sent in [sent.clone(), behind("acme.mqtt.example.com", sent)] {
        let refused = node.log_in(&sent).await.unwrap_err();
        assert_eq!(refused.tenant, Some(tenant(ACME)));
        let cause = refused.cause;
        let is_expired = matches!(
            cause,
            RefusedCause::Certificate(CertificateError::Expired { .. })
        );
        assert!(is_expired, "{cause}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_credential_that_denies_connect_stops_the_certificates_of_its_user_name() {
    let mut node = Node::new();
    let issuer = authority("Acme devices");
    set_authority(&mut node, ACME, &issuer);
    let certificate = with_certificate(&issuer, "lost");
    node.set_credential(BETA, denying("lost"));
    node.set_credential(ACME, denying("other"));
    let identity = node.log_in(&certificate).await.unwrap().identity;
    node.set_credential(ACME, denying("lost"));
    for sent in [
        certificate.clone(),
        beside(&certificate, "unused", "unused"),
    ] {
        assert_eq!(node.refusal(&sent).await.0, RefusedCause::ConnectDenied);
    }
    let ended = node.login.current_policy(&identity);
    assert_eq!(ended, Err(RefusedCause::ConnectDenied));
}

#[tokio::test(start_paused = true)]
async fn a_certificate_takes_over_sessions_of_its_user_name_also_from_deleted_logins() {
    let mut node = Node::new();
    let issuer = authority("Acme devices");
    set_authority(&mut node, ACME, &issuer);
    let device = node.log_in(&with_certificate(&issuer, "x")).await.unwrap();
    for (name, expected) in [("x", true), ("y", false)] {
        node.set_credential(ACME, with_secrets(name, &[]));
        let username = name.parse().unwrap();
        for owner in [
            credential(name).into(),
            CredentialId::new([1; 6], &username).into(),
            PrincipalId::of_object(ObjectId::from_bytes([2; 16]), &username),
        ] {
            let is_allowed = node.login.may_take_over(&device.identity, owner);
            assert_eq!(is_allowed, expected, "{name} as {owner}");
        }
    }
}

/// Registers a further authority with the name `devices`. It comes before the one of [`set_authority`].
fn add_namesake(node: &mut Node, slug: &str, number: usize) {
    let id = ObjectId::from_bytes((number as u128).to_be_bytes());
    set_authority_as(node, slug, id, &authority("devices"));
}

#[tokio::test]
async fn many_authorities_of_one_name_are_not_tried_on_a_thread_that_serves_sockets() {
    let mut node = Node::new();
    let own = authority("devices");
    set_authority(&mut node, ACME, &own);
    let device = with_certificate(&own, "x");
    for number in 1..=IN_PLACE_MAX {
        assert!(!node.is_queued_for(Some(ACME), &device).await, "{number}");
        add_namesake(&mut node, ACME, number);
    }
    assert!(node.is_queued_for(Some(ACME), &device).await);
}

#[tokio::test]
async fn a_device_that_names_its_tenant_is_not_refused_for_the_authorities_of_another() {
    let mut node = Node::new();
    let own = authority("devices");
    set_authority(&mut node, ACME, &own);
    (0..=IN_PLACE_MAX).for_each(|number| add_namesake(&mut node, BETA, number));
    let unnamed = with_certificate(&own, "x");
    assert!(node.is_queued_for(None, &unnamed).await);
    let by_username = Sent {
        username: "acme.x".into(),
        ..unnamed.clone()
    };
    for named in [by_username, behind("acme.mqtt.example.com", unnamed)] {
        assert!(
            !node.is_queued_for(None, &named).await,
            "{}",
            named.username
        );
    }
}

#[tokio::test]
async fn a_chain_with_many_paths_or_bytes_is_not_checked_on_a_thread_that_serves_sockets() {
    let mut node = Node::new();
    let own = authority("devices");
    set_authority(&mut node, ACME, &own);
    let namesake = || authority("devices").der().to_vec();
    for (between, is_queued) in [
        (vec![own.der().to_vec()], false),
        (vec![vec![0], namesake(), namesake(), namesake()], true),
        (vec![vec![0; 8_192]], true),
    ] {
        let mut device = with_certificate(&own, "x");
        device.certificates.extend(between);
        assert_eq!(node.is_queued_for(Some(ACME), &device).await, is_queued);
    }
}

#[tokio::test(start_paused = true)]
async fn a_missing_intermediate_is_told_also_if_another_tenant_has_registered_it() {
    let (mut node, root) = (Node::new(), authority("root"));
    let mut issuing = params("issuing");
    issuing.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let issuing = AuthorityKey::signed_by(issuing, KeyPair::generate().unwrap(), &root).unwrap();
    set_authority(&mut node, ACME, &root);
    set_authority(&mut node, BETA, &issuing);
    let mut device = behind("acme.mqtt.example.com", with_certificate(&issuing, "x"));
    let refused = node.log_in(&device).await.unwrap_err();
    assert_eq!(refused.tenant, Some(tenant(ACME)));
    assert!(refused.cause.explanation(ACME, "").contains("intermediate"));
    device.certificates.push(issuing.der().to_vec());
    assert_eq!(
        node.log_in(&device).await.unwrap().identity.tenant,
        tenant(ACME)
    );
}

#[tokio::test(start_paused = true)]
async fn a_node_that_copies_tenants_sees_all_that_have_an_authority() {
    let (mut node, issuer) = (Node::new(), authority("devices"));
    let device = with_certificate(&issuer, "x");
    set_authority(&mut node, ACME, &issuer);
    node.use_partial_node();
    node.log_in(&device).await.unwrap();
    set_authority(&mut node, BETA, &issuer);
    let partial = node.use_partial_node();
    node.log_in(&behind("acme.mqtt.example.com", device.clone()))
        .await
        .unwrap();
    assert_eq!(partial.tenant_count(), Ok(1));
    assert!(node.log_in(&device).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn the_credential_of_a_certificates_name_gives_its_policy_and_labels() {
    let (mut node, issuer) = (Node::new(), authority("devices"));
    set_authority(&mut node, ACME, &issuer);
    let certificate = with_certificate(&issuer, "pump");
    let before = node.log_in(&certificate).await.unwrap().identity;
    let mut record = with_password("pump", "secret");
    record.policy = allow("{label.site}/#");
    record.labels = [("site".to_owned(), "berlin".to_owned())].into();
    node.set_credential(ACME, record.clone());
    assert_eq!(
        node.login.current_policy(&before),
        Err(RefusedCause::LoginChanged)
    );
    let device = node.log_in(&certificate).await.unwrap();
    assert_eq!(device.identity.credential(), Some(credential("pump")));
    assert!(device.may(Action::Publish, b"c", b"berlin/up"));
    assert!(!device.may(Action::Publish, b"c", b"paris/up"));
    assert_eq!(
        node.login.current_policy(&device.identity),
        Ok(device.policy)
    );
    assert!(node.login.may_take_over(&device.identity, before.principal));
    // It still relies on the authority.
    node.change(ACME, ChangeBody::ObjectRemoved { id: OBJECT });
    assert!(node.login.current_policy(&device.identity).is_err());
}

#[tokio::test(start_paused = true)]
async fn a_credential_with_certificates_keeps_out_all_others_of_its_name() {
    let (mut node, issuer) = (Node::new(), authority("devices"));
    set_authority(&mut node, ACME, &issuer);
    let [stolen, successor] = ["pump"; 2].map(|name| with_certificate(&issuer, name));
    let thief = node.log_in(&stolen).await.unwrap().identity;
    node.set_credential(ACME, accepting(with_secrets("pump", &[]), &successor));
    node.log_in(&successor).await.unwrap();
    for sent in [stolen.clone(), beside(&stolen, "pump", "unused")] {
        assert_eq!(node.refusal(&sent).await.0, RefusedCause::OtherCertificate);
    }
    assert_eq!(
        node.login.current_policy(&thief),
        Err(RefusedCause::OtherCertificate)
    );
}
