//! QoS 2 messages from the owner of a persistent session. The rules are in `dataplane/protocols/messages.md, Exactly once`.

use tessera_mqtt::{ClientId, Message, PacketId};
use tessera_shard::ReadError;
use tessera_store_base::PublishOrigin;

use super::Inbox;
use super::owner::{done, refusal};
use crate::attached::SessionRef;
use crate::bounds::PACKET_IDS_MAX;
use crate::command::{Command, Qos2Packet};
use crate::error::SessionError;
use crate::query;
use crate::reply::Reply;
use crate::rows::ReceivedRow;

impl Inbox {
    /// The client sent a QoS 2 PUBLISH. Returns the number of this publish. Until PUBREL, the same
    /// packet identifier gets the same number. So each queue stores the message once, even if it is
    /// sent again.
    pub async fn qos2_publishing(
        &self,
        session: &SessionRef,
        id: PacketId,
    ) -> Result<PublishOrigin, SessionError> {
        let command = Command::Publishing {
            fence: self.fence(session)?,
            id: id.get(),
        };
        origin_in(&self.command(session, command).await?, session)
    }

    /// The same for consecutive messages, at most [`QOS2_STEPS_MAX`](crate::QOS2_STEPS_MAX). They get their numbers in order, with one
    /// command. So no message has a smaller number than one that the client sent before it.
    pub async fn qos2_publishing_all(
        &self,
        session: &SessionRef,
        ids: &[PacketId],
    ) -> Vec<Result<PublishOrigin, SessionError>> {
        let numbered = async {
            let fence = self.fence(session)?;
            let step = |id: &PacketId| Command::Publishing {
                fence,
                id: id.get(),
            };
            self.qos2_steps(session, ids.iter().map(step).collect())
                .await
        };
        match numbered.await {
            Ok(replies) => Vec::from_iter(replies.iter().map(|reply| origin_in(reply, session))),
            Err(error) => vec![Err(error); ids.len()],
        }
    }

    /// The same for a message that [has begun](Self::qos2_has_begun). It keeps its number also if it was refused.
    pub async fn qos2_publishing_again(
        &self,
        session: &SessionRef,
        id: PacketId,
        message: &Message,
    ) -> Result<PublishOrigin, SessionError> {
        let command = Command::PublishingAgain(self.qos2_packet(session, id, message)?);
        origin_in(&self.command(session, command).await?, session)
    }

    /// Whether an earlier connection has begun to publish this QoS 2 message, which the client has marked as sent again.
    /// Ask before the message gets its number. The answer is exact, because the attach waited until this node showed
    /// all that earlier connections did.
    pub fn qos2_has_begun(
        &self,
        session: &SessionRef,
        id: PacketId,
        message: &Message,
    ) -> Result<bool, ReadError> {
        let (tenant, client) = (session.partition(), session.client.as_bytes());
        let find = |row: &ReceivedRow| row.0.iter().find(|known| known.id == id.get()).copied();
        let known = if self.is_remote() {
            let progress = session.progress().ok();
            progress.and_then(|progress| find(&*progress.earlier_publishes()?))
        } else {
            self.read(tenant, |rows| {
                let Some(row) = query::session(rows, tenant, client)? else {
                    return Ok(None);
                };
                Ok(find(&query::received(rows, tenant, row.prefix(client))?))
            })?
        };
        Ok(known.is_some_and(|known| known.state.is_repeated_by(|| checksum(message))))
    }

    /// Every receiver has these messages, at most [`QOS2_STEPS_MAX`](crate::QOS2_STEPS_MAX). When this returns, PUBREC may be
    /// sent. From now on they are not routed again.
    pub async fn qos2_received(
        &self,
        session: &SessionRef,
        ids: &[PacketId],
    ) -> Result<(), SessionError> {
        let fence = self.fence(session)?;
        let step = |id: &PacketId| Command::PublishReceived {
            fence,
            id: id.get(),
        };
        let replies = self.qos2_steps(session, ids.iter().map(step).collect());
        replies.await?.iter().try_for_each(done)
    }

    /// The publish is refused. When this returns, the refusal may be sent: another message with this packet identifier
    /// gets another number.
    pub async fn qos2_refused(
        &self,
        session: &SessionRef,
        id: PacketId,
        message: &Message,
    ) -> Result<(), SessionError> {
        let command = Command::PublishRefused(self.qos2_packet(session, id, message)?);
        done(&self.command(session, command).await?)
    }

    /// PUBREL arrived for these messages, at most [`QOS2_STEPS_MAX`](crate::QOS2_STEPS_MAX). When this returns, their packet
    /// identifiers are free and PUBCOMP may be sent. Idempotent.
    pub async fn qos2_released(
        &self,
        session: &SessionRef,
        ids: &[PacketId],
    ) -> Result<(), SessionError> {
        if let Some(mut earlier) = session.progress()?.earlier_publishes() {
            earlier
                .0
                .retain(|known| ids.iter().all(|id| id.get() != known.id));
        }
        let fence = self.fence(session)?;
        let step = |id: &PacketId| Command::PublishReleased {
            fence,
            id: id.get(),
        };
        let replies = self.qos2_steps(session, ids.iter().map(step).collect());
        replies.await?.iter().try_for_each(done)
    }

    fn qos2_packet<'a>(
        &self,
        session: &'a SessionRef,
        id: PacketId,
        message: &Message,
    ) -> Result<Qos2Packet<'a>, SessionError> {
        Ok(Qos2Packet {
            fence: self.fence(session)?,
            id: id.get(),
            checksum: checksum(message),
        })
    }
}

fn origin_in(reply: &Reply, session: &SessionRef) -> Result<PublishOrigin, SessionError> {
    if *reply == Reply::Full {
        return Err(SessionError::TooManyPacketIds {
            limit: PACKET_IDS_MAX,
        });
    }
    let Reply::Number { number, floor } = *reply else {
        return Err(refusal(reply));
    };
    Ok(PublishOrigin {
        client: ClientId::clone(&session.client),
        incarnation: session.incarnation,
        number,
        floor,
    })
}

/// It is stored, so its method must stay. Properties are left out, because a client may lower the expiry when it sends
/// a message again.
fn checksum(message: &Message) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(message.topic.as_bytes());
    // No topic has this byte.
    hasher.update(&[0]);
    hasher.update(&message.payload);
    hasher.finalize()
}
