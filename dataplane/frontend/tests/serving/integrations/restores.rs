//! An integration that a restored database, or restored data, lacks.

use tessera_tenancy::ClientRequest;
use tessera_tenancy::integration::ConsumerFilters;

use super::*;
use crate::harness::first_tenants;

#[tokio::test(start_paused = true)]
async fn a_backlog_outlasts_a_database_that_lacks_it_and_goes_on_request() {
    let (harness, mut publisher) = start().await;
    leave_subscribed(&harness, "t/#").await;
    publish_numbers(&mut publisher, "t/a", 0..3).await;
    harness.restore_database(first_tenants());
    for _ in 0..10 {
        harness
            .inbox
            .upkeep()
            .expire(crate::clock::unix_ms(), &harness.frontend.background())
            .await
            .unwrap();
        until_next_check().await;
    }
    harness.restore_database(first_tenants().chain([set_filters(ACME, &["t/#"])]));
    assert_eq!(backlog(&harness.frontend, ACME).await.messages, 3);

    harness.restore_database(first_tenants());
    for expected in [NodeResponse::Done, NodeResponse::Absent] {
        let kind = NodeRequestKind::Client {
            client_id: integration::consumer_client_id(ID, 0),
            request: ClientRequest::DeleteSession,
        };
        assert_eq!(respond(&harness.frontend, ACME, kind).await, expected);
    }
    harness.until_removed(ACME).await;
    assert_eq!(harness.routes(ACME).await, 0);
}

#[tokio::test(start_paused = true)]
async fn a_node_subscribes_an_integration_whose_worker_is_away() {
    for is_shared in [false, true] {
        let (harness, mut publisher) = start().await;
        for number in 0..2 {
            let response = respond(&harness.frontend, ACME, subscribe_on_node(is_shared)).await;
            assert_eq!(response, NodeResponse::Done);
            publish_numbers(&mut publisher, "t/a", number..number + 1).await;
        }
        let mut consumer = harness.connected(&consumer(ACME, 0)).await;
        for expected in ["0", "1"] {
            assert_eq!(consumer.receive_payload().await, expected);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_node_subscribes_no_integration_that_it_does_not_know() {
    let (harness, _publisher) = start().await;
    harness.change(delete(ACME));
    for name in [MANAGED, "not-yet-pushed"] {
        let kind = NodeRequestKind::SubscribeIntegration(ConsumerFilters {
            integration: ID,
            credential: credential_id(ACME, name),
            filters: vec!["t/#".to_owned()],
            is_shared: false,
        });
        let response = respond(&harness.frontend, ACME, kind).await;
        assert_eq!(response, NodeResponse::Absent);
    }
    assert_eq!(harness.routes(ACME).await, 0);
}
