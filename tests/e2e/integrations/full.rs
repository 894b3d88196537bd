//! An integration of a tenant whose queues have no room.

use serde_json::json;
use tessera_api_types::IntegrationState;

use super::endpoint::{Endpoint, POISON};
use super::rig::{Rig, publish};

#[tokio::test]
async fn a_dead_letter_waits_for_room_and_says_so_while_others_go_on() {
    let (mut rig, mut endpoint) = (Rig::start().await, Endpoint::start().await);
    rig.run("quota set demo queue_messages=2 --reason test")
        .await;
    let device = rig.device("demo").await.client;
    let target = json!({"http": {"url": endpoint.url}});
    for name in ["full", "other"] {
        rig.put(name, json!({"filters": [name], "target": target}))
            .await;
    }
    for count in 1..=2 {
        publish(&device, "full", &[POISON]).await;
        rig.until("full", "it is set aside", |status| {
            (status.dead_letters, status.backlog_messages) == (Some(count), Some(0))
        })
        .await;
    }
    publish(&device, "full", &[POISON]).await;
    rig.until("full", "it says why it waits", |status| {
        let error = status.last_error.as_ref();
        status.state == IntegrationState::Failing
            && error.is_some_and(|error| error.message.contains("waits for room"))
    })
    .await;
    publish(&device, "full", &["behind"]).await;
    publish(&device, "other", &["beside"]).await;
    assert_eq!(endpoint.payloads(1).await, ["beside"]);

    rig.run("integration dead-letters delete demo full --yes")
        .await;
    assert_eq!(endpoint.payloads(1).await, ["behind"]);
    // Two were deleted, so they are in no count.
    let status = rig.account_for("full", 2).await;
    assert_eq!(
        (status.delivered, status.dead_letters, status.dropped),
        (1, Some(1), Some(0))
    );
    rig.dev.stop().await;
}
