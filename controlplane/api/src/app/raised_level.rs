//! The level to which the operator has raised the cluster, according to the check-ins of its nodes.

use std::time::Instant;

use tessera_tenancy::ClusterLevel;
use tokio::sync::watch;

#[derive(Debug, Default)]
pub(crate) struct RaisedLevel(watch::Sender<Reading>);

#[derive(Debug, Default)]
struct Reading {
    began_at: Option<Instant>,
    level: Option<ClusterLevel>,
}

impl RaisedLevel {
    /// `None`: there is no node yet, or none of a version that tells the level.
    pub(crate) fn get(&self) -> Option<ClusterLevel> {
        self.0.borrow().level
    }

    /// Takes what the database has said, unless a read that began later has told it already.
    pub(crate) fn set(&self, level: Option<ClusterLevel>, read_at: Instant) {
        let began_at = Some(read_at);
        self.0.send_modify(|last| {
            if last.began_at <= began_at {
                *last = Reading { began_at, level };
            }
        });
    }

    pub(crate) fn is_below(&self, needed: ClusterLevel) -> bool {
        self.get().is_some_and(|level| level < needed)
    }

    pub(crate) async fn wait_for(&self, needed: ClusterLevel) {
        let mut readings = self.0.subscribe();
        while self.is_below(needed) && readings.changed().await.is_ok() {}
    }
}
