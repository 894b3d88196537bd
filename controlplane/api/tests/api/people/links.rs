//! What a link gives, and what it never gives to an inviter who was shown it.

use reqwest::Method;
use serde_json::{Value, json};

use super::{
    NEW_PASSWORD, at_once, has_ended, invitation, invite, let_pass, me, reset_link, send, sign_in,
    sql, use_link,
};
use crate::mailbox::Mailbox;
use crate::people_rig::PASSWORD;
use crate::rig::{Call, Rig, mail_options};
use crate::row_security::count;

const PAGE: &str = "https://cloud.example.com/console/link#token=";

fn describe(rig: &Rig, token: &str) -> Call {
    rig.visit("/v1/login/link/describe", &json!({"token": token}))
}

/// The members of a link's description, as a visitor with this cookie gets it.
async fn described(rig: &Rig, token: &str, cookie: &str) -> Value {
    let shown = describe(rig, token)
        .header("cookie", cookie)
        .expect(200)
        .await
        .json();
    let members = [
        "kind",
        "email",
        "organization_name",
        "role",
        "account_exists",
        "needs",
    ];
    members
        .into_iter()
        .map(|member| shown[member].clone())
        .collect()
}

#[tokio::test]
async fn a_link_is_described_without_being_used() {
    let rig = Rig::start().await;
    let admin = json!({"email": "Ada@example.com", "role": "platform-admin"});
    let invited = rig
        .post("/v1/platform/invitations", &admin)
        .expect(201)
        .await;
    let token = invited.field("/link/token");
    assert_eq!(
        described(&rig, &token, "").await,
        json!([
            "invitation",
            "ada@example.com",
            null,
            "platform-admin",
            false,
            "new_password"
        ])
    );
    use_link(&rig, &token, Some(PASSWORD)).expect(200).await;
    let reset = reset_link(&rig, "ada@example.com").await;
    assert_eq!(
        described(&rig, &reset, "").await,
        json!([
            "password_reset",
            "ada@example.com",
            null,
            null,
            true,
            "new_password"
        ])
    );
}

#[tokio::test]
async fn a_link_creates_one_account_once_and_only_in_time() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let admin = json!({"email": "Ada@example.com", "role": "platform-admin"});
    let invited = rig
        .post("/v1/platform/invitations", &admin)
        .expect(201)
        .await;
    let token = invited.field("/link/token");
    assert_eq!(invited.field("/link/url"), format!("{PAGE}{token}"));
    for password in [None, Some("too short")] {
        use_link(&rig, &token, password)
            .refused(422, "validation_failed")
            .await;
    }
    assert_eq!(
        at_once([(); 2].map(|()| use_link(&rig, &token, Some(PASSWORD)))).await,
        [200, 410]
    );
    let ada = sign_in(&rig, "ada@example.com", PASSWORD).expect(200).await;
    assert!(ada.header("set-cookie").contains("Max-Age=43200;"));
    assert_eq!(
        ["/name", "/platform_role", "/email_verified"].map(|member| ada.field(member)),
        ["ada", "platform-admin", "false"]
    );

    let replaced = invitation(&rig, &ada.cookie(), "bob@example.com", "owner").await;
    let in_time = invitation(&rig, &ada.cookie(), "bob@example.com", "viewer").await;
    let late = invitation(&rig, &ada.cookie(), "carl@example.com", "viewer").await;
    let reset = reset_link(&rig, "ada@example.com").await;
    let_pass(&rig, "1 hour").await;
    for token in [
        &replaced,
        &reset,
        &rig.admin,
        &in_time[..in_time.len() - 1],
        "\0",
    ] {
        describe(&rig, token).refused(410, "link_expired").await;
        use_link(&rig, token, Some(PASSWORD))
            .refused(410, "link_expired")
            .await;
    }
    let_pass(&rig, "6 days 22 hours").await;
    let body = json!({"token": in_time, "password": PASSWORD, "name": "Bob"});
    let bob = rig.visit("/v1/login/link", &body).expect(200).await;
    assert_eq!(
        [bob.field("/name"), bob.field("/memberships/0/role")],
        ["Bob", "viewer"]
    );
    let_pass(&rig, "1 hour").await;
    use_link(&rig, &late, Some(PASSWORD))
        .refused(410, "link_expired")
        .await;
    assert_eq!(
        rig.get("/v1/organizations/corp/invitations")
            .expect(200)
            .await
            .json()["data"],
        json!([])
    );

    let log = rig
        .get("/v1/organizations/corp/audit-log?operation=use_link")
        .expect(200)
        .await;
    assert_eq!(
        [
            log.field("/data/0/resource"),
            log.field("/data/0/after/role")
        ],
        ["members/bob@example.com", "viewer"]
    );
    let log = rig
        .get("/v1/platform/audit-log?operation=sign_in")
        .expect(200)
        .await;
    assert_eq!(
        [log.field("/data/0/actor/id"), log.field("/data/0/address")],
        [&ada.field("/id"), "127.0.0.1"]
    );
}

