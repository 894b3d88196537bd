//! Limits on a count or a size. Use number n adds the nth thing, or sends one of n units.

use tessera_mqtt::{
    Connect, Packet, PacketId, ProtocolVersion, Publish, PublishTopic, Qos, TopicAlias, Will,
};

use super::device::{Device, Outcome, message, passes, publish, retained, subscribe};
use super::tenant::Tenant;

/// With what the stores add, such a message takes nearly 1,000 bytes.
const PAYLOAD: usize = 900;
/// Messages that a client is sent before it has to acknowledge one.
const WINDOW: usize = 256;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Use {
    Connection,
    ConnectionToOneNode,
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

pub(super) struct Amount<'a> {
    tenant: Tenant<'a>,
    what: Use,
    unit: u64,
    code: u8,
    connected: Vec<Device>,
}

impl Use {
    /// CONNACK of MQTT 3 tells no limits, and it has no aliases.
    pub(super) fn exists_in(self, version: ProtocolVersion) -> bool {
        version.is_v5()
            || ![
                Self::Alias,
                Self::InFlight,
                Self::KeepAlive,
                Self::SessionExpiry,
            ]
            .contains(&self)
    }
}

impl<'a> Amount<'a> {
    pub(super) const fn new(tenant: Tenant<'a>, what: Use, unit: u64, code: u8) -> Self {
        Self {
            tenant,
            what,
            unit,
            code,
            connected: Vec::new(),
        }
    }

    pub(super) async fn below_at_above_raised_and_lowered(&mut self) {
        if matches!(
            self.what,
            Use::MessageInNewQueue | Use::MessageInOneQueue | Use::MessageInMemory
        ) {
            self.tenant
                .set("queue_overflow", Some("refuse_publisher"))
                .await;
        }
        self.tenant.limit(Some(2 * self.unit)).await;
        self.expect_passed(1).await;
        self.expect_passed(2).await;
        self.expect_stopped(3, 2).await;
        self.tenant.limit(Some(3 * self.unit)).await;
        self.expect_passed(3).await;
        self.tenant.limit(Some(self.unit)).await;
        self.expect_stopped(4, 1).await;
        for device in &mut self.connected {
            assert_eq!(
                device.ask(Packet::PingReq).await,
                Ok(()),
                "{}",
                self.tenant.slug
            );
        }
    }

    /// What is stored still counts. What ended with its connection does not.
    pub(super) async fn after_a_crash(&mut self) {
        if !std::mem::take(&mut self.connected).is_empty() {
            self.expect_passed(1).await;
        }
        self.expect_stopped(4, 1).await;
    }

    pub(super) async fn removed(&mut self) {
        self.tenant.limit(None).await;
        self.expect_passed(4).await;
    }

    async fn expect_passed(&mut self, n: u16) {
        assert_eq!(self.try_use(n).await, Ok(()), "{}: {n}", self.tenant.slug);
    }

    async fn expect_stopped(&mut self, n: u16, units: u64) {
        let outcome = self.try_use(n).await;
        self.tenant
            .expect_stopped(outcome, self.code, &(units * self.unit).to_string());
    }

    async fn try_use(&mut self, n: u16) -> Outcome {
        let (tenant, node, name) = (&self.tenant, usize::from(n), &format!("n{n}"));
        let amount = n * u16::try_from(self.unit).unwrap();
        let size = usize::from(amount);
        let ask = async |packet| tenant.device(node, name).await.ask(packet).await;
        let delivers = async |message| tenant.device(node, name).await.delivers(message).await;
        match self.what {
            Use::Connection => self.stay(node, name, None).await,
            Use::ConnectionToOneNode => self.stay(0, name, None).await,
            Use::TransientSubscription => self.stay(0, name, Some(name)).await,
            Use::ShareMember => self.stay(node, name, Some("$share/g/t")).await,
            Use::Session => tenant.connect(node, name, stored).await.map(drop),
            Use::StoredSubscription => store_subscription(tenant, node, name, name).await,
            Use::SubscriptionOfOneClient => store_subscription(tenant, node, "one", name).await,
            Use::MessageInNewQueue => {
                store_subscription(tenant, 0, &format!("queue-{n}"), name)
                    .await
                    .unwrap();
                ask(publish(message(name, PAYLOAD))).await
            }
            Use::MessageInOneQueue => {
                if n == 1 {
                    store_subscription(tenant, 0, "one", "#").await.unwrap();
                }
                ask(publish(message(name, PAYLOAD))).await
            }
            Use::MessageInMemory => self.wait_in_memory().await,
            Use::Retained => retains(tenant, node, name).await,
            Use::PacketBytes => {
                let header = 8 + usize::from(tenant.version.is_v5());
                delivers(message("t", size - header)).await
            }
            Use::TopicLevels => delivers(message(&vec!["t"; size].join("/"), 1)).await,
            Use::TopicBytes => delivers(message(&"t".repeat(size), 1)).await,
            Use::Alias => ask(with_alias(amount)).await,
            Use::Filters => ask(subscribe(vec!["t"; size], Qos::AtMostOnce)).await,
            Use::ClientIdBytes => tenant
                .connect(node, &"c".repeat(size), |_| {})
                .await
                .map(drop),
            Use::WillBytes => will(tenant, node, size).await,
            Use::InFlight | Use::KeepAlive | Use::SessionExpiry => {
                granted(tenant, node, amount, n).await
            }
            Use::MessageExpiry => lives(tenant, node, amount.into()).await,
        }
    }

