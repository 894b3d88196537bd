//! Finds and runs the programs of PostgreSQL.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;

use anyhow::{Context as _, ensure};

static FOLDER: LazyLock<Option<PathBuf>> = LazyLock::new(find_folder);

/// The path of a program such as `pg_dump`: beside the `initdb` on `PATH`, or else of the newest version that Debian has installed.
pub fn program(name: &str) -> anyhow::Result<PathBuf> {
    let folder = FOLDER.as_ref().context(
        "there is no PostgreSQL on PATH or in /usr/lib/postgresql: apt-get install postgresql",
    )?;
    Ok(folder.join(name))
}

/// Runs a command to its end, and returns what it has printed.
pub(crate) fn output_of(command: &mut Command) -> anyhow::Result<String> {
    let output = command.stdin(Stdio::null()).output();
    let output = output.with_context(|| format!("starting {command:?}"))?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command:?}: {errors}");
    Ok(String::from_utf8(output.stdout)?)
}

fn find_folder() -> Option<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let mut folders = std::env::split_paths(&path).chain(newest_of_debian());
    folders.find_map(|folder| {
        // A link may be on `PATH` without the other programs.
        let initdb = folder.join("initdb").canonicalize().ok()?;
        let folder = initdb.parent()?;
        folder.join("psql").exists().then(|| folder.to_owned())
    })
}

fn newest_of_debian() -> Option<PathBuf> {
    let versions = std::fs::read_dir("/usr/lib/postgresql").ok()?.flatten();
    let major = |folder: &Path| folder.file_name()?.to_str()?.parse::<u32>().ok();
    let with_server = versions
        .map(|version| version.path())
        .filter(|folder| folder.join("bin/initdb").exists());
    Some(with_server.max_by_key(|folder| major(folder))?.join("bin"))
}
