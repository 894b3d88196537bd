//! The bytes that front ends of release 3d58365 exchange. Its nodes share a cluster with newer ones during an upgrade, so
//! these never change. The last tests have those that later levels add.

use std::fmt::Debug;
use std::time::Duration;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tessera_config::LastChange;
use tessera_inbox::{PublishOrigin, SessionIncarnation};
use tessera_limits::{Demand, TenantRate};
use tessera_mqtt::{ForwardedProperties, Message, Qos, TopicName};
use tessera_tenancy::{Revision, TenantId, TimelineId, decode_hex, encode_hex};

use super::wire::{
    Batch, Copies, HeldReport, Item, ItemId, NodeFigures, Renewed, Request, Response, TenantDemand,
    WireFull, WireMessage, WireOrigin, WireOwner, client_id,
};

const TENANT: TenantId = TenantId::from_bytes([0xee; 16]);
const TENANT_BYTES: &str = "eeeeeeeeeeeeeeeeeeeeeeeeeeeeeeee";

#[track_caller]
fn assert_bytes<T: Serialize + DeserializeOwned + Debug>(value: &T, fields: &[&str]) {
    let released = fields.concat().replace(' ', "");
    assert_eq!(encode_hex(&postcard::to_vec(value).unwrap()), released);
    let read: T = postcard::from_bytes(&decode_hex(&released).unwrap()).unwrap();
    assert_eq!(format!("{read:?}"), format!("{value:?}"));
}

#[test]
fn requests_about_leases_and_clients_have_the_released_bytes() {
    let tenant = TENANT.into();
    assert_bytes(
        &Request::Renew {
            node: 300,
            sessions: vec![(2, 3)],
        },
        &["00 ac02 01 0203"],
    );
    assert_bytes(&Request::CatchUp { tenant }, &["01", TENANT_BYTES]);
    assert!(Request::is_renewal(&[0x00, 0xac]) && !Request::is_renewal(&[0x01, 0xee]));
    let fence = Request::Fence {
        tenant,
        client: b"c".to_vec(),
        registration: 4,
    };
    assert_bytes(&fence, &["02", TENANT_BYTES, "0163 04"]);
}

/// A rate has no name in these bytes, only its position.
#[test]
fn spent_rates_have_the_released_bytes() {
    let released_order = [
        TenantRate::Publishes,
        TenantRate::Connects,
        TenantRate::Subscribes,
        TenantRate::InboundBytes,
        TenantRate::Deliveries,
        TenantRate::OutboundBytes,
        TenantRate::StoredBytes,
    ];
    assert_eq!(TenantRate::ALL, released_order);
    let demands = [1, 2, 3, 4, 5, 6, 7].map(|spent| Demand {
        spent,
        per_second: 9,
        wants_more: spent == 2,
    });
    let spent = Request::Spent {
        node: 5,
        round: 6,
        tenants: vec![TenantDemand::new(TENANT, &demands)],
    };
    assert_bytes(
        &spent,
        &[
            "04 05 06 01",
            TENANT_BYTES,
            "010900 020901 030900 040900 050900 060900 070900",
        ],
    );
}

fn owner() -> WireOwner {
    WireOwner {
        client: b"c".to_vec(),
        incarnation: 10,
        retain: true,
        subscription_ids: vec![11, 12],
    }
}

#[test]
fn batches_of_messages_have_the_released_bytes() {
    let plain = Message::new(TopicName::try_from("t").unwrap(), "m");
    let whole = Message {
        qos: Qos::ExactlyOnce,
        retain: true,
        expiry_seconds: Some(60),
        properties: ForwardedProperties::from_stored(Bytes::from_static(b"\x01\x01")).unwrap(),
        ..plain.clone()
    };
    let origin = PublishOrigin {
        client: client_id(b"p").unwrap(),
        incarnation: SessionIncarnation(7),
        number: 8,
        floor: 9,
    };
    let everybody = Item::Everybody {
        message: WireMessage::new(&whole, Some(Duration::from_secs(70))),
        origin: Some(WireOrigin::from(&origin)),
    };
    let for_owner = Item::Owner {
        message: WireMessage::new(&plain, None),
        origin: None,
        owner: owner(),
    };
    let batch = Batch {
        tenant: TENANT.into(),
        from: (1, 2),
        to: 3,
        stream: 4,
        sequence: 5,
        sent_at: Duration::new(6, 300),
        items: vec![everybody, for_owner],
    };
    let fields = [
        "03",
        TENANT_BYTES,
        "01 02 03 04 05 06ac02 02",
        "00 0174 016d 02 01 013c 020101 014600 01 0170 07 08 09",
        "01 0174 016d 00 00 00 00 00 00 0163 0a 01 020b0c",
    ];
    assert_bytes(&Request::Deliver(batch), &fields);
}

