//! Publishes the messages that the run itself needs, one after the other.

use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::{ProtocolVersion, Qos};
use tokio::time::sleep;

use super::client_connection::ClientConnection;
use super::names::{self, SENTINEL};
use super::session::Session;
use super::{DeviceError, Rng, Wire, World};
use crate::contract::{self, Act, Client, End, Tenant};

/// The client number that publishes them.
const KEEPER: u32 = 100;
/// Pause before a retry.
const RETRY: Duration = Duration::from_millis(50);

/// Sets the retained message that readers wait for. Repeats this until it is acknowledged.
pub async fn set_sentinel<W: World>(world: &Arc<W>, tenant: Tenant) -> Result<(), DeviceError> {
    let mut rng = Rng::of_part(world.seed(), 5);
    let sentinel = contract::Publish {
        retain: true,
        ..publish(&**world, SENTINEL.into(), Qos::AtLeastOnce)
    };
    while !publish_all(&**world, tenant, &mut rng, vec![sentinel.clone()]).await? {
        sleep(RETRY).await;
    }
    Ok(())
}

/// Publishes `count` messages, at each QoS in turn. `false` if not all could be published.
pub(crate) async fn publish_many<W: World>(
    world: &W,
    tenant: Tenant,
    count: usize,
) -> Result<bool, DeviceError> {
    let mut rng = Rng::of_part(world.seed(), 6);
    let levels = [Qos::AtMostOnce, Qos::AtLeastOnce, Qos::ExactlyOnce];
    let messages = levels.into_iter().cycle().take(count);
    let messages = messages.map(|qos| publish(world, names::message(&mut rng), qos));
    let messages = messages.collect();
    publish_all(world, tenant, &mut rng, messages).await
}

/// Publishes messages one after the other, on a new connection. `false` if not all could be published.
async fn publish_all<W: World>(
    world: &W,
    tenant: Tenant,
    rng: &mut Rng,
    messages: Vec<contract::Publish>,
) -> Result<bool, DeviceError> {
    let client = (tenant, Client(KEEPER));
    let Some(mut connection) =
        ClientConnection::open(world, rng, client, ProtocolVersion::V311).await
    else {
        return Ok(false);
    };
    let is_done =
        connection.connect_clean("keeper").await? && publish_on(&mut connection, messages).await?;
    let end = End::Abrupt;
    connection.log.act(Act::Closed { end });
    Ok(is_done)
}

async fn publish_on<W: Wire>(
    connection: &mut ClientConnection<W>,
    messages: Vec<contract::Publish>,
) -> Result<bool, DeviceError> {
    let mut session = Session::default();
    for message in messages {
        let packet = session.publish(&connection.log, message)?;
        if !connection.send(&packet).await? {
            return Ok(false);
        }
        while session.inflight() > 0 {
            let Some(packet) = connection.next().await? else {
                return Ok(false);
            };
            let answer = session.handle_packet(&connection.log, packet)?;
            if let Some(answer) = answer
                && !connection.send(&answer).await?
            {
                return Ok(false);
            }
        }
    }
    Ok(true)
}

pub(super) fn publish(world: &impl World, topic: Arc<str>, qos: Qos) -> contract::Publish {
    contract::Publish {
        message: world.recorder().message(),
        topic,
        qos,
        retain: false,
        is_empty: false,
        expiry_seconds: None,
        packet: None,
        dup: false,
    }
}
