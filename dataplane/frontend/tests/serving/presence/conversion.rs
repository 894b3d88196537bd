//! The event log of a tenant that is becoming spread.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use tempfile::TempDir;
use tessera_config::MemoryDisk;
use tessera_events::{Event, Events, LogEvent, LogReaders};
use tessera_frontend::Stores;
use tessera_shard::Engine;
use tessera_tenancy::{
    ChangeBody, Incarnation, LimitValues, NodeId, ObjectId, TenantId, TenantStatus,
};
use tokio::sync::mpsc::{Sender, channel};
use tokio::time::timeout;

use crate::clock::{TIMEOUT, until};
use crate::harness::{ACME, set_tenant};
use crate::machine::{Machine, start_frontend};

/// Tells the size of each batch that it gets.
#[derive(Debug)]
struct Webhook(Sender<usize>);

impl LogReaders for Webhook {
    fn readers(&self, _tenant: TenantId) -> Vec<ObjectId> {
        vec![ObjectId::from_bytes([1; 16])]
    }

    fn deliver(
        &self,
        _tenant: TenantId,
        _reader: ObjectId,
        events: Vec<LogEvent>,
    ) -> Pin<Box<dyn Future<Output = Result<(), Duration>> + Send + '_>> {
        self.0.try_send(events.len()).unwrap();
        Box::pin(std::future::ready(Ok(())))
    }
}

#[tokio::test(start_paused = true)]
async fn a_webhook_pauses_during_a_conversion_and_then_gets_all_events() {
    let folder = TempDir::new().unwrap();
    let options = Machine::Simulated.engine_options(folder.path(), NodeId(7), Incarnation(1));
    let engine = Engine::open(options).unwrap();
    let stores = Stores::open(&engine, 1).await.unwrap();
    let (sender, mut batches) = channel(3);
    let events = Events::with_log_readers(Vec::new(), Arc::new(Webhook(sender)));
    let (frontend, mut push) = start_frontend(stores.clone(), Arc::new(MemoryDisk::new()), events);
    let (tenant, ChangeBody::Tenant(mut record)) = set_tenant(ACME, LimitValues::UNSET) else {
        unreachable!("a tenant was asked for")
    };
    (record.status, record.is_converting) = (TenantStatus::Suspended, true);
    push.snapshot(std::iter::once((tenant, ChangeBody::Tenant(record))));

    for percent in [80_u16, 95, 100] {
        let event = Event::LimitUsage {
            limit: "sessions",
            value: 100,
            usage: percent.into(),
            percent,
            queue: None,
            integration: None,
            explanation: None,
        };
        frontend.note_event(tenant, event).await.unwrap();
        // Topics do not pause, so they show that the event has had its turn.
        let log = || stores.inbox.event_log().state(tenant).unwrap();
        until(|| log().is_some_and(|log| log.published >= log.end)).await;
    }
    assert!(batches.is_empty());
    push.change(set_tenant(ACME, LimitValues::UNSET));
    assert_eq!(timeout(TIMEOUT, batches.recv()).await.unwrap(), Some(3));
    frontend.shutdown().await;
    engine.shutdown().await;
}
