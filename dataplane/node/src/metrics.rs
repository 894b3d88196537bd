//! The node's figures for Prometheus. No figure has a tenant as its label, because the page would grow with the
//! number of tenants.

use std::sync::Arc;

use prometheus::core::Collector;
use prometheus::{
    Encoder as _, IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Opts, Registry, TextEncoder,
};
use tessera_config::Config;
use tessera_events::Webhooks;
use tessera_frontend::{DropReason, Metrics};
use tessera_listeners::{TlsFailure, TlsFailures};
use tessera_settings::TenantSettings;
use tessera_shard::{DiskState, Engine, PlaceState};
use tessera_tenancy::LIMITS;

use crate::cluster::ClusterView;

/// The sources of the figures on `/metrics`.
#[derive(Debug)]
pub(crate) struct NodeMetrics {
    pub(crate) frontend: Arc<Metrics>,
    pub(crate) config: Config,
    pub(crate) engine: Engine,
    /// `None`: the node is alone.
    pub(crate) cluster: Option<ClusterView>,
    pub(crate) webhooks: Webhooks,
    /// `None`: they come from the control plane alone.
    pub(crate) tenant_settings: Option<TenantSettings>,
    pub(crate) tls_failures: Arc<TlsFailures>,
}

impl NodeMetrics {
    /// The page, in the text format of Prometheus. Each page has counters of its own, so that two requests at the
    /// same time do not add up.
    pub(crate) fn render(&self) -> Result<String, prometheus::Error> {
        let page = Registry::new();
        for (name, help, value) in self.gauges().into_iter().chain(self.cluster_gauges()) {
            let gauge = IntGauge::new(name, help)?;
            gauge.set(value);
            add(&page, gauge)?;
        }
        for (name, help, value) in self.counters() {
            let counter = IntCounter::new(name, help)?;
            counter.inc_by(value);
            add(&page, counter)?;
        }
        add(&page, self.connect_attempts()?)?;
        add(&page, self.apply_lag()?)?;
        add(&page, self.dropped()?)?;
        add(&page, self.limits_exceeded()?)?;
        add(&page, self.tls_failures()?)?;
        let mut text = Vec::new();
        TextEncoder::new().encode(&page.gather(), &mut text)?;
        Ok(String::from_utf8_lossy(&text).into_owned())
    }

    fn gauges(&self) -> [(&'static str, &'static str, i64); 3] {
        let revision = self.config.position().1.0;
        let disk = match *self.engine.disk_state().borrow() {
            DiskState::Normal => 0,
            DiskState::High => 1,
            DiskState::Full => 2,
        };
        [
            (
                "tessera_mqtt_connections",
                "devices connected",
                self.frontend.connections.get(),
            ),
            (
                "tessera_config_revision",
                "configuration applied",
                i64::try_from(revision).unwrap_or(i64::MAX),
            ),
            (
                "tessera_disk_state",
                "0: there is room, 1: the disk is nearly full, 2: full, nothing more is stored",
                disk,
            ),
        ]
    }

    fn cluster_gauges(&self) -> [(&'static str, &'static str, i64); 5] {
        let layout = self
            .cluster
            .as_ref()
            .map(ClusterView::layout)
            .unwrap_or_default();
        let down = layout
            .places()
            .iter()
            .filter(|place| place.state != PlaceState::Removed && !place.is_reachable);
        let shards = self.engine.shards();
        let led = shards.iter().filter(|shard| shard.is_leader);
        let without_leader = shards.iter().filter(|shard| shard.leader.is_none());
        let number = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
        [
            (
                "tessera_cluster_members_down",
                "members of the cluster that do not answer",
                number(down.count()),
            ),
            (
                "tessera_raft_replicas",
                "key ranges that this node has",
                number(shards.len()),
            ),
            (
                "tessera_raft_leaders",
                "key ranges that this node leads",
                number(led.count()),
            ),
            (
                "tessera_raft_replicas_without_leader",
                "key ranges for which this node knows no leader",
                number(without_leader.count()),
            ),
            (
                "tessera_mqtt_connections_passed_on",
                "devices whose bytes this node passes on to another one",
                self.frontend.connections_passed_on.get(),
            ),
        ]
    }

