//! An MQTT 3 sensor publishes more than the queue of an offline consumer holds, and repeats each message until it is
//! acknowledged. Under `refuse_publisher`, the contract then owes the consumer every one of them.

use std::sync::Arc;
use std::time::Duration;

use tessera_mqtt::{ClientId, Connect, Packet, ProtocolVersion, Qos};
use tokio::time::sleep;

use super::client_connection::ClientConnection;
use super::session::Session;
use super::{ClientTask, DeviceError, Rng, World, keeper, names};
use crate::contract::{self, Act, Client, End, Tenant};

/// The limit `queue_messages` that the tenant must have.
pub(crate) const QUEUE_MESSAGES: u64 = 2;
const SENSOR: u32 = 900;
const CONSUMER: u32 = 901;
/// No other client subscribes to it.
const TOPIC: &str = "full";
/// Long enough for the sensor to fill the queue, and to repeat the next message.
const OFFLINE_FOR: Duration = Duration::from_secs(2);
/// Pause before the next attempt to connect.
const RETRY: Duration = Duration::from_millis(50);

/// A client with a persistent session that connects again whenever its connection ends.
struct PersistentClient<W: World> {
    world: Arc<W>,
    who: (Tenant, Client),
    rng: Rng,
    session: Session,
    connection: Option<ClientConnection<W::Wire>>,
}

/// Returns when all messages are acknowledged. The consumer goes on in the task that `spawn` gets.
pub(crate) async fn overfill_queue<W: World>(
    world: &Arc<W>,
    tenant: Tenant,
    spawn: impl FnOnce(ClientTask),
) -> Result<(), DeviceError> {
    let mut consumer = PersistentClient::new(world, tenant, CONSUMER);
    while !consumer.session.has_permanent {
        let connection = consumer.connection().await?;
        let filters = vec![names::subscription(TOPIC, Qos::ExactlyOnce)];
        let packet = consumer.session.subscribe(&connection.log, filters, true)?;
        consumer.send(connection, vec![packet]).await?;
        consumer.read_while(Session::is_asking).await?;
    }
    consumer.close();
    spawn(Box::pin(async move {
        sleep(OFFLINE_FOR).await;
        consumer.read_while(|_| true).await
    }));

    let mut sensor = PersistentClient::new(world, tenant, SENSOR);
    for _ in 0..2 * QUEUE_MESSAGES {
        let connection = sensor.connection().await?;
        let qos = sensor.rng.pick(&[Qos::AtLeastOnce, Qos::ExactlyOnce]);
        let message = keeper::publish(&**world, TOPIC.into(), qos);
        let packet = sensor.session.publish(&connection.log, message)?;
        sensor.send(connection, vec![packet]).await?;
        sensor.read_while(|session| session.inflight() > 0).await?;
    }
    sensor.close();
    Ok(())
}

impl<W: World> PersistentClient<W> {
    fn new(world: &Arc<W>, tenant: Tenant, number: u32) -> Self {
        Self {
            world: Arc::clone(world),
            who: (tenant, Client(number)),
            rng: Rng::of_part(world.seed(), number.into()),
            session: Session::default(),
            connection: None,
        }
    }

    /// Takes the present connection, or a new one. [`send`](Self::send) puts it back.
    async fn connection(&mut self) -> Result<ClientConnection<W::Wire>, DeviceError> {
        loop {
            if let Some(connection) = self.connection.take() {
                return Ok(connection);
            }
            sleep(RETRY).await;
            self.try_connect().await?;
        }
    }

    async fn try_connect(&mut self) -> Result<(), DeviceError> {
        let version = ProtocolVersion::V311;
        let opened = ClientConnection::open(&*self.world, &mut self.rng, self.who, version).await;
        let Some(mut connection) = opened else {
            return Ok(());
        };
        let id = ClientId::try_from(names::client(self.who.1.0).as_str())?;
        let mut connect = Connect::new(version, Some(id));
        connect.clean_start = false;
        let request = contract::Connect {
            clean_start: false,
            expiry_seconds: u32::MAX,
            will: None,
        };
        let Some(connack) = connection.connect(connect, request).await? else {
            connection.log.act(Act::Closed { end: End::Abrupt });
            return Ok(());
        };
        connection.log.act(Act::Connected {
            session_present: Some(connack.session_present),
            epoch: None,
        });
        let again = self.session.resend(&connection.log)?;
        self.send(connection, again).await
    }

    /// The next read notices if the connection is broken.
    async fn send(
        &mut self,
        connection: ClientConnection<W::Wire>,
        packets: Vec<Packet>,
    ) -> Result<(), DeviceError> {
        let connection = self.connection.insert(connection);
        for packet in packets {
            connection.send(&packet).await?;
        }
        Ok(())
    }

    async fn read_while(&mut self, is_waiting: fn(&Session) -> bool) -> Result<(), DeviceError> {
        while is_waiting(&self.session) {
            let mut connection = self.connection().await?;
            let Some(packet) = connection.next().await? else {
                self.connection = Some(connection);
                self.close();
                continue;
            };
            let answer = self.session.handle_packet(&connection.log, packet)?;
            self.send(connection, Vec::from_iter(answer)).await?;
        }
        Ok(())
    }

    fn close(&mut self) {
        if let Some(connection) = self.connection.take() {
            connection.log.act(Act::Closed { end: End::Abrupt });
            self.session.disconnected();
        }
    }
}
