//! Types of this crate's API.

use std::ops::Add;
use std::sync::Arc;
use std::time::Duration;

use sha2::{Digest as _, Sha256};
use tessera_mqtt::Message;
use tessera_store_base::PublishOrigin;
use tessera_store_base::payloads::PayloadRef;
use tessera_tenancy::PrincipalId;

/// A message with the RETAIN flag. An empty payload clears the topic (MQTT-3.3.1-6, -7).
#[derive(Debug, Clone)]
pub struct PutRequest {
    /// The message as published.
    pub message: Arc<Message>,
    /// How long the server has had the message. This time counts against its Message Expiry
    /// Interval.
    pub waited: Duration,
    /// The caller's Unix time in milliseconds, if the time from then until the message is stored counts too.
    pub sent_at_ms: Option<u64>,
    /// Who published it. Before it is delivered, the policy is checked again.
    pub writer: PrincipalId,
    /// The limits of the tenant.
    pub bounds: RetainBounds,
    /// Its publisher has waited until there was room. So it is stored, also if others have taken that room meanwhile.
    pub has_room: bool,
    /// Set for a QoS 2 message of a persistent session: if the client sends it again, nothing
    /// changes.
    pub origin: Option<PublishOrigin>,
    /// Nothing changes unless the topic has this. It needs [`ClusterLevel::CONDITIONAL_RETAINED`](tessera_tenancy::ClusterLevel).
    pub if_version: Option<Version>,
}

/// Tells what a topic has stored from whatever it has had before. It is a hash, so rows need no counter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Version(pub u64);

impl Version {
    /// That of a topic without a message.
    pub const NONE: Self = Self(0);

    /// That of a message as its row has it, so with the reference in place of a large payload.
    pub(crate) fn of(stored: &RetainedMessage) -> Self {
        let Message {
            properties,
            payload,
            qos,
            expiry_seconds,
            ..
        } = &stored.message;
        let hash = Sha256::new()
            .chain_update(stored.stored_at_ms.to_be_bytes())
            .chain_update(stored.writer.as_bytes())
            .chain_update([qos.as_u8()])
            .chain_update(expiry_seconds.unwrap_or(0).to_be_bytes())
            .chain_update((properties.as_bytes().len() as u64).to_be_bytes())
            .chain_update(properties.as_bytes())
            .chain_update(payload)
            .finalize();
        let first = hash.first_chunk().copied().unwrap_or_default();
        Self(u64::from_be_bytes(first).max(1))
    }
}

/// What a topic has, for a write that depends on it.
#[derive(Debug, Clone)]
pub struct Current {
    /// For [`PutRequest::if_version`].
    pub version: Version,
    /// If its payload is large, it is empty here.
    pub message: Option<RetainedMessage>,
}

/// Messages that share a command.
pub const PUTS_MAX: usize = 64;

impl PutRequest {
    pub(crate) const fn enforced_bounds(&self) -> RetainBounds {
        match self.has_room {
            true => RetainBounds::NONE,
            false => self.bounds,
        }
    }

    /// Whether the message can be stored with the command of others, as
    /// [`Retain::submit_puts`](crate::Retain::submit_puts) does it.
    pub fn can_share_a_command(&self) -> bool {
        self.origin.is_none()
            && self.if_version.is_none()
            && !self.message.payload.is_empty()
            && !self.message.is_large()
    }
}

/// The limits of one tenant. They are part of the command, so that every replica decides alike.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RetainBounds {
    /// Topics with a retained message.
    pub messages_max: u64,
    /// Bytes of topics, payloads and properties.
    pub bytes_max: u64,
}

impl RetainBounds {
    /// No tenant reaches these.
    const NONE: Self = Self {
        messages_max: u64::MAX,
        bytes_max: u64::MAX,
    };

    /// The bytes by which the replacement of a topic's message may exceed the limit.
    pub const fn tolerance(self) -> u64 {
        self.bytes_max / 8
    }

    /// What is left for one partition, if the others have so much.
    pub(crate) const fn without(self, others: TenantFigures) -> Self {
        Self {
            messages_max: self.messages_max.saturating_sub(others.messages),
            bytes_max: self.bytes_max.saturating_sub(others.bytes),
        }
    }
}

impl Default for RetainBounds {
    /// 1,000,000 messages, 1 `GiB`.
    fn default() -> Self {
        Self {
            messages_max: 1_000_000,
            bytes_max: 1 << 30,
        }
    }
}

/// The result of a put. Except for `Full` and `OtherVersion`, the change is on disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PutOutcome {
    /// The topic has this message now.
    Stored {
        /// It had another message before.
        replaced: bool,
    },
    /// The topic has no message now.
    Cleared {
        /// It had a message before.
        existed: bool,
    },
    /// The message had expired already: the topic has no message now.
    Expired,
    /// A limit of the tenant is reached: the topic is unchanged.
    Full,
    /// The same publish was applied before. The topic may have another message now.
    Known,
    /// The topic does not have the [expected version](PutRequest::if_version), and is unchanged.
    OtherVersion,
}

/// One retained message.
#[derive(Debug, Clone)]
pub struct RetainedMessage {
    /// The message as published.
    pub message: Message,
    /// Who published it.
    pub writer: PrincipalId,
    /// When it was stored, in Unix milliseconds of the group's time. For a message that expires, the time that it was in
    /// transit counts as stored.
    pub stored_at_ms: u64,
    /// How much of its Message Expiry Interval is left at the time of the read. `None`: it never
    /// expires.
    pub left: Option<Duration>,
}

/// One page of matches.
#[derive(Debug, Clone, Default)]
pub struct Matches {
    /// Sorted level by level, shorter levels first.
    pub messages: Vec<RetainedMessage>,
    /// Set if a limit ended the page: where the next page starts. A page can be empty and still
    /// have it.
    pub next: Option<MatchCursor>,
    /// How many rows were read for it.
    pub rows_read: usize,
    /// The payload of the last message, if it is large and still to be read.
    pub(crate) unloaded: Option<PayloadRef>,
}

impl Matches {
    /// Leaves all messages but the first to the next page.
    pub fn keep_first(&mut self) {
        if let Some(second) = self.messages.get(1) {
            self.next = Some(MatchCursor(crate::path::path_of(&second.message.topic)));
            self.messages.truncate(1);
            self.unloaded = None;
        }
    }
}

/// Where the next page of matches starts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MatchCursor(pub(crate) Vec<u8>);

/// What one tenant has in this store, after the last applied command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct TenantFigures {
    /// Topics with a retained message.
    pub messages: u64,
    /// Bytes of topics, payloads and properties.
    pub bytes: u64,
}

impl Add for TenantFigures {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            messages: self.messages + other.messages,
            bytes: self.bytes + other.bytes,
        }
    }
}

/// The result of one step of expiry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Expired {
    /// Messages that were removed.
    pub messages: u64,
    /// The round over all tenants is not complete: call again.
    pub more: bool,
}
