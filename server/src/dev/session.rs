//! One run of `dev`. It ends remaining processes of an earlier start, chooses ports, starts PostgreSQL, control plane, node
//! and worker, creates the first data, and prints the banner. Then it restarts processes that end, until a signal stops it. At
//! the end it stops worker, node, control plane and PostgreSQL, in this order.

mod nodes;

use std::collections::BTreeMap;
use std::io::{IsTerminal as _, Write as _};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Context as _, bail};
use tessera_api_types::Secret;
use tessera_sdk::rest::{Client, RetryPolicy};
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Instant, sleep};

use super::banner::{Banner, GUIDE_FILE, path_from, shell_word};
use super::certificates::{self, CertificateFiles};
use super::child::Program;
use super::demo;
use super::folder::DataFolder;
use super::keys::{self, Keys};
use super::launch::{Launch, Ports, admin_url};
use super::ports::ChosenPorts;
use super::postgres;
use super::private_file;
use super::process::{ProcessFile, Role};
use super::ready::{Pids, Ready, ReadyFile};
use super::seed::user::{Users, ensure_users};
use super::seed::{self, SeedError};
use super::signals::Signals;
use super::state::State;
use super::supervise::{Event, Stop, supervise};
use super::{DevArgs, say};
use tessera_api_types::context::{CONTEXT_FILE, Context, OtherPorts};

/// The most events that can wait to be handled.
const EVENTS_MAX: usize = 16;
/// The time limit of one readiness request.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause between readiness requests after a restart.
const PROBE_INTERVAL: Duration = Duration::from_millis(50);

/// The state of one run.
pub(crate) struct Session<'a> {
    args: &'a DevArgs,
    /// The data folder, as the user wrote it.
    data_dir: PathBuf,
    folder: DataFolder,
    ready_file: ReadyFile,
    keys: Keys,
    certificates: CertificateFiles,
    state: State,
    chosen_ports: ChosenPorts,
    previous: Option<Context>,
    executable: PathBuf,
    processes: Arc<Mutex<ProcessFile>>,
    tasks: BTreeMap<Role, Supervised>,
    events: (mpsc::Sender<Event>, mpsc::Receiver<Event>),
    /// The process ids of the processes that are ready.
    pids: BTreeMap<Role, u32>,
    steps: Vec<(String, Duration)>,
    sockets: Option<PathBuf>,
    /// The devices of `--demo`. They outlive the nodes, so that their wills are published.
    demo_devices: JoinSet<()>,
}

struct Supervised {
    stop: watch::Sender<Stop>,
    task: JoinHandle<std::io::Result<()>>,
}

impl<'a> Session<'a> {
    pub(crate) fn new(
        args: &'a DevArgs,
        data_dir: PathBuf,
        folder: DataFolder,
        ready_file: ReadyFile,
    ) -> anyhow::Result<Self> {
        let mut state = State::read(&folder.path("state.json"))?;
        state.bind_database(args.database_url.as_deref())?;
        Ok(Self {
            keys: keys::ensure(&folder).context("creating keys")?,
            certificates: certificates::make(&folder).context("creating certificates")?,
            previous: Context::read(&folder.path(CONTEXT_FILE))?,
            executable: std::env::current_exe().context("finding the path of this program")?,
            chosen_ports: ChosenPorts::default(),
            processes: Arc::default(),
            tasks: BTreeMap::new(),
            events: mpsc::channel(EVENTS_MAX),
            pids: BTreeMap::new(),
            steps: Vec::new(),
            sockets: None,
            demo_devices: JoinSet::new(),
            args,
            data_dir,
            folder,
            ready_file,
            state,
        })
    }

    /// Starts everything and keeps it running. Returns when a signal stops `dev`, or with an error that a restart of a
    /// process cannot solve.
    pub(crate) async fn run(&mut self, signals: &mut Signals) -> anyhow::Result<()> {
        let (context, users, probes) = tokio::select! {
            started = self.start_all() => started?,
            () = signals.next() => return Ok(()),
        };
        let mut is_ready_file_current = true;
        loop {
            let are_all_ready = self.all_pids();
            tokio::select! {
                () = signals.next() => return Ok(()),
                event = self.events.1.recv() => if let Some(event) = event {
                    is_ready_file_current = false;
                    self.handle_event(event)?;
                },
                () = all_ready(&probes), if !is_ready_file_current && are_all_ready.is_some() => {
                    self.write_ready_file(&context, &users)?;
                    is_ready_file_current = true;
                    say("everything is ready again");
                }
            }
        }
    }

