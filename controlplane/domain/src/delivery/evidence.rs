//! What an explanation rests on.

use std::collections::BTreeMap;

use tessera_tenancy::diagnosis::{
    InspectedClient, Inspection, LastConnection, MatchingSubscription, RecentDrop,
};
use tessera_tenancy::findings::Fill;
use tessera_tenancy::object::{Ban, BanSubject};
use tessera_tenancy::{
    DeviceUsername, LimitCode, LimitValues, Policy, Presence, TenantSettings, TenantSlug,
};

use super::difference::is_near;
use crate::clients::check_client_id;
use crate::labels::Labels;
use crate::standing::Standing;
use crate::stored::check_topic;
use crate::text::Violation;
use crate::words::{quoted, shell_word, span};

/// Would this client get this message?
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Question {
    /// The topic name.
    pub topic: String,
    /// The receiver.
    pub client_id: String,
    /// The QoS at which the message is published.
    pub qos: u8,
    /// Whether it is published as a retained message.
    pub retain: bool,
    /// The client identifier of its publisher.
    pub publisher_client_id: Option<String>,
}

impl Question {
    /// Refuses a topic, a QoS or a client identifier that no packet can have.
    pub fn check(&self) -> Result<(), Vec<Violation>> {
        let of_publisher = self.publisher_client_id.as_deref();
        let checked = [
            check_topic(&self.topic)
                .map_err(|fault| Violation::new("/topic", "invalid_value", fault)),
            check_client_id("/client_id", &self.client_id),
            match self.qos {
                0..=2 => Ok(()),
                _ => Err(Violation::new("/qos", "invalid_value", "must be 0, 1 or 2")),
            },
            of_publisher.map_or(Ok(()), |id| check_client_id("/publisher_client_id", id)),
        ];
        let violations: Vec<_> = checked.into_iter().filter_map(Result::err).collect();
        match violations.is_empty() {
            true => Ok(()),
            false => Err(violations),
        }
    }
}

/// What the database and the nodes know.
#[derive(Debug, Clone)]
pub struct Evidence {
    /// Unix milliseconds.
    pub now_ms: u64,
    /// The tenant.
    pub tenant: TenantEvidence,
    /// The credential that publishes, if the question names one.
    pub publisher: Option<Publisher>,
    /// The last refused connection with the client's identifier.
    pub refused: Option<RefusedLogin>,
    /// The response of each node.
    pub inspections: Vec<Inspection>,
    /// Live nodes that did not respond.
    pub nodes_missing: u32,
}

/// What the database knows of the tenant.
#[derive(Debug, Clone)]
pub struct TenantEvidence {
    /// Its slug, for commands.
    pub slug: TenantSlug,
    /// Whether its devices are served.
    pub standing: Standing,
    /// Its settings.
    pub settings: TenantSettings,
    /// Its limits in force.
    pub limits: LimitValues,
    /// What nodes have last reported of them.
    pub usage: BTreeMap<LimitCode, Usage>,
    /// The limit on stored messages at which they find no room now, if there is one.
    pub full: Option<Fill>,
    /// Its bans, also those that have ended.
    pub bans: Vec<Ban>,
}

/// What nodes have last reported of one limit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Usage {
    /// What is used.
    pub used: u64,
    /// How often the limit was ever exceeded.
    pub exceeded: u64,
}

/// A credential that publishes.
#[derive(Debug, Clone)]
pub struct Publisher {
    /// Its user name.
    pub username: DeviceUsername,
    /// Its policy, with the statements of a shared policy in their place.
    pub policy: Policy,
    /// Its labels.
    pub labels: Labels,
}

/// A connection that was refused.
#[derive(Debug, Clone)]
pub struct RefusedLogin {
    /// When, in Unix milliseconds.
    pub at_ms: u64,
    /// Where it came from.
    pub address: String,
    /// The name of its cause.
    pub cause: String,
    /// What was wrong, and what to do.
    pub explanation: String,
}

/// A question with its evidence, and with the responses of all nodes put together.
pub(super) struct Case<'a> {
    pub(super) question: &'a Question,
    pub(super) evidence: &'a Evidence,
    /// What the node says that knows most of the client.
    pub(super) client: Option<&'a InspectedClient>,
}