#[tokio::test]
async fn a_link_that_the_inviter_was_shown_opens_no_existing_account() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let inviter = rig.member("corp", "owner").await;
    let (ada, bob) = (
        rig.user("ada@example.com").await,
        rig.user("bob@example.com").await,
    );
    sql(&rig, "update users set is_email_verified = false").await;
    let before = me(&rig, &ada.cookie).expect(200).await.json();
    let token = invitation(&rig, &inviter.cookie, &ada.email, "viewer").await;
    for (cookie, needs) in [
        (&inviter.cookie, "current_password"),
        (&ada.cookie, "nothing"),
    ] {
        assert_eq!(
            described(&rig, &token, cookie).await,
            json!(["invitation", ada.email, "corp", "viewer", true, needs])
        );
    }
    for password in [None, Some(NEW_PASSWORD)] {
        let using = use_link(&rig, &token, password).header("cookie", &inviter.cookie);
        let refused = using.refused(401, "unauthenticated").await;
        assert!(!refused.headers.contains_key("set-cookie"));
    }
    assert_eq!(me(&rig, &ada.cookie).expect(200).await.json(), before);
    sql(
        &rig,
        "update attempts set expiries = array_fill(expires_at, array[10])",
    )
    .await;
    use_link(&rig, &token, Some(NEW_PASSWORD))
        .refused(429, "rate_limited")
        .await;

    let by_cookie = use_link(&rig, &token, Some(NEW_PASSWORD))
        .header("cookie", &ada.cookie)
        .expect(200)
        .await;
    assert!(!by_cookie.headers.contains_key("set-cookie"));
    assert_eq!(
        by_cookie.json()["revision"],
        before["revision"],
        "the password stays"
    );
    let token = invitation(&rig, &inviter.cookie, &bob.email, "viewer").await;
    let by_password = use_link(&rig, &token, Some(PASSWORD)).expect(200).await;
    assert!(!has_ended(&rig, &by_password.cookie()).await);
    for joined in [by_cookie, by_password] {
        assert_eq!(
            [
                joined.field("/memberships/0/slug"),
                joined.field("/email_verified")
            ],
            ["corp", "false"]
        );
    }
}

#[tokio::test]
async fn a_sign_in_link_opens_its_account_once_and_changes_nothing_of_it() {
    let rig = Rig::start().await;
    let ada = rig.user("ada@example.com").await;
    let before = me(&rig, &ada.cookie).expect(200).await.json();
    let new_link = async || {
        let made = rig.post(
            "/v1/platform/users/ada@example.com/sign-in-link",
            &json!({}),
        );
        made.expect(200).await.field("/token")
    };
    let mut tokens = Vec::new();
    for _ in 0..21 {
        tokens.push(new_link().await);
    }
    use_link(&rig, &tokens[0], None)
        .refused(410, "link_expired")
        .await;
    assert_eq!(
        described(&rig, &tokens[1], "").await,
        json!(["sign_in", ada.email, null, null, true, "nothing"])
    );
    assert_eq!(
        at_once([(); 2].map(|()| use_link(&rig, &tokens[1], None))).await,
        [200, 410]
    );
    let_pass(&rig, "50 minutes").await;
    let signed_in = use_link(&rig, &tokens[2], Some(NEW_PASSWORD))
        .expect(200)
        .await;
    assert_eq!(
        me(&rig, &signed_in.cookie()).expect(200).await.json(),
        before
    );
    assert!(!has_ended(&rig, &ada.cookie).await);
    let_pass(&rig, "10 minutes").await;
    use_link(&rig, &tokens[3], None)
        .refused(410, "link_expired")
        .await;

    // A new password and a block each end the links that were made before.
    let new_password = json!({"password": NEW_PASSWORD, "current_password": PASSWORD});
    let user = format!("/v1/platform/users/{}", ada.id);
    for (caller, path, patch) in [
        (&ada.cookie, "/v1/me", new_password),
        (&rig.admin, user.as_str(), json!({"blocked": true})),
    ] {
        let token = new_link().await;
        send(&rig, caller, Method::PATCH, path, &patch)
            .expect(200)
            .await;
        use_link(&rig, &token, None)
            .refused(410, "link_expired")
            .await;
    }
    use_link(&rig, &new_link().await, None)
        .refused(401, "unauthenticated")
        .await;
}

