//! What must hold for every page of retained messages in a backup. The fuzz target `backup` runs it.
//!
//! A restore checks a page at the time 0, erases the tenant's data, and reads the page again. Then it must not fail.

#![allow(clippy::unwrap_used, reason = "a broken invariant must panic")]

use std::time::Duration;

use bytes::Bytes;
use tessera_mqtt::{ForwardedProperties, Message, Qos, TopicName};
use tessera_shard::{ApplyContext, ShardId};
use tessera_store_base::{MemoryRows, row_in_page};
use tessera_tenancy::{PrincipalId, TenantId};

use crate::apply::apply_command;
use crate::body::{decode_value, encode_body, encode_value};
use crate::command::{Command, Reply};
use crate::keys::Row;
use crate::message::PutRequest;
use crate::path::path_of;
use crate::service::RetainedPage;

const TENANT: TenantId = TenantId::from_bytes([1; 16]);
const STORED_AT_MS: u64 = 1_000;
const RESTORED_AT_MS: u64 = 5_000;

/// The input is a page. Returns whether it passes the check.
pub fn check(page: &[u8]) -> bool {
    let page = Bytes::copy_from_slice(page);
    let Some(RetainedPage(checked)) = RetainedPage::read(&page, 0) else {
        return false;
    };
    let RetainedPage(puts) = RetainedPage::read(&page, RESTORED_AT_MS).unwrap();
    assert!(puts.len() <= checked.len());
    let mut rows = MemoryRows::default();
    puts.iter().for_each(|put| check_put(&mut rows, put));
    true
}

/// The store takes the message, and gives the same one back.
fn check_put(rows: &mut MemoryRows, put: &PutRequest) {
    let (path, body) = (
        &path_of(&put.message.topic),
        &encode_body(&put.message, put.writer, put.waited),
    );
    let cx = ApplyContext {
        shard: ShardId::from_u64(1),
        term: 1,
        index: 1,
        ordinal: 0,
        time_ms: RESTORED_AT_MS,
    };
    let command = Command::Put {
        path,
        bounds: put.bounds,
        body,
        origin: None,
    };
    let (reply, _) = apply_command(&cx, rows, TENANT, &command).unwrap();
    assert!(matches!(reply, Reply::Put(_)), "{reply:?}");
    let value = Bytes::copy_from_slice(&rows.0[&Row::Message { path }.key(TENANT)]);
    let stored = decode_value(put.message.topic.clone(), &value, RESTORED_AT_MS)
        .flatten()
        .unwrap();
    assert_eq!(
        (&stored.message, stored.writer),
        (&*put.message, put.writer)
    );
}

/// Inputs that [`check`] accepts.
pub fn seeds() -> Vec<Vec<u8>> {
    let row = |topic: &str, expiry_seconds, properties: &'static [u8]| {
        let message = Message {
            qos: Qos::AtLeastOnce,
            expiry_seconds,
            properties: ForwardedProperties::from_stored(Bytes::from_static(properties)).unwrap(),
            ..Message::new(TopicName::try_from(topic).unwrap(), "payload")
        };
        let body = encode_body(
            &message,
            PrincipalId::from_bytes([2; 16]),
            Duration::from_millis(300),
        );
        let key = Row::Message {
            path: &path_of(&message.topic),
        }
        .key(TENANT);
        row_in_page(&(key, encode_value(&body, STORED_AT_MS)))
    };
    // A content type and a user property.
    let properties = b"\x03\0\x04text\x26\0\x01k\0\x01v";
    vec![
        [
            row("a", None, b""),
            row("a//b", Some(2), b""),
            row("c/ä", Some(60), properties),
        ]
        .concat(),
        row(&"long".repeat(61), None, b""),
    ]
}

#[cfg(test)]
#[path = "../../../../fuzz/seeded.rs"]
mod seeded;

#[test]
fn seeds_and_their_mutants_keep_the_invariants() {
    seeded::run(check, &seeds(), 3_000);
}
