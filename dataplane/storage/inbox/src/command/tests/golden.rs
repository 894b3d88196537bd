//! Commands, and their bytes in the log.

use tessera_tenancy::NodeId;

use super::*;

pub(super) const FENCE: Fence<'_> = Fence {
    client: b"c1",
    incarnation: 3,
    epoch: 4,
};
const PRINCIPAL: PrincipalId = PrincipalId::from_bytes([0x11; 16]);

fn insert() -> Command<'static> {
    let origin = Origin {
        client: b"p",
        incarnation: 1,
        number: 2,
        floor: 1,
        after: None,
        last: true,
    };
    let delivery = Delivery {
        qos: Qos::AtLeastOnce,
        retain: false,
        subscription_ids: SubscriptionId::new(7).into_iter().collect(),
        share: None,
        will: None,
    };
    Command::Insert(Insert {
        body: b"body",
        bounds: QueueBounds {
            messages_max: 10,
            bytes_max: 300,
            overflow: OverflowPolicy::DropNewest,
        },
        origin: Some(origin),
        targets: vec![InsertTarget {
            client: b"c1",
            incarnation: 3,
            delivery,
            sent_below: 5,
        }],
    })
}

/// For a member of a shared subscription.
fn insert_shared() -> Command<'static> {
    let Command::Insert(mut insert) = insert() else {
        unreachable!("it is one")
    };
    insert.origin = None;
    insert.targets[0].delivery.share = Some(Share {
        filter: b"$share/g/a".to_vec(),
        qos: Qos::ExactlyOnce,
        retain: true,
    });
    Command::Insert(insert)
}

/// Not the first command of its publish.
fn part(overflow: OverflowPolicy, last: bool) -> Command<'static> {
    Command::Insert(Insert {
        body: b"body",
        bounds: QueueBounds {
            messages_max: 10,
            bytes_max: 300,
            overflow,
        },
        origin: Some(Origin {
            client: b"p",
            incarnation: 1,
            number: 2,
            floor: 1,
            after: Some(b"a"),
            last,
        }),
        targets: Vec::new(),
    })
}

fn insert_all() -> Command<'static> {
    let Command::Insert(insert) = insert_shared() else {
        unreachable!("it is one")
    };
    let to_nobody = Insert {
        targets: Vec::new(),
        ..insert.clone()
    };
    Command::InsertAll(vec![insert, to_nobody])
}

/// One command of each kind, with the bytes that the log will always have.
pub(super) fn golden() -> Vec<(Command<'static>, &'static str)> {
    [
        golden_of_sessions(),
        golden_of_wills(),
        golden_of_registrations(),
        golden_of_messages(),
    ]
    .concat()
}

fn golden_of_sessions() -> Vec<(Command<'static>, &'static str)> {
    let (fence, client, filter) = (FENCE, &b"c1"[..], &b"a/#"[..]);
    let attach = Attach {
        client,
        principal: PRINCIPAL,
        clean_start: true,
        create: false,
        expiry_seconds: 60,
        arrived_ms: 300,
        will: None,
        owner: None,
        closed: None,
        latest: None,
        takes_over: true,
    };
    let detach = Command::Detach {
        fence,
        expiry_seconds: Some(9),
        sent_below: 200,
        will: WillEnd::Dropped,
    };
    let new = |subscription_id| NewSubscription {
        filter,
        options: 0x2E,
        subscription_id,
    };
    let subscribe = Command::Subscribe {
        fence,
        subscriptions: vec![new(0), new(300)],
    };
    let filters = vec![filter, b"b"];
    vec![
        (
            Command::Attach(attach),
            "01180002633111111111111111111111111111111111 0100 0000003c ac02 00 00 00 00 01",
        ),
        (detach, "0119000263310304 01 09 c801 00"),
        (
            Command::SetOffline {
                client,
                registration: None,
                will: WillEnd::PublishedUnlessBack,
            },
            "011a00026331 00 02",
        ),
        (Command::Expire { client }, "010400026331"),
        (
            Command::RemoveEnded {
                incarnation: 300,
                through: Some(filter),
            },
            "011e ac02 01 0003612f23",
        ),
        (
            subscribe,
            "011b000263310304 02 0003612f23 2e 00 0003612f23 2e ac02",
        ),
        (
            Command::Unsubscribe {
                fence,
                filters: filters.clone(),
            },
            "011c000263310304 02 0003612f23 000162",
        ),
        (
            Command::Confirm { fence, filters },
            "011d000263310304 02 0003612f23 000162",
        ),
    ]
}

fn golden_of_registrations() -> Vec<(Command<'static>, &'static str)> {
    let client = &b"c1"[..];
    let attach = Attach {
        client,
        principal: PRINCIPAL,
        clean_start: true,
        create: false,
        expiry_seconds: 60,
        arrived_ms: 300,
        will: None,
        owner: Some(NodeSession {
            node: NodeId(200),
            number: 3,
        }),
        closed: None,
        latest: None,
        takes_over: true,
    };
    let after_fence = Attach {
        closed: Some(300),
        latest: Some(Attachment {
            incarnation: 7,
            epoch: 8,
        }),
        ..attach
    };
    let with_will = Attach {
        will: Some(NewWill {
            delay_seconds: 5,
            body: b"bye",
        }),
        ..attach
    };
    let release = Command::SetOffline {
        client,
        registration: Some(7),
        will: WillEnd::Published,
    };
    let leave = Command::Unregister {
        client,
        registration: 7,
    };
    let keep = |registration| {
        Command::StoreSession(StoreSession {
            client,
            principal: PRINCIPAL,
            registration,
        })
    };
    vec![
        (
            keep(None),
            "01160002633111111111111111111111111111111111 00 00",
        ),
        (
            keep(Some(7)),
            "01160002633111111111111111111111111111111111 01 07",
        ),
        (
            Command::Attach(attach),
            "01180002633111111111111111111111111111111111 0100 0000003c ac02 00 01 c801 03 00 00 01",
        ),
        (
            Command::Attach(with_will),
            "01180002633111111111111111111111111111111111 0100 0000003c ac02 01 00000005 03627965 \
             01 c801 03 00 00 01",
        ),
        (
            Command::Attach(after_fence),
            "01180002633111111111111111111111111111111111 0100 0000003c ac02 00 01 c801 03 01 ac02 01 07 08 01",
        ),
        (release, "011a00026331 01 07 01"),
        (leave, "011400026331 07"),
    ]
}