    /// Publishes one unit to a client that acknowledges nothing.
    async fn wait_in_memory(&mut self) -> Outcome {
        let mut publisher = self.tenant.device(0, "publisher").await;
        if self.connected.is_empty() {
            self.stay(0, "silent", Some("t")).await.unwrap();
            publisher.send(vec![publish(message("t", 1)); WINDOW]).await;
            for _ in 0..WINDOW {
                publisher.next().await.unwrap();
            }
        }
        let bytes = usize::try_from(self.unit).unwrap();
        publisher.ask(publish(message("t", bytes))).await
    }

    /// Connects, subscribes, and stays connected.
    async fn stay(&mut self, node: usize, client: &str, filter: Option<&str>) -> Outcome {
        let mut device = self.tenant.connect(node, client, |_| {}).await?;
        if filter.is_some() {
            device.ask(subscribe(filter, Qos::AtLeastOnce)).await?;
        }
        self.connected.push(device);
        Ok(())
    }
}

fn stored(connect: &mut Connect) {
    connect.clean_start = false;
    connect.session_expiry_seconds = if connect.version.is_v5() { 3_600 } else { 0 };
}

async fn store_subscription(
    tenant: &Tenant<'_>,
    node: usize,
    client: &str,
    filter: &str,
) -> Outcome {
    let mut device = tenant.connect(node, client, stored).await.unwrap();
    device.ask(subscribe([filter], Qos::AtLeastOnce)).await
}

fn with_alias(alias: u16) -> Packet {
    let message = message("t", 1);
    let topic = PublishTopic::Define {
        name: message.topic.clone(),
        alias: TopicAlias::new(alias).unwrap(),
    };
    Packet::Publish(Publish {
        topic,
        ..Publish::new(message, Some(PacketId::MIN))
    })
}

/// Whether a message is retained. MQTT 3 gets an acknowledgement also if it is not.
async fn retains(tenant: &Tenant<'_>, node: usize, topic: &str) -> Outcome {
    let mut device = tenant.device(node, topic).await;
    device.ask(publish(retained(topic, PAYLOAD))).await?;
    // The first use has retained `n1`. Retained messages come in the order of the filters.
    let filters = subscribe([topic, "n1"], Qos::AtMostOnce);
    device.ask(filters).await.unwrap();
    let Ok(Packet::Publish(first)) = device.next().await else {
        panic!("a retained message comes")
    };
    passes(
        first
            .topic
            .name()
            .is_some_and(|name| name.as_str() == topic),
    )
}

/// Whether a will of this size is published. It comes before the messages of the client's next connection.
async fn will(tenant: &Tenant<'_>, node: usize, bytes: usize) -> Outcome {
    let topic = &node.to_string();
    let mut witness = tenant.device(node, "witness").await;
    witness
        .ask(subscribe([topic.as_str()], Qos::AtMostOnce))
        .await
        .unwrap();
    let will = Will {
        message: message(topic, bytes - topic.len()),
        delay_seconds: 0,
    };
    let _former = tenant
        .connect(node, topic, |connect| connect.will = Some(will))
        .await?;
    tenant
        .device(node, topic)
        .await
        .ask(publish(message(topic, 0)))
        .await
        .unwrap();
    passes(matches!(witness.next().await?, Packet::Publish(first) if !first.payload.is_empty()))
}

/// Whether CONNACK grants so many seconds of keep alive and session, and so many messages in flight.
async fn granted(tenant: &Tenant<'_>, node: usize, seconds: u16, in_flight: u16) -> Outcome {
    let ask = |connect: &mut Connect| {
        connect.keep_alive_seconds = seconds;
        connect.session_expiry_seconds = seconds.into();
    };
    let told = tenant
        .connect(node, "asks", ask)
        .await
        .unwrap()
        .told
        .unwrap();
    passes(
        told.server_keep_alive_seconds.is_none()
            && told.session_expiry_seconds.is_none()
            && told.receive_maximum.get() >= in_flight,
    )
}

/// Whether a retained message without an expiry stays about so long.
async fn lives(tenant: &Tenant<'_>, node: usize, seconds: u32) -> Outcome {
    tenant
        .device(node, "writer")
        .await
        .ask(publish(retained("t", 1)))
        .await
        .unwrap();
    let reader = tenant.connect(node, "reader", |connect| {
        connect.version = ProtocolVersion::V5;
    });
    let mut reader = reader.await.unwrap();
    reader.ask(subscribe(["t"], Qos::AtMostOnce)).await.unwrap();
    let Ok(Packet::Publish(read)) = reader.next().await else {
        panic!("the retained message comes")
    };
    passes(read.expiry_seconds.is_none_or(|left| left > seconds - 500))
}
