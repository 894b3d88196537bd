//! Goes through the sessions or the integrations of a tenant, to find the queues that its owners must hear of.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use tessera_shard::{Query, RowError, Rows, StepBudget, SteppedRead};
use tessera_tenancy::queues::{QueueName, QueueSummary};
use tessera_tenancy::{ObjectId, Partition, TenantId, is_http_client};

use crate::expiry_clock::ExpiryClock;
use crate::keys::{Row, Span};
use crate::queue_search::queue_name;
use crate::rows::{Presence, SessionRow};

/// Rows and bytes of one step.
const PAGE_ROWS_MAX: usize = 256;
const PAGE_BYTES_MAX: usize = 256 * 1_024;
/// Ending sessions that a survey names.
const ENDING_NAMED_MAX: usize = 100;

/// Which offline sessions with messages count as ending.
#[derive(Debug, Clone, Copy)]
pub struct EndingBefore {
    /// They end at or before this time of the stores.
    pub at_ms: u64,
    /// Their Session Expiry Interval is at least this long.
    pub expiry_seconds_min: u32,
}

/// An offline session with messages.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct EndingSession {
    /// When it ends, in the time of the stores.
    pub at_ms: u64,
    /// Its client.
    pub client_id: String,
    /// How many messages its queue has.
    pub messages: u64,
}

/// What stands out among the queues of a tenant.
#[derive(Debug, Clone, Default)]
pub struct QueueSurvey {
    /// The queue with the most bytes.
    pub largest: Option<QueueSummary>,
    /// The queue with the most messages.
    pub longest: Option<QueueSummary>,
    /// The sessions that end first.
    pub ending: BTreeSet<EndingSession>,
    /// How many are ending, also those that `ending` has no room for.
    pub ending_count: u64,
    /// How many rows were read.
    pub rows: u32,
}

/// Takes the rows of a span, one after the other.
pub(crate) trait Visitor: Default + Send + 'static {
    /// `None`: the row is damaged.
    fn visit(&mut self, key: &[u8], value: &[u8]) -> Option<()>;
}

/// Shows all rows of a span to a visitor, a page in each step.
pub(crate) struct SpanWalk<V> {
    pub(crate) rest: Span,
    pub(crate) visitor: V,
}

/// Adds the sessions and shared queues of one partition to a survey.
#[derive(Default)]
pub(crate) struct SessionVisitor {
    pub(crate) clock: ExpiryClock,
    pub(crate) ending: Option<EndingBefore>,
    pub(crate) survey: QueueSurvey,
}

/// Collects the integrations that have rows in one partition.
#[derive(Default)]
pub(crate) struct IntegrationVisitor(pub(crate) Vec<ObjectId>);

impl<V: Visitor> SteppedRead for SpanWalk<V> {
    type Output = V;

    fn query(&self) -> Query {
        let (from, until) = self.rest.clone();
        Query::First {
            from: from.into(),
            until: until.into(),
            rows_max: PAGE_ROWS_MAX,
            bytes_max: PAGE_BYTES_MAX,
        }
    }

    fn step(&mut self, rows: &dyn Rows, _: &mut StepBudget) -> Result<ControlFlow<V>, RowError> {
        let (mut count, mut bytes, mut next, mut is_damaged) = (0, 0, None, false);
        rows.scan(&self.rest.0, &self.rest.1, &mut |key, value| {
            (count, bytes) = (count + 1, bytes + key.len() + value.len());
            is_damaged = self.visitor.visit(key, value).is_none();
            if !is_damaged && count < PAGE_ROWS_MAX && bytes < PAGE_BYTES_MAX {
                return ControlFlow::Continue(());
            }
            next = Some([key, &[0]].concat());
            ControlFlow::Break(())
        })?;
        if is_damaged {
            return Err(RowError::undecodable("session"));
        }
        let Some(next) = next else {
            return Ok(ControlFlow::Break(std::mem::take(&mut self.visitor)));
        };
        self.rest.0 = next;
        Ok(ControlFlow::Continue(()))
    }
}

impl Visitor for IntegrationVisitor {
    fn visit(&mut self, key: &[u8], _: &[u8]) -> Option<()> {
        if let (_, Row::Integration(integration)) = Row::parse(key)? {
            self.0.push(integration);
        }
        Some(())
    }
}

impl Visitor for SessionVisitor {
    fn visit(&mut self, key: &[u8], value: &[u8]) -> Option<()> {
        self.survey.rows = self.survey.rows.saturating_add(1);
        if let Some((partition, Row::Session { client })) = Row::parse(key) {
            let row = SessionRow::decode(value)?;
            if row.queue_messages() > 0 && row.presence != Presence::Ended {
                self.add(partition, str::from_utf8(client).ok()?, &row);
            }
        }
        Some(())
    }
}

impl SessionVisitor {
    fn add(&mut self, partition: TenantId, name: &str, row: &SessionRow) {
        let (ends_at_ms, survey) = (self.ends_at_ms(row), &mut self.survey);
        let queue = QueueSummary {
            name: queue_name(name, partition.partition().map_or(0, Partition::index)),
            messages: row.queue_messages(),
            bytes: row.queue_bytes,
            last_sequence: row.next - 1,
        };
        if let (Some(at_ms), QueueName::Session { client_id }) = (ends_at_ms, &queue.name)
            && !is_http_client(name.as_bytes())
        {
            survey.ending_count += 1;
            survey.ending.insert(EndingSession {
                at_ms,
                client_id: client_id.clone(),
                messages: queue.messages,
            });
            if survey.ending.len() > ENDING_NAMED_MAX {
                survey.ending.pop_last();
            }
        }
        if survey.longest.as_ref().map(|most| most.messages) < Some(queue.messages) {
            survey.longest = Some(queue.clone());
        }
        if survey.largest.as_ref().map(|most| most.bytes) < Some(queue.bytes) {
            survey.largest = Some(queue);
        }
    }

    /// `None`: the session does not count as ending.
    fn ends_at_ms(&self, row: &SessionRow) -> Option<u64> {
        let (ending, Presence::Offline { due_ms }) = (self.ending?, row.presence) else {
            return None;
        };
        let at_ms = self.clock.reaches(due_ms?)?;
        (at_ms <= ending.at_ms && row.expiry_seconds >= ending.expiry_seconds_min).then_some(at_ms)
    }
}
