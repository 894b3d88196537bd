//! The node's figures for Prometheus. No figure has a tenant as its label, because the page would grow with the
//! number of tenants.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use prometheus::core::Collector;
use prometheus::proto::MetricFamily;
use prometheus::{IntCounter, IntCounterVec, IntGauge, IntGaugeVec, Opts, Registry, TextEncoder};
use tessera_config::Config;
use tessera_events::Webhooks;
use tessera_frontend::{DropReason, Metrics};
use tessera_listeners::{TlsFailure, TlsFailures};
use tessera_settings::TenantSettings;
use tessera_shard::{ClusterClock, DiskState, Engine, StoreKind};
use tessera_tenancy::LIMITS;
use tessera_tenancy::NodeId;

use crate::cluster::ClusterView;
use crate::histogram::histogram;
use crate::load::DevicesLoad;
use crate::metering::BacklogFigures;
use crate::repair::{RepairWait, count_set_aside};

/// The sources of the figures on `/metrics`.
#[derive(Debug)]
pub(crate) struct NodeMetrics {
    pub(crate) frontend: Arc<Metrics>,
    pub(crate) config: Config,
    pub(crate) engine: Engine,
    pub(crate) clock: ClusterClock,
    /// `None`: the node is alone.
    pub(crate) cluster: Option<ClusterView>,
    pub(crate) webhooks: Webhooks,
    /// `None`: they come from the control plane alone.
    pub(crate) tenant_settings: Option<TenantSettings>,
    pub(crate) tls_failures: Arc<TlsFailures>,
    pub(crate) usage_backlog: Arc<BacklogFigures>,
    pub(crate) load: DevicesLoad,
    pub(crate) data_dir: PathBuf,
    pub(crate) repair_wait: RepairWait,
}

impl NodeMetrics {
    /// The page, in the text format of Prometheus. Each page has counters of its own, so that two requests at the
    /// same time do not add up.
    pub(crate) fn render(&self) -> Result<String, prometheus::Error> {
        let page = Registry::new();
        let gauges = self.gauges().into_iter().chain(self.cluster_gauges());
        for (name, help, value) in gauges
            .chain(self.clock_gauges())
            .chain(self.repair_gauges())
        {
            let gauge = IntGauge::new(name, help)?;
            gauge.set(value);
            add(&page, gauge)?;
        }
        for (name, help, value) in self.counters().into_iter().chain(self.cost_counters()) {
            let counter = IntCounter::new(name, help)?;
            counter.inc_by(value);
            add(&page, counter)?;
        }
        let load = prometheus::Gauge::new(
            "tessera_devices_load",
            "from 0 to 1: the largest share that is in use of threads, open files and memory",
        )?;
        load.set(self.load.get());
        add(&page, load)?;
        add(&page, self.connect_attempts()?)?;
        add(&page, self.apply_lag()?)?;
        add(&page, self.dropped()?)?;
        add(&page, self.limits_exceeded()?)?;
        add(&page, self.tls_failures()?)?;
        add(&page, self.leader_changes()?)?;
        add(&page, self.webhook_requests()?)?;
        let mut families = page.gather();
        families.extend(self.histograms());
        TextEncoder::new().encode_to_string(&families)
    }

    fn histograms(&self) -> [MetricFamily; 3] {
        let commits = StoreKind::ALL.map(|kind| {
            let times = &self.engine.figures(kind).commits;
            (Some(("kind", kind.name())), times)
        });
        let deliveries = [
            ("persistent", &self.frontend.stored_delivery_times),
            ("transient", &self.frontend.direct_delivery_times),
        ];
        [
            histogram(
                "tessera_mqtt_publish_ack_seconds",
                "from handling a PUBLISH until its PUBACK or PUBREC may leave",
                [(None, &self.frontend.acknowledgement_times)],
            ),
            histogram(
                "tessera_mqtt_deliver_seconds",
                "from handling a PUBLISH until it is written to a receiver that was waiting for it",
                deliveries.map(|(path, times)| (Some(("path", path)), times)),
            ),
            histogram(
                "tessera_raft_commit_seconds",
                "from proposing a batch of commands until it is on disk and applied",
                commits,
            ),
        ]
    }

