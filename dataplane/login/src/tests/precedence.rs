//! Tenants that register what the devices of others show.

use std::sync::LazyLock;

use proptest::prelude::*;
use serde_json::json;
use tessera_login_methods::certificate::{Authority, DeviceCertificate};
use tessera_tenancy::object::{CertificateAuthority, CertificateField, TokenIssuer, TokenKeys};
use tessera_tenancy::{
    ChangeBody, CredentialId, CredentialRecord, ObjectId, OrganizationId, Policy, Precedence,
    TenantObject, TenantStatus,
};

use super::certificates::{AuthorityKey, authority, params};
use super::issued::{ISSUER, Signer, issuer};
use super::{ACME, BETA, NOW, Node, Sent, behind, sent, tenant};
use crate::RefusedCause;
use crate::issued::CANDIDATES_MAX;

/// Two factories whose authorities have one name, and two providers with one `iss`. Each has a device.
struct Makers {
    authorities: [AuthorityKey; 2],
    certificates: [Sent; 2],
    signers: [Signer; 2],
}

static MAKERS: LazyLock<Makers> = LazyLock::new(|| {
    let authorities = ["devices"; 2].map(authority);
    let certificates = authorities.each_ref().map(|issuer| {
        let mut params = params("john.doe");
        params.use_authority_key_identifier_extension = true;
        let certificate = params.signed_by(&rcgen::KeyPair::generate().unwrap(), issuer);
        Sent {
            certificates: vec![certificate.unwrap().der().to_vec()],
            ..Sent::default()
        }
    });
    Makers {
        authorities,
        certificates,
        signers: ["1"; 2].map(Signer::new),
    }
});

/// What a tenant registers, of the maker with this number.
#[derive(Debug, Clone, Copy)]
enum Registration {
    Certificate(usize),
    Authority(usize),
    Issuer(usize, Option<&'static str>),
}

/// A node, and the time of the last registration.
struct Registry(Node, u8);

impl Registry {
    fn new() -> Self {
        Self(Node::new(), 0)
    }

    /// The tenant belongs to the organization with this number.
    fn register(&mut self, (slug, organization): (&str, u8), what: Registration) {
        let precedence = self.next_precedence(slug, organization);
        let object = match what {
            Registration::Certificate(maker) => {
                let read = DeviceCertificate::read(&MAKERS.certificates[maker].certificates[0]);
                let fingerprint = read.unwrap().fingerprint;
                let config = self.0.login.config();
                if config
                    .credential_by_certificate(tenant(slug), &fingerprint)
                    .is_some()
                {
                    return;
                }
                let name = format!("device-{maker}").parse().unwrap();
                let mut record = CredentialRecord::new(name, Policy::AllowAll);
                record.certificates = vec![fingerprint];
                record.precedences = [(fingerprint, precedence)].into();
                let id = CredentialId::from_bytes([self.1; 16]);
                return self.0.change(slug, ChangeBody::Credential { id, record });
            }
            Registration::Authority(maker) => {
                let certificate = MAKERS.authorities[maker].pem();
                let read = Authority::read(&certificate).unwrap();
                TenantObject::CertificateAuthority(CertificateAuthority {
                    name: "main".parse().unwrap(),
                    subject: read.subject(),
                    key_id: read.key_id(),
                    certificate,
                    username_from: CertificateField::CommonName,
                    policy: Policy::AllowAll,
                    precedence: Some(precedence),
                })
            }
            Registration::Issuer(maker, audience) => TenantObject::TokenIssuer(TokenIssuer {
                audience: audience.map(str::to_owned),
                precedence: Some(precedence),
                ..issuer(TokenKeys::Inline(MAKERS.signers[maker].keys()))
            }),
        };
        let id = ObjectId::from_bytes([self.1; 16]);
        self.0.change(slug, ChangeBody::Object { id, object });
    }

    fn next_precedence(&mut self, slug: &str, organization: u8) -> Precedence {
        self.1 += 1;
        self.0.set_tenant(slug, TenantStatus::Active);
        Precedence {
            since: self.1.into(),
            organization: Some(OrganizationId::from_bytes([organization; 16])),
        }
    }

    /// More tenants than a login tries, each of its own organization.
    fn flood(&mut self, what: Registration) {
        for letter in b'c'..=b'u' {
            self.register((&format!("{}-flood", char::from(letter)), letter), what);
        }
    }

