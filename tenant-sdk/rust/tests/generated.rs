//! The committed methods are those that the API document gives.

use std::process::Command;

#[test]
fn the_generated_methods_are_up_to_date() {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../generate");
    let output = Command::new(script)
        .args(["--check", "rust"])
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
}
