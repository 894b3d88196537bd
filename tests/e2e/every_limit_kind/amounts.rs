//! Limits on a count or a size. Use number n adds the nth thing, or sends one of n units.

use tessera_mqtt::{Connect, Packet, Qos};

use super::device::{Device, Outcome, message, passes, publish, retained, subscribe};
use super::tenant::Tenant;

/// What a device does to use up a limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Use {
    Connection,
    Retained,
    QueuedMessage,
    PacketBytes,
}

pub(super) struct Amount<'a> {
    tenant: Tenant<'a>,
    what: Use,
    unit: u64,
    code: u8,
    connected: Vec<Device>,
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
        if matches!(self.what, Use::QueuedMessage | Use::Retained) {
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
        match self.what {
            Use::Connection => {
                let device = tenant.connect(node, name, |_| {}).await?;
                self.connected.push(device);
                Ok(())
            }
            Use::Retained => retains(tenant, node, name).await,
            Use::QueuedMessage => {
                if n == 1 {
                    let mut away = tenant.connect(0, "away", persistent).await.unwrap();
                    away.ask(subscribe(["#"], Qos::AtLeastOnce)).await.unwrap();
                }
                let mut publisher = tenant.device(node, name).await;
                publisher.ask(publish(message(name, 1))).await
            }
            Use::PacketBytes => {
                let size = usize::from(n) * usize::try_from(self.unit).unwrap();
                let header = 8 + usize::from(tenant.version.is_v5());
                let mut device = tenant.device(node, name).await;
                device.delivers(message("t", size - header)).await
            }
        }
    }
}

fn persistent(connect: &mut Connect) {
    connect.clean_start = false;
    connect.session_expiry_seconds = if connect.version.is_v5() { 3_600 } else { 0 };
}

/// Whether a message is retained. MQTT 3 gets an acknowledgement also if it is not.
async fn retains(tenant: &Tenant<'_>, node: usize, topic: &str) -> Outcome {
    let mut device = tenant.device(node, topic).await;
    device.ask(publish(retained(topic, 1))).await?;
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
