//! Compresses the files in `dist`, and writes the Rust source that embeds them.

use std::error::Error;
use std::fmt::Write as _;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::{env, fs};

use flate2::Compression;
use flate2::write::GzEncoder;
use sha2::{Digest as _, Sha256};

/// Bytes of SHA-256 that the path of the files has.
const DIGEST_LEN: usize = 8;

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=dist");
    let out = folder_in("OUT_DIR")?;
    let dist = folder_in("CARGO_MANIFEST_DIR")?.join("dist");
    let mut paths =
        files_below(&dist).map_err(|error| format!("cannot read {}: {error}", dist.display()))?;
    paths.sort();
    let (mut hash, mut files) = (Sha256::new(), String::new());
    for (number, path) in paths.iter().enumerate() {
        let (name, bytes) = (path.strip_prefix(&dist)?.to_string_lossy(), fs::read(path)?);
        hash.update(format!("{name} {}\n", bytes.len()));
        hash.update(&bytes);
        if name != "index.html" {
            let gzipped = out.join(format!("{number}.gz"));
            fs::write(&gzipped, gzip(&bytes)?)?;
            writeln!(
                files,
                "File {{ name: {name:?}, plain: include_bytes!({path:?}), gzipped: include_bytes!({gzipped:?}) }},"
            )?;
        }
    }
    let mut digest = String::new();
    for byte in &hash.finalize()[..DIGEST_LEN] {
        write!(digest, "{byte:02x}")?;
    }
    let index = dist.join("index.html");
    let source = format!(
        "Self {{ digest: {digest:?}, index: include_str!({index:?}), files: &[\n{files}] }}"
    );
    Ok(fs::write(out.join("bundle.rs"), source)?)
}

fn folder_in(variable: &str) -> Result<PathBuf, String> {
    let folder = env::var_os(variable).map(PathBuf::from);
    folder.ok_or_else(|| format!("cargo has not set {variable}"))
}

fn files_below(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(files_below(&path)?);
        } else {
            files.push(path);
        }
    }
    Ok(files)
}

fn gzip(bytes: &[u8]) -> io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(bytes)?;
    encoder.finish()
}
