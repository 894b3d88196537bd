//! Load tests. They measure the throughput and latency of a broker, and check that no message is lost when it is
//! killed.
//!
//! # Contents
//! - `compare`: measures Tessera and other brokers, one after the other. It also has `growth` and `pairs`.
//! - `cost`: counts what a message costs a node, and compares it with bounds.
//! - `noisy_neighbour`: measures a quiet tenant beside fourteen kinds of load of another one.
//! - `http_messages`: measures publishing over HTTP beside MQTT, and the delay of events. `http_client`: its client.
//! - `idle_tenants`: measures what dormant tenants cost a node. `live_change`: how soon a changed limit holds.
//! - `many_tenants`: measures the control plane and PostgreSQL with many tenants. `backups`: their backup and restore.
//! - `one_backend`: many tenants of one template deliver into one database, while each process is killed.
//! - `contract_rounds`: kills the node while clients do everything that the standard allows, and checks what they
//!   received. `kill-rounds` is a preset of it.
//! - `cluster_rounds`: the same with a cluster and all kinds of faults. `scaling`: what a load costs each node of clusters
//!   of several sizes. `ephemeral_start`: how soon a new ephemeral node serves. `rebalancing`: how ranges follow the load.
//!   `machines`: starts the clusters of all scenarios.
//! - `engine_rounds`: kills a process with shard engines under load, and looks for acknowledged writes that are
//!   missing.
//! - `read_your_subscribe`: publishes right after a SUBACK, and looks for messages that do not arrive.
//! - `fan_out`: measures the bytes written to disk for a message to many inboxes.
//! - `engine_host`: the process that `engine_rounds` kills. `engine_wire`: the requests to it, and its answers.
//! - `interruption`: what happens after Ctrl-C. `child`: a process that ends with this one.
//! - `client`: a small MQTT client. `target`: the broker and its processes.
//! - `cpu`, `memory`: CPU time and memory of the broker's processes. `report`: prints the figures of a run, as text and as JSON.
//!
//! `pairs` and `read_your_subscribe` work with any MQTT broker, so that two brokers can be compared. Each run ends by
//! itself.

mod backups;
mod child;
mod client;
mod cluster_rounds;
mod compare;
mod contract_rounds;
mod cost;
mod cpu;
mod engine_host;
mod engine_rounds;
mod engine_wire;
mod ephemeral_start;
mod fan_out;
mod http_client;
mod http_messages;
mod idle_tenants;
mod interruption;
mod live_change;
mod machines;
mod many_tenants;
mod memory;
mod noisy_neighbour;
mod one_backend;
mod read_your_subscribe;
mod rebalancing;
mod report;
mod scaling;
mod target;

use anyhow::{Context as _, ensure};
use clap::{Parser, Subcommand};

use crate::compare::pairs;
use crate::scaling::{cluster_cost, ephemeral_share, fleet, spread_tenant, steady_load};
use crate::target::TargetOptions;

/// Measures an MQTT broker.
#[derive(Debug, Parser)]
#[command(version)]
struct Arguments {
    #[command(flatten)]
    target: TargetOptions,
    #[command(subcommand)]
    scenario: Scenario,
}

