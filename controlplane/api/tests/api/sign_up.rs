//! Signing up by mail, with a real SMTP server.

use reqwest::Method;
use serde_json::json;

use crate::mail::start_with_mailbox;
use crate::people_rig::PASSWORD;
use crate::rig::{Call, Rig};

const SETTINGS: &str = "/v1/platform/sign-up";

#[tokio::test]
async fn a_newcomer_gets_an_account_and_an_organization_when_the_address_is_proved() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    sign_up(&rig, "ada@example.com")
        .refused(403, "sign_up_closed")
        .await;
    let open = json!({"enabled": true, "plan": "pro", "other_plans": ["free", "pro"], "mail_domains": ["example.com"]});
    rig.put(SETTINGS, &open).expect(200).await;
    sign_up(&rig, "ada@other.example")
        .refused(403, "sign_up_closed")
        .await;
    let body = json!({"email": "ada@example.com"});
    rig.call(Method::POST, "/v1/sign-up")
        .json(&body)
        .refused(403, "cross_origin")
        .await;

    rig.organization("acme-corp").await;
    sign_up(&rig, "Ada@Example.com").expect(202).await;
    sign_up(&rig, "bob@example.com").expect(202).await;
    let mail = mailbox.next_to("ada@example.com").await;
    assert!(
        !mail.text.contains("Acme"),
        "a stranger chooses no text of the mail"
    );
    rig.get("/v1/platform/users/ada@example.com")
        .refused(404, "not_found")
        .await;
    let described = rig
        .visit("/v1/login/link/describe", &json!({"token": mail.token()}))
        .expect(200)
        .await;
    assert_eq!(
        ["/kind", "/organization_name", "/needs"].map(|member| described.field(member)),
        ["sign_up", "Acme Corp", "new_password"]
    );
    let me = use_link(&rig, mail.token()).expect(200).await;
    use_link(&rig, mail.token())
        .refused(410, "link_expired")
        .await;
    assert_eq!(me.field("/email_verified"), "true");
    assert_eq!(me.field("/memberships/0/role"), "owner");
    assert_eq!(me.field("/memberships/0/name"), "Acme Corp");
    let slug = me.field("/memberships/0/slug");
    assert!(slug.starts_with("acme-corp-"), "{slug}");

    let get = |part: &str| {
        rig.call(Method::GET, &format!("/v1/organizations/{slug}/{part}"))
            .by(&me.cookie())
    };
    let limits = get("limits").expect(200).await.json();
    assert_eq!(
        [&limits["tenants"], &limits["members"], &limits["plans"]],
        [&json!(3), &json!(10), &json!(["pro", "free"])]
    );
    let log = get("audit-log").expect(200).await;
    assert_eq!(
        log.field("/data/1/resource"),
        format!("organizations/{slug}")
    );
    assert_eq!(log.field("/data/1/actor/name"), "ada@example.com");

    // Closing sign-up also stops the links that are on their way.
    rig.put(SETTINGS, &json!({"enabled": false}))
        .expect(200)
        .await;
    let late = mailbox.next_to("bob@example.com").await;
    use_link(&rig, late.token())
        .refused(403, "sign_up_closed")
        .await;
    rig.get("/v1/platform/users/bob@example.com")
        .refused(404, "not_found")
        .await;
}

#[tokio::test]
async fn a_stranger_learns_no_address_and_floods_no_mailbox() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    rig.put(SETTINGS, &json!({"enabled": true, "sign_ups_per_day": 5}))
        .expect(200)
        .await;
    rig.organization("corp").await;
    let member = rig.user("known@example.com").await;
    rig.add_member("corp", &member, "viewer").await;
    let known = sign_up(&rig, "known@example.com").expect(202).await;
    for spelling in ["ada", "a.da", "ada+1", "ada+2", "ADA"] {
        let unknown = sign_up(&rig, &format!("{spelling}@example.com"))
            .send()
            .await;
        assert_eq!(unknown.essence(), known.essence());
    }
    sign_up(&rig, "last@example.com").expect(202).await;
    mailbox.next_to("last@example.com").await;
    let to_known = mailbox.next_to("known@example.com").await;
    assert!(
        to_known.text.contains("You already have an account") && !to_known.text.contains("tsl_")
    );
    let others: Vec<_> = mailbox.unread.iter().map(|mail| mail.to.as_str()).collect();
    assert_eq!(
        others,
        ["ada@example.com", "a.da@example.com", "ada+1@example.com"]
    );

    for address in ["known@example.com", "new@example.com"] {
        let refused = sign_up(&rig, address).refused(429, "rate_limited").await;
        assert!(
            refused
                .text
                .contains("installation has reached its limit of 5"),
            "{}",
            refused.text
        );
    }
    // Seven requests have counted for this network address.
    for _ in 7..20 {
        sign_up(&rig, "ada@example.com").expect(202).await;
    }
    let refused = sign_up(&rig, "ada@example.com")
        .refused(429, "rate_limited")
        .await;
    assert!(refused.text.contains("IP address"), "{}", refused.text);
}

#[tokio::test]
async fn sign_up_opens_only_with_usable_settings() {
    let rig = Rig::start().await;
    let first = rig.get(SETTINGS).expect(200).await;
    assert_eq!(first.field("/enabled"), "false");
    for (member, value) in [
        ("plan", json!("gold")),
        ("sign_ups_per_day", json!(0)),
        ("sign_ups_per_day", json!(1_001)),
        ("sign_ups_per_day", json!(u64::MAX)),
        ("mail_domains", json!(["@example.com"])),
        ("mail_domains", json!(vec!["example.com"; 101])),
    ] {
        let put = rig.put(SETTINGS, &json!({"enabled": false, member: value}));
        let refused = put.refused(422, "validation_failed").await;
        assert!(
            refused
                .field("/errors/0/pointer")
                .starts_with(&format!("/{member}"))
        );
    }
    let open = json!({"enabled": true});
    rig.put(SETTINGS, &open)
        .refused(409, "mail_or_provider_needed")
        .await;
    let provider =
        json!({"issuer": "https://sso.example.com", "client_id": "a", "client_secret": "b"});
    rig.put("/v1/platform/identity-providers/sso", &provider)
        .expect(201)
        .await;
    let put = || {
        rig.put(SETTINGS, &open)
            .header("if-match", first.header("etag"))
    };
    put().expect(200).await;
    put().refused(412, "stale_revision").await;
    sign_up(&rig, "ada@example.com")
        .refused(403, "sign_up_closed")
        .await;
}

fn sign_up(rig: &Rig, address: &str) -> Call {
    rig.visit(
        "/v1/sign-up",
        &json!({"email": address, "organization": "Acme Corp"}),
    )
}

fn use_link(rig: &Rig, token: &str) -> Call {
    rig.visit(
        "/v1/login/link",
        &json!({"token": token, "password": PASSWORD}),
    )
}
