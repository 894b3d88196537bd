//! The files of a backup. Each is named, with its checksum, by one that is written later.
//!
//! ```text
//! backup.sha256 ─> backup.json ─> ten_…/tenant.json ─> ten_…/credentials-000000.json, …
//!                              │                    └> ten_…/data-000000, …
//!                              └> database-000000, …, server.key, push.key
//! ```
//! So a backup is finished when `backup.sha256` exists. `begun.json` and `ten_…/progress.json` are only for continuing one.
//! In form 2, the files of a small tenant may be a line of a [pack](super::folder).
//!
//! In an encrypted backup, the names of these files end with `.age`, except for `begun.json` and `backup.sha256`. The latter has the
//! checksum of the encrypted index, which tells damage from a wrong key. All other checksums are those of the plain text.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, bail, ensure};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tessera_domain::backup::{ConfigCheck, CredentialPage, SavedTenant};
use tessera_tenancy::backup::{Checksum, Checksummer, ExportedFile};
use tessera_tenancy::{BackupId, TenantId, TenantSlug};
use time::OffsetDateTime;

use super::encryption::{Encryption, encrypted_name};
use super::folder::{Folder, Pack, PackLine};
use super::progress::Progress;
use super::storage::Storage;
use crate::output::note;

/// The form of a backup without packs. Every version reads it.
const FORM_PLAIN: u32 = 1;
/// The form of one with packs.
const FORM_PACKED: u32 = 2;
pub(super) const BEGUN_FILE: &str = "begun.json";
pub(super) const INDEX_FILE: &str = "backup.json";
pub(super) const CHECKSUM_FILE: &str = "backup.sha256";

/// `backup.json`
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Index {
    pub(super) form: u32,
    pub(super) backup: BackupId,
    /// The version of the program that has made it.
    pub(super) version: String,
    pub(super) tenants: Vec<Entry>,
    /// The tenants that were damaged or unavailable on all their nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) left_out: Vec<TenantId>,
    /// The tenants that had dedicated nodes.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) dedicated: BTreeSet<TenantId>,
    /// The parts of the dump of PostgreSQL, in order. Only `backup all` makes one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) database: Vec<StoredFile>,
    /// The OIDs of what administrators have added to Tessera's schema, and that needs an extension or another schema.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) database_additions: BTreeSet<u32>,
    /// The key files. Only an encrypted backup has them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) keys: Vec<StoredFile>,
}

/// A tenant in the index.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Entry {
    pub(super) id: TenantId,
    pub(super) slug: TenantSlug,
    pub(super) file: StoredFile,
    /// `None`: its files are not packed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) line: Option<PackLine>,
}

/// `tenant.json`
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct TenantFiles {
    pub(super) backup: BackupId,
    pub(super) tenant: SavedTenant,
    /// The fingerprints of the keys under which the digests of its secrets may have been made.
    pub(super) server_keys: Vec<Checksum>,
    pub(super) credentials: usize,
    pub(super) credential_pages: Vec<StoredFile>,
    /// The node's file.
    pub(super) data: ExportedFile,
    /// Its parts, in order.
    pub(super) data_parts: Vec<StoredFile>,
}

/// A file of a backup.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct StoredFile {
    pub(super) name: String,
    pub(super) bytes: u64,
    pub(super) sha256: Checksum,
}

/// What the commands print of a tenant.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Summary {
    pub(super) id: TenantId,
    pub(super) slug: TenantSlug,
    pub(super) credentials: usize,
    pub(super) data: ExportedFile,
}

/// A finished backup whose index is undamaged.
#[derive(Debug)]
pub(super) struct Backup {
    storage: Storage,
    pub(super) index: Index,
}

/// Opens the tenants of a backup. Those of a pack follow each other in the index, so it keeps the last pack.
#[derive(Debug)]
pub(super) struct Reader<'a> {
    storage: &'a Storage,
    last_pack: Option<Pack>,
}

