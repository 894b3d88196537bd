//! Mail waits in the database until a real SMTP server has taken it.

use std::time::Duration;

use serde_json::json;
use sqlx::PgConnection;
use tessera_api::{ControlOptions, MailOptions};
use tessera_api_types::Secret;
use tessera_domain::seal::Purpose;
use tessera_store::View;
use tessera_tenancy::ServerKey;

use crate::mailbox::Mailbox;
use crate::pruning::store;
use crate::rig::Rig;

const MINUTE: Duration = Duration::from_secs(60);

/// A control plane that sends its mail to the mailbox.
pub(crate) async fn start_with_mailbox() -> (Rig, Mailbox) {
    let mailbox = Mailbox::start().await;
    (
        Rig::start_with_options(send_to(mailbox.url())).await,
        mailbox,
    )
}

/// Changes the options of a control plane so that it sends mail to this server.
pub(crate) fn send_to(url: String) -> impl FnOnce(&mut ControlOptions) {
    |options| {
        options.mail = Some(MailOptions {
            smtp_url: Secret::new(url),
            from: "Cloud <cloud@example.com>".to_owned(),
        });
    }
}

#[tokio::test]
async fn mail_waits_unreadable_while_the_server_is_down_and_is_sent_afterwards() {
    let (rig, mailbox) = start_with_mailbox().await;
    let port = mailbox.stop().await;
    let mut owner = rig.database.owner().await;
    let name = "Büro <b> & Söhne";
    rig.post("/v1/organizations", &json!({"slug": "acme", "name": name}))
        .expect(201)
        .await;
    invite(&rig, "late@example.com").await;
    until(
        &mut owner,
        "select count(*) = 1 from waiting_mail where attempts > 0",
    )
    .await;
    let expire = sqlx::query("update waiting_mail set expires_at = now()");
    expire.execute(&mut owner).await.unwrap();
    // The server refuses the first of these for good.
    for address in ["nobody@example.com", "ada@example.com"] {
        invite(&rig, address).await;
    }
    let stored =
        sqlx::query_scalar("select string_agg(encode(sealed, 'escape'), '') from waiting_mail");
    let stored: String = stored.fetch_one(&mut owner).await.unwrap();
    until(
        &mut owner,
        "select count(*) > 0 from waiting_mail where attempts > 0 and expires_at > now()",
    )
    .await;

    let mut mailbox = Mailbox::start_at(port).await;
    let skip_pauses = sqlx::query("update waiting_mail set due_at = now()");
    skip_pauses.execute(&mut owner).await.unwrap();
    let mail = mailbox.next_to("ada@example.com").await;
    assert_eq!(mail.from, "cloud@example.com");
    assert!(
        format!("{}{}", mail.subject, mail.text).contains(name),
        "{mail:?}"
    );
    assert!(!stored.contains(mail.token()) && !stored.contains("ada@example.com"));
    let body = json!({"token": mail.token(), "password": "a long enough password"});
    rig.visit("/v1/login/link", &body).expect(200).await;

    until(&mut owner, "select count(*) = 0 from waiting_mail").await;
    invite(&rig, "last@example.com").await;
    mailbox.next_to("last@example.com").await;
    assert!(mailbox.unread.is_empty(), "{:?}", mailbox.unread);
    for outcome in ["expired", "rejected"] {
        assert_eq!(attempts(&rig, outcome).await, 1.0, "{outcome}");
    }
}

#[tokio::test]
async fn a_wrong_password_for_the_server_loses_no_mail() {
    let mailbox = Mailbox::start().await;
    let rig = Rig::start_with_options(send_to(mailbox.url().replace("word", "wrong"))).await;
    rig.post("/v1/organizations", &json!({"slug": "acme"}))
        .expect(201)
        .await;
    invite(&rig, "ada@example.com").await;
    let mut owner = rig.database.owner().await;
    until(
        &mut owner,
        "select count(*) = 1 from waiting_mail where attempts > 1",
    )
    .await;
    rig.execute("update waiting_mail set queued_at = now() - interval '1 hour'")
        .await;
    assert_eq!(metric(&rig, "tessera_mail_waiting").await, 1.0);
    assert!(metric(&rig, "tessera_mail_delay_seconds").await >= 3_600.0);
}

