//! Writes the files of an export into a folder with another name, which is removed unless it is finished.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{BufWriter, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use serde::Serialize;
use serde_json::Value;
use tempfile::TempDir;

use crate::output::{json_line, json_text, note};

/// Time between two lines about the progress. A shorter export prints none.
const PROGRESS_EVERY: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(super) struct Folder {
    unfinished: TempDir,
    target: PathBuf,
    files: BTreeMap<&'static str, BufWriter<File>>,
    records: BTreeMap<&'static str, u64>,
    told_at: Instant,
}

impl Folder {
    pub(super) fn create(target: &Path) -> anyhow::Result<Self> {
        let shown = target.display();
        ensure!(
            target.symlink_metadata().is_err(),
            "{shown} exists, and is never overwritten: choose another folder"
        );
        let target = std::path::absolute(target)?;
        let mut builder = tempfile::Builder::new();
        // Payloads are for the owner alone, until that passes them on.
        #[cfg(unix)]
        builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700));
        let builder = builder.prefix("unfinished-export-");
        let unfinished = builder.tempdir_in(target.parent().unwrap_or(&target));
        Ok(Self {
            unfinished: unfinished.with_context(|| format!("creating {shown}"))?,
            target,
            files: BTreeMap::new(),
            records: BTreeMap::new(),
            told_at: Instant::now(),
        })
    }

    /// The lines of each file that has one record in a line.
    pub(super) const fn records(&self) -> &BTreeMap<&'static str, u64> {
        &self.records
    }

    pub(super) fn write_json(
        &mut self,
        name: &'static str,
        value: &impl Serialize,
    ) -> anyhow::Result<()> {
        self.open(name)?;
        self.write(name, &json_text(value)?)
    }

    /// Creates a file for [`Self::add`]. It exists also without records.
    pub(super) fn begin(&mut self, name: &'static str) -> anyhow::Result<()> {
        self.records.insert(name, 0);
        self.open(name)
    }

    pub(super) fn add(&mut self, name: &'static str, record: &Value) -> anyhow::Result<()> {
        self.write(name, &json_line(record)?)?;
        let count = self.records.entry(name).or_default();
        *count += 1;
        if self.told_at.elapsed() >= PROGRESS_EVERY {
            note(&format!("{name}: {count} records so far"));
            self.told_at = Instant::now();
        }
        Ok(())
    }

    /// The tenant may be deleted as soon as this returns, so all is on disk by then.
    pub(super) fn finish(mut self) -> anyhow::Result<()> {
        for (name, file) in &mut self.files {
            let synced = file.flush().and_then(|()| file.get_ref().sync_all());
            synced.with_context(|| format!("writing {name}"))?;
        }
        self.files.clear();
        let creating = || format!("creating {}", self.target.display());
        sync_folder(self.unfinished.path()).with_context(creating)?;
        fs::rename(self.unfinished.path(), &self.target).with_context(creating)?;
        sync_folder(self.target.parent().unwrap_or(&self.target)).with_context(creating)
    }

    fn open(&mut self, name: &'static str) -> anyhow::Result<()> {
        let file = File::create_new(self.unfinished.path().join(name));
        let file = file.with_context(|| format!("creating {name}"))?;
        self.files.insert(name, BufWriter::new(file));
        Ok(())
    }

    fn write(&mut self, name: &str, json: &str) -> anyhow::Result<()> {
        let writing = || format!("writing {name}");
        let file = self.files.get_mut(name).with_context(writing)?;
        writeln!(file, "{json}").with_context(writing)
    }
}

/// Only Unix can open a folder as a file.
fn sync_folder(folder: &Path) -> std::io::Result<()> {
    match cfg!(unix) {
        true => File::open(folder)?.sync_all(),
        false => Ok(()),
    }
}
