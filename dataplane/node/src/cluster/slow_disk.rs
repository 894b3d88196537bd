//! Notices a slow disk, and decides what its node stops doing, so that the other nodes do not wait for it.
//!
//! ```text
//! syncs are slow for 1 s ─> others lead ─> 2 s: quarantine ─> 5 s: the leases are over, and devices go to other nodes
//! ```
//! So a shorter stall costs no connection. Time is counted in rounds, so that a paused process does not look like a slow disk.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tessera_frontend::Drain;
use tessera_shard::{Layout, Role};
use tessera_tenancy::NodeId;

const PROBE_FILE: &str = "disk-probe";
const PROBE_PAUSE: Duration = Duration::from_secs(1);
const SLOW_SYNC: Duration = Duration::from_millis(250);
const ROUNDS_PER_SECOND: u128 = 1_000 / Drain::ROUND_PAUSE.as_millis();
const SLOW_AFTER: u128 = ROUNDS_PER_SECOND;
const QUARANTINE_AFTER: u128 = 2 * ROUNDS_PER_SECOND;
const LEASES_LOST_AFTER: u128 = 5 * ROUNDS_PER_SECOND;
const RECOVERED_AFTER: u128 = 20 * ROUNDS_PER_SECOND;

/// Syncs a small file again and again. Otherwise an idle node would learn of a slow disk only when a device waits for it.
#[derive(Debug, Clone)]
pub(super) struct DiskProbe {
    pub(super) data_dir: PathBuf,
    syncs: Arc<Mutex<Syncs>>,
}

#[derive(Debug, Default)]
struct Syncs {
    last_took: Duration,
    running_since: Option<Instant>,
}

impl DiskProbe {
    pub(super) fn new(data_dir: &Path) -> Self {
        Self {
            data_dir: data_dir.to_owned(),
            syncs: Arc::default(),
        }
    }

    /// How long the last sync took, or the running one if that is longer.
    pub(super) fn latency(&self) -> Duration {
        let syncs = self.syncs.lock();
        let running = syncs.running_since.map(|since| since.elapsed());
        syncs.last_took.max(running.unwrap_or_default())
    }

    /// Runs until it is dropped.
    pub(super) async fn run(&self) {
        loop {
            let probe = self.clone();
            // Only the time counts. The engine reports a disk that is full or broken.
            drop(tokio::task::spawn_blocking(move || probe.sync()).await);
            if self.latency() < SLOW_SYNC {
                tokio::time::sleep(PROBE_PAUSE).await;
            }
        }
    }

    fn sync(&self) -> io::Result<()> {
        let began = Instant::now();
        self.syncs.lock().running_since = Some(began);
        let file = File::options()
            .write(true)
            .create(true)
            .truncate(false)
            .open(self.data_dir.join(PROBE_FILE));
        let synced =
            file.and_then(|file| file.write_all_at(&[1], 0).and_then(|()| file.sync_data()));
        *self.syncs.lock() = Syncs {
            last_took: began.elapsed(),
            running_since: None,
        };
        synced
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DiskSpeed {
    #[default]
    Normal,
    TooSlowToLead,
    TooSlowToServe,
}

/// Judges a disk by its latency in each round.
#[derive(Debug, Default)]
pub(super) struct SlowDiskDetector {
    slow_rounds: u128,
    /// What holds until the disk has recovered.
    lasting: DiskSpeed,
    rounds_to_recovery: u128,
}

impl SlowDiskDetector {
    pub(super) fn note(&mut self, latency: Duration) -> DiskSpeed {
        self.slow_rounds = if latency >= SLOW_SYNC {
            self.slow_rounds + 1
        } else {
            0
        };
        let reached = |too_slow_to_serve_after| match self.slow_rounds {
            rounds if rounds >= too_slow_to_serve_after => DiskSpeed::TooSlowToServe,
            SLOW_AFTER.. => DiskSpeed::TooSlowToLead,
            _ => DiskSpeed::Normal,
        };
        let (for_now, lasting) = (reached(QUARANTINE_AFTER), reached(LEASES_LOST_AFTER));
        if lasting != DiskSpeed::Normal {
            self.lasting = self.lasting.max(lasting);
            self.rounds_to_recovery = RECOVERED_AFTER;
        } else if self.rounds_to_recovery > 0 {
            self.rounds_to_recovery -= 1;
        } else {
            self.lasting = DiskSpeed::Normal;
        }
        for_now.max(self.lasting)
    }
}

/// Whether each tenant of a node has two other nodes with healthy disks, and one for its devices. Slow service is better than none.
pub(super) fn is_dispensable(node: NodeId, layout: &Layout) -> bool {
    let Some(own) = layout.placement(node) else {
        return false;
    };
    let mut groups = layout
        .groups()
        .filter(|group| layout.should_have(own, *group));
    groups.all(|group| {
        let others = layout.placements().iter().filter(|one| one.node != node);
        let mut healthy =
            others.filter(|one| one.is_reachable && one.may_lead && one.ready.contains(group));
        healthy
            .clone()
            .filter(|one| layout.should_have(one, group))
            .count()
            >= 2
            && healthy.any(|one| one.is_ephemeral || one.roles.contains(&Role::Devices))
    })
}

#[cfg(test)]
mod tests {
    use tessera_shard::NodePlacement;

    use super::DiskSpeed::{Normal, TooSlowToLead, TooSlowToServe};
    use super::*;

    /// The speed after so many seconds of slow syncs, then of fast ones, and so on.
    fn speed_after(seconds: &[u128]) -> DiskSpeed {
        let (mut detector, mut speed) = (SlowDiskDetector::default(), Normal);
        for (seconds, latency) in seconds
            .iter()
            .zip([SLOW_SYNC, Duration::ZERO].iter().cycle())
        {
            for _ in 0..seconds * ROUNDS_PER_SECOND {
                speed = detector.note(*latency);
            }
        }
        speed
    }

    #[test]
    fn a_quarantine_ends_with_a_short_stall_but_lasts_once_the_devices_have_left() {
        for (seconds, expected) in [
            (&[1][..], TooSlowToLead),
            (&[2], TooSlowToServe),
            (&[4, 1], TooSlowToLead),
            (&[4, 21], Normal),
            (&[5, 19], TooSlowToServe),
            (&[5, 19, 1, 19], TooSlowToServe),
            (&[5, 21], Normal),
            (&[5, 21, 1], TooSlowToLead),
        ] {
            assert_eq!(speed_after(seconds), expected, "{seconds:?}");
        }
    }

    #[test]
    fn a_slow_node_goes_on_while_another_one_is_slow_or_down_or_none_takes_devices() {
        let with = |change: fn(&mut [NodePlacement; 3])| {
            let mut members = [1, 2, 3].map(NodeId).map(NodePlacement::active);
            change(&mut members);
            is_dispensable(NodeId(1), &Layout::new(members.into()))
        };
        assert!(with(|members| members[0].may_lead = false));
        assert!(!with(|members| members[1].may_lead = false));
        assert!(!with(|members| members[2].is_reachable = false));
        assert!(!with(|members| {
            for member in &mut members[1..] {
                member.roles.retain(|role| *role != Role::Devices);
            }
        }));
    }
}
