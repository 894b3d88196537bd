use std::pin::pin;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use tessera_mqtt::{ClientId, FilterSpec, Message, TopicName, Will};
use tessera_shard::{Engine, EngineOptions};
use tessera_tenancy::{ClusterId, Incarnation, NodeId, PrincipalId, TenantId};

use super::*;
use crate::attached::SessionRef;
use crate::event_log::AttachLog;
use crate::service::key_of;
use crate::session::{AttachRequest, LiveGrant, Owner, Ownership, SessionKind};

const TENANT: TenantId = TenantId::from_bytes([1; 16]);
const START_MS: u64 = 1_000_000;

struct Nobody;

impl Owner for Nobody {
    fn taken_over(&self) {}
    fn available(&self) {}
    fn room(&self) -> usize {
        0
    }
    fn notify_shared(&self) -> bool {
        false
    }
    fn deliver_live(&self, _: &Message, _: &LiveGrant<'_>) -> bool {
        false
    }
}

async fn attach_with_will(inbox: &Inbox) -> SessionRef {
    let will = Will {
        message: Message::new(TopicName::try_from("gone").unwrap(), "m"),
        delay_seconds: 0,
    };
    let request = AttachRequest {
        tenant: TENANT,
        client: Arc::new(ClientId::try_from("c").unwrap()),
        principal: PrincipalId::from_bytes([1; 16]),
        arrived_ms: START_MS,
        clean_start: false,
        kind: SessionKind::Persistent { expiry_seconds: 60 },
        owner: Arc::new(Nobody),
        will: Some(Box::new(will)),
        log: AttachLog::Nothing,
    };
    inbox.attach(request).await.unwrap().session
}

async fn waiting_wills(inbox: &Inbox) -> usize {
    let much_later_ms = 1_000 * START_MS;
    let wills = inbox.wills().due(TENANT, much_later_ms, 10).await;
    wills.unwrap().len()
}

#[tokio::test]
async fn a_scan_that_finds_a_client_whose_detach_fails_keeps_how_the_connection_ended() {
    for (end, due) in [(WillEnd::Published, 1), (WillEnd::Dropped, 0)] {
        let folder = tempfile::tempdir().unwrap();
        let (node, cluster) = (NodeId(1), ClusterId::from_bytes([1; 16]));
        let clock = Arc::new(|| START_MS);
        let options = EngineOptions::new(folder.path(), node, cluster, Incarnation(1), clock);
        let engine = Engine::open(options).unwrap();
        let inbox = Inbox::open(&engine, 1, None).await.unwrap();
        let session = attach_with_will(&inbox).await;
        let key = key_of(&session);
        let ownership = Ownership {
            incarnation: session.incarnation,
            epoch: session.epoch,
        };
        // The detach has begun, and the scan waits behind an attach of the same client. Then both of these fail.
        assert!(inbox.inner.owners.remove(&key, ownership));
        let attaching = inbox.inner.client_locks.lock(&key).await.unwrap();
        inbox.upkeep().request_full_scan();
        let mut scan = pin!(inbox.upkeep().expire(START_MS, &OpenTenants));
        assert!(scan.as_mut().now_or_never().is_none());
        let unreported = &inbox.inner.unreported;
        unreported.note_abandoned(key.clone(), Some(end));
        drop(attaching);
        scan.await.unwrap();
        assert_eq!(waiting_wills(&inbox).await, due, "{end:?}");
        attach_with_will(&inbox).await;
        assert_eq!(
            waiting_wills(&inbox).await,
            due,
            "{end:?}, after the return"
        );
        engine.shutdown().await;
    }
}

struct OpenTenants;

impl crate::TenantFacts for OpenTenants {
    fn is_locked_out(&self, _tenant: TenantId) -> bool {
        false
    }

    fn may_have_members<'a>(&'a self, _: TenantId, _: &'a FilterSpec) -> BoxFuture<'a, bool> {
        Box::pin(async { true })
    }
}
