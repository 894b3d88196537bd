//! A new installation restores the backups of a release, and has the names that programs of that release read.

use std::fs;

use serde_json::Value;

use super::customers::assert_spread_tenant_has;
use super::devices::{Server, assert_all_resume};
use super::integrations::assert_restored_integration_goes_on;
use super::templates::assert_restored_tenants_are_whole;
use super::{FIFTH, FOURTH, Release, SECOND, THIRD};
use crate::dev::{Dev, Sandbox, text};

async fn run(sandbox: &Sandbox, line: &str) -> String {
    let output = sandbox.tessera(line).await;
    assert!(output.status.success(), "{line}: {}", text(&output.stderr));
    text(&output.stdout)
}

/// The secrets in a backup are hashed with the key of its installation.
fn add_released_server_key(release: Release, sandbox: &Sandbox) {
    let file = sandbox.data().join("keys/server.key");
    let own = fs::read_to_string(&file).unwrap();
    let secrets = release.json("secrets.json");
    let released = secrets["keys"]["server"].as_str().unwrap();
    fs::write(file, format!("{}\n{released}", own.trim())).unwrap();
}

#[tokio::test]
async fn backups_of_the_second_release_are_restored_and_its_names_are_kept() {
    let sandbox = Sandbox::new();
    let backups = [("fleet", "fleet"), ("hooks", "hooks")];
    restore_and_check(SECOND, &sandbox, &backups)
        .await
        .stop()
        .await;
}

/// The backup `all` has form 2, in which small tenants share a pack.
#[tokio::test]
async fn backups_of_the_third_release_are_restored_and_its_names_are_kept() {
    let sandbox = Sandbox::new();
    let backups = [("fleet", "all"), ("hooks", "hooks"), ("spread", "all")];
    let mut dev = restore_and_check(THIRD, &sandbox, &backups).await;
    assert_spread_tenant_has(THIRD, &["before the backup"], &[sandbox.mqtt_port]).await;
    dev.stop().await;
}

#[tokio::test]
async fn backups_of_the_fourth_release_are_restored_and_its_names_are_kept() {
    let sandbox = Sandbox::new();
    restore_with_works(FOURTH, &sandbox, &[]).await.stop().await;
}

/// The backup `all` has a will, caps, and the copies of a template.
#[tokio::test]
async fn backups_of_the_fifth_release_are_restored_and_its_names_are_kept() {
    let sandbox = Sandbox::new();
    let first = [("north", "all"), ("south", "all")];
    let mut dev = restore_with_works(FIFTH, &sandbox, &first).await;
    assert_restored_tenants_are_whole(&dev.rest(), sandbox.mqtt_port).await;
    dev.stop().await;
}

/// Restores `first`, and then what every release from the fourth on has. The backup `works` is encrypted, and has integrations.
async fn restore_with_works(release: Release, sandbox: &Sandbox, first: &[(&str, &str)]) -> Dev {
    let common = [("fleet", "all"), ("hooks", "hooks"), ("spread", "all")];
    let dev = restore_and_check(release, sandbox, &[first, &common].concat()).await;
    assert_spread_tenant_has(release, &["before the backup"], &[sandbox.mqtt_port]).await;

    let (identity, secrets) = (sandbox.path("backup.key"), release.json("secrets.json"));
    fs::write(&identity, secrets["identity"].as_str().unwrap()).unwrap();
    let backup = sandbox.path("released/backups/works");
    let (backup, identity) = (backup.display(), identity.display());
    let restore = format!("restore tenant works --from {backup} --identity {identity} --yes");
    run(sandbox, &restore).await;
    assert_restored_integration_goes_on(release, dev.rest()).await;
    dev
}

/// `backups` has each tenant with the folder from which it is restored.
async fn restore_and_check(release: Release, sandbox: &Sandbox, backups: &[(&str, &str)]) -> Dev {
    sandbox.start().await.stop().await;
    add_released_server_key(release, sandbox);
    let dev = sandbox.start().await;
    for member in release.json("names.json")["ready file"].as_array().unwrap() {
        assert!(
            dev.ready.get(member.as_str().unwrap()).is_some(),
            "{member}"
        );
    }

    release.unpack("backups.tar.gz", &sandbox.path("released"));
    // Plans are not part of a tenant's backup.
    run(sandbox, "plan set custom --like free").await;
    run(sandbox, "plan set metered --like enterprise").await;
    for (tenant, folder) in backups {
        let backup = sandbox.path("released/backups").join(folder);
        run(
            sandbox,
            &format!("restore tenant {tenant} --from {} --yes", backup.display()),
        )
        .await;
    }
    let port = |name: &str| u16::try_from(dev.ready[name].as_u64().unwrap()).unwrap();
    let server = Server {
        mqtt_port: port("mqtt_port"),
        mqtts_port: port("mqtts_port"),
        authority: fs::read_to_string(dev.ready["ca_file"].as_str().unwrap()).unwrap(),
    };
    assert_all_resume(release, &[server]).await;
    for (kind, member, expected) in [
        (
            "event-webhook",
            "url",
            &["https://events.invalid/all", "https://events.invalid/named"][..],
        ),
        ("login-webhook", "url", &["https://logins.invalid"]),
        (
            "token-issuer",
            "keys_url",
            &[
                "https://with-audience.invalid/keys",
                "https://without-audience.invalid/keys",
            ],
        ),
    ] {
        let listed = run(sandbox, &format!("{kind} list hooks -o json")).await;
        let listed: Vec<Value> = serde_json::from_str(&listed).unwrap();
        let found: Vec<&str> = listed
            .iter()
            .map(|object| object[member].as_str().unwrap())
            .collect();
        assert_eq!(found, expected);
    }

    release.assert_metrics("platform metrics", &run(sandbox, "platform metrics").await);
    release.assert_metrics("tenant metrics", &run(sandbox, "tenant metrics demo").await);
    dev
}
