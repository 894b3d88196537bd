//! Finds out which members can be reached, by SWIM: members ask each other at random, and tell the
//! others what they have found. Does no I/O and reads no clock; times count from any fixed moment.
//!
//! What it says is a hint. No promise of Tessera depends on it.

use std::collections::{BTreeMap, BTreeSet};
use std::num::{NonZeroU8, NonZeroUsize};
use std::time::Duration;

use bytes::Bytes;
use foca::{
    Config, Foca, Identity, NoCustomBroadcast, Notification, PeriodicParams, PostcardCodec,
    Runtime, Timer,
};
use rand::rngs::StdRng;
use serde::{Deserialize, Serialize};
use tessera_tenancy::NodeId;

use crate::life::Life;

/// How often a member asks another one.
const PROBE_EVERY: Duration = Duration::from_millis(500);
/// How long it waits before it lets others ask the same one.
const PROBE_ANSWER: Duration = Duration::from_millis(200);
/// How long a member that answers nobody may object before it counts as down.
const SUSPICION: Duration = Duration::from_secs(2);
/// How often news is passed on.
const GOSSIP_EVERY: Duration = Duration::from_millis(200);
/// How often a member that is down is asked again. It may only have been cut off.
const ASK_DOWN_EVERY: Duration = Duration::from_secs(5);
/// How long it is remembered that a member was down.
const FORGET_DOWN_AFTER: Duration = Duration::from_hours(24);
/// How often each piece of news is passed on.
const REPEATS: NonZeroU8 = NonZeroU8::new(12).unwrap();
const MESSAGE_BYTES_MAX: NonZeroUsize = NonZeroUsize::new(8 * 1024).unwrap();
const THREE: NonZeroUsize = NonZeroUsize::new(3).unwrap();

/// A member, as the library tells them apart. The address is the node, so that a member that restarts
/// takes the place of its earlier life.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Host {
    node: NodeId,
    life: Life,
    /// How often the others have taken it for dead.
    revivals: u32,
}

impl Identity for Host {
    type Addr = NodeId;

    fn renew(&self) -> Option<Self> {
        Some(Self {
            revivals: self.revivals + 1,
            ..*self
        })
    }

    fn addr(&self) -> NodeId {
        self.node
    }

    fn win_addr_conflict(&self, adversary: &Self) -> bool {
        self > adversary
    }
}

/// A message of the detector for another one. Those of one node may be lost, repeated or reordered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct DetectorMessage {
    pub(crate) to: NodeId,
    pub(crate) body: Bytes,
}

/// The detector of one node. After each call, send what [`poll_message`](Self::poll_message) returns,
/// and call [`handle_timeout`](Self::handle_timeout) when [`poll_timeout`](Self::poll_timeout) says.
pub(crate) struct Detector {
    foca: Foca<Host, PostcardCodec, StdRng, NoCustomBroadcast>,
    effects: Effects,
}

/// What the library wants to happen.
#[derive(Debug, Default)]
struct Effects {
    now: Duration,
    /// By time, then in the order in which they were set.
    timers: BTreeMap<(Duration, u64), Timer<Host>>,
    timers_set: u64,
    messages: Vec<DetectorMessage>,
    reachable: BTreeSet<NodeId>,
    changes: u64,
}

impl Runtime<Host> for &mut Effects {
    fn notify(&mut self, notification: Notification<'_, Host>) {
        match notification {
            Notification::MemberUp(host) => {
                self.changes += 1;
                self.reachable.insert(host.node);
            }
            Notification::MemberDown(host) => {
                self.changes += 1;
                self.reachable.remove(&host.node);
            }
            Notification::Rename(..)
            | Notification::Active
            | Notification::Idle
            | Notification::Defunct
            | Notification::Rejoin(_) => {}
        }
    }

    fn send_to(&mut self, to: Host, data: &[u8]) {
        self.messages.push(DetectorMessage {
            to: to.node,
            body: Bytes::copy_from_slice(data),
        });
    }

