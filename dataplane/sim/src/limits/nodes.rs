//! The nodes of a check, and its tenants.

use std::cell::Cell;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use tessera_mqtt::{ClientId, ConnAck, Connect, MqttString, Password, ProtocolVersion, Qos};
use tessera_tenancy::{
    ChangeBody, CredentialId, CredentialRecord, LimitCode, LimitValues, Policy, TenantId,
    TenantRecord, TenantUsage,
};
use tokio::time::{sleep, timeout};

use super::device::{Device, Failure, Outcome, Stop, prepared, retained};
use crate::contract;
use crate::service::node::{self, Process};
use crate::service::pipe;
use crate::service::tenants::{self, Refused};
use crate::service::world::World;

/// The longest wait until all nodes serve.
const SERVE_WITHIN: Duration = Duration::from_secs(60);
/// How long a stopped node is down.
const DOWN: Duration = Duration::from_millis(300);
/// After this time, what the connections of a dead process had is free again.
const RELEASED_AFTER: Duration = Duration::from_secs(8);
/// Bytes that may be on their way between a client and its node.
const PIPE_BYTES: usize = 16 * 1024;

/// The simulated nodes and the tenants on which limits are checked.
#[derive(Debug)]
pub(crate) struct Nodes<'a> {
    pub(crate) world: &'a World,
    last_tenant: Cell<u16>,
}

/// A tenant, and the version of MQTT that its clients speak.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Tenant<'a> {
    pub(crate) nodes: &'a Nodes<'a>,
    pub(crate) version: ProtocolVersion,
    number: contract::Tenant,
}

impl<'a> Nodes<'a> {
    pub(crate) async fn serving(world: &'a World) -> Result<Self, Failure> {
        let last_tenant = Cell::new(tenants::TENANTS);
        let nodes = Self { world, last_tenant };
        nodes.until_serving().await?;
        Ok(nodes)
    }

    pub(crate) fn count(&self) -> usize {
        self.world.nodes.len()
    }

    /// The process of one of them. Any number names one.
    pub(crate) fn process(&self, node: usize) -> Result<Process, Failure> {
        let process = self.world.nodes[node % self.count()].process();
        process.ok_or(Failure::Stopped(Stop::Closed))
    }

    /// A tenant without limits.
    pub(crate) fn new_tenant(&'a self, version: ProtocolVersion) -> Result<Tenant<'a>, Failure> {
        self.last_tenant.set(self.last_tenant.get() + 1);
        self.add_tenant(contract::Tenant(self.last_tenant.get()), version)
    }

    /// The same with any number, such as [`tenants::SPREAD`].
    pub(crate) fn add_tenant(
        &'a self,
        number: contract::Tenant,
        version: ProtocolVersion,
    ) -> Result<Tenant<'a>, Failure> {
        let tenant = Tenant {
            nodes: self,
            version,
            number,
        };
        tenant.set(|_| Ok(()))?;
        tenant.push(&tenants::credential(number).map_err(|Refused(why)| why)?)?;
        Ok(tenant)
    }

    /// Ends the process of one node, or of all. Each starts again by itself.
    pub(crate) fn stop(&self, only: Option<usize>, how: node::Stop) {
        for (at, node) in self.world.nodes.iter().enumerate() {
            if only.is_none_or(|only| only % self.count() == at) {
                node.request_stop(how, DOWN);
            }
        }
    }

    /// Waits until all serve again, and have noticed which connections have ended.
    pub(crate) async fn until_recovered(&self) -> Outcome {
        sleep(RELEASED_AFTER).await;
        self.until_serving().await
    }

    /// What all nodes would report to the control plane, for the time since they started.
    pub(crate) async fn usage(&self) -> Result<Vec<TenantUsage>, Failure> {
        let mut reports = Vec::new();
        for node in 0..self.count() {
            let mut meter = self.process(node)?.frontend.usage_meter();
            meter.measure().await;
            reports.extend(meter.reports().take(usize::MAX));
        }
        Ok(reports)
    }

    async fn until_serving(&self) -> Outcome {
        let tenant = Tenant {
            nodes: self,
            version: ProtocolVersion::V5,
            number: contract::Tenant(1),
        };
        let use_all_stores = async |node| {
            let mut device = tenant.stored(node, "sentinel").await?;
            device.subscribe("a", Qos::AtLeastOnce).await?;
            device.publish(retained("b", 1)?).await
        };
        let all_serve = async {
            for node in 0..self.count() {
                while use_all_stores(node).await.is_err() {
                    sleep(DOWN).await;
                }
            }
        };
        let served = timeout(SERVE_WITHIN, all_serve).await;
        served.map_err(|_late| "the nodes do not serve".into())
    }
}

