//! A version runs only beside the release before it, so the code asks for no level that this release already has.

use crate::repository::{assert_none, files, read};

const SOURCE: &str = include_str!("../../libs/tenancy/src/cluster_level.rs");

/// The commit of the last release, and the highest level that it knows.
const LAST_RELEASE: (&str, u16) = ("d90abe7f", 6);

#[test]
fn no_gate_is_older_than_one_release() {
    let (commit, released) = LAST_RELEASE;
    let changelog = read("CHANGELOG.md");
    let newest = changelog.lines().find(|line| line.starts_with("Commit `"));
    assert!(newest.unwrap().contains(commit), "update LAST_RELEASE");
    assert_none(&outdated_constants(SOURCE, released));
}

#[test]
fn a_release_outdates_the_floor_and_the_gates_of_its_level() {
    let source = "pub const FLOOR: Self = Self(6);\npub const A: Self = Self(7);\npub const LATEST: Self = Self(7);";
    assert_none(&outdated_constants(source, 6));
    assert_eq!(outdated_constants(source, 7).len(), 2);
}

#[test]
fn the_product_asks_for_a_level_only_by_the_name_of_a_format() {
    let mut faults = Vec::new();
    for path in files(".rs").filter(|path| path.contains("/src/") && !path.contains("tests")) {
        let text = read(path);
        let code = text.split("mod tests {").next().unwrap();
        for (number, line) in (1..).zip(code.lines()) {
            let mut rests = line.split("ClusterLevel(").skip(1);
            if rests.any(|rest| rest.starts_with(|first: char| first.is_ascii_digit()))
                || line.contains("allows(ClusterLevel::FLOOR")
            {
                faults.push(format!("{path}:{number}: use the constant of a new format"));
            }
        }
    }
    assert_none(&faults);
}

fn outdated_constants(source: &str, released: u16) -> Vec<String> {
    let constants = source.lines().filter_map(|line| {
        let (name, value) = line
            .trim()
            .strip_prefix("pub const ")?
            .split_once(": Self = ")?;
        let number = value.trim_start_matches("Self(").trim_end_matches(");");
        Some((
            name,
            number
                .parse::<u16>()
                .expect("a level is given by its number"),
        ))
    });
    let faults = constants.filter_map(|(name, level)| match name {
        "LATEST" => None,
        "FLOOR" => (level != released).then(|| format!("FLOOR must be {released}")),
        _ => (level <= released)
            .then(|| format!("delete {name} and its gate: level {level} is released")),
    });
    faults.collect()
}