    /// The first letter of the tenant that a device gets into, and its name there.
    async fn entered(&self, device: &Sent) -> Option<(char, String)> {
        let identity = self.0.log_in(device).await.ok()?.identity;
        let letter = char::from(identity.tenant.as_bytes()[0]);
        Some((letter, identity.username.to_string()))
    }
}

fn token(maker: usize) -> Sent {
    let claims = json!({"iss": ISSUER, "sub": "john.doe", "aud": "shop", "exp": NOW + 60});
    sent("", &MAKERS.signers[maker].sign(&claims))
}

/// Each proof, with each way of naming the tenant `acme` or none.
fn devices() -> Vec<Sent> {
    let proofs = [MAKERS.certificates[0].clone(), token(0)];
    let ways = proofs.into_iter().flat_map(|proof| {
        let named = |username: &str| Sent {
            username: username.to_owned(),
            ..proof.clone()
        };
        let at_own_address = behind("acme.mqtt.example.com", proof.clone());
        [named(""), named("unused"), named("acme.x"), at_own_address]
    });
    let with_placeholders = Sent {
        certificates: MAKERS.certificates[0].certificates.clone(),
        ..sent("unused", "unused")
    };
    ways.chain([with_placeholders]).collect()
}

fn registration() -> impl Strategy<Value = Registration> {
    let audience = prop::sample::select(vec![None, Some("shop"), Some("bank")]);
    prop_oneof![
        (0..2_usize).prop_map(Registration::Certificate),
        (0..2_usize).prop_map(Registration::Authority),
        (0..2_usize, audience).prop_map(|(maker, audience)| Registration::Issuer(maker, audience)),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    /// A step without a tenant is a flood.
    #[test]
    fn nothing_that_another_organization_registers_changes_a_login_that_worked(
        steps in prop::collection::vec(
            (prop::sample::select(vec![Some(ACME), Some(ACME), Some(BETA), Some("zulu"), None]), registration()),
            2..7,
        ),
    ) {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        runtime.enable_time().start_paused(true).build().unwrap().block_on(async {
            let (mut registry, devices) = (Registry::new(), devices());
            let mut before = vec![None; devices.len()];
            for (slug, what) in steps {
                match slug {
                    Some(slug) => registry.register((slug, slug.as_bytes()[0]), what),
                    None => registry.flood(what),
                }
                for (device, before) in devices.iter().zip(&mut before) {
                    let now = registry.entered(device).await;
                    let is_own = |(letter, _): &(char, String)| match slug {
                        Some(slug) => slug.starts_with(*letter) || device.username.starts_with(slug),
                        None => !"abz".contains(*letter),
                    };
                    if before.as_ref().is_some_and(|before| !is_own(before)) {
                        assert_eq!(now, *before, "{slug:?} {what:?} {:?}", device.username);
                    }
                    *before = now;
                }
            }
        });
    }
}

#[tokio::test(start_paused = true)]
async fn a_sibling_takes_a_device_out_of_the_lobby_and_a_stranger_does_not() {
    let (mut registry, device) = (Registry::new(), &MAKERS.certificates[0]);
    registry.register((ACME, 1), Registration::Authority(0));
    registry.register(("gamma", 2), Registration::Certificate(0));
    assert_eq!(
        registry.entered(device).await,
        Some(('a', "john.doe".into()))
    );
    registry.register((BETA, 1), Registration::Certificate(0));
    assert_eq!(
        registry.entered(device).await,
        Some(('b', "device-0".into()))
    );
    registry.0.use_partial_node();
    assert_eq!(
        registry.entered(device).await,
        Some(('b', "device-0".into()))
    );
}

#[tokio::test(start_paused = true)]
async fn siblings_with_the_same_authority_are_both_told_and_get_no_device() {
    let mut registry = Registry::new();
    for slug in [ACME, BETA] {
        registry.register((slug, 1), Registration::Authority(0));
    }
    let cause = registry.0.refusal(&MAKERS.certificates[0]).await.0;
    let both = vec![tenant(ACME), tenant(BETA)];
    assert_eq!(cause, RefusedCause::SeveralTenants(both));
}

#[tokio::test(start_paused = true)]
async fn an_authority_is_found_by_its_key_behind_any_number_of_namesakes() {
    let mut registry = Registry::new();
    registry.flood(Registration::Authority(1));
    assert!(usize::from(registry.1) > CANDIDATES_MAX);
    registry.register((ACME, 1), Registration::Authority(0));
    let entered = registry.entered(&MAKERS.certificates[0]).await;
    assert_eq!(entered, Some(('a', "john.doe".into())));
}

#[tokio::test(start_paused = true)]
async fn a_tenant_named_like_the_start_of_a_user_name_does_not_get_that_user() {
    for (proof, own, foreign) in [
        (
            token(0),
            Registration::Issuer(0, None),
            Registration::Issuer(0, None),
        ),
        (
            MAKERS.certificates[0].clone(),
            Registration::Authority(0),
            Registration::Certificate(0),
        ),
    ] {
        let mut registry = Registry::new();
        registry.register((ACME, 1), own);
        registry.register(("john", 2), foreign);
        let device = Sent {
            username: "john.doe".into(),
            ..proof
        };
        assert_eq!(
            registry.entered(&device).await,
            Some(('a', "john.doe".into()))
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_claim_names_any_of_many_tenants_and_opens_no_other() {
    let (mut registry, signer) = (Registry::new(), &MAKERS.signers[0]);
    let slugs = Vec::from_iter(('a'..='t').map(|letter| format!("{letter}-customer")));
    for slug in &slugs {
        let object = TenantObject::TokenIssuer(TokenIssuer {
            audience: Some("shop".into()),
            tenant_claim: Some("firebase.tenant".into()),
            precedence: Some(registry.next_precedence(slug, 1)),
            ..issuer(TokenKeys::Inline(signer.keys()))
        });
        let id = ObjectId::from_bytes([1; 16]);
        registry.0.change(slug, ChangeBody::Object { id, object });
        // It is earlier than all tenants but the first.
        registry.register(("zealot", 2), Registration::Issuer(0, None));
    }
    let naming = |username: &str, tenant: &str| {
        let claims = json!({"iss": ISSUER, "sub": "u", "aud": "shop", "exp": NOW + 60, "firebase": {"tenant": tenant}});
        sent(username, &signer.sign(&claims))
    };
    for is_partial in [false, true] {
        if is_partial {
            registry.0.use_partial_node();
        }
        for username in ["", "u", "t-customer.u"] {
            let entered = registry.entered(&naming(username, "t-customer")).await;
            assert_eq!(entered, Some(('t', "u".into())), "{username}");
        }
        for device in [
            naming("b-customer.u", "t-customer"),
            behind("b-customer.mqtt.example.com", naming("", "t-customer")),
            behind("b-customer.mqtt.example.com", token(0)),
        ] {
            assert_eq!(registry.entered(&device).await, None, "{device:?}");
        }
    }
}
