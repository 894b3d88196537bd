//! A newcomer starts `tessera dev --demo`, opens its link, and finds a living fleet.

use std::future::ready;

use serde_json::{Value, json};
use tokio::process::Command;

use crate::dev::{Dev, Sandbox, text, until};

#[tokio::test]
async fn the_link_of_dev_opens_the_console_and_the_demo_outlives_a_restart() {
    let sandbox = Sandbox::new();
    let start = || {
        let mut command = sandbox.command();
        command.arg("--demo");
        sandbox.start_with(command)
    };
    let mut dev = start().await;
    check_page(&dev).await;
    check_links(&sandbox, &dev).await;
    check_fleet(&sandbox).await;

    api(&sandbox, "delete_credential tenant=demo credential=pump-01").await;
    api(&sandbox, "patch_tenant tenant=demo settings.event_log=off").await;
    dev.stop().await;
    let mut dev = start().await;
    until_listed(
        &sandbox,
        "list_clients tenant=demo",
        &["pump-01", "pump-02"],
    )
    .await;
    let kept = api(&sandbox, "get_credential tenant=demo credential=pump-02").await;
    assert_eq!(kept["secrets"].as_array().unwrap().len(), 1);
    assert_ne!(
        api(&sandbox, "get_tenant tenant=demo").await["settings"]["event_log"],
        "on"
    );
    assert!(!dev.stderr().contains("incomplete"), "{}", dev.stderr());
    dev.stop().await;
}

async fn check_page(dev: &Dev) {
    let url = dev.ready["api_url"].as_str().unwrap();
    let page = curl(&["--location", "--header", "Accept: text/html", url]).await;
    let websocket = format!(
        "connect-src 'self' ws://127.0.0.1:{} wss://",
        dev.ready["ws_port"]
    );
    assert!(page.contains(&websocket), "{page}");
    let mut references = page
        .split('"')
        .filter(|part| part.starts_with("/console/files/"));
    let script = references.find(|path| path.ends_with(".js")).unwrap();
    let script = curl(&["--head", "--compressed", &format!("{url}{script}")]).await;
    for line in [
        "200 OK",
        "content-encoding: gzip",
        "content-type: text/javascript",
    ] {
        assert!(script.contains(line), "{script}");
    }
    assert!(curl(&[url]).await.contains(r#""code":"not_found""#));
}

async fn check_links(sandbox: &Sandbox, dev: &Dev) {
    let [url, link] = ["api_url", "console_link"].map(|name| dev.ready[name].as_str().unwrap());
    until("the banner has the link", || {
        ready(dev.stdout().contains(link))
    })
    .await;
    let another = text(&sandbox.tessera("console").await.stdout);
    for (link, status) in [
        (link, "200 OK"),
        (another.trim(), "200 OK"),
        (link, "410 Gone"),
    ] {
        let token = link
            .strip_prefix(&format!("{url}/console/link#token="))
            .unwrap();
        let (origin, body) = (
            format!("Origin: {url}"),
            json!({"token": token}).to_string(),
        );
        let response = curl(&[
            "--header",
            &origin,
            "--json",
            &body,
            &format!("{url}/v1/login/link"),
        ])
        .await;
        assert!(response.contains(status), "{response}");
        for right in [r#""platform_role":"platform-admin""#, r#""role":"owner""#] {
            assert_eq!(response.contains(right), status == "200 OK", "{response}");
        }
    }
    let owner = api(sandbox, "get_user user=demo@example.com").await;
    assert_eq!(owner["platform_role"], Value::Null);
}

async fn check_fleet(sandbox: &Sandbox) {
    for (operation, parts) in [
        (
            "list_presence tenant=demo",
            &["thermostat-12", "meter-06", "backend-2"][..],
        ),
        ("list_connect_attempts tenant=demo", &["door-01"]),
        (
            "list_retained_levels tenant=demo",
            &["sites", "devices", "firmware"],
        ),
        (
            "list_retained_levels tenant=demo topic_prefix=devices/meter-01/",
            &["state", "status"],
        ),
        (
            "get_receivers tenant=demo topic=devices/pump-01/telemetry",
            &["$share/backend/"],
        ),
        (
            "get_integration_status tenant=demo integration=telemetry-bridge",
            &["active", "last_delivered_at"],
        ),
        ("get_tenant_invoice tenant=demo month=current", &["EUR"]),
    ] {
        until_listed(sandbox, operation, parts).await;
    }
}

/// Waits until the response of an operation has all these parts.
async fn until_listed(sandbox: &Sandbox, operation: &str, parts: &[&str]) {
    let has_all = || async {
        let response = text(&sandbox.tessera(&format!("api {operation}")).await.stdout);
        parts.iter().all(|part| response.contains(part))
    };
    until(operation, has_all).await;
}

async fn api(sandbox: &Sandbox, operation: &str) -> Value {
    let done = sandbox.tessera(&format!("api {operation}")).await;
    assert!(done.status.success(), "{operation}: {}", text(&done.stderr));
    serde_json::from_slice(&done.stdout).unwrap_or_default()
}

/// The head and the body of a response.
async fn curl(arguments: &[&str]) -> String {
    let mut curl = Command::new("curl");
    curl.args(["--silent", "--include", "--noproxy", "*"])
        .args(arguments);
    text(&curl.output().await.unwrap().stdout)
}
