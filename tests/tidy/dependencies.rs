//! Which crate may use which (ARCHITECTURE.md, "Crates and dependencies").

use std::process::Command;

use cargo_metadata::{DependencyKind, Package};

use crate::repository::{assert_none, files, folder_of, packages, read};

/// The crates, without the prefix `tessera-`, from row 0 upward. A crate may use only lower rows, except in its tests.
const ROWS: [&[&str]; 11] = [
    &["tenancy", "ports", "outage", "no-schema", "console"],
    &["pem", "channel"],
    &[
        "api-types",
        "egress",
        "http-server",
        "login-methods",
        "mqtt",
        "shard",
    ],
    &[
        "session",
        "cluster",
        "limits",
        "store-base",
        "config",
        "domain",
    ],
    &[
        "events", "login", "settings", "dist", "inbox", "retain", "push", "store",
    ],
    &["frontend", "sdk", "test-postgres"],
    &["listeners", "test-support", "integrations"],
    &["http"],
    &["node", "sim", "api"],
    &["server", "loadtests", "example"],
    &["cli", "tidy"],
];

/// For the crates in each folder, the other folders whose crates they may use, also in tests. All crates may use
/// `libs`, and all tests may use `tests`.
const FOLDERS: [(&str, &[&str]); 12] = [
    ("libs", &[]),
    ("dataplane", &[]),
    ("controlplane", &[]),
    ("tenant-sdk/rust", &[]),
    ("integrations", &["tenant-sdk/rust"]),
    (
        "server",
        &[
            "controlplane/api",
            "controlplane/console",
            "dataplane/node",
            "integrations",
            "tenant-sdk/rust",
        ],
    ),
    (
        "tenant-sdk/cli",
        &[
            "controlplane/domain",
            "dataplane/node",
            "server",
            "tenant-sdk/rust",
        ],
    ),
    ("loadtests", &["dataplane", "tenant-sdk/rust"]),
    ("examples", &["tenant-sdk/rust"]),
    ("tests/postgres", &["controlplane/store"]),
    ("tests/support", &["dataplane"]),
    ("tests", &[]),
];

/// Third-party crates that shape the product, and the only crates that may use each of them.
const HOMES: [(&str, &[&str]); 14] = [
    ("openraft", &["shard"]),
    ("redb", &["shard"]),
    ("sqlx", &["store"]),
    ("tokio-postgres", &["integrations"]),
    ("rskafka", &["integrations"]),
    (
        "axum",
        &["api", "console", "http-server", "integrations", "node"],
    ),
    ("encoding_rs", &["tenancy"]),
    ("governor", &["limits"]),
    ("prometheus", &["api", "integrations", "node"]),
    (
        "tokio-rustls",
        &[
            "listeners",
            "cluster",
            "http-server",
            // It has a test server.
            "egress",
            "api",
            // It verifies the certificates of databases that sqlx refuses.
            "store",
            "sdk",
            "cli",
            // It measures brokers over TLS.
            "loadtests",
        ],
    ),
    ("tokio-tungstenite", &["listeners", "sdk"]),
    ("jsonwebtoken", &["login-methods"]),
    ("argon2", &["login-methods"]),
    ("clap", &["cli", "server", "loadtests", "sim"]),
];

#[test]
fn crates_depend_only_on_lower_rows() {
    let mut faults = Vec::new();
    for package in packages() {
        let row = row_of(&package.name);
        for used in dependencies(package).filter(|used| used.starts_with("tessera-")) {
            let (name, used_row) = (&package.name, row_of(used));
            if used_row >= row {
                faults.push(format!("{name} (row {row}) uses {used} (row {used_row})"));
            }
        }
    }
    assert_none(&faults);
}

/// In a build of the workspace another crate turns the feature on, so only `cargo test -p` would fail.
#[test]
fn a_crate_whose_tests_pause_the_time_asks_for_that_feature() {
    let mut faults = Vec::new();
    for package in packages()
        .iter()
        .filter(|package| package.name != "tessera-tidy")
    {
        let folder = format!("{}/", folder_of(package));
        let mut sources = files(".rs")
            .filter(|path| path.starts_with(&folder))
            .map(read);
        let pauses =
            sources.any(|text| text.contains("start_paused") || text.contains("time::pause"));
        let tokio = package
            .dependencies
            .iter()
            .filter(|used| used.name == "tokio");
        if pauses
            && !tokio
                .flat_map(|used| &used.features)
                .any(|name| name == "test-util")
        {
            faults.push(format!(
                "{folder}Cargo.toml needs the feature test-util of tokio"
            ));
        }
    }
    assert_none(&faults);
}

#[test]
fn the_planes_share_only_libs() {
    let mut faults = Vec::new();
    for package in packages() {
        let folder = folder_of(package);
        let (own, others) = FOLDERS
            .into_iter()
            .find(|(own, _)| is_within(&folder, own))
            .unwrap_or_else(|| panic!("{folder} is in no known folder"));
        let is_used = |other: &&Package| {
            let mut all = package.dependencies.iter();
            all.any(|used| used.name == other.name.as_str())
        };
        for used in packages().iter().filter(is_used).map(folder_of) {
            let mut allowed = others.iter().copied().chain([own, "libs", "tests"]);
            if !allowed.any(|parent| is_within(&used, parent)) {
                faults.push(format!("{folder} uses {used}"));
            }
        }
    }
    assert_none(&faults);
}

#[test]
fn third_party_crates_stay_in_their_homes() {
    let mut faults = Vec::new();
    for package in packages() {
        let name = short_name(&package.name);
        for (third_party, homes) in HOMES {
            if dependencies(package).any(|used| used == third_party) && !homes.contains(&name) {
                faults.push(format!("{name} uses {third_party}"));
            }
        }
    }
    assert_none(&faults);
}

#[test]
fn users_of_the_sdk_do_not_compile_utoipa() {
    let output = Command::new(env!("CARGO"))
        .args([
            "tree",
            "--locked",
            "--package=tessera-sdk",
            "--edges=no-dev",
            "--prefix=none",
        ])
        .output()
        .unwrap();
    let crates = String::from_utf8_lossy(&output.stdout);
    assert!(crates.contains("tessera-api-types"), "{output:?}");
    assert!(!crates.contains("utoipa"), "{crates}");
}

/// The names of a crate's dependencies, without those of its tests.
fn dependencies(package: &Package) -> impl Iterator<Item = &str> {
    let all = package.dependencies.iter();
    all.filter(|used| used.kind != DependencyKind::Development)
        .map(|used| used.name.as_str())
}

fn row_of(name: &str) -> usize {
    ROWS.iter()
        .position(|row| row.contains(&short_name(name)))
        .unwrap_or_else(|| panic!("{name} has no row"))
}

fn short_name(name: &str) -> &str {
    name.trim_start_matches("tessera-")
}

fn is_within(folder: &str, parent: &str) -> bool {
    std::path::Path::new(folder).starts_with(parent)
}
