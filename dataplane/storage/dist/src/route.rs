//! What is stored of a subscription: who gets the messages of which filter, and how.

use tessera_mqtt::{ClientId, FilterSpec, Qos, SubscriptionId};
use tessera_store_base::{NodeSession, SessionIncarnation};

/// One route: messages that match `filter` go to `receiver`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Route {
    /// The filter, with its share name if it has one.
    pub filter: FilterSpec,
    /// Who gets the messages.
    pub receiver: Receiver,
    /// How they are delivered.
    pub options: RouteOptions,
}

/// Who gets the messages of a route.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Receiver {
    /// The front end of a node. It has one route for each filter, for any number of its clients
    /// that subscribe to it. The route ends with the node session.
    Transient(NodeSession),
    /// The queue of a client. The route ends with this session of the client.
    Persistent {
        /// The client.
        client: ClientId,
        /// Which of the client's sessions.
        incarnation: SessionIncarnation,
    },
}

impl Route {
    /// Whether it leads to a member of a shared subscription that must not be given messages now. It still makes them wait for
    /// the other members.
    pub const fn is_paused(&self) -> bool {
        self.filter.share.is_some() && self.options.no_local
    }
}

/// How the messages of a route are delivered: the subscription options (MQTT 5, 3.8.3.1) that
/// matter after SUBSCRIBE, and the subscription identifier (3.8.2.1.2).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct RouteOptions {
    /// The maximum QoS that was granted.
    pub qos: Qos,
    /// Do not send messages back to the client that published them. MQTT forbids that for a shared subscription
    /// (MQTT-3.8.3-4), so there it marks a [paused](Route::is_paused) member.
    pub no_local: bool,
    /// Keep the RETAIN flag of the publisher.
    pub retain_as_published: bool,
    /// The subscription identifier of the client.
    pub subscription_id: Option<SubscriptionId>,
}