impl Index {
    pub(super) fn new(backup: BackupId, tenants: Vec<Entry>) -> Self {
        let has_packs = tenants.iter().any(|entry| entry.line.is_some());
        Self {
            form: if has_packs { FORM_PACKED } else { FORM_PLAIN },
            backup,
            version: crate::VERSION.to_owned(),
            tenants,
            left_out: Vec::new(),
            dedicated: BTreeSet::new(),
            database: Vec::new(),
            database_additions: BTreeSet::new(),
            keys: Vec::new(),
        }
    }

    /// Says which tenants were left out, if any were.
    pub(super) fn lack(&self) -> Option<String> {
        let first = self.left_out.first()?;
        let others = match self.left_out.len() - 1 {
            0 => String::new(),
            count => format!(", and {count} more that {INDEX_FILE} names"),
        };
        Some(format!(
            "it lacks the damaged or unavailable tenant {first}{others}"
        ))
    }
}

impl Summary {
    /// The moment whose data the backup has.
    pub(super) fn taken_at(&self) -> OffsetDateTime {
        let since_1970 = Duration::from_secs(self.data.taken_at_ms / 1_000);
        OffsetDateTime::UNIX_EPOCH.saturating_add(since_1970.try_into().unwrap_or_default())
    }
}

impl Backup {
    pub(super) async fn open(
        mut storage: Storage,
        identity: Option<PathBuf>,
    ) -> anyhow::Result<Self> {
        #[derive(Deserialize)]
        struct Form {
            form: u32,
        }
        let index = read_index(&mut storage, identity).await?;
        let place = &storage.place;
        let foreign = || format!("{place} has no backup of Tessera");
        let Form { form } = serde_json::from_slice(&index).with_context(foreign)?;
        ensure!(
            [FORM_PLAIN, FORM_PACKED].contains(&form),
            "the backup in {place} has form {form}, and this version reads forms up to {FORM_PACKED}: upgrade it"
        );
        let index: Index = serde_json::from_slice(&index).with_context(foreign)?;
        if let Some(lack) = index.lack() {
            note(&format!(
                "warning: the backup in {place} is incomplete: {lack}"
            ));
        }
        Ok(Self { storage, index })
    }

    /// The tenant with this slug or id.
    pub(super) fn find(&self, name: &str) -> anyhow::Result<Entry> {
        let is_named = |entry: &&Entry| entry.slug.as_str() == name || entry.id.to_string() == name;
        let found = self.index.tenants.iter().find(is_named).cloned();
        found.with_context(|| {
            let place = &self.storage.place;
            format!("the backup in {place} has no tenant {name}: `tessera backup check` lists those that it has")
        })
    }

    /// Reads all files of these tenants, and checks them.
    pub(super) async fn check(&self, tenants: &[Entry]) -> anyhow::Result<Vec<Summary>> {
        let progress = Progress::new("checked", tenants.len());
        let checking = async {
            let (mut reader, mut checked) = (self.reader(), Vec::new());
            for entry in tenants {
                let (files, folder) = reader.open(entry).await?;
                #[cfg(not(feature = "server"))]
                files.check(&folder).await?;
                #[cfg(feature = "server")]
                files.check_as_a_node(&folder).await?;
                checked.push(files.summary());
                progress.add_tenants(1);
                progress.add_bytes(files.data.bytes);
            }
            Ok(checked)
        };
        progress.show_during(checking).await
    }

    /// Checks the tenants and the dump. A backup with a dump stands for the whole installation, so it must lack nothing.
    pub(super) async fn check_whole(&self) -> anyhow::Result<Vec<Summary>> {
        let checked = self.check(&self.index.tenants).await?;
        for file in &self.index.keys {
            file.read(&self.folder()).await?;
        }
        if self.index.keys.is_empty() {
            note_missing_keys();
        }
        if !self.index.database.is_empty() {
            self.check_dump().await?;
            if let Some(lack) = self.index.lack() {
                bail!(
                    "the backup in {} is undamaged, but {lack}",
                    self.storage.place
                );
            }
        }
        Ok(checked)
    }

