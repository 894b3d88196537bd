//! The changes of an import or a restore are stored in batches, and reach the nodes one by one.

use serde_json::{Value, from_value, json};
use tessera_domain::backup::{CredentialPage, CredentialsAfter, SavedTenant};
use tessera_domain::backup_call::{BackupCall, Restore, RestoreScope};
use tessera_store::changes::CHANGES_KEPT;
use tessera_store::{Store, Tx};
use tessera_tenancy::{
    BackupId, Change, ChangeBody, ChangeId, Frame, HistoryPoint, NodeId, Revision, TenantId,
    TenantStatus,
};

use crate::pruning::{committed, store};
use crate::push::Node;
use crate::rig::Rig;

const PATH: &str = "/v1/tenants/acme/credentials";
const BCRYPT: &str = "$2b$10$N9qo8uLOickgx2ZMRZoMyeIjZAgcfl7p92ldGxad68LJZdL17lhWy";

/// A tenant at revision 1, and a node that has it.
async fn start() -> (Rig, Node) {
    let rig = Rig::start().await;
    let tenant = json!({"slug": "acme", "plan": "enterprise"});
    rig.post("/v1/tenants", &tenant).expect(201).await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    assert_eq!(node.snapshot().await.0, Revision(1));
    (rig, node)
}

async fn import(rig: &Rig, numbers: std::ops::Range<u32>, policy: &Value) -> u64 {
    let one = |at| json!({"username": format!("u{at}"), "password_hash": BCRYPT, "policy": policy});
    let body = json!({"credentials": Vec::from_iter(numbers.map(one))});
    let done = rig.post(&format!("{PATH}/import"), &body).expect(200).await;
    done.number("/created")
}

async fn next_frame(node: &mut Node) -> Vec<Change> {
    loop {
        if let Frame::Changes { changes, last } = node.frame().await {
            assert!(changes.len() <= Frame::CHANGES_MAX);
            node.told = HistoryPoint {
                revision: changes.last().unwrap().revision,
                change: last,
            };
            return changes;
        }
    }
}

async fn count(rig: &Rig, table: &str) -> i64 {
    let query = sqlx::query_scalar(sqlx::AssertSqlSafe(format!("select count(*) from {table}")));
    query
        .fetch_one(&mut rig.database.owner().await)
        .await
        .unwrap()
}

#[tokio::test]
async fn a_node_gets_each_change_once_and_in_order_wherever_its_stream_ends() {
    let own =
        json!({"statements": [{"effect": "allow", "actions": ["publish"], "topics": ["ä\"\\/#"]}]});
    for policy in [Value::Null, own] {
        let (rig, mut node) = start().await;
        assert_eq!(import(&rig, 0..1_000, &policy).await, 1_000);
        assert_eq!(count(&rig, "config_changes").await, 1 + 4);
        let mut got = Vec::new();
        while got.len() < 1_000 {
            got.extend(next_frame(&mut node).await);
            node = node.open_again(&rig, 7).await;
        }
        assert_eq!(got.len(), 1_000);
        let (_, stored) = Node::open(&rig, 8, None, 0).await.snapshot().await;
        for (at, change) in (0..).zip(&got) {
            let ChangeBody::Credential { record, .. } = &change.body else {
                panic!("{change:?}");
            };
            assert_eq!(change.revision, Revision(at + 2));
            assert_eq!(record.username.as_str(), format!("u{at}"));
            assert!(stored.iter().any(|entry| entry.body == change.body));
        }
    }
}

#[tokio::test]
async fn a_restore_makes_batches() {
    let (rig, _node) = start().await;
    import(&rig, 0..100, &Value::Null).await;
    let call = async |call: BackupCall| {
        let request = rig.post("/internal/v1/backups", &json!(call));
        request.expect(200).await.json()
    };
    let tenant = rig.get("/v1/tenants/acme").expect(200).await;
    let tenant = tenant.field("/id").parse().unwrap();
    let page = BackupCall::ReadCredentials(tenant, CredentialsAfter::Live(None));
    let page: CredentialPage = from_value(call(page).await).unwrap();
    let saved: SavedTenant = from_value(call(BackupCall::ReadTenant(tenant)).await).unwrap();
    let restore = Box::new(Restore {
        backup: BackupId::from_bytes([1; 16]),
        scope: RestoreScope::Tenant,
        tenant: saved.clone(),
    });
    let attempt = from_value(call(BackupCall::Begin(restore, NodeId(7))).await).unwrap();
    while call(BackupCall::Clear(attempt)).await == true {}
    call(BackupCall::SetTenant(attempt, Box::new(saved))).await;
    let before = count(&rig, "config_changes").await;
    call(BackupCall::AddCredentials(attempt, page)).await;
    assert_eq!(count(&rig, "credentials").await, 100);
    assert_eq!(count(&rig, "config_changes").await - before, 1);
}

