//! Pairs of clients: publisher *i* sends to topic *i*, and subscriber *i* receives it. Or all topics have one shared
//! subscription, and its members receive the messages.
//!
//! A publisher never has more than `window` messages that were not received yet, so the broker cannot be overloaded.

use std::net::TcpStream;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use clap::Args;
use tessera_mqtt::Qos;

use super::broker::{Carrier, Endpoint, Login, Port};
use super::clients::packets::Session;
use super::raise_open_files;
use super::rows::traffic::shapes::{Audience, Figures, Pace, Shape};
use super::rows::traffic::{self, Placement};
use super::rows::workload::{self, Workload as _};
use crate::cpu;
use crate::report::Report;
use crate::target::Target;

/// Largest number of pairs.
const PAIRS_MAX: usize = 10_000;

/// Options of the scenario.
#[derive(Debug, Clone, Args)]
pub(crate) struct PairsOptions {
    /// Number of pairs
    #[arg(long, default_value_t = 50)]
    pairs: usize,
    /// QoS of messages and subscriptions: 0 or 1
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u8).range(0..=1))]
    qos: u8,
    /// Bytes of a payload, at least 8
    #[arg(long, default_value_t = 64)]
    payload_bytes: usize,
    /// Use one shared subscription with this number of members, instead of one subscriber per publisher
    #[arg(long)]
    shared_members: Option<usize>,
    /// Publishers connect to the last node of a cluster, and subscribers to the first one
    #[arg(long)]
    across_nodes: bool,
    /// Subscribers have persistent sessions
    #[arg(long)]
    stored: bool,
    /// Largest number of messages of each publisher that were sent and not yet received and acknowledged
    #[arg(long, default_value_t = 32)]
    window: u64,
    /// Seconds before the measurement begins
    #[arg(long, default_value_t = 2)]
    warm_up_seconds: u64,
    /// Seconds of the measurement
    #[arg(long, default_value_t = 10)]
    seconds: u64,
}

/// Runs the scenario once, and blocks meanwhile. Fails unless each message arrives exactly once.
pub(crate) fn run(target: &Target, options: &PairsOptions) -> anyhow::Result<Report> {
    raise_open_files()?;
    let shape = options.shape()?;
    let other_node = target.addresses.last().filter(|_| options.across_nodes);
    let placement = Placement {
        publishers: vec![endpoint(target, other_node.unwrap_or(&target.address))?],
        subscribers: vec![endpoint(target, &target.address)?],
    };
    traffic::with_clients(shape, &placement, |connections, exchange| {
        let warm_up = Duration::from_secs(options.warm_up_seconds);
        workload::work_for(connections, exchange, warm_up)?;
        exchange.is_timed = true;
        let (cpu_before, done_before) = (cpu::used(&target.pids)?, exchange.done());
        let begin = Instant::now();
        workload::work_for(connections, exchange, Duration::from_secs(options.seconds))?;
        let (messages, elapsed) = (exchange.done() - done_before, begin.elapsed());
        let used = cpu::used(&target.pids)?.saturating_sub(cpu_before);
        workload::finish(connections, exchange)?;
        let used = (!target.pids.is_empty()).then_some(used);
        let title = format!("{}: {}", shape.name, options.description());
        Ok(Report::new(
            title,
            messages,
            elapsed,
            used,
            &exchange.latency,
        ))
    })
}

fn endpoint(target: &Target, address: &str) -> anyhow::Result<Endpoint> {
    // A host name may have several addresses, of which the broker listens on only one.
    let reached = TcpStream::connect(address).and_then(|stream| stream.peer_addr());
    Ok(Endpoint {
        port: Port {
            address: reached.with_context(|| format!("connecting to {address}"))?,
            carrier: Carrier::Tcp,
        },
        login: target.username.clone().map(|username| Login {
            username,
            password: target.password.clone(),
        }),
    })
}

impl PairsOptions {
    fn shape(&self) -> anyhow::Result<Shape> {
        ensure!(
            (1..=PAIRS_MAX).contains(&self.pairs),
            "there must be 1 to {PAIRS_MAX} pairs"
        );
        ensure!(self.payload_bytes >= 8, "a payload has at least 8 bytes");
        Ok(Shape {
            name: "pairs",
            figures: Figures::Throughput,
            topics: "load/pairs/+/data",
            publishers: self.pairs,
            publisher_session: Session::Clean,
            audience: self
                .shared_members
                .map_or(Audience::Partner, Audience::OneOf),
            subscriber_session: match self.stored {
                true => Session::Stored,
                false => Session::Clean,
            },
            qos: Qos::try_from(self.qos)?,
            payload_bytes: self.payload_bytes,
            pace: Pace::InFlight(self.window),
        })
    }

    fn description(&self) -> String {
        let receivers = match self.shared_members {
            Some(members) => format!("publishers to {members} members of a shared subscription"),
            None => "pairs".to_owned(),
        };
        let stored = if self.stored { ", stored sessions" } else { "" };
        format!(
            "{} {receivers}{stored}, QoS {}, {} B, window {}",
            self.pairs, self.qos, self.payload_bytes, self.window
        )
    }
}
