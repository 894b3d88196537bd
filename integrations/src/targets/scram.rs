//! Bounds the CPU time of logins. With SCRAM, the customer's server decides how many hashes the worker computes.

use std::sync::Arc;
use std::time::Duration;

use tessera_api_types::worker::Assignment;

use crate::egress::Egress;
use crate::egress::pace::{Pace, Paced, Sender};

/// PostgreSQL and Kafka use 4,096 by default.
const ITERATIONS_MAX: u32 = 100_000;

/// Several times what an iteration takes, so that the logins of a tenant get a fraction of one core.
const TURN_PER_ITERATION: Duration = Duration::from_micros(5);

/// Sees each message of a server's login dialogue before the client library does.
#[derive(Debug, Clone)]
pub(super) struct ScramLimit {
    sender: Sender,
    pace: Arc<Pace>,
}

impl ScramLimit {
    pub(super) fn new(assignment: &Assignment, egress: &Egress) -> Self {
        Self {
            sender: Sender::of(assignment),
            pace: Arc::clone(&egress.pace),
        }
    }

    /// Waits until the tenant can afford the work that `message` asks for.
    pub(super) async fn admit(&self, message: &[u8]) -> Result<(), String> {
        let iterations = iterations_in(message);
        if iterations > ITERATIONS_MAX {
            return Err(format!(
                "the server asks for more than {ITERATIONS_MAX} SCRAM iterations"
            ));
        }
        let length = TURN_PER_ITERATION * iterations;
        if iterations == 0
            || self
                .pace
                .take_turn(self.sender, Paced::Logins, length)
                .await
        {
            return Ok(());
        }
        Err("too many of this tenant's integrations are logging in at once".into())
    }
}

/// The largest attribute `i` (RFC 5802, 5.1) anywhere, so that no parser can find a larger one.
fn iterations_in(message: &[u8]) -> u32 {
    let number = |text: &[u8]| {
        let digits = text.strip_prefix(b"+").unwrap_or(text).iter();
        digits
            .map_while(|byte| char::from(*byte).to_digit(10))
            .fold(0_u32, |sum, digit| {
                sum.saturating_mul(10).saturating_add(digit)
            })
    };
    let attributes = message.split(|byte| *byte == b',');
    let values = attributes.filter_map(|attribute| attribute.strip_prefix(b"i="));
    values.map(number).max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn iterations_are_found_in_any_spelling() {
        assert_eq!(iterations_in(b"r=i=9,s=YQ==,i=4096\0\0"), 4_096);
        assert_eq!(iterations_in(b",i=1 r=a,s=YQ==,i=+000200000,i=2"), 200_000);
        assert_eq!(iterations_in(b"r=a,s=YQ==,i=99999999999999"), u32::MAX);
        assert_eq!(iterations_in(b"v=YQ=="), 0);
    }
}