    /// Reads and checks the parts of the dump. Returns the folder that has them.
    pub(super) async fn check_dump(&self) -> anyhow::Result<Folder<'_>> {
        ensure!(
            !self.index.database.is_empty(),
            "the backup in {} has no dump of PostgreSQL: only `tessera backup all` makes one",
            self.storage.place
        );
        let (folder, mut bytes) = (self.folder(), 0);
        for part in &self.index.database {
            bytes += part.read(&folder).await?.len();
        }
        note(&format!(
            "the dump of PostgreSQL is undamaged, and has {bytes} bytes"
        ));
        Ok(folder)
    }

    /// The fingerprints of the control plane's keys at that time. None if it has no tenant.
    pub(super) async fn server_keys(&self) -> anyhow::Result<Vec<Checksum>> {
        let Some(entry) = self.index.tenants.first() else {
            return Ok(Vec::new());
        };
        Ok(self.reader().open(entry).await?.0.server_keys)
    }

    /// Where the files are that belong to no tenant.
    pub(super) const fn folder(&self) -> Folder<'_> {
        Folder::plain(&self.storage)
    }

    pub(super) const fn reader(&self) -> Reader<'_> {
        Reader {
            storage: &self.storage,
            last_pack: None,
        }
    }
}

impl<'a> Reader<'a> {
    pub(super) async fn open(
        &mut self,
        entry: &Entry,
    ) -> anyhow::Result<(TenantFiles, Folder<'a>)> {
        let folder = match &entry.line {
            Some(line) => self.unpack(line).await?,
            None => Folder::plain(self.storage),
        };
        Ok((entry.file.read_json(&folder).await?, folder))
    }

    async fn unpack(&mut self, line: &PackLine) -> anyhow::Result<Folder<'a>> {
        if self.last_pack.as_ref().map(Pack::name) != Some(line.pack()) {
            self.last_pack = Pack::read(self.storage, line.pack().to_owned()).await?;
        }
        let missing = || self.storage.damaged(line.pack(), "is missing");
        let pack = self.last_pack.as_ref().with_context(missing)?;
        pack.folder(self.storage, line)
    }
}

impl TenantFiles {
    pub(super) async fn check(&self, folder: &Folder<'_>) -> anyhow::Result<()> {
        self.check_configuration(folder).await?;
        let data = checksum_of_parts(folder, &self.data_parts)
            .await?
            .checksum();
        ensure!(
            data == self.data.checksum,
            "{}: parts of its data are missing",
            self.unusable()
        );
        Ok(())
    }

    async fn check_configuration(&self, folder: &Folder<'_>) -> anyhow::Result<()> {
        let mut config = ConfigCheck::default();
        for file in &self.credential_pages {
            let page: CredentialPage = file.read_json(folder).await?;
            config.add(&page).with_context(|| self.unusable())?;
        }
        config.finish(&self.tenant).with_context(|| self.unusable())
    }

    fn unusable(&self) -> String {
        format!(
            "the backup of tenant {} cannot be restored",
            self.tenant.slug
        )
    }

    /// A checksum only shows that the data is what was written, not that this version can load it.
    #[cfg(feature = "server")]
    async fn check_as_a_node(&self, folder: &Folder<'_>) -> anyhow::Result<()> {
        use std::io::Write as _;
        self.check_configuration(folder).await?;
        let ((data, mut writer), id, file) = (std::io::pipe()?, self.tenant.id, self.data.checksum);
        let checking =
            tokio::task::spawn_blocking(move || tessera_node::check_backup_data(data, id, file));
        for part in &self.data_parts {
            // A check that has stopped reading says why.
            if writer.write_all(&part.read(folder).await?).is_err() {
                break;
            }
        }
        drop(writer);
        checking
            .await?
            .map_err(anyhow::Error::msg)
            .with_context(|| self.unusable())
    }

    pub(super) fn summary(&self) -> Summary {
        Summary {
            id: self.tenant.id,
            slug: self.tenant.slug.clone(),
            credentials: self.credentials,
            data: self.data,
        }
    }
}

