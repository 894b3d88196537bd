//! QoS 2 messages from the client, each stored exactly once.
//!
//! The publisher's session gives each packet identifier a number. The shards of the receivers
//! remember which numbers they have stored. So a publish that is sent again is stored only once.
//!
//! The rules are in `dataplane/protocols/messages.md, Exactly once`.

use tessera_shard::RowError;

use super::change::{Change, decoded};
use crate::bounds::PACKET_IDS_MAX;
use crate::command::{Fence, Origin, Qos2Packet};
use crate::keys::Row;
use crate::reply::Reply;
use crate::rows::{Progress, PublishState, PublisherRow, ReceivedId, ReceivedRow};

/// Gives the packet identifier a number. Asked again, it returns the same number. After a refusal it does so only for
/// the same message, whose checksum is `repeated`.
pub(super) fn publishing(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    id: u16,
    repeated: Option<u32>,
) -> Result<Reply, RowError> {
    let Some(mut session) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    let of = session.prefix(fence.client);
    let mut received = change.received(of)?;
    if let Some(known) = received.0.iter().find(|known| known.id == id).copied() {
        let is_same = match repeated {
            Some(checksum) => known.state.is_repeated_by(|| checksum),
            None => !known.state.is_refused(),
        };
        if is_same {
            return Ok(numbered(&received, known.number));
        }
        forget(&mut received, known);
    }
    if received.0.len() >= PACKET_IDS_MAX {
        let Some(oldest) = received.0.iter().position(|known| known.state.is_refused()) else {
            return Ok(Reply::Full);
        };
        received.0.remove(oldest);
    }
    let number = session.publish_next;
    session.publish_next += 1;
    change.put_session(fence.client, &session);
    received.0.push(ReceivedId {
        id,
        number,
        state: PublishState::Pending,
    });
    let reply = numbered(&received, number);
    change.put_received(of, received)?;
    Ok(reply)
}

/// The client has marked the publish as sent again (DUP).
pub(super) fn publishing_again(
    change: &mut Change<'_>,
    packet: &Qos2Packet<'_>,
) -> Result<Reply, RowError> {
    publishing(change, packet.fence, packet.id, Some(packet.checksum))
}

/// Every receiver has the message.
pub(super) fn received(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    id: u16,
) -> Result<Reply, RowError> {
    set_state(change, fence, id, PublishState::Delivered)
}

/// The publish is refused. It keeps its number until the client is known to have got the refusal.
pub(super) fn refused(change: &mut Change<'_>, packet: &Qos2Packet<'_>) -> Result<Reply, RowError> {
    let checksum = packet.checksum;
    set_state(
        change,
        packet.fence,
        packet.id,
        PublishState::Refused { checksum },
    )
}

fn set_state(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    id: u16,
    state: PublishState,
) -> Result<Reply, RowError> {
    let Some(session) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    let of = session.prefix(fence.client);
    let mut received = change.received(of)?;
    let Some(known) = received.0.iter_mut().find(|known| known.id == id) else {
        return Ok(Reply::Unknown);
    };
    known.state = state;
    change.put_received(of, received)?;
    Ok(Reply::Done)
}

/// The client knows that the server has the message: the packet identifier is free.
pub(super) fn released(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    id: u16,
) -> Result<Reply, RowError> {
    let Some(session) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    let of = session.prefix(fence.client);
    let mut received = change.received(of)?;
    if let Some(known) = received.0.iter().find(|known| known.id == id).copied() {
        forget(&mut received, known);
        change.put_received(of, received)?;
    }
    Ok(Reply::Done)
}

/// Removes a publish whose PUBREC the client has got. PUBRECs leave in the order of the publishes (MQTT-4.6.0-3), so
/// the client has also got every refusal before it.
fn forget(received: &mut ReceivedRow, answered: ReceivedId) {
    received.0.retain(|known| {
        let is_earlier_refusal = known.state.is_refused() && known.number < answered.number;
        known.id != answered.id && !is_earlier_refusal
    });
}

fn numbered(received: &ReceivedRow, number: u64) -> Reply {
    Reply::Number {
        number,
        floor: floor_of(received, number),
    }
}

/// What this shard has stored of the publisher, without the publishes that will not be sent again.
pub(super) fn publisher_of(
    change: &Change<'_>,
    origin: &Origin<'_>,
) -> Result<PublisherRow, RowError> {
    let Origin {
        client,
        incarnation,
        ..
    } = *origin;
    let mut publisher = match change.get(Row::Publisher {
        client,
        incarnation,
    })? {
        None => PublisherRow::default(),
        Some(value) => decoded(PublisherRow::decode(&value), "publisher")?,
    };
    publisher.floor = publisher.floor.max(origin.floor);
    let floor = publisher.floor;
    publisher.stored.retain(|(number, _)| *number >= floor);
    Ok(publisher)
}

/// How much of this publish is stored. A publish that cannot be sent again counts as complete.
pub(super) fn progress_of(publisher: &PublisherRow, origin: &Origin<'_>) -> Option<Progress> {
    if origin.number < publisher.floor {
        return Some(Progress::Complete);
    }
    let stored = publisher
        .stored
        .iter()
        .find(|(number, _)| *number == origin.number);
    stored.map(|(_, progress)| progress.clone())
}

/// Records that the publish is stored up to its target `last`. `false`: there is no room for the
/// record.
pub(super) fn advance(
    publisher: &mut PublisherRow,
    origin: &Origin<'_>,
    last: Option<&[u8]>,
) -> bool {
    let progress = match last {
        Some(client) if !origin.last => Progress::UpTo(client.to_vec()),
        Some(_) | None => Progress::Complete,
    };
    let room = publisher.stored.len() < PACKET_IDS_MAX;
    match publisher
        .stored
        .iter_mut()
        .find(|(number, _)| *number == origin.number)
    {
        Some((_, known)) => *known = further(known, progress),
        None if room => publisher.stored.push((origin.number, progress)),
        None => return false,
    }
    true
}

/// Whether the earlier commands of the same publish are stored.
pub(super) fn follows(progress: Option<&Progress>, after: Option<&[u8]>) -> bool {
    match (progress, after) {
        (_, None) | (Some(Progress::Complete), Some(_)) => true,
        (Some(Progress::UpTo(stored)), Some(after)) => after <= &stored[..],
        (None, Some(_)) => false,
    }
}

fn further(known: &Progress, next: Progress) -> Progress {
    match (known, next) {
        (Progress::Complete, _) | (_, Progress::Complete) => Progress::Complete,
        (Progress::UpTo(known), Progress::UpTo(next)) => Progress::UpTo(next.max(known.clone())),
    }
}

/// The smallest number that can be sent again: of the publishes that some receivers do not have
/// yet.
fn floor_of(received: &ReceivedRow, number: u64) -> u64 {
    let pending = received
        .0
        .iter()
        .filter(|known| known.state != PublishState::Delivered)
        .map(|known| known.number);
    pending.min().map_or(number, |pending| pending.min(number))
}
