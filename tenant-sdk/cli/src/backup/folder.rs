//! The files of one tenant. A small tenant has them in a pack, because writing a file costs more than backing it up.
//!
//! A pack has one line of JSON for each tenant: an object with the content of each file in base64, by name. The index names
//! the bytes of each line, and the files have their checksums as all others do. So a damaged line spoils no other tenant.

use std::collections::BTreeMap;

use anyhow::Context as _;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde::{Deserialize, Serialize};
use tessera_tenancy::TenantId;

use super::storage::Storage;

/// Tenants of one pack. An interrupted backup loses at most so many small ones.
pub(super) const TENANTS_PER_PACK: usize = 256;

/// The contents of files, by name.
type Files = BTreeMap<String, Vec<u8>>;

/// Reads and writes the files of one tenant, wherever they are.
#[derive(Debug)]
pub(super) struct Folder<'a> {
    storage: &'a Storage,
    form: Form,
}

#[derive(Debug)]
enum Form {
    /// Each is a file of the storage.
    Plain,
    /// They wait in memory for their pack.
    Packing(Files),
    /// They were read from this pack.
    Packed(String, Files),
}

/// Where the line of a tenant is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct PackLine {
    pack: String,
    offset: usize,
    bytes: usize,
}

/// One pack, in memory.
#[derive(Debug)]
pub(super) struct Pack {
    name: String,
    bytes: Vec<u8>,
}

impl<'a> Folder<'a> {
    pub(super) const fn plain(storage: &'a Storage) -> Self {
        Self::new(storage, Form::Plain)
    }

    /// An empty folder that keeps its files for a pack.
    pub(super) const fn for_pack(storage: &'a Storage) -> Self {
        Self::new(storage, Form::Packing(Files::new()))
    }

    const fn new(storage: &'a Storage, form: Form) -> Self {
        Self { storage, form }
    }

    /// `None`: there is no such file.
    pub(super) async fn read(&self, name: &str) -> anyhow::Result<Option<Vec<u8>>> {
        match &self.form {
            Form::Plain => self.storage.read(name).await,
            Form::Packing(files) | Form::Packed(_, files) => Ok(files.get(name).cloned()),
        }
    }

    pub(super) async fn write(&mut self, name: &str, bytes: Vec<u8>) -> anyhow::Result<()> {
        match &mut self.form {
            Form::Plain => self.storage.write(name, bytes).await?,
            Form::Packing(files) | Form::Packed(_, files) => {
                files.insert(name.to_owned(), bytes);
            }
        }
        Ok(())
    }

    /// Whose files were read from a pack. Their names begin with the tenant.
    pub(super) fn packed_tenant(&self) -> Option<TenantId> {
        let Form::Packed(_, files) = &self.form else {
            return None;
        };
        files.keys().next()?.split_once('/')?.0.parse().ok()
    }

    /// The place of the backup, as the operator has named it.
    pub(super) fn place(&self) -> &str {
        &self.storage.place
    }

    /// The error for one of its files.
    pub(super) fn damaged(&self, name: &str, how: &str) -> String {
        match &self.form {
            Form::Packed(pack, _) => self.storage.damaged(&format!("{name} in {pack}"), how),
            Form::Plain | Form::Packing(_) => self.storage.damaged(name, how),
        }
    }
}

impl PackLine {
    /// The name of its pack.
    pub(super) fn pack(&self) -> &str {
        &self.pack
    }
}

impl Pack {
    /// The name of the pack with this number. A backup has them without gaps, from 0.
    pub(super) fn name_of(number: usize) -> String {
        format!("pack-{number:06}.jsonl")
    }

    pub(super) const fn new(name: String) -> Self {
        let bytes = Vec::new();
        Self { name, bytes }
    }

