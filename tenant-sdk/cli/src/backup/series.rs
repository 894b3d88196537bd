//! The backups that `tessera backup all` keeps in one place. Each has a folder that is named after its start.
//!
//! The stage of a backup shows in files that are never encrypted, so old ones can be removed without the private key.
//! Nothing is locked. Instead, a command removes only backups that began before its own, and leaves those that may still run.

use anyhow::{Context as _, ensure};
use time::format_description::BorrowedFormatItem;
use time::macros::format_description;
use time::{Duration, OffsetDateTime, PrimitiveDateTime};

use super::cluster::Origin;
use super::contents::{BEGUN_FILE, CHECKSUM_FILE};
use super::encryption::encrypted_name;
use super::keys::SERVER_KEY;
use super::storage::Storage;
use super::take::Begun;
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
    /// Refuses a place of another installation. The backup of a new, empty one would become the newest there.
    pub(super) async fn expect_own(
        &self,
        own: Option<Origin>,
        has_tenants: bool,
    ) -> anyhow::Result<()> {
        let mut all = self.newest_first().await?.into_iter();
        let Some((name, _)) = all.find(|(_, stage)| *stage == Stage::Complete) else {
            return Ok(());
        };
        let is_own = match (self.origin_of(&name).await?, own) {
            (Some(found), Some(own)) => found.database == own.database,
            (None, _) | (_, None) => has_tenants,
        };
        ensure!(
            is_own,
            "no backup was made: {} has the backups of another installation. Restore that one, or choose another place",
            self.0.place
        );
        Ok(())
    }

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

    /// Of `own` and those of its cluster before it, keeps the `keep` newest complete backups, and the `keep` newest finished ones.
    /// Those of a former cluster may be all that is left of its data, and the newest one with keys may be their only copy.
    pub(super) async fn prune(
        &self,
        own: &str,
        origin: Option<Origin>,
        keep: u32,
    ) -> anyhow::Result<()> {
        let (mut finished, mut complete, mut others) = (0, 0, Vec::new());
        let mut has_kept_keys = false;
        for (name, stage) in self.newest_first().await? {
            if name.as_str() > own || stage == Stage::Unfinished {
                continue;
            }
            let found = self.origin_of(&name).await?;
            // Before its first node, an installation had no data to lose.
            let without_nodes = origin.map(|origin| Origin {
                cluster: None,
                ..origin
            });
            if found != origin && found != without_nodes {
                others.push(name);
                continue;
            }
            finished += 1;
            complete += u32::from(stage == Stage::Complete);
            let rank = if stage == Stage::Complete {
                complete
            } else {
                finished
            };
            let keeps_keys = !has_kept_keys
                && self
                    .0
                    .below(&name)
                    .read_stored(&encrypted_name(SERVER_KEY))
                    .await?
                    .is_some();
            has_kept_keys |= keeps_keys;
            if rank > keep && !keeps_keys {
                self.remove(&name).await?;
            }
        }
        if let Some(newest) = others.first() {
            note(&format!(
                "kept {} backups up to {newest}, which are of a former cluster or version: remove them when you no longer need them",
                others.len()
            ));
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

    async fn origin_of(&self, name: &str) -> anyhow::Result<Option<Origin>> {
        let begun = self.0.below(name).read_stored(BEGUN_FILE).await?;
        let begun = begun.and_then(|bytes| serde_json::from_slice::<Begun>(&bytes).ok());
        Ok(begun.and_then(|begun| begun.origin))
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
            series.prune(&name, None, 2).await.unwrap();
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

    #[tokio::test]
    async fn backups_without_keys_do_not_push_out_the_last_one_that_has_them() {
        let temp = tempfile::tempdir().unwrap();
        let series = Series(Storage::in_folder(temp.path().to_str().unwrap()).unwrap());
        run(&series, 1, Stage::Complete).await;
        let first = series.newest_complete().await.unwrap();
        first
            .write_stored("server.key.age", Vec::new())
            .await
            .unwrap();
        for (hour, left) in [(2, "CC"), (3, "CCC"), (4, "CCC")] {
            assert_eq!(run(&series, hour, Stage::Complete).await, left);
        }
    }
}
