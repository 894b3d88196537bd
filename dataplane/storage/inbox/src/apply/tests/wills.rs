//! Wills, from CONNECT until they are removed.

use super::*;
use crate::bounds::{WILL_GRACE_MS, WILLS_MAX};
use crate::command::NewWill;
use crate::scan::{due_wills, first_will_due};
use crate::will::DueWill;
use crate::will::WillPosition;

/// A session that is stored for ten seconds, or none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kept {
    Stored,
    Not,
}

const ACME: u8 = 1;

impl World {
    /// Attaches with a will; what came of it and the will's number.
    fn attach_with_will(
        &mut self,
        client: &str,
        kept: Kept,
        clean_start: bool,
        delay_seconds: u32,
        payload: &str,
    ) -> (AttachOutcome, u64) {
        let body = body(payload, None);
        let will = NewWill {
            delay_seconds,
            body: &body,
        };
        let (outcome, number) = self.attach_again(client, kept, clean_start, Some(will));
        (outcome, number.unwrap())
    }

    fn attach_again(
        &mut self,
        client: &str,
        kept: Kept,
        clean_start: bool,
        will: Option<NewWill<'_>>,
    ) -> (AttachOutcome, Option<u64>) {
        self.attach_by(Attach {
            client: client.as_bytes(),
            principal: OWN,
            clean_start,
            create: kept == Kept::Stored,
            expiry_seconds: if kept == Kept::Stored { 10 } else { 0 },
            arrived_ms: u64::MAX,
            will,
            owner: None,
            closed: None,
            latest: None,
            takes_over: true,
        })
    }

    fn attach_by(&mut self, attach: Attach<'_>) -> (AttachOutcome, Option<u64>) {
        let reply = self.apply(tenant(ACME), &Command::Attach(attach));
        check_invariants(&self.rows);
        let Reply::Attach { outcome, will, .. } = reply else {
            panic!("{reply:?}")
        };
        (outcome, will)
    }

    /// Ends a connection that has a stored session or none.
    fn leave(&mut self, client: &str, outcome: AttachOutcome, number: u64, end: WillEnd) {
        let command = match outcome {
            AttachOutcome::Owned {
                incarnation, epoch, ..
            } => Command::Detach {
                fence: Fence {
                    client: client.as_bytes(),
                    incarnation,
                    epoch,
                },
                expiry_seconds: None,
                sent_below: 0,
                will: end,
            },
            AttachOutcome::Absent => Command::EndWill {
                client: client.as_bytes(),
                number,
                end,
            },
            AttachOutcome::OtherPrincipal
            | AttachOutcome::TooManyConnections
            | AttachOutcome::TooManySessions
            | AttachOutcome::Changed(_)
            | AttachOutcome::Elsewhere { .. } => panic!("{outcome:?}"),
        };
        self.apply(tenant(ACME), &command);
        check_invariants(&self.rows);
    }

    fn due(&self) -> Vec<DueWill> {
        due_wills(
            &self.rows,
            tenant(ACME),
            &WillPosition::default(),
            self.time_ms,
            100,
        )
        .unwrap()
    }

    fn due_payloads(&self) -> Vec<String> {
        let due = self.due();
        due.iter().map(|will| text(&will.message.payload)).collect()
    }

    /// Milliseconds until the first will is due.
    fn due_in(&self) -> Option<u64> {
        let due_ms = first_will_due(&self.rows, tenant(ACME)).unwrap()?;
        Some(due_ms.saturating_sub(self.time_ms))
    }

    fn wills(&self) -> usize {
        rows_of(self, |row| matches!(row, Row::Will { .. }))
    }
}

