//! The writer of a state file's checkpoints. It has a thread of its own, so that entries are applied meanwhile.

use std::sync::Arc;

use tokio::time::Instant;

use crate::runtime::workers::Work;
use crate::state::file::StateFile;

/// Makes each checkpoint when it is due.
pub(super) struct CheckpointWriter(pub(super) Arc<StateFile>);

impl Work for CheckpointWriter {
    /// An item only makes the writer look at the time of the next checkpoint again.
    type Item = ();
    type Done = ();

    fn due_at(&self) -> Option<Instant> {
        self.0.checkpoint_at()
    }

    fn work(&mut self, _wakeups: Vec<()>) {
        let advance = || self.0.advance_checkpoint();
        // An error has fenced the node.
        drop(self.0.guarded("committing state", advance));
    }

    fn finish(&mut self, (): ()) {}
}