#[derive(Debug, Subcommand)]
enum Scenario {
    /// Measures Tessera and the other brokers that are installed, and prints a table. A running `tessera dev` gets a
    /// new node before each measurement
    Compare(compare::CompareOptions),
    /// Measures what a message costs Tessera with more and more tenants and connections
    Growth(compare::growth::GrowthOptions),
    /// Counts instructions, allocations and system calls of a message, which other programs on the machine do not
    /// change. Needs valgrind
    Cost(cost::CostOptions),
    /// Measures throughput and latency of pairs: each publisher sends to one subscriber
    Pairs(pairs::PairsOptions),
    /// Measures the latency of a quiet tenant, alone and beside the load of another tenant, and prints a table. The other
    /// brokers that are installed are measured too
    NoisyNeighbour(noisy_neighbour::NeighbourOptions),
    /// Publishes to a running `tessera dev` over HTTP and over MQTT, and measures rates and CPU time. Measures also how soon
    /// a subscriber gets the event of a connect
    HttpMessages(http_messages::HttpOptions),
    /// Measures memory, CPU time, starts and logins with active tenants alone, and among many dormant ones. Needs root and
    /// PostgreSQL. With a ready file, it only adds tenants to that `tessera dev`, and measures memory and CPU time
    IdleTenants(idle_tenants::IdleOptions),
    /// Starts installations with 2,000 and 20,000 tenants. Measures pages of usage, audit log and tenants, and the work of
    /// PostgreSQL. Needs root and PostgreSQL
    ManyTenants(many_tenants::ManyTenantsOptions),
    /// Creates 10,000 tenants of one template that deliver into one small database. Measures their cost and latency, kills each
    /// process, and checks the rows. Needs root and PostgreSQL
    OneBackend(one_backend::BackendOptions),
    /// Creates many small tenants in a running `tessera dev`. Measures their backup and restore, and a quiet tenant beside them
    Backups(backups::BackupOptions),
    /// Changes a limit in a running `tessera dev`, and measures how soon it is in force on all nodes
    LiveChange(live_change::LiveOptions),
    /// The same as contract-rounds, but kills the node in the middle of a burst of messages to offline sessions
    KillRounds(contract_rounds::KillOptions),
    /// Kills the node of a running `tessera dev` while clients do everything that MQTT allows, and checks ten rules
    ContractRounds(contract_rounds::ContractOptions),
    /// Starts a cluster, kills its nodes and disturbs their network and disks. Checks ten rules, and measures for how long
    /// publishers wait. Needs root, PostgreSQL, nftables and strace
    ClusterRounds(cluster_rounds::ClusterOptions),
    /// Measures CPU time, disk and memory of each node, in clusters of different sizes with the same work. Needs root
    ClusterCost(cluster_cost::ClusterCostOptions),
    /// Measures the CPU time of a stored message at a fixed rate, in clusters of different sizes. Needs root
    SteadyLoad(steady_load::SteadyLoadOptions),
    /// Fills a cluster, and measures how soon a new ephemeral node serves a stored session. Needs root
    EphemeralStart(ephemeral_start::EphemeralOptions),
    /// Connects one tenant's devices to 3, 6 and 9 ephemeral nodes, and measures each node's share. Needs root
    EphemeralShare(ephemeral_share::ShareOptions),
    /// Holds 100,000 devices with persistent sessions, and kills an ephemeral and a permanent node. Measures how soon the
    /// devices are back, and checks their messages. Needs root
    Fleet(fleet::FleetOptions),
    /// Runs the devices of one tenant until standard input is closed; fleet starts it
    FleetPart,
    /// Loads two tenants that have the same nodes, and watches the cluster move them apart. Needs root
    Rebalancing(rebalancing::RebalancingOptions),
    /// Fills one spread tenant on clusters of several sizes, and compares what the fullest node stores. Needs root
    SpreadTenant(spread_tenant::SpreadOptions),
    /// Kills a process with shard engines under load, and looks for writes that are missing, applied twice or were
    /// never sent
    EngineRounds(engine_rounds::RoundsOptions),
    /// Publishes right after a SUBACK, and looks for messages that do not arrive
    ReadYourSubscribe(read_your_subscribe::TryOptions),
    /// Measures the bytes written to disk for a message to many inboxes; needs no broker
    FanOut(fan_out::FanOutOptions),
    /// Runs shard engines until standard input is closed; engine-rounds starts it
    EngineHost(engine_host::HostOptions),
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let arguments = Arguments::parse();
    match arguments.scenario {
        Scenario::Compare(options) => {
            let comparison = compare::run(arguments.target.ready_file(), &options).await?;
            comparison.print()?;
            ensure!(comparison.is_clean(), "a broker did not do its work");
            Ok(())
        }
        Scenario::Growth(options) => {
            let growth = compare::growth::run(arguments.target.ready_file(), &options).await?;
            growth.print();
            Ok(())
        }
        Scenario::Cost(options) => cost::run(&options).await,
        Scenario::NoisyNeighbour(options) => options.run(arguments.target.ready_file()).await,
        Scenario::HttpMessages(options) => options.run(arguments.target.ready_file()).await,
        Scenario::IdleTenants(options) => options.run(arguments.target.ready_file()).await,
        Scenario::ManyTenants(options) => options.run().await,
        Scenario::OneBackend(options) => options.run().await,
        Scenario::Backups(options) => options.run(arguments.target.ready_file()).await,
        Scenario::LiveChange(options) => options.run(arguments.target.ready_file()).await,
        Scenario::Pairs(options) => {
            let target = arguments.target.resolve()?;
            tokio::task::block_in_place(|| pairs::run(&target, &options))?.print();
            Ok(())
        }
        Scenario::KillRounds(options) => {
            let ready = arguments.target.ready_file();
            let ready = ready.context("kill-rounds needs --ready-file")?;
            let report = contract_rounds::run_with_bursts(&ready, &options).await?;
            report::print_json(&report);
            ensure!(
                report.is_clean(),
                "acknowledged messages were lost, others were received that were never sent, or a rule was broken or could not be checked"
            );
            Ok(())
        }
        Scenario::ClusterRounds(options) => {
            let report = cluster_rounds::run(&options).await?;
            report::print_json(&report);
            report.check()
        }
        Scenario::ClusterCost(options) => options.run().await,
        Scenario::SteadyLoad(options) => options.run().await,
        Scenario::EphemeralStart(options) => options.run().await,
        Scenario::EphemeralShare(options) => options.run().await,
        Scenario::Fleet(options) => options.run().await,
        Scenario::FleetPart => fleet::part::run().await,
        Scenario::SpreadTenant(options) => options.run().await,
        Scenario::Rebalancing(options) => options.run().await,
        Scenario::ContractRounds(options) => {
            let ready = arguments.target.ready_file();
            let ready = ready.context("contract-rounds needs --ready-file")?;
            let report = contract_rounds::run(&ready, &options).await?;
            report::print_json(&report);
            ensure!(
                report.is_clean(),
                "a rule of the contract was broken, or could not be checked"
            );
            Ok(())
        }
        Scenario::EngineRounds(options) => {
            let report = engine_rounds::run(&options).await?;
            report::print_json(&report);
            ensure!(report.is_clean(), "a round found a violation");
            Ok(())
        }
        Scenario::ReadYourSubscribe(options) => {
            let target = arguments.target.resolve()?;
            let tried = read_your_subscribe::run(&target, &options).await?;
            report::print_json(&tried);
            ensure!(tried.is_clean(), "a message did not reach its subscriber");
            Ok(())
        }
        Scenario::FanOut(options) => {
            report::print_json(&fan_out::run(&options).await?);
            Ok(())
        }
        Scenario::EngineHost(options) => engine_host::run(&options).await,
    }
}
