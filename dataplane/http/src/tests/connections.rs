//! HTTP connections, and the inner connections that they share.

use std::time::Duration;

use serde_json::json;
use tessera_tenancy::LimitCode;
use tokio::io::AsyncReadExt as _;
use tokio::time::{Instant, advance, pause, resume, sleep};

use super::rig::{Call, Rig};
use crate::client::Login;

const UPGRADE: &str = "GET /v1/mqtt HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
    Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: mqtt\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";

fn publish() -> Call {
    Call::new("/v1/messages?topic=t", "x")
}

#[tokio::test]
async fn other_requests_than_a_post_get_their_answers() {
    let rig = Rig::start().await;
    let answer_to = async |bytes: &str| {
        let mut http = rig.http().await;
        http.write(bytes).await;
        let answer = http.answer().await;
        http.until_closed().await;
        answer
    };
    let preflight =
        answer_to("OPTIONS /v1/requests HTTP/1.1\r\nOrigin: https://app.example\r\n\r\n").await;
    assert_eq!(
        (
            preflight.status,
            &*preflight.headers["access-control-allow-origin"]
        ),
        (204, "*")
    );
    assert!(preflight.headers["access-control-allow-methods"].contains("POST"));
    assert!(
        preflight.headers["access-control-allow-headers"]
            .contains("Authorization, Content-Type, Idempotency-Key")
    );
    let get = answer_to("GET /v1/messages HTTP/1.1\r\n\r\n").await;
    assert_eq!(
        (&*get.summary(), &*get.headers["allow"]),
        ("405 method_not_allowed", "POST, OPTIONS")
    );
    let twice = "POST /v1/messages HTTP/1.1\r\nAuthorization: a\r\nAuthorization: b\r\n\r\n";
    assert_eq!(answer_to(twice).await.summary(), "400 malformed_request");
    assert_eq!(answer_to("POST \0\r\n\r\n").await.status, 400);
    assert_eq!(
        answer_to(&publish().with("Cookie", &"x".repeat(70_000)).head())
            .await
            .status,
        431
    );
}

#[tokio::test]
async fn a_connection_that_has_carried_requests_can_become_a_websocket() {
    let rig = Rig::start().await;
    let mut http = rig.http().await;
    assert_eq!(http.call(&publish()).await.status, 200);
    // A frame with an MQTT 3.1.1 CONNECT without a login follows at once.
    let frame = b"\x82\x8e\0\0\0\0\x10\x0c\0\x04MQTT\x04\x02\0\0\0\0";
    http.write([UPGRADE.as_bytes(), frame].concat()).await;
    assert_eq!(http.answer().await.status, 101);
    let mut connack = [0; 6];
    http.0.read_exact(&mut connack).await.unwrap();
    assert_eq!(connack, [0x82, 4, 0x20, 2, 0, 5]);
}

#[tokio::test]
async fn a_port_that_is_switched_off_serves_only_websockets() {
    let rig = Rig::start_with(|options| options.http_messages = false).await;
    assert_eq!(rig.send(&publish()).await.summary(), "404 not_found");
    let mut http = rig.http().await;
    http.write(UPGRADE).await;
    assert_eq!(http.answer().await.status, 101);
}

#[tokio::test]
async fn behind_a_proxy_each_request_names_its_client() {
    let rig =
        Rig::start_with(|options| options.proxies = vec!["127.0.0.1/32".parse().unwrap()]).await;
    let mut http = rig.http().await;
    for address in ["192.0.2.1", "192.0.2.2"] {
        assert_eq!(
            http.call(&publish().with("X-Forwarded-For", address))
                .await
                .status,
            200
        );
    }
    assert_eq!(rig.frontend.metrics().connects_accepted.get(), 2);
    assert_eq!(
        http.call(&publish()).await.summary(),
        "400 malformed_request"
    );
}

#[tokio::test]
async fn slow_and_idle_clients_are_cut_off() {
    let rig = Rig::start().await;
    let (mut slow_body, mut slow_head) = (rig.http().await, rig.http().await);
    assert_eq!(slow_head.call(&publish()).await.status, 200);
    slow_head.write("POST /v1/messages HTTP/1.1\r\n").await;
    slow_body.begin(&publish()).await;
    pause();
    assert_eq!(slow_body.answer().await.summary(), "408 request_timeout");
    slow_body.until_closed().await;
    slow_head.until_closed().await;
}

#[tokio::test]
async fn a_full_port_refuses_a_connection_and_closes_idle_ones() {
    let rig = Rig::start().await;
    rig.port.fill_but(1);
    let mut idle = rig.http().await;
    assert_eq!(idle.call(&publish()).await.status, 200);
    pause();
    advance(Duration::from_secs(1)).await;
    resume();
    let refused = rig.send(&publish()).await;
    assert_eq!(
        (&*refused.summary(), &*refused.headers["retry-after"]),
        ("503 overloaded", "1")
    );
    idle.until_closed().await;
    assert_eq!(rig.send(&publish()).await.status, 200);
}

#[tokio::test]
async fn a_closed_port_finishes_its_current_requests() {
    let rig = Rig::start().await;
    let (mut idle, mut busy) = (rig.http().await, rig.http().await);
    assert_eq!(idle.call(&publish()).await.status, 200);
    busy.begin(&publish()).await;
    rig.closed.cancel();
    busy.write("x").await;
    assert_eq!(busy.answer().await.status, 200);
    busy.until_closed().await;
    idle.until_closed().await;
}

/// It uses no socket, so the clock can stand still.
#[tokio::test]
async fn a_login_shares_up_to_four_connections_until_they_are_idle() {
    let rig = Rig::start().await;
    rig.change_tenant(|record| {
        let limits = [
            (LimitCode::ReceiveMaximum, 1),
            (LimitCode::KeepAliveMaxSeconds, 2),
        ];
        for (code, value) in limits {
            record.limits = record.limits.clone().with(code, Some(value));
        }
    });
    let login = || {
        let mut peer = tessera_frontend::Peer::from(rig.address);
        peer.details.get_or_insert_default().http =
            Some(tessera_frontend::HttpCaller::Api(super::rig::ACME));
        Ok(Login {
            username: None,
            password: None,
            peer,
        })
    };
    let client = async || {
        rig.publisher
            .pool
            .client(b"key", login, Instant::now() + Duration::from_hours(1))
            .await
            .unwrap()
    };
    let first = client().await;
    pause();
    for _ in 0..3 {
        sleep(Duration::from_secs(8)).await;
        assert_eq!(client().await.id, first.id);
    }
    assert_eq!(rig.connections(), 1);

    let message = crate::message::check(
        serde_json::from_value(json!({"topic": "t", "payload": ""})).unwrap(),
        false,
    )
    .unwrap();
    let busy = async || {
        client()
            .await
            .publish(
                vec![message.clone(); 2],
                Instant::now() + Duration::from_secs(1),
            )
            .await
    };
    for _ in 0..6 {
        let results = tokio::join!(busy(), busy(), busy(), busy(), busy(), busy());
        assert!(
            <[_; 6]>::from(results)
                .into_iter()
                .all(|results| results.unwrap().iter().all(Result::is_ok))
        );
        sleep(Duration::from_millis(300)).await;
    }
    assert_eq!(rig.connections(), 4);
    drop(first);
    sleep(Duration::from_secs(11)).await;
    assert_eq!(rig.connections(), 0);
}
