//! The files of a backup. Each is named, with its checksum, by one that is written later.
//!
//! ```text
//! backup.sha256 ─> backup.json ─> ten_…/tenant.json ─> ten_…/credentials-000000.json, …
//!                                                   └> ten_…/data-000000, …
//! ```
//! So a backup is finished when `backup.sha256` exists. `begun.json` and `ten_…/progress.json` are only for continuing one.

use anyhow::{Context as _, bail, ensure};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tessera_domain::backup::{ConfigCheck, CredentialPage, SavedTenant};
use tessera_tenancy::backup::{Checksum, Checksummer, ExportedFile};
use tessera_tenancy::{BackupId, TenantId, TenantSlug};

use super::storage::Storage;

/// The form that this version writes and reads.
pub(super) const FORM: u32 = 1;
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
}

/// A tenant in the index.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Entry {
    pub(super) id: TenantId,
    pub(super) slug: TenantSlug,
    pub(super) file: StoredFile,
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
#[derive(Debug, Serialize)]
pub(super) struct Summary {
    pub(super) id: TenantId,
    pub(super) slug: TenantSlug,
    pub(super) credentials: usize,
    pub(super) data: ExportedFile,
}

/// A finished backup whose index is undamaged.
#[derive(Debug)]
pub(super) struct Backup {
    pub(super) storage: Storage,
    pub(super) index: Index,
}

impl Backup {
    pub(super) async fn open(storage: Storage) -> anyhow::Result<Self> {
        #[derive(Deserialize)]
        struct Form {
            form: u32,
        }
        let place = &storage.place;
        let Some(line) = storage.read(CHECKSUM_FILE).await? else {
            ensure!(
                storage.read(BEGUN_FILE).await?.is_some(),
                "{place} has no backup of Tessera"
            );
            bail!(
                "the backup in {place} is not finished: {CHECKSUM_FILE} is missing. Run the same `tessera backup` again"
            );
        };
        let index = storage.read(INDEX_FILE).await?;
        let index = index.with_context(|| damaged(&storage, INDEX_FILE, "is missing"))?;
        ensure!(
            line == checksum_line(&index),
            damaged(&storage, INDEX_FILE, "has another checksum")
        );
        let foreign = || format!("{place} has no backup of Tessera");
        let Form { form } = serde_json::from_slice(&index).with_context(foreign)?;
        ensure!(
            form == FORM,
            "the backup in {place} has form {form}, and this version reads form {FORM}: upgrade it"
        );
        let index = serde_json::from_slice(&index).with_context(foreign)?;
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

    pub(super) async fn check_all(&self) -> anyhow::Result<Vec<Summary>> {
        let mut tenants = Vec::new();
        for entry in &self.index.tenants {
            tenants.push(self.check(entry).await?);
        }
        Ok(tenants)
    }

    /// Reads all files of a tenant, and checks them.
    pub(super) async fn check(&self, entry: &Entry) -> anyhow::Result<Summary> {
        let files: TenantFiles = entry.file.read_json(&self.storage).await?;
        files.check(&self.storage).await?;
        Ok(files.summary())
    }
}

impl TenantFiles {
    pub(super) async fn check(&self, storage: &Storage) -> anyhow::Result<()> {
        let unusable = || {
            format!(
                "the backup of tenant {} cannot be restored",
                self.tenant.slug
            )
        };
        let mut config = ConfigCheck::default();
        for file in &self.credential_pages {
            let page: CredentialPage = file.read_json(storage).await?;
            config.add(&page).with_context(unusable)?;
        }
        config.finish(&self.tenant).with_context(unusable)?;
        let data = checksum_of_parts(storage, &self.data_parts)
            .await?
            .checksum();
        ensure!(
            data == self.data.checksum,
            "{}: parts of its data are missing",
            unusable()
        );
        Ok(())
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
        storage: &Storage,
        name: String,
        bytes: Vec<u8>,
    ) -> anyhow::Result<Self> {
        let file = Self::of(name, &bytes);
        storage.write(&file.name, bytes).await?;
        Ok(file)
    }

    /// Its bytes, if they are those that were written.
    pub(super) async fn read(&self, storage: &Storage) -> anyhow::Result<Vec<u8>> {
        let damaged = |how: &str| damaged(storage, &self.name, how);
        let bytes = storage.read(&self.name).await?;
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
        storage: &Storage,
    ) -> anyhow::Result<T> {
        let parsed = serde_json::from_slice(&self.read(storage).await?);
        parsed.with_context(|| format!("this version cannot read {}/{}", storage.place, self.name))
    }
}

/// Reads and checks the parts of a file.
pub(super) async fn checksum_of_parts(
    storage: &Storage,
    parts: &[StoredFile],
) -> anyhow::Result<Checksummer> {
    let mut checksummer = Checksummer::default();
    for part in parts {
        checksummer.add(&part.read(storage).await?);
    }
    Ok(checksummer)
}

/// The content of `backup.sha256`, as `sha256sum` writes it.
pub(super) fn checksum_line(index: &[u8]) -> Vec<u8> {
    format!("{}  {INDEX_FILE}\n", Checksum::of(index)).into_bytes()
}

fn damaged(storage: &Storage, name: &str, how: &str) -> String {
    format!("the backup in {} is damaged: {name} {how}", storage.place)
}