#[test]
fn a_will_waits_for_its_delay_or_the_end_of_its_session() {
    for (kept, delay_seconds, due_in) in [
        (Kept::Stored, 0, 0),
        (Kept::Stored, 4, 4_000),
        (Kept::Stored, 3_600, 10_000),
        (Kept::Not, 0, 0),
        (Kept::Not, 4, 0),
    ] {
        let mut world = World::new();
        let (outcome, number) = world.attach_with_will("c", kept, false, delay_seconds, "bye");
        assert_eq!(world.due_in(), None, "its connection lives");
        world.leave("c", outcome, number, WillEnd::Published);
        assert_eq!(world.due_in(), Some(due_in), "{kept:?} {delay_seconds}");
        world.time_ms += due_in;
        let due = world.due();
        assert_eq!(text(&due[0].message.payload), "bye");
        assert_eq!((due[0].number.0, due[0].writer), (number, OWN));
        let forget = Command::ForgetWill {
            client: b"c",
            number,
        };
        for _ in 0..2 {
            assert_eq!(world.apply(tenant(ACME), &forget), Reply::Done);
            check_invariants(&world.rows);
            assert_eq!((world.wills(), world.due_in()), (0, None));
        }
    }
}

#[test]
fn a_farewell_drops_the_will() {
    for kept in [Kept::Stored, Kept::Not] {
        let mut world = World::new();
        let (outcome, number) = world.attach_with_will("c", kept, false, 0, "bye");
        world.leave("c", outcome, number, WillEnd::Dropped);
        assert_eq!((world.wills(), world.due_in()), (0, None));
    }
}

#[test]
fn a_client_that_resumes_its_session_within_the_delay_cancels_its_will() {
    let mut world = World::new();
    let (outcome, number) = world.attach_with_will("c", Kept::Stored, false, 4, "bye");
    world.leave("c", outcome, number, WillEnd::Published);
    world.time_ms += 3_999;
    world.attach_again("c", Kept::Stored, false, None);
    assert_eq!((world.wills(), world.due_in()), (0, None));
}

#[test]
fn a_client_that_is_back_after_the_delay_does_not_stop_its_will() {
    let mut world = World::new();
    let (outcome, number) = world.attach_with_will("c", Kept::Stored, false, 4, "bye");
    world.leave("c", outcome, number, WillEnd::Published);
    world.time_ms += 4_000;
    world.attach_again("c", Kept::Stored, false, None);
    assert_eq!(world.due_payloads(), ["bye"]);
}

#[test]
fn a_client_is_back_from_its_connect_on_even_if_the_command_is_late() {
    let mut world = World::new();
    let (outcome, number) = world.attach_with_will("c", Kept::Stored, false, 4, "bye");
    world.leave("c", outcome, number, WillEnd::Published);
    let left_ms = world.time_ms;
    world.time_ms += 60_000;
    for (away_ms, is_back) in [(3_999, true), (4_000, false)] {
        let mut world = world.clone();
        let (outcome, _) = world.attach_by(Attach {
            client: b"c",
            principal: OWN,
            clean_start: false,
            create: true,
            expiry_seconds: 10,
            arrived_ms: left_ms + away_ms,
            will: None,
            owner: None,
            closed: None,
            latest: None,
            takes_over: true,
        });
        let is_resumed = matches!(outcome, AttachOutcome::Owned { resumed: true, .. });
        assert!(is_resumed, "it had lasted until then");
        assert_eq!(world.due().is_empty(), is_back, "{away_ms}");
    }
}

#[test]
fn a_will_without_a_delay_comes_though_its_connection_ended_after_the_next_one_came() {
    let mut world = World::new();
    let (outcome, number) = world.attach_with_will("c", Kept::Stored, false, 0, "bye");
    let arrived_ms = world.time_ms;
    world.time_ms += 10;
    world.leave("c", outcome, number, WillEnd::Published);
    world.attach_by(Attach {
        client: b"c",
        principal: OWN,
        clean_start: false,
        create: true,
        expiry_seconds: 10,
        arrived_ms,
        will: None,
        owner: None,
        closed: None,
        latest: None,
        takes_over: true,
    });
    assert_eq!(world.due_payloads(), ["bye"]);
}

