//! Runs the meters of a process as a node does, and adds up what they would report.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_frontend::{Frontend, MeterReader, UsageMeter};
use tessera_tenancy::{Meters, TenantId};
use tokio::time::sleep;

const MEASURE_EVERY: Duration = Duration::from_secs(5);

/// What one process has billed. Cheap to clone.
#[derive(Debug, Clone)]
pub(crate) struct Bills(Arc<Mutex<(MeterReader, BTreeMap<TenantId, Meters>)>>);

impl Bills {
    pub(crate) fn new(frontend: &Frontend) -> Self {
        Self(Arc::new(Mutex::new((
            frontend.meter_reader(),
            BTreeMap::new(),
        ))))
    }

    /// Never returns. Measuring releases idle tenants.
    pub(crate) async fn keep_measuring(self, mut meter: UsageMeter) {
        loop {
            sleep(MEASURE_EVERY).await;
            meter.measure().await;
            self.read();
        }
    }

    /// All that a tenant has used until now.
    pub(crate) fn of(&self, tenant: TenantId) -> Meters {
        self.read();
        self.0.lock().1.get(&tenant).copied().unwrap_or_default()
    }

    fn read(&self) {
        let (reader, sums) = &mut *self.0.lock();
        for metered in reader.read(0) {
            sums.entry(metered.tenant)
                .or_default()
                .merge(metered.meters);
        }
    }
}
