//! What happens to a command on its way into the log, without I/O.
//!
//! - `submission`, `proposal`: a command, and the answer that its caller waits for.
//! - `fair`, `batch`, `dedupe`: tenants take turns in numbered batches, each of which is applied once and in order.
//! - `rerouting` keeps that order when a range is split, and `failing` when commands fail.

pub(crate) mod batch;
pub(crate) mod dedupe;
pub(crate) mod failing;
pub(crate) mod fair;
pub(crate) mod payers;
pub(crate) mod proposal;
pub(crate) mod rerouting;
pub(crate) mod submission;
