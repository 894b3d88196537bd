//! The patches that break the product on purpose, for the simulation to notice.

use std::process::Command;

use crate::repository::{assert_none, files, root};

#[test]
fn every_mutant_still_applies() {
    let patches: Vec<&str> = files(".patch")
        .filter(|path| path.starts_with("dataplane/sim/mutations/"))
        .collect();
    assert!(!patches.is_empty(), "no mutant");
    let faults: Vec<String> = patches.into_iter().filter_map(fault_of).collect();
    assert_none(&faults);
}

fn fault_of(patch: &str) -> Option<String> {
    let mut git = Command::new("git");
    git.args(["apply", "--check", patch]).current_dir(root());
    let output = git.output().expect("git is installed");
    let reason = String::from_utf8_lossy(&output.stderr);
    (!output.status.success()).then(|| format!("{patch}: {reason}"))
}
