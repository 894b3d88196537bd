//! Tessera: a running `tessera dev`, or one that is started here. The clients belong to tenants without limits, which are
//! created for this run and deleted at its end.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use rustix::process::Signal;
use serde::Deserialize;
use tessera_sdk::rest::{Client, RetryPolicy, Wait};
use tessera_sdk::types::{
    NewCredential, NewOverride, OverridesPut, TenantChange, TenantDefinition,
};
use tessera_tenancy::{LIMITS, LimitRow};
use tokio::time::sleep;

use super::cluster::Installation;
use crate::child::{Child, free_ports, signal, wait_for_port};
use crate::compare::broker::{Broker, Login, Ports, Transport};
use crate::compare::deployment::Deployment;

pub(crate) const NAME: &str = "Tessera";

/// How long `tessera dev` may take to be ready: PostgreSQL creates a database first.
const READY_MAX: Duration = Duration::from_secs(180);
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Where Tessera comes from.
#[derive(Debug, Clone)]
pub(crate) enum Source {
    /// The ready file of a running `tessera dev`.
    ReadyFile(PathBuf),
    /// The program `tessera`, which is started.
    Program(PathBuf),
}

#[derive(Debug, Deserialize)]
struct ReadyFile {
    api_url: String,
    platform_api_key: String,
    mqtt_host: Ipv4Addr,
    mqtt_port: u16,
    mqtts_port: u16,
    ws_port: u16,
    ca_file: PathBuf,
    node_pids: Vec<u32>,
}

/// An installation, which may run already.
#[derive(Debug)]
pub(crate) struct Tessera {
    /// Its name in the table.
    pub(super) name: &'static str,
    source: Source,
    folder: PathBuf,
    ready_file: PathBuf,
    /// How many tenants the clients belong to.
    tenant_count: usize,
    /// `None` before the first start, and if somebody else started it.
    started: Option<Child>,
    tenants: Option<Tenants>,
    /// A second installation, which runs only while a row needs a cluster.
    cluster: Option<Installation>,
}

/// The tenants of this run.
#[derive(Debug)]
struct Tenants {
    api: Client,
    tenants: Vec<Tenant>,
}

#[derive(Debug)]
struct Tenant {
    slug: String,
    login: Login,
}

impl Tessera {
    pub(crate) fn new(source: Source, folder: &Path, tenant_count: usize) -> Self {
        let ready_file = match &source {
            Source::ReadyFile(path) => path.clone(),
            Source::Program(_) => folder.join("ready.json"),
        };
        Self {
            name: NAME,
            source,
            folder: folder.to_owned(),
            ready_file,
            tenant_count,
            started: None,
            tenants: None,
            cluster: None,
        }
    }

    /// Starts the installation if it does not run. Then it ends the node, which `tessera dev` starts again.
    pub(crate) async fn start(&mut self, transport: Transport) -> anyhow::Result<Broker> {
        if let (Source::Program(program), None) = (&self.source, &self.started) {
            self.started = Some(start_dev(program, &self.folder, &self.ready_file)?);
            wait_for_node(&self.ready_file, self.started.as_mut(), None).await?;
        }
        let before = read(&self.ready_file)?;
        let ended = node_of(&before)?;
        let mut logins = match &self.tenants {
            Some(tenants) => tenants.logins(),
            None => {
                let tenants = Tenants::create(before, self.tenant_count).await?;
                self.tenants.insert(tenants).logins()
            }
        };
        signal(ended, Signal::TERM)?;
        let ready = wait_for_node(&self.ready_file, self.started.as_mut(), Some(ended)).await?;
        let pid = node_of(&ready)?;
        let address = |port| SocketAddrV4::new(ready.mqtt_host, port);
        let ports = Ports {
            tcp: address(ready.mqtt_port),
            websocket: address(ready.ws_port),
            tls: address(ready.mqtts_port),
            ca_file: ready.ca_file,
        };
        // A node is ready a moment before its ports are open.
        wait_for_port(ports.address(transport), self.started.as_mut()).await?;
        let others = logins.split_off(1.min(logins.len()));
        Ok(Broker {
            port: ports.port(transport)?,
            ca_file: ports.ca_file,
            login: logins.pop(),
            others,
            pid,
            cluster: None,
        })
    }

    /// Starts a second, new installation.
    pub(super) async fn start_cluster(&mut self, deployment: Deployment) -> anyhow::Result<Broker> {
        self.stop_cluster().await?;
        let Source::Program(program) = &self.source else {
            bail!("a cluster needs the program tessera");
        };
        let installation = self.cluster.insert(Installation::new(program).await?);
        installation.start(deployment).await
    }

    /// Removes its data, too.
    pub(super) async fn stop_cluster(&mut self) -> anyhow::Result<()> {
        if let Some(installation) = self.cluster.take() {
            installation.end().await?;
        }
        Ok(())
    }

