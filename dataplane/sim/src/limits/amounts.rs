//! Probes of limits on a count or a size. Use number n adds the nth thing, or sends one of n units.

use std::time::Duration;

use tessera_mqtt::{
    Connect, Disconnect, Packet, PacketId, ProtocolVersion, Publish, PublishTopic, Qos, ReasonCode,
    TopicAlias, Will,
};
use tokio::time::sleep;

use super::device::{
    ARRIVAL, Device, Outcome, Stop, message, passes_if, prepared, publish, retained, subscribe,
};
use super::nodes::{Tenant, store_for};

/// With what the stores add, such a message takes nearly 1,000 bytes.
const PAYLOAD: usize = 900;
/// What has to last for some seconds is looked at so long before their end.
const EARLIER: Duration = Duration::from_millis(500);

/// What is counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Amount {
    Connection,
    ConnectionToOneNode,
    Reconnects,
    Session,
    StoredSubscription,
    TransientSubscription,
    SubscriptionOfOneClient,
    ShareMember,
    MessageInNewQueue,
    MessageInOneQueue,
    MessageInMemory,
    Retained,
    PacketBytes,
    TopicLevels,
    TopicBytes,
    Alias,
    Filters,
    ClientIdBytes,
    WillBytes,
    InFlight,
    KeepAlive,
    SessionExpiry,
    MessageExpiry,
}

/// One use.
#[derive(Debug)]
pub(super) struct Attempt<'a> {
    pub(super) tenant: Tenant<'a>,
    /// Its number. It also chooses the node.
    pub(super) n: usize,
    pub(super) unit: u64,
    /// A name that no other attempt has.
    pub(super) name: &'a str,
    /// Clients that stay connected, because what they use ends with their connection.
    pub(super) staying: &'a mut Vec<Device>,
}

