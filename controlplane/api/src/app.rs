//! What all requests share. The modules below it are the parts of that state which have no other home.

pub(crate) mod audit_sampling;
pub(crate) mod device_secret_key;
pub(crate) mod event_feeds;
pub(crate) mod long_requests;
pub(crate) mod password_hashing;
pub(crate) mod push_source;
pub(crate) mod read_events;
mod returning_nodes;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use tessera_api_types::Endpoint;
use tessera_api_types::worker::IntegrationKey;
use tessera_domain::CursorKey;
use tessera_egress::{AllowedNetworks, IpNet};
use tessera_outage::Outage;
use tessera_push::{Hub, NodeRequests};
use tessera_store::Store;
use tessera_tenancy::{FrameKey, ServerKey};
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use self::audit_sampling::AuditSampling;
use self::device_secret_key::DeviceSecretKey;
use self::event_feeds::EventFeeds;
use self::long_requests::LongRequests;
use self::password_hashing::PasswordHashing;
use self::push_source::StoreSource;
use crate::admission::fair_permits::{FairPermits, Sharing};
use crate::admission::permits::REQUESTS_MAX;
use crate::admission::request_rates::RequestRates;
use crate::contract::Contract;
use crate::mail::Mailer;
use crate::oidc::OidcClient;
use crate::options::ControlOptions;
use crate::public_url::PublicUrl;
use crate::telemetry::metrics::{MailAttempts, PropagationTimes};

/// Passwords of devices that are hashed at once. Each takes 19 MiB, and a core for some 30 ms.
const HASHING_MAX: usize = 4;
/// CSV files that are sent at once.
pub(crate) const EXPORTS_MAX: usize = 32;
/// Streams of events at once: of one tenant or of a whole organization, and of all.
const EVENT_STREAMS_MAX: (usize, usize) = (10, 200);
/// The same for tests of webhooks. Each holds one of the requests to nodes for as long as its webhook takes.
const WEBHOOK_TESTS_MAX: (usize, usize) = (1, 8);
/// The same for tests of integrations.
const INTEGRATION_TESTS_MAX: (usize, usize) = (4, 32);
/// The same for traces. Each sends a request to the nodes every second.
const TRACES_MAX: (usize, usize) = (2, 32);
/// The same for previews of policies.
const PREVIEWS_MAX: (usize, usize) = (1, 8);
/// Event logs that the streams of all organizations read at once: a quarter of the requests to nodes.
const ORGANIZATION_LOG_READS_MAX: usize = 16;
/// The same for the streams of tenants.
const TENANT_LOG_READS_MAX: usize = 24;
/// Streams whose caller is checked again at once. So a slow database delays these checks, and they keep no request waiting.
const CALLER_CHECKS_MAX: usize = 2;
/// Requests that look into the database at once while they wait for a worker.
const INTEGRATION_WAITS_MAX: usize = 2;
/// Streams to nodes at once.
pub(crate) const STREAMS_MAX: usize = 1_024;
/// Work on the database that fails for this time is logged. An outage of the whole database is noticed sooner.
pub(crate) const FAILURES_TOLERATED: Duration = Duration::from_secs(5);

/// What all requests share.
#[derive(Debug)]
pub(crate) struct App {
    pub(crate) store: Store,
    /// How long the database may take for one request.
    pub(crate) database_limit: Duration,
    pub(crate) database_outage: Outage,
    pub(crate) check_in_outage: Outage,
    pub(crate) returning_nodes: returning_nodes::ReturningNodes,
    pub(crate) hub: Hub,
    /// There are nodes, and they still lack the labels of some credential.
    pub(crate) is_pushing_labels: AtomicBool,
    pub(crate) propagation: PropagationTimes,
    pub(crate) node_requests: NodeRequests,
    pub(crate) server_key: ServerKey,
    pub(crate) device_secret_key: DeviceSecretKey,
    pub(crate) push_key: FrameKey,
    pub(crate) integration_key: Option<IntegrationKey>,
    /// Where devices connect. A host may have a placeholder for the tenant.
    pub(crate) endpoints: Vec<Endpoint>,
    pub(crate) allowed_networks: AllowedNetworks,
    pub(crate) public_url: Option<PublicUrl>,
    pub(crate) trusted_proxies: Vec<IpNet>,
    pub(crate) mailer: Mailer,
    pub(crate) mail_attempts: MailAttempts,
    pub(crate) oidc: OidcClient,
    pub(crate) cursors: CursorKey,
    pub(crate) audit_sampling: AuditSampling,
    pub(crate) contract: &'static Contract,
    pub(crate) requests: Arc<Semaphore>,
    /// The permits of nodes that have signed the head of their request, and of workers.
    pub(crate) signed_node_requests: Arc<Semaphore>,
    pub(crate) request_rates: RequestRates,
    pub(crate) hashing: Arc<Semaphore>,
    pub(crate) exports: Arc<Semaphore>,
    /// The part of `exports` that is about one tenant or organization.
    pub(crate) export_shares: FairPermits,
    pub(crate) event_streams: FairPermits,
    pub(crate) event_feeds: EventFeeds,
    pub(crate) organization_log_reads: Semaphore,
    pub(crate) tenant_log_reads: Semaphore,
    pub(crate) caller_checks: Semaphore,
    pub(crate) webhook_tests: FairPermits,
    pub(crate) integration_tests: FairPermits,
    pub(crate) integration_waits: Semaphore,
    pub(crate) traces: FairPermits,
    pub(crate) previews: FairPermits,
    pub(crate) password_hashing: PasswordHashing,
    /// Transactions of visitors at once: a quarter of the connections to the database.
    pub(crate) visitor_connections: Semaphore,
    pub(crate) streams: Arc<Semaphore>,
    push_source: StoreSource,
    /// They may use a quarter of the connections to the database.
    pub(crate) long_requests: LongRequests,
    /// Reports of usage commit one at a time. The others wait for this one permit, so that they hold no connection meanwhile.
    pub(crate) meter_reports: Semaphore,
    pub(crate) tasks: TaskTracker,
    pub(crate) stopping: CancellationToken,
}

