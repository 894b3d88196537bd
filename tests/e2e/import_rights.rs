//! Generated ACL and dynamic-security files are given to a real mosquitto and imported into Tessera, and the same devices
//! try everything at both. Tessera never allows more, and allows the same if the import ends with 0.
//!
//! `TESSERA_MOSQUITTO_PREFIX` names another installation of mosquitto, and `TESSERA_IMPORT_FILES` a number of files.

mod files;
mod mosquitto;
mod probe;

use std::fs;

use futures_util::{StreamExt as _, stream};
use serde_json::Value;
use tessera_api_types::{CredentialImport, ImportedCredential, Secret};
use tessera_sdk::rest::Wait;

use crate::dev::{Dev, Sandbox, text};
use files::{Case, HASH, PUBLISHER, STRANGER};
use mosquitto::Mosquitto;
use probe::Broker;

const FILES: usize = 40;
/// An import waits for the node, and a device for each answer.
const FILES_AT_ONCE: usize = 8;

/// What has become of one file.
struct Outcome {
    is_exact: bool,
    has_lost: bool,
    has_received: bool,
}

#[tokio::test]
async fn an_acl_file_gives_the_rights_that_mosquitto_gives_or_fewer_and_an_error() {
    compare(files::acl).await;
}

#[tokio::test]
async fn dynamic_security_gives_the_rights_that_mosquitto_gives_or_fewer_and_an_error() {
    compare(files::dynamic_security).await;
}

#[expect(
    clippy::print_stdout,
    reason = "the shares show how much the test says"
)]
async fn compare(generate: fn(u64) -> Case) {
    let sandbox = Sandbox::new();
    let mut dev = sandbox.start().await;
    let mosquitto = Mosquitto::find().await;
    let count = std::env::var_os("TESSERA_IMPORT_FILES");
    let count = count.map_or(FILES, |text| text.to_str().unwrap().parse().unwrap());
    let outcomes = stream::iter(0..count as u64)
        .map(|seed| compare_file(&sandbox, &dev, &mosquitto, seed, generate(seed)));
    let outcomes: Vec<Outcome> = outcomes.buffer_unordered(FILES_AT_ONCE).collect().await;
    let share = |holds: fn(&&Outcome) -> bool| outcomes.iter().filter(holds).count();
    let exact = share(|one| one.is_exact);
    let receiving = share(|one| one.is_exact && one.has_received);
    let narrowed = share(|one| one.has_lost);
    let shares = format!(
        "of {count} files, {exact} are exact, {receiving} of these deliver, and {narrowed} lose rights"
    );
    println!("{shares}");
    assert!(receiving >= count / 4 && narrowed >= count / 10, "{shares}");
    dev.stop().await;
}

async fn compare_file(
    sandbox: &Sandbox,
    dev: &Dev,
    mosquitto: &Mosquitto,
    seed: u64,
    case: Case,
) -> Outcome {
    let tenant = format!("seed-{seed}");
    let (is_exact, users, said) = import(sandbox, dev, &tenant, &case, mosquitto).await;
    let running = mosquitto.start(&sandbox.path(&tenant), &case).await;
    let before = Broker::new(running.port, "");
    let after = Broker::new(sandbox.mqtt_port, &format!("{tenant}."));
    let (before, after) = tokio::join!(before.rights(&users, &case), after.rights(&users, &case));
    let (more, fewer) = (after.gained_over(&before), after.lost_from(&before));
    let context = format!("seed {seed}\n{}\n{said}", case.imported[0].1);
    assert!(more.is_empty(), "Tessera allows more: {more:?}\n{context}");
    assert!(
        fewer.is_empty() || !is_exact,
        "Tessera allows less, and the import ended with 0: {fewer:?}\n{context}"
    );
    Outcome {
        is_exact,
        has_lost: !fewer.is_empty(),
        has_received: after.has_received(),
    }
}

/// Whether the import has ended with 0, the users to try, and what it has printed.
async fn import(
    sandbox: &Sandbox,
    dev: &Dev,
    tenant: &str,
    case: &Case,
    mosquitto: &Mosquitto,
) -> (bool, Vec<&'static str>, String) {
    let create = format!("tenant create {tenant} --plan enterprise --no-wait");
    let created = sandbox.tessera(&create).await;
    assert!(created.status.success(), "{}", text(&created.stderr));
    let version = mosquitto.version;
    let mut line = vec![format!(
        "import mosquitto {tenant} -o json --mosquitto-version {version}"
    )];
    for (option, content) in &case.imported {
        let path = sandbox.path(&format!("{tenant}.{option}"));
        fs::write(&path, content).unwrap();
        line.push(format!("--{option} {}", path.display()));
    }
    let done = sandbox.tessera(&line.join(" ")).await;
    let said = text(&done.stdout) + &text(&done.stderr);
    assert!(matches!(done.status.code(), Some(0 | 1)), "{said}");
    let report: Value = serde_json::from_slice(&done.stdout).unwrap_or_else(|_| panic!("{said}"));

    let hash = HASH
        .replace("$7$101", "$pbkdf2-sha512$i=101,l=64")
        .replace("==", "");
    let credential = |name| ImportedCredential::new(name, Secret::new(hash.clone()));
    let (mut users, mut credentials) = (files::USERS.to_vec(), vec![credential(PUBLISHER)]);
    credentials[0].everything = true;
    // It stands for a name that only a certificate authority admits.
    if let Some(policy) = report["authority_policy"].as_str() {
        users.push(STRANGER);
        credentials.push_mut(credential(STRANGER)).policy_name = Some(policy.to_owned());
    }
    let (rest, import) = (dev.rest(), CredentialImport { credentials });
    let call = rest.api().import_credentials(tenant, &import);
    call.wait(Wait::Applied).await.unwrap();
    (done.status.success(), users, said)
}
