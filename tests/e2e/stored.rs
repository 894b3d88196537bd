//! Stored messages and bans, as clients of another project see them.

use rumqttc::QoS;
use serde_json::{Value, json};

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, text};

async fn run(sandbox: &Sandbox, line: &str) -> Vec<u8> {
    let done = sandbox.tessera(line).await;
    assert!(done.status.success(), "{line}: {}", text(&done.stderr));
    done.stdout
}

async fn json_of(sandbox: &Sandbox, line: &str) -> Value {
    serde_json::from_slice(&run(sandbox, line).await).unwrap()
}

#[tokio::test]
async fn real_clients_see_what_the_api_does_to_messages_and_bans() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let login = Login::of(&dev.ready, 0);
    retained_messages(&sandbox, &login).await;
    bans(&sandbox, &login).await;
    dev.stop().await;
}

async fn retained_messages(sandbox: &Sandbox, login: &Login) {
    let mut device = v311::Client::connect(login, "a/../%", false).await;
    // It has three parts, and both cuts fall into a character.
    let long = "水".repeat(200_000);
    device.publish("long", QoS::AtLeastOnce, true, &long).await;
    assert!(run(sandbox, "retained get demo long").await == long.as_bytes());

    device.subscribe("../+", QoS::ExactlyOnce).await;
    let receivers = json_of(sandbox, "api get_receivers tenant=demo topic=../x").await;
    assert_eq!(
        receivers["data"],
        json!([{"client_id": "a/../%", "online": true, "qos": 2, "direct": true, "groups": []}])
    );
    run(
        sandbox,
        "api put_retained_message tenant=demo topic=../?&%水 payload_base64=AP8= qos=2",
    )
    .await;
    let got = device.next().await;
    assert_eq!(
        (got.topic.as_str(), &got.payload[..], got.qos),
        ("../?&%水", &b"\0\xff"[..], QoS::ExactlyOnce)
    );
    assert_eq!(run(sandbox, "retained get demo ../?&%水").await, b"\0\xff");
    run(sandbox, "retained delete demo ../?&%水").await;
    assert!(device.next().await.payload.is_empty());
    for line in [
        "retained get demo ../?&%水",
        "retained delete demo ../?&%水",
    ] {
        assert_eq!(sandbox.tessera(line).await.status.code(), Some(4), "{line}");
    }
}

async fn bans(sandbox: &Sandbox, login: &Login) {
    let mut watcher = v311::Client::connect(login, "watcher", true).await;
    watcher.subscribe("left", QoS::AtLeastOnce).await;
    let mut flooder = v311::Client::connect_with_will(login, "flooder", "left", "banned").await;
    run(sandbox, "ban set demo floods --client-id flooder").await;
    flooder.until_disconnected().await;
    assert_eq!(&watcher.next().await.payload[..], b"banned");
    assert!(v311::Client::refused(login, "flooder").await);

    let backup = sandbox.path("backup");
    run(
        sandbox,
        &format!("backup tenant demo --to {}", backup.display()),
    )
    .await;
    run(sandbox, "ban delete demo floods").await;
    v311::Client::connect(login, "flooder", true).await;
    run(
        sandbox,
        &format!(
            "restore tenant demo --from {} --configuration --yes",
            backup.display()
        ),
    )
    .await;
    assert_eq!(
        json_of(sandbox, "ban list demo -o json").await[0]["client_ids"],
        json!(["flooder"])
    );
    assert!(v311::Client::refused(login, "flooder").await);
}
