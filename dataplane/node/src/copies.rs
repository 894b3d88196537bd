//! An ephemeral node copies the tenants that it needs from the permanent nodes (protocols/scale-out.md, Configuration).
//!
//! The crate `config` decides whether a copy may be used. This module only carries it.
//!
//! - `source` answers, and `copier` asks. `wire` has what they send, and `call` sends it.
//! - `start`: what a new node does instead of taking a snapshot.
//! - `catch_up`: any node that is behind a peer fetches its changes, or else a snapshot. `skipped`: the deletions that a snapshot misses.

mod call;
mod catch_up;
mod copier;
mod skipped;
mod source;
mod start;
mod wire;

pub(crate) use self::catch_up::ConfigCatchUp;
pub(crate) use self::copier::Copier;
pub(crate) use self::source::CopySource;
pub(crate) use self::wire::Fingerprints;
