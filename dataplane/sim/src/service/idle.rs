//! Tenants that are rarely used, on nodes that keep only one of them in memory. No will is lost, no revoked credential logs
//! in, and the bills have exactly what the devices did.

use std::time::Duration;

use futures_util::future::try_join_all;
use tessera_mqtt::{
    ClientId, Connect, Message, MqttString, Packet, PacketId, Password, ProtocolVersion, Publish,
    Qos, ReasonCode, Subscribe, SubscribeFilter, SubscriptionOptions, TopicName, Will,
};
use tessera_tenancy::Meters;
use tessera_test_support::client::PacketClient;
use tokio::time::sleep;

use crate::contract::Tenant;
use crate::devices::{Rng, World as _};
use crate::service::pipe::DeviceEnd;
use crate::service::tenants::{self, Refused};
use crate::service::world::World;

/// The name of the invariant.
pub(crate) const NAME: &str = "idle tenants lose nothing";
/// Connections of a tenant, through any nodes, before it is idle and again afterwards. Each publishes one message.
const VISITS: u64 = 4;
/// After this time without use, a tenant is released.
const RELEASED_AFTER: Duration = Duration::from_secs(25);
/// A will with this delay is due when its tenant is released.
const WILL_DELAY_SECONDS: u32 = 30;
/// From the release until that will is published.
const WILL_AFTER_RELEASE: Duration = Duration::from_secs(7);
const ANSWER_WITHIN: Duration = Duration::from_secs(20);
/// A cluster with a cut pair may tell a device to try again.
const CONNECTS_MAX: usize = 50;
const CONNECT_PAUSE: Duration = Duration::from_millis(200);

type Device = PacketClient<DeviceEnd>;

/// Connects a device of each tenant. After a power cut, their wills are due on nodes that have loaded no tenant.
pub(crate) async fn connect_with_wills(world: &World) -> Result<Vec<Device>, Refused> {
    let mut devices = Vec::new();
    for tenant in tenants::idle(&world.env.plan) {
        devices.push(Visitor::new(world, tenant).with_will("cut", 0).await?);
    }
    Ok(devices)
}

/// Uses each tenant, leaves it idle, and uses it again. The first one's credential is revoked in between.
pub(crate) async fn check(world: &World) -> Result<(), Refused> {
    let visitors = tenants::idle(&world.env.plan).map(|tenant| Visitor::new(world, tenant));
    let mut visitors = Vec::from_iter(visitors);
    try_join_all(visitors.iter_mut().map(Visitor::before_idle)).await?;
    let Some((revoked, others)) = visitors.split_first_mut() else {
        return Ok(());
    };
    sleep(RELEASED_AFTER).await;
    for process in world.nodes.iter().filter_map(|node| node.process()) {
        let loaded = process.frontend.metrics().tenants_loaded.get();
        if loaded > i64::from(tenants::TENANTS) + 1 {
            return Err(format!("a node still has {loaded} tenants loaded").into());
        }
        tenants::change(
            &process.config,
            revoked.tenant,
            tenants::revocation(revoked.tenant),
        )?;
    }
    for _ in 0..VISITS {
        if revoked.connect("visitor", None).await?.is_some() {
            return Err("a revoked credential has logged in".into());
        }
    }
    revoked.expect_bill(VISITS, 1)?;
    sleep(WILL_AFTER_RELEASE).await;
    try_join_all(others.iter_mut().map(Visitor::after_idle)).await?;
    Ok(())
}

/// The devices of one tenant.
struct Visitor<'a> {
    world: &'a World,
    tenant: Tenant,
    rng: Rng,
}

impl<'a> Visitor<'a> {
    fn new(world: &'a World, tenant: Tenant) -> Self {
        let rng = Rng::of_part(world.env.plan.seed, 900 + u64::from(tenant.0));
        Self { world, tenant, rng }
    }

    async fn before_idle(&mut self) -> Result<(), Refused> {
        self.expect_will("cut").await?;
        self.visit().await?;
        self.with_will("delayed", WILL_DELAY_SECONDS)
            .await
            .map(drop)
    }