#[tokio::test]
async fn mail_outlasts_replies_about_the_account_of_the_sender() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    rig.organization("acme").await;
    let addresses =
        ["daily-limit", "no-relay", "unverified"].map(|name| format!("{name}@example.com"));
    for address in &addresses {
        invite(&rig, address).await;
    }
    let mut owner = rig.database.owner().await;
    until(&mut owner, "select count(*) = 0 from waiting_mail").await;
    for (outcome, count) in [("deferred", 3.0), ("sent", 3.0), ("rejected", 0.0)] {
        assert_eq!(attempts(&rig, outcome).await, count, "{outcome}");
    }
    assert_eq!(metric(&rig, "tessera_mail_delay_seconds").await, 0.0);
    for address in &addresses {
        mailbox.next_to(address).await;
    }
}

#[tokio::test]
async fn the_server_is_greeted_with_the_public_host_unless_the_url_names_another() {
    let mut mailbox = Mailbox::start().await;
    for (path, name) in [
        ("", "cloud.example.com"),
        ("/out.example.com", "out.example.com"),
    ] {
        let rig = Rig::start_with_options(send_to(mailbox.url() + path)).await;
        rig.organization("acme").await;
        let address = format!("ada@{name}");
        invite(&rig, &address).await;
        let mail = mailbox.next_to(&address).await;
        assert_eq!(mail.client_name, name);
        assert_eq!(mail.sender_name, "Cloud");
    }
}

#[tokio::test]
async fn mail_that_an_earlier_release_has_queued_is_sent() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    let stored = br#"{"to":"ada@example.com","subject":"Hello","text":"A link"}"#;
    let sealed = Purpose::WaitingMail.seal(&ServerKey::from_bytes([0x22; 32]), stored);
    let store = store(&rig).await;
    let mut tx = store.begin(View::Platform).await.unwrap();
    tx.queue_mail(&sealed.unwrap(), 60 * MINUTE).await.unwrap();
    tx.commit().await.unwrap();
    let mail = mailbox.next_to("ada@example.com").await;
    assert_eq!((mail.text.trim(), mail.html.as_str()), ("A link", ""));
}

#[tokio::test]
async fn new_mail_does_not_wait_behind_mail_that_has_failed() {
    let rig = Rig::start().await;
    rig.execute(
        "insert into waiting_mail (sealed, attempts, due_at, expires_at)
        values ('failed', 5, now() - interval '1 hour', 'infinity'), ('new', 0, now(), 'infinity')",
    )
    .await;
    let store = store(&rig).await;
    let mut tx = store.begin_in_background().await.unwrap();
    for expected in ["new", "failed"] {
        let claimed = tx.claim_mail(MINUTE).await.unwrap().unwrap();
        assert_eq!(claimed.sealed, expected.as_bytes());
    }
}

#[tokio::test]
async fn a_mail_exists_only_after_its_commit_and_is_claimed_by_one() {
    let rig = Rig::start().await;
    let store = store(&rig).await;
    let claim = async |claim_for| {
        let mut tx = store.begin_in_background().await.unwrap();
        let claimed = tx.claim_mail(claim_for).await.unwrap();
        tx.commit().await.unwrap();
        claimed.map(|mail| mail.attempts)
    };
    let mut tx = store.begin(View::Organizations(Vec::new())).await.unwrap();
    tx.queue_mail(b"sealed", MINUTE).await.unwrap();
    assert_eq!(claim(MINUTE).await, None);
    tx.commit().await.unwrap();
    // This claim has run out at once, like that of a control plane that has died.
    assert_eq!(claim(Duration::ZERO).await, Some(1));
    assert_eq!(claim(60 * MINUTE).await, Some(2));
    assert_eq!(claim(MINUTE).await, None);
}

async fn attempts(rig: &Rig, outcome: &str) -> f64 {
    let series = format!("tessera_mail_attempts_total{{outcome=\"{outcome}\"}}");
    metric(rig, &series).await
}

async fn metric(rig: &Rig, series: &str) -> f64 {
    let page = rig.get("/v1/platform/metrics").expect(200).await.text;
    let value = page.lines().find_map(|line| line.strip_prefix(series));
    value.expect(series).trim().parse().unwrap()
}

async fn invite(rig: &Rig, address: &str) {
    let body = json!({"email": address, "role": "viewer"});
    rig.post("/v1/organizations/acme/invitations", &body)
        .expect(201)
        .await;
}

async fn until(owner: &mut PgConnection, condition: &'static str) {
    let waiting = async {
        while !sqlx::query_scalar::<_, bool>(condition)
            .fetch_one(&mut *owner)
            .await
            .unwrap()
        {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(2 * MINUTE, waiting)
        .await
        .expect(condition);
}