    fn submit_after(&mut self, event: Timer<Host>, after: Duration) {
        self.timers_set += 1;
        self.timers
            .insert((self.now + after, self.timers_set), event);
    }
}

impl std::fmt::Debug for Detector {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Detector")
            .field("reachable", &self.effects.reachable)
            .finish_non_exhaustive()
    }
}

impl Detector {
    /// `random` decides whom it asks.
    pub(crate) fn new(node: NodeId, life: Life, random: StdRng) -> Self {
        let host = Host {
            node,
            life,
            revivals: 0,
        };
        Self {
            foca: Foca::new(host, config(), random, PostcardCodec),
            effects: Effects::default(),
        }
    }

    /// The other members that can be reached, as far as this one knows.
    pub(crate) const fn reachable(&self) -> &BTreeSet<NodeId> {
        &self.effects.reachable
    }

    /// How often [`reachable`](Self::reachable) has changed.
    pub(crate) const fn changes(&self) -> u64 {
        self.effects.changes
    }

    /// Makes itself known to another member, and asks it for all others.
    pub(crate) fn announce(&mut self, to: NodeId) {
        // The other one accepts it whatever its life is.
        let host = Host {
            node: to,
            life: Life::default(),
            revivals: 0,
        };
        let announced = self.foca.announce(host, &mut self.effects);
        log_failure(announced);
    }

    pub(crate) fn handle_message(&mut self, body: &[u8], now: Duration) {
        self.effects.now = now;
        let handled = self.foca.handle_data(body, &mut self.effects);
        log_failure(handled);
    }

    /// When to call [`handle_timeout`](Self::handle_timeout).
    pub(crate) fn poll_timeout(&self) -> Option<Duration> {
        let ((at, _), _) = self.effects.timers.first_key_value()?;
        Some(*at)
    }

    pub(crate) fn handle_timeout(&mut self, now: Duration) {
        self.effects.now = now;
        while self.poll_timeout().is_some_and(|at| at <= now)
            && let Some((_, timer)) = self.effects.timers.pop_first()
        {
            if self.is_refuted(&timer) {
                continue;
            }
            let handled = self.foca.handle_timer(timer, &mut self.effects);
            log_failure(handled);
        }
    }

    /// Whether the timer would end a suspicion that its member has refuted. The library (2.0.0) would do
    /// nothing, except to tell the member that it is down: and the member would believe it.
    fn is_refuted(&self, timer: &Timer<Host>) -> bool {
        let Timer::ChangeSuspectToDown {
            member_id,
            incarnation,
            ..
        } = timer
        else {
            return false;
        };
        let mut known = self.foca.iter_membership_state();
        let member = known.find(|member| member.id() == member_id);
        member.is_none_or(|member| {
            member.state() != foca::State::Suspect || member.incarnation() != *incarnation
        })
    }

    pub(crate) fn poll_message(&mut self) -> Option<DetectorMessage> {
        self.effects.messages.pop()
    }
}

fn config() -> Config {
    let periodic = |frequency, num_members| {
        Some(PeriodicParams {
            frequency,
            num_members,
        })
    };
    Config {
        probe_period: PROBE_EVERY,
        probe_rtt: PROBE_ANSWER,
        num_indirect_probes: THREE,
        max_transmissions: REPEATS,
        suspect_to_down_after: SUSPICION,
        remove_down_after: Some(FORGET_DOWN_AFTER),
        max_packet_size: MESSAGE_BYTES_MAX,
        notify_down_members: true,
        periodic_announce: periodic(Duration::from_secs(30), NonZeroUsize::MIN),
        periodic_announce_to_down_members: periodic(ASK_DOWN_EVERY, NonZeroUsize::MIN),
        periodic_gossip: periodic(GOSSIP_EVERY, THREE),
    }
}

/// A message that cannot be read counts as lost.
fn log_failure(result: Result<(), foca::Error>) {
    if let Err(error) = result {
        tracing::debug!(%error, "a message about members was not handled");
    }
}

#[cfg(test)]
mod tests;