    /// Stops the running processes in order. Another signal ends them at once.
    pub(crate) async fn stop(&mut self, signals: &mut Signals) -> anyhow::Result<()> {
        let removed = self.ready_file.remove().context("removing the ready file");
        if !self.tasks.is_empty() {
            say("stopping");
        }
        let mut how = Stop::Gracefully;
        while let Some((role, Supervised { stop, mut task })) = self.tasks.pop_first() {
            // Nodes stop together: the last ones of a cluster could not finish anything without the others.
            for (other, node) in &self.tasks {
                if role.is_node() && other.is_node() {
                    node.stop.send_replace(how);
                }
            }
            stop.send_replace(how);
            let ended = loop {
                tokio::select! {
                    ended = &mut task => break ended,
                    () = signals.next() => {
                        how = Stop::AtOnce;
                        stop.send_replace(how);
                    }
                }
            };
            // After an error the other processes must still be stopped.
            ended
                .context("supervising")?
                .unwrap_or_else(|error| say(&error.to_string()));
        }
        if let Some(sockets) = self.sockets.take() {
            // The folder is kept if it is not empty.
            std::fs::remove_dir(sockets).unwrap_or_default();
        }
        removed
    }

    async fn start_all(&mut self) -> anyhow::Result<(Context, Users, Vec<Client>)> {
        let start_time = Instant::now();
        self.end_remaining().await?;
        let ports = self.chosen_ports.choose_all(self.args, &mut self.state)?;
        let platform = Client::builder(ports.api_url())
            .retry(RetryPolicy::QUICK)
            .api_key(self.keys.platform_key.expose())
            .build()?;
        let control = probe(&ports.api_url())?;
        // A node starts with the configuration on its disk, so it need not wait for the control plane. At the first
        // start it has none. Then it is started later: otherwise it would try to reach the control plane too early,
        // and wait longer after each failure.
        let has_configuration = self.previous.is_some();
        let mut started = Instant::now();
        if has_configuration {
            self.start_nodes(ports)?;
        }
        let database_url = self.start_database().await?;
        if !has_configuration {
            started = Instant::now();
            self.start_nodes(ports)?;
        }
        self.start_control(ports, &database_url, control.clone())
            .await?;
        // It becomes ready during the next steps.
        self.start_worker(ports)?;
        self.until_ready(Role::Node).await?;
        self.join_nodes(ports).await?;
        let what = match self.state.further_nodes.len() {
            0 => "node".to_owned(),
            further => format!("{} nodes, one cluster", 1 + further),
        };
        self.step(&what, started);
        let (context, users) = self.seed(ports, &platform).await?;
        self.until_ready(Role::Worker).await?;
        if self.args.demo {
            self.start_demo(&platform, &context).await?;
        }
        self.write_ready_file(&context, &users)?;
        self.print_banner(&context, &users, start_time.elapsed());
        if let Some(why) = tessera_node::awaited_order(&self.folder.path(Role::Node.to_string())) {
            say(&format!("warning: no device can connect: {why}"));
        }
        let mut probes = vec![control];
        for url in self.admin_urls(ports) {
            probes.push(probe(&url)?);
        }
        Ok((context, users, probes))
    }

    async fn end_remaining(&mut self) -> anyhow::Result<()> {
        let mut previous = ProcessFile::open(self.folder.path("processes.json"));
        let ended = previous
            .end_remaining(self.folder.root())
            .await
            .context("ending processes of an earlier start")?;
        for role in ended {
            say(&format!("ended the {role} process of an earlier start"));
        }
        self.processes = Arc::new(Mutex::new(previous));
        Ok(())
    }

