//! Starts a node, serves, and stops it. The parts stop in the reverse order of their start.

mod before_joining;
mod config_file;
mod lost_config;
mod lost_routes;
mod lost_tenants;
mod open;
mod ports;
mod tasks;

use std::future::Future;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{BoxFuture, LocalBoxFuture};
use tessera_egress::HttpsClient;
use tessera_frontend::{Environment, Frontend, LoginOptions, Services, TenantCopier};
use tessera_http::Publisher;
use tessera_listeners::TlsFailures;
use tessera_shard::DamageMonitor;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tracing::info;

use self::open::{Node, not_opened};
use self::ports::serve_devices;
use self::tasks::Tasks;
use crate::acceptance::Verdict;
use crate::admin::{self, Admin, Life};
use crate::backup::{BackupParts, Backups};
use crate::clock;
use crate::cluster::{CatchUp, ClusterLevel, Quorums, ServingMember};
use crate::config_gate::ConfigGate;
use crate::control_plane::{
    CheckInClient, ControlPlane, MeterReportSender, PushClient, ReportSender, Reporter,
    RequestPoller,
};
use crate::copies::{ConfigCatchUp, CopySource, Fingerprints};
use crate::credential_uses;
use crate::data_folder::{make_private, shards_folder};
use crate::dispatch::Dispatcher;
use crate::ephemeral::EphemeralFolder;
use crate::eraser::Eraser;
use crate::error::NodeError;
use crate::events::Collectors;
use crate::figures::TenantFigures;
use crate::identity::control_plane;
use crate::load::DevicesLoad;
use crate::metering::{BacklogFigures, Metering};
use crate::metrics::NodeMetrics;
use crate::options::NodeOptions;
use crate::repair;
use crate::resources::Resources;
use crate::tenant_settings;
use crate::unused_data::UnusedData;
use crate::usage;

/// How long a node whose disk has failed tries to send DISCONNECT to its devices.
const FENCED_SHUTDOWN_MAX: Duration = Duration::from_millis(300);

/// Starts a node and serves until `shutdown` resolves. Calls `on_ready` when its ports are open.
///
/// The futures are boxed, so that the node is compiled in this crate and with its options, not in the caller's.
pub fn run(
    options: NodeOptions,
    on_ready: fn(),
    shutdown: BoxFuture<'static, ()>,
) -> LocalBoxFuture<'static, Result<(), NodeError>> {
    Box::pin(run_until(options, on_ready, shutdown))
}

async fn run_until(
    mut options: NodeOptions,
    on_ready: fn(),
    mut shutdown: BoxFuture<'static, ()>,
) -> Result<(), NodeError> {
    let _folder = prepare_data_folder(&mut options)?;
    before_joining::check_options(&options)?;
    let damage = DamageMonitor::default();
    let Err(failure) = open_and_serve(&options, &damage, on_ready, &mut shutdown).await else {
        return Ok(());
    };
    tokio::select! {
        biased;
        failure = repair::after_failure(&options, &damage, failure) => Err(failure),
        () = shutdown => Ok(()),
    }
}

async fn open_and_serve(
    options: &NodeOptions,
    damage: &DamageMonitor,
    on_ready: fn(),
    shutdown: &mut BoxFuture<'static, ()>,
) -> Result<(), NodeError> {
    let node = tokio::select! {
        node = Node::open(options, damage) => node?,
        // Nothing is closed properly, as in a crash. A crash loses nothing.
        () = shutdown.as_mut() => return Ok(()),
    };
    let served = node.configure_and_serve(options, on_ready, shutdown).await;
    node.engine.shutdown().await;
    if let Some(member) = &node.member {
        match served {
            Ok(Ending::Left) => member.leave().await,
            // Its next start is that of a new member, also after a failure.
            _ if options.is_ephemeral() => member.leave().await,
            Ok(Ending::Stopped) | Err(_) => member.link.shutdown().await,
        }
    }
    info!("stopped");
    served.map(drop)
}

/// Closes the data folder to other users. Gives an ephemeral node an empty one.
fn prepare_data_folder(options: &mut NodeOptions) -> Result<Option<EphemeralFolder>, NodeError> {
    let unusable = |error| {
        let data_dir = options.data_dir.display();
        NodeError::Setup(format!(
            "the data folder {data_dir} cannot be used: {error}"
        ))
    };
    make_private(&options.data_dir).map_err(unusable)?;
    if !options.is_ephemeral() {
        return Ok(None);
    }
    let folder = EphemeralFolder::empty_in(&options.data_dir).map_err(unusable)?;
    options.data_dir.clone_from(&folder.path);
    Ok(Some(folder))
}

