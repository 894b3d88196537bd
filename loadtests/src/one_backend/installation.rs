//! The processes of the run: a control plane, a node, a worker, and the company's database.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use rustix::process::Signal;
use serde::Serialize;
use tessera_sdk::rest::Client;
use tokio::task::block_in_place;

use super::database::Database;
use crate::child::{Child, signal, wait_for_port};
use crate::compare::coordination::scrape;
use crate::machines::{API, Machines, Version, mqtt_address};

/// The only node.
pub(super) const NODE: usize = 0;
const WORKER_ADMIN: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 7883);
const ALLOW_DATABASE: &str = "--egress-allow=127.0.0.1/32";
const WORKER_KEY: &str = "integration";

/// What is killed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Process {
    Worker,
    Node,
    Database,
    ControlPlane,
}

/// One value for each of Tessera's processes.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(super) struct PerProcess<T> {
    pub(super) node: T,
    pub(super) worker: T,
    pub(super) control_plane: T,
}

impl<T> PerProcess<T> {
    pub(super) fn join<U>(self, other: Self, join: impl Fn(T, T) -> U) -> PerProcess<U> {
        PerProcess {
            node: join(self.node, other.node),
            worker: join(self.worker, other.worker),
            control_plane: join(self.control_plane, other.control_plane),
        }
    }
}

/// Use it on the main thread only: see [`Child::start`].
#[derive(Debug)]
pub(super) struct Installation {
    folder: PathBuf,
    machines: Machines,
    pub(super) database: Database,
    /// `None` while it is down.
    worker: Option<Child>,
    worker_starts: u32,
}

impl Installation {
    /// `connections` is what the company's database allows.
    pub(super) async fn start(folder: &Path, connections: u32) -> anyhow::Result<Self> {
        let mut machines = Machines::new(folder, Version::current()?).await?;
        machines.control_plane.create_key(WORKER_KEY)?;
        machines.control_plane.options = vec![ALLOW_DATABASE.to_owned()];
        let mut this = Self {
            folder: folder.to_owned(),
            machines,
            database: Database::create(folder, connections)?,
            worker: None,
            worker_starts: 0,
        };
        this.restart(Process::ControlPlane).await?;
        this.machines.start_up_to(1).await?;
        this.start_worker().await?;
        Ok(this)
    }

    /// The API, for the operator.
    pub(super) const fn platform(&self) -> &Client {
        &self.machines.api
    }

    /// Reads something of each of Tessera's processes, by its id.
    pub(super) fn measure<T>(
        &self,
        read: impl Fn(u32) -> anyhow::Result<T>,
    ) -> anyhow::Result<PerProcess<T>> {
        let worker = self.worker.as_ref().context("the worker is down")?;
        Ok(PerProcess {
            node: read(self.machines.pid(NODE)?)?,
            worker: read(worker.pid)?,
            control_plane: read(self.machines.control_plane.pid()?)?,
        })
    }

    /// The consumers that have subscribed, and do not fail.
    pub(super) fn active_consumers(&mut self) -> anyhow::Result<u64> {
        self.machines.check_running()?;
        self.worker.as_mut().map(Child::check).transpose()?;
        let page = block_in_place(|| scrape(WORKER_ADMIN))?;
        let gauge = r#"tessera_integration_consumers{state="active"} "#;
        let value = page.lines().find_map(|line| line.strip_prefix(gauge));
        Ok(value.context("the worker counts no consumers")?.parse()?)
    }

    pub(super) async fn kill(&mut self, process: Process) -> anyhow::Result<()> {
        match process {
            Process::Worker => {
                let worker = self.worker.take().context("the worker is down")?;
                signal(worker.pid, Signal::KILL)?;
                worker.ended().await
            }
            Process::Node => self.machines.kill(NODE).await,
            Process::Database => self.database.kill(),
            Process::ControlPlane => self.machines.control_plane.kill().await,
        }
    }

    pub(super) async fn restart(&mut self, process: Process) -> anyhow::Result<()> {
        match process {
            Process::Worker => self.start_worker().await,
            Process::Node => self.machines.start(NODE).await,
            Process::Database => self.database.start(),
            Process::ControlPlane => {
                let program = &self.machines.version.program;
                self.machines.control_plane.restart_as(program).await
            }
        }
    }

    pub(super) async fn end(mut self) -> anyhow::Result<()> {
        // It is killed when it is dropped.
        drop(self.worker.take());
        self.machines.end().await
    }

    async fn start_worker(&mut self) -> anyhow::Result<()> {
        let key = self.machines.control_plane.key_file(WORKER_KEY);
        let arguments = [
            "integrate",
            &format!("--control-url=http://{API}"),
            &format!("--key-file={}", key.display()),
            &format!("--mqtt-url=mqtt://{}", mqtt_address(NODE)),
            &format!("--admin-listen={WORKER_ADMIN}"),
            ALLOW_DATABASE,
        ];
        self.worker_starts += 1;
        let log = format!("worker-start-{}.log", self.worker_starts);
        let program = &self.machines.version.program;
        let worker = Child::start(program, &arguments, self.folder.join(log))?;
        wait_for_port(WORKER_ADMIN, Some(self.worker.insert(worker))).await
    }
}
