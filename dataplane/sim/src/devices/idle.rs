//! Says whether clients are idle, and waits until all of them are.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep};

use super::{Phase, Rng, World};
use crate::contract::Event;

/// Longest wait for all clients to become idle.
const SETTLE_WITHIN: Duration = Duration::from_secs(120);
const LOOK_EVERY: Duration = Duration::from_millis(50);
/// How often it is checked whether a turn is over.
const TURN_LOOK_EVERY: Duration = Duration::from_millis(10);

/// Says whether a client is idle: connected, and not waiting for any answer. Clients become idle only in
/// [`Phase::Settle`].
#[derive(Debug, Default)]
pub struct IdleState {
    missing: Mutex<Option<String>>,
    /// Asks an idle client for one action.
    pub(super) turn: Notify,
}

impl IdleState {
    /// What the client still waits for. `None` if it is idle.
    fn missing(&self) -> Option<String> {
        self.missing.lock().clone()
    }

    pub(super) fn set(&self, missing: Option<String>) {
        *self.missing.lock() = missing;
    }
}

/// A client or the service did not become idle in time.
#[derive(Debug, thiserror::Error)]
#[error("not idle after {SETTLE_WITHIN:?}: {0}")]
pub struct NotIdle(String);

/// Waits until every client is idle, the service changes nothing any more, and no entry was recorded for the time
/// `quiet`. Then it records that everything that was due has arrived.
pub async fn settle<W: World>(
    world: &W,
    idle_states: &[Arc<IdleState>],
    quiet: Duration,
) -> Result<(), NotIdle> {
    world.phases().set(Phase::Settle);
    let begun = Instant::now();
    // Connections that are about to end have ended after this time.
    sleep(LOOK_EVERY).await;
    let mut complete_since = Instant::now();
    loop {
        let missing = idle_states
            .iter()
            .find_map(|idle_state| idle_state.missing());
        let missing = missing.or_else(|| world.still_changing());
        if missing.is_some() {
            complete_since = Instant::now();
        }
        if complete_since.elapsed().min(world.recorder().quiet_for()) >= quiet {
            break;
        }
        if begun.elapsed() > SETTLE_WITHIN {
            return Err(NotIdle(missing.unwrap_or_else(|| {
                "clients still send or receive packets".to_owned()
            })));
        }
        sleep(LOOK_EVERY).await;
    }
    world.recorder().event(Event::Quiet);
    Ok(())
}

/// Lets random clients make one request each, and waits after each until all are idle again. Among many requests, the
/// next one wakes every task that was forgotten. Here none follows, so a forgotten task waits for a timer.
pub(crate) async fn take_turns(
    idle_states: &[Arc<IdleState>],
    turns: usize,
    rng: &mut Rng,
) -> Result<(), NotIdle> {
    let begun = Instant::now();
    for _ in 0..turns {
        idle_states[rng.index(idle_states.len())].turn.notify_one();
        sleep(TURN_LOOK_EVERY).await;
        while let Some(missing) = idle_states.iter().find_map(|state| state.missing()) {
            if begun.elapsed() > SETTLE_WITHIN {
                return Err(NotIdle(missing));
            }
            sleep(TURN_LOOK_EVERY).await;
        }
    }
    Ok(())
}