#[test]
fn responses_have_the_released_bytes() {
    let renewed = vec![
        Renewed::Granted { epoch: 7 },
        Renewed::Ended,
        Renewed::NotGranted,
    ];
    for (response, fields) in [
        (Response::Renewed(renewed), "00 03 0007 01 02"),
        (Response::Done, "01"),
        (
            Response::Delivered(Copies {
                messages: 2,
                bytes: 300,
            }),
            "02 02 ac02",
        ),
        (Response::Gone, "03"),
        (Response::Unavailable, "04"),
    ] {
        assert_bytes(&response, &[fields]);
    }
}

#[test]
fn items_and_reports_have_the_bytes_of_level_4() {
    let message = WireMessage::new(&Message::new(TopicName::try_from("t").unwrap(), "m"), None);
    let (message_bytes, origin) = ("0174 016d 00 00 00 00 00", None);
    let refusable = Item::Refusable {
        message: message.clone(),
        origin: None,
    };
    assert_bytes(&refusable, &["03", message_bytes, "00"]);
    let owners = Item::Owners {
        message,
        origin,
        owners: vec![owner()],
    };
    assert_bytes(&owners, &["04", message_bytes, "00 01 0163 0a 01 020b0c"]);
    let full = WireFull {
        limit: "q".to_owned(),
        max: 6,
    };
    let item = ItemId {
        batch: 4,
        position: 5,
    };
    let report = HeldReport {
        new: vec![3],
        settled: vec![(item, Some(full))],
        first_batch: 2,
    };
    let response = Response::Holding(Copies::default(), report);
    assert_bytes(&response, &["05 0000 0103 01 0405 01 0171 06 02"]);
    assert_bytes(&Response::Delivering, &["06"]);
}

#[test]
fn the_last_change_of_a_tenant_has_the_bytes_of_level_4() {
    let tenant = TENANT.into();
    assert_bytes(&Request::LastChange { tenant }, &["07", TENANT_BYTES]);
    let last = LastChange {
        timeline: TimelineId::from_bytes([0x11; 16]),
        revision: Revision(300),
    };
    let response = Response::LastChange(Some(last));
    assert_bytes(&response, &["07 01 20", &"31".repeat(32), "ac02"]);
}

#[test]
fn figures_and_response_locks_have_the_bytes_of_level_5() {
    let (tenant, lock) = (TENANT.into(), b"l".to_vec());
    assert_bytes(&Request::Figures { tenant }, &["08", TENANT_BYTES]);
    assert_bytes(
        &Request::CheckUnlocked { tenant, lock },
        &["09", TENANT_BYTES, "016c"],
    );
    let figures = NodeFigures {
        connected: 1,
        stored_online: 2,
        transient_subscriptions: 3,
        messages_received: 4,
        messages_sent: 5,
        messages_dropped: 6,
        bytes_received: 7,
        bytes_sent: 8,
    };
    assert_bytes(&Response::Figures(figures), &["08 0102030405060708"]);
}

#[test]
fn one_way_batches_have_the_bytes_of_level_5() {
    let batch = || Batch {
        tenant: TENANT.into(),
        from: (1, 2),
        to: 3,
        stream: 4,
        sequence: 5,
        sent_at: Duration::new(6, 7),
        items: Vec::new(),
    };
    let fields = |kind| [kind, TENANT_BYTES, "01 02 03 04 05 0607 00"];
    assert_bytes(&Request::DeliverOneWay(batch()), &fields("0a"));
    assert_bytes(&Request::DeliverAndConfirm(batch()), &fields("0b"));
    assert_bytes(&Response::Gap, &["09"]);
}

#[test]
fn an_interruption_has_these_bytes() {
    let request = Request::Interrupt {
        tenant: TENANT.into(),
        client: b"c".to_vec(),
    };
    assert_bytes(&request, &["0e", TENANT_BYTES, "0163"]);
}

#[test]
fn leftovers_have_these_bytes() {
    let request = Request::TakeLeftovers {
        tenant: TENANT.into(),
        client: b"c".to_vec(),
        principal: [0xee; 16],
        is_v5: true,
    };
    assert_bytes(&request, &["0d", TENANT_BYTES, "0163", TENANT_BYTES, "01"]);
    let part = Bytes::from_static(b"p");
    assert_bytes(&Response::Leftovers(Some(part)), &["0a 01 0170"]);
}
