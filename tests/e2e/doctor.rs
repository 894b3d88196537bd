//! The program over TLS, and what `tessera doctor` finds.

use std::fs;
use std::process::Output;

use rumqttc::QoS;
use serde_json::Value;
use tokio::process::Command;

use crate::clients::{Login, v311};
use crate::dev::{Sandbox, TESSERA, text};

#[tokio::test]
async fn all_commands_work_over_tls_and_the_doctor_names_what_is_wrong() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let ready = dev.ready.clone();

    let api = format!("--api-url {}", ready["api_tls_url"].as_str().unwrap());
    succeeded(&sandbox.tessera(&format!("whoami {api}")).await);
    let key = ready["platform_api_key"].as_str().unwrap();
    let away = Command::new(TESSERA)
        .args([
            "whoami",
            "--api-url",
            ready["api_tls_url"].as_str().unwrap(),
        ])
        .env("TESSERA_API_KEY", key)
        .current_dir(sandbox.path("."))
        .output();
    let away = text(&away.await.unwrap().stderr);
    assert!(
        away.contains("certificate"),
        "no authority is known: {away}"
    );
    for (scheme, port) in [
        ("mqtts", "mqtts_port"),
        ("ws", "ws_port"),
        ("wss", "wss_port"),
    ] {
        let line = format!("pub --url {scheme}://localhost:{} a 1", ready[port]);
        succeeded(&sandbox.tessera(&line).await);
    }

    let well = sandbox.tessera("doctor -o json").await;
    succeeded(&well);
    let well: Value = serde_json::from_slice(&well.stdout).unwrap();
    let names = well["checks"].as_array().unwrap().iter().map(|check| {
        assert_eq!(check["result"], "ok", "{well}");
        check["name"].as_str().unwrap()
    });
    let expected = [
        "name",
        "port",
        "clock",
        "TLS",
        "certificate",
        "login",
        "policy for subscribing",
        "policy for publishing",
        "round trip",
        "storage",
    ];
    assert_eq!(names.collect::<Vec<_>>(), expected);

    check_refusals(&sandbox, &ready).await;
    check_session_stays(&sandbox, &Login::of(&ready, 0)).await;
    dev.stop().await;
}

async fn check_session_stays(sandbox: &Sandbox, login: &Login) {
    let mut pump = v311::Client::connect(login, "pump", false).await;
    pump.subscribe("down/pump", QoS::AtLeastOnce).await;
    drop(pump);
    succeeded(&sandbox.tessera("pub --qos 1 down/pump stop").await);
    let checked = sandbox.tessera("doctor --client-id pump").await;
    succeeded(&checked);
    assert!(text(&checked.stdout).contains("under another ID"));
    let mut pump = v311::Client::connect(login, "pump", false).await;
    assert_eq!(pump.next().await.payload, "stop");
}

async fn check_refusals(sandbox: &Sandbox, ready: &Value) {
    let password = sandbox.path("password");
    let login = Login::of(ready, 0);
    let server = format!("--url mqtts://localhost:{}", ready["mqtts_port"]);
    let diagnose = async |username: &str, secret: &str, more: &str| {
        fs::write(&password, secret).unwrap();
        let file = password.display();
        let line = format!("doctor {server} -u {username} --password-file {file} {more}");
        let output = sandbox.tessera(&line).await;
        assert_eq!(output.status.code(), Some(1), "{}", text(&output.stdout));
        let found = text(&output.stdout);
        assert!(!found.contains(secret), "{found}");
        found
    };
    let found = diagnose(&login.username, "tsd_wrong", "").await;
    assert!(
        found.contains("FAILED   login: demo.device-1 is refused: "),
        "{found}"
    );

    let made = sandbox.tessera("credential create demo limited --allow publish=up/# -o json");
    let made: Value = serde_json::from_slice(&made.await.stdout).unwrap();
    let secret = made["secret"].as_str().unwrap();
    let found = diagnose("demo.limited", secret, "--topic up/1").await;
    assert!(found.contains("may not subscribe to up/1"), "{found}");
    assert!(found.contains("may publish to up/1"), "{found}");
    let found = diagnose("demo.limited", secret, "--topic down/1").await;
    assert!(found.contains("may not publish to down/1"), "{found}");
}

fn succeeded(output: &Output) {
    assert!(
        output.status.success(),
        "{}{}",
        text(&output.stdout),
        text(&output.stderr)
    );
}
