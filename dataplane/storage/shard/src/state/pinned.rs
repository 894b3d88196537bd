//! The rows of a group as they were at one log index, so that replicas can compare them while commands go on.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::state::rows::View;

/// The command at which each replica pins its rows. Its scope is the group, and its answer is its log index. No command of a
/// store begins like this.
pub(crate) const PIN_COMMAND: &[u8] = b"\xfdpin";
/// A view keeps pages of the file in use, so one that nobody asks for is released after this time.
const KEPT_FOR: Duration = Duration::from_secs(5);

/// At most one view, with its log index and the time at which it was pinned.
#[derive(Default)]
pub(crate) struct PinnedView(Mutex<Option<(View, u64, Instant)>>);

impl PinnedView {
    pub(super) fn pin(&self, view: View, index: u64) {
        *self.0.lock() = Some((view, index, Instant::now()));
    }

    /// `None` if the rows at this index are not pinned.
    pub(crate) fn take(&self, index: u64) -> Option<View> {
        let taken = self.0.lock().take_if(|(_, at, _)| *at == index);
        taken.map(|(view, ..)| view)
    }

    pub(crate) fn release_if_old(&self) {
        self.0
            .lock()
            .take_if(|(.., since)| since.elapsed() >= KEPT_FOR);
    }

    pub(super) fn release(&self) {
        self.0.lock().take();
    }
}
