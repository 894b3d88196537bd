//! What health and the owners' mail make of the findings of nodes.

use serde_json::{Value, json};

use super::{live_node, of_acme};
use crate::deletions::report;
use crate::mail::start_with_mailbox;
use crate::postgres::wait_until;
use crate::rig::Rig;

/// Sends reports about the tenant `acme`, as one node does.
struct Reporter<'a> {
    rig: &'a Rig,
    tenant: String,
    number: u64,
}

impl<'a> Reporter<'a> {
    async fn of_acme(rig: &'a Rig) -> Self {
        let tenant = rig.get("/v1/tenants/acme").expect(200).await.field("/id");
        Self {
            rig,
            tenant,
            number: 0,
        }
    }

    async fn send(&mut self, told: Value) {
        self.number += 1;
        let told = serde_json::from_value(told).unwrap();
        report(self.rig, 1, self.number, told).await;
    }

    async fn find(&mut self, finding: Value) {
        let findings = [json!({"tenant": self.tenant, "finding": finding})];
        self.send(json!({"kind": "findings", "findings": findings}))
            .await;
    }

    async fn uses(&mut self, limit: &str, percent: u64, exceeded: u64) {
        let used = json!({limit: {"usage": percent, "percent": percent}});
        let usage = json!({"tenant": self.tenant, "used": used, "exceeded": {limit: exceeded}});
        self.send(json!({"kind": "usage", "tenants": [usage]}))
            .await;
    }

    async fn fills(&mut self, limit: &str, percent: u64, when_full: &str) {
        self.uses(limit, percent, 0).await;
        let queue = (limit == "session_bytes").then(|| json!({"session": "pump"}));
        let fill = json!({"limit": limit, "value": 100, "usage": percent, "queue": queue, "when_full": when_full});
        let fills = Vec::from_iter((percent >= 75).then_some(fill));
        self.find(json!({"of": "storage", "fills": fills})).await;
    }
}

#[tokio::test]
async fn health_names_the_queue_for_which_publishers_wait_and_the_command_that_ends_it() {
    let rig = Rig::start().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let (_node, mut reporter) = (live_node(&rig).await, Reporter::of_acme(&rig).await);
    reporter.fills("session_bytes", 99, "waits").await;
    assert_eq!(of_acme(&rig).await, "acme warning storage_filling");
    reporter.uses("session_bytes", 99, 1).await;
    let last_exceeded =
        |when| format!("update quota_usage set exceeded_at = now() + interval '{when}'");
    // It stays recent however slow the test is.
    rig.execute(&last_exceeded("1 h")).await;
    assert_eq!(of_acme(&rig).await, "acme failing publishers_waiting");
    let health = rig.get("/v1/tenants/acme/health").expect(200).await;
    assert_eq!(
        health.json()["problems"][0]["queue"],
        json!({"kind": "client", "name": "pump"})
    );
    let advice = health.field("/problems/0/advice");
    assert!(
        advice.contains("`tessera client delete acme pump`"),
        "{advice}"
    );
    rig.execute(&last_exceeded("-2 h")).await;
    reporter.fills("session_bytes", 10, "waits").await;
    assert_eq!(of_acme(&rig).await, "acme healthy");
}

#[tokio::test]
async fn dead_letters_count_while_they_remain_and_a_webhook_until_it_works_or_is_deleted() {
    let rig = Rig::start().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let (_node, mut reporter) = (live_node(&rig).await, Reporter::of_acme(&rig).await);
    reporter.uses("session_bytes", 1, 0).await;
    let letters = json!({"integration": "db", "messages": 2, "others": 0});
    reporter
        .find(json!({"of": "storage", "dead_letters": letters}))
        .await;
    rig.execute("update tenant_findings set reported_at = now() - interval '30 days'")
        .await;
    assert_eq!(of_acme(&rig).await, "acme warning dead_letters");
    reporter.find(json!({"of": "storage"})).await;
    assert_eq!(of_acme(&rig).await, "acme healthy");

    let path = "/v1/tenants/acme/event-webhooks/main";
    let created = rig.put(path, &json!({"url": "https://example.com/"}));
    let id = created.expect(201).await.field("/id");
    let failing = "acme warning webhook_failing";
    for (is_failing, expected) in [(true, failing), (false, "acme healthy"), (true, failing)] {
        reporter
            .find(json!({"of": "webhook", "id": id, "name": "main", "is_failing": is_failing}))
            .await;
        assert_eq!(of_acme(&rig).await, expected);
    }
    let deleted = rig.delete(path).send().await;
    assert!(deleted.status < 300, "{}", deleted.text);
    assert_eq!(of_acme(&rig).await, "acme healthy");
}

