//! Clients for the promise of presence: a watcher whose stored session collects all events, and visitors who never come
//! back, so that only the server can tell that they are gone.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tessera_mqtt::{
    Ack, ClientId, Connect, MqttString, Packet, PacketId, ProtocolVersion, Qos, Subscribe,
    SubscribeFilter, SubscriptionOptions,
};
use tokio::time::{sleep, timeout};

use super::client_connection::ClientConnection;
use super::{DeviceError, Rng, Wire, World};
use crate::contract::{self, Act, Client, End, Tenant};

const VERSION: ProtocolVersion = ProtocolVersion::V311;
const WATCHER: Client = Client(103);
const FIRST_VISITOR: u32 = 200;
/// Pause before a retry.
const RETRY: Duration = Duration::from_millis(50);
/// The watcher has got everything if nothing comes for this long.
const SILENCE: Duration = Duration::from_secs(4);

/// Connects a client with a new name, and stays until the server ends the connection.
pub(crate) async fn visit<W: World>(
    world: Arc<W>,
    tenant: Tenant,
    number: u32,
) -> Result<(), DeviceError> {
    let rng = &mut Rng::of_part(world.seed(), 4_000 + u64::from(number));
    let client = (tenant, Client(FIRST_VISITOR + number));
    let Some(mut connection) = ClientConnection::open(&*world, rng, client, VERSION).await else {
        return Ok(());
    };
    if connection
        .connect_clean(&format!("visitor-{number}"))
        .await?
    {
        while connection.next().await?.is_some() {}
    }
    connection.log.act(Act::Closed { end: End::Abrupt });
    Ok(())
}

/// Subscribes the watcher's stored session to all events, and leaves it offline.
pub(crate) async fn start_watching(world: &impl World, tenant: Tenant) -> Result<(), DeviceError> {
    let filter = MqttString::try_from("$SYS/events/#")?;
    let filters = vec![SubscribeFilter::new(
        filter,
        SubscriptionOptions::new(Qos::AtLeastOnce),
    )];
    let subscribe = Packet::Subscribe(Subscribe::new(PacketId::MIN, filters));
    let rng = &mut Rng::of_part(world.seed(), 10);
    loop {
        let mut connection = connect_watcher(world, tenant, rng, false).await?;
        connection.send(&subscribe).await?;
        while let Some(packet) = connection.next().await? {
            if matches!(packet, Packet::SubAck(_)) {
                return Ok(());
            }
        }
    }
}

/// Takes all that the watcher's session has collected, and ends the session.
pub(crate) async fn stop_watching(
    world: &impl World,
    tenant: Tenant,
) -> Result<Vec<Bytes>, DeviceError> {
    let rng = &mut Rng::of_part(world.seed(), 11);
    let events = drain(connect_watcher(world, tenant, rng, false).await?).await?;
    connect_watcher(world, tenant, rng, true).await?;
    Ok(events)
}

async fn drain(mut connection: ClientConnection<impl Wire>) -> Result<Vec<Bytes>, DeviceError> {
    let mut events = Vec::new();
    while let Ok(next) = timeout(SILENCE, connection.next()).await
        && let Some(Packet::Publish(publish)) = next?
    {
        if let Some(id) = publish.packet_id {
            connection.send(&Packet::PubAck(Ack::new(id))).await?;
        }
        events.push(publish.payload);
    }
    Ok(events)
}

/// The contract does not know event topics. So the history shows the watcher's connections as attempts that failed.
async fn connect_watcher<W: World>(
    world: &W,
    tenant: Tenant,
    rng: &mut Rng,
    clean_start: bool,
) -> Result<ClientConnection<W::Wire>, DeviceError> {
    let connect = Connect {
        clean_start,
        ..Connect::new(VERSION, Some(ClientId::try_from("watcher")?))
    };
    let request = contract::Connect {
        clean_start: true,
        expiry_seconds: 0,
        will: None,
    };
    loop {
        if let Some(mut connection) =
            ClientConnection::open(world, rng, (tenant, WATCHER), VERSION).await
        {
            let connack = connection.connect(connect.clone(), request.clone()).await?;
            connection.log.act(Act::Closed { end: End::Abrupt });
            if connack.is_some() {
                return Ok(connection);
            }
        }
        sleep(RETRY).await;
    }
}
