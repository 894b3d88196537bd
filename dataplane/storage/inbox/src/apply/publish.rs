//! QoS 2 messages from the client, each stored exactly once.
//!
//! The publisher's session gives each packet identifier a number. The shards of the receivers
//! remember which numbers they have stored. So a publish that is sent again is stored only once.
//!
//! The rules are in `dataplane/PROTOCOLS.md, Exactly once`.

use tessera_shard::RowError;

use super::change::{Change, decoded};
use crate::bounds::PACKET_IDS_MAX;
use crate::command::{Fence, Origin};
use crate::keys::{Row, SessionPrefix};
use crate::reply::Reply;
use crate::rows::{Progress, PublisherRow, ReceivedId, ReceivedRow};

/// Gives the packet identifier a number. Asked again, it returns the same number.
pub(super) fn publishing(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    id: u16,
) -> Result<Reply, RowError> {
    let Some(mut session) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    let of = session.prefix(fence.client);
    let mut received = received_of(change, of)?;
    if let Some(known) = received.0.iter().find(|known| known.id == id) {
        let number = known.number;
        return Ok(Reply::Number {
            number,
            floor: floor_of(&received, number),
        });
    }
    if received.0.len() >= PACKET_IDS_MAX {
        return Ok(Reply::Full);
    }
    let number = session.publish_next;
    session.publish_next += 1;
    change.put_session(fence.client, &session);
    received.0.push(ReceivedId {
        id,
        number,
        done: false,
    });
    put_received(change, of, &received)?;
    Ok(Reply::Number {
        number,
        floor: floor_of(&received, number),
    })
}

/// Every receiver has the message.
pub(super) fn received(
    change: &mut Change<'_>,
    fence: Fence<'_>,
    id: u16,
) -> Result<Reply, RowError> {
    let Some(session) = change.owned(fence)? else {
        return Ok(Reply::Stale);
    };
    let of = session.prefix(fence.client);
    let mut received = received_of(change, of)?;
    let Some(known) = received.0.iter_mut().find(|known| known.id == id) else {
        return Ok(Reply::Unknown);
    };
    known.done = true;
    put_received(change, of, &received)?;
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
    let mut received = received_of(change, of)?;
    let before = received.0.len();
    received.0.retain(|known| known.id != id);
    if received.0.len() != before {
        put_received(change, of, &received)?;
    }
    Ok(Reply::Done)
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
        .filter(|known| !known.done)
        .map(|known| known.number);
    pending.min().map_or(number, |pending| pending.min(number))
}

fn received_of(change: &Change<'_>, of: SessionPrefix<'_>) -> Result<ReceivedRow, RowError> {
    match change.get(Row::Received { of })? {
        None => Ok(ReceivedRow::default()),
        Some(value) => decoded(ReceivedRow::decode(&value), "received identifiers"),
    }
}

fn put_received(
    change: &mut Change<'_>,
    of: SessionPrefix<'_>,
    received: &ReceivedRow,
) -> Result<(), RowError> {
    if received.0.is_empty() {
        return change.delete(Row::Received { of });
    }
    change.put(Row::Received { of }, &received.encode())
}
