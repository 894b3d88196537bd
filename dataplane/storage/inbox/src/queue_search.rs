//! Finds the queues of a tenant or partition that are not empty, for those who manage clients.

use std::ops::ControlFlow;

use tessera_shard::{RowError, Rows, StepBudget};
use tessera_tenancy::queues::{QueueName, QueueSummary};
use tessera_tenancy::{Partition, TenantId};

use crate::clients::next_name;
use crate::keys::{is_shared, shared_queue_name};
use crate::queue_walk::live_session;

/// No client identifier and no filter of a shared subscription is longer.
const NAME_LEN_MAX: u16 = 4_096;
/// A queue counts once more for each so many bytes of its name. That bounds the size of a page.
const NAME_BYTES_PER_QUEUE: usize = 128;

/// Some queues of a tenant.
#[derive(Debug, Default)]
pub struct FoundQueues {
    /// Partition by partition, and shorter names first.
    pub queues: Vec<QueueSummary>,
    /// The position after which the search goes on. A page can be empty and still have it.
    pub next: Option<String>,
}

/// One page of a search, which is handed from each partition to the next.
#[derive(Debug)]
pub(crate) struct QueueSearch {
    tenant: TenantId,
    /// The last name that was examined in this partition.
    after: Option<Vec<u8>>,
    /// How many names it may still examine, and how many queues it may still find.
    names_left: usize,
    queues_left: usize,
    found: Vec<QueueSummary>,
}

/// What a search has found in one partition.
#[derive(Debug)]
pub(crate) struct SearchEnd {
    pub(crate) found: FoundQueues,
    /// How many names and queues are left for the next partition.
    pub(crate) left: (usize, usize),
}

impl QueueSearch {
    pub(crate) fn new(
        tenant: TenantId,
        after: Option<&[u8]>,
        (names_left, queues_left): (usize, usize),
    ) -> Self {
        Self {
            tenant,
            after: after.map(<[u8]>::to_vec),
            names_left,
            queues_left,
            found: Vec::new(),
        }
    }

    /// The arguments of a search whose first step reads the same rows as the next step of this one.
    pub(crate) fn rest(&self) -> (Option<&[u8]>, (usize, usize)) {
        (self.after.as_deref(), (self.names_left, self.queues_left))
    }

    pub(crate) fn step(
        &mut self,
        rows: &dyn Rows,
        budget: &mut StepBudget,
    ) -> Result<ControlFlow<SearchEnd>, RowError> {
        let partition = self.tenant.partition().map_or(0, Partition::index);
        while budget.take_row() {
            let after = self.after.as_deref();
            let Some(name) = next_name(rows, self.tenant, after, NAME_LEN_MAX)? else {
                return Ok(self.end(None));
            };
            let text = str::from_utf8(&name).map_err(|_| RowError::undecodable("name"))?;
            let row = live_session(rows, self.tenant, &name)?;
            if let Some(row) = row.filter(|row| row.queue_messages() > 0) {
                let weight = 1 + name.len() / NAME_BYTES_PER_QUEUE;
                self.queues_left = self.queues_left.saturating_sub(weight);
                self.found.push(QueueSummary {
                    name: queue_name(text, partition),
                    messages: row.queue_messages(),
                    bytes: row.queue_bytes,
                    last_sequence: row.next - 1,
                });
            }
            self.names_left = self.names_left.saturating_sub(1);
            if self.names_left == 0 || self.queues_left == 0 {
                return Ok(self.end(Some(format!("{partition}/{text}"))));
            }
            self.after = Some(name);
        }
        Ok(ControlFlow::Continue(()))
    }

    fn end(&mut self, next: Option<String>) -> ControlFlow<SearchEnd> {
        let queues = std::mem::take(&mut self.found);
        ControlFlow::Break(SearchEnd {
            found: FoundQueues { queues, next },
            left: (self.names_left, self.queues_left),
        })
    }
}

/// The index of the partition and the name in a [`FoundQueues::next`].
pub(crate) fn read_position(text: &str) -> Option<(usize, &[u8])> {
    let (partition, name) = text.split_once('/')?;
    let name = Some(name.as_bytes()).filter(|name| fits(name))?;
    Some((partition.parse().ok()?, name))
}

/// The partition that has a queue, and its name there. `None`: no queue has such a name.
pub(crate) fn place_of(tenant: TenantId, queue: &QueueName) -> Option<(TenantId, Vec<u8>)> {
    let (partition, name) = match queue {
        QueueName::Session { client_id } if !client_id.starts_with('\0') => {
            let name = client_id.as_bytes();
            (tenant.partition_of(name), name.to_vec())
        }
        QueueName::Share { filter, partition } if is_shared(filter.as_bytes()) => (
            tenant.partitions().nth(usize::from(*partition))?,
            shared_queue_name(filter.as_bytes()),
        ),
        QueueName::Session { .. } | QueueName::Share { .. } => return None,
    };
    fits(&name).then_some((partition, name))
}

fn fits(name: &[u8]) -> bool {
    name.len() <= usize::from(NAME_LEN_MAX)
}

pub(crate) fn queue_name(stored: &str, partition: u8) -> QueueName {
    match stored.strip_prefix('\0') {
        Some(rest) => QueueName::Share {
            filter: format!("${rest}"),
            partition,
        },
        None => QueueName::Session {
            client_id: stored.to_owned(),
        },
    }
}