impl Tenant<'_> {
    pub(crate) fn id(self) -> TenantId {
        tenants::id(self.number)
    }

    /// The same tenant for clients of another version.
    pub(crate) const fn speaking(self, version: ProtocolVersion) -> Self {
        Self { version, ..self }
    }

    /// Gives all nodes a new record. `fill` gets one in which nothing is set.
    pub(crate) fn set(self, fill: impl FnOnce(&mut TenantRecord) -> Outcome) -> Outcome {
        let mut record = tenants::record(self.number).map_err(|Refused(why)| why)?;
        record.limits = LimitValues::UNSET;
        fill(&mut record)?;
        self.push(&ChangeBody::Tenant(record))
    }

    /// Makes this its only limit.
    pub(crate) fn limit(self, code: LimitCode, value: u64) -> Outcome {
        self.set(|record| {
            record.limits = LimitValues::UNSET.with(code, Some(value));
            Ok(())
        })
    }

    /// Deletes its credential, and creates another with the same user name and secret.
    pub(crate) fn create_credential_again(self) -> Outcome {
        let first = tenants::credential(self.number).map_err(|Refused(why)| why)?;
        let ChangeBody::Credential { record, .. } = first else {
            return Err("the tenant has no credential".into());
        };
        let config = self.nodes.process(0)?.config;
        let present = config.credential(self.id(), &record.username);
        let (id, _) = present.ok_or("the tenant has no credential")?;
        let former = Some(CredentialRecord::new(
            record.username.clone(),
            record.policy.clone(),
        ));
        self.push(&ChangeBody::CredentialRemoved { id, former })?;
        let id = CredentialId::new([id.as_bytes()[0].wrapping_add(1); 6], &record.username);
        self.push(&ChangeBody::Credential { id, record })
    }

    /// Gives its credential another policy.
    pub(crate) fn set_policy(self, policy: Policy) -> Outcome {
        let first = tenants::credential(self.number).map_err(|Refused(why)| why)?;
        let ChangeBody::Credential { id, record } = first else {
            return Err("the tenant has no credential".into());
        };
        let record = CredentialRecord { policy, ..record };
        self.push(&ChangeBody::Credential { id, record })
    }

    pub(crate) fn push(self, body: &ChangeBody) -> Outcome {
        for node in 0..self.nodes.count() {
            let config = self.nodes.process(node)?.config;
            tenants::change(&config, self.number, body.clone()).map_err(|Refused(why)| why)?;
        }
        Ok(())
    }

    /// Connects with a session that ends with the connection, unless `change` says otherwise.
    pub(crate) async fn connect_with(
        self,
        node: usize,
        client: &str,
        change: impl FnOnce(&mut Connect),
    ) -> Result<(Device, Box<ConnAck>), Failure> {
        let (username, password) = tenants::access(self.number);
        let mut connect = Connect::new(self.version, Some(ClientId::try_from(client)?));
        connect.clean_start = true;
        connect.keep_alive_seconds = 0;
        connect.username = Some(MqttString::try_from(username.as_str())?);
        connect.password = Some(Password::new(password));
        change(&mut connect);
        let (wire, server) = pipe::connect(PIPE_BYTES);
        // An address for each tenant: failed logins are counted by address.
        let address = Ipv4Addr::from_bits(Ipv4Addr::LOCALHOST.to_bits() + u32::from(self.number.0));
        let process = self.nodes.process(node)?;
        process.serve(server, SocketAddr::from((address, 1)));
        Device::connect(wire, connect).await
    }

    pub(crate) async fn connect(self, node: usize, client: &str) -> Result<Device, Failure> {
        Ok(self.connect_with(node, client, |_| {}).await?.0)
    }

    /// Connects with a session that is stored for a day.
    pub(crate) async fn stored(self, node: usize, client: &str) -> Result<Device, Failure> {
        let connected = self.connect_with(node, client, |connect| store_for(connect, 86_400));
        Ok(connected.await?.0)
    }

    /// A client whose CONNECT no limit may refuse.
    pub(crate) async fn device(self, node: usize, client: &str) -> Result<Device, Failure> {
        prepared(self.connect(node, client).await)
    }

    /// The same with a subscription.
    pub(crate) async fn subscriber(
        self,
        node: usize,
        client: &str,
        filter: &str,
    ) -> Result<Device, Failure> {
        let mut device = self.device(node, client).await?;
        prepared(device.subscribe(filter, Qos::AtMostOnce).await)?;
        Ok(device)
    }

    /// Subscribes with a stored session, and leaves.
    pub(crate) async fn store_subscription(
        self,
        node: usize,
        client: &str,
        filter: &str,
    ) -> Outcome {
        let mut device = prepared(self.stored(node, client).await)?;
        device.subscribe(filter, Qos::AtLeastOnce).await
    }

    /// How often the nodes say that a limit was exceeded.
    pub(crate) fn exceeded(self, reports: &[TenantUsage], code: LimitCode) -> u64 {
        let own = reports.iter().filter(|report| report.tenant == self.id());
        own.filter_map(|report| report.exceeded.get(code.name()))
            .sum()
    }

    /// How much of a limit they say is used.
    pub(crate) fn used(self, reports: &[TenantUsage], code: LimitCode) -> u64 {
        let own = reports.iter().filter(|report| report.tenant == self.id());
        own.filter_map(|report| Some(report.used.as_ref()?.get(code.name())?.usage))
            .sum()
    }
}

/// Asks for a stored session. MQTT 3 cannot say for how long.
pub(crate) const fn store_for(connect: &mut Connect, seconds: u32) {
    connect.clean_start = false;
    connect.session_expiry_seconds = if connect.version.is_v5() { seconds } else { 0 };
}
