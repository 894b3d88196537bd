//! The size and the contents of source files.

use std::fs;

use crate::repository::{assert_none, files, packages, read};

/// Longest source file.
const FILE_LINES_MAX: usize = 800;

/// Folders below `/` in which people keep their own files.
const PERSONAL_FOLDERS: [&str; 5] = ["home", "Users", "root", "work", "workspace"];

/// Invented users, whose home folders may stand in examples and tests.
const EXAMPLE_USERS: [&str; 2] = ["somebody", "o'"];

#[test]
fn files_are_short() {
    let faults: Vec<String> = files(".rs")
        .map(|path| (path, read(path).lines().count()))
        .filter(|(_, lines)| *lines > FILE_LINES_MAX)
        .map(|(path, lines)| format!("{path} has {lines} lines"))
        .collect();
    assert_none(&faults);
}

#[test]
fn every_crate_opens_with_its_contents() {
    for target in packages().iter().flat_map(|package| &package.targets) {
        let path = &target.src_path;
        let text = fs::read_to_string(path).unwrap();
        assert!(text.starts_with("//!"), "{path} does not open with //!");
    }
}

#[test]
fn modules_have_no_mod_rs_under_src() {
    for path in files("/mod.rs") {
        assert!(!path.contains("/src/"), "{path}");
    }
}

#[test]
fn nothing_is_left_unfinished() {
    let banned = [
        concat!("todo", "!("),
        concat!("unimplemented", "!("),
        concat!("FIX", "ME"),
        concat!("#[ign", "ore"),
    ];
    assert_none(&containing(files(".rs"), &banned));
}

/// An editor shows only the comment of the item itself, so that comment must say what the item is.
#[test]
fn no_doc_comment_only_points_to_its_module() {
    let banned = [concat!("/// See the ", "module")];
    assert_none(&containing(files(".rs"), &banned));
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
    let pure = files(".rs").filter(|path| {
        path.ends_with("/apply.rs")
            || path.contains("/apply/")
            || path.starts_with("libs/mqtt/src")
            || path.starts_with("dataplane/session/src")
            || path.starts_with("libs/tenancy/src")
            || path.starts_with("controlplane/domain/src")
    });
    assert_none(&containing(pure, &banned));
}

#[test]
fn no_file_has_an_absolute_path_of_a_personal_folder() {
    let endings = [
        ".rs", ".md", ".toml", ".py", ".mjs", ".go", ".sh", ".tf", ".yml", ".yaml",
    ];
    let faults: Vec<String> = endings
        .into_iter()
        .flat_map(files)
        .filter(|path| has_personal_path(&read(path)))
        .map(str::to_owned)
        .collect();
    assert_none(&faults);
}

#[test]
fn a_personal_path_is_told_from_a_topic_and_an_example() {
    let home = PERSONAL_FOLDERS[0];
    assert!(has_personal_path(&format!("open(\"/{home}/ada/key\")")));
    assert!(has_personal_path(&format!("file:///{home}/ada/key")));
    assert!(!has_personal_path(&format!("sensors/{home}/door")));
    assert!(!has_personal_path(&format!("+/{home}/door")));
    assert!(!has_personal_path(&format!("/{home}/somebody/key")));
}

fn containing(paths: impl Iterator<Item = &'static str>, banned: &[&str]) -> Vec<String> {
    let mut faults = Vec::new();
    for path in paths {
        let text = read(path);
        let found = banned.iter().filter(|words| text.contains(**words));
        faults.extend(found.map(|words| format!("{path} has {words:?}")));
    }
    faults
}

fn has_personal_path(text: &str) -> bool {
    PERSONAL_FOLDERS.iter().any(|folder| {
        let start = format!("/{folder}/");
        text.match_indices(&start).any(|(at, _)| {
            let is_relative =
                text[..at].ends_with(|last: char| last.is_alphanumeric() || "}.+".contains(last));
            let rest = &text[at + start.len()..];
            !is_relative && !EXAMPLE_USERS.iter().any(|user| rest.starts_with(user))
        })
    })
}
