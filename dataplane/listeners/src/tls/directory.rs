//! A directory in which certificates come and go while the port is open.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use tessera_http_server::{CertificateFiles, WatchedCertificate};
use tokio_rustls::rustls::crypto::CryptoProvider;

use super::CertificateError;

/// Entries of a directory. All certificates are read again every few seconds.
const ENTRIES_MAX: usize = 10_000;

/// The certificates in a directory and in the directories directly below it.
#[derive(Debug)]
pub(super) struct CertificateDirectory {
    path: PathBuf,
    provider: Arc<CryptoProvider>,
    /// By the paths of the chain and the key.
    found: BTreeMap<[PathBuf; 2], WatchedCertificate>,
    /// What could not be used at the last look, each in a sentence.
    faults: Vec<String>,
}

impl CertificateDirectory {
    /// Blocks. Only the directory must be usable: one customer's broken file must not keep a node from starting.
    pub(super) fn open(
        path: &Path,
        provider: &Arc<CryptoProvider>,
    ) -> Result<Self, CertificateError> {
        fs::read_dir(path).map_err(|error| CertificateError::Read {
            path: path.to_owned(),
            reason: error.kind(),
        })?;
        let mut directory = Self {
            path: path.to_owned(),
            provider: Arc::clone(provider),
            found: BTreeMap::new(),
            faults: Vec::new(),
        };
        directory.list_again();
        Ok(directory)
    }

    pub(super) fn certificates(&self) -> impl Iterator<Item = &WatchedCertificate> {
        self.found.values()
    }

    pub(super) fn certificates_mut(&mut self) -> impl Iterator<Item = &mut WatchedCertificate> {
        self.found.values_mut()
    }

    pub(super) fn faults(&self) -> &[String] {
        &self.faults
    }

    /// Returns whether a certificate has come or gone. What cannot be listed stays as it is. Blocks.
    pub(super) fn list_again(&mut self) -> bool {
        self.faults.clear();
        let (listed, unlisted) = self.list();
        let mut former = std::mem::take(&mut self.found);
        let mut has_changed = false;
        for paths in listed {
            if let Some(known) = former.remove(&paths) {
                self.found.insert(paths, known);
            } else {
                has_changed |= self.load(paths);
            }
        }
        for (paths, certificate) in former {
            if unlisted.iter().any(|folder| paths[0].starts_with(folder)) {
                self.found.insert(paths, certificate);
            } else {
                tracing::info!(file = %paths[0].display(), "a certificate is not in use any more");
                has_changed = true;
            }
        }
        has_changed
    }

    fn load(&mut self, paths: [PathBuf; 2]) -> bool {
        let [chain, key] = paths.clone();
        match (CertificateFiles { chain, key }).load(&self.provider) {
            Ok(certificate) => {
                tracing::info!(file = %paths[0].display(), "a certificate was found");
                self.found.insert(paths, certificate);
                true
            }
            Err(error) => {
                self.faults.push(format!("{error}; it is left out"));
                false
            }
        }
    }

    /// The files of all certificates, and the directories that cannot be listed.
    fn list(&mut self) -> (Vec<[PathBuf; 2]>, Vec<PathBuf>) {
        let (mut listed, mut unlisted) = (Vec::new(), Vec::new());
        let mut folders = vec![self.path.clone()];
        while let Some(folder) = folders.pop() {
            match entries(&folder) {
                Ok(entries) => {
                    let (below, files): (Vec<_>, Vec<_>) =
                        entries.into_iter().partition(|entry| entry.is_dir());
                    listed.extend(certificates_among(&files));
                    folders.extend(below.into_iter().filter(|_| folder == self.path));
                }
                Err(error) => {
                    let fault = format!("cannot list {}: {error}", folder.display());
                    self.faults.push(fault);
                    unlisted.push(folder);
                }
            }
        }
        (listed, unlisted)
    }
}

/// Sorted, and without hidden ones. Kubernetes keeps a second path to each file in those.
fn entries(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = Vec::new();
    for (entry, count) in fs::read_dir(folder)?.zip(1..) {
        if count > ENTRIES_MAX {
            let text = format!("it has more than {ENTRIES_MAX} entries");
            return Err(io::Error::other(text));
        }
        let entry = entry?;
        if !entry.file_name().as_encoded_bytes().starts_with(b".") {
            paths.push(entry.path());
        }
    }
    paths.sort();
    Ok(paths)
}

/// Pairs the chains among the sorted files of one directory with their keys.
fn certificates_among(files: &[PathBuf]) -> Vec<[PathBuf; 2]> {
    let named = |name: &str| files.iter().find(|file| file.ends_with(name)).cloned();
    // The other files of certbot are parts of this chain.
    if let (Some(chain), Some(key)) = (named("fullchain.pem"), named("privkey.pem")) {
        return vec![[chain, key]];
    }
    let is_chain = |file: &&PathBuf| {
        let extension = file.extension().and_then(OsStr::to_str);
        matches!(extension, Some("pem" | "crt")) && !file.ends_with("ca.crt")
    };
    let with_key = |chain: &PathBuf| {
        let key = chain.with_extension("key");
        let has_key = files.binary_search(&key).is_ok();
        [chain.clone(), if has_key { key } else { chain.clone() }]
    };
    files.iter().filter(is_chain).map(with_key).collect()
}

#[cfg(test)]
mod tests {
    use tokio_rustls::rustls::crypto::aws_lc_rs;

    use super::*;

    #[test]
    fn certificates_come_and_go_in_the_layouts_of_common_tools_and_a_broken_one_is_named() {
        let root = tempfile::tempdir().unwrap();
        let (folder, provider) = (
            root.path().join("tls"),
            aws_lc_rs::default_provider().into(),
        );
        assert!(CertificateDirectory::open(&folder, &provider).is_err());
        let write = |file: &str, text: &str| {
            fs::create_dir_all(folder.join(file).parent().unwrap()).unwrap();
            fs::write(folder.join(file), text).unwrap();
        };
        let made = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        let (chain, key) = (made.cert.pem(), made.signing_key.serialize_pem());
        write("late.pem", &chain);
        let mut directory = CertificateDirectory::open(&folder, &provider).unwrap();
        assert!(directory.faults()[0].contains("late.pem has no private key"));
        for file in [
            "bot/fullchain.pem",
            "bot/cert.pem",
            "k8s/tls.crt",
            "k8s/ca.crt",
            ".old/a.pem",
        ] {
            write(file, &chain);
        }
        for file in ["late.key", "bot/privkey.pem", "k8s/tls.key", "README"] {
            write(file, &key);
        }
        write("both.pem", &format!("{chain}{key}"));
        let mut look = || {
            let has_changed = directory.list_again();
            (has_changed, directory.found.len(), directory.faults.len())
        };
        assert_eq!([look(), look()], [(true, 4, 0), (false, 4, 0)]);
        fs::remove_dir_all(folder.join("bot")).unwrap();
        assert_eq!(look(), (true, 3, 0));
        fs::remove_dir_all(&folder).unwrap();
        assert_eq!(look(), (false, 3, 1), "a lost mount takes nothing away");
    }
}
