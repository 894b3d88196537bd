//! The options that name a backup to read.

use std::path::PathBuf;

use super::contents::Backup;
use super::series::Series;
use super::storage::{S3Args, Storage};

#[derive(Debug, clap::Args)]
pub(super) struct FromArgs {
    /// The backup: a directory, or `s3://BUCKET/PREFIX`.
    #[arg(long, value_name = "PLACE")]
    from: String,
    /// Use the latest complete backup that `backup all` wrote to this location.
    #[arg(long)]
    newest: bool,
    /// Private key file for an encrypted backup, from `age-keygen`.
    #[arg(long, value_name = "FILE")]
    identity: Option<PathBuf>,
    #[command(flatten)]
    s3: S3Args,
}

impl FromArgs {
    pub(super) async fn open(&self) -> anyhow::Result<Backup> {
        let mut storage = Storage::open(&self.from, &self.s3)?;
        if self.newest {
            storage = Series(storage).newest_complete().await?;
        }
        Backup::open(storage, self.identity.clone()).await
    }
}
