//! What is done to the nodes. After each round, the cluster is whole again.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use rustix::process::Signal;
use serde::Serialize;
use tessera_sdk::types::{MemberState, MemberStatePut};
use tessera_tenancy::ClusterLevel;
use tokio::time::sleep;

use super::network::{self, Proxies};
use super::probes::Probes;
use super::{damage, note};
use crate::child::Child;
use crate::contract_rounds::Clients;
use crate::machines::{Machines, Version, ZONES};
use crate::target::send_signal;

pub(super) const NODES: usize = 3;
/// The nodes of a cluster that is upgraded.
const NODES_UPGRADED: usize = 6;
/// The nodes of a cluster with three in each zone.
pub(super) const NODES_MAX: usize = 3 * ZONES;
/// How long a fault lasts: longer than every lease and time-out of the cluster.
const LASTS: Duration = Duration::from_secs(10);
/// The longest wait of a publisher while all nodes can serve, or one was stopped as planned.
const WAIT_MAX: Duration = Duration::from_secs(3);
const SLOW_SYNC: Duration = Duration::from_millis(1_500);
/// How often a round looks whether a node has begun its repair.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// Where a node keeps its damaged data, in its data folder.
const SET_ASIDE: &str = "set-aside";

/// What happens in a round.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Fault {
    /// The cluster grows to six nodes, and the control plane is upgraded. Each node is restarted as the new version, as the
    /// old one, and as the new one again, and must keep its data. Then the level is raised if there is a higher one, and three
    /// nodes leave
    Upgrade,
    /// One node after the other is restarted, as soon as `tessera cluster wait` ends. No publisher may wait more than 3 s
    RollingUpdate,
    /// A process is killed, and stays away until all publishers go on
    Kill,
    /// The same, but the other nodes get no reset from its machine
    PowerOff,
    /// A process stands still
    Pause,
    /// A node is cut off from both others
    Isolate,
    /// Two nodes are cut off from each other, and both reach the third. No publisher may wait more than 3 s
    CutPair,
    /// The packets of a node do not reach the others
    OneWay,
    /// No node can call a node, although that one can call them
    ClosedPort,
    /// A firewall resets the connections of a node, and refuses new ones. The others take it for dead, but it goes on
    Reject,
    /// Everything between nodes takes 50 ms longer in each direction
    Delay,
    /// The same with 250 ms
    LongDelay,
    /// 5 % of the packets between nodes are lost
    Loss,
    /// Each sync of a node's disk takes 1.5 s
    SlowDisk,
    /// Another program fills the disk of a node
    FullDisk,
    /// The syncs of a node's disk fail
    BrokenDisk,
    /// A bit flips in stored messages of a stopped node. It must repair itself
    FlipBit,
    /// A killed node loses half of its journal, of its log or of a state file. It must repair itself
    CutFile,
    /// A killed node starts from a snapshot that was taken while it ran. It must repair itself
    OldDisk,
    /// All nodes are killed at once
    Blackout,
    /// The cluster gets a new key
    RotateKey,
    /// A node loses its disk, and a new one takes its place
    Replace,
    /// Six nodes join, get their share of data and leaders, and leave again. No connection to the others may end
    Grow,
    /// Two ephemeral nodes join. One is stopped, the other is killed, and the cluster removes it by itself
    Ephemeral,
    /// Three nodes join that are dedicated to one tenant, and leave one after the other
    Dedicated,
    /// The cluster grows to three zones of three nodes. One zone loses its power and comes back. Then six nodes leave
    Zone,
}

impl Fault {
    /// Whether the first three nodes run and reach each other all the time, while tenants move.
    pub(super) const fn only_moves_data(self) -> bool {
        matches!(self, Self::Grow | Self::Dedicated)
    }

    /// How long any publisher may wait. `None`: the wait is only measured.
    pub(super) fn wait_max(self) -> Option<Duration> {
        matches!(self, Self::RollingUpdate | Self::CutPair).then_some(WAIT_MAX)
    }
}

/// One round.
pub(super) struct Round<'a> {
    pub(super) machines: &'a mut Machines,
    pub(super) proxies: &'a Proxies,
    pub(super) clients: &'a Clients,
    pub(super) probes: &'a Probes,
    /// The node that is concerned, if only one is.
    pub(super) node: usize,
}