#[tokio::test]
async fn a_mailed_link_is_never_shown_and_verifies_the_address() {
    let mut mailbox = Mailbox::start().await;
    let rig = Rig::start_with_options(|options| options.mail = Some(mail_options(&mailbox))).await;
    rig.organization("corp").await;
    let owner = rig.member("corp", "owner").await;
    let invited = invite(&rig, &owner.cookie, "bob@example.com", "viewer")
        .expect(201)
        .await;
    assert!(
        invited.json()["mailed"] == true && !invited.text.contains("tsl_"),
        "{}",
        invited.text
    );
    let mail = mailbox.next_to("bob@example.com").await;
    let beginning = format!("Hello,\n\n{} has invited you to join corp", owner.email);
    assert!(mail.text.starts_with(&beginning), "{}", mail.text);
    assert!(
        mail.text.matches("tsl_").count() == 1 && mail.text.contains("tessera sign-in"),
        "{}",
        mail.text
    );
    assert_eq!(
        mail.text.lines().nth(8),
        Some(&*format!("{PAGE}{}", mail.token()))
    );
    let bob = use_link(&rig, mail.token(), Some(PASSWORD))
        .expect(200)
        .await;
    assert_eq!(bob.field("/email_verified"), "true");

    // Whoever reads the mail of an address takes the account from somebody who has only claimed that address.
    let (path, shown) = (
        "/v1/organizations/corp/invitations",
        json!({"email": "ada@example.com", "role": "viewer", "show_link": true}),
    );
    send(&rig, &owner.cookie, Method::POST, path, &shown)
        .refused(403, "forbidden")
        .await;
    let token = rig
        .post(path, &shown)
        .expect(201)
        .await
        .field("/link/token");
    let claimed = use_link(&rig, &token, Some(PASSWORD)).expect(200).await;
    assert_eq!(claimed.field("/email_verified"), "false");
    for email in ["nobody@example.com"]
        .into_iter()
        .chain(["ada@example.com"; 4])
    {
        let response = rig
            .visit("/v1/login/reset", &json!({"email": email}))
            .expect(202)
            .await;
        assert_eq!(response.text, "");
    }
    assert_eq!(count(&mut rig.database.owner().await, "links").await, 3);
    let (first, second) = (
        mailbox.next_to("ada@example.com").await,
        mailbox.next_to("ada@example.com").await,
    );
    let ada = use_link(&rig, first.token(), Some(NEW_PASSWORD))
        .expect(200)
        .await;
    assert_eq!(ada.field("/email_verified"), "true");
    assert!(has_ended(&rig, &claimed.cookie()).await);
    use_link(&rig, second.token(), Some(PASSWORD))
        .refused(410, "link_expired")
        .await;

    sql(&rig, "update attempts set expiries = array_fill(expires_at, array[99]) where kind = 'invitation_mail'").await;
    let again = || invite(&rig, &owner.cookie, "carl@example.com", "viewer");
    again().expect(201).await;
    again()
        .header("idempotency-key", "a")
        .refused(429, "rate_limited")
        .await;
    sql(&rig, "update attempts set expiries = array(select e - interval '24 hours' from unnest(expiries) e)").await;
    again().header("idempotency-key", "a").expect(201).await;
}
