//! The tenants of one template share the keys of its token issuer, and still accept only their own tokens.

use std::time::UNIX_EPOCH;

use serde_json::{Value, json};
use tessera_login_methods::token::{TokenVerifier, shared_key_set};

use crate::clients::Login;
use crate::dev::{Sandbox, text};

#[tokio::test]
async fn a_token_of_one_tenant_is_refused_in_its_sibling() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let keys = shared_key_set("saas", &[7; 32]);
    let issuers =
        format!(r#"{{"login":{{"issuer":"saas","algorithms":["HS256"],"keys":{keys}}}}}"#);
    for line in [
        "create_organization slug=saas",
        &format!("put_template organization=saas template=standard token_issuers:={issuers}"),
        "create_tenant slug=first plan=free organization=saas template=standard wait=applied",
        "create_tenant slug=second plan=free organization=saas template=standard wait=applied",
    ] {
        let done = sandbox.tessera(&format!("api {line}")).await;
        assert!(done.status.success(), "{}", text(&done.stderr));
    }
    for (username, audience, is_accepted) in [
        ("first.app", json!("tessera:first"), true),
        ("second.app", json!("tessera:second"), true),
        ("second.app", json!("tessera:first"), false),
        ("second.app", json!("tessera:{tenant}"), false),
        ("second.app", Value::Null, false),
    ] {
        let login = Login {
            port: sandbox.mqtt_port,
            username: username.to_owned(),
            password: token(&keys, &audience),
        };
        assert_eq!(
            login.is_accepted().await,
            is_accepted,
            "{username} {audience}"
        );
    }
    warns_of_an_unlisted_claim(&sandbox, &keys).await;
    dev.stop().await;
}

async fn warns_of_an_unlisted_claim(sandbox: &Sandbox, keys: &str) {
    let statement =
        json!({"effect": "allow", "actions": ["publish"], "topics": ["{claim.site}/#"]});
    let issuer = json!({"issuer": "saas", "algorithms": ["HS256"], "policy_name": "site",
        "keys": serde_json::from_str::<Value>(keys).unwrap()});
    let body = json!({"policies": {"site": {"statements": [statement]}}, "token_issuers": {"login": issuer}});
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("template.json");
    std::fs::write(&file, body.to_string()).unwrap();
    for line in [&format!("put sites --file {}", file.display()), "get sites"] {
        let done = sandbox
            .tessera(&format!("template {line} --organization saas"))
            .await;
        let said = text(&done.stderr);
        assert!(
            said.contains("token issuer login: Its policy has"),
            "{said}"
        );
    }
}

/// As the organization's own login service would sign it.
fn token(keys: &str, audience: &Value) -> String {
    let issuer = json!({"name": "login", "issuer": "saas", "keys": {"inline": keys}, "algorithms": ["HS256"],
        "username_claim": "sub", "policy": "allow_all"});
    let signer = TokenVerifier::new(&serde_json::from_value(issuer).unwrap(), keys).unwrap();
    let expiry = UNIX_EPOCH.elapsed().unwrap().as_secs() + 3_600;
    let mut claims = json!({"iss": "saas", "sub": "app", "exp": expiry});
    if !audience.is_null() {
        claims["aud"] = audience.clone();
    }
    signer.sign(&claims).unwrap()
}
