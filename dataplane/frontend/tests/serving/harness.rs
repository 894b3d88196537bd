//! A front end with its stores in a temporary folder, and tenants pushed to it.

use std::sync::{Arc, Weak};

use tempfile::TempDir;
use tessera_config::MemoryDisk;
use tessera_dist::Dist;
use tessera_frontend::{Background, DeviceStream, Events, Frontend, Stores};
use tessera_inbox::Inbox;
use tessera_mqtt::{Qos, ReasonCode};
use tessera_retain::Retain;
use tessera_shard::{Engine, EngineOptions};
use tessera_tenancy::secret::RANDOM_LEN;
use tessera_tenancy::{
    Action, ChangeBody, CredentialId, CredentialRecord, Effect, GeneratedSecret, Incarnation,
    LimitCode, LimitValues, NodeId, Policy, SecretKind, Statement, TenantId, TenantRecord,
    TenantSettings, TenantStatus,
};
pub(crate) use tessera_test_support::push::server_key;
use tessera_test_support::push::{Push, credential_record, impatient_settings, tenant_record};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use crate::client::{Device, Hello};
use crate::clock::{pace, unix_ms, until_next_check};
use crate::config_disk::ConfigDisk;
use crate::events::Told;
use crate::machine::{Machine, start_frontend};
use crate::presence::log_off;

/// A tenant's number in a test.
pub(crate) const ACME: u8 = 1;
pub(crate) const BETA: u8 = 2;
/// A spread tenant. It exists only where a test adds it.
pub(crate) const WIDE: u8 = 3;

/// The whole data plane of one node, without a process around it.
pub(crate) struct Harness {
    pub(crate) frontend: Frontend,
    pub(crate) engine: Engine,
    pub(crate) dist: Dist,
    pub(crate) inbox: Inbox,
    pub(crate) retain: Retain,
    /// What ended sessions leave is removed.
    removing: JoinHandle<()>,
    push: parking_lot::Mutex<Push>,
    machine: Machine,
    pacing: Option<AbortOnDropHandle<()>>,
    folder: TempDir,
    incarnation: u64,
    disk: MemoryDisk,
    held: Weak<ConfigDisk>,
    /// The events of all tenants.
    pub(crate) told: Arc<Told>,
}

impl Harness {
    /// Tenants `acme` and `beta`, each with credentials `one` and `two`, on plan `free`.
    pub(crate) async fn start() -> Self {
        Self::start_with(Machine::Simulated, None, |_| {}).await
    }

    /// The same with sockets and the engine's threads. It [paces](pace) the paused clock.
    pub(crate) async fn start_paced() -> Self {
        Self::start_with(Machine::Real, Some(pace()), |_| {}).await
    }

    /// The same with stores on another disk.
    pub(crate) async fn start_on(disk: Arc<dyn tessera_shard::Disk>) -> Self {
        Self::start_tuned(|options| options.environment.disk = Some(disk)).await
    }

    /// The same with any other options of the engine.
    pub(crate) async fn start_tuned(tune: impl FnOnce(&mut EngineOptions)) -> Self {
        Self::start_with(Machine::Real, Some(pace()), tune).await
    }

    /// With sockets and the engine's threads, for a runtime with several threads. Tokio cannot pause the clock of that.
    pub(crate) async fn start_racing() -> Self {
        Self::start_with(Machine::Real, None, |_| {}).await
    }

    async fn start_with(
        machine: Machine,
        pacing: Option<AbortOnDropHandle<()>>,
        tune: impl FnOnce(&mut EngineOptions),
    ) -> Self {
        let folder = TempDir::new().unwrap();
        let disk = MemoryDisk::new();
        let harness = Self::open(machine, pacing, folder, disk, 1, tune).await;
        harness.snapshot();
        harness
    }

    /// Ends the stores below connections that go on.
    pub(crate) async fn end_stores(&self) {
        self.engine.shutdown().await;
    }

    /// What the front end holds as long as anybody holds the front end.
    pub(crate) fn held(&self) -> Weak<ConfigDisk> {
        self.held.clone()
    }

    /// Stops everything.
    pub(crate) async fn stop(self) {
        self.frontend.shutdown().await;
        self.engine.shutdown().await;
    }

    /// The same folder and configuration under a new incarnation.
    pub(crate) async fn restart(self) -> Self {
        self.restart_after(|_folder| {}).await
    }

    /// The same, but `change` gets the data folder while nothing runs.
    pub(crate) async fn restart_after(self, change: impl FnOnce(&std::path::Path)) -> Self {
        let restarted = self.reopen(change).await;
        restarted.snapshot();
        // The first round of background work finds what the former process left.
        while restarted
            .inbox
            .upkeep()
            .expire(unix_ms(), &restarted.frontend.background())
            .await
            .unwrap()
            .more
        {}
        restarted
    }

