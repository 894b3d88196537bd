//! `tessera backup all`, which the package's timer and the chart's job run.

use std::path::PathBuf;

use anyhow::Context as _;
use time::OffsetDateTime;

use super::calls::Calls;
use super::contents::Summary;
use super::database::DatabaseArgs;
use super::series::Series;
use super::storage::WriteArgs;
use super::take::{Source, take};
use crate::access::ApiArgs;

#[derive(Debug, clap::Args)]
pub(super) struct AllArgs {
    /// A directory, or `s3://BUCKET/PREFIX`, for one installation. Each backup gets a directory in it, named after the time.
    #[arg(long, value_name = "PLACE")]
    to: String,
    /// Number of complete backups to keep. Default: all.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..))]
    keep: Option<u32>,
    /// Read the API key from this file, unless one is given.
    #[arg(long, value_name = "FILE")]
    api_key_file: Option<PathBuf>,
    #[command(flatten)]
    database: DatabaseArgs,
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
        let database = self.database.connect().await?;
        let series = Series(self.write.create(&self.to).await?);
        let name = series.begin(OffsetDateTime::now_utc()).await?;
        let storage = series.0.create_below(&name)?;
        let source = Source::Node(None);
        let taken = take(&calls, &storage, &source, Some(&database)).await;
        if taken.is_err() {
            series.try_to_remove(&name).await;
        }
        let taken = taken.context("no backup was made, and the former ones are kept")?;
        if taken.is_complete() {
            series.mark_complete(&name).await?;
        }
        let tenants = taken.announce(&calls, &storage, &source).await;
        let pruned = match self.keep {
            Some(keep) => series.prune(&name, keep).await,
            None => Ok(()),
        };
        tenants.and_then(|tenants| pruned.map(|()| tenants))
    }
}
