//! The steps in the database by which a tenant becomes spread.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use reqwest::Method;
use serde_json::{Value, json};
use tessera_domain::backup_call::{BackupCall, Conversion, Restore, RestoreScope};
use tessera_tenancy::backup::{BackupRequest, Checksum};
use tessera_tenancy::{
    BackupId, ChangeBody, ClusterLevel, Frame, NodeId, NodeRequest, NodeRequestKind, NodeResponse,
    TenantId,
};

use crate::billing::restores::{back_up, call};
use crate::clients::{AnsweringNode, be_live, next_requests, respond_to};
use crate::integrations::body;
use crate::integrations::mock_worker::MockWorker;
use crate::postgres::wait_until;
use crate::push::Node;
use crate::rig::{Call, Rig, Tenant};

const ACME: &str = "/v1/tenants/acme";
const BCRYPT: &str = "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";

fn send(rig: &Rig, call: BackupCall) -> Call {
    rig.post("/internal/v1/backups", &json!(call))
}

async fn begin(rig: &Rig, tenant: &Tenant) -> Conversion {
    let begin = BackupCall::BeginConversion(tenant.id.parse().unwrap());
    serde_json::from_value(call(rig, begin).await).unwrap()
}

async fn finish(rig: &Rig, conversion: Conversion) {
    call(rig, BackupCall::Switch(conversion)).await;
    while call(rig, BackupCall::MoveCredentials(conversion.to)).await == true {}
}

/// Returns the id that the tenant has then.
pub(crate) async fn convert(rig: &Rig, tenant: &Tenant) -> String {
    let conversion = begin(rig, tenant).await;
    finish(rig, conversion).await;
    conversion.to.to_string()
}

/// Gives `acme` a login of each kind, a deleted one, and more than a page of credentials.
async fn configure(rig: &Rig) {
    rig.patch(
        ACME,
        &json!({"plan": "enterprise", "deletion_protection": true}),
    )
    .expect(200)
    .await;
    let policy =
        json!({"statements": [{"effect": "allow", "actions": ["publish"], "topics": ["a"]}]});
    for (path, body) in [
        ("policies/narrow", policy),
        ("bans/thief", json!({"usernames": ["thief"]})),
        (
            "integrations/main",
            body("postgresql", json!({"password": "of the target"})),
        ),
    ] {
        rig.put(&format!("{ACME}/{path}"), &body).expect(201).await;
    }
    let path = format!("{ACME}/credentials");
    for body in [
        json!({"username": "secret", "policy_name": "narrow"}),
        json!({"username": "deleted", "policy_name": "narrow"}),
        json!({"username": "certificate", "certificates": ["ab".repeat(32)], "everything": true}),
    ] {
        rig.post(&path, &body).expect(201).await;
    }
    rig.delete(&format!("{path}/deleted")).expect(204).await;
    let many = (0..250).map(
        |at| json!({"username": format!("u{at}"), "password_hash": BCRYPT, "everything": true}),
    );
    let many = json!({"credentials": Value::from_iter(many)});
    rig.post(&format!("{path}/import"), &many).expect(200).await;
}

/// A new node, and the configuration that it gets. All of it must belong to this tenant.
async fn new_node(rig: &Rig, tenant: TenantId) -> (Node, Vec<ChangeBody>) {
    let mut node = Node::open(rig, 7, None, 0).await;
    let (_, changes) = node.snapshot().await;
    assert!(changes.iter().all(|change| change.tenant == tenant));
    (
        node,
        changes.into_iter().map(|change| change.body).collect(),
    )
}

async fn run_purge(rig: &Rig) {
    rig.execute("update jobs set due_at = now() where name = 'purge_deleted_tenants'")
        .await;
    let pauses = "select due_at > now() from jobs where name = 'purge_deleted_tenants'";
    wait_until(&mut rig.database.owner().await, pauses).await;
}

#[tokio::test]
async fn the_whole_configuration_moves_to_the_new_id_without_a_snapshot() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    configure(&rig).await;
    let mut worker = MockWorker::join(&rig, 1).await;
    let mut assignment = worker.first(&rig).await;
    let (mut node, before) = new_node(&rig, assignment.tenant).await;

    let conversion = begin(&rig, &acme).await;
    call(&rig, BackupCall::Switch(conversion)).await;
    // The command is interrupted here.
    run_purge(&rig).await;
    for disturbing in [
        rig.post(&format!("{ACME}/resume"), &json!({})),
        rig.post(
            &format!("{ACME}/credentials"),
            &json!({"username": "secret"}),
        ),
        send(&rig, BackupCall::ReadTenant(conversion.to)),
    ] {
        disturbing.refused(409, "restore_in_progress").await;
    }
    finish(&rig, conversion).await;
    run_purge(&rig).await;

    let mut missing = before.clone();
    while !missing.is_empty() {
        let Frame::Changes { changes, .. } = node.news().await else {
            panic!("the node gets more than changes")
        };
        for change in changes {
            missing.retain(|body| (conversion.to, body) != (change.tenant, &change.body));
        }
    }
    assert_eq!(new_node(&rig, conversion.to).await.1, before);
    assignment.tenant = conversion.to;
    assert_eq!(worker.first(&rig).await, assignment);
    let by_former_id = format!("/v1/tenants/{}", acme.id);
    let shown = rig
        .call(Method::GET, &by_former_id)
        .by(&acme.viewer)
        .expect(200)
        .await
        .json();
    assert!(shown["spread"] == true && shown["deletion_protection"] == true);
    let stranger = rig.tenant("other").await;
    rig.call(Method::GET, &by_former_id)
        .by(&stranger.admin)
        .expect(404)
        .await;
    send(&rig, BackupCall::BeginConversion(conversion.to))
        .expect(422)
        .await;
}