#[test]
fn setting_a_client_offline_decides_about_its_will() {
    for (end, due_in) in [(WillEnd::Published, Some(0)), (WillEnd::Dropped, None)] {
        for kept in [Kept::Stored, Kept::Not] {
            let mut world = World::new();
            world.attach_with_will("c", kept, false, 0, "bye");
            let release = Command::SetOffline {
                client: b"c",
                registration: None,
                will: end,
            };
            world.apply(tenant(ACME), &release);
            check_invariants(&world.rows);
            assert_eq!(world.due_in(), due_in, "{end:?} {kept:?}");
        }
    }
}

#[test]
fn a_node_that_was_taken_for_failed_still_decides_about_a_will() {
    for (end, delay_seconds, due_in) in [
        (WillEnd::Published, 0, Some(0)),
        (WillEnd::Published, 3, Some(3_000)),
        (WillEnd::Dropped, 0, None),
    ] {
        let mut world = World::new();
        let (_, number) = world.attach_with_will("c", Kept::Stored, false, delay_seconds, "bye");
        let release = Command::SetOffline {
            client: b"c",
            registration: None,
            will: WillEnd::PublishedUnlessBack,
        };
        world.apply(tenant(ACME), &release);
        assert_eq!(world.due_in(), Some(WILL_GRACE_MS));
        let leave = Command::EndWill {
            client: b"c",
            number,
            end,
        };
        world.apply(tenant(ACME), &leave);
        check_invariants(&world.rows);
        assert_eq!(world.due_in(), due_in, "{end:?} {delay_seconds}");
    }
}

#[test]
fn the_end_of_a_session_ends_every_delay() {
    let mut world = World::new();
    let (outcome, number) = world.attach_with_will("c", Kept::Stored, false, 9, "old");
    world.leave("c", outcome, number, WillEnd::Published);
    world.attach_with_will("c", Kept::Stored, true, 9, "new");
    assert_eq!(world.due_payloads(), ["old"]);
    assert_eq!(world.wills(), 2);
}

#[test]
fn a_takeover_publishes_a_will_unless_it_has_a_delay_and_the_session_goes_on() {
    for (kept, clean_start, delay_seconds, due) in [
        (Kept::Stored, false, 0, 1),
        (Kept::Stored, false, 1, 0),
        (Kept::Stored, true, 0, 1),
        (Kept::Stored, true, 1, 1),
        (Kept::Not, false, 0, 1),
        (Kept::Not, false, 1, 1),
    ] {
        let mut world = World::new();
        let (outcome, number) = world.attach_with_will("c", kept, false, delay_seconds, "old");
        world.attach_again("c", kept, clean_start, None);
        assert_eq!(
            world.due().len(),
            due,
            "{kept:?} {clean_start} {delay_seconds}"
        );
        // The former connection's own end comes late and changes nothing.
        let before = world.wills();
        world.leave("c", outcome, number, WillEnd::Dropped);
        assert_eq!(world.wills(), before);
    }
}

#[test]
fn a_client_that_comes_back_before_its_node_is_missed_has_no_will() {
    for (kept, clean_start) in [
        (Kept::Stored, false),
        (Kept::Stored, true),
        (Kept::Not, true),
    ] {
        let mut world = World::new();
        world.attach_with_will("c", kept, false, 0, "bye");
        world.attach_by(Attach {
            client: b"c",
            principal: OWN,
            clean_start,
            create: kept == Kept::Stored,
            expiry_seconds: if kept == Kept::Stored { 10 } else { 0 },
            arrived_ms: u64::MAX,
            will: None,
            owner: None,
            closed: None,
            latest: None,
            takes_over: false,
        });
        assert_eq!((world.wills(), world.due_in()), (0, None), "{kept:?}");
    }
}

