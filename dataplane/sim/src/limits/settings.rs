//! Probes of settings. Each tries what works by default, and what another value turns off.

use std::time::Duration;

use tessera_mqtt::{Message, Packet, ProtocolVersion, Qos, SubscriptionId};
use tessera_tenancy::{Action, Effect, LimitCode, Policy, Statement};
use tokio::time::timeout;

use super::device::{
    ARRIVAL, Device, Failure, Outcome, Stop, holds, message, passes_if, prepared, publish,
    retained, subscribe, unacknowledged,
};
use super::nodes::Tenant;

/// A message that has no answer after this time waits.
const REFUSED_WITHIN: Duration = Duration::from_secs(3);

/// What works by default.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Feature {
    Version,
    Qos2,
    Retain,
    Wildcard,
    Share,
    SubscriptionId,
    MembersTakeTurns,
    FullQueueRefusesNobody,
    OverRateWaits,
    ManyInFlight,
    Handover,
    WideIsRefused,
    EventTopics,
}

impl Feature {
    /// A limit that has to be 1, because the setting says what happens at it.
    pub(super) const fn limit(self) -> Option<LimitCode> {
        match self {
            Self::FullQueueRefusesNobody => Some(LimitCode::QueueMessages),
            Self::OverRateWaits => Some(LimitCode::ClientPublishesPerSecond),
            Self::Version
            | Self::Qos2
            | Self::Retain
            | Self::Wildcard
            | Self::Share
            | Self::SubscriptionId
            | Self::ManyInFlight
            | Self::Handover
            | Self::WideIsRefused
            | Self::EventTopics
            | Self::MembersTakeTurns => None,
        }
    }

    /// What has to work also when it is off.
    pub(super) async fn do_without(self, tenant: Tenant<'_>, node: usize, name: &str) -> Outcome {
        let tenant = match (self == Self::Version, tenant.version.is_v5()) {
            (true, true) => tenant.speaking(ProtocolVersion::V311),
            (true, false) => tenant.speaking(ProtocolVersion::V5),
            (false, _) => tenant,
        };
        let mut device = tenant.subscriber(node, name, name).await?;
        device.publish(message(name, 1)?).await
    }

    pub(super) async fn try_it(self, tenant: Tenant<'_>, node: usize, name: &str) -> Outcome {
        let mut device = tenant.connect(node, name).await?;
        match self {
            Self::Version => Ok(()),
            Self::Qos2 => {
                let qos = Qos::ExactlyOnce;
                device
                    .delivers(Message {
                        qos,
                        ..message("t", 1)?
                    })
                    .await
            }
            Self::Retain => device.delivers(retained("t", 1)?).await,
            Self::Wildcard => device.subscribe("t/+", Qos::AtMostOnce).await,
            Self::Share => device.subscribe("$share/g/t", Qos::AtMostOnce).await,
            Self::SubscriptionId => {
                let mut packet = subscribe(["t"], Qos::AtMostOnce)?;
                packet.subscription_id = SubscriptionId::new(1).filter(|_| tenant.version.is_v5());
                device.ask(Packet::Subscribe(packet)).await.map(drop)
            }
            Self::MembersTakeTurns => {
                let filter = format!("$share/g/{name}");
                let mut first = tenant.subscriber(node, "first", &filter).await?;
                let _second = tenant.subscriber(node, "second", &filter).await?;
                prepared(device.send(vec![unacknowledged(name, 1)?; 4]).await)?;
                passes_if(first.messages_after(ARRIVAL).await? == 2, Stop::Less)
            }
            Self::FullQueueRefusesNobody => {
                prepared(
                    tenant
                        .store_subscription(0, &format!("q{name}"), name)
                        .await,
                )?;
                prepared(device.publish(message(name, 1)?).await)?;
                let answer = timeout(REFUSED_WITHIN, device.publish(message(name, 1)?));
                answer.await.unwrap_or(Ok(()))
            }
            Self::ManyInFlight => receive_two_unacknowledged(&mut device, name).await,
            Self::Handover => {
                let client = format!("h{name}");
                prepared(tenant.store_subscription(0, &client, &client).await)?;
                tenant.create_credential_again()?;
                tenant.stored(node, &client).await.map(drop)
            }
            Self::WideIsRefused => {
                tenant.set_policy(all_but_reading("t/secret")?)?;
                subscribe_widely(&mut device).await
            }
            Self::EventTopics => {
                let client = format!("e{name}");
                let topic = format!("$SYS/events/client/connected/{client}");
                match device.subscribe(&topic, Qos::AtMostOnce).await {
                    Err(Failure::Stopped(Stop::Refused(_))) => {
                        return Err(Failure::Stopped(Stop::Less));
                    }
                    granted => granted?,
                }
                let _watched = tenant.connect(node, &client).await?;
                let arrived = device.messages_after(Duration::from_secs(5)).await?;
                holds(
                    arrived > 0,
                    "the subscription is granted, and gets no event",
                )
            }
            Self::OverRateWaits => {
                prepared(device.subscribe(name, Qos::AtMostOnce).await)?;
                prepared(device.send(vec![unacknowledged(name, 1)?; 6]).await)?;
                let arrived = device.messages_after(Duration::from_secs(8)).await?;
                passes_if(arrived == 6, Stop::Less)
            }
        }
    }
}

async fn receive_two_unacknowledged(device: &mut Device, topic: &str) -> Outcome {
    prepared(device.subscribe(topic, Qos::AtLeastOnce).await)?;
    prepared(device.send(vec![publish(message(topic, 1)?); 2]).await)?;
    passes_if(device.messages_after(ARRIVAL).await? == 2, Stop::Slow)
}

fn all_but_reading(topic: &str) -> Result<Policy, Failure> {
    let statement = |effect, actions: &[Action], topic: &str| Statement {
        effect,
        actions: actions.to_vec(),
        topics: vec![topic.to_owned()],
    };
    let statements = vec![
        statement(Effect::Allow, &[Action::Publish, Action::Subscribe], "#"),
        statement(Effect::Deny, &[Action::Subscribe], topic),
    ];
    Ok(Policy::Statements(statements.try_into()?))
}

/// Passes if the subscription is refused. If it is granted, the client gets less than its filter matches.
async fn subscribe_widely(device: &mut Device) -> Outcome {
    match device.subscribe("t/+", Qos::AtMostOnce).await {
        Err(Failure::Stopped(Stop::Refused(_))) => return Ok(()),
        granted => granted?,
    }
    let messages = [unacknowledged("t/open", 1)?, unacknowledged("t/secret", 1)?];
    prepared(device.send(messages).await)?;
    let arrived = device.messages_after(ARRIVAL).await?;
    holds(arrived == 1, format_args!("{arrived} of 2 messages arrive"))?;
    Err(Failure::Stopped(Stop::Less))
}
