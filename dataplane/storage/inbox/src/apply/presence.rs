//! What connections and sessions add to the event log.
//!
//! A client's last seen row says whether its last event is `connected`. Every command that gives the client identifier
//! to another connection, or to none, first adds `disconnected` if it is. So the two alternate, whatever commands are
//! lost or late (`dataplane/protocols/devices.md, The event log`).

use tessera_shard::RowError;
use tessera_tenancy::{Partition, is_http_client};

use super::change::{Change, decoded};
use super::log_rows::{self, Log};
use super::{attach, registration, will};
use crate::bounds::IMPORTED_EVENTS_MAX;
use crate::command::{Attach, Command, LogCommand};
use crate::event_log::{
    ClientEvent, ConnectionEnd, EventContent, LogBounds, LoggedEvent, NewConnection, Note,
    SeenClient, query,
};
use crate::keys::{Row, is_shared_queue_name};
use crate::reply::{AttachOutcome, Reply};
use crate::rows::{Presence, PublisherRow};
use crate::session_end::SessionEnd;

/// The type of a note in the log of a partition: the client in its data is not to be remembered. It is no event.
const FORGET_CLIENT: &str = "forget_client";

/// The name under which the log of a spread tenant records how far it has imported each partition.
const IMPORTER: &[u8] = b"\0import";

pub(super) fn apply(change: &mut Change<'_>, command: &LogCommand<'_>) -> Result<Reply, RowError> {
    match command {
        LogCommand::Connect(attach, connection) => connect(change, attach, connection),
        LogCommand::DeleteSession(attach) => {
            let reply = attach::attach(change, attach)?;
            log_unlogged_attach(change, attach, &reply, |_| ClientEvent::SessionDeleted)?;
            Ok(reply)
        }
        LogCommand::Disconnect {
            client,
            connection,
            end,
        } => disconnect(change, client, *connection, end),
        LogCommand::Note(bounds, note) => {
            let mut log = Log::open(change, *bounds)?;
            log.append(EventContent::Note(note.clone()))?;
            log.finish().map(|()| Reply::Done)
        }
        LogCommand::Import(bounds, from, events) => import(change, *bounds, *from, events),
        LogCommand::Published(until) => log_rows::note_published(change, *until),
        LogCommand::SetCursor {
            reader,
            expected,
            to,
        } => log_rows::set_cursor(change, *reader, *expected, *to),
        LogCommand::Trim(bounds) => log_rows::trim(change, *bounds),
        LogCommand::Close => log_rows::close(change),
    }
}

/// Applies a command of a tenant that has a log, with `dispatch`. Then logs the ends that the command has caused.
pub(super) fn observe(
    change: &mut Change<'_>,
    command: &Command<'_>,
    dispatch: fn(&mut Change<'_>, &Command<'_>) -> Result<Reply, RowError>,
) -> Result<Reply, RowError> {
    let plain = command.without_bounds();
    let departure = Departure::of(change, plain)?;
    let reply = dispatch(change, command)?;
    if let Some(departure) = departure {
        departure.log(change, &reply)?;
    } else if let Command::Attach(attach) = plain {
        log_unlogged_attach(change, attach, &reply, ClientEvent::SessionEnded)?;
    } else if let Command::EndWill { client, .. } = plain {
        update_online_row(change, client)?;
    }
    Ok(reply)
}

/// What a command may end, as the rows show it before the command.
struct Departure<'a> {
    client: &'a [u8],
    /// The command takes the client identifier from its present connection.
    ends_connection: bool,
    /// Why the client's persistent session has ended, if the reply says that it has.
    session_end: Option<SessionEnd>,
}

impl<'a> Departure<'a> {
    fn of(change: &Change<'_>, command: &Command<'a>) -> Result<Option<Self>, RowError> {
        let (client, ends_connection) = if let Command::Detach { fence, .. } = command {
            (fence.client, change.owned(*fence)?.is_some())
        } else if let Command::SetOffline {
            client,
            registration,
            ..
        } = command
        {
            (
                *client,
                registration::number(change, client)? == *registration,
            )
        } else if let Command::Unregister {
            client,
            registration,
        } = command
        {
            (
                *client,
                registration::is_registered(change, client, *registration)?,
            )
        } else if let Command::Expire { client } = command {
            (*client, false)
        } else {
            return Ok(None);
        };
        let session = change.session(client)?;
        let persistent =
            session.filter(|row| !row.is_only_for_shares() && !is_shared_queue_name(client));
        let session_end = persistent.and_then(|row| match row.presence {
            Presence::Online => Some(SessionEnd::Disconnected),
            Presence::Offline { .. } => Some(SessionEnd::Expired),
            Presence::Ended => None,
        });
        Ok(Some(Self {
            client,
            ends_connection,
            session_end,
        }))
    }

