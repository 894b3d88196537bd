//! Short-lived tokens and fleets: the commands of their pages, and a client of another project with a token.

use serde_json::Value;

use crate::clients::Login;
use crate::dev::{Sandbox, text};
use crate::pages::{between, follow_in};

/// `.ci/machines` runs all of this page, on a server.
const LOGINS: &str = include_str!("../../docs/logins.md");
const FLEETS: &str = include_str!("../../docs/fleets.md");

#[tokio::test]
async fn the_pages_work_and_a_token_logs_in_to_its_own_tenant_only() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let setup = format!(
        "```sh\nexport PATH=\"$PWD/target/release:$PATH\"\n\
         tessera tenant create acme --plan free\nurl=mqtt://127.0.0.1:{}\n```\n",
        sandbox.mqtt_port
    );
    let tokens = between(LOGINS, "## Tokens for browsers", "## Login webhooks");
    follow_in(&sandbox, &[&setup, tokens, FLEETS].concat()).await;

    // Both tenants get their issuers now, so each token is used right after a first call.
    let (of_acme, of_plant) = (
        token(&sandbox, "acme").await,
        token(&sandbox, "plant").await,
    );
    for (username, password, is_accepted) in [
        ("plant.app", &of_plant, true),
        ("acme.app", &of_acme, true),
        ("plant.app", &of_acme, false),
    ] {
        let login = Login {
            port: sandbox.mqtt_port,
            username: username.to_owned(),
            password: password.clone(),
        };
        assert_eq!(login.is_accepted().await, is_accepted, "{username}");
    }
    dev.stop().await;
}

async fn token(sandbox: &Sandbox, tenant: &str) -> String {
    let line = format!("api create_token tenant={tenant} username=app statements:=[]");
    let done = sandbox.tessera(&line).await;
    assert!(done.status.success(), "{}", text(&done.stderr));
    let made: Value = serde_json::from_slice(&done.stdout).unwrap();
    made["token"].as_str().unwrap().to_owned()
}
