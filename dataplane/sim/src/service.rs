//! The whole data plane in the simulation: clients use MQTT, and the contract is checked from what they saw.
//!
//! ```text
//! seed ─> plan ─> nodes: front end, dist, inbox, retain, engine
//!                   │ └─ SimDisk, and a SimNet each between engines, front ends and relays
//!        devices ──pipe──┘
//!           └──> recorder ──> contract (C1 to C10) ──> outcome
//! ```
//!
//! A run has one to seven nodes, and these phases:
//! 1. The nodes start, and move their ranges to where their roles and the layout want them.
//! 2. Clients of two tenants, which use the same names, make one request at a time.
//! 3. They work all at once. Faults happen, nodes join and leave, and the level may be raised. A cut lasts up to 12 s,
//!    but one pair of nodes may be cut for the whole run.
//! 4. The faults end. Within a limited time every range is in place, and every client is connected, subscribed and waits
//!    for nothing. The clients make one request at a time again.
//! 5. All nodes lose power at the same moment. The clients connect again and receive what is left for them.
//! 6. Some more messages are counted by nodes and clients. At the end the history is checked.
//!
//! Each answer to a client is checked as well:
//!
//! | condition | longest wait | refusals |
//! |---|---|---|
//! | Nothing is wrong | 40 commits at the seed's speed; 70 ms while network and disks are fast | None |
//! | Only one pair is cut, or only the size changes, until a node that leaves has stopped | 3 s | A CONNECT may be told to try again |
//! | Other faults, until the cluster has recovered | No bound | The same, and new data may be refused for a full disk |
//!
//! # Contents
//! - `plan`, `topology`: what a seed chooses. `faults`: makes faults happen. `operator`: makes planned changes. `run`: the phases.
//! - `members`: what each node knows about the others. `placement`: makes a process follow that.
//! - `world`, `node`: the nodes; their processes end and start again. `environment`: what they share. `tenants`: their configuration.
//! - `clock`: the clock of a machine, which may be wrong.
//! - `network`: how a process calls others, also through a relay.
//! - `pipe`: a connection, in bytes. What clients do with it is in [`devices`](crate::devices).
//! - `presence`: checks the event log, which about half of the runs have. `log_reader`: reads it as a webhook does.
//! - `counted`: the figures that nodes and clients must agree on.
//! - `idle`: further tenants in a tenth of the runs, of which a node keeps one in memory. `bills`: the meters of those runs.
//!
//! # Decisions
//! - *The rules are the same as for real processes*: they allow only that a QoS 2 message that was sent again comes
//!   again to sessions that end with their connection, or is retained again.
//! - *A will may be ten seconds late*, because faults can delay it for that long.
//! - *Most seeds have one or three nodes.* Seven nodes have 24 ranges, whose heartbeats make a seed several times as
//!   expensive.
//! - *Connections of clients have no delay.* Disks, messages between nodes and the pauses of clients vary the order of
//!   events enough. So after a takeover's CONNACK the old connection must receive nothing at all.
//! - *A killed process loses disk, network and clients at the same moment.* Its tasks get errors, and end. They are also
//!   told to end, so that this happens soon.

mod bills;
mod catch_up;
mod clock;
mod counted;
mod environment;
mod faults;
mod idle;
mod log_reader;
mod members;
mod network;
pub(crate) mod node;
mod operator;
mod outcome;
pub(crate) mod pipe;
mod placement;
pub(crate) mod plan;
mod presence;
mod run;
pub(crate) mod tenants;
pub(crate) mod topology;
pub(crate) mod world;

pub(crate) use outcome::run_with_faults;
pub use outcome::{ServiceOutcome, ServiceTally};
pub use run::Counts;
