//! `server.key` and `push.key`: an encrypted backup has them, and every restore checks the first.

use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use tessera_domain::backup_call::BackupNodes;
use tessera_tenancy::ServerKey;
use tessera_tenancy::backup::Checksum;

use super::contents::{Backup, StoredFile};
use super::folder::Folder;
use super::storage::Storage;
use crate::output::note;

pub(super) const SERVER_KEY: &str = "server.key";
const NAMES: [&str; 2] = [SERVER_KEY, "push.key"];

/// The option that says where the keys are.
#[derive(Debug, clap::Args)]
pub(super) struct KeysArgs {
    /// Directory with the installation's server.key and push.key. A backup gets them only if it is encrypted.
    #[arg(
        long,
        value_name = "DIR",
        env = "TESSERA_KEYS_DIR",
        default_value = "/etc/tessera"
    )]
    keys_dir: PathBuf,
}

/// The contents of the key files, by name.
pub(super) struct KeyFiles(Vec<(&'static str, Vec<u8>)>);

impl KeysArgs {
    /// The keys for a new backup. `None`: it is not encrypted, or they cannot be read. A backup without them is better than none.
    pub(super) fn for_backup(&self, storage: &Storage) -> Option<KeyFiles> {
        if storage.encryption.recipients().is_empty() {
            return None;
        }
        let read = |name| Ok((name, self.read(name)?.into_bytes()));
        let files: anyhow::Result<_> = NAMES.into_iter().map(read).collect();
        files
            .inspect_err(|error| note(&format!("warning: {error:#}")))
            .map(KeyFiles)
            .ok()
    }

    /// Refuses a `server.key` under which no secret of the backup works.
    pub(super) async fn check(&self, backup: &Backup) -> anyhow::Result<()> {
        let (needed, path) = (backup.server_keys().await?, self.keys_dir.join(SERVER_KEY));
        if !path.exists() {
            note(&format!(
                "warning: {} does not exist, so it is not checked. The control plane needs the server.key of this backup",
                path.display()
            ));
            return Ok(());
        }
        let key: ServerKey = self
            .read(SERVER_KEY)?
            .parse()
            .with_context(|| format!("reading {}", path.display()))?;
        ensure!(
            needed.is_empty() || has_any(&key.fingerprints(), &needed),
            wrong_key(&path.display().to_string(), backup)
        );
        Ok(())
    }

    fn read(&self, name: &str) -> anyhow::Result<String> {
        let path = self.keys_dir.join(name);
        fs::read_to_string(&path).with_context(|| format!("reading {}", path.display()))
    }
}

impl KeyFiles {
    pub(super) async fn write(&self, storage: &Storage) -> anyhow::Result<Vec<StoredFile>> {
        assert!(
            !storage.encryption.recipients().is_empty(),
            "keys are only stored encrypted"
        );
        let mut files = Vec::new();
        for (name, bytes) in &self.0 {
            files.push(
                StoredFile::write(
                    &mut Folder::plain(storage),
                    (*name).to_owned(),
                    bytes.clone(),
                )
                .await?,
            );
        }
        Ok(files)
    }

    /// The keys of another installation would make the backup seem complete.
    pub(super) fn include(&self, used: &[Checksum]) -> bool {
        let server = self.0.iter().find(|(name, _)| *name == SERVER_KEY);
        let key =
            server.and_then(|(_, bytes)| str::from_utf8(bytes).ok()?.parse::<ServerKey>().ok());
        let own = key.map(|key| key.fingerprints()).unwrap_or_default();
        used.iter().all(|key| own.contains(key))
    }
}

/// `tessera restore keys`
pub(super) async fn restore(backup: &Backup, folder: &Path) -> anyhow::Result<()> {
    ensure!(
        !backup.index.keys.is_empty(),
        "the backup has no keys: only an encrypted one of `tessera backup all` has them"
    );
    for name in NAMES {
        let file = backup.index.keys.iter().find(|file| file.name == name);
        let bytes = file
            .with_context(|| format!("the backup has no {name}"))?
            .read(&backup.folder())
            .await?;
        let path = folder.join(name);
        write_key(&path, &bytes).with_context(|| format!("writing {}", path.display()))?;
    }
    note(
        "the keys are restored: copy them to all machines, and restart the control planes and nodes",
    );
    Ok(())
}

/// A file that exists keeps its owner and mode, and its former key stays beside it.
fn write_key(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    if !path.exists() {
        let mut file = create_private(path)?;
        #[cfg(unix)]
        if let Some(folder) = path.parent().and_then(|folder| folder.metadata().ok()) {
            use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, fchown};
            // The servers read their keys as members of the folder's group. A user outside it keeps the file private.
            if fchown(&file, None, Some(folder.gid())).is_ok() {
                file.set_permissions(fs::Permissions::from_mode(0o640))?;
            }
        }
        file.write_all(bytes)?;
        return Ok(file.sync_all()?);
    }
    let former = fs::read(path)?;
    if former != bytes {
        let kept =
            path.with_added_extension(format!("replaced-{:.8}", Checksum::of(&former).to_string()));
        let mut copy = create_private(&kept)?;
        copy.write_all(&former)?;
        copy.sync_all()?;
        note(&format!("the former key is in {}", kept.display()));
        let mut file = File::create(path)?;
        file.write_all(bytes)?;
        file.sync_all()?;
    }
    Ok(())
}

fn create_private(path: &Path) -> std::io::Result<File> {
    let mut options = File::options();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options.write(true).create(true).truncate(true).open(path)
}

/// For a restore of data, after which the database's own secrets count. Those were made under a key of the backup, or a later one
/// that has been added beside it.
pub(super) async fn check_control_plane(
    backup: &Backup,
    found: &BackupNodes,
) -> anyhow::Result<()> {
    ensure!(
        has_any(&found.server_keys, &backup.server_keys().await?),
        wrong_key("the server.key of the control plane", backup)
    );
    Ok(())
}

/// For a restore of a tenant's secrets, each of which is stored under one of the `needed` keys.
pub(super) fn check_all(needed: &[Checksum], found: &BackupNodes) -> anyhow::Result<()> {
    let lacks = |accepted: &[Checksum]| needed.iter().any(|key| !accepted.contains(key));
    let control = lacks(&found.server_keys).then(|| "the control plane".to_owned());
    let nodes = found
        .nodes
        .iter()
        .filter(|(_, node)| lacks(&node.server_keys));
    let nodes = nodes.map(|(id, _)| format!("node {id}"));
    let lacking: Vec<String> = control.into_iter().chain(nodes).collect();
    ensure!(
        lacking.is_empty(),
        "the backup's secrets need a server key that is missing on {}; nothing was changed. Add the lines of the old \
         installation's server.key to the end of server.key on the control plane and all nodes, and restart them. Or give \
         --ignore-server-key, and make new secrets",
        lacking.join(", ")
    );
    if found.nodes_missing > 0 {
        note("warning: some nodes have not answered, so their server keys are not checked");
    }
    Ok(())
}

fn has_any(keys: &[Checksum], wanted: &[Checksum]) -> bool {
    keys.iter().any(|key| wanted.contains(key))
}

fn wrong_key(found: &str, backup: &Backup) -> String {
    let source = match backup.index.keys.is_empty() {
        true => "Bring back the former server.key from your copy",
        false => "Bring back the former server.key with `tessera restore keys`",
    };
    format!(
        "{found} is not that of the backup, so no generated secret and no API key would work; nothing was restored. {source}, \
         on all machines. If it is lost, give --ignore-server-key, and make new secrets"
    )
}
