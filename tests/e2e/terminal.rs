//! What a person sees of the command line in a terminal of 80 columns.

use std::process::Stdio;

use serde_json::Value;
use tokio::process::Command;

use crate::dev::{Sandbox, text};

#[tokio::test]
async fn a_person_works_in_a_terminal_of_80_columns() {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    for (line, expected) in [
        ("--help", "Troubleshooting:"),
        ("policy test --help", "Examples:"),
        ("api --help", "Examples:"),
        ("api", "create_tenant"),
        ("tenant list", "tiny"),
        ("credential create demo sensor-7", "tsd_"),
        ("credential list demo", "Not shown: "),
        ("limits set demo retained_bytes=100MiB", "100 MiB"),
        ("quota get demo", "100 MiB"),
        ("plan list", "MiB"),
        ("platform nodes", "NODE"),
        ("audit", "create_credential"),
        ("usage --tenant demo", "UTC"),
        ("explain demo --client-id nobody --topic a", "What to do"),
        ("tenant create other --plan nonsense", "plan"),
    ] {
        let screen = in_terminal(&sandbox, line).await;
        assert!(
            screen.contains(expected) && !screen.contains("(request "),
            "{line}:\n{screen}"
        );
        assert!(
            screen.lines().all(|row| row.chars().count() <= 80),
            "{line}:\n{screen}"
        );
    }
    let piped = text(&sandbox.tessera("quota get demo").await.stdout);
    assert!(
        piped.contains(" 104857600 ") && piped.contains("PLAN'S LIMIT"),
        "{piped}"
    );
    as_a_customer_with_one_tenant(&sandbox, dev.ready["api_url"].as_str().unwrap()).await;
    dev.stop().await;
}

async fn as_a_customer_with_one_tenant(sandbox: &Sandbox, url: &str) {
    assert_eq!(
        sandbox.tessera("credential list").await.status.code(),
        Some(2),
        "the platform has two"
    );
    let json = |bytes: &[u8]| serde_json::from_slice::<Value>(bytes).unwrap();
    let key = json(
        &sandbox
            .tessera("api-key create own --tenant demo -o json")
            .await
            .stdout,
    );
    let access = format!(
        "--api-key {} --api-url {}/console/tenants/demo?tab=1",
        key["secret"].as_str().unwrap(),
        url.trim_start_matches("http://")
    );
    let run = async |line: &str| sandbox.tessera(&format!("{line} {access}")).await;
    assert_eq!(
        text(&run("console").await.stdout),
        format!("{url}/console/\n")
    );
    assert_eq!(
        run("credential create demo").await.status.code(),
        Some(2),
        "the username is missing"
    );

    let older = json(&run("credential create pump -o json").await.stdout);
    let newer = json(&run("credential rotate pump -o json").await.stdout);
    let key_id = older["secrets"][0]["key_id"].as_str().unwrap();
    assert!(
        run(&format!("credential revoke pump {key_id}"))
            .await
            .status
            .success()
    );
    for (created, code) in [(&older, 3), (&newer, 0)] {
        let line = format!(
            "pub -u demo.pump -P {} a b",
            created["secret"].as_str().unwrap()
        );
        assert_eq!(sandbox.tessera(&line).await.status.code(), Some(code));
    }
}

/// `script` of util-linux gives the command a pseudo-terminal.
pub(crate) async fn in_terminal(sandbox: &Sandbox, line: &str) -> String {
    let command = format!("stty cols 80 rows 24; \"$PROGRAM\" {line}");
    let output = Command::new("script")
        .args(["--quiet", "--command", &command, "/dev/null"])
        .envs([
            ("PROGRAM", env!("CARGO_BIN_EXE_tessera")),
            ("SHELL", "/bin/sh"),
            ("NO_COLOR", "1"),
        ])
        .env("TESSERA_CONTEXT", sandbox.data().join("dev.json"))
        .stdin(Stdio::null())
        .output()
        .await;
    text(&output.unwrap().stdout)
}
