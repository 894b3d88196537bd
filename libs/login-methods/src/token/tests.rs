use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::{Algorithm, EncodingKey, crypto};
use proptest::prelude::*;
use rcgen::KeyPair;
use serde_json::{Value, json};
use tessera_tenancy::Policy;
use tessera_tenancy::object::{TokenAlgorithm, TokenKeys};

use super::*;

const TENANT: &str = "acme";
const NOW: u64 = 1_800_000_000;
const SECRET: &[u8] = b"0123456789abcdef0123456789abcdef";

/// A key of an issuer, with what it signs with.
struct Signer {
    key: EncodingKey,
    algorithm: Algorithm,
}

impl Signer {
    fn es256() -> Self {
        let pair = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap();
        Self {
            key: EncodingKey::from_ec_der(pair.serialized_der()),
            algorithm: Algorithm::ES256,
        }
    }

    fn rs256() -> Self {
        let pair = KeyPair::generate_for(&rcgen::PKCS_RSA_SHA256).unwrap();
        // The library wants PKCS #1, which stands behind the header of PKCS #8.
        Self {
            key: EncodingKey::from_rsa_der(&pair.serialized_der()[26..]),
            algorithm: Algorithm::RS256,
        }
    }

    fn shared(secret: &[u8]) -> Self {
        Self {
            key: EncodingKey::from_secret(secret).unwrap(),
            algorithm: Algorithm::HS256,
        }
    }

    fn jwk(&self) -> Value {
        serde_json::to_value(Jwk::from_encoding_key(&self.key, self.algorithm).unwrap()).unwrap()
    }

    fn jwk_with_id(&self, id: &str) -> Value {
        let mut jwk = self.jwk();
        jwk["kid"] = id.into();
        jwk
    }

    /// Signs the texts as they are, so that they may hold a name twice.
    fn sign_text(&self, header: &str, claims: &str) -> String {
        let signed = format!("{}.{}", base64_url(header), base64_url(claims));
        let signature = crypto::sign(signed.as_bytes(), &self.key, self.algorithm).unwrap();
        format!("{signed}.{signature}")
    }

    fn sign_with(&self, header: Value, claims: &Value) -> String {
        let mut full = json!({"alg": format!("{:?}", self.algorithm), "typ": "JWT"});
        let added = header.as_object().unwrap().clone();
        full.as_object_mut().unwrap().extend(added);
        self.sign_text(&full.to_string(), &claims.to_string())
    }

    fn sign(&self, claims: &Value) -> String {
        self.sign_with(json!({}), claims)
    }
}

fn base64_url(text: &str) -> String {
    use base64::Engine as _;
    base64::prelude::BASE64_URL_SAFE_NO_PAD.encode(text)
}

fn issuer() -> TokenIssuer {
    TokenIssuer {
        name: "main".parse().unwrap(),
        issuer: "https://login.example.com".into(),
        audience: None,
        any_audience: None,
        keys: TokenKeys::Inline(String::new()),
        algorithms: vec![TokenAlgorithm::ES256, TokenAlgorithm::RS256],
        username_claim: "sub".into(),
        client_id_claim: None,
        policy_claim: None,
        variable_claims: Vec::new(),
        audience_claim: None,
        tenant_claim: None,
        precedence: None,
        policy: Policy::AllowAll,
    }
}

fn jwks(keys: &[Value]) -> String {
    json!({ "keys": keys }).to_string()
}

fn verifier(issuer: &TokenIssuer, keys: &[Value]) -> TokenVerifier {
    TokenVerifier::new(issuer, &jwks(keys)).unwrap()
}

fn claims() -> Value {
    json!({"iss": "https://login.example.com", "sub": "sensor-7", "exp": NOW + 3_600})
}

fn claims_with(name: &str, value: Value) -> Value {
    let mut claims = claims();
    claims[name] = value;
    claims
}

