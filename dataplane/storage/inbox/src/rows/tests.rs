use super::*;
use proptest::prelude::*;
use tessera_tenancy::encode_hex;

fn session() -> SessionRow {
    SessionRow {
        incarnation: 3,
        epoch: 4,
        principal: PrincipalId::from_bytes([0x11; 16]),
        presence: Presence::Offline {
            due_ms: Some(0x0102),
        },
        expiry_seconds: 60,
        cursor: 5,
        next: 300,
        queue_bytes: 7,
        sent_below: 8,
        subscriptions: 9,
        publish_next: 10,
        shares: 0,
        keyed_by_incarnation: false,
    }
}

#[test]
fn received_identifiers_are_golden() {
    for (state, golden) in [
        (PublishState::Delivered, "010101020201"),
        (
            PublishState::Refused { checksum: 7 },
            "01010102020200000007",
        ),
    ] {
        let (id, number) = (258, 2);
        let row = ReceivedRow(vec![ReceivedId { id, number, state }]);
        assert_eq!(encode_hex(&row.encode()), golden);
    }
}

#[test]
fn values_are_golden() {
    let publisher = PublisherRow {
        floor: 1,
        stored: vec![(2, Progress::Complete), (3, Progress::UpTo(b"c".to_vec()))],
    };
    let tenant = TenantRow {
        sessions: 1,
        subscriptions: 2,
        queue_messages: 3,
        queue_bytes: 200,
        last_incarnation: 5,
        block_index: 6,
        block_chunk: 7,
        is_erased: false,
        registrations: 0,
        has_log: false,
        has_had_integrations: false,
        http_sessions: 0,
        http_registrations: 0,
        expiry_clock: ExpiryClock::default(),
    };
    let erased = TenantRow {
        is_erased: true,
        ..tenant
    };
    assert_eq!(TenantRow::decode(&erased.encode()), Some(erased));
    let subscription = SubscriptionRow {
        stage: Stage::Confirmed,
        options: 0x2E,
        subscription_id: 300,
    };
    let cases = [
        (
            session().encode(),
            "010000000000000003000000000000000411111111111111111111111111111111\
             0200000000000001020000003c05ac020708090a",
        ),
        (
            SessionRow {
                presence: Presence::Online,
                shares: 300,
                ..session()
            }
            .encode(),
            "010000000000000003000000000000000411111111111111111111111111111111\
             00 0000003c05ac020708090aac02",
        ),
        (
            SessionRow {
                keyed_by_incarnation: true,
                ..session()
            }
            .encode(),
            "010000000000000003000000000000000411111111111111111111111111111111\
             0200000000000001020000003c05ac020708090a0001",
        ),
        (
            EndedRow {
                name: b"c1".to_vec(),
                session: session(),
            }
            .encode(),
            "0100026331 010000000000000003000000000000000411111111111111111111111111111111\
             0200000000000001020000003c05ac020708090a",
        ),
        (tenant.encode(), "01010203c801050607"),
        (erased.encode(), "01010203c80105060701"),
        (subscription.encode(), "01012eac02"),
        (Mark::Completed.encode().to_vec(), "0101"),
        (publisher.encode(), "0101020200030100 0163"),
        (encode_refs(2), "0100000002"),
        (encode_position(258), "010000000000000102"),
    ];
    for (value, golden) in cases {
        assert_eq!(encode_hex(&value), golden.replace(' ', ""));
    }
}

proptest! {
    #[test]
    fn a_session_reads_back(numbers: [u64; 7], words: [u32; 2], principal: [u8; 16], kind in 0..4) {
        let [incarnation, epoch, due, cursor, next, queue_bytes, publish_next] = numbers;
        let row = SessionRow {
            incarnation,
            epoch,
            principal: PrincipalId::from_bytes(principal),
            presence: match kind {
                0 => Presence::Online,
                1 => Presence::Offline { due_ms: None },
                2 => Presence::Offline { due_ms: Some(due) },
                _ => Presence::Ended,
            },
            expiry_seconds: words[0],
            cursor,
            next,
            queue_bytes,
            sent_below: cursor,
            subscriptions: words[1],
            publish_next,
            shares: words[1] % 3,
            keyed_by_incarnation: words[0] % 2 == 1,
        };
        prop_assert_eq!(SessionRow::decode(&row.encode()), Some(row));
    }

    #[test]
    fn a_publisher_reads_back(floor: u64, stored: Vec<(u64, Option<Vec<u8>>)>) {
        let stored = stored
            .into_iter()
            .map(|(number, up_to)| (number, up_to.map_or(Progress::Complete, Progress::UpTo)))
            .collect();
        let row = PublisherRow { floor, stored };
        prop_assert_eq!(PublisherRow::decode(&row.encode()), Some(row));
    }

    #[test]
    fn received_identifiers_read_back(ids: Vec<(u16, u64, Result<bool, u32>)>) {
        let state = |state| match state {
            Ok(false) => PublishState::Pending,
            Ok(true) => PublishState::Delivered,
            Err(checksum) => PublishState::Refused { checksum },
        };
        let row = ReceivedRow(
            ids.into_iter().map(|(id, number, of)| ReceivedId { id, number, state: state(of) }).collect(),
        );
        prop_assert_eq!(ReceivedRow::decode(&row.encode()), Some(row));
    }

    #[test]
    fn no_value_panics_a_reader(value: Vec<u8>) {
        let _ = TenantRow::decode(&value);
        let _ = SessionRow::decode(&value);
        let _ = EndedRow::decode(&value);
        let _ = SubscriptionRow::decode(&value);
        let _ = Mark::decode(&value);
        let _ = ReceivedRow::decode(&value);
        let _ = PublisherRow::decode(&value);
        let _ = decode_refs(&value);
        let _ = decode_position(&value);
    }
}

#[test]
fn registrations_follow_what_earlier_versions_wrote_of_a_tenant() {
    let before = TenantRow::default();
    let connected = TenantRow {
        registrations: 9,
        ..before
    };
    assert_eq!(connected.encode(), [before.encode(), vec![0, 9]].concat());
    assert_eq!(TenantRow::decode(&connected.encode()), Some(connected));
}