    /// Switches off the event log of the tenant with this index.
    pub(crate) async fn switch_event_log_off(&self, index: usize) -> anyhow::Result<()> {
        let Tenants { api, tenants } = self.tenants.as_ref().context("Tessera is not started")?;
        let slug = &tenants.get(index).context("there is no such tenant")?.slug;
        let patch: TenantChange = serde_json::from_str(r#"{"settings": {"event_log": "off"}}"#)?;
        api.api()
            .patch_tenant(slug, &patch)
            .wait(Wait::Applied)
            .await?;
        Ok(())
    }

    /// Gives the last tenant every limit, each with the largest value that it can have.
    pub(crate) async fn limit_last_tenant(&self) -> anyhow::Result<()> {
        let Tenants { api, tenants } = self.tenants.as_ref().context("Tessera is not started")?;
        let slug = tenants.last().context("there is no tenant")?.slug.as_str();
        let largest = |row: &LimitRow| {
            let limit = Some(row.value_max);
            (row.name.to_owned(), NewOverride::new(limit))
        };
        let put = OverridesPut {
            quotas: LIMITS.iter().map(largest).collect(),
            reason: None,
        };
        let etag = api.api().get_quotas(slug).await?.etag;
        api.api()
            .put_quotas(slug, &etag, &put)
            .wait(Wait::Applied)
            .await?;
        Ok(())
    }

    /// The ready file of the installation.
    pub(crate) fn ready_file(&self) -> &Path {
        &self.ready_file
    }

    /// The data folder of a `tessera dev` that was started here.
    pub(crate) fn data_folder(&self) -> PathBuf {
        data_folder(&self.folder)
    }

    pub(crate) async fn end(mut self) -> anyhow::Result<()> {
        self.stop_cluster().await?;
        match (self.started, self.tenants) {
            (Some(child), _) => child.stop().await,
            (None, Some(tenants)) => tenants.delete().await,
            (None, None) => Ok(()),
        }
    }
}

impl Tenants {
    async fn create(ready: ReadyFile, count: usize) -> anyhow::Result<Self> {
        let api = Client::builder(ready.api_url)
            .retry(RetryPolicy::QUICK)
            .api_key(ready.platform_api_key)
            .build()?;
        let run = std::process::id();
        let mut tenants = Vec::with_capacity(count);
        for number in 1..=count {
            // A node applies changes in their order, so only the last one is waited for.
            let wait = match number == count {
                true => Wait::Applied,
                false => Wait::Committed,
            };
            tenants.push(create_tenant(&api, format!("compare-{run}-{number}"), wait).await?);
        }
        Ok(Self { api, tenants })
    }

    fn logins(&self) -> Vec<Login> {
        let logins = self.tenants.iter().map(|tenant| tenant.login.clone());
        logins.collect()
    }

    async fn delete(self) -> anyhow::Result<()> {
        for tenant in self.tenants {
            self.api.api().delete_tenant(&tenant.slug).await?;
        }
        Ok(())
    }
}

fn start_dev(program: &Path, folder: &Path, ready_file: &Path) -> anyhow::Result<Child> {
    let [mqtt, api] = free_ports()?;
    let (mqtt, api) = (mqtt.port().to_string(), api.port().to_string());
    let data = data_folder(folder);
    let arguments = [
        "dev",
        // As on a real node.
        "--usage-interval-seconds=60",
        "--data-dir",
        &data.to_string_lossy(),
        "--ready-file",
        &ready_file.to_string_lossy(),
        "--mqtt-port",
        &mqtt,
        "--api-port",
        &api,
    ];
    Child::start(program, &arguments, folder.join("tessera.log"))
}

fn data_folder(folder: &Path) -> PathBuf {
    folder.join("tessera")
}

/// Waits until the ready file names a node, and another one than `ended`.
async fn wait_for_node(
    ready_file: &Path,
    mut started: Option<&mut Child>,
    ended: Option<u32>,
) -> anyhow::Result<ReadyFile> {
    let deadline = Instant::now() + READY_MAX;
    loop {
        let ready = read(ready_file);
        if let Ok(ready) = ready
            && Some(node_of(&ready)?) != ended
        {
            return Ok(ready);
        }
        if let Some(child) = &mut started {
            child.check()?;
        }
        ensure!(
            Instant::now() < deadline,
            "tessera dev was not ready within {READY_MAX:?}"
        );
        sleep(CHECK_INTERVAL).await;
    }
}

fn read(ready_file: &Path) -> anyhow::Result<ReadyFile> {
    let text =
        std::fs::read(ready_file).with_context(|| format!("reading {}", ready_file.display()))?;
    serde_json::from_slice(&text).with_context(|| format!("reading {}", ready_file.display()))
}

fn node_of(ready: &ReadyFile) -> anyhow::Result<u32> {
    let pid = ready.node_pids.first().copied();
    pid.context("the ready file names no node")
}

/// Creates a tenant on the plan without limits, and a credential that may publish and subscribe to everything.
async fn create_tenant(api: &Client, slug: String, wait: Wait) -> anyhow::Result<Tenant> {
    let mut definition = TenantDefinition::new("dev");
    definition.organization = Some("demo".to_owned());
    api.api().ensure_tenant(&slug, &definition).await?;
    let call = api
        .api()
        .create_credential(&slug, &NewCredential::new("device"));
    let created = call.wait(wait).await?.value;
    let login = Login {
        username: created.credential.mqtt_username,
        password: created.secret.map(|secret| secret.expose().to_owned()),
    };
    Ok(Tenant { slug, login })
}
