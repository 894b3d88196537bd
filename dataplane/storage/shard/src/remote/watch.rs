//! Gets the notices of one range from its leader.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use crate::notices::Watcher;
use crate::remote_range::RemoteRange;
use crate::wire::{RemoteRequest, Watched};

/// How long a call may take. A leader answers after half of this time at the latest.
const ANSWER_WAIT_MAX: Duration = Duration::from_secs(2);
/// Pause after a call without an answer.
const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// Runs until it is dropped.
pub(super) async fn watch(range: Arc<RemoteRange>, watcher: Arc<dyn Watcher>) {
    let (node, mut after) = (range.link.node_link.node.0, None);
    loop {
        let request = RemoteRequest::Watch { node, after };
        let Some(watched) = range.call_leader(request, ANSWER_WAIT_MAX).await else {
            sleep(RETRY_PAUSE).await;
            continue;
        };
        let (Watched::Notices { index, .. } | Watched::Lost { index, .. }) = watched;
        // First, so that the queries which the watcher causes see these commits.
        range.note_seen(index);
        after = Some(index);
        match watched {
            Watched::Notices { notices, .. } => watcher.notify(&notices),
            Watched::Lost { start, end, .. } => {
                // The range may have been split, and its other part needs a watch too.
                range.link.map_outdated.notify_one();
                watcher.note_lost(&start, end.as_deref());
            }
        }
    }
}