/// Why a node ends without an error.
#[derive(Debug)]
enum Ending {
    /// Its process was told to stop.
    Stopped,
    /// It was told to leave its cluster, and has handed over everything.
    Left,
}

impl Node {
    async fn configure_and_serve(
        &self,
        options: &NodeOptions,
        on_ready: fn(),
        shutdown: &mut BoxFuture<'static, ()>,
    ) -> Result<Ending, NodeError> {
        tokio::select! {
            fetched = self.fetch_lost_config(options) => fetched?,
            () = shutdown.as_mut() => return Ok(Ending::Stopped),
        }
        match self.serve(options, on_ready, shutdown).await {
            Err(NodeError::ConfigDisk) if self.config_damage.found().is_some() => {
                config_file::set_aside(&options.data_dir)?;
                Err(NodeError::MustRestart)
            }
            served => served,
        }
    }

    async fn serve(
        &self,
        options: &NodeOptions,
        on_ready: fn(),
        shutdown: impl Future<Output = ()> + Send,
    ) -> Result<Ending, NodeError> {
        self.finish_salvage(options).await?;
        let tasks = Tasks::default();
        let egress = options.egress.client()?;
        let collectors =
            Collectors::start(&self.config, &self.identity, egress.clone(), &tasks.stop);
        let tenant_settings = tenant_settings::open(&self.config, &options.tenant_settings)
            .map_err(NodeError::Setup)?;
        let frontend = self.start_frontend(options, &collectors, egress);
        let load = DevicesLoad::default();
        tasks.spawn_until_stop(load.clone().measure(Arc::clone(frontend.metrics())));
        let control_plane = control_plane(options)?;
        let push_client = self.push_client(options, &control_plane)?;
        let member = self.serve_cluster(&frontend, push_client.gate(), load.clone(), &tasks);
        let tls_failures = Arc::<TlsFailures>::default();
        let repair_wait = repair::RepairWait::default();
        let metrics = NodeMetrics {
            repair_wait: repair_wait.clone(),
            frontend: Arc::clone(frontend.metrics()),
            config: self.config.clone(),
            engine: self.engine.clone(),
            clock: self.clock.clone(),
            cluster: self.member.as_ref().map(|member| member.view.clone()),
            webhooks: collectors.webhooks(),
            tenant_settings: tenant_settings.clone(),
            tls_failures: Arc::clone(&tls_failures),
            usage_backlog: self.start_metering(options, &frontend, &control_plane, &tasks)?,
            load,
            data_dir: options.data_dir.clone(),
        };
        let admin = self.admin(&frontend, metrics, &push_client, &tasks);
        let quorums = admin.quorums.clone();
        let listener = admin_listener(options.admin_listen).await?;
        tasks.spawn(admin::serve(listener, admin, tasks.stop.clone()));
        self.start_copies(options, &frontend, &control_plane, &tasks);
        tasks.spawn(frontend.background().run(tasks.stop.clone()));
        if let Some(settings) = tenant_settings {
            let frontend = frontend.clone();
            tasks.spawn(settings.run(move || frontend.connected_tenants(), tasks.stop.clone()));
        }
        let reporter = self.start_reports(options, &control_plane, quorums, &tasks);
        let config_failed = self.start_pushes(options, push_client, &reporter, &tasks);
        let publisher = Arc::new(Publisher::new(frontend.clone()));
        self.start_requests(
            options,
            control_plane.clone(),
            (&frontend, &publisher),
            &collectors,
            member.as_ref(),
            &tasks,
        );
        self.start_clean_up(&frontend, &reporter, &tasks);
        let (meter, every) = (frontend.usage_meter(), options.delays.measure_usage_every);
        let found = [meter.findings(), collectors.webhooks().findings()];
        tasks.spawn_until_stop(usage::report(meter, found, reporter.clone(), every));
        tasks.spawn_until_stop(credential_uses::report(frontend.clone(), reporter.clone()));
        tasks.spawn(collectors.report_refused(reporter, self.clock.date(), tasks.stop.clone()));
        let (folder, clock) = (options.data_dir.clone(), self.clock.clone());
        tasks.spawn(clock::keep_saved(folder, clock, tasks.stop.clone()));
        let serving = serve_devices(
            options,
            (&frontend, &publisher),
            (member.as_ref(), self.copier.as_ref(), &self.acceptance),
            &tls_failures,
            &tasks,
            on_ready,
        );
        let mut fenced = self.engine.fenced();
        let outcome = tokio::select! {
            () = until_stopped(shutdown, options, member.as_ref()) => Ok(Ending::Stopped),
            ending = until_over(options, member.as_ref(), &tasks) => ending,
            Err(error) = serving => Err(error.into()),
            () = repair::until_repairable(options, self.identity.node, self.engine.damage(), &repair_wait) => Err(NodeError::MustRestart),
            () = config_file::until_replaceable(&options.data_dir, &self.config_damage, control_plane) => Err(NodeError::ConfigDisk),
            () = config_failed.cancelled() => Err(NodeError::ConfigDisk),
            cause = fenced.wait_for(Option::is_some) => Err(fence_error(cause.ok().as_deref())),
        };
        self.stop(&frontend, member.as_ref(), tasks).await;
        outcome
    }

