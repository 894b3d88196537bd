//! Sends snapshots to replicas that are too far behind for the log, and receives them.
//!
//! The leader reads its rows and sends them in parts of limited size. The receiver writes them to a file.
//!
//! A transfer needs a permit of each node, and gets the receiver's first. Both nodes give out their permits in the order of the
//! requests. Whoever has a sender's permit is sending, so transfers never wait for each other in a circle. A transfer that waits
//! holds no rows and no file. One that runs has no time limit while it makes progress.

mod receive;
mod send;

use std::time::Duration;

pub(crate) use self::receive::Receiver;
pub(crate) use self::send::{SendError, Sender};

/// How many snapshots a node sends at once, and how many it receives.
pub(crate) const TRANSFERS_MAX: usize = 4;
/// Each end gives a transfer up if it has heard nothing of the other one for this time.
pub(crate) const STALL_MAX: Duration = Duration::from_secs(20);