    fn counters(&self) -> [(&'static str, &'static str, u64); 10] {
        let metrics = &self.frontend;
        [
            (
                "tessera_mqtt_connects_accepted_total",
                "CONNECT packets accepted",
                metrics.connects_accepted.get(),
            ),
            (
                "tessera_mqtt_connects_refused_total",
                "connections refused or never established",
                metrics.connects_refused.get(),
            ),
            (
                "tessera_mqtt_connects_without_tenant_total",
                "connections refused because they named no tenant that exists",
                metrics.connects_without_tenant.get(),
            ),
            (
                "tessera_events_dropped_total",
                "events that did not reach the webhook of a tenant",
                self.webhooks.dropped(),
            ),
            (
                "tessera_settings_failures_total",
                "times that the provider of tenant settings did not answer for a tenant, so that its last answer held",
                self.tenant_settings
                    .as_ref()
                    .map_or(0, TenantSettings::failures),
            ),
            (
                "tessera_mqtt_publish_received_total",
                "PUBLISH packets received",
                metrics.messages_received.get(),
            ),
            (
                "tessera_mqtt_messages_delivered_total",
                "messages written or queued towards clients",
                metrics.messages_delivered.get(),
            ),
            (
                "tessera_limits_refusals_total",
                "PUBLISH packets refused by a limit or a policy",
                metrics.publishes_refused.get(),
            ),
            (
                "tessera_mqtt_received_bytes_total",
                "bytes read from devices",
                metrics.bytes_received.get(),
            ),
            (
                "tessera_mqtt_sent_bytes_total",
                "bytes written to devices",
                metrics.bytes_sent.get(),
            ),
        ]
    }

    fn connect_attempts(&self) -> Result<IntCounterVec, prometheus::Error> {
        let attempts = Opts::new(
            "tessera_mqtt_connect_attempts_total",
            "valid CONNECT packets, by the answer that MQTT 5 has for them",
        );
        let attempts = IntCounterVec::new(attempts, &["result", "reason"])?;
        for (reason, value) in self.frontend.connect_attempts.of_connack() {
            let result = if reason.is_failure() {
                "refused"
            } else {
                "accepted"
            };
            let reason = reason.name().replace(' ', "_");
            attempts.with_label_values(&[result, &reason]).inc_by(value);
        }
        Ok(attempts)
    }

    fn apply_lag(&self) -> Result<IntGaugeVec, prometheus::Error> {
        let lag = Opts::new(
            "tessera_raft_apply_lag_entries",
            "entries of the log that are committed, and not yet applied on this node",
        );
        let lag = IntGaugeVec::new(lag, &["kind"])?;
        for shard in self.engine.shards() {
            let [committed, applied] =
                [shard.committed, shard.applied].map(|entry| entry.map_or(0, |entry| entry.index));
            let entries = i64::try_from(committed.saturating_sub(applied)).unwrap_or(i64::MAX);
            lag.with_label_values(&[shard.kind.name()]).add(entries);
        }
        Ok(lag)
    }

    fn dropped(&self) -> Result<IntCounterVec, prometheus::Error> {
        let dropped = Opts::new(
            "tessera_mqtt_messages_dropped_total",
            "messages that did not reach a session",
        );
        let dropped = IntCounterVec::new(dropped, &["reason"])?;
        for reason in DropReason::ALL {
            let value = self.frontend.messages_dropped.get(reason);
            dropped.with_label_values(&[reason.name()]).inc_by(value);
        }
        Ok(dropped)
    }

    fn limits_exceeded(&self) -> Result<IntCounterVec, prometheus::Error> {
        let exceeded = Opts::new(
            "tessera_limits_exceeded_total",
            "times that a limit of a tenant refused or delayed something, or would have",
        );
        let exceeded = IntCounterVec::new(exceeded, &["limit"])?;
        for row in LIMITS.iter().filter(|row| row.kind.is_counted()) {
            let value = self.frontend.limits_exceeded.get(row.code);
            exceeded.with_label_values(&[row.name]).inc_by(value);
        }
        Ok(exceeded)
    }

    fn tls_failures(&self) -> Result<IntCounterVec, prometheus::Error> {
        let failures = Opts::new(
            "tessera_tls_handshakes_failed_total",
            "TLS handshakes of devices that failed",
        );
        let failures = IntCounterVec::new(failures, &["reason"])?;
        for reason in TlsFailure::ALL {
            let value = self.tls_failures.get(reason);
            failures.with_label_values(&[reason.name()]).inc_by(value);
        }
        Ok(failures)
    }
}

fn add(page: &Registry, figure: impl Collector + 'static) -> Result<(), prometheus::Error> {
    page.register(Box::new(figure))
}
