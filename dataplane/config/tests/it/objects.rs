use std::sync::Arc;

use tessera_config::{Config, InvalidChange, LoginHint, MemoryDisk, PushRefused};
use tessera_tenancy::object::{
    CertificateAuthority, CertificateField, SharedPolicy, TokenAlgorithm, TokenIssuer, TokenKeys,
};
use tessera_tenancy::{
    CertificateFingerprint, ChangeBody, ObjectId, Policy, Statements, TenantId, TenantObject,
};

use crate::support::*;

pub(crate) const ISSUER: &str = "https://login.example.com";
const SUBJECT: CertificateFingerprint = CertificateFingerprint::from_bytes([0x5b; 32]);
const DEVICE: CertificateFingerprint = CertificateFingerprint::from_bytes([0xde; 32]);

fn object_id(number: u8) -> ObjectId {
    ObjectId::from_bytes([number; 16])
}

pub(crate) fn set_object(tenant: TenantId, id: u8, object: TenantObject) -> (TenantId, ChangeBody) {
    let id = object_id(id);
    (tenant, ChangeBody::Object { id, object })
}

fn remove_object(tenant: TenantId, id: u8) -> (TenantId, ChangeBody) {
    (tenant, ChangeBody::ObjectRemoved { id: object_id(id) })
}

fn policy() -> TenantObject {
    TenantObject::Policy(SharedPolicy {
        name: "device".parse().unwrap(),
        statements: Statements::default(),
    })
}

pub(crate) fn issuer(issuer: &str) -> TenantObject {
    TenantObject::TokenIssuer(TokenIssuer {
        name: "login".parse().unwrap(),
        issuer: issuer.into(),
        audience: None,
        any_audience: None,
        keys: TokenKeys::Inline("{}".into()),
        algorithms: vec![TokenAlgorithm::ES256],
        username_claim: "sub".into(),
        client_id_claim: None,
        policy_claim: None,
        variable_claims: Vec::new(),
        audience_claim: None,
        tenant_claim: None,
        precedence: None,
        policy: Policy::AllowAll,
    })
}

fn authority() -> TenantObject {
    TenantObject::CertificateAuthority(CertificateAuthority {
        name: "factory".parse().unwrap(),
        certificate: "PEM".into(),
        subject: SUBJECT,
        username_from: CertificateField::CommonName,
        precedence: None,
        key_id: None,
        policy: Policy::AllowAll,
    })
}

fn with_certificate(tenant: TenantId, id: u8, username: &str) -> (TenantId, ChangeBody) {
    let mut record = credential(username, &[]);
    record.certificates.push(DEVICE);
    let id = credential_id(id);
    (tenant, ChangeBody::Credential { id, record })
}

pub(crate) fn issued_by(config: &Config) -> Vec<TenantId> {
    config.tenants_by_hints([LoginHint::of_token_issuer(ISSUER)], 2)
}

#[test]
fn objects_are_found_by_their_tenant_and_by_what_devices_show() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    let told = Told::by(&config);
    let mut stream = Stream::open(&config, 9);
    let bodies = vec![
        set_tenant(ACME, "acme"),
        set_tenant(GLOBEX, "globex"),
        set_object(ACME, 1, policy()),
        set_object(ACME, 2, issuer(ISSUER)),
        set_object(GLOBEX, 2, authority()),
    ];
    stream.send(changes(0, bodies)).unwrap();
    assert_eq!(
        *told.events.lock(),
        ["acme", "globex", "objects", "objects", "objects"]
    );
    let objects = config.objects(ACME);
    assert_eq!(objects.iter().count(), 2);
    assert_eq!(objects.policy(object_id(1)), Some(Statements::default()));
    assert_eq!(
        objects.policy(object_id(2)),
        None,
        "an issuer has no statements"
    );
    assert!(Arc::ptr_eq(&objects, &config.objects(ACME)), "it is cached");
    assert_eq!(issued_by(&config), [ACME]);
    let by_authority = LoginHint::of_certificate_issuer(&SUBJECT);
    assert_eq!(config.tenants_by_hints([by_authority], 2), [GLOBEX]);
    // A credential's change leaves the cached objects alone, an object's change does not.
    stream
        .send(changes(5, vec![set_credential(ACME, 1, "s-1", &[1])]))
        .unwrap();
    assert!(Arc::ptr_eq(&objects, &config.objects(ACME)));
    let next = vec![
        set_object(GLOBEX, 3, issuer(ISSUER)),
        set_object(ACME, 2, issuer("https://other.example.com")),
        remove_object(ACME, 1),
    ];
    stream.send(changes(6, next)).unwrap();
    assert_eq!(config.objects(ACME).iter().count(), 1);
    assert_eq!(issued_by(&config), [GLOBEX]);
    drop(stream);
    let reopened = open(&disk);
    assert_eq!(*reopened.objects(ACME), *config.objects(ACME));
}

#[test]
fn the_first_object_is_found_after_a_lookup_has_found_none() {
    let config = open(&MemoryDisk::new());
    let mut stream = Stream::open(&config, 9);
    let steps = [
        (set_tenant(ACME, "acme"), 0),
        (set_object(ACME, 1, policy()), 1),
        (remove_object(ACME, 1), 0),
        (set_tenant(ACME, "renamed"), 0),
        (set_object(ACME, 2, policy()), 1),
    ];
    for (after, (body, count)) in (0..).zip(steps) {
        stream.send(changes(after, vec![body])).unwrap();
        for _ in 0..2 {
            assert_eq!(config.objects(ACME).iter().count(), count, "{after}");
        }
    }
}

