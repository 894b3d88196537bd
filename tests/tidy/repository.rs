//! The files and crates of this repository. All paths are relative to its root.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use cargo_metadata::{MetadataCommand, Package};

/// Folders that builds and package managers write. Other stages may remove them while these tests run.
const OUTPUT_NAMES: [&str; 4] = ["target", "node_modules", "__pycache__", "test-results"];
const OUTPUT_PATHS: [&str; 2] = ["tenant-sdk/typescript/build", "tenant-sdk/typescript/dist"];

static ROOT: LazyLock<PathBuf> = LazyLock::new(|| {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    root.canonicalize().unwrap()
});

static PACKAGES: LazyLock<Vec<Package>> = LazyLock::new(|| {
    let mut command = MetadataCommand::new();
    command.manifest_path(ROOT.join("Cargo.toml")).no_deps();
    command.exec().unwrap().packages
});

static FILES: LazyLock<Vec<String>> = LazyLock::new(|| {
    let mut found = Vec::new();
    add_files(&ROOT, &mut found);
    found.sort();
    found
});

pub(crate) fn root() -> &'static Path {
    &ROOT
}

/// The crates of the workspace.
pub(crate) fn packages() -> &'static [Package] {
    &PACKAGES
}

/// The folder of a crate, for example `dataplane/node`.
pub(crate) fn folder_of(package: &Package) -> String {
    relative(package.manifest_path.parent().unwrap().as_std_path())
}

/// The files whose names end with `ending`, in alphabetical order.
pub(crate) fn files(ending: &str) -> impl Iterator<Item = &'static str> {
    let paths = FILES.iter().map(String::as_str);
    paths.filter(move |path| path.ends_with(ending))
}

pub(crate) fn exists(path: &str) -> bool {
    ROOT.join(path).exists()
}

pub(crate) fn read(path: &str) -> String {
    fs::read_to_string(ROOT.join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// Fails with all faults at once, one in each line.
#[track_caller]
pub(crate) fn assert_none(faults: &[String]) {
    assert!(faults.is_empty(), "\n{}", faults.join("\n"));
}

/// Leaves out hidden files, and what builds and package managers write.
fn add_files(folder: &Path, found: &mut Vec<String>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_string_lossy();
        let is_output = OUTPUT_NAMES.contains(&&*name) || OUTPUT_PATHS.contains(&&*relative(&path));
        if name.starts_with('.') || is_output {
            continue;
        }
        if path.is_dir() {
            add_files(&path, found);
        } else {
            found.push(relative(&path));
        }
    }
}

fn relative(path: &Path) -> String {
    let path = path.strip_prefix(&*ROOT).unwrap();
    path.to_string_lossy().into_owned()
}
