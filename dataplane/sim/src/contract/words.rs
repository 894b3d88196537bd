//! History entries as text.

use std::fmt;

use super::history::{Act, Delivery, Entry, Event, Payload, Publish, Who};

impl fmt::Display for Entry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.at.0 / 1_000_000;
        let micros = self.at.0 % 1_000_000;
        write!(f, "{seconds}.{micros:06} s ")?;
        match &self.event {
            Event::Act { who, act } => write!(f, "{}: {}", who_text(who), act_text(act)),
            Event::NodeEnded { node: Some(node) } => {
                write!(f, "the process of node {} ends", node.0)
            }
            Event::NodeEnded { node: None } => f.write_str("the processes of all nodes end"),
            Event::CutOff { until } => write!(f, "nodes are cut off until {} us", until.0),
            Event::Health(health) => write!(f, "the service is {health:?} from now on"),
            Event::Quiet => f.write_str("quiet moment: everything due was delivered"),
            Event::Counted(counted) => write!(f, "the server counted {counted:?}"),
        }
    }
}

fn who_text(who: &Who) -> String {
    let (client, tenant, connection) = (who.client.0, who.tenant.0, who.connection.0);
    let node = who.node.map(|node| format!(" to node {}", node.0));
    let node = node.unwrap_or_default();
    format!("client {client} of tenant {tenant}, connection {connection}{node}")
}

fn act_text(act: &Act) -> String {
    match act {
        Act::Connect(request) => {
            let start = if request.clean_start {
                "with a clean start"
            } else {
                "to its session"
            };
            let will = request.will.as_ref().map(|will| {
                let (message, delay) = (will.message.0, will.delay_seconds);
                format!(", will {message} with a delay of {delay} s")
            });
            let (expiry, will) = (request.expiry_seconds, will.unwrap_or_default());
            format!("connects {start}, session expiry {expiry} s{will}")
        }
        Act::Connected {
            session_present,
            epoch,
        } => {
            let session = match session_present {
                Some(true) => "is present",
                Some(false) => "is new",
                None => "may be present",
            };
            let epoch = epoch.map(|epoch| format!(", epoch {epoch}"));
            format!(
                "is connected, its session {session}{}",
                epoch.unwrap_or_default()
            )
        }
        Act::Disconnect { with_will, .. } if *with_will => "disconnects with its will".to_owned(),
        Act::Disconnect { .. } => "disconnects".to_owned(),
        Act::Closed { end } => format!("its connection ended ({end:?})"),
        Act::Subscribe { packet, filters } => {
            let filters = filters.iter().map(|one| {
                let no_local = if one.no_local { " with No Local" } else { "" };
                format!("{} at QoS {}{no_local}", one.filter, one.qos.as_u8())
            });
            let filters: Vec<String> = filters.collect();
            format!("subscribes to {} (packet {packet})", filters.join(", "))
        }
        Act::SubAck { packet, granted } => {
            format!("receives SUBACK (packet {packet}): {granted:?}")
        }
        Act::Unsubscribe { packet, filters } => {
            format!("unsubscribes from {} (packet {packet})", filters.join(", "))
        }
        Act::UnsubAck { packet } => format!("receives UNSUBACK (packet {packet})"),
        Act::Publish(publish) => publish_text(publish),
        Act::Published { message } => format!("message {} is acknowledged", message.0),
        Act::Refused { message } => format!("message {} is refused", message.0),
        Act::Deliver(delivery) => delivery_text(delivery),
        Act::Dropped { count } => format!("{count} messages were dropped"),
        Act::WillFired { message } => format!("its will {} is published", message.0),
        Act::SessionExpired => "its session expires".to_owned(),
        Act::ReadRetained { topic } => format!("begins to read the retained message of {topic}"),
        Act::Retained { topic, saw } => match saw {
            Some(message) => format!("reads retained message {} on {topic}", message.0),
            None => format!("reads no retained message on {topic}"),
        },
    }
}

fn publish_text(publish: &Publish) -> String {
    let again = if publish.dup { " again" } else { "" };
    let (message, topic, qos) = (publish.message.0, &publish.topic, publish.qos.as_u8());
    let retain = if publish.retain { ", retained" } else { "" };
    let empty = if publish.is_empty { ", empty" } else { "" };
    let expiry = publish
        .expiry_seconds
        .map(|seconds| format!(", expires after {seconds} s"));
    let expiry = expiry.unwrap_or_default();
    let packet = packet_text(publish.packet);
    format!(
        "publishes{again} message {message} on {topic} at QoS {qos}{retain}{empty}{expiry}{packet}"
    )
}

fn delivery_text(delivery: &Delivery) -> String {
    let message = match delivery.payload {
        Payload::Message(message) => format!("message {}", message.0),
        Payload::Empty => "an empty payload".to_owned(),
    };
    let (topic, qos) = (&delivery.topic, delivery.qos.as_u8());
    let dup = if delivery.dup { ", DUP" } else { "" };
    let retain = if delivery.retain { ", retained" } else { "" };
    let left = delivery
        .expiry_seconds
        .map(|seconds| format!(", expires in {seconds} s"));
    let left = left.unwrap_or_default();
    let packet = packet_text(delivery.packet);
    format!("receives {message} on {topic} at QoS {qos}{dup}{retain}{left}{packet}")
}

fn packet_text(packet: Option<u16>) -> String {
    let packet = packet.map(|packet| format!(" (packet {packet})"));
    packet.unwrap_or_default()
}