#[tokio::test]
async fn owners_get_one_mail_for_each_time_that_storage_fills_up() {
    let (rig, mut mailbox) = start_with_mailbox().await;
    rig.tenant_of(&rig.organization("corp").await, "acme").await;
    let owner = rig.member("corp", "owner").await;
    let (mut reporter, mut database) = (Reporter::of_acme(&rig).await, rig.database.owner().await);
    let mut next_mail = async || {
        let mail = mailbox.next_to(&owner.email).await;
        let words = Vec::from_iter(mail.text.split_whitespace());
        format!("{}: {}", mail.subject, words.join(" "))
    };
    for percent in [79, 81] {
        reporter.fills("session_bytes", percent, "waits").await;
    }
    let mail = next_mail().await;
    for part in [
        "The queues of the tenant acme are 81% full:",
        "that of the client `pump`",
        "publishers will wait",
        "`tessera client delete acme pump`",
    ] {
        assert!(mail.contains(part), "{part}: {mail}");
    }

    let mut is_ordered = async || -> bool {
        let query = sqlx::query_scalar("select due_at is not null from storage_warnings");
        query.fetch_one(&mut database).await.unwrap()
    };
    for percent in [95, 76, 100] {
        reporter.fills("session_bytes", percent, "waits").await;
    }
    assert!(!is_ordered().await);
    for percent in [10, 90] {
        reporter.fills("session_bytes", percent, "drops").await;
    }
    let waits = "select due_at > now() + interval '50 min' from storage_warnings";
    wait_until(&mut rig.database.owner().await, waits).await;
    rig.execute("update storage_warnings set due_at = now(), mailed_at = now() - interval '1 h'")
        .await;
    let mail = next_mail().await;
    assert!(
        mail.contains("90% full") && mail.contains("messages will be dropped"),
        "{mail}"
    );

    rig.execute("update storage_warnings set mailed_at = now() - interval '1 min'")
        .await;
    reporter.fills("retained_bytes", 80, "waits").await;
    let mail = next_mail().await;
    assert!(
        mail.contains("publishers of new retained topics will wait"),
        "{mail}"
    );
}

/// Otherwise a deletion, which locks the tenant and then its findings, could end in a deadlock.
#[tokio::test]
async fn a_report_locks_no_finding_while_it_waits_for_the_tenant() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let hook = json!({"url": "https://example.com/"});
    let hook = rig.put("/v1/tenants/acme/event-webhooks/main", &hook);
    let id = hook.expect(201).await.field("/id");
    let mut reporter = Reporter::of_acme(&rig).await;
    let fill = json!({"limit": "retained_bytes", "value": 100, "usage": 76, "when_full": "waits"});
    let known = json!({"of": "storage", "fills": [fill]});
    reporter.find(known.clone()).await;

    let (mut deleting, mut watching) = (rig.database.owner().await, rig.database.owner().await);
    let locking = sqlx::raw_sql("begin; select from tenants for update");
    locking.execute(&mut deleting).await.unwrap();
    let new = json!({"of": "webhook", "id": id, "name": "main", "is_failing": true});
    let findings = [known, new].map(|one| json!({"tenant": reporter.tenant, "finding": one}));
    let going_on = async {
        let waits = "select exists (select from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock')";
        wait_until(&mut watching, waits).await;
        let locking = sqlx::raw_sql("select from tenant_findings for update nowait; commit");
        assert_eq!(
            locking
                .execute(&mut deleting)
                .await
                .unwrap()
                .rows_affected(),
            1
        );
    };
    let sending = reporter.send(json!({"kind": "findings", "findings": findings}));
    tokio::join!(sending, going_on);
}
