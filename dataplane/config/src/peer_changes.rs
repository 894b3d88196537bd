//! Passes recent changes from one node to another.
//!
//! A peer takes them only if they continue exactly what it has applied itself. It is then where a push would have brought it.

use serde::{Deserialize, Serialize};
use tessera_tenancy::Change;

use crate::catch_up::ConfigVersion;
use crate::config::Config;
use crate::copy::CopyError;
use crate::copy_source::PAGE_BYTES;
use crate::history::AppliedPoint;
use crate::recent_changes::{BYTES_MAX, Write};

/// Changes that follow a point at which both nodes have been.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangesPage {
    after: AppliedPoint,
    changes: Vec<Change>,
    /// Where they lead.
    end: ConfigVersion,
}

impl Config {
    /// Answers a node whose recent points are `theirs`, the newest first. It waits while a push is applied.
    pub fn read_changes(&self, theirs: &[AppliedPoint]) -> Result<ChangesPage, CopyError> {
        let (writes, restores) = {
            let writer = self.writer()?;
            let writes = writer.recent_changes.behind(theirs, PAGE_BYTES);
            (writes, self.memory().read().restores)
        };
        let (first, last) = (writes.first().zip(writes.last())).ok_or(CopyError::MayDiffer)?;
        Ok(ChangesPage {
            after: first.after,
            changes: decode(&writes)?,
            end: ConfigVersion {
                point: last.end,
                restores,
            },
        })
    }

    /// Applies such a page like a push. No push stream may be open meanwhile. Blocks for the disk.
    pub fn apply_changes(&self, page: &ChangesPage) -> Result<(), CopyError> {
        let own = self.version().ok_or(CopyError::NoConfiguration)?.point;
        // Nodes group changes into writes differently, so the page may begin with some that are applied here.
        let applied = self
            .writer()?
            .recent_changes
            .behind(&[page.after], BYTES_MAX);
        let applied = decode(&applied)?;
        let is_known = page.after == own || !applied.is_empty();
        if !is_known || page.changes.len() <= applied.len() || !page.changes.starts_with(&applied) {
            return Err(CopyError::MayDiffer);
        }
        let end = page.end.point;
        self.apply(end.timeline, &page.changes, end.change)?;
        self.adopt_restores(page.end)?;
        Ok(self.sweep_step()?)
    }
}

fn decode(writes: &[Write]) -> Result<Vec<Change>, CopyError> {
    let mut changes = Vec::new();
    for write in writes {
        let read = serde_json::from_slice::<Vec<Change>>(&write.changes);
        changes.extend(read.map_err(|_unreadable| CopyError::MayDiffer)?);
    }
    Ok(changes)
}
