//! Times the syncs of a plain file beside the measurements. If they stall too, the disk is the cause, and not the broker.

use std::os::unix::fs::FileExt as _;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context as _;
use tokio::time::sleep;

use super::figure::{Figure, Unit};

/// So seldom that no broker feels it.
const PAUSE: Duration = Duration::from_millis(100);

/// The longest sync so far.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct DiskProbe(Duration);

impl DiskProbe {
    /// Overwrites and syncs one block in the folder for temporary files, until `work` is done.
    pub(super) async fn beside<T>(
        &mut self,
        work: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<T> {
        tokio::select! {
            done = work => done,
            failed = self.keep_syncing() => match failed.context("syncing a plain file")? {},
        }
    }

    async fn keep_syncing(&mut self) -> anyhow::Result<std::convert::Infallible> {
        let file = Arc::new(tempfile::tempfile()?);
        loop {
            let file = Arc::clone(&file);
            let syncing = tokio::task::spawn_blocking(move || {
                let began = Instant::now();
                file.write_all_at(&[1; 4_096], 0)?;
                file.sync_data().map(|()| began.elapsed())
            });
            self.0 = self.0.max(syncing.await??);
            sleep(PAUSE).await;
        }
    }

    /// `None`: nothing was measured.
    pub(super) fn figure(self) -> Option<Figure> {
        (!self.0.is_zero()).then(|| Figure {
            name: "Longest sync of a plain file beside the measurements of a round".to_owned(),
            unit: Unit::Microseconds,
            value: self.0.as_secs_f64() * 1e6,
        })
    }
}
