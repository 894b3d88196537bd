//! The house rules that a compiler does not hold: dependencies between crates, sizes, homes of outside
//! crates, numbered migrations, a page that names every crate.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    reason = "a test that fails says where"
)]

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use cargo_metadata::{Metadata, MetadataCommand};

mod circles;

/// Longest source file. One that must be longer stands in [`LONG_FILES`] with its reason.
const FILE_LINES_MAX: usize = 800;

/// Files over [`FILE_LINES_MAX`], each with a reason.
const LONG_FILES: [(&str, &str); 0] = [];

/// The row of each crate: it may use only rows below its own (ARCHITECTURE.md, "Crates and dependencies").
const ROWS: [(&str, u8); 29] = [
    ("tessera-tenancy", 0),
    ("tessera-egress", 1),
    ("tessera-pem", 0),
    ("tessera-login-methods", 1),
    ("tessera-mqtt", 1),
    ("tessera-shard", 1),
    ("tessera-session", 2),
    ("tessera-cluster", 2),
    ("tessera-limits", 2),
    ("tessera-store-base", 2),
    ("tessera-config", 2),
    ("tessera-domain", 2),
    ("tessera-api-types", 2),
    ("tessera-events", 3),
    ("tessera-login", 3),
    ("tessera-settings", 3),
    ("tessera-dist", 3),
    ("tessera-inbox", 3),
    ("tessera-retain", 3),
    ("tessera-push", 3),
    ("tessera-store", 3),
    ("tessera-frontend", 4),
    ("tessera-sdk", 4),
    ("tessera-listeners", 5),
    ("tessera-node", 6),
    ("tessera-sim", 6),
    ("tessera-api", 6),
    ("tessera-cli", 7),
    ("tessera-loadtests", 7),
];

/// Crates of the data plane, and those of the control plane that it must never see.
const CONTROL_PLANE: [&str; 5] = [
    "tessera-domain",
    "tessera-api-types",
    "tessera-store",
    "tessera-push",
    "tessera-api",
];

/// The only homes of outside crates that shape the product.
const HOMES: [(&str, &[&str]); 11] = [
    ("openraft", &["tessera-shard"]),
    ("redb", &["tessera-shard"]),
    ("sqlx", &["tessera-store"]),
    ("axum", &["tessera-api", "tessera-node"]),
    ("governor", &["tessera-limits"]),
    ("prometheus", &["tessera-api", "tessera-node"]),
    (
        "tokio-rustls",
        &[
            "tessera-listeners",
            "tessera-cluster",
            // It has a test server.
            "tessera-egress",
            "tessera-api",
            "tessera-sdk",
            "tessera-cli",
            // It measures brokers over TLS.
            "tessera-loadtests",
        ],
    ),
    ("tokio-tungstenite", &["tessera-listeners", "tessera-sdk"]),
    ("jsonwebtoken", &["tessera-login-methods"]),
    ("argon2", &["tessera-login-methods"]),
    ("clap", &["tessera-cli", "tessera-loadtests", "tessera-sim"]),
];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../..")
        .canonicalize()
        .unwrap()
}

fn metadata() -> Metadata {
    MetadataCommand::new()
        .manifest_path(root().join("Cargo.toml"))
        .no_deps()
        .exec()
        .unwrap()
}

/// Dependencies of each crate of the workspace, those of tests left out.
fn dependencies() -> Vec<(String, Vec<String>)> {
    metadata()
        .packages
        .iter()
        .map(|package| {
            let dependencies = package
                .dependencies
                .iter()
                .filter(|dependency| dependency.kind != cargo_metadata::DependencyKind::Development)
                .map(|dependency| dependency.name.clone())
                .collect();
            (package.name.to_string(), dependencies)
        })
        .collect()
}

fn files_below(folder: &Path, ending: &str, found: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        if name.starts_with('.') || name == "target" {
            continue;
        }
        if path.is_dir() {
            files_below(&path, ending, found);
        } else if name.ends_with(ending) {
            found.push(path);
        }
    }
}

fn sources() -> Vec<PathBuf> {
    let mut found = Vec::new();
    files_below(&root(), ".rs", &mut found);
    found
}

fn relative(path: &Path) -> String {
    path.strip_prefix(root())
        .unwrap()
        .to_string_lossy()
        .into_owned()
}

#[test]
fn crates_depend_only_on_lower_rows() {
    let rows: BTreeMap<&str, u8> = ROWS.into_iter().collect();
    for (name, dependencies) in dependencies() {
        let row = rows
            .get(name.as_str())
            .unwrap_or_else(|| panic!("{name} has no row"));
        for dependency in dependencies.iter().filter(|d| d.starts_with("tessera-")) {
            let below = rows[dependency.as_str()];
            assert!(
                below < *row,
                "{name} (row {row}) uses {dependency} (row {below})"
            );
        }
    }
}

#[test]
fn the_data_plane_does_not_know_the_control_plane() {
    for package in &metadata().packages {
        if !package.manifest_path.as_str().contains("/dataplane/") {
            continue;
        }
        for dependency in &package.dependencies {
            let known = CONTROL_PLANE.contains(&dependency.name.as_str());
            assert!(!known, "{} uses {}", package.name, dependency.name);
        }
    }
}

#[test]
fn outside_crates_live_in_their_homes() {
    for (name, dependencies) in dependencies() {
        for (outside, homes) in HOMES {
            let used = dependencies.iter().any(|dependency| dependency == outside);
            assert!(
                !used || homes.contains(&name.as_str()),
                "{name} uses {outside}"
            );
        }
    }
}