fn golden_of_wills() -> Vec<(Command<'static>, &'static str)> {
    let (fence, client) = (FENCE, &b"c1"[..]);
    let with_will = Attach {
        client,
        principal: PRINCIPAL,
        clean_start: true,
        create: false,
        expiry_seconds: 60,
        arrived_ms: 300,
        will: Some(NewWill {
            delay_seconds: 5,
            body: b"bye",
        }),
        owner: None,
        closed: None,
        latest: None,
        takes_over: true,
    };
    let detach_with_will = |will| Command::Detach {
        fence,
        expiry_seconds: None,
        sent_below: 0,
        will,
    };
    let leave_will = |end| Command::EndWill {
        client,
        number: 300,
        end,
    };
    vec![
        (
            Command::Attach(with_will),
            "01180002633111111111111111111111111111111111 0100 0000003c ac02 01 00000005 03627965 \
             00 00 00 01",
        ),
        (
            detach_with_will(WillEnd::Published),
            "0119000263310304 00 00 01",
        ),
        (
            detach_with_will(WillEnd::PublishedUnlessBack),
            "0119000263310304 00 00 02",
        ),
        (leave_will(WillEnd::Dropped), "011000026331 ac02 00"),
        (leave_will(WillEnd::Published), "011000026331 ac02 01"),
        (
            leave_will(WillEnd::PublishedUnlessBack),
            "011000026331 ac02 02",
        ),
        (
            Command::HoldWill {
                client,
                number: 300,
            },
            "015400026331 ac02",
        ),
        (
            Command::ClaimWill {
                client,
                number: 300,
            },
            "015600026331 ac02",
        ),
        (
            Command::ForgetWill {
                client,
                number: 300,
            },
            "011100026331 ac02",
        ),
        (Command::Erase, "0120"),
        (Command::Load { page: b"p" }, "01300170"),
        (Command::FinishLoad, "0131"),
        (Command::PauseExpiry, "0159"),
        (Command::ResumeExpiry, "015a"),
    ]
}

fn golden_of_messages() -> Vec<(Command<'static>, &'static str)> {
    let fence = FENCE;
    let mark = Command::Mark {
        fence,
        sequence: 5,
        mark: Mark::Released,
    };
    let packet = Qos2Packet {
        fence,
        id: 1,
        checksum: 7,
    };
    vec![
        (
            insert(),
            "0108 04626f6479 0000000a ac02 01 01 000170 01 02 01 01 01 00026331 03 05 09 01 07",
        ),
        (
            insert_shared(),
            "0108 04626f6479 0000000a ac02 01 00 01 00026331 03 05 19 01 07 \
             000a 2473686172652f672f61 06",
        ),
        (
            insert_all(),
            "0121 02 04626f6479 0000000a ac02 01 00 01 00026331 03 05 19 01 07 \
             000a 2473686172652f672f61 06 04626f6479 0000000a ac02 01 00 00",
        ),
        (
            part(OverflowPolicy::RefusePublisher, true),
            "0108 04626f6479 0000000a ac02 02 01 000170 01 02 01 03 000161 00",
        ),
        (
            part(OverflowPolicy::DropOldest, false),
            "0108 04626f6479 0000000a ac02 00 01 000170 01 02 01 02 000161 00",
        ),
        (
            Command::TakeShared(TakeShared {
                fence,
                filter: b"$share/g/a",
                messages_max: 258,
            }),
            "0117000263310304 000a 2473686172652f672f61 0102",
        ),
        (
            Command::Acknowledge { fence, below: 5 },
            "0109000263310304 05",
        ),
        (
            Command::AcknowledgeKeepingMarks(Acknowledged { fence, below: 5 }),
            "0149000263310304 05",
        ),
        (
            Command::AcknowledgeAll(vec![Acknowledged { fence, below: 5 }; 2]),
            "0148 02 000263310304 05 000263310304 05",
        ),
        (
            Command::Qos2Steps(vec![Command::Publishing { fence, id: 258 }; 2]),
            "0155 02 0b000263310304 0102 0b000263310304 0102",
        ),
        (mark, "010a000263310304 05 0100"),
        (
            Command::Publishing { fence, id: 258 },
            "010b000263310304 0102",
        ),
        (
            Command::PublishingAgain(packet),
            "0146000263310304 0001 00000007",
        ),
        (
            Command::PublishRefused(packet),
            "0147000263310304 0001 00000007",
        ),
        (
            Command::PublishReceived { fence, id: 1 },
            "010c000263310304 0001",
        ),
        (
            Command::PublishReleased { fence, id: 1 },
            "010d000263310304 0001",
        ),
    ]
}