#[test]
fn a_token_says_who_its_device_is_and_when_it_expires() {
    for signer in [Signer::es256(), Signer::rs256()] {
        let token = signer.sign(&claims());
        assert_eq!(
            issuer_of(&token).as_deref(),
            Some("https://login.example.com")
        );
        let verified = verifier(&issuer(), &[signer.jwk()])
            .verify(&token, TENANT, NOW)
            .unwrap();
        assert_eq!(verified.username.as_str(), "sensor-7");
        assert_eq!(verified.expires_at_seconds, NOW + 3_600 + LEEWAY_SECONDS);
        assert_eq!((verified.client_id, verified.policy), (None, None));
    }
}

#[test]
fn without_an_audience_a_token_of_another_application_is_refused_if_the_issuer_says_so() {
    let signer = Signer::es256();
    for (audience, is_foreign) in [
        (None, false),
        (Some(json!("tessera:acme")), false),
        (Some(json!(["shop", "tessera:acme"])), false),
        (Some(json!("shop")), true),
        (Some(json!("tessera:beta")), true),
        (Some(json!([])), true),
        (Some(json!(7)), true),
    ] {
        let claims = audience.map_or_else(claims, |audience| claims_with("aud", audience));
        for any_audience in [None, Some(true), Some(false)] {
            let issuer = TokenIssuer {
                any_audience,
                ..issuer()
            };
            let verified =
                verifier(&issuer, &[signer.jwk()]).verify(&signer.sign(&claims), TENANT, NOW);
            let is_refused = is_foreign && any_audience == Some(false);
            let expected = is_refused.then_some(TokenError::ForeignAudience);
            assert_eq!(verified.err(), expected, "{claims} {any_audience:?}");
        }
    }
}

#[test]
fn every_algorithm_works_with_its_kind_of_key() {
    use TokenAlgorithm::{ES384, EdDSA, HS256, HS384, HS512, PS256, PS384, PS512, RS384, RS512};
    let ec = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P384_SHA384).unwrap();
    let ed = tessera_tenancy::decode_hex("302e020100300506032b657004220420").unwrap();
    let ed = [ed, vec![7; 32]].concat();
    let (rsa, shared) = (Signer::rs256().key, Signer::shared(SECRET).key);
    for (name, algorithm, key) in [
        (
            ES384,
            Algorithm::ES384,
            &EncodingKey::from_ec_der(ec.serialized_der()),
        ),
        (EdDSA, Algorithm::EdDSA, &EncodingKey::from_ed_der(&ed)),
        (RS384, Algorithm::RS384, &rsa),
        (RS512, Algorithm::RS512, &rsa),
        (PS256, Algorithm::PS256, &rsa),
        (PS384, Algorithm::PS384, &rsa),
        (PS512, Algorithm::PS512, &rsa),
        (HS256, Algorithm::HS256, &shared),
        (HS384, Algorithm::HS384, &shared),
        (HS512, Algorithm::HS512, &shared),
    ] {
        let key = key.clone();
        let signer = Signer { key, algorithm };
        let mut issuer = issuer();
        issuer.algorithms = vec![name];
        let verifier = verifier(&issuer, &[signer.jwk()]);
        verifier
            .verify(&signer.sign(&claims()), TENANT, NOW)
            .unwrap();
        let other = Signer::es256().sign(&claims());
        assert_eq!(
            verifier.verify(&other, TENANT, NOW),
            Err(TokenError::Algorithm)
        );
    }
}

#[test]
fn an_unsigned_token_is_refused() {
    let verifier = verifier(&issuer(), &[Signer::es256().jwk()]);
    for alg in ["none", "None", "", "ES512"] {
        let header = json!({ "alg": alg }).to_string();
        for signature in ["", "AAAA"] {
            let token = format!(
                "{}.{}.{signature}",
                base64_url(&header),
                base64_url(&claims().to_string())
            );
            assert_eq!(
                verifier.verify(&token, TENANT, NOW),
                Err(TokenError::Algorithm)
            );
        }
    }
}

