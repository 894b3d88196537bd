//! The guide "One tenant for each customer" with its backend in Python, and what else `tessera template` does.

use std::fs;

use serde_json::{Value, json};
use tessera_test_postgres::{Server, ServerOptions, Tcp};

use crate::dev::{Sandbox, free_port, text};
use crate::integrations_page::web_service;
use crate::pages::follow_with_clients;
use crate::terminal::in_terminal;

/// Tests run in the folder of their crate.
const PAGE: &str = "../../docs/customers.md";

#[tokio::test]
async fn the_backend_of_the_guide_gets_the_messages_of_all_customers_into_one_table() {
    let port = free_port();
    let tcp = Tcp::Plain { port };
    let postgres = Server::start(ServerOptions { tcp, folder: None }).unwrap();
    postgres.sql("create role writer login").unwrap();
    postgres.sql("create database iot owner writer").unwrap();
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let api_url = dev.ready["api_url"].as_str().unwrap();
    follow_with_clients(&sandbox, &page_on_loopback(api_url, port)).await;

    a_token_opens_only_its_own_tenant(&sandbox).await;
    copies_are_marked(&sandbox).await;
    a_failed_tenant_is_named(&sandbox).await;
    secrets_are_shown_once(&sandbox).await;
    a_backlog_is_discarded_only_by_force(&sandbox).await;
    dev.stop().await;
}

/// The guide with the servers of this test, and with the Python SDK of this checkout.
fn page_on_loopback(api_url: &str, port: u16) -> String {
    let page = fs::read_to_string(PAGE)
        .unwrap()
        .replace("http://127.0.0.1:7880", api_url)
        .replace(
            r#""db.example.com""#,
            &format!(r#""127.0.0.1", "port": {port}, "tls": False"#),
        );
    assert!(!page.contains("example.com"), "the guide has a new host");
    let sdk = fs::canonicalize("../python/src").unwrap();
    format!(
        "```sh\nexport PGHOST=127.0.0.1 PGPORT={port} PGUSER=writer PGDATABASE=iot PGPASSWORD=a-phrase\n\
         export PYTHONPATH=\"{}:$CLIENTS/sdk-dependencies\" PYTHONDONTWRITEBYTECODE=1\n```\n{page}",
        sdk.display()
    )
}

async fn a_token_opens_only_its_own_tenant(sandbox: &Sandbox) {
    let logins = fs::read(sandbox.path("acme.json")).unwrap();
    let logins: Value = serde_json::from_slice(&logins).unwrap();
    let token = logins["token"].as_str().unwrap();
    let sibling = "tenant create globex-other --organization globex --template customer";
    run(sandbox, &format!("{sibling} --setting over_rate=wait"), 0).await;
    for (tenant, code) in [("globex-acme", 0), ("globex-other", 3)] {
        let line = format!("sub -u {tenant}.ada -P {token} --count 0 sensors/#");
        run(sandbox, &line, code).await;
    }
}

async fn copies_are_marked(sandbox: &Sandbox) {
    for line in [
        "policy list globex-acme",
        "integration list globex-acme",
        "integration get globex-acme history",
    ] {
        let screen = in_terminal(sandbox, line).await;
        assert!(screen.contains("template customer"), "{line}:\n{screen}");
    }
    let piped = run(sandbox, "policy list globex-acme", 0).await;
    assert!(!piped.contains("MANAGED BY"), "scripts count the columns");
    assert!(template(sandbox, "list", 0).await.contains("history"));
    let contents = template(sandbox, "get customer", 0).await;
    assert!(contents.contains("sensors/#, alarms/# to postgresql"));
}

async fn a_failed_tenant_is_named(sandbox: &Sandbox) {
    let wrong = json!({"policies": {"taken": {"statements": [{"effect": "maybe"}]}}});
    let refusal = put(sandbox, "small", &wrong, 1).await;
    let entry = "policies.taken.statements.0.effect";
    assert!(refusal.contains(entry), "{refusal}");
    put(sandbox, "small", &json!({}), 0).await;
    run(sandbox, "tenant template globex-other small", 5).await;
    run(sandbox, "tenant template globex-other small --force", 0).await;
    run(sandbox, "policy set globex-other taken --deny connect", 0).await;
    let mut body = json!({"policies": {"taken": {"statements": []}}});
    put(sandbox, "small", &body, 0).await;
    let status = template(sandbox, "status small --wait", 1).await;
    assert!(status.contains("globex-other: "), "{status}");
    body["adopt"] = json!(true);
    put(sandbox, "small", &body, 0).await;
    template(sandbox, "status small --wait", 0).await;
}

async fn secrets_are_shown_once(sandbox: &Sandbox) {
    let (url, _requests) = web_service().await;
    let body = json!({
        "event_webhooks": {"events": {"url": url}},
        "integrations": {"backend": {"filters": ["#"], "target": {"http": {"url": url}}}},
    });
    let secrets = |printed: String| printed.matches("whsec_").count();
    assert_eq!(secrets(put(sandbox, "signed", &body, 0).await), 2);
    assert_eq!(secrets(put(sandbox, "signed", &body, 0).await), 0);
    for entry in ["--integration backend", "--event-webhook events"] {
        let line = format!("rotate signed {entry}");
        assert_eq!(secrets(template(sandbox, &line, 0).await), 1);
    }
    let test = template(sandbox, "test signed", 0).await;
    assert!(test.contains("passed"), "{test}");
}

async fn a_backlog_is_discarded_only_by_force(sandbox: &Sandbox) {
    put(sandbox, "customer", &json!({}), 5).await;
    put(sandbox, "customer --force", &json!({}), 0).await;
    template(sandbox, "delete small --yes", 5).await;
    run(sandbox, "tenant template globex-other --detach", 0).await;
    template(sandbox, "delete small --yes", 0).await;
    template(sandbox, "get small", 4).await;
}

async fn put(sandbox: &Sandbox, arguments: &str, body: &Value, code: i32) -> String {
    let file = sandbox.path("template.json");
    fs::write(&file, body.to_string()).unwrap();
    let line = format!("put {arguments} --file {}", file.display());
    template(sandbox, &line, code).await
}

async fn template(sandbox: &Sandbox, line: &str, code: i32) -> String {
    let line = format!("template --organization globex {line}");
    run(sandbox, &line, code).await
}

/// Returns all that the command has printed.
async fn run(sandbox: &Sandbox, line: &str, code: i32) -> String {
    let output = sandbox.tessera(line).await;
    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{line}: {printed}");
    printed
}