impl StoredFile {
    pub(super) fn of(name: String, bytes: &[u8]) -> Self {
        Self {
            name,
            bytes: bytes.len() as u64,
            sha256: Checksum::of(bytes),
        }
    }

    pub(super) async fn write(
        folder: &mut Folder<'_>,
        name: String,
        bytes: Vec<u8>,
    ) -> anyhow::Result<Self> {
        let file = Self::of(name, &bytes);
        folder.write(&file.name, bytes).await?;
        Ok(file)
    }

    /// Its bytes, if they are those that were written.
    pub(super) async fn read(&self, folder: &Folder<'_>) -> anyhow::Result<Vec<u8>> {
        let damaged = |how: &str| folder.damaged(&self.name, how);
        let bytes = folder.read(&self.name).await?;
        let bytes = bytes.with_context(|| damaged("is missing"))?;
        let (found, expected) = (bytes.len() as u64, self.bytes);
        ensure!(
            found == expected,
            damaged(&format!("has {found} bytes instead of {expected}"))
        );
        ensure!(
            Checksum::of(&bytes) == self.sha256,
            damaged("has another checksum")
        );
        Ok(bytes)
    }

    pub(super) async fn read_json<T: DeserializeOwned>(
        &self,
        folder: &Folder<'_>,
    ) -> anyhow::Result<T> {
        let parsed = serde_json::from_slice(&self.read(folder).await?);
        parsed.with_context(|| format!("this version cannot read {}/{}", folder.place(), self.name))
    }
}

/// Says what a backup without keys needs beside it.
pub(super) fn note_missing_keys() {
    note(
        "this backup has no keys: keep server.key and push.key in another place, or no generated secret and no API key will work. \
         An encrypted backup of `tessera backup all` gets those in --keys-dir",
    );
}

/// The plain text of the index. If the backup is encrypted, the storage gets the identity.
async fn read_index(storage: &mut Storage, identity: Option<PathBuf>) -> anyhow::Result<Vec<u8>> {
    let place = storage.place.clone();
    let Some(line) = storage.read_stored(CHECKSUM_FILE).await? else {
        ensure!(
            storage.read_stored(BEGUN_FILE).await?.is_some(),
            "{place} has no backup of Tessera. If `tessera backup all` writes there, add --newest"
        );
        bail!(
            "the backup in {place} is not finished: {CHECKSUM_FILE} is missing. Run the same `tessera backup` again"
        );
    };
    if line
        .trim_ascii_end()
        .ends_with(encrypted_name(INDEX_FILE).as_bytes())
    {
        let missing = || {
            format!(
                "the backup in {place} is encrypted: name the file of its private key with --identity"
            )
        };
        storage.encryption = Encryption::with_identity(identity.with_context(missing)?)?;
    } else if identity.is_some() {
        note(&format!("warning: the backup in {place} is not encrypted"));
    }
    let name = storage.encryption.stored_name(INDEX_FILE);
    let index = storage.read_stored(&name).await?;
    let index = index.with_context(|| storage.damaged(&name, "is missing"))?;
    ensure!(
        line == checksum_line(&name, &index),
        storage.damaged(&name, "has another checksum")
    );
    let plain = storage.encryption.decrypt(index).await;
    plain.with_context(|| format!("the backup in {place} cannot be decrypted with this --identity"))
}

/// Reads and checks the parts of a file.
pub(super) async fn checksum_of_parts(
    folder: &Folder<'_>,
    parts: &[StoredFile],
) -> anyhow::Result<Checksummer> {
    let mut checksummer = Checksummer::default();
    for part in parts {
        checksummer.add(&part.read(folder).await?);
    }
    Ok(checksummer)
}

/// The content of `backup.sha256`, as `sha256sum` writes it.
pub(super) fn checksum_line(name: &str, index: &[u8]) -> Vec<u8> {
    format!("{}  {name}\n", Checksum::of(index)).into_bytes()
}