#[test]
fn a_public_key_is_no_shared_key() {
    // Signed with HMAC, whose key is the text of the public key.
    let signer = Signer::rs256();
    let modulus = signer.jwk()["n"].as_str().unwrap().to_owned();
    let forged = Signer::shared(modulus.as_bytes()).sign(&claims());
    let mut issuer = issuer();
    assert_eq!(
        verifier(&issuer, &[signer.jwk()]).verify(&forged, TENANT, NOW),
        Err(TokenError::Algorithm)
    );
    issuer.algorithms.push(TokenAlgorithm::HS256);
    assert_eq!(
        verifier(&issuer, &[signer.jwk()]).verify(&forged, TENANT, NOW),
        Err(TokenError::UnknownKey)
    );
}

#[test]
fn the_key_id_only_selects_a_key() {
    let (one, other) = (Signer::es256(), Signer::es256());
    let both = verifier(
        &issuer(),
        &[one.jwk_with_id("one"), other.jwk_with_id("other")],
    );
    let sign = |id: Value| one.sign_with(json!({ "kid": id }), &claims());
    assert!(both.verify(&sign("one".into()), TENANT, NOW).is_ok());
    assert!(both.verify(&one.sign(&claims()), TENANT, NOW).is_ok());
    assert!(both.verify(&other.sign(&claims()), TENANT, NOW).is_ok());
    assert_eq!(
        both.verify(&sign("other".into()), TENANT, NOW),
        Err(TokenError::Signature)
    );
    for id in [
        json!(""),
        json!("../../dev/null"),
        json!("' OR 1=1 --"),
        json!(7),
        json!(null),
        json!(["one"]),
    ] {
        assert_eq!(
            both.verify(&sign(id), TENANT, NOW),
            Err(TokenError::UnknownKey)
        );
    }
    let without_id = verifier(&issuer(), &[one.jwk()]);
    assert!(without_id.verify(&sign("any".into()), TENANT, NOW).is_ok());
}

#[test]
fn keys_that_the_token_brings_along_are_ignored() {
    let (own, foreign) = (Signer::es256(), Signer::es256());
    let verifier = verifier(&issuer(), &[own.jwk()]);
    for header in [
        json!({"jwk": foreign.jwk()}),
        json!({"jku": "https://example.org/keys.json"}),
        json!({"x5u": "https://example.org/certificate.pem"}),
    ] {
        let forged = foreign.sign_with(header.clone(), &claims());
        assert_eq!(
            verifier.verify(&forged, TENANT, NOW),
            Err(TokenError::Signature)
        );
        let genuine = own.sign_with(header, &claims());
        assert!(verifier.verify(&genuine, TENANT, NOW).is_ok());
    }
}

#[test]
fn the_key_of_one_issuer_signs_nothing_for_another() {
    let (one, other) = (Signer::es256(), Signer::es256());
    let token = one.sign(&claims());
    let refusal = verifier(&issuer(), &[other.jwk()]).verify(&token, TENANT, NOW);
    assert_eq!(refusal, Err(TokenError::Signature));
    let foreign = one.sign(&claims_with("iss", "https://other.example.com".into()));
    let refusal = verifier(&issuer(), &[one.jwk()]).verify(&foreign, TENANT, NOW);
    assert_eq!(refusal, Err(TokenError::Issuer));
}

