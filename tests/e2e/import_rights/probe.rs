//! Finds out what users may do at a broker, by doing it.

#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "any other answer ends the test"
)]

use std::collections::BTreeSet;

use tessera_mqtt::{
    ClientId, Connect, Disconnect, Message, MqttString, Packet, PacketId, Password,
    ProtocolVersion, Publish, Qos, ReasonCode, Subscribe, SubscribeFilter, SubscriptionId,
    SubscriptionOptions, TopicName,
};
use tessera_test_support::client::PacketClient;

use super::files::{Case, PASSWORD, PUBLISHER};
use crate::dev::TIMEOUT;

/// `%u` and `%c` are filled in. No rule names the level `secret`.
const TOPICS: [&str; 20] = [
    "a",
    "a/a",
    "a/b",
    "b/a",
    "b/b",
    "a/b/a",
    "a/b/b",
    "a/secret",
    "b/secret",
    "secret/b",
    "a/secret/b",
    "a/%u",
    "a/%u/b",
    "%u/a",
    "b/%c",
    "a/%c/a",
    "a/to-%u",
    "b/to-%c",
    "$app/b",
    "$other/b",
];

pub(super) struct Broker {
    port: u16,
    /// Stands before each user name.
    prefix: String,
}

/// Sentences, each about one user with one client ID.
#[derive(Debug, Default)]
pub(super) struct Rights {
    allowed: BTreeSet<String>,
    /// Which filter has brought which topic. Tessera accepts further filters for the same topics.
    deliveries: BTreeSet<String>,
}

struct Client(PacketClient);

impl Rights {
    pub(super) fn gained_over<'a>(&'a self, before: &'a Self) -> Vec<&'a String> {
        self.allowed.difference(&before.allowed).collect()
    }

    pub(super) fn lost_from<'a>(&'a self, before: &'a Self) -> Vec<&'a String> {
        let deliveries = before.deliveries.difference(&self.deliveries);
        before
            .allowed
            .difference(&self.allowed)
            .chain(deliveries)
            .collect()
    }

    pub(super) fn has_received(&self) -> bool {
        !self.deliveries.is_empty()
    }
}

impl Broker {
    pub(super) fn new(port: u16, prefix: &str) -> Self {
        let prefix = prefix.to_owned();
        Self { port, prefix }
    }

    pub(super) async fn rights(&self, users: &[&str], case: &Case) -> Rights {
        let mut publisher = self.connect(PUBLISHER, PUBLISHER).await.unwrap();
        let mut rights = Rights::default();
        for user in users {
            let mut is_tried = false;
            // The second is a level of the rules.
            for id in ["c1", "a", user] {
                let Some(client) = self.connect(user, id).await else {
                    continue;
                };
                rights.allowed.insert(format!("{user} as {id} connects"));
                client.leave().await;
                // In mosquitto 2.0, `%c` can stand for several levels, and in a policy it cannot.
                if !id.contains('/') && (!is_tried || (id == "a" && case.rules_contain("%c"))) {
                    self.try_topics((user, id), case, &mut publisher, &mut rights)
                        .await;
                    is_tried = true;
                }
            }
        }
        rights
    }

    async fn try_topics(
        &self,
        (user, id): (&str, &str),
        case: &Case,
        publisher: &mut Client,
        rights: &mut Rights,
    ) {
        let who = format!("{user} as {id}");
        let fill = |text: &&str| text.replace("%u", user).replace("%c", id);
        let topics = BTreeSet::from_iter(TOPICS.iter().map(fill));
        // A rule may allow no filter but exactly its own.
        let mut tried = BTreeSet::from_iter(case.filters.iter().chain(&["#"]).map(fill));
        tried.extend(case.filters.iter().map(|filter| (*filter).to_owned()));
        tried.extend(topics.iter().cloned());
        let tried = Vec::from_iter(tried);
        let named_group = case.rules_contain("$share/g/").then_some("$share/g/");
        for group in ["", "$share/h/"].into_iter().chain(named_group) {
            let mut client = self.connect(user, id).await.unwrap();
            if group.is_empty() {
                for topic in client.publish(&topics).await {
                    rights.allowed.insert(format!("{who} publishes {topic}"));
                }
            }
            client.subscribe(group, &tried).await;
            assert_eq!(publisher.publish(&topics).await.len(), topics.len());
            for (at, topic) in client.received().await {
                let filter = &tried[at];
                rights
                    .allowed
                    .insert(format!("{who} receives {group}{topic}"));
                if !group.is_empty() {
                    continue;
                }
                rights
                    .deliveries
                    .insert(format!("{who} gets {topic} by {filter}"));
                if topic.contains("secret") && *filter != topic {
                    rights.allowed.insert(format!("{who} discovers {topic}"));
                }
            }
            client.leave().await;
        }
    }