    /// The same with the configuration on its disk: no snapshot undoes the test's changes.
    pub(crate) async fn reopen(self, change: impl FnOnce(&std::path::Path)) -> Self {
        self.removing.abort();
        self.frontend.shutdown().await;
        self.engine.shutdown().await;
        let Self {
            frontend,
            engine,
            dist,
            inbox,
            retain,
            removing,
            machine,
            pacing,
            folder,
            incarnation,
            disk,
            push,
            held: _,
            told: _,
        } = self;
        // Aborted: it ends with an error.
        removing.await.unwrap_or_default();
        drop((frontend, engine, dist, inbox, retain, push));
        change(folder.path());
        Self::open(machine, pacing, folder, disk, incarnation + 1, |_| {}).await
    }

    /// Returns once nothing is left of a tenant's ended sessions.
    pub(crate) async fn until_removed(&self, tenant: u8) {
        let tenant = tenant_id(tenant);
        while !self
            .inbox
            .ended()
            .sessions(tenant)
            .await
            .unwrap()
            .is_empty()
        {
            until_next_check().await;
        }
    }

    /// How many routes a tenant has.
    pub(crate) async fn routes(&self, tenant: u8) -> usize {
        let routes = self.dist.tenant(tenant_id(tenant)).await.unwrap();
        routes.snapshot().len()
    }

    async fn open(
        machine: Machine,
        pacing: Option<AbortOnDropHandle<()>>,
        folder: TempDir,
        disk: MemoryDisk,
        incarnation: u64,
        tune: impl FnOnce(&mut EngineOptions),
    ) -> Self {
        let mut options =
            machine.engine_options(folder.path(), NodeId(7), Incarnation(incarnation));
        tune(&mut options);
        let engine = Engine::open(options).unwrap();
        let stores = Stores::open(&engine, 2).await.unwrap();
        let config_disk = Arc::new(ConfigDisk::new(disk.clone()));
        let held = Arc::downgrade(&config_disk);
        let told = Arc::<Told>::default();
        let events = Events::new(vec![Arc::<Told>::clone(&told)]);
        let (frontend, push) = start_frontend(stores.clone(), config_disk, events);
        let push = parking_lot::Mutex::new(push);
        let Stores {
            dist,
            inbox,
            retain,
            ..
        } = stores;
        Self {
            removing: tokio::spawn(remove_left(frontend.background())),
            frontend,
            engine,
            dist,
            inbox,
            retain,
            push,
            machine,
            pacing,
            folder,
            incarnation,
            disk,
            held,
            told,
        }
    }

    /// Replaces the configuration with the first tenants.
    pub(crate) fn snapshot(&self) {
        self.push.lock().snapshot(first_tenants());
    }

    /// Replaces the configuration with that of a restored database.
    pub(crate) fn restore_database(&self, contents: impl Iterator<Item = (TenantId, ChangeBody)>) {
        let mut push = self.push.lock();
        *push = push.reconnected();
        push.snapshot(contents);
    }

    /// One more change, in force when this returns.
    pub(crate) fn change(&self, (tenant, body): (TenantId, ChangeBody)) {
        self.push.lock().change((tenant, body));
    }

    /// Tenant `acme` may publish as fast as it can.
    pub(crate) fn unhurried(self) -> Self {
        let fast = free_but(LimitCode::PublishesPerSecond, 1_000_000);
        self.change(set_tenant(ACME, fast));
        self
    }

    /// Tenant `acme` has no event log, so all its events are [told](Self::told).
    pub(crate) fn unlogged(self) -> Self {
        self.change(log_off(ACME, free()));
        self
    }

    /// A connection whose CONNECT was accepted.
    pub(crate) async fn connected(&self, hello: &Hello) -> Device {
        let mut device = self.device().await;
        let answer = device.hello(hello).await;
        assert_eq!(answer.reason, ReasonCode::Success, "{answer:?}");
        device
    }

    /// Somebody who hears of the end of those who are [`Hello::watched`].
    pub(crate) async fn watcher(&self) -> Device {
        let mut watcher = self.connected(&Hello::new(ACME, "watcher")).await;
        watcher.subscribe("left", Qos::AtMostOnce).await;
        watcher
    }

    /// A connection that has said nothing yet.
    pub(crate) async fn device(&self) -> Device {
        Device::new(self.stream().await)
    }

    /// The device's end of a new connection.
    pub(crate) async fn stream(&self) -> Box<dyn DeviceStream> {
        self.machine.connect(&self.frontend).await
    }
}

/// Tenants `acme` and `beta`, each with credentials `one` and `two`, on plan `free`.
pub(crate) fn first_tenants() -> impl Iterator<Item = (TenantId, ChangeBody)> {
    [ACME, BETA].into_iter().flat_map(|tenant| {
        let credentials = ["one", "two"].map(|name| credential(tenant, name, Policy::AllowAll));
        std::iter::once(set_tenant(tenant, free())).chain(credentials)
    })
}