impl App {
    pub(crate) fn new(
        store: Store,
        hub: Hub,
        server_key: ServerKey,
        push_key: FrameKey,
        options: &ControlOptions,
        contract: &'static Contract,
    ) -> Result<Self, prometheus::Error> {
        let connections = store.connections_max();
        let cores = Handle::current().metrics().num_workers();
        Ok(Self {
            cursors: CursorKey::new(&server_key),
            mailer: match options.mail {
                Some(_) => Mailer::On(Arc::new(server_key.clone())),
                None => Mailer::Off,
            },
            mail_attempts: MailAttempts::new()?,
            oidc: OidcClient::new(
                options.allowed_networks.clone(),
                options.sign_in_proxy.clone(),
            ),
            push_source: StoreSource::new(store.clone()),
            store,
            database_limit: options.database_limit,
            database_outage: Outage::default(),
            check_in_outage: Outage::after(FAILURES_TOLERATED),
            returning_nodes: returning_nodes::ReturningNodes::default(),
            hub,
            is_pushing_labels: AtomicBool::new(false),
            propagation: PropagationTimes::new()?,
            node_requests: NodeRequests::default(),
            audit_sampling: AuditSampling::default(),
            device_secret_key: DeviceSecretKey::new(server_key.clone()),
            server_key,
            push_key,
            integration_key: options.integration_key.clone(),
            endpoints: options.endpoints.clone(),
            allowed_networks: options.allowed_networks.clone(),
            public_url: options.public_url.clone(),
            trusted_proxies: options.trusted_proxies.clone(),
            contract,
            requests: Arc::new(Semaphore::new(REQUESTS_MAX)),
            signed_node_requests: Arc::new(Semaphore::new(REQUESTS_MAX)),
            request_rates: RequestRates::new(cores, connections),
            hashing: Arc::new(Semaphore::new(HASHING_MAX)),
            exports: Arc::new(Semaphore::new(EXPORTS_MAX)),
            export_shares: FairPermits::new(
                "exports",
                (EXPORTS_MAX, EXPORTS_MAX),
                Sharing::LeaveRoom,
            ),
            event_streams: FairPermits::new("event streams", EVENT_STREAMS_MAX, Sharing::Preempt),
            event_feeds: EventFeeds::default(),
            organization_log_reads: Semaphore::new(ORGANIZATION_LOG_READS_MAX),
            tenant_log_reads: Semaphore::new(TENANT_LOG_READS_MAX),
            caller_checks: Semaphore::new(CALLER_CHECKS_MAX),
            webhook_tests: FairPermits::new(
                "tests of webhooks",
                WEBHOOK_TESTS_MAX,
                Sharing::LeaveRoom,
            ),
            integration_tests: FairPermits::new(
                "integration tests",
                INTEGRATION_TESTS_MAX,
                Sharing::LeaveRoom,
            ),
            integration_waits: Semaphore::new(INTEGRATION_WAITS_MAX),
            traces: FairPermits::new("traces", TRACES_MAX, Sharing::LeaveRoom),
            previews: FairPermits::new("previews", PREVIEWS_MAX, Sharing::LeaveRoom),
            password_hashing: PasswordHashing::new(cores),
            visitor_connections: Semaphore::new((connections / 4).max(1)),
            streams: Arc::new(Semaphore::new(STREAMS_MAX)),
            long_requests: LongRequests::new(options.database_limit, (connections / 4).max(1)),
            meter_reports: Semaphore::new(1),
            tasks: TaskTracker::new(),
            stopping: CancellationToken::new(),
        })
    }

    /// Where the nodes' streams read the configuration.
    pub(crate) fn push_source(&self) -> StoreSource {
        self.push_source.clone()
    }
}
