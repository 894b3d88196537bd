//! Checks that each request of a client is answered in time, and is not refused for a state that passes.
//!
//! A task that is not woken when it could go on is often woken by a periodic timer later. Nothing is lost then, so no
//! clause of the contract notices it. Only the time of the answer shows it.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_mqtt::{Ack, Packet, PacketId, ProtocolVersion, Qos, ReasonCode};
use tokio::time::Instant;

use crate::contract::Who;
use crate::journal::Journal;

/// Invariant: no client waits longer than the [`Condition`] of the service allows.
const ANSWERS_IN_TIME: &str = "answers in time";
/// Invariant: no client gets a refusal that it would not try again after, unless a disk is full.
const NO_FINAL_REFUSAL: &str = "no final refusal";

/// The longest wait for an answer in [`Condition::Degraded`].
pub(crate) const DEGRADED_ANSWER_WITHIN: Duration = Duration::from_secs(3);

/// What is wrong with the service, and so what clients may expect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Condition {
    /// Nothing is wrong. No request is refused.
    Healthy { answer_within: Duration },
    /// One pair of nodes is cut, or the cluster grows or shrinks. A CONNECT may be told to try again.
    Degraded,
    /// Faults happen, or the service still recovers from them. Answers may take any time.
    Faulty,
    /// The same, and one of the faults was a full disk. New data may be refused.
    DiskFull,
}

/// The requests of all clients of a run that wait for their answers.
#[derive(Debug)]
pub(super) struct Answers {
    journal: Journal,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    condition: Condition,
    /// When each wait began, or the present condition if that is later.
    waits: BTreeMap<(Who, Answer), Instant>,
    timed: u64,
    longest_percent: u64,
}

/// A packet that a client waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Answer {
    ConnAck,
    PubAck(PacketId),
    PubRec(PacketId),
    PubRel(PacketId),
    PubComp(PacketId),
    SubAck(PacketId),
    UnsubAck(PacketId),
}

impl Answers {
    /// Begins in [`Condition::Faulty`]. Violations go to the journal.
    pub(super) const fn new(journal: Journal) -> Self {
        let state = State {
            condition: Condition::Faulty,
            waits: BTreeMap::new(),
            timed: 0,
            longest_percent: 0,
        };
        Self {
            journal,
            state: Mutex::new(state),
        }
    }

    /// Judges the open waits by the former condition. From now on they count for the new one.
    pub(super) fn set_condition(&self, condition: Condition) {
        let mut state = self.state.lock();
        if state.condition == condition {
            return;
        }
        self.journal.trace(|| format!("condition: {condition:?}"));
        for (wait, since) in std::mem::take(&mut state.waits) {
            self.judge_wait(&mut state, wait, since);
            state.waits.insert(wait, Instant::now());
        }
        state.condition = condition;
    }

    /// A client has sent a packet.
    pub(super) fn sent(&self, who: Who, packet: &Packet) {
        if let Some(answer) = Answer::to(packet) {
            let mut state = self.state.lock();
            state
                .waits
                .entry((who, answer))
                .or_insert_with(Instant::now);
        }
    }

    /// A client has received a packet.
    pub(super) fn received(&self, who: Who, version: ProtocolVersion, packet: &Packet) {
        let Some((answer, reasons)) = Answer::of(packet) else {
            return;
        };
        let mut state = self.state.lock();
        if let Some(since) = state.waits.remove(&(who, answer)) {
            let has_bound = self.judge_wait(&mut state, (who, answer), since);
            state.timed += u64::from(has_bound);
        }
        let is_allowed = |reason: &ReasonCode| state.condition.allows(answer, version, *reason);
        if !reasons.iter().all(is_allowed) {
            let detail = format!(
                "{} got {packet:?}, condition {:?}",
                name(who),
                state.condition
            );
            self.journal.violated(NO_FINAL_REFUSAL, detail);
        }
    }

    /// A client stops reading from a connection, for a while or for ever. Its waits count only until now.
    pub(super) fn stop_waiting(&self, who: Who) {
        let mut state = self.state.lock();
        let waits = state.waits.extract_if(.., |(other, _), _| *other == who);
        for (wait, since) in waits.collect::<Vec<_>>() {
            self.judge_wait(&mut state, wait, since);
        }
    }

    /// How many answers had a bound, and the longest wait in percent of its bound.
    pub(super) fn timed(&self) -> (u64, u64) {
        let state = self.state.lock();
        (state.timed, state.longest_percent)
    }

    /// Returns whether the wait had a bound.
    fn judge_wait(&self, state: &mut State, (who, answer): (Who, Answer), since: Instant) -> bool {
        let Some(bound) = state.condition.answer_within() else {
            return false;
        };
        let waited = since.elapsed();
        let percent = waited.as_micros() * 100 / bound.as_micros().max(1);
        let percent = u64::try_from(percent).unwrap_or(u64::MAX);
        state.longest_percent = state.longest_percent.max(percent);
        if waited > bound {
            let who = name(who);
            let detail = format!("{who} waited {waited:?} for {answer:?}; the bound is {bound:?}");
            self.journal.violated(ANSWERS_IN_TIME, detail);
        }
        true
    }
}

impl Condition {
    const fn answer_within(self) -> Option<Duration> {
        match self {
            Self::Healthy { answer_within } => Some(answer_within),
            Self::Degraded => Some(DEGRADED_ANSWER_WITHIN),
            Self::Faulty | Self::DiskFull => None,
        }
    }

