//! Imports: devices of another MQTT server log in with the passwords that they have.

use std::fs;

use serde_json::Value;

use crate::clients::Login;
use crate::dev::{Sandbox, text};

/// `mosquitto_passwd` made these hashes.
const PASSWORDS: &str = "\
alice:$7$101$o47h7qJIoNeFhYo7$qzkbnPJXssQliytIop7MWSjeqr3fJcZ7E2uIuZuz2NfAMBYpjbMFRs36D42HhjDB8RI+6rKAJ+yrSQ7orV1dxA==
bob:$6$l5EBJDkY/NR0Zjdu$+jLDLVk8Tu/GzKW0v92C9DwFPq31gEuffDoKJxlPoxdCxCEhe+OoPUcf5k0XRnE7Gmptm1h1BE8/bZdBj1ntjw==
Küche/7:$6$l5EBJDkY/NR0Zjdu$+jLDLVk8Tu/GzKW0v92C9DwFPq31gEuffDoKJxlPoxdCxCEhe+OoPUcf5k0XRnE7Gmptm1h1BE8/bZdBj1ntjw==
carol:$6$l5EBJDkY/NR0Zjdu$+jLDLVk8Tu/GzKW0v92C9DwFPq31gEuffDoKJxlPoxdCxCEhe+OoPUcf5k0XRnE7Gmptm1h1BE8/bZdBj1ntjw==
plain:secret
";
const RULES: &str = "user alice\ntopic write up/alice\npattern read down/%u\n";
/// SHA-256 of the salt and `secret`, which is EMQX's default.
const EMQX_USERS: &str = "user_id,password_hash,salt
Pump 4,ef0a1e6d93ba7bdbc7c749a6062377c4d8c7a928fe458a3395a667ecf8f9afcc,de1024f462fb83910fd13151bd4bd235
";

#[tokio::test]
async fn a_dry_run_of_a_sheet_tells_what_its_import_then_does() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let file = sandbox.path("devices.csv");
    let sheet = "\u{feff}Username;Password;Policy;Labels\r\nKüche;pass,word 1;;site=north\r\nb;password 2;missing\r\nc;\r\n";
    fs::write(&file, sheet).unwrap();
    let line = format!(
        "credential import demo {} --everything -o json",
        file.display()
    );
    for (outcome, lines) in [
        ("created: 1, refused: 2", 3..=4),
        ("created: 0, refused: 3", 2..=4),
    ] {
        for option in ["--dry-run", ""] {
            let done = sandbox.tessera(&format!("{line} {option}")).await;
            let said = text(&done.stderr);
            assert!(
                done.status.code() == Some(1) && said.contains(outcome),
                "{said}"
            );
            let refused: Vec<(String, String)> = serde_json::from_slice(&done.stdout).unwrap();
            let places = refused
                .iter()
                .map(|(_, why)| why.split(':').next().unwrap());
            assert!(
                places.eq(lines.clone().map(|line| format!("line {line}"))),
                "{refused:?}"
            );
        }
    }
    let login = Login {
        port: sandbox.mqtt_port,
        username: "demo.Küche".to_owned(),
        password: "pass,word 1".to_owned(),
    };
    assert!(login.is_accepted().await);
    assert_eq!(
        json(&sandbox, "credential get demo Küche").await["labels"]["site"],
        "north"
    );

    fs::write(
        &file,
        r#"{"credentials": [{"username": "x", "password_hash": "no hash"}]}"#,
    )
    .unwrap();
    assert_eq!(sandbox.tessera(&line).await.status.code(), Some(1));

    let id = json(&sandbox, "tenant get demo").await["id"].clone();
    let sheet = "user_id,password\ndemo.meter-1,password 1\ndemos.x,password 2\n";
    for (command, header) in [
        (
            format!("credential import {}", id.as_str().unwrap()),
            "username",
        ),
        ("import emqx demo".to_owned(), "user_id"),
    ] {
        fs::write(&file, sheet.replace("user_id", header)).unwrap();
        let line = format!("{command} {} --everything --dry-run", file.display());
        let said = text(&sandbox.tessera(&line).await.stderr);
        let expected = "`demo.`: 1. The tenant is added to each name, so a device must connect as demo.demo.meter-1.";
        assert!(said.contains(expected), "{said}");
    }
    dev.stop().await;
}