    fn log(self, change: &mut Change<'_>, reply: &Reply) -> Result<(), RowError> {
        let Some(mut log) = log_of(change, self.client)? else {
            return Ok(());
        };
        if self.ends_connection {
            // A connection logs its own end first. So the client is still online only if that command never came.
            log_end(&mut log, self.client, ConnectionEnd::server_failed())?;
        }
        if let Some(end) = self.session_end.filter(|_| *reply == Reply::Ended) {
            append(&mut log, self.client, ClientEvent::SessionEnded(end))?;
        }
        log.finish()
    }
}

/// What an attach that succeeded has done with the client's session.
struct Arrival {
    /// Why the former one has ended.
    ended: Option<SessionEnd>,
    /// Whether the stored session was resumed. `None`: the session is transient.
    is_resumed: Option<bool>,
}

impl Arrival {
    const fn of(reply: &Reply) -> Option<Self> {
        let Reply::Attach { outcome, ended, .. } = reply else {
            return None;
        };
        let is_resumed = match outcome {
            AttachOutcome::Owned { resumed, .. } => Some(*resumed),
            AttachOutcome::Absent => None,
            AttachOutcome::OtherPrincipal
            | AttachOutcome::TooManyConnections
            | AttachOutcome::TooManySessions
            | AttachOutcome::Changed(_)
            | AttachOutcome::Elsewhere { .. } => return None,
        };
        let ended = *ended;
        Some(Self { ended, is_resumed })
    }
}

fn connect(
    change: &mut Change<'_>,
    attach: &Attach<'_>,
    new: &NewConnection,
) -> Result<Reply, RowError> {
    let reply = attach::attach(change, attach)?;
    let Some(Arrival { ended, is_resumed }) = Arrival::of(&reply) else {
        return Ok(reply);
    };
    let mut log = Log::open(change, new.bounds)?;
    log_replaced(&mut log, attach, ended.map(ClientEvent::SessionEnded))?;
    let connection = log_start(&mut log, attach.client, new, is_resumed == Some(true))?;
    if is_resumed == Some(false) {
        let begun = ClientEvent::SessionBegun {
            device: new.device.clone(),
            expiry_seconds: attach.expiry_seconds,
        };
        append(&mut log, attach.client, begun)?;
    }
    log.finish()?;
    if !is_found_otherwise(change, attach.client)? {
        change.put(
            Row::Online {
                client: attach.client,
            },
            &[],
        )?;
    }
    let reply = Box::new(reply);
    Ok(Reply::Logged { connection, reply })
}

/// An attach without a logged connection can end one, and a session. `session_ended` makes the event for the latter.
fn log_unlogged_attach(
    change: &mut Change<'_>,
    attach: &Attach<'_>,
    reply: &Reply,
    session_ended: fn(SessionEnd) -> ClientEvent,
) -> Result<(), RowError> {
    let (Some(arrival), Some(mut log)) = (Arrival::of(reply), log_of(change, attach.client)?)
    else {
        return Ok(());
    };
    log_replaced(&mut log, attach, arrival.ended.map(session_ended))?;
    log.finish()
}

fn disconnect(
    change: &mut Change<'_>,
    client: &[u8],
    connection: u64,
    end: &ConnectionEnd,
) -> Result<Reply, RowError> {
    let mut reply = Reply::Stale;
    if let Some(mut log) = Log::if_open(change)?
        && log
            .seen(client)?
            .is_some_and(|seen| seen.sequence == connection)
    {
        log_end(&mut log, client, end.clone())?;
        log.finish()?;
        reply = Reply::Done;
    }
    update_online_row(change, client)?;
    Ok(reply)
}

/// Adds the events of a partition that the tenant's log does not have yet.
fn import(
    change: &mut Change<'_>,
    bounds: LogBounds,
    from: Partition,
    events: &[LoggedEvent],
) -> Result<Reply, RowError> {
    if events.len() > IMPORTED_EVENTS_MAX {
        return Ok(Reply::Malformed);
    }
    let record = Row::Publisher {
        client: IMPORTER,
        incarnation: from.index().into(),
    };
    let mut imported = match change.get(record)? {
        None => PublisherRow::default(),
        Some(value) => decoded(PublisherRow::decode(&value), "publisher")?,
    };
    let mut log = Log::open(change, bounds)?;
    for event in events {
        if event.sequence >= imported.floor {
            import_one(&mut log, &event.content, bounds)?;
            imported.floor = event.sequence.saturating_add(1);
        }
    }
    log.remove_excess(events.len())?;
    log.finish()?;
    change.put(record, &imported.encode()).map(|()| Reply::Done)
}

