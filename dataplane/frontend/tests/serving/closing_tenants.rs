//! A tenant is closed (suspended or removed) while one of its devices connects. That device gets the answer of one that comes
//! later, and is not told of a limit or of a wrong client identifier.

use std::future::poll_fn;
use std::task::Poll;
use std::time::Duration;

use tessera_mqtt::{Packet, ReasonCode};
use tessera_tenancy::{ChangeBody, LimitCode, OverRate, TenantId, TenantSettings};

use crate::client::{Device, Hello};
use crate::harness::{ACME, Harness, free_but, set_tenant_with, suspend, tenant_id};

/// More turns of the runtime than any CONNECT needs.
const TURNS_MAX: usize = 200;

fn closings() -> [(TenantId, ChangeBody); 2] {
    [(tenant_id(ACME), ChangeBody::TenantRemoved), suspend(ACME)]
}

async fn begin_connect(harness: &Harness, hello: &Hello) -> Device {
    let mut device = harness.device().await;
    device.speak(hello.version);
    let connect = Packet::Connect(Box::new(hello.packet()));
    device.send(&connect).await;
    device
}

/// `None`: the connection was closed without a CONNACK.
async fn answer(mut device: Device) -> Option<ReasonCode> {
    match device.next_or_end().await? {
        Packet::ConnAck(answer) => Some(answer.reason),
        other => panic!("{other:?}"),
    }
}

/// The answers to a CONNECT that is under way at the closing, and to one after it.
async fn answers_around(
    harness: &Harness,
    (device, hello): (Device, &Hello),
    closing: (TenantId, ChangeBody),
) -> [Option<ReasonCode>; 2] {
    harness.change(closing);
    let during = answer(device).await;
    [during, answer(begin_connect(harness, hello).await).await]
}

/// Lets each task that is ready run once. With `yield_now`, they would run until all of them wait.
async fn one_turn() {
    let mut has_yielded = false;
    let turn = poll_fn(|context| {
        if std::mem::replace(&mut has_yielded, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    });
    turn.await;
}

/// Closes the tenant one turn later each time, until the CONNECT is accepted first.
async fn close_at_each_step(hello: Hello, closing: (TenantId, ChangeBody)) {
    for turns in 0..TURNS_MAX {
        let harness = Harness::start().await;
        let device = begin_connect(&harness, &hello).await;
        for _ in 0..turns {
            one_turn().await;
        }
        let [during, after] = answers_around(&harness, (device, &hello), closing.clone()).await;
        harness.stop().await;
        if during == Some(ReasonCode::Success) {
            return;
        }
        assert_eq!(during, after, "after {turns} turns");
    }
    panic!("no CONNECT was accepted");
}

#[tokio::test(start_paused = true)]
async fn a_connect_is_told_of_the_closing_at_each_of_its_steps() {
    for hello in Hello::of_every_kind(ACME, "device") {
        for closing in closings() {
            // Only a spawned task takes turns with the others.
            let steps = tokio::spawn(close_at_each_step(hello.clone(), closing));
            steps.await.unwrap();
        }
    }
}

#[tokio::test(start_paused = true)]
async fn a_connect_that_waits_for_the_rate_is_told_of_the_closing() {
    for (closing, reason) in closings()
        .into_iter()
        .zip([ReasonCode::NotAuthorized, ReasonCode::Banned])
    {
        let harness = Harness::start().await;
        let settings = TenantSettings {
            over_rate: OverRate::Wait,
            ..TenantSettings::default()
        };
        let limits = free_but(LimitCode::ConnectsPerSecond, 1);
        harness.change(set_tenant_with(ACME, limits, settings));
        for client in ["first", "second"] {
            harness.connected(&Hello::new(ACME, client)).await;
        }
        let hello = Hello::new(ACME, "beyond the burst");
        let device = begin_connect(&harness, &hello).await;
        // The paused clock moves only when all tasks wait, and its turn is a second away.
        tokio::time::sleep(Duration::from_millis(100)).await;
        let answers = answers_around(&harness, (device, &hello), closing).await;
        assert_eq!(answers, [Some(reason); 2]);
    }
}
