//! A client whose takeover gets no answer, as on a node that stands still.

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

    let history = world.recorder.take();
    let is_delivery = |event: &Event| {
        matches!(
            event,
            Event::Act {
                act: Act::Deliver(_),
                ..
            }
        )
    };
    let deliveries = history
        .entries()
        .iter()
        .filter(|entry| is_delivery(&entry.event));
    let times: Vec<Micros> = deliveries.map(|entry| entry.at).collect();
    assert_eq!(times, [Micros(0)]);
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
