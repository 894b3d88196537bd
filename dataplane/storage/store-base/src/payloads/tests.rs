use std::ops::ControlFlow;

use tessera_shard::StepBudget;
use tessera_tenancy::{TenantId, encode_hex};

use super::apply::{LEASE_MS, REMOVED_PARTS_MAX};
use super::form::{Head, PART_BYTES, PayloadId, Row};
use super::*;
use crate::{MemoryRows, Writer};

const TENANT: TenantId = TenantId::from_bytes([7; 16]);
const PARTS: usize = REMOVED_PARTS_MAX + 2;

#[derive(Default)]
struct World {
    rows: MemoryRows,
    now_ms: u64,
    due_ms: Option<u64>,
}

fn content() -> Vec<u8> {
    let bytes = (0..=250).cycle();
    bytes.take((PARTS - 1) * PART_BYTES + 5).collect()
}

fn payload() -> PayloadRef {
    PayloadRef {
        id: PayloadId::new([1, 2, 3]),
        bytes: u32::try_from(content().len()).unwrap(),
    }
}

impl World {
    fn payloads(&mut self) -> PayloadRows<'_> {
        PayloadRows {
            rows: &mut self.rows,
            tenant: TENANT,
            now_ms: self.now_ms,
            due_ms: &mut self.due_ms,
        }
    }

    fn with_parts(is_accepted: impl Fn(u16) -> bool) -> Self {
        let (mut world, id, content) = (Self::default(), payload().id, content());
        for (index, bytes) in (0..).zip(content.chunks(PART_BYTES)) {
            if is_accepted(index) {
                world
                    .payloads()
                    .put_part(&Part { id, index, bytes })
                    .unwrap();
            }
        }
        world
    }

    fn read(&self) -> Option<Vec<u8>> {
        let mut reader = PayloadReader::new(TENANT, payload());
        loop {
            if let ControlFlow::Break(read) = reader
                .step(&self.rows, &mut StepBudget::of_rows(1))
                .unwrap()
            {
                return read;
            }
        }
    }

    /// Returns the number of commands.
    fn remove_all_due(&mut self) -> usize {
        std::iter::from_fn(|| self.payloads().remove_due().unwrap().then_some(())).count()
    }

    fn passes_check(&self, references: usize) -> bool {
        let mut check = PayloadsCheck::default();
        (0..references).for_each(|_| check.add_reference(payload()));
        let mut rows = self.rows.0.iter();
        rows.all(|(key, value)| check.add_row(key, value).is_some()) && check.is_complete()
    }
}

#[test]
fn a_payload_stays_while_a_message_refers_to_it_and_is_then_removed_in_steps() {
    let mut world = World::with_parts(|_| true);
    assert!(world.payloads().renew(payload()).unwrap());
    for _ in 0..2 {
        world.payloads().add_reference(payload()).unwrap();
    }
    world.now_ms += 10 * LEASE_MS;
    world.payloads().remove_reference(payload()).unwrap();
    assert_eq!(world.remove_all_due(), 0);
    assert!(world.read() == Some(content()));
    world.due_ms = None;
    world.payloads().remove_reference(payload()).unwrap();
    assert_eq!(world.due_ms, Some(LEASE_MS));
    assert!(world.payloads().remove_due().unwrap());
    assert!(
        !world.payloads().renew(payload()).unwrap(),
        "some parts are gone"
    );
    assert!(world.read().is_none() && world.passes_check(0));
    assert_eq!(world.remove_all_due(), 1);
    assert!(world.rows.0.is_empty());
}

#[test]
fn no_message_can_refer_to_a_payload_with_a_refused_part_and_its_rest_is_removed() {
    for refused in (0..).take(PARTS) {
        let mut world = World::with_parts(|index| index != refused);
        assert!(!world.payloads().renew(payload()).unwrap());
        world.now_ms = LEASE_MS - 1;
        assert_eq!(world.remove_all_due(), 0);
        world.now_ms = LEASE_MS;
        world.remove_all_due();
        assert!(world.rows.0.is_empty());
    }
}

#[test]
fn a_command_that_names_a_payload_renews_its_lease() {
    let mut world = World::with_parts(|_| true);
    world.now_ms = 5;
    assert!(world.payloads().renew(payload()).unwrap());
    assert_eq!(
        first_payload_due(&world.rows, TENANT).unwrap(),
        Some(5 + LEASE_MS)
    );
}

#[test]
fn a_backup_needs_every_part_and_every_reference() {
    let mut world = World::with_parts(|_| true);
    world.payloads().add_reference(payload()).unwrap();
    assert_eq!(
        [0, 1, 2].map(|count| world.passes_check(count)),
        [false, true, false]
    );
    for key in world.rows.0.clone().into_keys() {
        let value = world.rows.0.remove(&key).unwrap();
        assert!(!world.passes_check(1));
        world.rows.0.insert(key, value);
    }
}

#[test]
fn the_stored_forms_are_golden() {
    let id = PayloadId::new([1, 2, 3]);
    let id_hex = "000000000000000100000000000000020000000000000003";
    for (row, golden) in [
        (
            Row::Due {
                lease_end_ms: 9,
                id,
            },
            format!("20010000000000000009{id_hex}"),
        ),
        (Row::Head(id), format!("2002{id_hex}")),
        (Row::Part(id, 4), format!("2002{id_hex}0004")),
    ] {
        let key = row.key(TENANT);
        assert_eq!(encode_hex(&key[16..]), golden);
        assert!(is_payload_key(&key) && Row::parse(&key) == Some(row));
    }
    let head = Head {
        references: 1,
        stored_bytes: 2,
        lease_end_ms: 3,
    };
    assert_eq!(
        encode_hex(&head.encode()),
        "0100000001000000020000000000000003"
    );
    assert_eq!(
        encode_hex(&PayloadRef { id, bytes: 5 }.encode()),
        format!("{id_hex}00000005")
    );
    let mut command = Writer::with_capacity(0);
    Part {
        id,
        index: 4,
        bytes: b"a",
    }
    .write(&mut command);
    assert_eq!(encode_hex(&command.finish()), format!("{id_hex}000461"));
}