    /// Whether an answer may have this reason code.
    fn allows(self, answer: Answer, version: ProtocolVersion, reason: ReasonCode) -> bool {
        let says_try_again =
            [ReasonCode::ServerUnavailable, ReasonCode::ServerBusy].contains(&reason);
        // Before MQTT 5, a SUBACK has only one code for all refusals.
        let says_full = reason == ReasonCode::QuotaExceeded
            || (!version.is_v5() && matches!(answer, Answer::SubAck(_)));
        // After a reconnection, PUBREL may be sent again for a message that is complete.
        let is_repeated = reason == ReasonCode::PacketIdentifierNotFound;
        !reason.is_failure()
            || is_repeated
            || (says_full && self == Self::DiskFull)
            || (says_try_again
                && answer == Answer::ConnAck
                && !matches!(self, Self::Healthy { .. }))
    }
}

#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "the clients check which packets may come at all"
)]
impl Answer {
    /// What a client waits for after it has sent this packet.
    fn to(packet: &Packet) -> Option<Self> {
        match packet {
            Packet::Connect(_) => Some(Self::ConnAck),
            Packet::Publish(publish) if publish.qos == Qos::ExactlyOnce => {
                publish.packet_id.map(Self::PubRec)
            }
            Packet::Publish(publish) => publish.packet_id.map(Self::PubAck),
            Packet::PubRec(ack) => Some(Self::PubRel(ack.packet_id)),
            Packet::PubRel(ack) => Some(Self::PubComp(ack.packet_id)),
            Packet::Subscribe(subscribe) => Some(Self::SubAck(subscribe.packet_id)),
            Packet::Unsubscribe(unsubscribe) => Some(Self::UnsubAck(unsubscribe.packet_id)),
            _ => None,
        }
    }

    /// The answer that this packet of the server is, with its reason codes.
    fn of(packet: &Packet) -> Option<(Self, &[ReasonCode])> {
        fn of_ack(answer: fn(PacketId) -> Answer, ack: &Ack) -> (Answer, &[ReasonCode]) {
            (answer(ack.packet_id), std::slice::from_ref(&ack.reason))
        }
        Some(match packet {
            Packet::ConnAck(connack) => (Self::ConnAck, std::slice::from_ref(&connack.reason)),
            Packet::PubAck(ack) => of_ack(Self::PubAck, ack),
            Packet::PubRec(ack) => of_ack(Self::PubRec, ack),
            Packet::PubRel(ack) => of_ack(Self::PubRel, ack),
            Packet::PubComp(ack) => of_ack(Self::PubComp, ack),
            Packet::SubAck(suback) => (Self::SubAck(suback.packet_id), &suback.codes[..]),
            Packet::UnsubAck(unsuback) => (Self::UnsubAck(unsuback.packet_id), &unsuback.codes[..]),
            _ => return None,
        })
    }
}

fn name(who: Who) -> String {
    let (client, tenant, connection) = (who.client.0, who.tenant.0, who.connection.0);
    format!("client {client} of tenant {tenant} on connection {connection}")
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;
    use crate::contract::{Client, Connection, Tenant};

    const WHO: Who = Who {
        tenant: Tenant(1),
        client: Client(1),
        connection: Connection(1),
        node: None,
    };
    const BOUND: Duration = Duration::from_millis(100);
    const HEALTHY: Condition = Condition::Healthy {
        answer_within: BOUND,
    };

    /// What is violated if a request waits through these conditions, and then gets an answer with this reason.
    async fn violated(
        conditions: &[(Condition, Duration)],
        reason: ReasonCode,
    ) -> Option<&'static str> {
        let journal = Journal::new(false);
        let answers = Answers::new(journal.clone());
        let id = PacketId::new(1).unwrap();
        answers.sent(WHO, &Packet::PubRel(Ack::new(id)));
        for (condition, lasts) in conditions {
            answers.set_condition(*condition);
            advance(*lasts).await;
        }
        let answer = Packet::PubComp(Ack::with_reason(id, reason));
        answers.received(WHO, ProtocolVersion::V5, &answer);
        journal
            .record()
            .violation
            .map(|violation| violation.invariant)
    }

    #[tokio::test(start_paused = true)]
    async fn each_part_of_a_wait_has_the_bound_of_its_condition() {
        let (long, late) = (Duration::from_secs(4), Some(ANSWERS_IN_TIME));
        let cases: [(&[_], _); 6] = [
            (&[(HEALTHY, BOUND)], None),
            (&[(HEALTHY, BOUND * 2)], late),
            (&[(Condition::Faulty, long), (HEALTHY, BOUND)], None),
            (&[(HEALTHY, BOUND * 2), (Condition::Faulty, BOUND)], late),
            (&[(Condition::Degraded, BOUND * 2)], None),
            (&[(Condition::Degraded, long)], late),
        ];
        for (conditions, expected) in cases {
            assert_eq!(
                violated(conditions, ReasonCode::Success).await,
                expected,
                "{conditions:?}"
            );
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_full_disk_excuses_a_final_refusal() {
        let refused = Some(NO_FINAL_REFUSAL);
        for (condition, reason, expected) in [
            (Condition::Faulty, ReasonCode::UnspecifiedError, refused),
            (Condition::Faulty, ReasonCode::QuotaExceeded, refused),
            (Condition::DiskFull, ReasonCode::UnspecifiedError, refused),
            (Condition::DiskFull, ReasonCode::QuotaExceeded, None),
        ] {
            assert_eq!(
                violated(&[(condition, BOUND)], reason).await,
                expected,
                "{reason:?}"
            );
        }
    }
}
