//! The figures of a worker for Prometheus.

use prometheus::{IntCounterVec, IntGauge, IntGaugeVec, Opts, Registry, TextEncoder};
use tessera_api_types::worker::ConsumerState;

const TARGETS: [&str; 4] = ["http", "kafka", "mqtt", "postgresql"];
const STATES: [(ConsumerState, &str); 4] = [
    (ConsumerState::Starting, "starting"),
    (ConsumerState::Active, "active"),
    (ConsumerState::Failing, "failing"),
    (ConsumerState::Paused, "paused"),
];

/// What became of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    Delivered,
    DeadLetter,
    Dropped,
    /// It would have gone back to where it came from.
    Looped,
    /// It was settled before, but the broker has not got that acknowledgement.
    Repeated,
}

impl Outcome {
    const ALL: [Self; 5] = [
        Self::Delivered,
        Self::DeadLetter,
        Self::Dropped,
        Self::Looped,
        Self::Repeated,
    ];

    const fn label(self) -> &'static str {
        match self {
            Self::Delivered => "delivered",
            Self::DeadLetter => "dead_letter",
            Self::Dropped => "dropped",
            Self::Looped | Self::Repeated => "skipped",
        }
    }
}

#[derive(Debug)]
pub(crate) struct Metrics {
    registry: Registry,
    consumers: IntGaugeVec,
    messages: IntCounterVec,
    pub(crate) control_plane_connected: IntGauge,
}

impl Metrics {
    pub(crate) fn new() -> prometheus::Result<Self> {
        let consumers = Opts::new(
            "tessera_integration_consumers",
            "Consumers that this worker runs.",
        );
        let messages = Opts::new(
            "tessera_integration_messages_total",
            "Messages that this worker has finished with.",
        );
        let metrics = Self {
            registry: Registry::new(),
            consumers: IntGaugeVec::new(consumers, &["state"])?,
            messages: IntCounterVec::new(messages, &["target", "outcome"])?,
            control_plane_connected: IntGauge::new(
                "tessera_integration_control_plane_connected",
                "Whether the last poll of the control plane succeeded.",
            )?,
        };
        let registry = &metrics.registry;
        registry.register(Box::new(metrics.consumers.clone()))?;
        registry.register(Box::new(metrics.messages.clone()))?;
        registry.register(Box::new(metrics.control_plane_connected.clone()))?;
        // An alert sees the first increase only of a series that was there before.
        for target in TARGETS {
            for outcome in Outcome::ALL {
                metrics.count(target, outcome, 0);
            }
        }
        metrics.set_consumers(&[]);
        Ok(metrics)
    }

    pub(crate) fn count(&self, target: &str, outcome: Outcome, messages: u64) {
        self.messages
            .with_label_values(&[target, outcome.label()])
            .inc_by(messages);
    }

    pub(crate) fn set_consumers(&self, states: &[ConsumerState]) {
        for (state, label) in STATES {
            let count = states.iter().filter(|found| **found == state).count();
            self.consumers
                .with_label_values(&[label])
                .set(i64::try_from(count).unwrap_or(i64::MAX));
        }
    }

    pub(crate) fn text(&self) -> String {
        TextEncoder::new()
            .encode_to_string(&self.registry.gather())
            .unwrap_or_default()
    }
}