#[test]
fn files_are_short() {
    for path in sources() {
        let lines = fs::read_to_string(&path).unwrap().lines().count();
        let name = relative(&path);
        let listed = LONG_FILES.iter().any(|(file, _)| *file == name);
        assert!(
            lines <= FILE_LINES_MAX || listed,
            "{name} has {lines} lines"
        );
    }
}

#[test]
fn every_crate_opens_with_its_contents() {
    for package in &metadata().packages {
        for target in &package.targets {
            let text = fs::read_to_string(&target.src_path).unwrap();
            assert!(
                text.starts_with("//!"),
                "{} does not open with //!",
                target.src_path
            );
        }
    }
}

#[test]
fn modules_have_no_mod_rs_under_src() {
    for path in sources() {
        let name = relative(&path);
        assert!(
            !(name.contains("/src/") && name.ends_with("/mod.rs")),
            "{name}"
        );
    }
}

#[test]
fn nothing_is_left_unfinished() {
    let banned = [
        concat!("todo", "!("),
        concat!("unimplemented", "!("),
        concat!("FIX", "ME"),
    ];
    let ignored = concat!("#[ign", "ore");
    for path in sources() {
        let text = fs::read_to_string(&path).unwrap();
        for word in banned.into_iter().chain([ignored]) {
            assert!(!text.contains(word), "{} holds {word}", relative(&path));
        }
    }
}

#[test]
fn apply_reads_no_clock_and_no_random_source() {
    let banned = [
        "SystemTime::now",
        "Instant::now",
        "getrandom",
        "thread_rng",
        "RandomState",
    ];
    for path in sources() {
        let name = relative(&path);
        let pure = name.ends_with("/apply.rs")
            || name.contains("/apply/")
            || name.starts_with("libs/mqtt/src")
            || name.starts_with("dataplane/session/src")
            || name.starts_with("libs/tenancy/src")
            || name.starts_with("controlplane/domain/src");
        if !pure {
            continue;
        }
        let text = fs::read_to_string(&path).unwrap();
        for word in banned {
            assert!(!text.contains(word), "{name} holds {word}");
        }
    }
}

/// Where modules still import each other in a circle. To be emptied: nothing is added.
const KNOWN_CIRCLES: [&str; 2] = ["controlplane/api/", "tenant-sdk/rust/"];

#[test]
fn modules_of_one_parent_do_not_import_each_other_in_a_circle() {
    let mut crates: BTreeMap<String, circles::Modules> = BTreeMap::new();
    for path in sources() {
        let name = relative(&path);
        if let Some((room, file)) = name.split_once("/src/") {
            let modules = crates.entry(room.to_owned()).or_default();
            modules.add(file, &fs::read_to_string(&path).unwrap());
        }
    }
    let found: Vec<String> = crates
        .iter()
        .flat_map(|(room, modules)| {
            let circles = modules.circles().into_iter();
            circles.map(move |circle| format!("{room}/{circle}"))
        })
        .filter(|circle| !KNOWN_CIRCLES.iter().any(|known| circle.starts_with(known)))
        .collect();
    assert_eq!(found, [] as [&str; 0]);
}

/// Comments and pages cite `dataplane/PROTOCOLS.md` by its headings, and no other page that is not here.
#[test]
fn references_to_the_protocols_name_a_heading() {
    let page = fs::read_to_string(root().join("dataplane/PROTOCOLS.md")).unwrap();
    let headings: Vec<&str> = page
        .lines()
        .filter_map(|line| line.strip_prefix("## "))
        .collect();
    assert!(headings.len() > 5, "{headings:?}");
    let mark = concat!("PROTOCOLS", ".md, ");
    let mut cited = 0;
    for path in sources() {
        let text = fs::read_to_string(&path).unwrap();
        // A reference may go on in the next line of its comment.
        let lines = text
            .lines()
            .map(|line| line.trim().trim_start_matches(['/', '!', ' ']));
        let text = lines.collect::<Vec<_>>().join(" ");
        for reference in text.split(mark).skip(1) {
            cited += 1;
            let is_known = headings
                .iter()
                .any(|heading| reference.starts_with(heading));
            let start: String = reference.chars().take(40).collect();
            assert!(is_known, "{}: no heading for {start:?}", relative(&path));
        }
    }
    assert!(cited > 10, "only {cited} references were found");
}

#[test]
fn migrations_are_numbered_without_gaps() {
    let mut found = Vec::new();
    files_below(&root().join("migrations"), ".sql", &mut found);
    let mut names: Vec<String> = found
        .iter()
        .map(|p| p.file_name().unwrap().to_string_lossy().into_owned())
        .collect();
    names.sort();
    assert!(!names.is_empty(), "no migration");
    for (at, name) in names.iter().enumerate() {
        assert!(
            name.starts_with(&format!("{:04}_", at + 1)),
            "{name} is not number {}",
            at + 1
        );
    }
}

#[test]
fn the_architecture_page_names_every_crate() {
    let map = fs::read_to_string(root().join("ARCHITECTURE.md")).unwrap();
    for package in &metadata().packages {
        let folder = package.manifest_path.parent().unwrap();
        let crate_path = relative(folder.as_std_path());
        assert!(
            map.contains(&crate_path),
            "ARCHITECTURE.md does not name {crate_path}"
        );
    }
    assert!(
        map.lines().count() <= 300,
        "ARCHITECTURE.md is longer than 300 lines"
    );
}

#[test]
fn source_files_name_no_place_of_the_machine_that_they_were_written_on() {
    let home = concat!("/ro", "ot/");
    let work = concat!("/wo", "rk/");
    for path in sources() {
        let text = fs::read_to_string(&path).unwrap();
        assert!(
            !text.contains(work) && !text.contains(home),
            "{}",
            relative(&path)
        );
    }
}
