//! Limits on messages for connected clients: how many bytes may wait, and how fast they are sent.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use tessera_tenancy::LimitCode;

use super::TenantLimits;
use crate::rate::{Meter, Rate};
use crate::terms::OF_SENDING;

/// What was sent to one connection: messages, and bytes.
#[derive(Debug, Default)]
pub struct SendRates([SendRate; 2]);

#[derive(Debug, Default)]
struct SendRate {
    /// The limit that the debt was made under.
    limit: Option<Rate>,
    meter: Meter,
}

/// An amount of PUBLISH packets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Sendable {
    /// How many.
    pub messages: u64,
    /// Their bytes.
    pub bytes: u64,
}

impl SendRates {
    /// Charges what was sent. The last message may have more bytes than were left: then the next one waits longer.
    pub fn pay(&mut self, sent: Sendable, now: Instant) {
        for (rate, amount) in self.0.iter().zip([sent.messages, sent.bytes]) {
            if let Some(limit) = rate.limit.filter(|_| amount > 0) {
                rate.meter.pay(amount, limit, now);
            }
        }
    }
}

impl TenantLimits {
    /// Whether what is sent to a connection is limited.
    #[inline]
    pub fn limits_sending(&self) -> bool {
        self.limits_sending.load(Ordering::Relaxed)
    }

    /// What may be sent to a connection now. Debts under a former limit are forgotten.
    pub fn sendable(&self, rates: &mut SendRates, now: Instant) -> Sendable {
        let terms = self.terms.load();
        let [messages, bytes] = std::array::from_fn(|at| {
            let rate = &mut rates.0[at];
            let limit = terms.limits.get(OF_SENDING[at]).map(Rate::per_second);
            if std::mem::replace(&mut rate.limit, limit) != limit {
                rate.meter.clear();
            }
            limit.map_or(u64::MAX, |limit| rate.meter.left(limit, now))
        });
        Sendable { messages, bytes }
    }

    /// How long the connection's next message has to wait. That is counted.
    pub fn wait_to_send(&self, rates: &SendRates, now: Instant) -> Duration {
        let mut longest = Duration::ZERO;
        for (rate, code) in rates.0.iter().zip(OF_SENDING) {
            if let Some(wait) = rate.limit.and_then(|limit| rate.meter.wait(limit, now)) {
                self.count_exceeded(code);
                longest = longest.max(wait);
            }
        }
        longest
    }

    /// The bytes that wait for one client have changed.
    pub fn count_memory(&self, before: u64, now: u64) {
        if now != before {
            self.memory
                .fetch_add(now.wrapping_sub(before), Ordering::Relaxed);
        }
    }

    /// Bytes that wait for all connected clients.
    pub fn memory(&self) -> u64 {
        self.memory.load(Ordering::Relaxed)
    }

    /// Whether they are at the limit `memory_bytes`, or above it.
    pub fn is_memory_full(&self) -> bool {
        let limit = self.limit(LimitCode::MemoryBytes);
        limit.is_some_and(|limit| self.memory() >= limit)
    }
}
