//! A connection takes stored messages in turns of bounded bytes (protocols/load.md, Fairness).
//!
//! The publishers of live messages take turns and are throttled. Stored messages have no such brake: a fleet that fetches its
//! firmware would read and copy megabytes at once, on every thread that serves sockets.

use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::Message;
use tokio::task::yield_now;
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

use crate::connection::Session;
use crate::connection::turn::BYTES_PER_UNIT;
use crate::state::FrontendState;

/// A turn ends with the message that reaches these bytes.
const TURN_BYTES: usize = 64 * 1024;
/// The pause before a retained message for which the inbox has no room among its waiting commands.
const CONGESTED_PAUSE: Duration = Duration::from_millis(100);

/// What a connection has taken from the stores in one turn.
#[derive(Debug, Default)]
pub(super) struct Taken {
    bytes: usize,
    is_inbox_congested: bool,
}

impl Taken {
    pub(super) fn add(&mut self, message: &Message) {
        self.bytes += message.body_bytes();
    }

    pub(super) const fn note_congested_inbox(&mut self) {
        self.is_inbox_congested = true;
    }

    pub(super) const fn ends_turn(&self) -> bool {
        self.bytes >= TURN_BYTES || self.is_inbox_congested
    }

    pub(super) const fn and(self, other: &Self) -> Self {
        Self {
            bytes: self.bytes + other.bytes,
            is_inbox_congested: self.is_inbox_congested || other.is_inbox_congested,
        }
    }
}

impl Session {
    /// Takes no more stored messages for a while, if these have ended a turn.
    pub(super) fn pause_after(&mut self, state: &Arc<FrontendState>, taken: &Taken) {
        if !taken.ends_turn() || self.completions.is_between_turns() {
            return;
        }
        // Reading and checking them costs as much as writing them.
        let units = (2 * taken.bytes / BYTES_PER_UNIT) as u64;
        let line = state.throttle.bulk_line(self.tenant.limits.payer());
        let is_inbox_congested = taken.is_inbox_congested;
        self.completions.push_pause_between_turns(async move {
            match line.filter(|_| units > 0) {
                Some(line) => {
                    // In a task of its own, because others wait for it, also while this future is not polled.
                    let waiting = tokio::spawn(async move { line.wait(units).await });
                    drop(AbortOnDropHandle::new(waiting).await);
                }
                None => yield_now().await,
            }
            if is_inbox_congested {
                sleep(CONGESTED_PAUSE).await;
            }
        });
    }
}
