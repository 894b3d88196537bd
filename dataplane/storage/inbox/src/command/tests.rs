mod golden;

use proptest::prelude::*;
use tessera_mqtt::{Qos, SubscriptionId};
use tessera_tenancy::encode_hex;

use self::golden::{FENCE, golden};
use super::codec::FORM;
use super::*;
use crate::batch::Share;
use crate::queue::OverflowPolicy;

#[test]
fn limits_stand_before_their_command_once() {
    let bounds = TenantBounds {
        treats_backlogs_alike: false,
        connections: Some(2),
        sessions: Some(3),
        subscriptions: Some(4),
        share_members: None,
        queue_bytes: Some(5),
    };
    let bounded = |command| Command::Bounded(Box::new((bounds, command)));
    let once = bounded(Command::Expire { client: b"c" });
    let golden = [1, 34, 1, 2, 1, 3, 1, 4, 0, 1, 5, 4, 0, 1, b'c'];
    assert_eq!(once.encode()[..], golden);
    assert_eq!(Command::decode(&golden).as_ref(), Some(&once));
    assert_eq!(Command::decode(&bounded(once).encode()), None);
}

#[test]
fn commands_are_golden_and_read_back() {
    for (command, golden) in golden() {
        let bytes = command.encode();
        assert_eq!(encode_hex(&bytes), golden.replace(' ', ""), "{command:?}");
        assert_eq!(Command::decode(&bytes), Some(command));
    }
}

/// An earlier version wrote a command for each filter.
#[test]
fn commands_of_one_filter_are_still_read() {
    let (fence, filter) = (FENCE, &b"a/#"[..]);
    let new = NewSubscription {
        filter,
        options: 0x2E,
        subscription_id: 300,
    };
    let filters = vec![filter];
    let cases = [
        (
            Command::Subscribe {
                fence,
                subscriptions: vec![new],
            },
            "0105000263310304 0003612f23 2e ac02",
        ),
        (
            Command::Unsubscribe {
                fence,
                filters: filters.clone(),
            },
            "0106000263310304 0003612f23",
        ),
        (
            Command::Confirm { fence, filters },
            "0107000263310304 0003612f23",
        ),
    ];
    for (command, stored) in cases {
        let bytes = tessera_tenancy::decode_hex(&stored.replace(' ', "")).unwrap();
        assert_eq!(Command::decode(&bytes), Some(command));
    }
}

#[test]
fn a_cut_or_longer_command_is_refused() {
    for (command, _) in golden() {
        let bytes = command.encode();
        for len in 0..bytes.len() {
            assert_eq!(
                Command::decode(&bytes[..len]),
                None,
                "{command:?} cut to {len}"
            );
        }
        let longer = [&bytes[..], &[0]].concat();
        assert_eq!(Command::decode(&longer), None, "{command:?}");
    }
}

fn overflow() -> impl Strategy<Value = OverflowPolicy> {
    prop_oneof![
        Just(OverflowPolicy::DropOldest),
        Just(OverflowPolicy::DropNewest),
        Just(OverflowPolicy::RefusePublisher),
    ]
}

proptest! {
    #[test]
    fn an_insert_reads_back(
        body: Vec<u8>,
        bounds: (u32, u64),
        overflow in overflow(),
        origin: Option<(Vec<u8>, u64, u64, u64, Option<Vec<u8>>, bool)>,
        targets: Vec<(Vec<u8>, u64, u64, bool, bool, Vec<u16>)>,
    ) {
        let command = Command::Insert(Insert {
            body: &body,
            bounds: QueueBounds {
                messages_max: bounds.0,
                bytes_max: bounds.1,
                overflow,
            },
            origin: origin.as_ref().map(|(client, incarnation, number, floor, after, last)| Origin {
                client,
                incarnation: *incarnation,
                number: *number,
                floor: *floor,
                after: after.as_deref(),
                last: *last,
            }),
            targets: targets
                .iter()
                .map(|(client, incarnation, sent_below, twice, retain, ids)| InsertTarget {
                    client,
                    incarnation: *incarnation,
                    sent_below: *sent_below,
                    delivery: Delivery {
                        qos: if *twice { Qos::ExactlyOnce } else { Qos::AtLeastOnce },
                        retain: *retain,
                        subscription_ids: ids
                            .iter()
                            .filter_map(|id| SubscriptionId::new(u32::from(*id)))
                            .collect(),
                        will: (ids.len() == 1).then_some(crate::will::WillNumber(*sent_below)),
                        share: (ids.len() > 2).then(|| Share {
                            filter: client.clone(),
                            qos: Qos::ExactlyOnce,
                            retain: *twice,
                        }),
                    },
                })
                .collect(),
        });
        let bytes = command.encode();
        prop_assert_eq!(Command::decode(&bytes), Some(command));
    }

    #[test]
    fn no_command_panics_the_reader(bytes: Vec<u8>, kind: u8) {
        let _ = Command::decode(&bytes);
        let _ = Command::decode(&[&[FORM, kind], &bytes[..]].concat());
    }
}
