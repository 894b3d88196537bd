//! Asks the other members for the time, answers them, and hands their readings to the node's [`ClusterClock`].

use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use tessera_tenancy::NodeId;
use tokio::time::{Instant, sleep, timeout};

use crate::clock::{ClusterClock, Reading, Round, Sample, millis};
use crate::running::open_engine::OpenEngine;
use crate::transport::{Lane, Transport};
use crate::wire::{Refusal, answer, read_answer, refuse};

/// The request for a [`Reading`]. No other request begins with 0. Release 3d58365 refuses it as malformed, without any
/// effect, so it is sent at every level.
pub(crate) const TIME_REQUEST: &[u8] = b"\0time";

/// A slower response says too little about the time.
const RESPONSE_TIME_MAX: Duration = Duration::from_secs(1);
/// Pause between two rounds while the clock is not set, …
const STARTING_PAUSE: Duration = Duration::from_millis(200);
/// … and after that.
const RUNNING_PAUSE: Duration = Duration::from_secs(2);

/// The response to [`TIME_REQUEST`].
pub(crate) fn tell_time(clock: Option<&ClusterClock>) -> Bytes {
    let reading = clock.and_then(ClusterClock::reading);
    reading.map_or_else(|| refuse(Refusal::Unavailable), |reading| answer(&reading))
}

/// Sets the clock of a node that is alone at once. In a cluster, starts the task that sets and corrects it.
pub(crate) fn keep_time(
    engine: &Arc<OpenEngine>,
    members: impl Fn() -> Vec<NodeId> + Send + Sync + 'static,
) {
    let options = &engine.setup.options;
    let Some(clock) = options.cluster_clock.clone() else {
        return;
    };
    clock.note_stored(engine.time_ms());
    let Some(transport) = options.transport.clone() else {
        let alone = Round {
            members: 1,
            samples: Vec::new(),
            rounds_in_need: 0,
        };
        return clock.handle_round(&alone, Instant::now());
    };
    let timekeeper = Timekeeper {
        engine: Arc::downgrade(engine),
        node: options.node,
        transport,
        clock,
    };
    tokio::spawn(timekeeper.run(members));
}

struct Timekeeper {
    engine: Weak<OpenEngine>,
    node: NodeId,
    transport: Arc<dyn Transport>,
    clock: ClusterClock,
}

/// What came of asking one member.
enum Response {
    Reading {
        reading: Reading,
        sent: Instant,
        received: Instant,
    },
    /// It runs a version that does not know the request.
    Unsupported,
    /// It is down, slow, or still opening its stores.
    Missing,
}

impl Timekeeper {
    /// Works until the engine is closed.
    async fn run(self, members: impl Fn() -> Vec<NodeId>) {
        let mut rounds_in_need = 0_u32;
        loop {
            let mut others = members();
            others.retain(|member| *member != self.node);
            let responses = join_all(others.iter().map(|member| self.ask(*member))).await;
            let Some(leads) = self.look_at_replicas() else {
                return;
            };
            let is_unsupported = |response: &Response| matches!(response, Response::Unsupported);
            rounds_in_need = match leads || responses.iter().any(is_unsupported) {
                true => rounds_in_need.saturating_add(1),
                false => 0,
            };
            let now = Instant::now();
            let samples = responses.iter().filter_map(|response| response.sample(now));
            let round = Round {
                members: others.len() + 1,
                samples: samples.collect(),
                rounds_in_need,
            };
            self.clock.handle_round(&round, now);
            sleep(if self.clock.is_running() {
                RUNNING_PAUSE
            } else {
                STARTING_PAUSE
            })
            .await;
        }
    }

    async fn ask(&self, member: NodeId) -> Response {
        let (request, sent) = (Bytes::from_static(TIME_REQUEST), Instant::now());
        let call = self.transport.call(member, Lane::Urgent, request);
        let Ok(Ok(response)) = timeout(RESPONSE_TIME_MAX, call).await else {
            return Response::Missing;
        };
        let received = Instant::now();
        match read_answer(&response) {
            // The timeout does not fire if this process was paused while the response arrived.
            Ok(reading) if received - sent <= RESPONSE_TIME_MAX => Response::Reading {
                reading,
                sent,
                received,
            },
            Err(_) if response == refuse(Refusal::Malformed) => Response::Unsupported,
            Ok(_) | Err(_) => Response::Missing,
        }
    }

    /// Tells the clock the group time, and returns whether this node leads a range. `None`: the engine has ended.
    fn look_at_replicas(&self) -> Option<bool> {
        let engine = self.engine.upgrade()?;
        if engine.stores.lock().is_shut_down || engine.setup.fence.is_tripped() {
            return None;
        }
        self.clock.note_stored(engine.time_ms());
        Some(
            engine
                .replicas()
                .iter()
                .any(|replica| replica.raft.is_leader()),
        )
    }
}

impl Response {
    fn sample(&self, now: Instant) -> Option<Sample> {
        match *self {
            Self::Reading {
                reading,
                sent,
                received,
            } => Some(Sample {
                reading,
                age_min_ms: millis(now - received),
                age_max_ms: millis(now - sent),
            }),
            Self::Unsupported | Self::Missing => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clock::{Estimate, MemberTime};
    use crate::wire::Request;

    #[test]
    fn readings_keep_their_bytes() {
        let estimate = Estimate {
            time_ms: 6,
            stored_ms: 7,
        };
        let cases: [(MemberTime, &[u8]); 2] = [
            (MemberTime::Starting(estimate), &[1, 0, 0xAC, 2, 0, 6, 7]),
            (MemberTime::Running(8), &[1, 0, 0xAC, 2, 1, 8]),
        ];
        for (time, bytes) in cases {
            let reading = Reading { date_ms: 300, time };
            assert_eq!(answer(&reading), bytes);
            assert_eq!(read_answer::<Reading>(bytes), Ok(reading));
        }
    }

    #[test]
    fn a_node_that_does_not_know_the_request_refuses_it_as_malformed() {
        assert_eq!(TIME_REQUEST, [0, b't', b'i', b'm', b'e']);
        let decoded = Request::decode(&Bytes::from_static(TIME_REQUEST));
        assert_eq!(decoded.err(), Some(Refusal::Malformed));
    }
}