/// A part of the background work that a node does.
pub(crate) async fn remove_left(background: Background) {
    background.remove_left(&CancellationToken::new()).await;
}

/// The connections and publishes of plan `free`. Tests of other limits set them.
pub(crate) fn free() -> LimitValues {
    let codes = [LimitCode::Connections, LimitCode::PublishesPerSecond];
    codes.into_iter().fold(LimitValues::UNSET, |values, code| {
        values.with(code, code.row().defaults.free)
    })
}

/// Plan `free` with one limit changed.
pub(crate) fn free_but(code: LimitCode, value: u64) -> LimitValues {
    free().with(code, Some(value))
}

/// The change that gives a tenant these limits, above which it has chosen not to wait.
pub(crate) fn set_tenant(tenant: u8, limits: LimitValues) -> (TenantId, ChangeBody) {
    set_tenant_with(tenant, limits, impatient_settings())
}

/// The change that gives a tenant these limits and settings.
pub(crate) fn set_tenant_with(
    tenant: u8,
    limits: LimitValues,
    settings: TenantSettings,
) -> (TenantId, ChangeBody) {
    let mut record = tenant_record(&slug(tenant), "free", limits);
    record.settings = settings.into();
    (tenant_id(tenant), ChangeBody::Tenant(record))
}

/// The change that suspends a tenant.
pub(crate) fn suspend(tenant: u8) -> (TenantId, ChangeBody) {
    let (id, body) = set_tenant(tenant, free());
    let ChangeBody::Tenant(record) = body else {
        unreachable!("a tenant was asked for")
    };
    (
        id,
        ChangeBody::Tenant(TenantRecord {
            status: TenantStatus::Suspended,
            ..record
        }),
    )
}

/// The change that removes a credential.
pub(crate) fn revoke(tenant: u8, name: &str) -> (TenantId, ChangeBody) {
    (
        tenant_id(tenant),
        ChangeBody::CredentialRemoved {
            id: credential_id(tenant, name),
            former: None,
        },
    )
}

/// The change that removes a credential, and with it the messages that its devices left.
pub(crate) fn purge(tenant: u8, name: &str) -> (TenantId, ChangeBody) {
    let (tenant_id, ChangeBody::Credential { id, record }) = set_policy(tenant, name, &[]) else {
        unreachable!("a credential was asked for")
    };
    let former = CredentialRecord {
        secrets: Vec::new(),
        ..record
    };
    let former = Some(former);
    (tenant_id, ChangeBody::CredentialRemoved { id, former })
}

/// The change that gives a credential a policy of these statements.
pub(crate) fn set_policy(
    tenant: u8,
    name: &str,
    statements: &[(Effect, Action, &str)],
) -> (TenantId, ChangeBody) {
    let statements = statements.iter().map(|(effect, action, topic)| Statement {
        effect: *effect,
        actions: vec![*action],
        topics: vec![(*topic).to_owned()],
    });
    let statements: Vec<Statement> = statements.collect();
    credential(
        tenant,
        name,
        Policy::Statements(statements.try_into().unwrap()),
    )
}

/// The user name that a device of that tenant sends.
pub(crate) fn username(tenant: u8, name: &str) -> String {
    format!("{}.{name}", slug(tenant))
}

/// Its password.
pub(crate) fn password(tenant: u8, name: &str) -> String {
    secret(tenant, name).expose().to_owned()
}

/// The change that gives a credential this policy.
pub(crate) fn credential(tenant: u8, name: &str, policy: Policy) -> (TenantId, ChangeBody) {
    let record = credential_record(name, &secret(tenant, name), policy);
    let id = credential_id(tenant, name);
    (tenant_id(tenant), ChangeBody::Credential { id, record })
}

pub(crate) fn credential_id(tenant: u8, name: &str) -> CredentialId {
    let mut bytes = [tenant; 16];
    bytes[..3].copy_from_slice(&name.as_bytes()[..3]);
    CredentialId::from_bytes(bytes)
}

fn secret(tenant: u8, name: &str) -> GeneratedSecret {
    let mut random = [tenant; RANDOM_LEN];
    random[..3].copy_from_slice(&name.as_bytes()[..3]);
    GeneratedSecret::from_random(SecretKind::Device, random)
}

/// Far apart, so that the two are in different ranges of every store.
pub(crate) fn tenant_id(tenant: u8) -> TenantId {
    TenantId::new([tenant.wrapping_mul(100); 16], tenant == WIDE)
}

fn slug(tenant: u8) -> String {
    match tenant {
        ACME => "acme".to_owned(),
        BETA => "beta".to_owned(),
        WIDE => "wide".to_owned(),
        _ => format!("tenant-{tenant}"),
    }
}