#[test]
fn a_will_of_a_process_that_is_gone_waits_for_the_client_to_be_back() {
    for (kept, delay_seconds) in [(Kept::Stored, 0), (Kept::Stored, 3), (Kept::Not, 0)] {
        let mut world = World::new();
        world.attach_with_will("c", kept, false, delay_seconds, "bye");
        let release = Command::SetOffline {
            client: b"c",
            registration: None,
            will: WillEnd::PublishedUnlessBack,
        };
        for _ in 0..2 {
            world.apply(tenant(ACME), &release);
            check_invariants(&world.rows);
            assert_eq!(world.due_in(), Some(WILL_GRACE_MS), "{kept:?}");
        }
        for clean_start in [false, true] {
            let mut back = world.clone();
            back.time_ms += WILL_GRACE_MS - 1;
            back.attach_again("c", kept, clean_start, None);
            assert_eq!((back.wills(), back.due_in()), (0, None), "{kept:?}");
        }
        world.time_ms += WILL_GRACE_MS;
        world.attach_again("c", kept, true, None);
        assert_eq!(world.due_payloads(), ["bye"]);
    }
}

#[test]
fn a_longer_delay_is_not_shortened_by_the_servers_going_away() {
    let mut world = World::new();
    world.attach_with_will("c", Kept::Stored, false, 8, "bye");
    world.apply(
        tenant(ACME),
        &Command::SetOffline {
            client: b"c",
            registration: None,
            will: WillEnd::PublishedUnlessBack,
        },
    );
    assert_eq!(world.due_in(), Some(8_000));
    world.attach_again("c", Kept::Stored, true, None);
    assert_eq!(world.due_payloads(), ["bye"], "its session has ended");
}

#[test]
fn another_principal_neither_takes_the_session_nor_touches_its_will() {
    let mut world = World::new();
    world.attach_with_will("c", Kept::Stored, false, 0, "bye");
    let before = world.rows.clone();
    let outcome = world.attach_as(tenant(ACME), "c", OTHER, true, 10);
    assert_eq!(outcome, AttachOutcome::OtherPrincipal);
    assert_eq!(world.rows, before);
}

#[test]
fn wills_that_nobody_publishes_are_bounded() {
    let mut world = World::new();
    for at in 0..WILLS_MAX + 5 {
        world.attach_with_will("c", Kept::Not, false, 0, &at.to_string());
        assert!(world.wills() <= WILLS_MAX);
    }
    assert_eq!(world.due_payloads().len(), WILLS_MAX - 1);
    assert_eq!(world.due_payloads()[0], "5", "the oldest went");
}

#[test]
fn a_will_that_is_published_again_is_queued_once() {
    let mut world = World::new();
    let (reader, _) = world.attach(tenant(ACME), "reader", false);
    let (outcome, number) = world.attach_with_will("c", Kept::Not, false, 0, "bye");
    world.leave("c", outcome, number, WillEnd::Published);
    let will = world.due().remove(0);
    let origin = will.origin();
    let body = body("bye", None);
    let insert = Command::Insert(Insert {
        body: &body,
        bounds: ROOMY,
        origin: Some(Origin {
            client: origin.client.as_bytes(),
            incarnation: origin.incarnation.0,
            number: origin.number,
            floor: origin.floor,
            after: None,
            last: true,
        }),
        targets: vec![target("reader", reader.incarnation, Qos::AtLeastOnce)],
    });
    world.apply(tenant(ACME), &insert);
    world.apply(tenant(ACME), &insert);
    assert_eq!(world.queue(&reader).len(), 1);
    let publishers = |world: &World| rows_of(world, |row| matches!(row, Row::Publisher { .. }));
    assert_eq!(publishers(&world), 1);
    let forget = Command::ForgetWill {
        client: b"c",
        number,
    };
    world.apply(tenant(ACME), &forget);
    // Another node may not have heard that it was forgotten.
    let again = world.apply(tenant(ACME), &insert);
    assert_eq!(again, Reply::Inserted(vec![InsertOutcome::Duplicate]));
    assert_eq!((world.queue(&reader).len(), publishers(&world)), (1, 0));
}