#[tokio::test]
async fn users_of_mosquitto_and_emqx_log_in_with_their_passwords() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let (passwords, rules) = (sandbox.path("passwd"), sandbox.path("acl"));
    fs::write(&passwords, PASSWORDS).unwrap();
    fs::write(&rules, RULES).unwrap();
    let line = format!(
        "import mosquitto demo --passwords {} --acl {} --mosquitto-version 2.0",
        passwords.display(),
        rules.display()
    );
    let done = sandbox.tessera(&line).await;
    let said = text(&done.stderr);
    assert_eq!(done.status.code(), Some(1), "{said}");
    assert!(
        said.contains("line 5: the password of \"plain\" is not hashed"),
        "{said}"
    );
    assert!(said.contains("4 credentials imported"), "{said}");
    let users = sandbox.path("users.csv");
    fs::write(&users, EMQX_USERS).unwrap();
    let done = sandbox
        .tessera(&format!(
            "import emqx demo {} --everything",
            users.display()
        ))
        .await;
    assert!(done.status.success(), "{}", text(&done.stderr));

    for (username, password, is_right) in [
        ("demo.alice", "secret one", true),
        ("demo.bob", "secret two", true),
        ("demo.Küche/7", "secret two", true),
        ("demo.Pump 4", "secret", true),
        ("demo.alice", "secret two", false),
    ] {
        let login = Login {
            port: sandbox.mqtt_port,
            username: username.to_owned(),
            password: password.to_owned(),
        };
        assert_eq!(login.is_accepted().await, is_right, "{username}");
    }
    let shown = sandbox.tessera("credential get demo alice").await;
    let shown = text(&shown.stdout);
    assert!(
        shown.contains("publish=up/alice") && shown.contains("subscribe=down/{username}"),
        "{shown}"
    );
    let tenant = json(&sandbox, "tenant get demo").await;
    assert_eq!(tenant["settings"]["wide_subscriptions"], "filter");

    // A further import uses the shared policy again, unless somebody has changed it.
    let shared = json(&sandbox, "credential get demo bob").await["policy_name"].clone();
    let change = format!(
        "policy set demo {} --allow subscribe=#",
        shared.as_str().unwrap()
    );
    for expected in [&shared, &Value::Null] {
        for name in ["bob", "carol"] {
            sandbox
                .tessera(&format!("credential delete demo {name}"))
                .await;
        }
        sandbox.tessera(&line).await;
        let carol = json(&sandbox, "credential get demo carol").await;
        assert_eq!(&carol["policy_name"], expected);
        assert_eq!(
            carol["policy"]["statements"][0]["topics"][0],
            "down/{username}"
        );
        assert!(sandbox.tessera(&change).await.status.success());
    }
    dev.stop().await;
}

#[tokio::test]
async fn clients_of_mosquittos_dynamic_security_log_in_and_have_the_rights_of_their_groups() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let file = sandbox.path("dynamic-security.json");
    let made = include_str!(
        "../../tenant-sdk/cli/src/import/mosquitto/dynamic_security/made-by-2.0.11.json"
    );
    fs::write(&file, made).unwrap();
    let line = format!(
        "import mosquitto demo --dynamic-security {} --mosquitto-version 2.0",
        file.display()
    );
    let done = sandbox.tessera(&line).await;
    let said = text(&done.stderr);
    assert_eq!(done.status.code(), Some(1), "{said}");
    for expected in [
        "7 credentials imported",
        "anonymousGroup",
        "without a password: 1",
    ] {
        assert!(said.contains(expected), "{said}");
    }
    for (name, is_imported) in [("s1", true), ("dashboard", true), ("retired", false)] {
        let login = Login {
            port: sandbox.mqtt_port,
            username: format!("demo.{name}"),
            password: format!("secret {name}"),
        };
        assert_eq!(login.is_accepted().await, is_imported, "{name}");
    }
    let shared = json(&sandbox, "credential get demo s2").await["policy_name"].clone();
    let line = format!("policy get demo {}", shared.as_str().unwrap());
    let policy = json(&sandbox, &line).await;
    assert_eq!(policy["statements"][2]["topics"][0], "up/admin/#");
    dev.stop().await;
}

#[tokio::test]
async fn a_fleet_with_only_certificates_gets_credentials_and_a_policy_for_its_authority() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let rules = sandbox.path("acl");
    fs::write(&rules, RULES).unwrap();
    let line = format!("import mosquitto demo --acl {} -o json", rules.display());
    let done = sandbox.tessera(&line).await;
    let said = text(&done.stderr);
    assert!(done.status.success(), "{said}");
    let report: Value = serde_json::from_slice(&done.stdout).unwrap();
    let name = report["authority_policy"].as_str().unwrap();
    assert!(
        said.contains(&format!("certificate-authority set --policy {name}")),
        "{said}"
    );
    let policy = json(&sandbox, &format!("policy get demo {name}")).await;
    assert_eq!(policy["statements"][0]["topics"][0], "down/{username}");
    let alice = json(&sandbox, "credential get demo alice").await;
    assert_eq!(alice["policy"]["statements"][0]["topics"][0], "up/alice");
    for password in ["", "secret one"] {
        let login = Login {
            port: sandbox.mqtt_port,
            username: "demo.alice".to_owned(),
            password: password.to_owned(),
        };
        assert!(!login.is_accepted().await);
    }
    dev.stop().await;
}

#[tokio::test]
async fn an_import_that_stops_names_the_cause_and_what_it_has_found() {
    let sandbox = Sandbox::new();
    let file = sandbox.path("users");
    let table = "username,password,is_superuser\na,one,f\nb,two,maybe\n";
    let export = r#"{"acl_mnesia": [{}], "auth_mnesia": [{"login": "a", "password": "e5e9fa1ba31ecd1ae84f75caaa474f3a663f05f4"}]}"#;
    for (content, command, cause, remark) in [
        (
            PASSWORDS,
            "mosquitto demo --passwords",
            "--acl, --policy or --everything",
            "line 5",
        ),
        (table, "emqx demo", "--policy or --everything", "line 3"),
        (
            table,
            "emqx demo --everything --test-user b --test-password two",
            "not among the users",
            "true or false",
        ),
        (
            export,
            "emqx demo --everything",
            "would allow what the rules",
            "acl_mnesia",
        ),
    ] {
        fs::write(&file, content).unwrap();
        let done = sandbox
            .tessera(&format!("import {command} {}", file.display()))
            .await;
        let said = text(&done.stderr);
        assert_eq!(done.status.code(), Some(1), "{said}");
        assert!(said.contains(cause) && said.contains(remark), "{said}");
    }
}

async fn json(sandbox: &Sandbox, line: &str) -> Value {
    serde_json::from_slice(&sandbox.tessera(&format!("{line} -o json")).await.stdout).unwrap()
}