    async fn start_database(&mut self) -> anyhow::Result<String> {
        if let Some(url) = &self.args.database_url {
            return Ok(url.clone());
        }
        let start_time = Instant::now();
        let search_path = &self.args.search_path;
        let password = self.keys.postgres_password.clone();
        let cluster = postgres::open(self.folder.root(), search_path, password, &say).await?;
        let (url, version) = (cluster.url(), cluster.programs.version.clone());
        self.sockets = Some(cluster.sockets.clone());
        self.supervise(Launch::postgres(&self.folder, cluster));
        self.until_ready(Role::Postgres).await?;
        self.step(
            &format!("PostgreSQL {version}, private, without a TCP port"),
            start_time,
        );
        Ok(url)
    }

    async fn start_control(
        &mut self,
        ports: Ports,
        database_url: &str,
        probe: Client,
    ) -> anyhow::Result<()> {
        let start_time = Instant::now();
        let program =
            self.launch(ports)
                .control(database_url, self.args.smtp_url.as_deref(), probe);
        self.supervise(program);
        self.until_ready(Role::Control).await?;
        // The control plane has started, so this database can be used. Only now is it stored as the one of this folder.
        self.state
            .write(&self.folder.path("state.json"))
            .context("writing state.json")?;
        self.step("control plane and database schema", start_time);
        Ok(())
    }

    fn start_worker(&mut self, ports: Ports) -> anyhow::Result<()> {
        let probe = probe(&admin_url(ports.worker_admin))?;
        let program = self.launch(ports).worker(&self.further_mqtt_ports(), probe);
        self.supervise(program);
        Ok(())
    }

    async fn seed(&mut self, ports: Ports, platform: &Client) -> anyhow::Result<(Context, Users)> {
        let start_time = Instant::now();
        let mut context = Context {
            api_url: ports.api_url(),
            api_tls_url: Some(ports.api_tls_url()),
            mqtt_host: Ipv4Addr::LOCALHOST.to_string(),
            mqtt_port: ports.mqtt,
            further_mqtt_ports: self.further_mqtt_ports(),
            other_ports: Some(OtherPorts {
                mqtts_port: ports.mqtts,
                ws_port: ports.ws,
                wss_port: ports.wss,
                ca_file: self.certificates.authority.clone(),
            }),
            platform_api_key: Secret::new(self.keys.platform_key.expose().to_owned()),
            tenants: Vec::new(),
        };
        let path = self.folder.path(CONTEXT_FILE);
        let seeded = seed::seed(platform, self.previous.as_ref(), &mut context, &path).await;
        if seeded.as_ref().is_err_and(SeedError::is_unauthenticated) {
            let file = self.keys.platform_key_file.display();
            bail!(
                "the API does not accept the platform key in {file}; remove the file and start again to create a new one"
            );
        }
        let revision = seeded?;
        let visitor = Client::builder(ports.api_url())
            .retry(RetryPolicy::QUICK)
            .build()?;
        let users = ensure_users(platform, &visitor, &self.folder).await?;
        let nodes = self.node_roles().count();
        // The control plane does not count the nodes of a cluster that waits for an order.
        let is_waiting =
            tessera_node::awaited_order(&self.folder.path(Role::Node.to_string())).is_some();
        let applied = match is_waiting {
            true => 0,
            false => seed::until_applied(platform, revision, nodes).await?,
        };
        let what = format!("tenants and secrets, applied on {applied} of {nodes} nodes");
        self.step(&what, start_time);
        Ok((context, users))
    }

    async fn start_demo(&mut self, platform: &Client, context: &Context) -> anyhow::Result<()> {
        let start_time = Instant::now();
        self.demo_devices = demo::start(platform, context, &self.folder)
            .await
            .context("starting the demo")?;
        let what = format!("{} simulated devices and backends", self.demo_devices.len());
        self.step(&what, start_time);
        Ok(())
    }