#[tokio::test]
async fn a_node_of_a_lost_history_is_told_so_if_its_revision_is_inside_a_batch() {
    let (rig, mut node) = start().await;
    import(&rig, 0..10, &Value::Null).await;
    node.told = HistoryPoint {
        revision: Revision(5),
        change: Some(ChangeId::from_bytes([9; 16])),
    };
    let mut node = node.open_again(&rig, 7).await;
    assert!(matches!(node.frame().await, Frame::Hello { .. }));
    let begin = Frame::SnapshotBegin {
        revision: Revision(11),
        other_history: true,
        empty_allowed: false,
    };
    assert_eq!(node.frame().await, begin);
}

#[tokio::test]
async fn a_step_of_pruning_is_bounded_by_changes_and_not_by_rows() {
    let (rig, _node) = start().await;
    for first in [0, 1_000, 2_000] {
        import(&rig, first..first + 1_000, &Value::Null).await;
    }
    let store = store(&rig).await;
    let oldest = async |store: &Store| store.config_head().await.unwrap().oldest_change.unwrap().0;
    // The job of the control plane must not prune in between.
    let age = format!(
        "update jobs set due_at = now() + interval '1 day' where name = 'prune';
        update config_changes set created_at = now() - interval '25 hours'; update config_head set revision = {}",
        CHANGES_KEPT + 2_100
    );
    let mut owner = rig.database.owner().await;
    sqlx::raw_sql(sqlx::AssertSqlSafe(age))
        .execute(&mut owner)
        .await
        .unwrap();
    for expected in [(true, 1_001), (true, 2_001), (false, 2_257), (false, 2_257)] {
        let has_more = committed(&store, Tx::prune_changes).await;
        assert_eq!((has_more, oldest(&store).await), expected);
    }
}

#[tokio::test]
async fn an_import_skips_taken_names_inside_and_at_the_ends_of_its_range() {
    let (rig, _node) = start().await;
    for (numbers, created) in [(4..5, 1), (4..6, 1), (3..5, 1), (1..9, 5), (9..10, 1)] {
        assert_eq!(import(&rig, numbers, &Value::Null).await, created);
    }
}

#[tokio::test]
async fn passwords_are_deleted_with_their_credential_and_with_their_tenant() {
    let (rig, _node) = start().await;
    import(&rig, 0..3, &Value::Null).await;
    rig.delete(&format!("{PATH}/u1")).expect(204).await;
    assert_eq!(count(&rig, "credential_passwords").await, 2);
    rig.delete("/v1/tenants/acme").expect(204).await;
    let is_purged = "select count(*) = 0 from credential_passwords";
    crate::postgres::wait_until(&mut rig.database.owner().await, is_purged).await;
}

#[tokio::test]
async fn tenants_that_are_suspended_together_each_get_their_own_change_and_revision() {
    let rig = Rig::start().await;
    let mut ids: Vec<TenantId> = Vec::new();
    for slug in ["c", "a", "b"].map(|letter| format!("tenant-{letter}")) {
        rig.tenant(&slug).await;
        let tenant = rig.get(&format!("/v1/tenants/{slug}")).expect(200).await;
        ids.push(tenant.field("/id").parse().unwrap());
    }
    let (stays_active, store) = (ids[1], store(&rig).await);
    committed(&store, async |tx| {
        let locked = tx.lock_tenants(&ids).await?;
        let wanted = ids.iter().map(|id| match *id == stays_active {
            true => (&locked[id], TenantStatus::Active),
            false => (&locked[id], TenantStatus::Suspended),
        });
        tx.set_statuses(&Vec::from_iter(wanted)).await
    })
    .await;
    let told = "select body ->> 'slug' || ' ' || (body ->> 'status')
        from tenants t join config_changes c on (c.tenant_id, c.revision) = (t.tenant_id, t.config_revision)
        where body ->> 'slug' = slug and body ->> 'status' = status order by c.revision";
    let mut owner = rig.database.owner().await;
    let told = sqlx::query_scalar::<_, String>(told).fetch_all(&mut owner);
    assert_eq!(
        told.await.unwrap(),
        [
            "tenant-a active",
            "tenant-c suspended",
            "tenant-b suspended"
        ]
    );
}
