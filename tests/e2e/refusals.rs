//! Starts with a data folder that cannot be used, and with ports in use.

use std::fs;
use std::net::{Ipv4Addr, TcpListener};
use std::process::{Output, Stdio};

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, text};

async fn refused(sandbox: &Sandbox) -> String {
    let Output { status, stderr, .. } = sandbox
        .command()
        .stderr(Stdio::piped())
        .stdout(Stdio::null())
        .output()
        .await
        .unwrap();
    assert_eq!(status.code(), Some(1), "{}", text(&stderr));
    text(&stderr)
}

#[tokio::test]
async fn a_second_dev_is_refused_and_free_ports_replace_ports_in_use() {
    let sandbox = Sandbox::with_defaults();
    let taken = TcpListener::bind((Ipv4Addr::LOCALHOST, sandbox.mqtt_port)).unwrap();
    let mut dev = sandbox.start().await;
    let port = dev.ready["mqtt_port"].as_u64().unwrap();
    assert!(port > u64::from(sandbox.mqtt_port));
    let said = format!(
        "port {} is in use: MQTT is on port {port} instead",
        sandbox.mqtt_port
    );
    assert!(dev.stderr().contains(&said), "{}", dev.stderr());
    v311::Client::connect(&Login::of(&dev.ready, 0), "guest", true).await;

    let text = refused(&sandbox).await;
    let folder = sandbox.data().display().to_string();
    assert!(
        text.contains(&format!(
            "another `tessera dev` is running on {folder} (process "
        )),
        "{text}"
    );
    // The first `dev` still runs, and its ready file still exists.
    v311::Client::connect(&Login::of(&dev.ready, 0), "guest", true).await;
    assert!(sandbox.path("ready.json").exists());
    drop(taken);
    dev.stop().await;
}

#[tokio::test]
async fn other_folders_and_newer_formats_are_refused_and_not_changed() {
    let sandbox = Sandbox::with_defaults();
    fs::create_dir(sandbox.data()).unwrap();
    fs::write(sandbox.data().join("thesis.tex"), "x").unwrap();
    let text = refused(&sandbox).await;
    assert!(
        text.contains("is not empty and is not a data folder of `tessera dev`"),
        "{text}"
    );
    fs::write(
        sandbox.data().join("tessera-dev.json"),
        r#"{"format":99,"made_by":"9.9"}"#,
    )
    .unwrap();
    let text = refused(&sandbox).await;
    assert!(
        text.contains("was written by a newer Tessera (format 99"),
        "{text}"
    );
    assert_eq!(fs::read_dir(sandbox.data()).unwrap().count(), 2);
}