    async fn connect(&self, user: &str, id: &str) -> Option<Client> {
        let address = ([127, 0, 0, 1], self.port).into();
        let opened = PacketClient::open(address, ProtocolVersion::V5).await;
        let mut packets = opened.unwrap().with_read_timeout(TIMEOUT);
        let connect = Connect {
            username: Some(text(&format!("{}{user}", self.prefix))),
            password: Some(Password::new(PASSWORD)),
            ..Connect::new(ProtocolVersion::V5, Some(ClientId::try_from(id).unwrap()))
        };
        match packets.connect(connect).await.unwrap().reason {
            ReasonCode::Success => Some(Client(packets)),
            ReasonCode::NotAuthorized
            | ReasonCode::BadUserNameOrPassword
            | ReasonCode::ClientIdentifierNotValid => None,
            other => panic!("{user} as {id}: {other:?}"),
        }
    }
}

impl Client {
    /// The topics that were accepted.
    async fn publish<'a>(&mut self, topics: &'a BTreeSet<String>) -> Vec<&'a String> {
        let mut accepted = Vec::new();
        // mosquitto takes 20 unacknowledged messages.
        for batch in Vec::from_iter(topics).chunks(16) {
            let packets = batch.iter().zip(1..).map(|(topic, number)| {
                let message = Message {
                    qos: Qos::AtLeastOnce,
                    ..Message::new(TopicName::try_from(topic.as_str()).unwrap(), "x")
                };
                Packet::Publish(Publish::new(message, PacketId::new(number)))
            });
            self.0.send_all(&Vec::from_iter(packets)).await.unwrap();
            for topic in batch {
                match self.0.next().await.unwrap() {
                    Packet::PubAck(ack) if ack.reason == ReasonCode::NotAuthorized => {}
                    Packet::PubAck(ack) if !ack.reason.is_failure() => accepted.push(*topic),
                    other => panic!("{topic}: {other:?}"),
                }
            }
        }
        accepted
    }

    /// The identifier of each subscription is its position, from 1.
    async fn subscribe(&mut self, group: &str, filters: &[String]) {
        let packets = filters.iter().zip(1..).map(|(filter, number)| {
            let options = SubscriptionOptions::new(Qos::AtMostOnce);
            let filter = SubscribeFilter::new(text(&format!("{group}{filter}")), options);
            Packet::Subscribe(Subscribe {
                subscription_id: SubscriptionId::new(number.into()),
                ..Subscribe::new(PacketId::new(number).unwrap(), vec![filter])
            })
        });
        self.0.send_all(&Vec::from_iter(packets)).await.unwrap();
        for filter in filters {
            match self.0.next().await.unwrap() {
                Packet::SubAck(ack)
                    if matches!(
                        ack.codes[..],
                        [ReasonCode::Success | ReasonCode::NotAuthorized]
                    ) => {}
                other => panic!("{group}{filter}: {other:?}"),
            }
        }
    }

    /// The positions of subscriptions, with the topics that they have brought. Both brokers have passed a message on
    /// when they acknowledge it. In Tessera, the answer to a ping may overtake it within one write, so a second ping follows.
    async fn received(&mut self) -> Vec<(usize, String)> {
        let mut received = self.until_ping().await;
        received.extend(self.until_ping().await);
        received
    }

    async fn until_ping(&mut self) -> Vec<(usize, String)> {
        self.0.send(&Packet::PingReq).await.unwrap();
        let mut received = Vec::new();
        loop {
            let publish = match self.0.next().await.unwrap() {
                Packet::Publish(publish) => publish,
                Packet::PingResp => return received,
                other => panic!("{other:?}"),
            };
            let topic = publish.topic.name().unwrap().as_str().to_owned();
            let ids = publish.subscription_ids.iter();
            received.extend(ids.map(|id| (id.get() as usize - 1, topic.clone())));
        }
    }

    /// Ends the session, so that it takes no messages from the next member of its group.
    async fn leave(mut self) {
        self.0
            .send(&Packet::Disconnect(Disconnect::new(ReasonCode::Success)))
            .await
            .unwrap();
        while let Ok(Some(_)) = self.0.next_or_end().await {}
    }
}

fn text(text: &str) -> MqttString {
    MqttString::try_from(text).unwrap()
}
