//! The bytes of the event log's keys, rows and commands.

use tessera_tenancy::{PrincipalId, TenantId, encode_hex};

use super::keys::{LogKeys, head_key};
use super::rows::{HeadRow, encode_offline};
use super::*;
use crate::command::{Attach, Command, LogCommand};
use crate::reply::Reply;
use crate::rows::TenantRow;

const BOUNDS: LogBounds = LogBounds {
    events: 3,
    clients: 2,
};
const READER: ObjectId = ObjectId::from_bytes([0x22; 16]);
const DEVICE_HEX: &str = "000175 04c0000207 05";
const END_HEX: &str = "000178 000179";

fn device() -> LoggedDevice {
    LoggedDevice {
        username: "u".into(),
        address: [192, 0, 2, 7].into(),
        protocol: ProtocolVersion::V5,
    }
}

fn end() -> ConnectionEnd {
    ConnectionEnd {
        cause: "x".into(),
        reason: "y".into(),
    }
}

fn note() -> Note {
    Note {
        type_name: "t".into(),
        data: "{}".into(),
    }
}

/// The bytes are golden, read back, and are refused if their end is missing.
#[track_caller]
fn check(bytes: &[u8], golden: &str, reads_back: impl Fn(&[u8]) -> bool) {
    assert_eq!(encode_hex(bytes), golden.replace(' ', ""));
    assert!(reads_back(bytes));
    assert!((0..bytes.len()).all(|cut| !reads_back(&bytes[..cut])));
}

#[test]
fn keys_are_golden() {
    let tenant = TenantId::from_bytes([0xAA; 16]);
    let keys = LogKeys { tenant, begun: 5 };
    let reader = format!("0d0000000000000005 04 {}", "22".repeat(16));
    for (key, golden) in [
        (head_key(tenant), "0c"),
        (keys.event(7), "0d0000000000000005 01 0000000000000007"),
        (keys.seen(b"c"), "0d0000000000000005 02 000163"),
        (keys.offline(7), "0d0000000000000005 03 0000000000000007"),
        (keys.cursor(READER), &reader),
    ] {
        assert_eq!(encode_hex(&key), "aa".repeat(16) + &golden.replace(' ', ""));
    }
}

#[test]
fn rows_are_golden() {
    let head = HeadRow {
        first: 6,
        next: 7,
        clients: 8,
        offline: 1,
        ..HeadRow::empty(5, BOUNDS, 9)
    };
    let golden =
        "01 01 0000000000000005 0000000000000006 0000000000000007 0000000000000004 08 01 0302 09";
    check(&head.encode(), golden, |row| {
        HeadRow::decode(row) == Some(head)
    });
    let seen = SeenClient {
        is_online: true,
        sequence: 7,
        since_ms: 9,
        device: LoggedDevice {
            address: [0, 0, 0, 0, 0, 0, 0, 1_u16].into(),
            protocol: ProtocolVersion::V311,
            ..device()
        },
        last_end: Some(end()),
        is_assigned: false,
    };
    let golden = format!(
        "01 01 00 0000000000000007 09 000175 06{:032x} 04 01 {END_HEX}",
        1
    );
    check(&seen.encode(), &golden, |row| {
        SeenClient::decode(row).as_ref() == Some(&seen)
    });
    let cursor = ReaderCursor {
        position: EventCursor::after(7),
        set_ms: 9,
    };
    check(&cursor.encode(), "01 0000000000000007 09", |row| {
        ReaderCursor::decode(row) == Some(cursor)
    });
    assert_eq!(encode_hex(&encode_offline(b"c")), "0163");
    let tenant = TenantRow {
        has_log: true,
        ..TenantRow::default()
    };
    check(&tenant.encode(), "01 00000000000000 00 00 01", |row| {
        TenantRow::decode(row) == Some(tenant)
    });
}

#[test]
fn events_are_golden() {
    let of_client = |event| EventContent::Client {
        client: "c".into(),
        event,
    };
    let connected = ClientEvent::Connected {
        device: device(),
        session_present: true,
    };
    let disconnected = ClientEvent::Disconnected {
        device: device(),
        end: end(),
    };
    let begun = ClientEvent::SessionBegun {
        device: device(),
        expiry_seconds: 60,
    };
    for (content, golden) in [
        (of_client(connected), format!("01 01 {DEVICE_HEX} 000163")),
        (
            of_client(disconnected),
            format!("02 {END_HEX} {DEVICE_HEX} 000163"),
        ),
        (of_client(begun), format!("03 0000003c {DEVICE_HEX} 000163")),
        (
            of_client(ClientEvent::SessionEnded(SessionEnd::CleanStart)),
            "04 02 000163".into(),
        ),
        (of_client(ClientEvent::SessionDeleted), "05 000163".into()),
        (EventContent::Note(note()), "06 000174 00027b7d".into()),
    ] {
        let event = LoggedEvent {
            sequence: 7,
            at_ms: 9,
            content,
        };
        check(&event.encode(), &format!("01 09 {golden}"), |row| {
            LoggedEvent::decode(7, row).as_ref() == Some(&event)
        });
    }
}

#[test]
fn commands_and_their_reply_are_golden() {
    let attach = Attach {
        client: b"c",
        principal: PrincipalId::from_bytes([0x11; 16]),
        clean_start: true,
        create: false,
        expiry_seconds: 0,
        arrived_ms: 9,
        will: None,
        owner: None,
        closed: None,
        latest: None,
        takes_over: true,
    };
    let attach_hex = format!(
        "000163 {} 01 00 00000000 09 00 00 00 00 01",
        "11".repeat(16)
    );
    let connection = NewConnection {
        device: device(),
        is_assigned: false,
        bounds: BOUNDS,
    };
    let disconnect = LogCommand::Disconnect {
        client: b"c",
        connection: 7,
        end: end(),
    };
    let set_cursor = LogCommand::SetCursor {
        reader: READER,
        expected: Some(EventCursor::after(6)),
        to: EventCursor::after(7),
    };
    for (command, golden) in [
        (
            LogCommand::Connect(attach, connection),
            format!("32 {attach_hex} {DEVICE_HEX} 00 0302"),
        ),
        (
            LogCommand::DeleteSession(attach),
            format!("33 {attach_hex}"),
        ),
        (disconnect, format!("34 000163 0000000000000007 {END_HEX}")),
        (
            LogCommand::Note(BOUNDS, note()),
            "35 0302 000174 00027b7d".into(),
        ),
        (
            LogCommand::Published(EventCursor::after(7)),
            "36 0000000000000007".into(),
        ),
        (
            set_cursor,
            format!("37 {} 0106 0000000000000007", "22".repeat(16)),
        ),
        (LogCommand::Trim(BOUNDS), "38 0302".into()),
        (LogCommand::Close, "39".into()),
    ] {
        let command = Command::Log(Box::new(command));
        check(&command.encode(), &format!("01 {golden}"), |bytes| {
            Command::decode(bytes).is_some_and(|read| read.encode() == command.encode())
        });
    }
    let reply = Reply::Logged {
        connection: 7,
        reply: Box::new(Reply::Done),
    };
    check(&reply.encode(), "01 29 0000000000000007 02 0101", |bytes| {
        Reply::decode(bytes).as_ref() == Some(&reply)
    });
}
