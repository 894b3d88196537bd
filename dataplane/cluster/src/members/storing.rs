//! Writes the list of members. This is a task of its own, so that a slow disk does not delay the detector.

use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use super::Inner;

/// The pause after a failed write.
const REPEAT_AFTER: Duration = Duration::from_secs(1);

impl Inner {
    pub(super) async fn keep_stored(self: Arc<Self>) {
        loop {
            self.unstored.notified().await;
            while let Err(error) = self.store().await {
                if self.file_outage.note_failure() {
                    tracing::warn!(%error, "the list of members cannot be stored");
                }
                tokio::time::sleep(REPEAT_AFTER).await;
            }
            if let Some(lasted) = self.file_outage.note_success() {
                tracing::warn!(?lasted, "the list of members is stored again");
            }
        }
    }

    /// An advanced life is on the disk before anybody hears of it. Otherwise a crash would look like a restored disk.
    async fn store(self: &Arc<Self>) -> Result<(), String> {
        let (mut list, must_advance) = {
            let mut state = self.state.lock();
            (state.list.clone(), std::mem::take(&mut state.must_advance))
        };
        let advanced = self
            .link
            .life()
            .advanced(UNIX_EPOCH.elapsed().unwrap_or_default());
        if must_advance {
            list.set_life(advanced);
        }
        let inner = Arc::clone(self);
        let written = self
            .link
            .spawn_blocking(move || inner.file.write(&list.all()))
            .await;
        written
            .map_err(|panic| panic.to_string())?
            .map_err(|error| error.to_string())?;
        if must_advance {
            self.link.set_life(advanced);
            self.state.lock().list.set_life(advanced);
            self.tell_own_record();
        }
        Ok(())
    }
}
