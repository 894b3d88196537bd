//! Sorted and searched lists of clients.

use futures_util::{StreamExt as _, stream};
use tessera_frontend::Frontend;
use tessera_mqtt::Qos;
use tessera_tenancy::LimitValues;
use tessera_tenancy::client_list::{
    ClientListing, ClientOrder, ClientQuery, NodeClients, SortedClients,
};
use tessera_tenancy::diagnosis::{DiagnosisRequest, DiagnosisResponse};

use super::diagnose_on;
use crate::client::Hello;
use crate::clock::until_next_check;
use crate::harness::{ACME, BETA, Harness, set_tenant};
use crate::integrations::{consumer, set_filters};

/// Waits until the node has read the clients.
pub(crate) async fn list(node: &Frontend, tenant: u8, query: &ClientQuery) -> NodeClients {
    loop {
        let request = DiagnosisRequest::Clients {
            query: query.clone(),
        };
        let DiagnosisResponse::Clients { listing } = diagnose_on(node, tenant, request).await
        else {
            panic!("the response is a list")
        };
        match listing {
            ClientListing::Ready(clients) => return clients,
            ClientListing::Pending => until_next_check().await,
            ClientListing::TooMany => panic!("there are few clients"),
        }
    }
}

pub(crate) fn first(limit: u32, order: ClientOrder) -> ClientQuery {
    ClientQuery {
        order,
        limit,
        ..ClientQuery::default()
    }
}

pub(crate) fn names(page: &SortedClients) -> Vec<&str> {
    page.clients.iter().map(|of| &*of.client_id).collect()
}

#[tokio::test(start_paused = true)]
async fn clients_are_sorted_searched_and_counted_in_their_own_tenant() {
    let harness = Harness::start().await;
    harness.change(set_filters(ACME, &["t/#"]));
    let _no_client = harness.connected(&consumer(ACME, 0)).await;
    for (name, filter) in [
        ("Pump-10", "#"),
        ("pump-2", "x"),
        ("meter", "a"),
        ("backend", "x"),
    ] {
        let mut device = harness.connected(&Hello::persistent(ACME, name)).await;
        device.subscribe(filter, Qos::AtLeastOnce).await;
        device.farewell().await;
    }
    let mut online = harness
        .connected(&Hello::persistent(ACME, "pump-3").by("two"))
        .await;
    online.publish_acknowledged("a", "1").await;
    online.publish_acknowledged("b", "2").await;

    let (node, mut query) = (&harness.frontend, first(9, ClientOrder::Natural));
    let all = list(node, ACME, &query).await;
    assert_eq!(names(&all.online), ["pump-3"]);
    assert_eq!(
        names(&all.offline.unwrap()),
        ["backend", "meter", "pump-2", "Pump-10"]
    );
    for (tenant, text, expected) in [
        (ACME, "pump", (1, 2)),
        (ACME, "p-1", (0, 1)),
        (ACME, "tw", (1, 0)),
        (BETA, "", (0, 0)),
    ] {
        query.text = text.into();
        let found = list(node, tenant, &query).await;
        assert_eq!(
            (found.online.total, found.offline.unwrap().total),
            expected,
            "{text}"
        );
    }

    let mut query = first(2, ClientOrder::LongestQueue);
    let page = list(node, ACME, &query).await.offline.unwrap();
    assert_eq!(
        (names(&page), page.more, page.total),
        (vec!["Pump-10", "meter"], true, 4)
    );
    query.after = Some(("meter".into(), 1));
    let page = list(node, ACME, &query).await.offline.unwrap();
    assert_eq!(
        (names(&page), page.more, page.total),
        (vec!["backend", "pump-2"], false, 4)
    );
}

#[tokio::test(start_paused = true)]
async fn the_pages_of_a_large_tenant_have_each_client_once() {
    let harness = &Harness::start().await;
    harness.change(set_tenant(ACME, LimitValues::UNSET));
    let expected = Vec::from_iter(
        (0..1_100).map(|number| format!("{}-{}", ["long", "s"][number / 550], number % 550)),
    );
    let store = |name: String| async move {
        let hello = Hello::persistent(ACME, name.leak());
        harness.connected(&hello).await.farewell().await;
    };
    stream::iter(expected.clone())
        .for_each_concurrent(32, store)
        .await;
    let mut query = first(400, ClientOrder::Natural);
    for wanted in expected.chunks(400) {
        let page = list(&harness.frontend, ACME, &query).await.offline.unwrap();
        assert_eq!(names(&page), wanted);
        assert_eq!((page.total, page.more), (1_100, wanted.len() == 400));
        query.after = wanted.last().map(|last| (last.clone(), 0));
    }
}