impl Attempt<'_> {
    pub(super) async fn make(mut self, what: Amount) -> Outcome {
        let Self {
            tenant, n, name, ..
        } = self;
        let size = n * usize::try_from(self.unit)?;
        let publishes = async |message| tenant.device(n, name).await?.publish(message).await;
        let delivers = async |message| tenant.device(n, name).await?.delivers(message).await;
        match what {
            Amount::Connection => self.stay(n, None).await,
            Amount::ConnectionToOneNode => self.stay(0, None).await,
            Amount::TransientSubscription => self.stay(0, Some(name)).await,
            Amount::ShareMember => self.stay(n, Some("$share/g/t")).await,
            Amount::Reconnects => self.reconnect().await,
            Amount::Session => tenant.stored(n, name).await.map(drop),
            Amount::StoredSubscription => tenant.store_subscription(n, name, name).await,
            Amount::SubscriptionOfOneClient => tenant.store_subscription(n, "one", name).await,
            Amount::MessageInNewQueue => {
                prepared(
                    tenant
                        .store_subscription(0, &format!("q{name}"), name)
                        .await,
                )?;
                publishes(message(name, PAYLOAD)?).await
            }
            Amount::MessageInOneQueue => {
                if n == 1 {
                    prepared(tenant.store_subscription(0, "one", "#").await)?;
                }
                publishes(message(name, PAYLOAD)?).await
            }
            Amount::MessageInMemory => self.wait_in_memory().await,
            Amount::Retained => self.retain().await,
            Amount::PacketBytes => {
                let header = 8 + usize::from(tenant.version.is_v5());
                delivers(message("t", size - header)?).await
            }
            Amount::TopicLevels => delivers(message(&vec!["t"; size].join("/"), 1)?).await,
            Amount::TopicBytes => delivers(message(&"t".repeat(size), 1)?).await,
            Amount::Alias if tenant.version.is_v5() => self.define_alias().await,
            Amount::Alias => delivers(message("t", 1)?).await,
            Amount::Filters => {
                let packet = Packet::Subscribe(subscribe(vec!["t"; size], Qos::AtMostOnce)?);
                tenant.device(n, name).await?.ask(packet).await.map(drop)
            }
            Amount::ClientIdBytes => tenant.connect(n, &"c".repeat(size)).await.map(drop),
            Amount::WillBytes => self.leave_will(size).await,
            Amount::InFlight => self.have_in_flight().await,
            Amount::KeepAlive => self.stay_silent().await,
            Amount::SessionExpiry => self.stay_away().await,
            Amount::MessageExpiry => self.stay_retained().await,
        }
    }

    /// Connects, subscribes, and stays connected.
    async fn stay(&mut self, node: usize, filter: Option<&str>) -> Outcome {
        let mut device = self.tenant.connect(node, self.name).await?;
        if let Some(filter) = filter {
            device.subscribe(filter, Qos::AtLeastOnce).await?;
        }
        self.staying.push(device);
        Ok(())
    }

    /// Two clients connect n times each. A new minute can begin for only one of them.
    async fn reconnect(&self) -> Outcome {
        for client in ["a", "b"].map(|client| [client, self.name].concat()) {
            for _ in 0..self.n {
                self.tenant.connect(0, &client).await?;
            }
        }
        Ok(())
    }

    /// Publishes one unit to a client that acknowledges nothing.
    async fn wait_in_memory(&mut self) -> Outcome {
        let mut publisher = self.tenant.device(0, self.name).await?;
        if self.staying.is_empty() {
            let one_at_a_time =
                |connect: &mut Connect| connect.receive_maximum = std::num::NonZeroU16::MIN;
            let tenant = self.tenant.speaking(ProtocolVersion::V5);
            let (mut silent, _) = prepared(tenant.connect_with(0, "silent", one_at_a_time).await)?;
            prepared(silent.subscribe("t", Qos::AtLeastOnce).await)?;
            prepared(publisher.publish(message("t", 1)?).await)?;
            self.staying.push(silent);
        }
        publisher
            .publish(message("t", self.unit.try_into()?)?)
            .await
    }

    async fn define_alias(&self) -> Outcome {
        let message = message("t", 1)?;
        let topic = PublishTopic::Define {
            name: message.topic.clone(),
            alias: TopicAlias::new(self.n.try_into()?).ok_or("no alias is 0")?,
        };
        let publish = Packet::Publish(Publish {
            topic,
            ..Publish::new(message, Some(PacketId::MIN))
        });
        let mut device = self.tenant.device(self.n, self.name).await?;
        device.ask(publish).await.map(drop)
    }

    async fn leave_will(&self, bytes: usize) -> Outcome {
        let mut witness = self.tenant.subscriber(0, "witness", "w").await?;
        let will = Some(Will {
            message: message("w", bytes - 1)?,
            delay_seconds: 0,
        });
        let with_will = |connect: &mut Connect| connect.will = will;
        drop(
            self.tenant
                .connect_with(self.n, self.name, with_will)
                .await?,
        );
        let wills = witness.messages_after(Duration::from_secs(2)).await?;
        passes_if(wills == 1, Stop::Dropped)
    }

    /// Whether the server reads the nth packet while the others wait for the disk.
    async fn have_in_flight(&self) -> Outcome {
        let connected = self.tenant.connect_with(self.n, self.name, |_| {});
        let (mut device, told) = prepared(connected.await)?;
        passes_if(
            usize::from(told.receive_maximum.get()) >= self.n,
            Stop::Less,
        )?;
        let message = retained("t", 1)?;
        let ids = (1..u16::try_from(self.n)?).map(PacketId::new);
        let publishes = ids.map(|id| Packet::Publish(Publish::new(message.clone(), id)));
        device.send(publishes.chain([Packet::PingReq])).await?;
        passes_if(matches!(device.next().await?, Packet::PingResp), Stop::Slow)
    }

    /// A client may be silent for one and a half times its keep alive.
    async fn stay_silent(&self) -> Outcome {
        let seconds = u16::try_from(self.n)?;
        let ask = |connect: &mut Connect| connect.keep_alive_seconds = seconds;
        let (mut device, told) = prepared(self.tenant.connect_with(self.n, self.name, ask).await)?;
        passes_if(told.server_keep_alive_seconds.is_none(), Stop::Less)?;
        sleep(nearly(self.n)? * 3 / 2).await;
        device.ask(Packet::PingReq).await.map(drop)
    }

    async fn stay_away(&self) -> Outcome {
        let seconds = u32::try_from(self.n)?;
        let ask = |connect: &mut Connect| store_for(connect, seconds);
        let (mut device, told) = prepared(self.tenant.connect_with(self.n, self.name, ask).await)?;
        passes_if(told.session_expiry_seconds.is_none(), Stop::Less)?;
        let leave = Packet::Disconnect(Disconnect::new(ReasonCode::Success));
        prepared(device.send([leave]).await)?;
        sleep(nearly(self.n)?).await;
        let (_, told) = prepared(self.tenant.connect_with(0, self.name, ask).await)?;
        passes_if(told.session_present, Stop::Dropped)
    }

    /// MQTT 3 gets an acknowledgement also for a message that is not retained.
    async fn retain(&self) -> Outcome {
        let mut device = self.tenant.device(self.n, self.name).await?;
        device.publish(retained(self.name, PAYLOAD)?).await?;
        prepared(device.subscribe(self.name, Qos::AtMostOnce).await)?;
        passes_if(device.messages_after(ARRIVAL).await? == 1, Stop::Dropped)
    }

    /// The message has no expiry of its own.
    async fn stay_retained(&self) -> Outcome {
        let mut writer = self.tenant.device(self.n, self.name).await?;
        prepared(writer.ask(publish(retained(self.name, 1)?)).await)?;
        sleep(nearly(self.n)?).await;
        let mut reader = self.tenant.subscriber(0, "reader", self.name).await?;
        passes_if(reader.messages_after(ARRIVAL).await? == 1, Stop::Dropped)
    }
}

fn nearly(seconds: usize) -> Result<Duration, std::num::TryFromIntError> {
    Ok(Duration::from_secs(seconds.try_into()?).saturating_sub(EARLIER))
}