impl Round<'_> {
    pub(super) async fn run(mut self, fault: Fault) -> anyhow::Result<()> {
        let [node, next, last] = [0, 1, 2].map(|step| (self.node + step) % NODES);
        let isolated = [(node, next), (node, last), (next, node), (last, node)];
        match fault {
            Fault::Upgrade => self.upgrade().await?,
            Fault::RollingUpdate => self.restart_all(NODES).await?,
            Fault::Kill => {
                // Its proxy lives on, and would accept connections.
                network::refuse(&[(next, node), (last, node)]).await?;
                self.kill().await?;
                network::heal().await?;
            }
            Fault::PowerOff => {
                network::cut(&isolated).await?;
                self.kill().await?;
                network::heal().await?;
            }
            Fault::Pause => self.pause().await?,
            Fault::Isolate => self.disturb(network::cut(&isolated)).await?,
            Fault::CutPair => self.cut_pair(node, next).await?,
            Fault::OneWay => {
                self.disturb(network::cut(&[(node, next), (node, last)]))
                    .await?;
            }
            Fault::ClosedPort => self.disturb(network::close_port(node)).await?,
            Fault::Reject => self.disturb(self.proxies.reject(&isolated)).await?,
            Fault::Delay => self.proxies.delay(Duration::from_millis(50), LASTS).await,
            Fault::LongDelay => self.delay_long().await,
            Fault::Loss => self.disturb(network::lose(5)).await?,
            Fault::SlowDisk => self.slow_disk([next, last]).await?,
            Fault::FullDisk => self.fill_disk().await?,
            Fault::BrokenDisk => self.break_disk().await?,
            Fault::FlipBit => self.flip_bit().await?,
            Fault::CutFile => self.cut_file().await?,
            Fault::OldDisk => self.roll_disk_back().await?,
            Fault::Blackout => self.blackout().await?,
            Fault::RotateKey => {
                self.machines.api.api().replace_cluster_key().await?;
                sleep(LASTS).await;
            }
            Fault::Replace => self.replace().await?,
            Fault::Grow => {
                self.machines.start_up_to(NODES_MAX).await?;
                self.until_leaders_are_even().await?;
                self.let_leave(NODES..NODES_MAX).await?;
                self.until_leaders_are_even().await?;
            }
            Fault::Ephemeral => self.add_and_lose_ephemeral().await?,
            Fault::Dedicated => self.move_tenant_there_and_back().await?,
            Fault::Zone => {
                self.machines.start_up_to(NODES_MAX).await?;
                self.power_off_zone().await?;
                self.machines.start_up_to(NODES_MAX).await?;
                self.let_leave(NODES..NODES_MAX).await?;
            }
        }
        self.machines.start_up_to(NODES).await.map(drop)
    }

    async fn upgrade(&mut self) -> anyhow::Result<()> {
        let (old, new) = (self.machines.version.clone(), Version::current()?);
        self.machines.start_up_to(NODES_UPGRADED).await?;
        self.machines.control_plane.restart_as(&new.program).await?;
        for version in [new.clone(), old, new] {
            self.machines.version = version;
            self.restart_all(NODES_UPGRADED).await?;
            self.check_all_kept_their_data()?;
        }
        let level = ClusterLevel::LATEST.0.to_string();
        let raise = ["raise-level", level.as_str(), "--yes"];
        self.machines.cluster_command(self.node, &raise).await?;
        self.machines.settled().await?;
        self.let_leave(NODES..NODES_UPGRADED).await
    }

    /// A node that takes the files of another version for damaged repairs itself from its peers, which no client notices.
    fn check_all_kept_their_data(&self) -> anyhow::Result<()> {
        for node in 0..NODES_UPGRADED {
            ensure!(
                !self.machines.data_folder(node).join(SET_ASIDE).exists(),
                "node {node} has set its data aside as {}",
                self.machines.version.program.display()
            );
        }
        Ok(())
    }

    async fn restart_all(&mut self, nodes: usize) -> anyhow::Result<()> {
        for node in (0..nodes).map(|step| (self.node + step) % nodes) {
            if nodes > NODES {
                // Nodes of 0.5.0 forward connections to it, which end too.
                self.clients.cut_off_for(Duration::ZERO);
            }
            self.clients.node_ends(node);
            self.machines.restart(node).await?;
        }
        Ok(())
    }

    /// The time limit of the round ends the wait.
    async fn until_leaders_are_even(&mut self) -> anyhow::Result<()> {
        loop {
            let cluster = self.machines.settled().await?;
            let of_sessions = || cluster.ranges.iter().filter(|range| range.store == "inbox");
            let active = cluster
                .members
                .iter()
                .filter(|member| member.state == MemberState::Active);
            let led_by = |node: &String| {
                of_sessions()
                    .filter(|range| range.leader.as_ref() == Some(node))
                    .count()
            };
            let led = Vec::from_iter(active.map(|member| led_by(&member.node)));
            if led
                .iter()
                .all(|count| *count <= of_sessions().count().div_ceil(led.len()))
            {
                note(&format!("the nodes lead {led:?} ranges of sessions"));
                return Ok(());
            }
            sleep(Duration::from_secs(1)).await;
        }
    }

    async fn delay_long(&self) {
        // Only until the nodes have asked for longer leases.
        self.clients.cut_off_for(Duration::ZERO);
        self.proxies
            .delay(Duration::from_millis(250), 2 * LASTS)
            .await;
    }

    async fn cut_pair(&self, one: usize, other: usize) -> anyhow::Result<()> {
        // Only until calls are relayed. After that, the cut excuses nothing.
        self.clients.cut_off_for(Duration::ZERO);
        network::cut(&[(one, other), (other, one)]).await?;
        sleep(LASTS).await;
        let members = self.machines.api.api().get_cluster().await?.members;
        let relayed = members.iter().filter(|member| !member.relayed.is_empty());
        ensure!(
            relayed.count() >= 2,
            "the status does not show both nodes as relayed: {members:?}"
        );
        network::heal().await
    }

    async fn kill(&mut self) -> anyhow::Result<()> {
        self.clients.node_ends(self.node);
        self.machines.kill(self.node).await?;
        self.probes.until_all_go_on().await
    }

    async fn pause(&self) -> anyhow::Result<()> {
        let pid = self.machines.pid(self.node)?;
        self.clients.cut_off_for(LASTS);
        send_signal(pid, Signal::STOP)?;
        sleep(LASTS).await;
        send_signal(pid, Signal::CONT)
    }

    async fn disturb(&self, begin: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
        self.clients.cut_off_for(LASTS);
        begin.await?;
        sleep(LASTS).await;
        network::heal().await
    }

    async fn slow_disk(&self, others: [usize; 2]) -> anyhow::Result<()> {
        // It gives up its leases, as if it were cut off.
        self.clients.cut_off_for(2 * LASTS);
        let mut strace = self.change_syncs(&format!("delay_enter={}ms", SLOW_SYNC.as_millis()))?;
        sleep(LASTS).await;
        let waited = self.probes.visit(&others).await?;
        ensure!(
            waited < SLOW_SYNC,
            "{LASTS:?} after a disk became slow, a device on another node still waited for {waited:?}"
        );
        strace.check()?;
        strace.stop().await
    }

    async fn break_disk(&mut self) -> anyhow::Result<()> {
        // From its first failed sync until its process ends, the node can store nothing, as if it were cut off.
        self.clients.cut_off_for(LASTS);
        let _strace = self.change_syncs("error=EIO")?;
        self.machines.take(self.node)?.ended().await?;
        self.clients.node_ends(self.node);
        self.probes.until_all_go_on().await
    }

    /// Has strace change what happens when the node syncs a file, for as long as strace runs.
    fn change_syncs(&self, how: &str) -> anyhow::Result<Child> {
        let (pid, inject) = (
            self.machines.pid(self.node)?.to_string(),
            format!("--inject=fsync,fdatasync:{how}"),
        );
        let log = self.machines.disk(self.node).with_extension("strace");
        Child::start(
            Path::new("strace"),
            &["-f", "--trace=fsync,fdatasync", &inject, "-p", &pid],
            log,
        )
    }

    async fn fill_disk(&self) -> anyhow::Result<()> {
        let path = self.machines.disk(self.node).join("filler");
        let mut file = File::create(&path)?;
        let filling = tokio::task::spawn_blocking(move || io::copy(&mut io::repeat(0), &mut file));
        match filling.await? {
            Err(error) if error.kind() != io::ErrorKind::StorageFull => return Err(error.into()),
            Ok(_) | Err(_) => sleep(LASTS).await,
        }
        Ok(std::fs::remove_file(path)?)
    }

    async fn flip_bit(&mut self) -> anyhow::Result<()> {
        let former = self.machines.id(self.node).await?;
        // The node applies the first messages of the probes, and its shutdown writes them to its state files.
        self.machines.settled().await?;
        self.clients.node_ends(self.node);
        self.machines.take(self.node)?.stop().await?;
        damage::flip_bits(
            &self.machines.data_folder(self.node),
            self.probes.stored_payload().as_bytes(),
        )?;
        self.start_and_await_repair(&former).await
    }

    async fn cut_file(&mut self) -> anyhow::Result<()> {
        let former = self.machines.id(self.node).await?;
        self.kill().await?;
        damage::cut_file(&self.machines.data_folder(self.node), self.node)?;
        self.start_and_await_repair(&former).await
    }

    async fn roll_disk_back(&mut self) -> anyhow::Result<()> {
        let former = self.machines.id(self.node).await?;
        let (pid, data) = (
            self.machines.pid(self.node)?,
            self.machines.data_folder(self.node),
        );
        let snapshot = self.machines.disk(self.node).with_extension("snapshot");
        // The process stands still, so that all files are of one moment.
        self.clients.cut_off_for(Duration::ZERO);
        send_signal(pid, Signal::STOP)?;
        damage::copy_folder(&data, &snapshot).await?;
        send_signal(pid, Signal::CONT)?;
        self.clients.cut_off_for(Duration::ZERO);
        sleep(LASTS).await;
        self.kill().await?;
        std::fs::remove_dir_all(&data)?;
        damage::copy_folder(&snapshot, &data).await?;
        std::fs::remove_dir_all(snapshot)?;
        self.start_and_await_repair(&former).await
    }

    /// Starts the process once, without a join token, and only watches from then on.
    async fn start_and_await_repair(&mut self, former: &str) -> anyhow::Result<()> {
        let set_aside = self.machines.data_folder(self.node).join(SET_ASIDE);
        self.machines.start(self.node).await?;
        while !set_aside.exists() {
            self.machines.check_running()?;
            // It may serve at first, and ends its connections at a moment of its own choice.
            self.clients.node_ends(self.node);
            sleep(LOOK_EVERY).await;
        }
        let cluster = self.machines.start_up_to(NODES).await?;
        damage::check_repaired(&cluster, former, NODES)?;
        // A node keeps the data of only three repairs, and further rounds may follow.
        Ok(std::fs::remove_dir_all(set_aside)?)
    }

    async fn blackout(&mut self) -> anyhow::Result<()> {
        for node in 0..NODES {
            self.clients.node_ends(node);
            self.machines.kill(node).await?;
        }
        Ok(())
    }

    async fn replace(&mut self) -> anyhow::Result<()> {
        let id = self.machines.id(self.node).await?;
        self.kill().await?;
        std::fs::remove_dir_all(self.machines.data_folder(self.node))?;
        Ok(self
            .machines
            .api
            .api()
            .put_member_state(
                &id,
                &MemberStatePut {
                    state: MemberState::Removed,
                },
            )
            .await?)
    }

    async fn add_and_lose_ephemeral(&mut self) -> anyhow::Result<()> {
        let [stopped, killed] = [NODES, NODES + 1];
        for node in [stopped, killed] {
            self.machines.start_ephemeral(node).await?;
            self.machines.serves(node).await?;
        }
        self.machines.take(stopped)?.stop().await?;
        self.machines.kill(killed).await?;
        self.probes.until_all_go_on().await?;
        while self.machines.id(killed).await.is_ok() {
            sleep(Duration::from_secs(1)).await;
        }
        for node in [stopped, killed] {
            std::fs::remove_dir_all(self.machines.disk(node))?;
        }
        Ok(())
    }

    async fn move_tenant_there_and_back(&mut self) -> anyhow::Result<()> {
        let slug = self.clients.last_tenant().context("there is no tenant")?;
        let tenant = self.machines.api.api().get_tenant(slug).await?;
        let tenant = tenant.value.id.to_string();
        let dedicated = NODES..2 * NODES;
        for node in dedicated.clone() {
            self.machines.start_dedicated(node, &tenant).await?;
        }
        let members = self.machines.start_up_to(dedicated.end).await?.members;
        let placement = self.machines.api.api().get_tenant_placement(slug).await?;
        let is_dedicated = |node: &String| {
            members
                .iter()
                .any(|one| one.node == *node && one.dedicated_to.is_some())
        };
        let mut replicas = placement
            .ranges
            .iter()
            .flat_map(|range| range.voters.iter().chain(&range.learners));
        ensure!(
            replicas.all(is_dedicated),
            "common nodes still have the tenant: {placement:?}"
        );
        for node in dedicated {
            self.let_leave(node..node + 1).await?;
            self.machines.settled().await?;
        }
        Ok(())
    }

    /// Returns when all publishers go on without the zone of the node.
    async fn power_off_zone(&mut self) -> anyhow::Result<()> {
        let (zone, others): (Vec<usize>, Vec<usize>) =
            (0..NODES_MAX).partition(|node| node % ZONES == self.node);
        let both_ways = |lost: &usize| {
            let lost = *lost;
            others
                .iter()
                .flat_map(move |other| [(lost, *other), (*other, lost)])
        };
        // Its nodes run a moment longer than their links.
        self.clients.cut_off_for(Duration::ZERO);
        network::cut(&zone.iter().flat_map(both_ways).collect::<Vec<_>>()).await?;
        self.clients.node_ends(self.node);
        for node in zone {
            self.machines.kill(node).await?;
        }
        self.probes.until_all_go_on().await?;
        network::heal().await
    }

    async fn let_leave(&mut self, nodes: Range<usize>) -> anyhow::Result<()> {
        let mut leaving = Vec::new();
        for node in nodes {
            let id = self.machines.id(node).await?;
            self.machines
                .api
                .api()
                .put_member_state(
                    &id,
                    &MemberStatePut {
                        state: MemberState::Leaving,
                    },
                )
                .await?;
            leaving.push((self.machines.take(node)?, self.machines.disk(node)));
        }
        for (process, disk) in leaving {
            process.ended().await?;
            std::fs::remove_dir_all(disk)?;
        }
        Ok(())
    }
}
