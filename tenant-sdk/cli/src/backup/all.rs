//! `tessera backup all`, which the package's timer and the chart's job run.

use std::path::PathBuf;

use anyhow::{Context as _, ensure};
use time::format_description::well_known::Rfc2822;
use time::{Duration, OffsetDateTime};

use super::calls::Calls;
use super::cluster::origin_of_backup;
use super::contents::Summary;
use super::database::DatabaseArgs;
use super::keys::KeysArgs;
use super::series::Series;
use super::storage::WriteArgs;
use super::take::{Installation, Source, take};
use crate::access::ApiArgs;
use crate::units::time_text;

#[derive(Debug, clap::Args)]
pub(super) struct AllArgs {
    /// A directory, or `s3://BUCKET/PREFIX`, for one installation. Each backup gets a directory in it, named after the time.
    #[arg(long, value_name = "PLACE")]
    to: String,
    /// Number of complete backups of the present cluster to keep. Default: all.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..))]
    keep: Option<u32>,
    /// Read the API key from this file, unless one is given.
    #[arg(long, value_name = "FILE")]
    api_key_file: Option<PathBuf>,
    #[command(flatten)]
    database: DatabaseArgs,
    #[command(flatten)]
    keys: KeysArgs,
    #[command(flatten)]
    write: WriteArgs,
}

impl AllArgs {
    pub(super) async fn run(self, api: &mut ApiArgs) -> anyhow::Result<Vec<Summary>> {
        if let Some(file) = &self.api_key_file {
            api.default_to_key_in(file)?;
        }
        let calls = Calls::new(api.client()?);
        // The dump comes last, but what would hinder it should show before hours of work.
        let database = &self.database.connect().await?;
        let head = calls.client.api().get_config_head().await?;
        database.expect_history(&head.timeline, 0).await?;
        let origin = origin_of_backup(&calls).await?;
        let series = Series(self.write.create(&self.to).await?);
        let keys = self.keys.for_backup(&series.0);
        let has_tenants = !calls
            .client
            .api()
            .list_tenants()
            .collect(1)
            .await?
            .is_empty();
        series.expect_own(origin, has_tenants).await?;
        let name = series.begin(checked_time(&calls).await?).await?;
        let storage = series.0.create_below(&name)?;
        let (source, installation) = (
            Source::Node(None),
            Installation {
                database,
                head,
                keys,
            },
        );
        let taken = take(&calls, &storage, (&source, origin), Some(installation)).await;
        if taken.is_err() {
            series.try_to_remove(&name).await;
        }
        let taken = taken.context("no backup was made, and the former ones are kept")?;
        if taken.is_complete() {
            series.mark_complete(&name).await?;
        }
        let tenants = taken.announce(&calls, &storage, &source).await;
        let pruned = match self.keep {
            Some(keep) => series.prune(&name, origin, keep).await,
            None => Ok(()),
        };
        tenants.and_then(|tenants| pruned.map(|()| tenants))
    }
}

/// Backups are ranked by their names. One from the future would be the newest for good.
async fn checked_time(calls: &Calls) -> anyhow::Result<OffsetDateTime> {
    let (theirs, now) = (calls.client.server_date().await?, OffsetDateTime::now_utc());
    if let Some(theirs) = theirs.and_then(|date| OffsetDateTime::parse(&date, &Rfc2822).ok()) {
        ensure!(
            (theirs - now).abs() < Duration::HOUR,
            "no backup was made: this machine has the time {} UTC, and the control plane {}. Correct the wrong clock",
            time_text(now),
            time_text(theirs)
        );
    }
    Ok(now)
}
