//! A client whose node stands still: a takeover gets no answer, or a send blocks.

use std::io;

use bytes::BytesMut;
use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, duplex};

use super::*;
use crate::contract::{Event, Micros};
use crate::devices::{Dialed, Phases, Recorder};

impl Wire for DuplexStream {
    async fn send(&mut self, bytes: &mut BytesMut) -> io::Result<()> {
        self.write_all_buf(bytes).await
    }

    async fn receive(&mut self, into: &mut BytesMut) -> bool {
        matches!(self.read_buf(into).await, Ok(1..))
    }

    fn receive_arrived(&mut self, _: &mut BytesMut) {}

    fn reset(&mut self) {}
}

/// Gives out connections whose other ends the test has.
#[derive(Debug, Default)]
struct Scripted {
    wires: Mutex<Vec<DuplexStream>>,
    recorder: Recorder,
    phases: Phases,
}

impl Scripted {
    /// The server's end of the next connection, on which it has sent these bytes.
    async fn accept(&self, sent: &[u8]) -> DuplexStream {
        let (client, mut server) = duplex(4_096);
        self.wires.lock().push(client);
        server.write_all(sent).await.unwrap();
        server
    }

    /// When each message was recorded.
    fn delivery_times(&self) -> Vec<Micros> {
        let is_delivery = |event: &Event| {
            matches!(
                event,
                Event::Act {
                    act: Act::Deliver(_),
                    ..
                }
            )
        };
        let history = self.recorder.take();
        let deliveries = history
            .entries()
            .iter()
            .filter(|entry| is_delivery(&entry.event));
        deliveries.map(|entry| entry.at).collect()
    }
}

impl World for Scripted {
    type Wire = DuplexStream;

    fn seed(&self) -> u64 {
        1
    }

    fn pause_ms(&self) -> u64 {
        10
    }

    fn recorder(&self) -> &Recorder {
        &self.recorder
    }

    fn phases(&self) -> &Phases {
        &self.phases
    }

    async fn dial(&self, _: &mut Rng, _: Tenant) -> Option<Dialed<DuplexStream>> {
        Some(Dialed {
            wire: self.wires.lock().pop()?,
            node: None,
            username: "user".to_owned(),
            password: "password".to_owned(),
        })
    }
}

#[tokio::test(start_paused = true)]
async fn a_client_reads_its_connection_during_a_takeover_and_answers_if_that_fails() {
    const CONNACK: [u8; 4] = [0x20, 2, 0, 0];
    const PUBLISH: [u8; 7] = [0x32, 5, 0, 1, b't', 0, 7];
    const PUBACK: [u8; 4] = [0x40, 2, 0, 7];
    let world = Arc::new(Scripted::default());
    let mut device = Device::new(&world, Tenant(1), 1);
    let mut present = world.accept(&CONNACK).await;
    device.connect_or_wait().await.unwrap();

    present.write_all(&PUBLISH).await.unwrap();
    let _silent = world.accept(&[]).await;
    device.connect_or_wait().await.unwrap();
    drop(device);

    assert_eq!(world.delivery_times(), [Micros(0)]);
    let mut sent = Vec::new();
    present.read_to_end(&mut sent).await.unwrap();
    assert!(sent.ends_with(&PUBACK), "{sent:?}");
}

#[tokio::test(start_paused = true)]
async fn a_client_discards_a_session_that_may_have_expired_during_an_unanswered_takeover() {
    const CONNACK: [u8; 5] = [0x20, 3, 0, 0, 0];
    let world = Arc::new(Scripted::default());
    let mut device = Device::new(&world, Tenant(1), 5);
    let _present = world.accept(&CONNACK).await;
    device.connect_or_wait().await.unwrap();
    let _silent = world.accept(&[]).await;
    device.connect_or_wait().await.unwrap();
    assert!(device.connection.is_none() && device.must_start_clean);
}

#[tokio::test(start_paused = true)]
async fn a_client_reads_while_its_send_is_blocked_and_answers_in_order_afterwards() {
    const CONNACK: [u8; 4] = [0x20, 2, 0, 0];
    let publish = |id| [0x32, 5, 0, 1, b't', 0, id];
    let world = Arc::new(Scripted::default());
    let mut device = Device::new(&world, Tenant(1), 1);
    let mut server = world.accept(&CONNACK).await;
    device.connect_or_wait().await.unwrap();

    let sending = async move {
        // A single message of the burst is more than the connection holds.
        device.publish_burst().await.unwrap();
        for _answer in 0..2 {
            device.step(Phase::Settle).await.unwrap();
        }
    };
    let serving = async {
        for id in [7, 8] {
            server.write_all(&publish(id)).await.unwrap();
            sleep(Duration::from_secs(4)).await;
        }
        let mut sent = Vec::new();
        server.read_to_end(&mut sent).await.unwrap();
        sent
    };
    let ((), sent) = tokio::join!(sending, serving);

    let times = world.delivery_times();
    assert_eq!(times.len(), 2);
    for (recorded, written_ms) in times.into_iter().zip([0, 4_000]) {
        let latest = Micros((written_ms + READ_PAUSE_MS_MAX) * 1_000);
        assert!(recorded <= latest, "{recorded:?} is after {latest:?}");
    }
    assert!(sent.ends_with(&[0x40, 2, 0, 7, 0x40, 2, 0, 8]));
}

#[tokio::test(start_paused = true)]
async fn a_client_reads_during_sends_that_are_slow_only_together() {
    const CONNACK: [u8; 4] = [0x20, 2, 0, 0];
    const PUBLISH: [u8; 7] = [0x32, 5, 0, 1, b't', 0, 7];
    let world = Arc::new(Scripted::default());
    let mut device = Device::new(&world, Tenant(1), 1);
    let mut server = world.accept(&CONNACK).await;
    device.connect_or_wait().await.unwrap();
    server.write_all(&PUBLISH).await.unwrap();

    // These are four times as many bytes as the connection holds. No single send waits for longer than half a pause.
    let sending = async move {
        for _packet in 0..8 * 1_024 {
            device.send(&Packet::PingReq).await.unwrap();
        }
    };
    let serving = async {
        loop {
            sleep(Duration::from_millis(READ_PAUSE_MS_MAX / 2)).await;
            if server.read(&mut [0; 2_048]).await.unwrap() == 0 {
                return;
            }
        }
    };
    tokio::join!(sending, serving);

    let times = world.delivery_times();
    let latest = Micros(READ_PAUSE_MS_MAX * 1_000);
    assert!(matches!(times[..], [at] if at <= latest), "{times:?}");
}