    async fn finish_salvage(&self, options: &NodeOptions) -> Result<(), NodeError> {
        let shards = shards_folder(&options.data_dir);
        let finishing = async {
            lost_routes::make_again(&shards, &self.engine, &self.stores).await?;
            lost_tenants::erase_lost(&shards, &self.stores).await
        };
        let finished = finishing.await;
        finished.map_err(|error| NodeError::Open(format!("the salvage is not finished: {error}")))
    }

    async fn stop(&self, frontend: &Frontend, member: Option<&ServingMember>, tasks: Tasks) {
        info!(node = %self.identity.node, "stopping");
        tasks.stopping.cancel();
        // Before the front end stops: a leader needs it to end node sessions and to publish wills.
        if let Some(member) = member {
            member.withdraw().await;
        }
        // Without a disk, no session can be detached. The node only tells its devices, and then ends as in a crash.
        let gives_up = async {
            drop(self.engine.fenced().wait_for(Option::is_some).await);
            tokio::time::sleep(FENCED_SHUTDOWN_MAX).await;
        };
        tokio::select! {
            () = frontend.shutdown() => {}
            () = gives_up => {}
        }
        tasks.end().await;
    }

    fn serve_cluster(
        &self,
        frontend: &Frontend,
        gate: ConfigGate,
        load: DevicesLoad,
        tasks: &Tasks,
    ) -> Option<ServingMember> {
        let parts = (
            self.engine.clone(),
            self.stores.clone(),
            self.config.clone(),
        );
        let gates = (self.acceptance.clone(), gate);
        let (member, work) = self.member.as_ref()?.serve(parts, frontend, gates, load);
        tasks.spawn_until_stop(work);
        Some(member)
    }

    fn start_frontend(
        &self,
        options: &NodeOptions,
        collectors: &Collectors,
        egress: HttpsClient,
    ) -> Frontend {
        let copier = self
            .copier
            .clone()
            .map(|copier| Arc::new(copier) as Arc<dyn TenantCopier>);
        let services = Services {
            config: self.config.clone(),
            stores: self.stores.clone(),
            server_key: options.server_key.clone(),
            login: LoginOptions {
                copier,
                ..LoginOptions::new(options.device_domain.clone(), egress)
            },
            events: collectors.events(),
        };
        let environment = Environment {
            cluster_threads: self.member.as_ref().map(|member| member.threads.handle()),
            ..Environment::of(&self.clock)
        };
        Frontend::start(services, environment)
    }