impl<'a> Case<'a> {
    pub(super) fn new(question: &'a Question, evidence: &'a Evidence) -> Self {
        let clients = evidence.inspections.iter().flat_map(|of| &of.client);
        // If two nodes have a connection, the later one is about to replace the other.
        let client = clients.max_by_key(|client| match client.state.presence {
            Presence::Here { since_ms, .. } => (2, since_ms),
            Presence::Elsewhere { .. } => (1, 0),
            Presence::Offline { .. } => (0, 0),
        });
        Self {
            question,
            evidence,
            client,
        }
    }

    /// Whether a node with the tenant's data has responded.
    pub(super) fn is_served(&self) -> bool {
        self.evidence.inspections.iter().any(|of| of.is_serving)
    }

    /// Whether it is certain that the client has neither a connection nor a session. A node that did not respond could have
    /// a connection without a stored session.
    pub(super) fn is_absent(&self) -> bool {
        self.client.is_none() && self.is_served() && self.evidence.nodes_missing == 0
    }

    /// Whether the client has a stored session and no connection.
    pub(super) fn is_offline(&self) -> bool {
        let presence = self.client.map(|client| &client.state.presence);
        matches!(presence, Some(Presence::Offline { .. }))
    }

    pub(super) fn last_connection(&self) -> Option<&'a LastConnection> {
        let known = self
            .evidence
            .inspections
            .iter()
            .flat_map(|of| &of.last_connection);
        known.max_by_key(|last| last.ended_ms)
    }

    /// The subscription through which the client would get the message.
    pub(super) fn subscription(&self) -> Option<&'a MatchingSubscription> {
        let is_own = self.question.publisher_client_id.as_ref() == Some(&self.question.client_id);
        let mut matching = self.client?.matching.iter();
        matching.find(|subscription| !(is_own && subscription.no_local))
    }

    /// If no subscription matches: the one that would, but for a typo in its filter or in the topic.
    pub(super) fn near_match(&self) -> Option<&'a str> {
        let client = self.client.filter(|client| client.matching.is_empty())?;
        let nearest = client.nearest.as_deref();
        nearest.filter(|filter| is_near(filter, &self.question.topic))
    }

    /// The QoS at which it would get it.
    pub(super) fn qos(&self) -> Option<u8> {
        Some(self.subscription()?.qos.min(self.question.qos))
    }

    pub(super) fn drops(&self) -> impl Iterator<Item = &'a RecentDrop> + use<'a> {
        self.evidence.inspections.iter().flat_map(|of| &of.drops)
    }

    pub(super) fn ban_of(&self, subject: &BanSubject<'_>) -> Option<&'a Ban> {
        let (mut bans, now_seconds) = (
            self.evidence.tenant.bans.iter(),
            self.evidence.now_ms / 1_000,
        );
        bans.find(|ban| ban.applies_to(subject, now_seconds))
    }

    /// The end of a sentence.
    pub(super) fn describe_ban(&self, ban: &Ban) -> String {
        let mut text = format!("the ban `{}` applies to it", ban.name);
        if let Some(seconds) = ban.expires_at_seconds {
            let left = span(self.evidence.now_ms, seconds.saturating_mul(1_000));
            text += &format!(" for another {left}");
        }
        if !ban.reason.is_empty() {
            text += &format!(", with the reason {}", quoted(&ban.reason));
        }
        text
    }

    pub(super) fn ban_advice(&self, ban: &Ban) -> String {
        let (slug, name) = (self.slug(), &ban.name);
        format!(
            "To let it connect, delete the ban: `tessera api delete_ban tenant={slug} ban={name}`."
        )
    }

    pub(super) fn client_name(&self) -> String {
        quoted(&self.question.client_id)
    }

    pub(super) fn topic_name(&self) -> String {
        quoted(&self.question.topic)
    }

    pub(super) const fn slug(&self) -> &'a TenantSlug {
        &self.evidence.tenant.slug
    }

    pub(super) fn trace_command(&self) -> String {
        let client = shell_word(&self.question.client_id, "ID");
        format!("`tessera trace {} --client-id {client}`", self.slug())
    }
}
