//! The backups that `tessera backup all` keeps in one place. Each has a folder that is named after its start.
//!
//! The stage of a backup shows in files that are never encrypted, so old ones can be removed without the private key.
//! Nothing is locked. Instead, a command removes only backups that began before its own, and leaves those that may still run.

use anyhow::{Context as _, ensure};
use time::format_description::BorrowedFormatItem;
use time::macros::format_description;
use time::{Duration, OffsetDateTime, PrimitiveDateTime};

use super::contents::{BEGUN_FILE, CHECKSUM_FILE};
use super::storage::Storage;
use crate::output::note;

/// The name of a backup's folder. Such names sort by time.
const NAME: &[BorrowedFormatItem<'_>] =
    format_description!("[year]-[month]-[day]T[hour]-[minute]-[second].[subsecond digits:3]Z");
/// An empty file, which says that a finished backup lacks nothing.
const COMPLETE_FILE: &str = "complete";
/// After this time, the command of an unfinished backup is taken for dead.
const ABANDONED_AFTER: Duration = Duration::DAY;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stage {
    Unfinished,
    /// It is finished, but lacks a tenant.
    Incomplete,
    Complete,
}

/// A place with backups. Whatever has another kind of name there is left alone.
#[derive(Debug)]
pub(super) struct Series(pub(super) Storage);

impl Series {
    /// Makes room by removing abandoned backups, and returns the name for a new one.
    pub(super) async fn begin(&self, now: OffsetDateTime) -> anyhow::Result<String> {
        let limit = (now - ABANDONED_AFTER).format(NAME)?;
        for (name, stage) in self.newest_first().await? {
            if stage == Stage::Unfinished && name < limit {
                self.try_to_remove(&name).await;
            }
        }
        Ok(now.format(NAME)?)
    }

    pub(super) async fn mark_complete(&self, name: &str) -> anyhow::Result<()> {
        let backup = self.0.below(name);
        ensure!(
            backup.read_stored(BEGUN_FILE).await?.is_some(),
            "the backup in {} was removed while it ran",
            backup.place
        );
        backup.write_stored(COMPLETE_FILE, Vec::new()).await
    }

    /// Of `own` and those before it, keeps the `keep` newest complete backups, and the `keep` newest finished ones.
    pub(super) async fn prune(&self, own: &str, keep: u32) -> anyhow::Result<()> {
        let (mut finished, mut complete) = (0, 0);
        for (name, stage) in self.newest_first().await? {
            if name.as_str() > own || stage == Stage::Unfinished {
                continue;
            }
            finished += 1;
            complete += u32::from(stage == Stage::Complete);
            let rank = if stage == Stage::Complete {
                complete
            } else {
                finished
            };
            if rank > keep {
                self.remove(&name).await?;
            }
        }
        Ok(())
    }

    pub(super) async fn newest_complete(&self) -> anyhow::Result<Storage> {
        let mut all = self.newest_first().await?.into_iter();
        let found = all.find(|(_, stage)| *stage == Stage::Complete);
        let none = || {
            format!(
                "{} has no complete backup of `tessera backup all`",
                self.0.place
            )
        };
        let newest = self.0.below(&found.with_context(none)?.0);
        note(&format!("the newest complete backup is {}", newest.place));
        Ok(newest)
    }

    /// For unfinished backups. A later command tries again.
    pub(super) async fn try_to_remove(&self, name: &str) {
        if let Err(error) = self.remove(name).await {
            note(&format!("warning: {error:#}"));
        }
    }

    async fn remove(&self, name: &str) -> anyhow::Result<()> {
        let backup = self.0.below(name);
        // With these first, a backup that is half removed counts as unfinished.
        let removed = backup.remove_all(&[CHECKSUM_FILE, BEGUN_FILE]).await;
        removed.with_context(|| format!("removing {}", backup.place))?;
        note(&format!("removed {}", backup.place));
        Ok(())
    }

    async fn newest_first(&self) -> anyhow::Result<Vec<(String, Stage)>> {
        let names = self.0.folders().await;
        let mut names = names.with_context(|| format!("listing {}", self.0.place))?;
        names.retain(|name| PrimitiveDateTime::parse(name, NAME).is_ok());
        names.sort_unstable();
        let mut found = Vec::new();
        for name in names.into_iter().rev() {
            let backup = self.0.below(&name);
            let stage = if backup.read_stored(CHECKSUM_FILE).await?.is_none() {
                Stage::Unfinished
            } else if backup.read_stored(COMPLETE_FILE).await?.is_none() {
                Stage::Incomplete
            } else {
                Stage::Complete
            };
            found.push((name, stage));
        }
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Does what a command does at this hour, and returns the stages that are left by their first letters, oldest first.
    async fn run(series: &Series, hour: i64, stage: Stage) -> String {
        let now = OffsetDateTime::UNIX_EPOCH + Duration::hours(hour);
        let name = series.begin(now).await.unwrap();
        let backup = series.0.below(&name);
        backup.write_stored(BEGUN_FILE, Vec::new()).await.unwrap();
        if stage != Stage::Unfinished {
            backup
                .write_stored(CHECKSUM_FILE, Vec::new())
                .await
                .unwrap();
            if stage == Stage::Complete {
                series.mark_complete(&name).await.unwrap();
            }
            series.prune(&name, 2).await.unwrap();
        }
        let left = series.newest_first().await.unwrap().into_iter().rev();
        left.map(|(_, stage)| format!("{stage:?}").remove(0))
            .collect()
    }

    #[tokio::test]
    async fn only_a_newer_complete_backup_pushes_a_complete_one_out() {
        let temp = tempfile::tempdir().unwrap();
        std::fs::create_dir(temp.path().join("1969-12-24")).unwrap();
        let series = Series(Storage::in_folder(temp.path().to_str().unwrap()).unwrap());
        for (hour, stage, left) in [
            (1, Stage::Complete, "C"),
            (2, Stage::Complete, "CC"),
            (3, Stage::Complete, "CC"),
            (4, Stage::Unfinished, "CCU"),
            (5, Stage::Incomplete, "CCUI"),
            (6, Stage::Incomplete, "CCUII"),
            (7, Stage::Incomplete, "CCUII"),
            (30, Stage::Complete, "CIC"),
            (31, Stage::Complete, "CC"),
            // The clock has gone back.
            (8, Stage::Complete, "CCC"),
            (32, Stage::Incomplete, "CCI"),
        ] {
            assert_eq!(run(&series, hour, stage).await, left, "at hour {hour}");
        }
        let newest = series.newest_complete().await.unwrap().place;
        assert!(newest.ends_with("/1970-01-02T07-00-00.000Z"), "{newest}");
        assert!(
            series
                .mark_complete("1970-01-01T04-00-00.000Z")
                .await
                .is_err()
        );
        assert!(temp.path().join("1969-12-24").exists());
    }
}