    fn admin(
        &self,
        frontend: &Frontend,
        metrics: NodeMetrics,
        pushes: &PushClient,
        tasks: &Tasks,
    ) -> Admin {
        let member = self.member.as_ref();
        let quorums = member.map(|member| {
            let (membership, view) = (member.membership.clone(), member.view.clone());
            Quorums::new(membership, view, self.engine.clone())
        });
        if let Some(quorums) = &quorums {
            tasks.spawn_until_stop(quorums.clone().keep_watching());
        }
        Admin {
            quorums,
            config: self.config.clone(),
            problem: pushes.problem(),
            gate: pushes.gate(),
            link: self.member.as_ref().map(|member| member.link.clone()),
            acceptance: self.acceptance.clone(),
            metrics: Arc::new(metrics),
            tenants: TenantFigures {
                frontend: frontend.clone(),
                stores: self.stores.clone(),
            },
            life: Life {
                fenced: self.engine.fenced(),
                opened: tasks.opened.clone(),
                catch_up: self.member.as_ref().map(|member| CatchUp {
                    view: member.view.clone(),
                    engine: self.engine.clone(),
                }),
                cluster: self.member.as_ref().map(|member| member.view.clone()),
                stopping: tasks.stopping.clone(),
            },
        }
    }

    fn push_client(
        &self,
        options: &NodeOptions,
        control_plane: &ControlPlane,
    ) -> Result<PushClient, NodeError> {
        let cluster = options.cluster.as_ref();
        PushClient::new(
            control_plane,
            self.identity.node,
            self.identity.incarnation,
            cluster.map_or(ClusterLevel::LATEST, |cluster| cluster.level_max),
            self.config.clone(),
        )
        .map_err(|error| NodeError::Setup(error.to_string()))
    }

    /// Returns a token that is cancelled if the configuration's disk fails.
    fn start_pushes(
        &self,
        options: &NodeOptions,
        client: PushClient,
        reporter: &Reporter,
        tasks: &Tasks,
    ) -> CancellationToken {
        let failed = CancellationToken::new();
        if let Some(member) = &self.member {
            let catch_up = ConfigCatchUp {
                config: self.config.clone(),
                control_plane: client.control_plane(),
                gate: client.gate(),
                link: member.link.clone(),
                view: member.view.clone(),
            };
            tasks.spawn_until_stop(catch_up.run(reporter.clone(), failed.clone()));
        }
        tasks.spawn_until_stop(
            client
                .control_plane()
                .keep_log_complete(self.config.clone()),
        );
        let pushes = client.run(tasks.stop.clone(), failed.clone());
        let (copier, acceptance) = (self.copier.clone(), self.acceptance.clone());
        let keys = Fingerprints::of(options);
        tasks.spawn_until_stop(async move {
            if let Some(copier) = copier {
                copier.find_starting_point(&acceptance, &keys).await;
            }
            acceptance.until(Verdict::is_member).await;
            pushes.await;
        });
        failed
    }

    /// Starts to answer other nodes about the configuration, and to drop this node's unused copies of tenants.
    fn start_copies(
        &self,
        options: &NodeOptions,
        frontend: &Frontend,
        control_plane: &ControlPlane,
        tasks: &Tasks,
    ) {
        let Some(member) = &self.member else { return };
        let source = CopySource {
            config_damage: self.config_damage.clone(),
            config: self.config.clone(),
            frontend: frontend.clone(),
            acceptance: self.acceptance.clone(),
            control_plane: control_plane.clone(),
            keys: Fingerprints::of(options),
        };
        source.serve(&member.link);
        if let Some(copier) = self.copier.clone() {
            tasks.spawn_until_stop(copier.keep_sweeping());
        }
    }

    fn start_check_ins(
        &self,
        options: &NodeOptions,
        control_plane: &ControlPlane,
        quorums: Option<Quorums>,
        tasks: &Tasks,
    ) {
        let resources = Resources::default();
        tasks.spawn_until_stop(resources.clone().measure(options.data_dir.clone()));
        let check_ins = CheckInClient {
            control_plane: control_plane.clone(),
            identity: self.identity,
            data_dir: options.data_dir.clone(),
            server_keys: options.server_key.short_fingerprints(),
            config: self.config.clone(),
            membership: self.member.as_ref().map(|member| member.membership.clone()),
            acceptance: self.acceptance.clone(),
            resources,
            quorums,
        };
        tasks.spawn_until_stop(check_ins.run());
    }

    /// Starts the check-ins, and the sender of all other reports.
    fn start_reports(
        &self,
        options: &NodeOptions,
        control_plane: &ControlPlane,
        quorums: Option<Quorums>,
        tasks: &Tasks,
    ) -> Reporter {
        self.start_check_ins(options, control_plane, quorums, tasks);
        let (reporter, sender) = ReportSender::new(
            control_plane.clone(),
            self.acceptance.clone(),
            self.identity.node,
            self.identity.incarnation,
        );
        tasks.spawn(sender.run(tasks.stop.clone()));
        reporter
    }