    fn gauges(&self) -> [(&'static str, &'static str, i64); 6] {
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
                "tessera_tenants_slowed",
                "busy tenants that are slowed, because the processors are too busy for quiet ones",
                self.frontend.tenants_throttled.get(),
            ),
            (
                "tessera_tenants_loaded",
                "tenants in memory: those in use, and a bounded number of idle ones",
                self.frontend.tenants_loaded.get(),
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
            (
                "tessera_usage_batches_waiting",
                "batches of usage that wait for the control plane; one more every five minutes while it is away",
                self.usage_backlog
                    .waiting
                    .load(Ordering::Relaxed)
                    .cast_signed(),
            ),
        ]
    }

    fn cluster_gauges(&self) -> [(&'static str, &'static str, i64); 8] {
        let layout = self
            .cluster
            .as_ref()
            .map(ClusterView::layout)
            .unwrap_or_default();
        let down = layout.permanent_members().filter(|one| !one.is_reachable);
        let relayed = self.cluster.iter().flat_map(|view| view.relay.relayed());
        let shards = self.engine.shards();
        let led = shards.iter().filter(|shard| shard.is_leader);
        let without_leader = shards.iter().filter(|shard| shard.leader.is_none());
        let number = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
        [
            (
                "tessera_cluster_members_down",
                "members of the cluster that do not answer, without ephemeral ones",
                number(down.count()),
            ),
            (
                "tessera_cluster_members_relayed",
                "members of the cluster that this node reaches only through another one",
                number(relayed.count()),
            ),
            (
                "tessera_cluster_node_slow",
                "1: this node is slow to reach the others while they are not, so it lets them lead",
                self.engine.is_slow().into(),
            ),
            (
                "tessera_cluster_slots_reassigned",
                "those of the 256 slots of tenants that have moved to other nodes because of load or size",
                number(layout.reassigned_slots()),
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
                "always 0, because every node serves every tenant",
                0,
            ),
        ]
    }

    /// The ranges of this node that have several voters, and would stop if one more failed.
    pub(crate) fn ranges_at_risk(&self) -> usize {
        let layout = self
            .cluster
            .as_ref()
            .map(ClusterView::layout)
            .unwrap_or_default();
        let answers = |voter: &&NodeId| {
            layout
                .permanent_members()
                .any(|one| one.node == **voter && one.is_reachable)
        };
        let voters = self
            .engine
            .shards()
            .into_iter()
            .map(|shard| shard.members.voters);
        let is_at_risk = |voters: &Vec<NodeId>| {
            voters.len() > 1 && voters.iter().filter(answers).count() <= voters.len() / 2 + 1
        };
        voters.filter(is_at_risk).count()
    }

    fn repair_gauges(&self) -> [(&'static str, &'static str, i64); 4] {
        let number = |count: usize| i64::try_from(count).unwrap_or(i64::MAX);
        [
            (
                "tessera_disk_damaged",
                "1: this node has found damaged data, and could not repair it yet",
                self.engine.damage().found().is_some().into(),
            ),
            (
                "tessera_disk_repair_missing_bytes",
                "how much more room the disk needs before this node can repair its data",
                i64::try_from(self.repair_wait.missing_bytes()).unwrap_or(i64::MAX),
            ),
            (
                "tessera_disk_folders_set_aside",
                "former data folders that repairs have left in `set-aside`",
                number(count_set_aside(&self.data_dir)),
            ),
            (
                "tessera_raft_replicas_at_risk",
                "key ranges of this node that would stop if one more voter failed",
                number(self.ranges_at_risk()),
            ),
        ]
    }

    fn clock_gauges(&self) -> [(&'static str, &'static str, i64); 2] {
        let status = self.clock.status();
        [
            (
                "tessera_clock_difference_seconds",
                "how far this machine's clock is ahead of those of the other members; negative if it is behind",
                status.difference_ms / 1_000,
            ),
            (
                "tessera_clock_uncounted_outage_seconds",
                "length of the outage before this start, if no majority confirmed it, so that it counts toward no expiry",
                (status.uncounted_ms / 1_000).cast_signed(),
            ),
        ]
    }

    fn counters(&self) -> [(&'static str, &'static str, u64); 12] {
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
                "tessera_cluster_leases_lapsed_total",
                "times that this node had to pause the devices of a range, because its lease was not renewed in time",
                metrics.leases_lapsed.get(),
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
            (
                "tessera_usage_batches_lost_total",
                "batches of usage that were not counted, because they were damaged, refused or too old",
                self.usage_backlog.lost.load(Ordering::Relaxed),
            ),
        ]
    }

    fn cost_counters(&self) -> [(&'static str, &'static str, u64); 2] {
        [
            (
                "tessera_cluster_frames_sent_total",
                "requests, responses and pings sent to other nodes",
                self.cluster
                    .as_ref()
                    .map_or(0, |view| view.frames_sent.get()),
            ),
            (
                "tessera_log_syncs_total",
                "times that the Raft log was synced to disk",
                self.engine.log_syncs(),
            ),
        ]
    }

    fn connect_attempts(&self) -> Result<IntCounterVec, prometheus::Error> {
        let attempts = Opts::new(
            "tessera_mqtt_connect_attempts_total",
            "valid CONNECT packets, by the answer that MQTT 5 has for them",
        );
        let attempts = IntCounterVec::new(attempts, &["result", "reason", "proto"])?;
        for (proto, counts) in self.frontend.connect_attempts.by_version() {
            for (reason, value) in counts.of_connack() {
                let result = match reason.is_failure() {
                    true => "refused",
                    false => "accepted",
                };
                let reason = reason.name().replace(' ', "_");
                let series = attempts.with_label_values(&[result, &reason, proto]);
                series.inc_by(value);
            }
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

    fn leader_changes(&self) -> Result<IntCounterVec, prometheus::Error> {
        let changes = |kind: StoreKind| (kind.name(), self.engine.figures(kind).leader_changes());
        counters_by(
            ("tessera_raft_leader_changes_total", "kind"),
            "times that a key range of this node got another leader",
            StoreKind::ALL.map(changes),
        )
    }

    fn webhook_requests(&self) -> Result<IntCounterVec, prometheus::Error> {
        counters_by(
            ("tessera_webhook_delivery_total", "result"),
            "requests with events to the webhooks of tenants",
            [
                ("accepted", self.webhooks.requests_accepted()),
                ("failed", self.webhooks.requests_failed()),
            ],
        )
    }

    fn dropped(&self) -> Result<IntCounterVec, prometheus::Error> {
        let dropped = &self.frontend.messages_dropped;
        counters_by(
            ("tessera_mqtt_messages_dropped_total", "reason"),
            "messages that did not reach a session",
            DropReason::ALL.map(|reason| (reason.name(), dropped.get(reason))),
        )
    }

    fn limits_exceeded(&self) -> Result<IntCounterVec, prometheus::Error> {
        let counted = LIMITS.iter().filter(|row| row.is_counted());
        counters_by(
            ("tessera_limits_exceeded_total", "limit"),
            "times that a limit of a tenant refused or delayed something, or would have",
            counted.map(|row| (row.name, self.frontend.limits_exceeded.get(row.code))),
        )
    }

    fn tls_failures(&self) -> Result<IntCounterVec, prometheus::Error> {
        counters_by(
            ("tessera_tls_handshakes_failed_total", "reason"),
            "TLS handshakes of devices that failed",
            TlsFailure::ALL.map(|reason| (reason.name(), self.tls_failures.get(reason))),
        )
    }
}

/// A counter for each value of one label.
fn counters_by(
    (name, label): (&str, &str),
    help: &str,
    counts: impl IntoIterator<Item = (&'static str, u64)>,
) -> Result<IntCounterVec, prometheus::Error> {
    let counters = IntCounterVec::new(Opts::new(name, help), &[label])?;
    for (value, count) in counts {
        counters.with_label_values(&[value]).inc_by(count);
    }
    Ok(counters)
}

fn add(page: &Registry, figure: impl Collector + 'static) -> Result<(), prometheus::Error> {
    page.register(Box::new(figure))
}
