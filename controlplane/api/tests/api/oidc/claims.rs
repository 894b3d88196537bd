//! The claims of Microsoft Entra and of Google, and what an address that nobody has verified may do.

use serde_json::{Value, json};

use super::{Setup, get, refused};
use crate::rig::Call;

impl Setup {
    fn issuer_of(&self, directory: &str) -> String {
        format!("{}/{directory}/v2.0", self.issuer)
    }

    /// Signs in with a token of the directory `one`, in which `changes` replace claims.
    async fn entra(&self, name: &str, changes: Value) -> Call {
        let mut claims = json!({"iss": self.issuer_of("one"), "tid": "one", "sub": name, "oid": name,
            "email": format!("{name}@example.com")});
        claims
            .as_object_mut()
            .unwrap()
            .extend(changes.as_object().unwrap().clone());
        self.sign_in("sso", &claims.to_string(), "").await
    }

    async fn open_sign_up(&self, domains: &[&str]) {
        let open = json!({"enabled": true, "mail_domains": domains});
        self.rig
            .put("/v1/platform/sign-up", &open)
            .expect(200)
            .await;
    }
}

#[tokio::test]
async fn a_customers_entra_signs_in_newcomers_and_knows_them_under_another_client() {
    let setup = Setup::start(|_| {}).await;
    setup.rig.organization("acme").await;
    let bound = json!({"issuer": setup.issuer_of("one"), "organization": "acme"});
    setup.put("sso", &bound).expect(200).await;
    let ada = setup.entra("ada", json!({})).await.expect(200).await;
    assert_eq!(ada.field("/email_verified"), "false");
    let again = setup.entra("ada", json!({"sub": "other"})).await;
    assert_eq!(again.expect(200).await.field("/id"), ada.field("/id"));

    let no_mailbox = json!({"email": null, "preferred_username": "Bob@example.com"});
    let bob = setup.entra("bob", no_mailbox).await.expect(200).await;
    assert_eq!(bob.field("/email"), "bob@example.com");
    let same_address = json!({"email": "ada@example.com", "xms_edov": true});
    setup
        .entra("eve", same_address)
        .await
        .refused(409, "email_taken")
        .await;
}

#[tokio::test]
async fn an_oid_names_nobody_at_other_providers() {
    let setup = Setup::start(|_| {}).await;
    setup.open_sign_up(&[]).await;
    for name in ["ada", "bob"] {
        let claims = json!({"iss": setup.issuer, "oid": "same", "email_verified": true});
        let user = setup.entra(name, claims).await.expect(200).await;
        assert_eq!(user.field("/name"), name);
    }
}

#[tokio::test]
async fn only_a_verified_address_passes_the_domains_of_sign_up() {
    let setup = Setup::start(|_| {}).await;
    let issuer = setup.issuer_of("one");
    setup
        .put("sso", &json!({"issuer": issuer}))
        .expect(200)
        .await;
    setup.open_sign_up(&[]).await;
    let ada = setup.entra("ada", json!({})).await.expect(200).await;
    assert_eq!(ada.field("/email_verified"), "false");

    setup.open_sign_up(&["example.com"]).await;
    for claims in [
        json!({}),
        json!({"email_verified": true, "hd": "other.example"}),
    ] {
        setup
            .entra("bob", claims)
            .await
            .refused(403, "sign_up_closed")
            .await;
    }
    setup
        .entra("bob", json!({"xms_edov": true}))
        .await
        .expect(200)
        .await;
    setup
        .put("sso", &json!({"issuer": issuer, "trust_email": true}))
        .expect(200)
        .await;
    let carl = setup.entra("carl", json!({})).await.expect(200).await;
    assert_eq!(carl.field("/email_verified"), "true");
}

#[tokio::test]
async fn the_endpoint_for_all_directories_keeps_them_apart() {
    let setup = Setup::start(|_| {}).await;
    let common = setup.issuer_of("common");
    setup
        .put("sso", &json!({"issuer": common, "trust_email": true}))
        .expect(200)
        .await;
    setup.open_sign_up(&[]).await;
    refused(setup.entra("ada", json!({})).await, "xms_edov").await;
    setup
        .entra("ada", json!({"xms_edov": true}))
        .await
        .expect(200)
        .await;
    refused(setup.entra("ada", json!({"tid": "two"})).await, "`iss`").await;
    let elsewhere = json!({"iss": setup.issuer_of("two"), "tid": "two", "xms_edov": true});
    setup
        .entra("ada", elsewhere)
        .await
        .refused(409, "email_taken")
        .await;

    setup.rig.organization("acme").await;
    setup
        .put("sso", &json!({"issuer": common, "organization": "acme"}))
        .expect(200)
        .await;
    let begin = setup
        .rig
        .visit("/v1/login/oidc", &json!({"provider": "sso"}));
    refused(begin, "is unavailable").await;
}

#[tokio::test]
async fn hosted_domains_admit_by_hd_and_not_by_address() {
    let setup = Setup::start(|_| {}).await;
    setup.rig.organization("acme").await;
    for wrong in [
        json!({"issuer": "https://accounts.google.com", "organization": "acme"}),
        json!({"hosted_domains": ["@example.com"]}),
        json!({"hosted_domains": vec!["example.com"; 101]}),
    ] {
        let refusal = setup.put("sso", &wrong).expect(422).await;
        assert!(refusal.field("/detail").starts_with("hosted_domains"));
    }
    let bound = json!({"organization": "acme", "hosted_domains": ["example.com"]});
    setup.put("sso", &bound).expect(200).await;
    for (domain, status) in [
        (None, 401),
        (Some("other.example"), 401),
        (Some("example.com"), 200),
        (None, 401),
    ] {
        let claims =
            json!({"sub": "1", "email": "ada@example.com", "email_verified": true, "hd": domain});
        setup
            .sign_in("sso", &claims.to_string(), "")
            .await
            .expect(status)
            .await;
    }
}

#[tokio::test]
async fn an_invited_person_gets_in_with_a_verified_address_while_sign_up_is_closed() {
    let setup = Setup::start(|_| {}).await;
    let (rig, invitations) = (&setup.rig, "/v1/organizations/acme/invitations");
    rig.organization("acme").await;
    setup
        .put("sso", &json!({"issuer": setup.issuer_of("one")}))
        .expect(200)
        .await;
    let invitation = json!({"email": "ada@example.com", "role": "admin"});
    rig.post(invitations, &invitation).expect(201).await;
    let refusal = setup.entra("ada", json!({})).await.expect(403).await;
    assert!(
        refusal.text.contains("use your invitation link"),
        "{}",
        refusal.text
    );
    let ada = setup
        .entra("ada", json!({"xms_edov": true}))
        .await
        .expect(200)
        .await;
    assert_eq!(ada.field("/memberships/0/role"), "admin");
    let open = get(rig, invitations, &ada.cookie()).expect(200).await;
    assert_eq!(open.json()["data"], json!([]));
}
