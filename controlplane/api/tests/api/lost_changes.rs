//! Nodes give a restored database back what it has lost, in any order, and some know less than others.

use serde_json::{Value, json};
use tessera_tenancy::lost_changes::{AppliedWrite, LogEntry, LostChange, LostChangesRequest};
use tessera_tenancy::{ChangeBody, ChangeId, CredentialId, CredentialRecord, Policy, TenantId};
use time::OffsetDateTime;

use crate::rig::Rig;

const HOUR_MS: i64 = 60 * 60 * 1_000;
const SENSOR: &str = "/v1/tenants/acme/credentials/sensor";

async fn ask(rig: &Rig, request: &LostChangesRequest) -> Value {
    let body = serde_json::to_string(request).unwrap();
    rig.post_as_node("/internal/v1/lost-changes", body)
        .expect(200)
        .await
        .json()
}

/// A change that was made so many hours from now.
async fn repeat(rig: &Rig, hours: i64, is_creation: bool, body: ChangeBody) {
    let tenant: TenantId = rig
        .get("/v1/tenants/acme")
        .expect(200)
        .await
        .field("/id")
        .parse()
        .unwrap();
    let now_ms = OffsetDateTime::now_utc().unix_timestamp() * 1_000;
    let change = LostChange {
        tenant,
        recorded_at_ms: (now_ms + hours * HOUR_MS).cast_unsigned(),
        is_creation,
        body,
    };
    ask(rig, &LostChangesRequest::Repeat(vec![change])).await;
}

fn sensor(number: u8, site: &str) -> ChangeBody {
    let mut record = CredentialRecord::new("sensor".parse().unwrap(), Policy::AllowAll);
    record.labels.insert("site".to_owned(), site.to_owned());
    let id = CredentialId::from_bytes([number; 16]);
    ChangeBody::Credential { id, record }
}

#[tokio::test]
async fn the_latest_change_wins_and_nothing_that_was_deleted_comes_back() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    repeat(&rig, -5, false, sensor(1, "only changed")).await;
    rig.get(SENSOR).expect(404).await;
    for (hours, is_creation, site, expected) in [
        (-5, true, "first", "first"),
        (-3, false, "third", "third"),
        (-4, false, "second", "third"),
        (-5, true, "first", "third"),
    ] {
        repeat(&rig, hours, is_creation, sensor(1, site)).await;
        assert_eq!(
            rig.get(SENSOR).expect(200).await.field("/labels/site"),
            expected
        );
    }
    rig.delete(SENSOR).expect(204).await;
    repeat(&rig, -5, true, sensor(1, "first")).await;
    let (id, former) = (CredentialId::from_bytes([2; 16]), None);
    repeat(
        &rig,
        -1,
        false,
        ChangeBody::CredentialRemoved { id, former },
    )
    .await;
    repeat(&rig, -2, true, sensor(2, "deleted since")).await;
    rig.get(SENSOR).expect(404).await;
}

#[tokio::test]
async fn a_change_that_no_longer_fits_is_left_out_and_a_suspension_and_deletion_are_repeated() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let policy =
        json!({"statements": [{"effect": "allow", "actions": ["publish"], "topics": ["a"]}]});
    rig.put("/v1/tenants/acme/policies/device", &policy)
        .expect(201)
        .await;
    let same_name = json!({"kind": "object", "id": tessera_tenancy::ObjectId::from_bytes([3; 16]),
        "object": {"type": "policy", "name": "device", "statements": []}});
    repeat(&rig, -1, true, serde_json::from_value(same_name).unwrap()).await;
    let kept = rig
        .get("/v1/tenants/acme/policies/device")
        .expect(200)
        .await
        .json();
    assert_eq!(kept["statements"], policy["statements"]);

    let suspended = json!({"kind": "tenant", "slug": "acme", "status": "suspended", "plan": "free", "limits": {}});
    for (hours, status) in [(-1, "active"), (1, "suspended")] {
        repeat(
            &rig,
            hours,
            false,
            serde_json::from_value(suspended.clone()).unwrap(),
        )
        .await;
        assert_eq!(
            rig.get("/v1/tenants/acme")
                .expect(200)
                .await
                .field("/status"),
            status
        );
    }
    repeat(&rig, -1, false, ChangeBody::TenantRemoved).await;
    rig.get("/v1/tenants/acme").expect(404).await;
}

#[tokio::test]
async fn nodes_hear_of_the_deleted_api_key_of_any_owner() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.post(
        "/v1/organizations",
        &json!({"slug": "shop", "name": "Shop"}),
    )
    .expect(201)
    .await;
    for (owner, role) in [
        ("tenants/acme", "tenant-admin"),
        ("organizations/shop", "tenant-admin"),
        ("platform", "platform-admin"),
    ] {
        let path = format!("/v1/{owner}/api-keys");
        let id = rig
            .post(&path, &json!({"name": "leaked", "role": role}))
            .expect(201)
            .await
            .field("/id");
        rig.delete(&format!("{path}/{id}")).expect(204).await;
        let history = ask(&rig, &LostChangesRequest::History(None)).await;
        let mut history: Vec<(AppliedWrite, Vec<LogEntry>)> =
            serde_json::from_value(history).unwrap();
        let id: tessera_tenancy::ApiKeyId = id.parse().unwrap();
        assert_eq!(history.pop().unwrap().1[0].subject, *id.as_bytes());
    }
}

#[tokio::test]
async fn the_database_lacks_only_the_writes_that_are_not_in_its_history() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    rig.post(
        "/v1/tenants/acme/credentials",
        &json!({"username": "sensor"}),
    )
    .expect(201)
    .await;
    let history = ask(&rig, &LostChangesRequest::History(None)).await;
    let history: Vec<(AppliedWrite, Vec<LogEntry>)> = serde_json::from_value(history).unwrap();
    let (known, entries) = history.last().unwrap();
    assert_eq!(json!(entries)[0]["event"], "credential_created");
    let age_ms = OffsetDateTime::now_utc().unix_timestamp() * 1_000
        - known.change.recorded_at_ms().unwrap().cast_signed();
    assert!(age_ms.abs() < HOUR_MS, "{age_ms}");
    let change = ChangeId::from_bytes([1; 16]);
    let lost =
        [known.revision, known.revision.next()].map(|revision| AppliedWrite { revision, change });
    let all = [&[*known][..], &lost].concat();
    assert_eq!(
        ask(&rig, &LostChangesRequest::Compare(all)).await,
        json!(lost)
    );
}
