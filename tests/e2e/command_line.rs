//! `tessera api`, the commands of customers, and the generated methods of the SDK, against one `tessera dev`.

use std::os::unix::fs::PermissionsExt as _;

use tessera_api_types::{ErrorCode, NewCredential, Secret, SignIn, TenantChange};
use tessera_sdk::rest::{Client, Wait};

use crate::dev::{Dev, Sandbox, text};
use crate::pages::follow_in;

const PAGE: &str = include_str!("../../docs/command-line.md");

#[tokio::test]
async fn a_customer_works_with_the_command_line_and_the_generated_methods() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    follow_in(&sandbox, PAGE).await;
    let url = dev.ready["api_url"].as_str().unwrap();
    generated_methods(&dev.rest()).await;
    generated_methods_of_a_user(&dev, url).await;
    refusals_and_short_tables(&sandbox).await;
    a_session_is_private_and_ends(&sandbox, &dev).await;
    dev.stop().await;
}

/// The page has created the tenant `shop` with the credential `007`.
async fn generated_methods(client: &Client) {
    let api = client.api();
    let mut new = NewCredential::new("a/..");
    new.everything = true;
    let create = || {
        api.create_credential("shop", &new)
            .idempotency_key("once")
            .wait(Wait::Applied)
    };
    assert_eq!(
        create().await.unwrap().secret,
        create().await.unwrap().secret
    );
    let dots = api.get_credential_by_query("shop", "a/..").await.unwrap();
    assert_eq!(dots.mqtt_username, "shop.a/..");
    let credentials = api.list_credentials("shop").page_limit(1).collect(9).await;
    assert_eq!(credentials.unwrap().len(), 2);

    let stale = api
        .patch_tenant("shop", &TenantChange::default())
        .if_match("\"r1\"");
    assert_eq!(
        stale.await.unwrap_err().code(),
        Some(ErrorCode::StaleRevision)
    );
    let csv = api
        .list_tenant_audit_log_csv("shop")
        .operation("put_policy");
    assert_eq!(csv.text().await.unwrap().lines().count(), 2);
}

async fn generated_methods_of_a_user(dev: &Dev, url: &str) {
    let [email, password] =
        ["email", "password"].map(|name| dev.ready["user"][name].as_str().unwrap());
    let anonymous = Client::builder(url).build().unwrap();
    let sign_in = anonymous
        .api()
        .sign_in(&SignIn::new(email, Secret::new(password.to_owned())));
    let (_, session) = sign_in.with_session().await.unwrap();
    let user = Client::builder(url).session(session).build().unwrap();
    assert_eq!(user.api().get_me().await.unwrap().user.email, email);
    user.api().sign_out().await.unwrap();
    assert_eq!(user.api().get_me().await.unwrap_err().status(), Some(401));
}

async fn refusals_and_short_tables(sandbox: &Sandbox) {
    for (line, code, printed) in [
        ("api", 0, "\n  create_tenant "),
        ("api --help", 0, "--if-match"),
        ("node --help", 0, "key of this server's certificate"),
        ("control --help", 0, "key of this server's certificate"),
        ("api create_tenant --help", 0, "labels.NAME=TEXT"),
        ("api healthz --api-key wrong", 0, "\"status\""),
        (
            "api list_credentials tenant=shop limit=1",
            0,
            "\"next_cursor\": \"",
        ),
        (
            "api get_tenant_usage tenant=shop -o csv",
            0,
            "\"messages_in\",",
        ),
        ("api get_tenant tenant=shop -o csv", 2, "has no CSV form"),
        ("api get_tenant tenant=..", 1, "is no valid name"),
        ("api create_tenant slug=shop", 1, "plan"),
        ("api whoami --api-key wrong", 3, "unauthenticated"),
        ("api get_tenant tenant=nobody", 4, "not_found"),
        (
            "api delete_tenant tenant=shop --if-match 1",
            5,
            "stale_revision",
        ),
        ("usage --tenant shop --from 3d --csv", 0, "\"messages_in\","),
        ("audit --tenant shop --csv", 0, "\"patch_tenant\""),
        ("invoice get", 2, "give --tenant or --organization"),
        ("invoice list", 0, "MONTH"),
        (
            "api-key list --organization bakers",
            0,
            "\n    scopes: tokens:write\n",
        ),
        (
            "member role ada@example.com viewer --organization bakers",
            5,
            "last_owner",
        ),
        ("api-key create shop", 2, "needs --role"),
        ("api-key create shop --role viewer", 0, "platform-viewer"),
        ("api-key create own --tenant shop", 0, "tenant shop"),
        ("token create shop phone", 2, "--allow"),
        ("completion zsh", 0, "list_tenants"),
    ] {
        let output = sandbox.tessera(line).await;
        let all = text(&output.stdout) + &text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{line}: {all}");
        assert!(all.contains(printed), "{line}: {all}");
    }
    for line in ["tenant create short", "quota set short connections=5"] {
        let table = text(&sandbox.tessera(line).await.stdout);
        assert_eq!(table.lines().count(), 2, "{table}");
        assert!(table.lines().all(|row| row.len() < 100), "{table}");
    }
}

async fn a_session_is_private_and_ends(sandbox: &Sandbox, dev: &Dev) {
    let [email, password] =
        ["email", "password"].map(|name| dev.ready["user"][name].as_str().unwrap());
    let [session, copy, secret] =
        ["session.json", "copy.json", "password"].map(|name| sandbox.path(name));
    std::fs::write(&secret, password).unwrap();
    let run = async |line: &str, file: &std::path::Path| {
        let output = sandbox
            .tessera(&format!("{line} --session-file {}", file.display()))
            .await;
        output.status.code().unwrap()
    };
    assert_eq!(
        run(
            &format!("sign-in {email} --password-file {}", secret.display()),
            &session
        )
        .await,
        0
    );
    assert_eq!(
        session.metadata().unwrap().permissions().mode() & 0o777,
        0o600
    );
    std::fs::copy(&session, &copy).unwrap();
    assert_eq!(run("api get_me", &copy).await, 0);
    assert_eq!(run("sign-out", &session).await, 0);
    assert!(!session.exists());
    assert_eq!(run("api get_me", &copy).await, 3);
}
