//! Puts the commit into the version of the program.

use std::process::Command;

fn main() {
    let version = env!("CARGO_PKG_VERSION");
    match git(&["rev-parse", "--short", "HEAD"]) {
        Some(commit) => println!("cargo::rustc-env=TESSERA_VERSION={version} ({commit})"),
        None => println!("cargo::rustc-env=TESSERA_VERSION={version}"),
    }
    // Git adds a line to this file whenever another commit is checked out or made.
    let changes = git(&["rev-parse", "--git-path", "logs/HEAD"]);
    let changes = changes.filter(|file| std::path::Path::new(file).exists());
    println!(
        "cargo::rerun-if-changed={}",
        changes.as_deref().unwrap_or("build.rs")
    );
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}