    /// `None`: there is no such pack.
    pub(super) async fn read(storage: &Storage, name: String) -> anyhow::Result<Option<Self>> {
        let bytes = storage.read(&name).await?;
        Ok(bytes.map(|bytes| Self { name, bytes }))
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// Adds the files that a folder has kept for a pack. `None`: it has written them itself.
    pub(super) fn add(&mut self, folder: &Folder<'_>) -> anyhow::Result<Option<PackLine>> {
        let Form::Packing(files) = &folder.form else {
            return Ok(None);
        };
        let encoded = files
            .iter()
            .map(|(name, bytes)| (name, BASE64.encode(bytes)));
        let offset = self.bytes.len();
        serde_json::to_writer(&mut self.bytes, &encoded.collect::<BTreeMap<_, _>>())?;
        self.bytes.push(b'\n');
        Ok(Some(self.line(offset, self.bytes.len() - offset)))
    }

    /// Returns whether it has written the pack. An empty one is not written.
    pub(super) async fn write(self, storage: &Storage) -> anyhow::Result<bool> {
        if self.bytes.is_empty() {
            return Ok(false);
        }
        storage.write(&self.name, self.bytes).await?;
        Ok(true)
    }

    /// All its lines.
    pub(super) fn lines(&self) -> impl Iterator<Item = PackLine> {
        let lines = self.bytes.split_inclusive(|byte| *byte == b'\n');
        lines.scan(0, |end, line| {
            *end += line.len();
            Some(self.line(*end - line.len(), line.len()))
        })
    }

    /// The files of one line.
    pub(super) fn folder<'a>(
        &self,
        storage: &'a Storage,
        line: &PackLine,
    ) -> anyhow::Result<Folder<'a>> {
        let files = self.decode(line).with_context(|| {
            let how = format!("has no readable line at byte {}", line.offset);
            storage.damaged(&self.name, &how)
        })?;
        Ok(Folder::new(storage, Form::Packed(self.name.clone(), files)))
    }

    fn decode(&self, line: &PackLine) -> Option<Files> {
        let json = self.bytes.get(line.offset..)?.get(..line.bytes)?;
        let encoded: BTreeMap<String, String> = serde_json::from_slice(json).ok()?;
        let decode = |(name, base64)| Some((name, BASE64.decode(base64).ok()?));
        encoded.into_iter().map(decode).collect()
    }

    fn line(&self, offset: usize, bytes: usize) -> PackLine {
        let pack = self.name.clone();
        PackLine {
            pack,
            offset,
            bytes,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn folder_with<'a>(storage: &'a Storage, files: &[(&str, &[u8])]) -> Folder<'a> {
        let mut folder = Folder::for_pack(storage);
        for (name, bytes) in files {
            folder.write(name, bytes.to_vec()).await.unwrap();
        }
        folder
    }

    fn storage(temp: &tempfile::TempDir) -> Storage {
        Storage::in_folder(temp.path().to_str().unwrap()).unwrap()
    }

    #[tokio::test]
    async fn a_pack_has_the_form_that_the_module_describes_and_a_damaged_line_spoils_no_other() {
        let temp = tempfile::tempdir().unwrap();
        let (storage, mut pack) = (storage(&temp), Pack::new(Pack::name_of(7)));
        let first = folder_with(&storage, &[("a/x", b"one"), ("a/y", b"")]).await;
        let second = folder_with(&storage, &[("b/x", b"two")]).await;
        let lines = [first, second].map(|folder| pack.add(&folder).unwrap().unwrap());
        assert_eq!(
            pack.bytes,
            b"{\"a/x\":\"b25l\",\"a/y\":\"\"}\n{\"b/x\":\"dHdv\"}\n"
        );
        let golden = r#"{"pack":"pack-000007.jsonl","offset":24,"bytes":15}"#;
        assert_eq!(serde_json::to_string(&lines[1]).unwrap(), golden);
        assert_eq!(pack.lines().collect::<Vec<_>>(), lines);
        assert_eq!(std::fs::read_dir(temp.path()).unwrap().count(), 0);

        pack.bytes[9] = b'\n';
        let error = pack.folder(&storage, &lines[0]).unwrap_err().to_string();
        assert!(error.ends_with("damaged: pack-000007.jsonl has no readable line at byte 0"));
        let other = pack.folder(&storage, &lines[1]).unwrap();
        assert_eq!(other.read("b/x").await.unwrap().unwrap(), b"two");
        pack.bytes.truncate(30);
        assert!(pack.folder(&storage, &lines[1]).is_err());
    }
}