/// Connections alternate here too, also if the partition has lost events, or its log has begun earlier.
fn import_one(
    log: &mut Log<'_, '_>,
    content: &EventContent,
    bounds: LogBounds,
) -> Result<(), RowError> {
    let (client, event) = match content {
        EventContent::Client { client, event } => (client.as_bytes(), event),
        EventContent::Note(Note { data: client, .. }) => {
            let offline = log.seen(client.as_bytes())?.filter(|seen| !seen.is_online);
            return offline.map_or(Ok(()), |seen| {
                log.replace_seen(client.as_bytes(), Some(&seen), None)
            });
        }
    };
    match event {
        ClientEvent::Connected {
            device,
            session_present,
        } => {
            log_end(log, client, ConnectionEnd::server_failed())?;
            let new = NewConnection {
                device: device.clone(),
                is_assigned: false,
                bounds,
            };
            log_start(log, client, &new, *session_present).map(drop)
        }
        ClientEvent::Disconnected { end, .. } => log_end(log, client, end.clone()),
        ClientEvent::SessionBegun { .. }
        | ClientEvent::SessionEnded(_)
        | ClientEvent::SessionDeleted => append(log, client, event.clone()).map(drop),
    }
}

/// Logs the end of the connection that an attach replaces, and then that of its session.
fn log_replaced(
    log: &mut Log<'_, '_>,
    attach: &Attach<'_>,
    session_ended: Option<ClientEvent>,
) -> Result<(), RowError> {
    let end = match attach.takes_over {
        true => ConnectionEnd::taken_over(),
        false => ConnectionEnd::server_failed(),
    };
    log_end(log, attach.client, end)?;
    if let Some(event) = session_ended {
        append(log, attach.client, event)?;
    }
    Ok(())
}

/// Logs `connected`, and returns its sequence number.
fn log_start(
    log: &mut Log<'_, '_>,
    client: &[u8],
    new: &NewConnection,
    session_present: bool,
) -> Result<u64, RowError> {
    let before = log.seen(client)?;
    let connected = ClientEvent::Connected {
        device: new.device.clone(),
        session_present,
    };
    let after = SeenClient {
        is_online: true,
        sequence: append(log, client, connected)?,
        since_ms: log.change.now_ms(),
        device: new.device.clone(),
        last_end: before.as_ref().and_then(|seen| seen.last_end.clone()),
        is_assigned: new.is_assigned,
    };
    log.replace_seen(client, before.as_ref(), Some(&after))?;
    Ok(after.sequence)
}

/// Logs `disconnected`, if the client is online.
fn log_end(log: &mut Log<'_, '_>, client: &[u8], end: ConnectionEnd) -> Result<(), RowError> {
    let Some(before) = log.seen(client)?.filter(|seen| seen.is_online) else {
        return Ok(());
    };
    let disconnected = ClientEvent::Disconnected {
        device: before.device.clone(),
        end: end.clone(),
    };
    let after = SeenClient {
        is_online: false,
        sequence: append(log, client, disconnected)?,
        since_ms: log.change.now_ms(),
        last_end: Some(end),
        ..before.clone()
    };
    // The log of a spread tenant remembers the offline clients of all its partitions.
    let is_partition = log.change.tenant().is_partition();
    if is_partition && after.is_assigned {
        let data = String::from_utf8_lossy(client).into_owned();
        log.append(EventContent::Note(Note {
            type_name: FORGET_CLIENT.into(),
            data,
        }))?;
    }
    let after = Some(&after).filter(|seen| !seen.is_assigned && !is_partition);
    log.replace_seen(client, Some(&before), after)
}

fn append(log: &mut Log<'_, '_>, client: &[u8], event: ClientEvent) -> Result<u64, RowError> {
    let client = String::from_utf8_lossy(client).into_owned();
    log.append(EventContent::Client { client, event })
}

/// The log, if it is open and the client is a device.
fn log_of<'c, 'a>(
    change: &'c mut Change<'a>,
    client: &[u8],
) -> Result<Option<Log<'c, 'a>>, RowError> {
    match is_http_client(client) {
        true => Ok(None),
        false => Log::if_open(change),
    }
}

/// After a crash, the scan finds the clients of a cluster by their registrations, and those of a single node by
/// [`Row::Online`]. A stored session or a will keeps that row, and so must a logged connection that has neither.
fn update_online_row(change: &mut Change<'_>, client: &[u8]) -> Result<(), RowError> {
    if is_found_otherwise(change, client)? {
        return Ok(());
    }
    let tenant = change.tenant();
    let seen = query::last_seen(change.rows(), tenant, client)?;
    match seen.is_some_and(|seen| seen.is_online) || will::has_undetached(change, client)? {
        true => change.put(Row::Online { client }, &[]),
        false => change.delete(Row::Online { client }),
    }
}

fn is_found_otherwise(change: &Change<'_>, client: &[u8]) -> Result<bool, RowError> {
    Ok(registration::number(change, client)?.is_some() || change.session(client)?.is_some())
}
