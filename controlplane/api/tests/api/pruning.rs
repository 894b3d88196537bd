//! What has run out is forgotten, and nothing else.

use std::time::Duration;

use serde_json::json;
use tessera_store::changes::CHANGES_KEPT;
use tessera_store::store::STEP_ROWS_MAX;
use tessera_store::{Store, StoreError, StoreOptions, Tx, View};
use tessera_tenancy::Revision;

use crate::postgres::wait_until;
use crate::rig::Rig;

pub(crate) async fn store(rig: &Rig) -> Store {
    let options = StoreOptions {
        url: rig.database.url(),
        connections_max: 2,
        timeout: Duration::from_secs(60),
        server_key: Rig::server_key(),
    };
    Store::open(options).await.unwrap()
}

/// Does one step of a job by hand.
pub(crate) async fn committed<T>(
    store: &Store,
    step: impl AsyncFnOnce(&mut Tx) -> Result<T, StoreError>,
) -> T {
    let mut tx = store.begin(View::Platform).await.unwrap();
    let result = step(&mut tx).await.unwrap();
    tx.commit().await.unwrap();
    result
}

#[tokio::test]
async fn answers_are_kept_for_a_day() {
    let rig = Rig::start().await;
    let store = store(&rig).await;
    for (slug, hours) in [("young", 23), ("old", 25)] {
        let body = json!({"slug": slug, "plan": "free"});
        let create = || {
            rig.post("/v1/tenants", &body)
                .header("idempotency-key", slug)
        };
        create().expect(201).await;
        let mut owner = rig.database.owner().await;
        sqlx::query(
            "update idempotent_answers set created_at = now() - make_interval(hours => $1)",
        )
        .bind(hours)
        .execute(&mut owner)
        .await
        .unwrap();
        if slug == "young" {
            create().expect(201).await;
            assert_eq!(committed(&store, Tx::prune_answers).await, 0);
        } else {
            create().refused(409, "slug_taken").await;
        }
    }
    let mut owner = rig.database.owner().await;
    sqlx::query("update idempotent_answers set created_at = now() - interval '2 days'")
        .execute(&mut owner)
        .await
        .unwrap();
    assert_eq!(committed(&store, Tx::prune_answers).await, 2);
}

#[tokio::test]
async fn changes_beyond_what_is_kept_are_forgotten() {
    let rig = Rig::start().await;
    let store = store(&rig).await;
    rig.tenant("acme").await;
    rig.tenant("beta").await;
    assert!(!committed(&store, Tx::prune_changes).await);
    let head = store.config_head().await.unwrap();
    assert_eq!(head.oldest_change, Some(Revision(1)));
    let mut owner = rig.database.owner().await;
    sqlx::query("update config_head set revision = $1")
        .bind(i64::try_from(CHANGES_KEPT).unwrap() + 1)
        .execute(&mut owner)
        .await
        .unwrap();
    for (hours, oldest) in [(23, 1), (25, 2)] {
        let age =
            format!("update config_changes set created_at = now() - interval '{hours} hours'");
        rig.execute(&age).await;
        assert!(!committed(&store, Tx::prune_changes).await);
        let head = store.config_head().await.unwrap();
        assert_eq!(head.oldest_change, Some(Revision(oldest)));
    }
}

#[tokio::test]
async fn pruning_goes_on_until_nothing_expired_is_left() {
    let rig = Rig::start().await;
    let mut owner = rig.database.owner().await;
    sqlx::query(
        "insert into idempotent_answers (api_key_id, lookup, fingerprint, salt, sealed, created_at)
        select api_key_id, sha256(int4send(n)), sha256(''), api_key_id, '', now() - interval '2 days'
        from api_keys, generate_series(0, $1) n",
    )
    .bind(i32::try_from(6 * STEP_ROWS_MAX).unwrap())
    .execute(&mut owner)
    .await
    .unwrap();
    // The job is due once now, and then again in a minute.
    let due = "update jobs set due_at = now() where name = 'prune'";
    sqlx::query(due).execute(&mut owner).await.unwrap();
    let is_done = "select due_at > now() + interval '30 seconds' from jobs where name = 'prune'";
    wait_until(&mut owner, is_done).await;
    let left = sqlx::query_scalar::<_, i64>("select count(*) from idempotent_answers");
    assert_eq!(left.fetch_one(&mut owner).await.unwrap(), 0);
}

#[tokio::test]
async fn an_address_cannot_ask_for_a_role_that_row_security_does_not_bind() {
    let rig = Rig::start().await;
    let options = StoreOptions {
        url: format!("{}&options=-c%20role%3Dtessera", rig.database.url()),
        connections_max: 1,
        timeout: Duration::from_secs(60),
        server_key: Rig::server_key(),
    };
    // Opening verifies it: as the superuser `tessera` it would be refused.
    assert!(Store::open(options).await.is_ok());
}
