//! What is stored of an integration besides its secrets, and which worker runs each of its consumers.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use tessera_tenancy::backup::Checksum;
use tessera_tenancy::integration::{CONSUMERS_MAX, NAME_PREFIX};
use tessera_tenancy::{LimitCode, ObjectId, ObjectName};

use crate::stored::check_filter;
use crate::text::Violation;

/// Topic filters of one integration.
pub const FILTERS_MAX: usize = 16;
/// Bytes of each.
pub const FILTER_BYTES_MAX: usize = 1_024;
/// Former filters that are remembered.
pub const FORMER_FILTERS_MAX: usize = 3 * FILTERS_MAX;
/// Bytes of the definitions of one tenant. They must fit into one call of a restore.
pub const DEFINITIONS_BYTES_MAX: u64 = 4 << 20;

/// An integration without its secrets. The database and backups have its JSON.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Definition {
    /// Unique among the tenant's integrations.
    pub name: ObjectName,
    /// What its consumers subscribe to.
    pub filters: Vec<String>,
    /// What they unsubscribe from, the newest first. These stay listed, because a restore of data can bring them back.
    pub former_filters: Vec<String>,
    /// How many consumers it has.
    pub consumers: u8,
    /// Former consumers whose sessions have not ended yet.
    pub removed_consumers: BTreeSet<u8>,
    /// Why it is paused, if it is.
    pub pause: Option<Pause>,
    /// As REST shows it.
    pub target: serde_json::Value,
    /// The write-only members of the target that were given.
    pub secret_names: Vec<String>,
    /// The names of the headers of an HTTP target.
    pub header_names: Vec<String>,
}

/// Why an integration is paused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Pause {
    /// Its owner wants it.
    Requested,
    /// Its target has refused too many messages in a row. Only control planes before 0.5.0 pause for that.
    Refused,
    /// It comes from a backup, which has no secrets.
    Restored,
}

impl Definition {
    /// The consumers that need a worker.
    pub fn assigned_consumers(&self) -> impl Iterator<Item = u8> {
        (0..self.consumers).chain(self.removed_consumers.iter().copied())
    }

    /// Notes which filters and consumers of the definition before it the workers must remove.
    pub fn succeed(&mut self, former: &Self) {
        let filters = former.filters.iter().chain(&former.former_filters);
        self.former_filters = filters
            .filter(|filter| !self.filters.contains(filter))
            .cloned()
            .collect();
        self.removed_consumers = former
            .assigned_consumers()
            .filter(|index| *index >= self.consumers)
            .collect();
    }

    /// Whether one from a backup keeps the bounds that workers rely on.
    pub fn is_within_bounds(&self) -> bool {
        check_filters(&self.filters).is_ok()
            && check_consumers(self.consumers).is_ok()
            && self.former_filters.len() <= FORMER_FILTERS_MAX
            && self.assigned_consumers().all(|index| index < CONSUMERS_MAX)
    }
}

/// Checks the member `consumers`.
pub fn check_consumers(count: u8) -> Result<(), Violation> {
    if (1..=CONSUMERS_MAX).contains(&count) {
        return Ok(());
    }
    let detail = format!("must be from 1 to {CONSUMERS_MAX}, is {count}");
    Err(Violation::new("/consumers", "out_of_range", detail))
}

/// Checks the member `filters`.
pub fn check_filters(filters: &[String]) -> Result<(), Violation> {
    if !(1..=FILTERS_MAX).contains(&filters.len()) {
        let detail = format!(
            "must have 1 to {FILTERS_MAX} topic filters, has {}",
            filters.len()
        );
        return Err(Violation::new("/filters", "out_of_range", detail));
    }
    for (at, filter) in filters.iter().enumerate() {
        let checked = if filter.len() > FILTER_BYTES_MAX {
            Err(format!(
                "must have at most {FILTER_BYTES_MAX} bytes, has {}",
                filter.len()
            ))
        } else if filter.starts_with("$share/") {
            Err("must not be a shared subscription; set `consumers` instead".to_owned())
        } else if filter.starts_with(NAME_PREFIX) {
            Err(format!(
                "must not begin with `{NAME_PREFIX}`, which is reserved"
            ))
        } else if filters[..at].contains(filter) {
            Err("is in the list twice".to_owned())
        } else {
            check_filter(filter)
        };
        checked
            .map_err(|detail| Violation::new(format!("/filters/{at}"), "invalid_filter", detail))?;
    }
    Ok(())
}

/// Checks that nodes can subscribe to new `filters`. Stored ones may have more levels.
pub fn check_filter_levels(filters: &[String]) -> Result<(), Violation> {
    let max = LimitCode::TopicLevelsMax.row().value_max;
    for (at, filter) in filters.iter().enumerate() {
        let levels = filter.split('/').count() as u64;
        if levels > max {
            let detail = format!("must have at most {max} levels, has {levels}");
            return Err(Violation::new(
                format!("/filters/{at}"),
                "invalid_filter",
                detail,
            ));
        }
    }
    Ok(())
}

/// The worker that runs a consumer, by rendezvous hashing: when a worker comes or goes, only its own consumers move.
/// Control planes of all versions must agree on it.
pub fn worker_of(workers: &[u64], integration: ObjectId, consumer: u8) -> Option<u64> {
    workers.iter().copied().max_by_key(|worker| {
        let input = [
            &worker.to_be_bytes()[..],
            integration.as_bytes(),
            &[consumer],
        ]
        .concat();
        *Checksum::of(&input).as_bytes()
    })
}

/// A number that changes whenever a worker comes or goes. `workers` is in the order of their ids.
pub fn fingerprint_of(workers: &[u64]) -> u64 {
    let input: Vec<u8> = workers.iter().flat_map(|id| id.to_be_bytes()).collect();
    let [a, b, c, d, e, f, g, h, ..] = *Checksum::of(&input).as_bytes();
    u64::from_be_bytes([a, b, c, d, e, f, g, h])
}
