//! A simulation of the shard engine, and of the whole data plane. One seed decides everything that happens.
//!
//! The real engine runs, several nodes on one thread and in simulated time. Only what it uses of the machine is
//! simulated: files, the network, clocks and randomness.
//!
//! ```text
//! seed ─> plan ─> cluster: nodes ──Disk──> disk (sectors, page cache, power)
//!                    ^   │     └─Transport─> net (loss, doubles, delays, partitions)
//!          faults ───┤   └─ machine (registers) ──> observer ──┐
//!          clients ──┘──> history ─────────────────────────────┴─> invariants ─> outcome
//! ```
//!
//! A run has phases. The cluster starts. Clients work while faults happen. The faults end, and within a limited
//! time every shard must accept writes through every node. Then all nodes lose power at the same moment, and must
//! start again with everything that they acknowledged.
//!
//! # Contents
//! - [`run_seed`], [`Course`], [`Outcome`]: one run. [`Tally`]: the sum of many runs.
//! - `plan`: what a seed chooses. `faults`: makes faults happen. `run`: the phases.
//! - `watch` reads the status of all replicas; `observer` checks it, and everything that they apply.
//! - [`measure_failover`]: how long a shard accepts nothing after its leader has died.
//! - `disk`, `net`: the simulated machine. `cluster`: the nodes; their processes end and start again.
//! - `machine`, `register`: what is replicated. `client`, `history`: the requests and their answers.
//! - `invariants`: what must always be true, one file each.
//! - `journal`: a hash of all events, to compare two runs of a seed.
//! - `service`: the whole data plane instead of the engine alone, on up to twelve nodes; [`run_service_seed`],
//!   [`ServiceOutcome`], [`ServiceTally`].
//! - [`limits`]: every limit and setting of a tenant, on the nodes of `service`.
//! - `scenarios`: tests that make one race happen on these nodes.
//! - [`contract`]: checks what an MQTT service, simulated or real, must do for its clients. It uses only what the
//!   clients saw.
//! - [`devices`]: clients that do everything that the MQTT standard allows, and record what they saw.
//!
//! # Decisions
//! - *One tokio runtime with one thread and paused time*, and not the crate turmoil. The engine uses files and
//!   other nodes through traits, so simulated sockets are not needed. And turmoil has a runtime for each host, which
//!   would take most of the time of a run. A killed process loses its disk, its network and its clients at the same
//!   moment. Its tasks that still run get errors, and end.
//! - *Every invariant is checked in release builds*, where the seeds run.
//! - *Bits flip only in data from older commits*, behind a mark that the machine writes. If a page of the last commit
//!   of the log has a wrong checksum, redb assumes that the page was not written completely, and returns to the commit
//!   before. Nobody can see the difference. State files are committed in two phases, so their rows may change
//!   earlier. Changed bits in inner pages of a tree are found at the next recovery, not at each read.
//! - *One bit flips, or many at once*: most places behind marks are old copies that are never read again. Bits flip while
//!   a process runs, which may have the page in its cache, and while the node is down.
//! - *Flipped bits are repaired after they were detected*, before the node starts again, as from a good copy.

mod client;
mod cluster;
pub mod contract;
pub mod devices;
mod disk;
mod failover;
mod faults;
mod history;
mod invariants;
mod journal;
pub mod limits;
mod machine;
mod net;
mod observer;
mod operator;
mod outcome;
mod plan;
mod register;
mod rng;
mod run;
#[cfg(test)]
mod scenarios;
mod service;
mod watch;
mod wire;

pub use failover::measure_failover;
pub use journal::{FaultKind, Violation};
pub use outcome::{Course, Outcome, Tally, run_seed};
pub use service::{Counts, ServiceOutcome, ServiceTally, run_service_seed};
