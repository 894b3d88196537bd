//! What the stores on the shard engine share.
//!
//! - [`NodeSession`], [`SessionIncarnation`], [`OwnerEpoch`], [`PublishOrigin`]: names that they share.
//! - [`Writer`], [`Reader`]: the fields of their keys, values, commands and replies.
//! - [`DueTenants`]: which tenants have something that expires, and when. [`ExpiryRound`]: their turns.
//! - [`transit_ms`]: how much of a message's time passed before a shard stored it.
//! - [`tenants_after`], [`erase_span`]: which tenants there are, and removing one.
//! - [`Pages`], [`read_page`]: the rows of a tenant in a backup.
//! - [`payloads`]: large payloads, which are stored in parts. [`MemoryBudgets`]: the memory that a tenant has for them.
//! - [`fences`]: how a shard refuses the late commands of a node session that has ended.
//! - [`RecentRows`]: rows that a node without a replica needs at once.
//! - `MemoryRows` (feature `memory`): rows without an engine, for tests.

pub mod fences;
pub mod payloads;

mod budget;
mod concurrent;
mod due;
mod encoding;
mod erase;
#[cfg(feature = "memory")]
mod memory_rows;
mod names;
mod pages;
mod partitions;
mod recent;
mod round;
mod transit;
mod weak_map;

pub use budget::{MemoryBudgets, MemoryPermit};
pub use concurrent::try_each_finished;
pub use due::DueTenants;
pub use encoding::{Reader, Writer};
pub use erase::{
    Erased, erase_span, first_tenant, has_rows, keys_to_erase, next_tenant, tenant_span,
    tenants_after,
};
#[cfg(feature = "memory")]
pub use memory_rows::MemoryRows;
pub use names::{NodeSession, OwnerEpoch, PublishOrigin, SessionIncarnation};
pub use pages::{OwnedRow, PageWriter, Pages, ToBackup, read_page, row_in_page};
pub use partitions::{
    Figures, PartitionFigures, by_partition, excess_max, frozen_figures, page_len_per_partition,
};
pub use recent::RecentRows;
pub use round::{ExpiryRound, NOT_LEADER_PAUSE_MS};
pub use transit::transit_ms;
