//! More small tenants than one pack has.

use std::collections::BTreeSet;
use std::fs;

use rumqttc::QoS;
use serde_json::json;
use tessera_api_types::TenantDefinition;

use super::operator::{Operator, retained};
use super::s3::S3;
use super::{BACKUP_NODE, BACKUP_TENANT, RESTORE_NODE, operator};
use crate::clients::{Login, v311};
use crate::dev::{Dev, Sandbox, text};

/// With the two of `tessera dev`, they fill one pack and begin another.
const TENANTS: usize = 260;
const S3_PLACE: &str = "s3://backups/all --s3-endpoint https://s3.example.com";

/// Returns their slugs in the order of their ids, in which they are packed.
async fn create_tenants(dev: &Dev) -> Vec<String> {
    let (rest, definition) = (dev.rest(), TenantDefinition::new("free"));
    let api = rest.api();
    for number in 0..TENANTS {
        let slug = format!("small-{number:03}");
        api.ensure_tenant(&slug, &definition).await.unwrap();
    }
    let mut tenants = api.list_tenants().collect(usize::MAX).await.unwrap();
    tenants.sort_by_key(|tenant| tenant.id);
    let slugs = tenants.into_iter().map(|tenant| tenant.slug.to_string());
    slugs.filter(|slug| slug.starts_with("small-")).collect()
}

async fn retain(device: &Login, payload: &str) {
    let mut writer = v311::Client::connect(device, "writer", true).await;
    writer
        .publish("state/door", QoS::AtLeastOnce, true, payload)
        .await;
}

/// Without a backup, the age is that of the oldest tenant.
async fn is_backup_counted(operator: &Operator<'_>) -> bool {
    let aging = "update tenants set created_at = now() - interval '2 days' where slug = 'demo'";
    operator.sandbox.database().sql(aging).unwrap();
    let page = text(&operator.sandbox.tessera("platform metrics").await.stdout);
    assert!(page.contains("tessera_control_nodes_live"), "{page}");
    let age = page
        .lines()
        .find_map(|line| line.strip_prefix("tessera_backup_age_seconds"));
    age.unwrap().trim().parse::<f64>().unwrap() < 86_400.0
}

#[tokio::test]
async fn small_tenants_share_files_and_an_interrupted_backup_keeps_its_packs() {
    let (sandbox, backups, s3) = (
        Sandbox::new(),
        tempfile::tempdir().unwrap(),
        S3::start().await,
    );
    let mut dev = sandbox.start().await;
    let mut operator = operator(&sandbox, backups.path());
    operator.s3 = Some(&s3);
    let slugs = create_tenants(&dev).await;
    let first = operator.login_to(&slugs[0], "device").await;
    let large = operator.login_to(&slugs[100], "device").await;
    let last = operator.login_to(&slugs[TENANTS - 1], "device").await;
    let large_payload = "x".repeat(70_000);
    for (device, payload) in [
        (&first, "saved"),
        (&large, &large_payload),
        (&last, "early"),
    ] {
        retain(device, payload).await;
    }

    let backup = format!("backup node --to {S3_PLACE}");
    s3.refuse("PUT pack-000001.jsonl", 0);
    operator
        .is_refused(&backup, "the same command continues it")
        .await;
    assert!(!is_backup_counted(&operator).await);
    retain(&first, "after its pack").await;
    retain(&last, "saved").await;
    let taken = operator.run(&backup).await;
    assert_eq!(taken.as_array().unwrap().len(), TENANTS + 2);
    let puts = ["pack-000000.jsonl", "pack-000001.jsonl", "tenant.json"];
    assert_eq!(puts.map(|name| s3.count(&format!("PUT {name}"))), [1, 2, 1]);
    assert!(is_backup_counted(&operator).await);

    retain(&last, "after the backup").await;
    operator.run(&format!("tenant suspend {}", slugs[1])).await;
    let restored = operator
        .run(&format!("restore node --from {S3_PLACE} --yes"))
        .await;
    assert_eq!(restored, taken);
    for (device, payload) in [
        (&first, "saved"),
        (&large, &large_payload),
        (&last, "saved"),
    ] {
        assert!(retained(device, "state").await == BTreeSet::from([payload.to_owned()]));
    }
    assert_eq!(operator.files_on_nodes(), 0);
    let suspended = operator.run("tenant list --status suspended").await;
    assert_eq!(
        (suspended.as_array().unwrap().len(), &suspended[0]["slug"]),
        (1, &json!(slugs[1]))
    );
    let audit = operator.run(&format!("audit --tenant {}", slugs[0])).await;
    let operations = audit
        .as_array()
        .unwrap()
        .iter()
        .map(|entry| entry["operation"].as_str().unwrap());
    assert_eq!(
        operations.take(4).collect::<Vec<_>>(),
        [
            "finish_restore",
            "begin_restore",
            "back_up_configuration",
            "back_up_data"
        ]
    );
    // Neighbours in a pack share their calls.
    let next = operator.run(&format!("audit --tenant {}", slugs[2])).await;
    for step in 1..4 {
        let request = audit[step]["request_id"].as_str().unwrap();
        assert_eq!(next[step]["request_id"], request, "{audit} {next}");
    }
    // A tenant whose data take long to load is finished by a call of its own, so on a busy machine these can be any.
    let query = "audit --operation finish_restore --limit 200";
    let finished = operator.run(query).await;
    let finished = finished.as_array().unwrap().iter();
    let calls: Vec<_> = finished.map(|entry| entry["request_id"].as_str()).collect();
    assert!(BTreeSet::from_iter(&calls).len() < calls.len(), "{calls:?}");
    dev.stop().await;
}

#[tokio::test]
async fn a_damaged_line_of_a_pack_changes_nothing_and_spoils_no_other_tenant() {
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let mut dev = sandbox.start().await;
    let operator = operator(&sandbox, backups.path());
    operator.run("tenant create acme").await;
    let acme = operator.run(BACKUP_TENANT).await[0]["id"].clone();
    assert!(
        !is_backup_counted(&operator).await,
        "it counts only backups of all tenants"
    );
    operator.run(BACKUP_NODE).await;
    let demo = Login::of(&dev.ready, 0);
    retain(&demo, "after the backup").await;

    let path = backups.path().join("monday/pack-000000.jsonl");
    let whole = fs::read(&path).unwrap();
    let lines = text(&whole);
    let start = lines
        .find(&format!("{{\"{}", acme.as_str().unwrap()))
        .unwrap();
    let len = lines[start..].find('\n').unwrap();
    for at in [0, 10, 60, len / 2, len - 10].map(|offset| start + offset) {
        let mut changed = whole.clone();
        changed[at] ^= 1;
        fs::write(&path, changed).unwrap();
        operator.is_refused(RESTORE_NODE, "is damaged").await;
    }
    assert_eq!(retained(&demo, "state").await.len(), 1);
    let restore_demo = "restore tenant demo --from /var/backups/tessera/monday --yes";
    operator.run(restore_demo).await;
    assert_eq!(retained(&demo, "state").await.len(), 0);
    fs::remove_file(&path).unwrap();
    operator
        .is_refused(restore_demo, "pack-000000.jsonl is missing")
        .await;
    dev.stop().await;
}
