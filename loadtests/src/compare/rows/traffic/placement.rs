//! Where the clients of a [`Shape`] connect, and as which users.

use super::shapes::Shape;
use crate::compare::broker::{Broker, Endpoint};
use crate::compare::clients::arrivals;
use crate::compare::clients::connections::Connections;
use crate::compare::clients::packets::Session;

/// The first words of the client identifiers.
const PUBLISHER: &str = "sender";
const SUBSCRIBER: &str = "receiver";

/// The clients of each role are divided equally among its endpoints, in order.
#[derive(Debug)]
pub(crate) struct Placement {
    pub(crate) publishers: Vec<Endpoint>,
    pub(crate) subscribers: Vec<Endpoint>,
}

/// The clients of one role at one endpoint.
struct Part<'a> {
    endpoint: &'a Endpoint,
    name: String,
    clients: usize,
}

impl Placement {
    /// In a cluster, each combination of a publisher's node and a subscriber's node has equally many pairs. A load
    /// balancer that chooses at random gives the same on average.
    pub(crate) fn on_nodes(broker: &Broker) -> Self {
        let nodes = broker.endpoints();
        Self {
            subscribers: vec![nodes.clone(); nodes.len()].concat(),
            publishers: nodes,
        }
    }

    /// Both clients of a pair belong to the same of these users.
    pub(crate) fn among(users: &[Broker]) -> Self {
        let endpoints: Vec<Endpoint> = users.iter().map(Endpoint::from).collect();
        Self {
            publishers: endpoints.clone(),
            subscribers: endpoints,
        }
    }

    /// Connects the publishers and then the subscribers, and subscribes. Those that are to be offline leave again.
    pub(super) fn connect(&self, shape: Shape) -> anyhow::Result<Connections> {
        let mut connections = Connections::new()?;
        connections.allow_payload(shape.payload_bytes);
        for (part, session) in self.all_parts(shape) {
            part.connect(&mut connections, session)?;
        }
        let subscribers = shape.publishers..connections.len();
        let filters = subscribers.clone().zip(shape.filters());
        arrivals::subscribe(&mut connections, filters, shape.qos)?;
        if shape.is_offline() {
            arrivals::disconnect(&mut connections, subscribers)?;
        }
        Ok(connections)
    }

    /// Lets offline subscribers come back. It does not wait for the CONNACKs, because messages follow them at once.
    pub(crate) fn resume(&self, shape: Shape, connections: &mut Connections) -> anyhow::Result<()> {
        let mut client = shape.publishers;
        for part in parts(SUBSCRIBER, &self.subscribers, shape.subscribers()) {
            let Endpoint { port, login } = part.endpoint;
            for hello in arrivals::hellos(login.as_ref(), Session::Stored, &part.name, part.clients)
            {
                connections.open_again(client, port, &hello?)?;
                client += 1;
            }
        }
        Ok(())
    }

    /// Connects each persistent session once more, as one that ends with its connection.
    pub(super) fn end_sessions(&self, shape: Shape) -> anyhow::Result<()> {
        let mut connections = Connections::new()?;
        for (part, session) in self.all_parts(shape) {
            if session == Session::Stored {
                part.connect(&mut connections, Session::Clean)?;
            }
        }
        let all = 0..connections.len();
        arrivals::disconnect(&mut connections, all)
    }

    fn all_parts(&self, shape: Shape) -> impl Iterator<Item = (Part<'_>, Session)> {
        let publishers = parts(PUBLISHER, &self.publishers, shape.publishers);
        let subscribers = parts(SUBSCRIBER, &self.subscribers, shape.subscribers());
        let publishers = publishers.map(move |part| (part, shape.publisher_session));
        publishers.chain(subscribers.map(move |part| (part, shape.subscriber_session)))
    }
}

impl Part<'_> {
    fn connect(&self, connections: &mut Connections, session: Session) -> anyhow::Result<()> {
        let endpoint = self.endpoint.clone();
        arrivals::connect(connections, endpoint, session, &self.name, self.clients).map(drop)
    }
}

fn parts<'a>(
    role: &'static str,
    endpoints: &'a [Endpoint],
    clients: usize,
) -> impl Iterator<Item = Part<'a>> {
    let clients_before = move |at: usize| clients * at / endpoints.len();
    endpoints
        .iter()
        .enumerate()
        .map(move |(at, endpoint)| Part {
            endpoint,
            name: format!("{role}-{at}"),
            clients: clients_before(at + 1) - clients_before(at),
        })
}
