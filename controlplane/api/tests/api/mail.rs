//! Mail waits in the database until a real SMTP server has taken it.

use std::time::Duration;

use serde_json::json;
use sqlx::PgConnection;
use tessera_api::{ControlOptions, MailOptions};
use tessera_api_types::Secret;
use tessera_store::View;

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
