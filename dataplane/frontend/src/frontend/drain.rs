//! Ends the connections of a node that takes no more devices, a few at a time, so that they do not rush to the others.

use std::time::Duration;

use crate::frontend::Frontend;
use crate::outbox::EndReason;

/// Connections stay for so many rounds. A node that is back in this time loses none.
const ROUNDS_BEFORE_FIRST: u64 = 15;
/// Connections that are ended in one round, …
const ENDED_PER_ROUND: u64 = 20;
/// … or more, so that it takes no more rounds than these: a minute.
const ROUNDS_MAX: u64 = 300;

/// Counts the rounds in which a front end has admitted no devices.
#[derive(Debug)]
pub struct Drain {
    frontend: Frontend,
    rounds: u64,
}

impl Drain {
    /// Pause between two calls of [`run_round`](Self::run_round).
    pub const ROUND_PAUSE: Duration = Duration::from_millis(200);

    /// It follows what [`Frontend::admit_while`] says.
    pub const fn new(frontend: Frontend) -> Self {
        Self {
            frontend,
            rounds: 0,
        }
    }

    /// Ends some connections, if the front end has admitted none for a while.
    pub fn run_round(&mut self) {
        let state = &self.frontend.state;
        self.rounds = if state.admits_devices() {
            0
        } else {
            self.rounds + 1
        };
        if self.rounds < ROUNDS_BEFORE_FIRST {
            return;
        }
        let connections = state.metrics.connections.get().unsigned_abs();
        let parts = (connections / ENDED_PER_ROUND).clamp(1, ROUNDS_MAX);
        for tenant in self.frontend.connected_tenants() {
            state
                .connections
                .end_part(tenant, self.rounds % parts, parts, EndReason::ShuttingDown);
        }
    }
}