    fn launch(&self, ports: Ports) -> Launch<'_> {
        Launch {
            folder: &self.folder,
            keys: &self.keys,
            certificates: &self.certificates,
            executable: &self.executable,
            usage_interval_seconds: self.args.usage_interval_seconds,
            ports,
        }
    }

    fn supervise(&mut self, program: Program) {
        let (stop, stop_receiver) = watch::channel(Stop::No);
        let role = program.role;
        let (processes, events) = (Arc::clone(&self.processes), self.events.0.clone());
        let task = tokio::spawn(supervise(program, processes, stop_receiver, events));
        self.tasks.insert(role, Supervised { stop, task });
    }

    async fn until_ready(&mut self, role: Role) -> anyhow::Result<()> {
        while !self.pids.contains_key(&role) {
            match self.events.1.recv().await {
                Some(event) => self.handle_event(event)?,
                None => bail!("the supervisor of {role} has ended"),
            }
        }
        Ok(())
    }

    fn handle_event(&mut self, event: Event) -> anyhow::Result<()> {
        match event {
            Event::Ready { role, pid } => {
                self.pids.insert(role, pid);
            }
            Event::Ended { role, how, pause } => {
                self.pids.remove(&role);
                let pause = pause.as_secs_f64();
                say(&format!("{role} {how}; starting it again in {pause:.1} s"));
            }
            Event::GaveUp { role, how, log } => {
                let path = self.folder.log(role);
                bail!(
                    "{role} does not start: {how}; the last lines of {}:\n{log}",
                    path.display()
                );
            }
        }
        Ok(())
    }

    fn all_pids(&self) -> Option<Pids> {
        let pid = |role| self.pids.get(&role).copied();
        let postgres = pid(Role::Postgres);
        if postgres.is_none() && self.args.database_url.is_none() {
            return None;
        }
        Some(Pids {
            nodes: self.node_roles().map(pid).collect::<Option<_>>()?,
            control: pid(Role::Control)?,
            worker: pid(Role::Worker)?,
            postgres,
        })
    }

    fn write_ready_file(&self, context: &Context, users: &Users) -> anyhow::Result<()> {
        let ready = self
            .all_pids()
            .and_then(|pids| Ready::new(context, users, self.ws_ports(), pids));
        // If a process has ended in the meantime, the file is written after its restart.
        ready
            .map_or(Ok(()), |ready| self.ready_file.write(&ready))
            .context("writing the ready file")
    }

    fn step(&mut self, what: &str, start_time: Instant) {
        self.steps.push((what.to_owned(), start_time.elapsed()));
    }

    fn print_banner(&self, context: &Context, users: &Users, total: Duration) {
        let here = std::env::current_dir().unwrap_or_default();
        let banner = Banner {
            context,
            users,
            data: &self.data_dir,
            tessera: &path_from(&self.executable, &here),
            context_option: &self.context_option(&here),
            steps: &self.steps,
            total,
            is_ephemeral: self.args.ephemeral,
        };
        let (mut out, mut text) = (std::io::stdout().lock(), banner.text());
        let guide = self.folder.path(GUIDE_FILE);
        if out.is_terminal() && private_file::replace(&guide, text.as_bytes()).is_ok() {
            text = banner.summary();
        }
        // `dev` continues if standard output is closed.
        writeln!(out, "{text}")
            .and_then(|()| out.flush())
            .unwrap_or_default();
    }

    /// The option that client commands need to find this context from the folder `here`. Empty if they need none.
    fn context_option(&self, here: &Path) -> String {
        let file = self.folder.path(CONTEXT_FILE);
        match Context::find(here) {
            Ok(Some((found, _))) if found == file => String::new(),
            Ok(_) | Err(_) => format!(" --context {}", shell_word(&file.display().to_string())),
        }
    }
}

/// A client for readiness requests. It does not retry.
fn probe(address: &str) -> anyhow::Result<Client> {
    let once = RetryPolicy {
        attempts_max: 1,
        ..RetryPolicy::default()
    };
    Ok(Client::builder(address)
        .deadline(PROBE_TIMEOUT)
        .retry(once)
        .build()?)
}

/// Waits until node and control plane are ready. The control plane is ready only if it can use its database.
async fn all_ready(probes: &[Client]) {
    for probe in probes {
        while probe.is_ready().await.is_err() {
            sleep(PROBE_INTERVAL).await;
        }
    }
}
