//! Looks for damage in the background, so that it is found before a device meets it.
//!
//! Each replica reads its rows, which verifies their checksums. A checksum cannot show that a row is missing or outdated, so each
//! leader also compares digests with its replicas (`compare`). Both go through a range in bounded parts (`part`), with pauses.

mod compare;
mod part;

use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio::time::sleep;

use crate::replica::Replica;
use crate::running::open_engine::OpenEngine;
use crate::state::View;
use crate::wire::RowCursor;

/// The pause between two rounds through all replicas.
const ROUND_PAUSE: Duration = Duration::from_mins(10);

#[derive(Debug, Clone, Copy)]
enum Check {
    Checksums,
    Digests,
}

impl Check {
    /// Checksums are verified at once, because damage often comes with a restart. A comparison needs leaders.
    const fn first_round_after(self) -> Duration {
        match self {
            Self::Checksums => Duration::ZERO,
            Self::Digests => Duration::from_secs(20),
        }
    }

    /// The engine's own rows differ between replicas, and are saved only after several entries.
    const fn first_row(self) -> RowCursor {
        match self {
            Self::Checksums => RowCursor::Engine(Vec::new()),
            Self::Digests => RowCursor::Machine(Vec::new()),
        }
    }

    const fn part_pause(self) -> Duration {
        match self {
            Self::Checksums => Duration::from_secs(2),
            Self::Digests => Duration::from_secs(6),
        }
    }

    /// Returns where the next part begins. `None` at the end, and if the replica cannot be checked in this round.
    async fn part(self, replica: Arc<Replica>, from: RowCursor) -> Option<RowCursor> {
        match self {
            Self::Checksums => {
                let view = replica.state.view(View::verifying).ok()?;
                part::digest(&replica, view, from).await?.next
            }
            Self::Digests => replica.compare_part(from).await,
        }
    }
}

/// Starts the tasks. They end after the engine was closed or fenced.
pub(crate) fn start(engine: &Arc<OpenEngine>) {
    for check in [Check::Checksums, Check::Digests] {
        tokio::spawn(keep_checking(Arc::downgrade(engine), check));
    }
}

async fn keep_checking(engine: Weak<OpenEngine>, check: Check) {
    sleep(check.first_round_after()).await;
    while let Some(replicas) = replicas_of(&engine) {
        for replica in replicas {
            let mut from = check.first_row();
            while let Some(replica) = replica.upgrade()
                && let Some(next) = check.part(replica, from).await
            {
                from = next;
                sleep(check.part_pause()).await;
            }
        }
        sleep(ROUND_PAUSE).await;
    }
}

fn replicas_of(engine: &Weak<OpenEngine>) -> Option<Vec<Weak<Replica>>> {
    let engine = engine.upgrade()?;
    let is_over = engine.stores.lock().is_stopping || engine.setup.fence.is_tripped();
    (!is_over).then(|| engine.replicas().iter().map(Arc::downgrade).collect())
}
