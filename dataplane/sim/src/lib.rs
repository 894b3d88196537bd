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
//! - [`measure_failover`]: how long a shard accepts nothing after the machine of its leader has died.
//! - `disk`, `net`: the simulated machine. `cluster`: the nodes; their processes end and start again.
//! - `damage`: what is done to stored data. `lives`: what tells a node that its disk was rolled back.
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
//! # Damage and repair
//! In the engine's simulation bits flip, files are cut, and disks return to a copy that was taken while the node ran. That hits one
//! node of three or five at a time, among all other faults. The simulation never undoes damage, and never tells a node of it.
//!
//! | | the product's code | modelled |
//! |---|---|---|
//! | Noticing damage | Checksums, the checks at a start, the scrub, the checks for divergence | The check for an empty `log.redb`. `watch` reads all rows, so a read usually comes before the scrub |
//! | Noticing a rollback | `Life` and `KnownLives` | Greetings, announcements and gossip, which take no time and are lost only in a partition. The files of the identity and the members, which are rolled back but never flipped or cut |
//! | Deciding | `Redundancy` | The status that it reads, and the loops that ask for it |
//! | Repairing | Raft's changes of members, snapshots and replication | Setting data aside, joining and removing the former member are one step that cannot fail. `operator` stands in for the placement, which gives the votes to the new member |
//!
//! `tessera-load cluster-rounds` runs the modelled parts for real. Files are cut only while no process has them open.
//!
//! **One kind of rollback is left out, because it can lose acknowledged entries**: another member may lack entries of the node,
//! and has heard no announcement since the copy. These two can elect a leader, and neither knows what they lack. Such a rollback
//! waits for a later start. With `--any-rollback` it happens at once, and some seeds fail.
//!
//! # Decisions
//! - *One tokio runtime with one thread and paused time*, and not the crate turmoil. The engine uses files and
//!   other nodes through traits, so simulated sockets are not needed. And turmoil has a runtime for each host, which
//!   would take most of the time of a run. A killed process loses its disk, its network and its clients at the same
//!   moment. Its tasks that still run get errors, and end.
//! - *Every invariant is checked in release builds*, where the seeds run.
//! - *Half of the flips hit any byte that is no padding*, also of keys, headers and the last commit. Few of these bytes are read
//!   again, so the other half hits the values of older commits, behind a mark that the machine writes.
//! - *One bit flips, or many at once*: most places behind marks are old copies that are never read again. Bits flip while
//!   a process runs, which may have the page in its cache, and while the node is down.

mod client;
mod cluster;
pub mod contract;
mod damage;
pub mod devices;
mod disk;
mod failover;
mod faults;
mod history;
mod invariants;
mod journal;
pub mod limits;
mod lives;
mod machine;
mod net;
mod observer;
mod operator;
mod ordinary_day;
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
pub use ordinary_day::{NOTHING_IS_DISCARDED, run_service_seed};
pub use outcome::{Course, Outcome, Tally, run_seed};
pub use service::{Counts, ServiceOutcome, ServiceTally};