    async fn after_idle(&mut self) -> Result<(), Refused> {
        self.expect_will("delayed").await?;
        self.visit().await?;
        // A connection counts at the end of its turn.
        sleep(CONNECT_PAUSE).await;
        self.expect_bill(2 * VISITS, 2)
    }

    async fn visit(&mut self) -> Result<(), Refused> {
        for _ in 0..VISITS {
            let mut device = self.accepted("visitor", None).await?;
            let publish = Publish::new(retained("state")?, Some(PacketId::MIN));
            device.send(&Packet::Publish(publish)).await?;
            device.next().await?;
        }
        Ok(())
    }

    /// The will is retained, and its topic is the name of its client.
    async fn with_will(&mut self, client: &str, delay_seconds: u32) -> Result<Device, Refused> {
        let will = Will {
            message: retained(client)?,
            delay_seconds,
        };
        self.accepted(client, Some(will)).await
    }

    async fn expect_will(&mut self, client: &str) -> Result<(), Refused> {
        let mut device = self.accepted("watcher", None).await?;
        let filter = SubscribeFilter::new(
            MqttString::try_from(client)?,
            SubscriptionOptions::new(Qos::AtMostOnce),
        );
        device
            .send(&Packet::Subscribe(Subscribe::new(
                PacketId::MIN,
                vec![filter],
            )))
            .await?;
        let lost = |error| {
            format!(
                "tenant {} has lost the will `{client}`: {error}",
                self.tenant.0
            )
        };
        while !matches!(device.next().await.map_err(lost)?, Packet::Publish(_)) {}
        Ok(())
    }

    fn expect_bill(&self, published: u64, delivered: u64) -> Result<(), Refused> {
        let mut bill = Meters::default();
        for bills in self
            .world
            .nodes
            .iter()
            .filter_map(|node| node.process()?.bills)
        {
            bill.merge(bills.of(tenants::id(self.tenant)));
        }
        if (bill.messages_in, bill.messages_out) == (published, delivered)
            && bill.stored_bytes_peak > 0
        {
            return Ok(());
        }
        Err(format!("{published} messages in and {delivered} out are billed as {bill:?}").into())
    }

    async fn accepted(&mut self, client: &str, will: Option<Will>) -> Result<Device, Refused> {
        let device = Box::pin(self.connect(client, will)).await?;
        Ok(device.ok_or("a valid credential was refused")?)
    }

    /// `None`: the device is not authorized.
    async fn connect(
        &mut self,
        client: &str,
        will: Option<Will>,
    ) -> Result<Option<Device>, Refused> {
        let (username, password) = tenants::access(self.tenant);
        let mut connect = Connect::new(ProtocolVersion::V5, Some(ClientId::try_from(client)?));
        connect.clean_start = true;
        connect.keep_alive_seconds = 0;
        connect.username = Some(MqttString::try_from(username.as_str())?);
        connect.password = Some(Password::new(password));
        connect.session_expiry_seconds = will.as_ref().map_or(0, |will| 2 * will.delay_seconds);
        connect.will = will;
        for _ in 0..CONNECTS_MAX {
            if let Some(dialed) = self.world.dial(&mut self.rng, self.tenant).await {
                let mut device =
                    Device::new(dialed.wire, ProtocolVersion::V5).with_read_timeout(ANSWER_WITHIN);
                match device
                    .connect(connect.clone())
                    .await
                    .map(|told| told.reason)
                {
                    Ok(ReasonCode::Success) => return Ok(Some(device)),
                    Ok(ReasonCode::NotAuthorized) => return Ok(None),
                    Ok(_) | Err(_) => {}
                }
            }
            sleep(CONNECT_PAUSE).await;
        }
        Err(format!("tenant {} is not served", self.tenant.0).into())
    }
}

fn retained(topic: &str) -> Result<Message, Refused> {
    Ok(Message {
        qos: Qos::AtLeastOnce,
        retain: true,
        ..Message::new(TopicName::try_from(topic)?, "x")
    })
}