#[test]
fn a_name_that_is_there_twice_is_refused() {
    let signer = Signer::es256();
    let verifier = verifier(&issuer(), &[signer.jwk()]);
    let twice = claims().to_string().replace('}', r#","sub":"admin"}"#);
    let token = signer.sign_text(r#"{"alg":"ES256"}"#, &twice);
    assert_eq!(
        verifier.verify(&token, TENANT, NOW),
        Err(TokenError::Duplicate)
    );
    assert_eq!(issuer_of(&token), None);
    let token = signer.sign_text(r#"{"alg":"ES256","alg":"ES256"}"#, &claims().to_string());
    assert_eq!(
        verifier.verify(&token, TENANT, NOW),
        Err(TokenError::Duplicate)
    );
}

#[test]
fn an_extension_that_must_be_understood_is_refused() {
    let signer = Signer::es256();
    let token = signer.sign_with(json!({"crit": ["b64"], "b64": false}), &claims());
    let refusal = verifier(&issuer(), &[signer.jwk()]).verify(&token, TENANT, NOW);
    assert_eq!(refusal, Err(TokenError::Extension));
}

#[test]
fn times_are_numbers_and_hold_within_the_leeway() {
    let signer = Signer::es256();
    let verifier = verifier(&issuer(), &[signer.jwk()]);
    let verify = |name: &str, value: Value| {
        let verified = verifier.verify(&signer.sign(&claims_with(name, value)), TENANT, NOW);
        verified.map(|token| token.expires_at_seconds)
    };
    let expired = |at| Err(TokenError::Expired { at, now: NOW });
    assert_eq!(verify("exp", (NOW - 30).into()), expired(NOW - 30));
    assert_eq!(verify("exp", (NOW - 29).into()), Ok(NOW + 1));
    assert_eq!(verify("exp", json!(1_800_000_000.75)), Ok(NOW + 30));
    assert_eq!(verify("exp", u64::MAX.into()), Ok(u64::MAX));
    for wrong in [
        json!("1900000000"),
        json!(null),
        json!(-1),
        json!(1e300),
        json!([NOW + 60]),
    ] {
        let refusal = verify("exp", wrong).unwrap_err();
        assert!(matches!(refusal, TokenError::Claim { claim, .. } if claim == "exp"));
    }
    assert!(verify("nbf", (NOW + 30).into()).is_ok());
    let from = NOW + 31;
    assert_eq!(
        verify("nbf", from.into()),
        Err(TokenError::NotYetValid { from, now: NOW })
    );
    assert!(verify("nbf", json!("0")).is_err());
}

#[test]
fn a_token_without_an_expiry_is_refused() {
    let signer = Signer::es256();
    let mut claims = claims();
    claims.as_object_mut().unwrap().remove("exp");
    let refusal = verifier(&issuer(), &[signer.jwk()]).verify(&signer.sign(&claims), TENANT, NOW);
    assert!(refusal.unwrap_err().to_string().contains("`exp`"));
}

#[test]
fn the_audience_must_be_named_if_the_issuer_has_one() {
    let signer = Signer::es256();
    let mut issuer = issuer();
    issuer.audience = Some("acme".into());
    let verifier = verifier(&issuer, &[signer.jwk()]);
    let verify = |aud: Value| {
        let token = signer.sign(&claims_with("aud", aud));
        verifier.verify(&token, TENANT, NOW).map(drop)
    };
    assert_eq!(verify("acme".into()), Ok(()));
    assert_eq!(verify(json!(["other", "acme"])), Ok(()));
    for wrong in [
        json!("other"),
        json!(["other"]),
        json!([]),
        json!(null),
        json!({"acme": 1}),
        json!([["acme"]]),
    ] {
        assert_eq!(verify(wrong), Err(TokenError::Audience));
    }
}

#[test]
fn the_user_name_must_be_a_valid_text() {
    let signer = Signer::es256();
    let verifier = verifier(&issuer(), &[signer.jwk()]);
    for wrong in [
        json!(["sensor-7", "admin"]),
        json!(7),
        json!(null),
        json!(""),
        json!("a\nb"),
        json!("a".repeat(257)),
    ] {
        let refusal = verifier.verify(&signer.sign(&claims_with("sub", wrong)), TENANT, NOW);
        let refusal = refusal.unwrap_err().to_string();
        assert!(refusal.contains("`sub` must be a"), "{refusal}");
    }
}

#[test]
fn client_identifier_and_policy_come_from_their_claims_and_must_be_there() {
    let signer = Signer::es256();
    let mut issuer = issuer();
    issuer.client_id_claim = Some("cid".into());
    issuer.policy_claim = Some("mqtt".into());
    let verifier = verifier(&issuer, &[signer.jwk()]);
    let statements =
        json!([{"effect": "allow", "actions": ["publish"], "topics": ["up/{username}"]}]);
    let mut full = claims_with("cid", "device 7".into());
    full["mqtt"] = statements.clone();
    let verified = verifier.verify(&signer.sign(&full), TENANT, NOW).unwrap();
    assert_eq!(verified.client_id.as_deref(), Some("device 7"));
    let policy = serde_json::to_value(verified.policy.unwrap()).unwrap();
    assert_eq!(policy, statements);
    for (name, wrong) in [
        ("cid", json!(null)),
        ("cid", json!("")),
        ("mqtt", json!(null)),
        ("mqtt", json!("allow_all")),
        (
            "mqtt",
            json!([{"effect": "allow", "actions": ["publish"], "topics": ["a#"]}]),
        ),
    ] {
        let mut claims = full.clone();
        claims[name] = wrong;
        let refusal = verifier
            .verify(&signer.sign(&claims), TENANT, NOW)
            .unwrap_err();
        assert!(refusal.to_string().contains(name), "{refusal}");
    }
}

#[test]
fn keys_that_cannot_be_used_are_passed_over_or_named() {
    let signer = Signer::es256();
    let shared = Signer::shared(SECRET).jwk();
    let mut encryption = signer.jwk();
    encryption["use"] = "enc".into();
    let unknown = json!({"kty": "EC", "crv": "secp256k1", "x": "AA", "y": "AA"});
    let all = [encryption.clone(), unknown.clone(), json!(7), signer.jwk()];
    assert!(
        verifier(&issuer(), &all)
            .verify(&signer.sign(&claims()), TENANT, NOW)
            .is_ok()
    );

    let refusal = |issuer: &TokenIssuer, key: Value| match TokenVerifier::new(issuer, &jwks(&[key]))
        .unwrap_err()
    {
        InvalidKeys::Unusable { count: 1, first } => first,
        other @ (InvalidKeys::Unusable { .. } | InvalidKeys::Form | InvalidKeys::Count { .. }) => {
            panic!("{other}")
        }
    };
    let mut with_address = issuer();
    with_address.algorithms.push(TokenAlgorithm::HS256);
    let short = Signer::shared(b"secret").jwk();
    assert_eq!(refusal(&with_address, short), KeyFault::TooShort);
    with_address.keys = TokenKeys::Url("https://login.example.com/keys".into());
    assert_eq!(refusal(&with_address, shared.clone()), KeyFault::Shared);
    assert_eq!(refusal(&issuer(), shared), KeyFault::Algorithm);
    assert_eq!(refusal(&issuer(), encryption), KeyFault::Use);
    assert_eq!(refusal(&issuer(), unknown), KeyFault::Kind);
}

#[test]
fn a_set_of_keys_has_bounds() {
    let key = Signer::es256().jwk();
    let full = vec![key.clone(); KEYS_MAX];
    assert!(TokenVerifier::new(&issuer(), &jwks(&full)).is_ok());
    let over = TokenVerifier::new(&issuer(), &jwks(&vec![key; KEYS_MAX + 1]));
    assert_eq!(
        over.unwrap_err(),
        InvalidKeys::Count {
            count: KEYS_MAX + 1
        }
    );
    let empty = TokenVerifier::new(&issuer(), &jwks(&[])).unwrap_err();
    assert!(empty.to_string().contains("empty"), "{empty}");
    let long = format!("{}{}", " ".repeat(KEY_SET_BYTES_MAX), jwks(&[]));
    for wrong in ["", "[]", "{}", r#"{"keys":{}}"#, &long] {
        let refusal = TokenVerifier::new(&issuer(), wrong).unwrap_err();
        assert_eq!(refusal, InvalidKeys::Form);
    }
}

#[test]
fn a_claim_may_be_nested_named_by_a_url_or_a_list_of_one() {
    let signer = Signer::es256();
    let mut claims = claims_with("https://example.com/site", json!("berlin"));
    claims["app"] = json!({"user": ["ada"], "floor": 3});
    claims["https://example.com/all"] = json!({"wing": "east"});
    claims["teams"] = json!(["a", "b"]);
    let variables = [
        "site=https://example.com/site",
        "app.floor",
        "wing=/https:~1~1example.com~1all/wing",
        "teams",
    ];
    let issuer = TokenIssuer {
        username_claim: "app.user".into(),
        variable_claims: variables.map(str::to_owned).into(),
        ..issuer()
    };
    let verified = verifier(&issuer, &[signer.jwk()]).verify(&signer.sign(&claims), TENANT, NOW);
    let verified = verified.unwrap();
    assert_eq!(verified.username.as_str(), "ada");
    let expected = json!({"site": "berlin", "app.floor": "3", "wing": "east", "teams": ""});
    assert_eq!(json!(verified.claims), expected);
}

#[test]
fn other_claims_may_have_the_audience_and_must_name_exactly_the_tenant() {
    let signer = Signer::es256();
    let issuer = TokenIssuer {
        audience: Some("app".into()),
        audience_claim: Some("client_id".into()),
        tenant_claim: Some("custom:tenant".into()),
        ..issuer()
    };
    let other_tenant = Err(TokenError::Tenant {
        claim: "custom:tenant".into(),
    });
    for (client, tenant, expected) in [
        ("app", json!(TENANT), Ok(())),
        ("app", json!([TENANT]), Ok(())),
        ("shop", json!(TENANT), Err(TokenError::Audience)),
        ("app", json!("beta"), other_tenant.clone()),
        ("app", json!([TENANT, "beta"]), other_tenant.clone()),
        ("app", Value::Null, other_tenant),
    ] {
        let mut claims = claims_with("client_id", json!(client));
        claims["custom:tenant"] = tenant;
        let verified =
            verifier(&issuer, &[signer.jwk()]).verify(&signer.sign(&claims), TENANT, NOW);
        assert_eq!(verified.map(drop), expected, "{claims}");
    }
}

#[test]
fn a_long_text_is_no_token() {
    let signer = Signer::es256();
    let token = signer.sign(&claims_with("x", "a".repeat(TOKEN_LEN_MAX).into()));
    assert_eq!(issuer_of(&token), None);
    let refusal = verifier(&issuer(), &[signer.jwk()]).verify(&token, TENANT, NOW);
    assert_eq!(refusal, Err(TokenError::Form));
}

proptest! {
    #[test]
    fn no_text_panics(text in ".{0,60}", parts in "[A-Za-z0-9_-]{0,20}\\.[A-Za-z0-9_-]{0,20}\\.[A-Za-z0-9_-]{0,9}") {
        let verifier = verifier(&issuer(), &[Signer::es256().jwk()]);
        for token in [&text, &parts] {
            prop_assert_eq!(issuer_of(token), None);
            prop_assert!(verifier.verify(token, TENANT, NOW).is_err());
        }
        prop_assert!(TokenVerifier::new(&issuer(), &text).is_err());
    }

    #[test]
    fn no_header_and_no_claims_panic(header in json_text(), claims in json_text()) {
        let signer = Signer::es256();
        let verifier = verifier(&issuer(), &[signer.jwk()]);
        let token = signer.sign_text(&header, &claims);
        prop_assert!(verifier.verify(&token, TENANT, NOW).is_err());
    }
}

/// An object with the names that matter and values of every kind.
fn json_text() -> impl Strategy<Value = String> {
    let name = prop::sample::select(vec![
        "alg", "kid", "crit", "iss", "sub", "exp", "nbf", "aud",
    ]);
    let value = prop::sample::select(vec![
        r#""ES256""#,
        r#""https://login.example.com""#,
        "1e99",
        "-5",
        "null",
        "[[]]",
        "{}",
        "true",
    ]);
    prop::collection::vec((name, value), 0..6).prop_map(|entries| {
        let entries: Vec<_> = entries
            .iter()
            .map(|(name, value)| format!("{name:?}:{value}"))
            .collect();
        format!("{{{}}}", entries.join(","))
    })
}

fn verify_id_token(token: &str, key: &Value) -> Result<id_token::Identity, id_token::IdTokenError> {
    let expected = id_token::Expected {
        issuer: "https://login.example.com",
        client_id: "tessera",
        nonce: "n-1",
    };
    id_token::verify(token, &json!({"keys": [key]}).to_string(), expected, NOW)
}

fn id_claims(changes: &Value) -> Value {
    let mut claims = json!({"iss": "https://login.example.com", "aud": "tessera", "nonce": "n-1", "sub": "ada",
        "exp": NOW + 60, "email": "ada@example.com", "email_verified": true});
    let members = claims.as_object_mut().unwrap();
    members.extend(changes.as_object().unwrap().clone());
    members.retain(|_, value| !value.is_null());
    claims
}

#[test]
fn an_id_token_must_be_of_this_issuer_client_and_sign_in() {
    let signer = Signer::es256();
    let verify =
        |changes: &Value| verify_id_token(&signer.sign(&id_claims(changes)), &signer.jwk());
    for accepted in [
        json!({}),
        json!({"aud": ["tessera"]}),
        json!({"aud": ["tessera", "other"], "azp": "tessera"}),
    ] {
        assert_eq!(verify(&accepted).unwrap().subject, "ada");
    }
    for (changes, named) in [
        (json!({"iss": "https://login.example.com/"}), "`iss`"),
        (json!({"aud": "other"}), "`aud`"),
        (json!({"aud": null}), "`aud`"),
        (json!({"aud": ["tessera", "other"]}), "`azp`"),
        (json!({"azp": "other"}), "`azp`"),
        (json!({"nonce": "n-2"}), "`nonce`"),
        (json!({"nonce": null}), "`nonce`"),
        (json!({"exp": NOW - LEEWAY_SECONDS}), "expired"),
        (json!({"exp": null}), "`exp`"),
        (json!({"sub": ""}), "`sub`"),
        (json!({"sub": "a\u{0}"}), "`sub`"),
        (json!({"sub": "a".repeat(256)}), "`sub`"),
    ] {
        let refusal = verify(&changes).unwrap_err().to_string();
        assert!(refusal.contains(named), "{changes}: {refusal}");
    }
}

#[test]
fn an_id_token_needs_a_signature_by_a_public_key_of_the_provider() {
    let (provider, shared, claims) = (
        Signer::es256(),
        Signer::shared(SECRET),
        id_claims(&json!({})),
    );
    let unsigned = format!(
        "{}.{}.",
        base64_url(r#"{"alg":"none"}"#),
        base64_url(&claims.to_string())
    );
    for (token, key, named) in [
        (Signer::es256().sign(&claims), provider.jwk(), "signature"),
        (unsigned, provider.jwk(), "`alg`"),
        (shared.sign(&claims), provider.jwk(), "`alg`"),
        (shared.sign(&claims), shared.jwk(), "shared key"),
        ("nonsense".to_owned(), provider.jwk(), "not a signed JWT"),
    ] {
        let refusal = verify_id_token(&token, &key).unwrap_err().to_string();
        assert!(refusal.contains(named), "{refusal}");
    }
}
