//! The build of the tests is the only one that lints, so it must leave nothing out.

use crate::repository::{assert_none, files, folder_of, packages, read};

#[test]
fn no_crate_has_a_target_that_the_build_of_the_tests_leaves_out() {
    let targets = packages().iter().flat_map(|package| &package.targets);
    let faults: Vec<String> = targets
        .filter(|target| target.is_bench() || target.is_example())
        .map(|target| format!("{} would not be linted: make it a binary", target.src_path))
        .collect();
    assert_none(&faults);
}

/// `test = false` saves a second compilation of a crate, but its unit tests would silently never run.
#[test]
fn a_crate_that_is_not_compiled_as_a_test_has_no_unit_tests() {
    let mut faults = Vec::new();
    for package in packages() {
        let is_tested = |target: &cargo_metadata::Target| target.test && !target.is_test();
        if package.targets.iter().any(is_tested) {
            continue;
        }
        let sources = format!("{}/src/", folder_of(package));
        for path in files(".rs").filter(|path| path.starts_with(&sources)) {
            let marks = ["cfg(test)", "#[test]", "::test]", "::test("];
            if marks.iter().any(|mark| read(path).contains(mark)) {
                faults.push(format!(
                    "{path} has tests, but its crate has `test = false`"
                ));
            }
        }
    }
    assert_none(&faults);
}