    /// Starts to meter what tenants use, and to report it.
    fn start_metering(
        &self,
        options: &NodeOptions,
        frontend: &Frontend,
        control_plane: &ControlPlane,
        tasks: &Tasks,
    ) -> Result<Arc<BacklogFigures>, NodeError> {
        let (reader, disk) = (frontend.meter_reader(), self.engine.disk_state());
        let metering = Metering::open(&options.data_dir, reader, self.clock.date(), disk)
            .map_err(|error| not_opened(format_args!("the folder `usage`: {error}")))?;
        let figures = metering.figures();
        let sender = MeterReportSender::new(control_plane.clone(), self.acceptance.clone());
        tasks.spawn(metering.run(sender, options.usage_interval, tasks.stop.clone()));
        Ok(figures)
    }

    /// Starts to carry out the requests of the control plane.
    fn start_requests(
        &self,
        options: &NodeOptions,
        control_plane: ControlPlane,
        (frontend, publisher): (&Frontend, &Arc<Publisher>),
        collectors: &Collectors,
        member: Option<&ServingMember>,
        tasks: &Tasks,
    ) {
        let node = self.identity.node;
        let operator_requests = member.map(|member| Arc::clone(&member.requests));
        let parts = BackupParts {
            config: self.config.clone(),
            frontend: frontend.clone(),
            stores: self.stores.clone(),
            time: Environment::of(&self.clock),
            server_keys: options.server_key.fingerprints(),
        };
        let backups = Backups::new(&options.data_dir, parts);
        tasks.spawn_until_stop(Arc::clone(&backups).keep_tidy());
        let handler = Dispatcher {
            node,
            webhooks: collectors.webhooks(),
            frontend: frontend.clone(),
            publisher: Arc::clone(publisher),
            operator_requests,
            backups,
            acceptance: self.acceptance.clone(),
            copier: self.copier.clone(),
        };
        let poller = RequestPoller {
            control_plane,
            node,
            handler,
        };
        tasks.spawn_for_member(&self.acceptance, poller.run(tasks.stop.clone()));
    }

    /// Starts what removes data that is not needed any more.
    fn start_clean_up(&self, frontend: &Frontend, reporter: &Reporter, tasks: &Tasks) {
        let eraser = Eraser {
            config: self.config.clone(),
            frontend: frontend.clone(),
            stores: self.stores.clone(),
            reporter: reporter.clone(),
            turn: Arc::default(),
        };
        let unused_data = UnusedData {
            config: self.config.clone(),
            stores: self.stores.clone(),
            reporter: reporter.clone(),
        };
        tasks.spawn(eraser.run(tasks.stop.clone()));
        if self.copier.is_none() {
            tasks.spawn(unused_data.run(tasks.stop.clone()));
        }
    }
}

/// Returns when the node is to stop at once. An ephemeral one with devices leaves instead, so that they go a few at a time.
async fn until_stopped(
    shutdown: impl Future<Output = ()> + Send,
    options: &NodeOptions,
    member: Option<&ServingMember>,
) {
    shutdown.await;
    if options.is_ephemeral() && member.is_some_and(ServingMember::leave_if_busy) {
        std::future::pending::<()>().await;
    }
}

/// Returns when this node does not belong to its cluster any more.
async fn until_over(
    options: &NodeOptions,
    member: Option<&ServingMember>,
    tasks: &Tasks,
) -> Result<Ending, NodeError> {
    let notice = options.delays.leave_notice;
    match member {
        Some(member) => member.until_over(notice, &tasks.stopping).await?,
        None => std::future::pending().await,
    }
    Ok(Ending::Left)
}

async fn admin_listener(address: SocketAddr) -> Result<TcpListener, NodeError> {
    let listener = TcpListener::bind(address).await;
    listener.map_err(|source| NodeError::Listen { address, source })
}

fn fence_error(cause: Option<&Option<tessera_shard::FenceCause>>) -> NodeError {
    match cause {
        Some(Some(cause)) => NodeError::Fenced {
            during: cause.during,
            error: cause.error.to_string(),
        },
        Some(None) | None => NodeError::Fenced {
            during: "serving",
            error: "the engine is gone".to_owned(),
        },
    }
}