#[test]
fn what_two_tenants_know_names_neither_and_a_removed_tenant_does_not_count() {
    let disk = MemoryDisk::new();
    let config = open(&disk);
    let mut stream = Stream::open(&config, 9);
    let bodies = vec![
        set_tenant(ACME, "acme"),
        set_tenant(GLOBEX, "globex"),
        set_object(ACME, 1, issuer(ISSUER)),
        set_object(ACME, 2, issuer(ISSUER)),
    ];
    stream.send(changes(0, bodies)).unwrap();
    assert_eq!(issued_by(&config), [ACME]);
    stream
        .send(changes(4, vec![set_object(GLOBEX, 3, issuer(ISSUER))]))
        .unwrap();
    assert_eq!(issued_by(&config).len(), 2);
    stream.send(changes(5, vec![remove_tenant(ACME)])).unwrap();
    assert_eq!(issued_by(&config), [GLOBEX]);
    assert_eq!(config.objects(ACME).iter().count(), 0);
    stream
        .send(changes(6, vec![remove_tenant(GLOBEX)]))
        .unwrap();
    stream.sweep(&disk, 7);
    // The position, and the two notes that data is to be erased.
    assert_eq!(disk.row_count(), 3);
}

#[test]
fn a_certificate_finds_its_credential_in_each_tenant() {
    let config = open(&MemoryDisk::new());
    let mut stream = Stream::open(&config, 9);
    let bodies = vec![
        set_tenant(ACME, "acme"),
        set_tenant(GLOBEX, "globex"),
        with_certificate(ACME, 1, "one"),
        with_certificate(GLOBEX, 2, "two"),
    ];
    stream.send(changes(0, bodies)).unwrap();
    let found = |tenant| config.credential_by_certificate(tenant, &DEVICE);
    assert_eq!(found(ACME).unwrap().0, credential_id(1));
    assert_eq!(found(GLOBEX).unwrap().0, credential_id(2));
    let by_certificate = LoginHint::of_certificate(&DEVICE);
    assert_eq!(config.tenants_by_hints([by_certificate], 2).len(), 2);
    let taken = stream.send(changes(4, vec![with_certificate(ACME, 3, "three")]));
    let Err(PushRefused::Change { cause, .. }) = taken else {
        panic!("one certificate, two credentials: {taken:?}");
    };
    let certificate = DEVICE;
    assert_eq!(cause, InvalidChange::CertificateTaken { certificate });
    let mut stream = Stream::open(&config, 9);
    stream
        .send(changes(4, vec![set_credential(ACME, 1, "one", &[])]))
        .unwrap();
    assert_eq!(found(ACME), None);
}

#[test]
fn a_snapshot_replaces_objects_and_tells_of_the_difference() {
    let config = open(&MemoryDisk::new());
    let mut stream = Stream::open(&config, 4);
    let bodies = vec![
        set_tenant(ACME, "acme"),
        set_tenant(GLOBEX, "globex"),
        set_object(ACME, 1, policy()),
        set_object(GLOBEX, 1, policy()),
    ];
    stream.send(changes(0, bodies)).unwrap();
    let told = Told::by(&config);
    told.events.lock().clear();
    let next = vec![
        set_object(ACME, 2, issuer(ISSUER)),
        set_tenant(ACME, "acme"),
        set_tenant(GLOBEX, "globex"),
        set_object(GLOBEX, 1, policy()),
    ];
    Stream::open(&config, 9)
        .send_all(snapshot(9, next))
        .unwrap();
    assert_eq!(*told.events.lock(), ["objects"]);
    let objects = config.objects(ACME);
    let ids: Vec<ObjectId> = objects.iter().map(|(id, _)| id).collect();
    assert_eq!(ids, [object_id(2)]);
    assert_eq!(issued_by(&config), [ACME]);
}

#[test]
fn a_tenant_has_a_bounded_number_of_bounded_objects() {
    let config = open(&MemoryDisk::new());
    let mut stream = Stream::open(&config, 999);
    stream
        .send(changes(0, vec![set_tenant(ACME, "acme")]))
        .unwrap();
    let all = (0..TenantObject::COUNT_MAX).map(|number| {
        let id = ObjectId::from_bytes(u128::try_from(number).unwrap().to_be_bytes());
        let object = policy();
        (ACME, ChangeBody::Object { id, object })
    });
    for (head, change) in (1..).zip(all) {
        stream.send(changes(head, vec![change])).unwrap();
    }
    let head = 1 + TenantObject::COUNT_MAX as u64;
    let refused = |object| {
        let sent =
            Stream::open(&config, 999).send(changes(head, vec![set_object(ACME, 9, object)]));
        match sent {
            Err(PushRefused::Change { cause, .. }) => cause,
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(refused(policy()), InvalidChange::TooManyObjects);
    let long = issuer(&"a".repeat(TenantObject::JSON_BYTES_MAX));
    assert!(matches!(
        refused(long),
        InvalidChange::ObjectTooLarge { .. }
    ));
}
