//! A front end passes the connections of one tenant on to another one.

use std::io;
use std::sync::Arc;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use tessera_frontend::{ForwardedConnection, Forwarder, Frontend, Peer};
use tessera_mqtt::{Packet, Qos, ReasonCode};
use tessera_tenancy::TenantId;

use crate::client::Hello;
use crate::harness::{ACME, BETA, Harness, tenant_id};
use crate::meters;
use crate::pipe::Pipe;
use crate::scram::{log_in, secret, set_secrets};

/// Where `acme` is served, if anywhere.
#[derive(Debug)]
struct AcmeAt(Option<Frontend>);

impl Forwarder for AcmeAt {
    fn is_served_here(&self, tenant: TenantId) -> bool {
        tenant != tenant_id(ACME)
    }

    fn connect(
        self: Arc<Self>,
        _tenant: TenantId,
        _peer: Peer,
    ) -> BoxFuture<'static, io::Result<ForwardedConnection>> {
        Box::pin(async move {
            let stream = Pipe::served_by(self.0.as_ref().ok_or(io::ErrorKind::NotFound)?);
            Ok(ForwardedConnection {
                stream: Box::new(stream),
                over: std::future::pending().boxed(),
            })
        })
    }
}

/// The front end that passes on, and the one that serves.
async fn start() -> (Harness, Harness) {
    let (first, second) = (Harness::start().await, Harness::start().await);
    first
        .frontend
        .forward_to(Arc::new(AcmeAt(Some(second.frontend.clone()))));
    (first, second)
}

#[tokio::test(start_paused = true)]
async fn the_other_node_gets_every_packet_and_the_end_of_the_connection() {
    let (first, second) = start().await;
    let mut watcher = second.watcher().await;
    for hello in Hello::of_every_kind(ACME, "passed") {
        let mut device = first.device().await;
        let answer = device.hello_and(&hello.watched(), &[Packet::PingReq]).await;
        assert_eq!(answer.reason, ReasonCode::Success);
        assert_eq!(device.next().await, Packet::PingResp);
        device.subscribe("t", Qos::AtMostOnce).await;
        watcher.publish("t", "hello", Qos::AtMostOnce, 1).await;
        assert_eq!(device.receive_payload().await, "hello");
        device.hang_up_before(&mut watcher).await;
    }
    assert_eq!(first.frontend.meter_reader().read(0), []);
    let metered = meters::read(&mut second.frontend.meter_reader(), 0);
    assert_eq!(metered.messages_in, 4);
    let _stays = first.connected(&Hello::new(BETA, "stays")).await;
    assert_eq!(first.frontend.connected_tenants(), [tenant_id(BETA)]);
}

#[tokio::test(start_paused = true)]
async fn an_exchange_of_scram_runs_on_the_other_node() {
    let (first, second) = start().await;
    second.change(set_secrets(&[1]));
    let answer = log_in(&mut first.device().await, "acme.three", secret(1).expose()).await;
    assert_eq!(answer.reason, ReasonCode::Success);
}

#[tokio::test(start_paused = true)]
async fn only_a_device_with_the_right_secret_learns_that_no_node_serves_it() {
    let harness = Harness::start().await;
    harness.frontend.forward_to(Arc::new(AcmeAt(None)));
    for hello in Hello::of_every_kind(ACME, "refused") {
        assert_eq!(
            harness.device().await.hello(&hello).await.reason,
            ReasonCode::ServerUnavailable
        );
        let answer = harness
            .device()
            .await
            .hello_with_password(&hello, "wrong")
            .await;
        assert_eq!(answer.reason, ReasonCode::NotAuthorized);
    }
}