#[test]
fn a_will_of_one_tenant_is_not_anothers() {
    let mut world = World::new();
    let (outcome, number) = world.attach_with_will("c", Kept::Stored, false, 0, "bye");
    let beta = world.attach(tenant(2), "c", false).0;
    world.apply(
        tenant(2),
        &Command::SetOffline {
            client: b"c",
            registration: None,
            will: WillEnd::PublishedUnlessBack,
        },
    );
    let forget = Command::ForgetWill {
        client: b"c",
        number,
    };
    world.apply(tenant(2), &forget);
    assert_eq!((world.wills(), beta.tenant), (1, tenant(2)));
    world.leave("c", outcome, number, WillEnd::Published);
    assert_eq!(world.due_payloads(), ["bye"]);
    assert!(
        due_wills(
            &world.rows,
            tenant(2),
            &WillPosition::default(),
            u64::MAX,
            9
        )
        .unwrap()
        .is_empty()
    );
}

#[test]
fn a_held_will_is_not_due_and_no_failure_of_its_node_cancels_it() {
    for kept in [Kept::Stored, Kept::Not] {
        for is_failure_noticed in [false, true] {
            let mut world = World::new();
            let (outcome, number) = world.attach_with_will("c", kept, false, 0, "bye");
            let client = b"c";
            world.apply(tenant(ACME), &Command::HoldWill { client, number });
            check_invariants(&world.rows);
            assert_eq!((world.due_in(), world.wills()), (None, 1));
            if is_failure_noticed {
                world.leave("c", outcome, number, WillEnd::PublishedUnlessBack);
                assert_eq!(world.due_in(), Some(0));
            }
            world.attach_by(Attach {
                client,
                principal: OWN,
                clean_start: true,
                create: false,
                expiry_seconds: 0,
                arrived_ms: u64::MAX,
                will: None,
                owner: None,
                closed: None,
                latest: None,
                takes_over: false,
            });
            assert_eq!(
                world.due_payloads(),
                ["bye"],
                "{kept:?} {is_failure_noticed}"
            );
        }
    }
}

#[test]
fn a_late_attach_cancels_a_due_will_only_until_it_is_claimed() {
    let ends = [(WillEnd::Published, 2), (WillEnd::PublishedUnlessBack, 0)];
    for (end, delay_seconds) in ends {
        for is_claim_first in [false, true] {
            let mut world = World::new();
            let (outcome, number) =
                world.attach_with_will("c", Kept::Stored, false, delay_seconds, "bye");
            world.leave("c", outcome, number, end);
            let (client, arrived_ms) = (b"c", world.time_ms);
            world.time_ms += world.due_in().unwrap();
            assert!(world.due()[0].is_cancellable);
            let claim = Command::ClaimWill { client, number };
            if is_claim_first {
                assert_eq!(world.apply(tenant(ACME), &claim), Reply::Done);
                check_invariants(&world.rows);
                assert!(!world.due()[0].is_cancellable);
            }
            world.attach_by(Attach {
                client,
                principal: OWN,
                clean_start: false,
                create: true,
                expiry_seconds: 60,
                arrived_ms,
                will: None,
                owner: None,
                closed: None,
                latest: None,
                takes_over: false,
            });
            let is_published = world.apply(tenant(ACME), &claim) == Reply::Done;
            assert_eq!(is_published, is_claim_first, "{end:?}");
            assert_eq!(world.due().len(), usize::from(is_claim_first), "{end:?}");
        }
    }
}

#[test]
fn a_will_keeps_its_time_in_a_conversion_and_its_client_can_still_cancel_it() {
    let mut world = World::new();
    let (outcome, number) = world.attach_with_will("c", Kept::Stored, false, 5, "gone");
    world.leave("c", outcome, number, WillEnd::Published);
    let due_ms = world.time_ms + 5_000;
    let (mut world, spread) = world.divided(tenant(ACME));
    let home = spread.partition_of(b"c");
    assert_eq!(first_will_due(&world.rows, home).unwrap(), Some(due_ms));
    let due = due_wills(&world.rows, home, &WillPosition::default(), due_ms, 1).unwrap();
    assert_eq!(text(&due[0].message.payload), "gone");
    world.attach(home, "c", false);
    assert_eq!(first_will_due(&world.rows, home).unwrap(), None);
}
