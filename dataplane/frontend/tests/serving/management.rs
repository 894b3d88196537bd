//! What the control plane learns of devices: clients that match a filter, and credentials that are in use.

use tessera_mqtt::{ClientId, ReasonCode};
use tessera_tenancy::{
    ClientFilter, LimitValues, NodeRequest, NodeRequestId, NodeRequestKind, NodeResponse,
};

use crate::client::Hello;
use crate::harness::{ACME, BETA, Harness, credential_id, set_tenant, tenant_id};

async fn respond(harness: &Harness, kind: NodeRequestKind) -> NodeResponse {
    let request = NodeRequest {
        id: NodeRequestId::from_bytes([1; 16]),
        tenant: Some(tenant_id(ACME)),
        kind,
    };
    harness.frontend.respond(request).await.unwrap()
}

/// The identifiers of all pages.
async fn find(harness: &Harness, filter: &ClientFilter) -> Vec<String> {
    let (mut found, mut after) = (Vec::new(), None);
    loop {
        let (filter, limit) = (filter.clone(), 2);
        let kind = NodeRequestKind::FindClients {
            after,
            limit,
            filter,
        };
        let NodeResponse::Clients(page) = respond(harness, kind).await else {
            panic!("the response is a page of clients")
        };
        assert!(page.clients.len() <= 2);
        after = page.end().map(str::to_owned);
        found.extend(page.clients.into_iter().map(|client| client.client_id));
        if after.is_none() {
            return found;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_filter_finds_connected_and_stored_clients_among_many() {
    let harness = Harness::start().await;
    harness.change(set_tenant(ACME, LimitValues::UNSET));
    // They fill more than one window, between the identifiers of three and of five bytes.
    let mut connected = Vec::new();
    for number in 0..130 {
        let client = ClientId::try_from(format!("a{number:03}").as_str()).ok();
        let mut device = harness.device().await;
        let hello = Hello::new(ACME, "many");
        let answer = device.hello_with(&hello, |connect| connect.client_id = client);
        assert_eq!(answer.await.reason, ReasonCode::Success);
        connected.push(device);
    }
    for client in ["p", "p-1", "p-100", "q-100"] {
        let hello = Hello::new(ACME, client).by("two");
        connected.push(harness.connected(&hello).await);
    }
    for client in ["p-2", "p-20"] {
        let stored = harness.connected(&Hello::persistent(ACME, client)).await;
        stored.farewell().await;
    }
    let _neighbour = harness.connected(&Hello::new(BETA, "p-3")).await;
    let cases: [(_, _, _, &[&str]); 5] = [
        (None, None, "p", &["p", "p-1", "p-2", "p-20", "p-100"]),
        (Some(true), None, "p-", &["p-1", "p-100"]),
        (Some(false), Some("one"), "", &["p-2", "p-20"]),
        (None, Some("two"), "", &["p", "p-1", "p-100", "q-100"]),
        (None, None, "z", &[]),
    ];
    for (online, username, prefix, expected) in cases {
        let filter = ClientFilter {
            online,
            username: username.map(str::to_owned),
            prefix: prefix.to_owned(),
        };
        assert_eq!(find(&harness, &filter).await, expected, "{filter:?}");
    }
    let online = ClientFilter {
        online: Some(true),
        ..ClientFilter::default()
    };
    assert_eq!(find(&harness, &online).await.len(), connected.len());
}

#[tokio::test(start_paused = true)]
async fn a_login_and_an_open_connection_use_a_credential() {
    let harness = Harness::start().await;
    let (sensor, other) = (credential_id(ACME, "one"), credential_id(ACME, "two"));
    let taken = || {
        let uses = harness.frontend.take_credential_uses(10).into_iter();
        uses.map(|used| (used.tenant, used.credential))
            .collect::<Vec<_>>()
    };
    let mut stranger = harness.device().await;
    let wrong = Hello::new(ACME, "c").by("two");
    let refused = stranger.hello_with_password(&wrong, "wrong").await;
    assert_eq!(refused.reason, ReasonCode::NotAuthorized);
    let _one = harness.connected(&Hello::new(ACME, "a")).await;
    let _two = harness.connected(&Hello::new(ACME, "b")).await;
    assert_eq!(taken(), [(tenant_id(ACME), sensor)]);
    assert_eq!(taken(), []);
    harness.frontend.note_connected_credentials().await;
    assert_eq!(taken(), [(tenant_id(ACME), sensor)]);

    let credentials = vec![other, sensor];
    let response = respond(
        &harness,
        NodeRequestKind::ConnectedCredentials { credentials },
    )
    .await;
    let credentials = vec![sensor];
    assert_eq!(response, NodeResponse::ConnectedCredentials { credentials });
}