#[tokio::test]
async fn a_copy_that_was_replaced_or_cancelled_is_erased_and_never_used() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    let is_over = async |attempt: Conversion| {
        let load = BackupRequest::LoadNew {
            file: Checksum::of(b""),
        };
        for late in [
            BackupCall::Switch(attempt),
            BackupCall::Forward(attempt.to, NodeId(1), load),
        ] {
            send(&rig, late).refused(409, "restore_in_progress").await;
        }
    };
    let (replaced, resumed) = (begin(&rig, &acme).await, begin(&rig, &acme).await);
    is_over(replaced).await;
    let (_, pushed) = new_node(&rig, resumed.from).await;
    assert!(matches!(&pushed[0], ChangeBody::Tenant(record) if record.is_converting));
    rig.post(&format!("{ACME}/resume"), &json!({}))
        .expect(200)
        .await;
    is_over(resumed).await;
    let deleted = begin(&rig, &acme).await;
    rig.delete(ACME).expect(204).await;
    is_over(deleted).await;
    wait_until(
        &mut rig.database.owner().await,
        "select count(*) = 4 from deleted_tenants",
    )
    .await;
}

#[tokio::test]
async fn a_conversion_needs_the_platform_and_excludes_a_restore() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    let wanted = Box::new(Restore {
        backup: BackupId::from_bytes([7; 16]),
        scope: RestoreScope::TenantData,
        tenant: back_up(&rig, &acme).await,
    });
    let restore = || send(&rig, BackupCall::Begin(wanted.clone(), NodeId(1)));
    let convert = || send(&rig, BackupCall::BeginConversion(wanted.tenant.id));
    let by_tenant = rig
        .call(Method::POST, "/internal/v1/backups")
        .by(&acme.admin);
    by_tenant
        .json(&json!(BackupCall::BeginConversion(wanted.tenant.id)))
        .expect(403)
        .await;
    convert().expect(200).await;
    restore().refused(409, "restore_in_progress").await;
    rig.post(&format!("{ACME}/resume"), &json!({}))
        .expect(200)
        .await;
    restore().expect(200).await;
    convert().refused(409, "restore_in_progress").await;
}

fn purge_retained(rig: &Rig, dry_run: bool) -> Call {
    rig.post(
        &format!("{ACME}/retained/purge"),
        &json!({"filter": "#", "dry_run": dry_run}),
    )
}

fn answer_stored(request: &NodeRequest) -> NodeResponse {
    let NodeRequestKind::Stored { request } = &request.kind else {
        return NodeResponse::Unavailable;
    };
    crate::stored::respond(request)
}

#[tokio::test]
async fn no_purge_or_resend_reaches_a_node_during_the_copy() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    let webhook = format!("{ACME}/event-webhooks/main");
    rig.put(&webhook, &json!({"url": "https://example.com/events"}))
        .expect(201)
        .await;
    let conversion = begin(&rig, &acme).await;
    let requests = Arc::<AtomicUsize>::default();
    let counted = Arc::clone(&requests);
    let answer = move |request: &NodeRequest| {
        counted.fetch_add(usize::from(request.tenant.is_some()), Ordering::SeqCst);
        answer_stored(request)
    };
    let _node = AnsweringNode::start(&rig, 1, answer).await;
    for change in [
        purge_retained(&rig, false),
        rig.post(&format!("{webhook}/resend"), &json!({})),
    ] {
        change.refused(409, "restore_in_progress").await;
    }
    assert_eq!(requests.load(Ordering::SeqCst), 0);
    purge_retained(&rig, true).expect(200).await;
    finish(&rig, conversion).await;
    purge_retained(&rig, false).expect(200).await;
}

#[tokio::test]
async fn a_purge_that_a_conversion_overtakes_is_not_confirmed() {
    let rig = Rig::start().await;
    let acme = rig.tenant("acme").await;
    for is_finished in [false, true] {
        be_live(&rig, 1, Some(ClusterLevel::LATEST)).await;
        let slow_node = Box::pin(async {
            let requests = next_requests(&rig.client, &rig.url, 1).await;
            let conversion = begin(&rig, &acme).await;
            if is_finished {
                finish(&rig, conversion).await;
            }
            respond_to(&rig.client, &rig.url, 1, requests, answer_stored).await;
        });
        let purge = purge_retained(&rig, false).refused(409, "restore_in_progress");
        let (refusal, ()) = tokio::join!(purge, slow_node);
        assert_eq!(
            refusal.field("/detail").contains("has just become spread"),
            is_finished
        );
        rig.post(&format!("{ACME}/resume"), &json!({}))
            .expect(200)
            .await;
    }
}
