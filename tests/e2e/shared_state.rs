//! Many write one retained message, through all nodes of a cluster.

use futures_util::future::join_all;
use rumqttc::QoS;
use serde_json::{Value, json};
use tessera_api_types::{ErrorCode, RetainedMessagePut};
use tessera_sdk::rest::{Client, Error, NodeClient};

use crate::clients::{Login, v311};
use crate::dev::Sandbox;

const WRITERS: usize = 16;
const INCREMENTS: usize = 2;

/// Whether nothing was written, because another writer was faster.
fn has_lost(error: &Error) -> bool {
    matches!(error, Error::Api(refusal) if [ErrorCode::StaleRevision, ErrorCode::RateLimited].contains(&refusal.problem.code))
}

fn count(number: usize) -> RetainedMessagePut {
    let mut put = RetainedMessagePut::default();
    put.payload = Some(number.to_string());
    put
}

async fn increment(rest: &Client) -> Result<(), Error> {
    let read = rest
        .api()
        .get_retained_message("demo", "state/count")
        .await?;
    let next = count(read.payload.as_ref().unwrap().parse::<usize>().unwrap() + 1);
    let put = rest
        .api()
        .put_retained_message("demo", "state/count", &next);
    put.if_match(&read.etag).await
}

#[tokio::test]
async fn sixteen_writers_lose_no_update_and_a_device_gets_each_in_order() {
    let sandbox = Sandbox::new();
    let mut command = sandbox.command();
    command.args(["--nodes", "3"]);
    let mut dev = sandbox.start_with(command).await;
    let (rest, login) = (dev.rest(), Login::of(&dev.ready, 0));
    let mut device = v311::Client::connect(&login, "pump", false).await;
    device.subscribe("state/#", QoS::AtLeastOnce).await;
    drop(device);

    let first = rest
        .api()
        .put_retained_message("demo", "state/count", &count(0));
    first.if_none_match("*").await.unwrap();
    let incrementing = (0..WRITERS).map(async |_| {
        for _ in 0..INCREMENTS {
            while let Err(error) = increment(&rest).await {
                assert!(has_lost(&error), "{error}");
            }
        }
    });
    join_all(incrementing).await;

    let urls = dev.ready["http_urls"].as_array().unwrap().iter().cycle();
    let merging = urls.take(WRITERS).enumerate().map(async |(writer, url)| {
        let node = NodeClient::builder(url.as_str()).login(&login.username, &login.password);
        let patch = serde_json::from_value(json!({writer.to_string(): true})).unwrap();
        let node = node.build().unwrap();
        while let Err(error) = node.merge_retained("state/members", &patch).await {
            assert!(has_lost(&error), "{error}");
        }
    });
    join_all(merging).await;

    let mut device = v311::Client::connect(&login, "pump", false).await;
    for number in 0..=WRITERS * INCREMENTS {
        assert_eq!(device.next().await.payload, number.to_string());
    }
    for members in 1..=WRITERS {
        let state: Value = serde_json::from_slice(&device.next().await.payload).unwrap();
        assert_eq!(state.as_object().unwrap().len(), members, "{state}");
    }
    dev.stop().await;
}
