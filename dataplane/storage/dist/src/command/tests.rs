use proptest::prelude::*;
use tessera_tenancy::{decode_hex, encode_hex};

use super::*;
use crate::route::Route;
use crate::testing::{route, routes, transient};

fn add(routes: &[Route], owner: OwnerEpoch) -> Command {
    let routes = routes.iter().map(|route| {
        let name = RouteName::new(&route.filter, &route.receiver);
        (name, route.options)
    });
    Command::AddRoutes {
        routes: routes.collect(),
        owner,
    }
}

fn remove(routes: &[Route], owner: OwnerEpoch) -> Command {
    let routes = routes.iter();
    Command::RemoveRoutes {
        routes: routes
            .map(|route| RouteName::new(&route.filter, &route.receiver))
            .collect(),
        owner,
    }
}

#[test]
fn commands_are_encoded_as_the_table_says() {
    let route = route("a", transient(10, 11));
    let identity = "000000150261000001000000000000000a000000000000000b";
    let (routes, owner) = ([route.clone(), route], OwnerEpoch(13));
    let head = "000000000000000d00000002";
    let watcher = TenantWatcher {
        node: NodeId(10),
        token: 11,
    };
    for (command, expected) in [
        (
            Command::OpenNodeSession {
                node: NodeId(10),
                incarnation: Incarnation(3),
                number_min: 2,
                is_remote: false,
            },
            "0101000000000000000a00000000000000030000000000000002".to_owned(),
        ),
        (
            Command::RemoveEndedRoutes {
                node: NodeId(10),
                limit: 500,
            },
            "0104000000000000000a000001f4".to_owned(),
        ),
        (
            Command::SetLease {
                session: NodeSession {
                    node: NodeId(10),
                    number: 11,
                },
                is_long: true,
            },
            "010d000000000000000a000000000000000b01".to_owned(),
        ),
        (
            Command::EndNodeSession {
                session: NodeSession {
                    node: NodeId(10),
                    number: 11,
                },
                term: 12,
            },
            "0105000000000000000a000000000000000b000000000000000c".to_owned(),
        ),
        (
            add(&routes, owner),
            format!("0108{head}{identity}01{identity}01"),
        ),
        (
            remove(&routes, owner),
            format!("0109{head}{identity}{identity}"),
        ),
        (
            Command::OpenNodeSession {
                node: NodeId(10),
                incarnation: Incarnation(3),
                number_min: 2,
                is_remote: true,
            },
            "010a000000000000000a00000000000000030000000000000002".to_owned(),
        ),
        (
            Command::Watch(watcher),
            "010b000000000000000a000000000000000b".to_owned(),
        ),
        (
            Command::Unwatch(watcher),
            "010c000000000000000a000000000000000b".to_owned(),
        ),
        (Command::EraseTenant, "0120".to_owned()),
    ] {
        let bytes = command.encode();
        assert_eq!(encode_hex(&bytes), expected);
        assert_eq!(Command::decode(&bytes), Ok(command));
    }
}

#[test]
fn what_an_earlier_version_wrote_is_read() {
    let route = [route("a", transient(10, 11))];
    let identity = "000000150261000001000000000000000a000000000000000b";
    let owner = OwnerEpoch(13);
    for (stored, command) in [
        (format!("0102{identity}01"), add(&route, OwnerEpoch::NONE)),
        (format!("0103{identity}"), remove(&route, OwnerEpoch::LAST)),
        (
            format!("0106000000000000000d{identity}01"),
            add(&route, owner),
        ),
        (
            format!("0107000000000000000d{identity}"),
            remove(&route, owner),
        ),
    ] {
        let bytes = decode_hex(&stored).unwrap();
        assert_eq!(Command::decode(&bytes), Ok(command));
    }
}

#[test]
fn replies_are_encoded_as_the_table_says() {
    for (reply, expected) in [
        (Reply::Done, "0101"),
        (Reply::Opened { number: 11 }, "0102000000000000000b"),
        (
            Reply::Removed {
                routes: 500,
                more: true,
            },
            "0103000001f401",
        ),
        (Reply::Refused(Refusal::SessionEnded), "018001"),
        (Reply::Refused(Refusal::Superseded), "018002"),
        (Reply::Refused(Refusal::TooLong), "018003"),
        (Reply::Refused(Refusal::Malformed), "018004"),
    ] {
        assert_eq!(encode_hex(&reply.encode()), expected);
        assert_eq!(Reply::decode(&reply.encode()), Ok(reply));
    }
}

#[test]
fn another_version_or_ordinal_is_not_read() {
    for bytes in [
        &b""[..],
        b"\x01",
        b"\x02\x01",
        b"\x01\x00",
        b"\x01\x7f",
        b"\x01\x80\x05",
    ] {
        assert!(Command::decode(bytes).is_err(), "{bytes:?}");
        assert!(Reply::decode(bytes).is_err(), "{bytes:?}");
    }
}

proptest! {
    #[test]
    fn route_commands_read_back(
        routes in prop::collection::vec(routes(), 0..4),
        owner: u64,
    ) {
        let owner = OwnerEpoch(owner);
        for command in [add(&routes, owner), remove(&routes, owner)] {
            prop_assert_eq!(Command::decode(&command.encode()), Ok(command));
        }
    }

    #[test]
    fn no_cut_or_longer_command_is_read(route in routes(), cut in any::<prop::sample::Index>()) {
        let routes = [route];
        for command in [add(&routes, OwnerEpoch(1)), remove(&routes, OwnerEpoch(1))] {
            let mut bytes = command.encode();
            let cut_at = cut.index(bytes.len());
            prop_assert!(Command::decode(&bytes[..cut_at]).is_err());
            bytes.push(0);
            prop_assert!(Command::decode(&bytes).is_err());
        }
    }

    #[test]
    fn any_bytes_that_decode_encode_to_themselves(
        ordinal in prop::sample::select(vec![0, 1, 4, 5, 8, 9, 10_u8]),
        body in prop::collection::vec(prop_oneof![Just(0_u8), any::<u8>()], 0..40),
    ) {
        let bytes = [&[1, ordinal], &*body].concat();
        if let Ok(command) = Command::decode(&bytes) {
            prop_assert_eq!(command.encode(), bytes);
        }
    }
}
