//! A user moves to another mail address.

use reqwest::Method;
use serde_json::json;

use super::{NEW_PASSWORD, invite, reset_link, send, sign_in, use_link};
use crate::mail::start_with_mailbox;
use crate::people_rig::{PASSWORD, User};
use crate::rig::{Call, Rig};

const OLD: &str = "ada@example.com";
const NEW: &str = "ada@example.org";

#[tokio::test]
async fn the_new_address_confirms_and_the_old_one_is_told_and_loses_its_links() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    rig.organization("corp").await;
    rig.organization("own").await;
    let ada = rig.user(OLD).await;
    rig.add_member("own", &ada, "owner").await;
    request(&rig, &ada, NEW).expect(200).await;
    let mail = mailbox.next_to(NEW).await;
    rig.visit("/v1/login/reset", &json!({"email": OLD}))
        .expect(202)
        .await;
    invite(&rig, &rig.admin, OLD, "admin").expect(201).await;
    let to_old = [mailbox.next_to(OLD).await, mailbox.next_to(OLD).await];

    // A stranger gets the link if the address was mistyped.
    for password in [None, Some(NEW_PASSWORD)] {
        use_link(&rig, mail.token(), password)
            .refused(401, "unauthenticated")
            .await;
    }
    sign_in(&rig, NEW, PASSWORD).expect(401).await;
    let changed = use_link(&rig, mail.token(), None)
        .header("cookie", &ada.cookie)
        .expect(200)
        .await;
    assert_eq!(
        [changed.field("/id"), changed.field("/email")],
        [ada.id.as_str(), NEW]
    );
    assert!(mailbox.next_to(OLD).await.text.contains(NEW));
    for ended in to_old.iter().chain([&mail]) {
        use_link(&rig, ended.token(), Some(PASSWORD))
            .refused(410, "link_expired")
            .await;
    }
    sign_in(&rig, OLD, PASSWORD).expect(401).await;
    sign_in(&rig, NEW, PASSWORD).expect(200).await;
    let log = rig.get("/v1/organizations/own/audit-log").expect(200).await;
    assert_eq!(
        [
            log.field("/data/0/before/email"),
            log.field("/data/0/after/email")
        ],
        [OLD, NEW]
    );
}

#[tokio::test]
async fn a_change_takes_nobodys_address_and_floods_no_mailbox() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    let (ada, bob) = (rig.user(OLD).await, rig.user("bob@example.com").await);
    for email in [OLD, "ada", "ada@example.org\r\nBcc: bob"] {
        request(&rig, &ada, email)
            .refused(422, "validation_failed")
            .await;
    }
    request(&rig, &ada, &bob.email).expect(200).await;
    assert!(!mailbox.next_to(&bob.email).await.text.contains("tsl_"));
    request(&rig, &ada, NEW).expect(200).await;
    let replaced = mailbox.next_to(NEW).await;
    request(&rig, &ada, NEW).expect(200).await;
    request(&rig, &ada, "further@example.org")
        .refused(429, "rate_limited")
        .await;
    use_link(&rig, replaced.token(), Some(PASSWORD))
        .expect(410)
        .await;
    rig.user(NEW).await;
    use_link(&rig, mailbox.next_to(NEW).await.token(), Some(PASSWORD))
        .refused(409, "email_taken")
        .await;
}

#[tokio::test]
async fn a_change_needs_both_factors_and_ends_with_the_password() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    let ada = rig.user(OLD).await;
    let factor = rig.enrol(&ada.cookie).await;
    request(&rig, &ada, NEW)
        .refused(401, "second_factor_needed")
        .await;
    for (password, status) in [
        (None, 422),
        (Some(NEW_PASSWORD), 422),
        (Some(PASSWORD), 200),
    ] {
        let body = json!({"email": NEW, "current_password": password, "second_factor_code": factor.recovery_codes[0]});
        send(&rig, &ada.cookie, Method::POST, "/v1/me/email", &body)
            .expect(status)
            .await;
    }
    let mail = mailbox.next_to(NEW).await;
    use_link(&rig, mail.token(), Some(PASSWORD))
        .refused(401, "second_factor_needed")
        .await;
    let change = json!({"password": NEW_PASSWORD, "current_password": PASSWORD});
    send(&rig, &ada.cookie, Method::PATCH, "/v1/me", &change)
        .expect(200)
        .await;
    use_link(&rig, mail.token(), Some(NEW_PASSWORD))
        .expect(410)
        .await;
}

#[tokio::test]
async fn a_reset_that_is_under_way_ends_with_its_address() {
    let rig = Rig::start().await;
    rig.user(OLD).await;
    let reset = use_link(&rig, &reset_link(&rig, OLD).await, Some(NEW_PASSWORD));
    let overtaken = rig
        .overtaken(reset, &format!("update users set email = '{NEW}'"))
        .await;
    assert_eq!(overtaken.status, 410);
}

#[tokio::test]
async fn without_mail_no_address_can_be_confirmed() {
    let rig = Rig::start().await;
    request(&rig, &rig.user(OLD).await, NEW)
        .refused(409, "mail_needed")
        .await;
}

fn request(rig: &Rig, user: &User, email: &str) -> Call {
    let body = json!({"email": email, "current_password": PASSWORD});
    send(rig, &user.cookie, Method::POST, "/v1/me/email", &body)
}
