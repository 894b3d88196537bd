//! The server's certificates: each client gets the one for its server name, and a new one as soon as the file changes.

use tessera_listeners::{Carrier, ListenerOptions};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use crate::authority::Authority;
use crate::client::{Client, TIMEOUT};
use crate::harness::Port;
use crate::names::on;

/// Devices that are connected while the certificate is renewed.
const DEVICES: usize = 50;
/// Pause of a device between two messages.
const PAUSE: std::time::Duration = std::time::Duration::from_millis(20);

#[tokio::test]
async fn clients_get_the_certificate_for_the_name_that_they_ask_for() {
    let authority = Authority::new("servers");
    let (first, first_certificate) = authority.write("first.pem", &["localhost"]);
    let (second, second_certificate) = authority.write("second.pem", &["*.mqtt.test"]);
    let port = Port::open(ListenerOptions::new(on(Carrier::Tls), vec![first, second]));
    let client = Client::new(&authority, None);
    for (name, expected) in [
        ("localhost", &first_certificate),
        ("acme.mqtt.test", &second_certificate),
    ] {
        let device = client.connect(port.address, name).await.unwrap();
        assert_eq!(device.server_certificate(), expected.certificate, "{name}");
    }
    // An unknown name gets the first certificate, which is not valid for it.
    let error = client
        .connect(port.address, "other.test")
        .await
        .err()
        .unwrap();
    assert!(error.to_string().contains("not valid for name"), "{error}");
}

#[tokio::test]
async fn a_certificate_is_renewed_and_no_connection_notices() {
    let authority = Authority::new("servers");
    let (files, old) = authority.write("server.pem", &["localhost"]);
    let port = Port::open(ListenerOptions::new(on(Carrier::Tls), vec![files]));
    let (address, renewed) = (port.address, CancellationToken::new());
    let mut devices = JoinSet::new();
    for _ in 0..DEVICES {
        let client = Client::new(&authority, None);
        let mut device = client.connect(address, "localhost").await.unwrap();
        assert_eq!(device.server_certificate(), old.certificate);
        let renewed = renewed.clone();
        devices.spawn(async move {
            while !renewed.is_cancelled() {
                device.exchange().await.unwrap();
                sleep(PAUSE).await;
            }
            device.exchange().await.unwrap();
        });
    }
    let (_, new) = authority.write("server.pem", &["localhost"]);
    let begin = Instant::now();
    loop {
        let client = Client::new(&authority, None);
        let device = client.connect(address, "localhost").await.unwrap();
        if device.server_certificate() == new.certificate {
            break;
        }
        assert!(
            begin.elapsed() < TIMEOUT,
            "the old certificate is still shown"
        );
        sleep(PAUSE).await;
    }
    renewed.cancel();
    while let Some(device) = devices.join_next().await {
        device.unwrap();
    }
}

#[tokio::test]
async fn a_certificate_that_is_put_into_the_directory_is_shown_for_its_name_only() {
    let (authority, directory) = (Authority::new("servers"), tempfile::tempdir().unwrap());
    let (files, own) = authority.write("server.pem", &["localhost"]);
    let mut options = ListenerOptions::new(on(Carrier::Tls), vec![files]);
    options.certificate_directory = Some(directory.path().to_owned());
    std::fs::write(directory.path().join("broken.pem"), "").unwrap();
    let port = Port::open(options);
    let shown = async |name| {
        let device = Client::new(&authority, None)
            .connect(port.address, name)
            .await;
        device.ok().map(|device| device.server_certificate())
    };
    assert_eq!(shown("mqtt.acme.test").await, None);
    let (files, acme) = authority.write("acme.pem", &["mqtt.acme.test", "localhost"]);
    std::fs::copy(files.chain, directory.path().join("acme.pem")).unwrap();
    let begin = Instant::now();
    while shown("mqtt.acme.test").await.as_ref() != Some(&acme.certificate) {
        assert!(begin.elapsed() < TIMEOUT, "the certificate is not found");
        sleep(PAUSE * 5).await;
    }
    assert_eq!(shown("localhost").await, Some(own.certificate));
}
