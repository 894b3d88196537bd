//! One address at which keys are published: what it gave last, and when it may be read again.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_login_methods::token::has_public_keys;
use tessera_outage::Outage;
use tessera_tenancy::{ObjectId, TenantId};
use tokio::sync::watch;
use tokio::time::Instant;

use super::BETWEEN_READS;

/// How long a device waits for keys that are not there yet.
const WAIT_MAX: Duration = Duration::from_secs(5);
/// The pause after the first read, if that gave no keys. It doubles up to [`BETWEEN_READS`].
const FIRST_PAUSE: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct KeyAddress {
    state: Mutex<State>,
    /// How many reads have ended, with or without success.
    reads_ended: watch::Sender<u32>,
    outage: Outage,
}

#[derive(Debug, Default)]
struct State {
    /// The last good keys since the node started.
    text: Option<Arc<str>>,
    reads_begun: u32,
    last_begun: Option<Instant>,
}

impl KeyAddress {
    pub(super) fn text(&self) -> Option<Arc<str>> {
        self.state.lock().text.clone()
    }

    /// Whether any read has ended.
    pub(super) fn was_tried(&self) -> bool {
        *self.reads_ended.borrow() > 0
    }

    /// Whether the caller is to read it now. Keys that it has given are good for `fresh_for`.
    pub(super) fn begin_read(&self, fresh_for: Duration) -> bool {
        let (mut state, now) = (self.state.lock(), Instant::now());
        let pause = match state.text {
            Some(_) => fresh_for,
            None => {
                let factor = 2_u32.saturating_pow(state.reads_begun.saturating_sub(1));
                FIRST_PAUSE.saturating_mul(factor).min(BETWEEN_READS)
            }
        };
        let is_due = state.reads_begun == *self.reads_ended.borrow()
            && state.last_begun.is_none_or(|last| now >= last + pause);
        if is_due {
            state.reads_begun = state.reads_begun.saturating_add(1);
            state.last_begun = Some(now);
        }
        is_due
    }

    /// Takes the outcome of a read. The log names the issuer that it was made for.
    pub(super) fn take(
        &self,
        read: Result<String, String>,
        (tenant, issuer): (TenantId, ObjectId),
    ) {
        let read = read.and_then(|text| match has_public_keys(&text) {
            true => Ok(text),
            false => Err("the response has no key that can be used".to_owned()),
        });
        match read {
            Ok(text) => {
                if let Some(lasted) = self.outage.note_success() {
                    tracing::warn!(%tenant, %issuer, ?lasted, "the keys of a token issuer can be read again");
                }
                self.state.lock().text = Some(text.into());
            }
            Err(error) if self.outage.note_failure() => {
                tracing::warn!(%tenant, %issuer, %error, "the keys of a token issuer cannot be read");
            }
            Err(_logged) => {}
        }
    }

    pub(super) fn end_read(&self) {
        self.reads_ended
            .send_modify(|ended| *ended = ended.saturating_add(1));
    }

    /// Returns when it is not being read any more, or after [`WAIT_MAX`].
    pub(super) async fn until_read(&self) {
        let begun = self.state.lock().reads_begun;
        let mut ended = self.reads_ended.subscribe();
        let ended = ended.wait_for(|ended| *ended >= begun);
        if tokio::time::timeout(WAIT_MAX, ended).await.is_err() {
            tracing::debug!("the keys of a token issuer are still being read");
        }
    }
}
