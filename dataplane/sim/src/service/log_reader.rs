//! A reader of the event logs that is slow and sometimes fails, as a webhook does. All nodes share it.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tessera_frontend::{LogEvent, LogReaders};
use tessera_tenancy::{EventCursor, ObjectId, TenantId};
use tokio::time::sleep;

const ANSWER_AFTER: Duration = Duration::from_millis(30);
const FAILS_ONE_IN: u64 = 5;
const PAUSE: Duration = Duration::from_millis(200);

/// Records the events that it takes.
#[derive(Debug, Default)]
pub(crate) struct LogReader {
    calls: AtomicU64,
    taken: Mutex<BTreeMap<TenantId, Vec<EventCursor>>>,
}

impl LogReader {
    /// The position of each event that it has taken, also if that came again.
    pub(crate) fn taken(&self, tenant: TenantId) -> Vec<EventCursor> {
        self.taken.lock().get(&tenant).cloned().unwrap_or_default()
    }
}

impl LogReaders for LogReader {
    fn readers(&self, _tenant: TenantId) -> Vec<ObjectId> {
        vec![ObjectId::from_bytes([5; 16])]
    }

    fn deliver(
        &self,
        tenant: TenantId,
        _reader: ObjectId,
        events: Vec<LogEvent>,
    ) -> Pin<Box<dyn Future<Output = Result<(), Duration>> + Send + '_>> {
        Box::pin(async move {
            sleep(ANSWER_AFTER).await;
            if self
                .calls
                .fetch_add(1, Ordering::Relaxed)
                .is_multiple_of(FAILS_ONE_IN)
            {
                return Err(PAUSE);
            }
            let positions = events.iter().map(|event| event.cursor);
            self.taken
                .lock()
                .entry(tenant)
                .or_default()
                .extend(positions);
            Ok(())
        })
    }
}
