//! A step of a job is done by one control plane, whole or not at all.

use std::time::Duration;

use serde_json::json;

use crate::pruning::store;
use crate::rig::Rig;

const JOB: &str = "of_this_test";
const HOUR: Duration = Duration::from_secs(3_600);

#[tokio::test]
async fn a_job_is_claimed_by_one_and_is_due_until_its_step_is_committed() {
    let rig = Rig::start().await;
    let (one, other) = (store(&rig).await, store(&rig).await);
    let is_allowed = async || {
        let head = rig.get("/v1/platform/config-revisions").expect(200).await;
        head.json()["empty_allowed"] == json!(true)
    };
    one.seed_job(JOB, Duration::ZERO).await.unwrap();
    other.seed_job(JOB, HOUR).await.unwrap();

    let mut claimed = one.claim_job(JOB).await.unwrap().unwrap();
    assert!(other.claim_job(JOB).await.unwrap().is_none());
    claimed.tx.allow_empty_configuration().await.unwrap();
    // That is what the database does when a process dies.
    claimed.tx.rollback().await.unwrap();
    assert!(!is_allowed().await);

    let mut claimed = other.claim_job(JOB).await.unwrap().unwrap();
    claimed.tx.allow_empty_configuration().await.unwrap();
    claimed.finish(HOUR).await.unwrap();
    assert!(is_allowed().await);
    for store in [&one, &other] {
        assert!(store.claim_job(JOB).await.unwrap().is_none());
    }

    let clock_is_set_back = "update jobs set scheduled_at = scheduled_at + interval '1 day', due_at = due_at + interval '1 day'";
    let mut owner = rig.database.owner().await;
    sqlx::query(clock_is_set_back)
        .execute(&mut owner)
        .await
        .unwrap();
    assert!(one.claim_job(JOB).await.unwrap().is_some());
}
