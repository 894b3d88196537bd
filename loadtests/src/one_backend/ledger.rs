//! Compares the rows of the table with the messages that were acknowledged.

use std::collections::{BTreeSet, HashMap};

use serde::{Deserialize, Serialize};

use super::customers::Tenant;

/// The node has acknowledged the messages of one device whose numbers are below `messages`.
#[derive(Debug, Clone)]
pub(super) struct Acknowledged {
    pub(super) tenant: Tenant,
    pub(super) device: &'static str,
    pub(super) messages: u64,
}

/// The first three columns are Tessera's. The others come from the payload.
#[derive(Debug, Clone, Deserialize)]
pub(super) struct Row {
    tenant: String,
    tenant_id: String,
    device: String,
    /// The slug of the tenant whose device has sent it.
    sender: String,
    number: u64,
}

#[derive(Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Ledger {
    pub(super) acknowledged: u64,
    /// A device sends a message again if its acknowledgement was lost. That is allowed.
    pub(super) repeated: u64,
    pub(super) missing: Finding,
    in_wrong_tenant: Finding,
    out_of_order: Finding,
    never_sent: Finding,
}

/// Messages that have one fault.
#[derive(Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Finding {
    pub(super) count: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    first: Option<String>,
}

impl Ledger {
    /// `rows` are in the order in which they were inserted.
    pub(super) fn of(devices: &[Acknowledged], rows: &[Row]) -> Self {
        let mut ledger = Self::default();
        let by_name = devices.iter().enumerate();
        let by_name: HashMap<_, _> = by_name
            .map(|(at, one)| ((one.tenant.slug.as_str(), one.device), at))
            .collect();
        let mut found = vec![BTreeSet::new(); devices.len()];
        for row in rows {
            let describe = || format!("{row:?}");
            let at = by_name.get(&(row.sender.as_str(), row.device.as_str()));
            let Some(&at) = at.filter(|at| row.number < devices[**at].messages) else {
                ledger.never_sent.add(describe);
                continue;
            };
            let (tenant, numbers) = (&devices[at].tenant, &mut found[at]);
            if (&row.tenant, &row.tenant_id) != (&tenant.slug, &tenant.id) {
                ledger.in_wrong_tenant.add(describe);
            } else if !numbers.insert(row.number) {
                ledger.repeated += 1;
            } else if numbers.last() != Some(&row.number) {
                ledger.out_of_order.add(describe);
            }
        }
        for (one, numbers) in devices.iter().zip(found) {
            ledger.acknowledged += one.messages;
            for number in (0..one.messages).filter(|number| !numbers.contains(number)) {
                let describe = || format!("{number} of {} in {}", one.device, one.tenant.slug);
                ledger.missing.add(describe);
            }
        }
        ledger
    }

    pub(super) fn violations(&self) -> impl Iterator<Item = String> {
        let findings = [
            ("missing", &self.missing),
            ("in the wrong tenant", &self.in_wrong_tenant),
            ("out of order", &self.out_of_order),
            ("never sent", &self.never_sent),
        ];
        findings.into_iter().filter_map(|(fault, finding)| {
            let (count, first) = (finding.count, finding.first.as_ref()?);
            Some(format!("Messages {fault}: {count}. The first is {first}."))
        })
    }
}

impl Finding {
    fn add(&mut self, describe: impl FnOnce() -> String) {
        self.count += 1;
        self.first.get_or_insert_with(describe);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A device in `a` has sent three messages. Each row is its tenant, the tenant's id, and a number.
    fn check(rows: &[(&str, &str, u64)], expected: [u64; 4]) {
        let (slug, id) = ("a".to_owned(), "1".to_owned());
        let device = Acknowledged {
            tenant: Tenant { slug, id },
            device: "pump",
            messages: 3,
        };
        let row = |&(tenant, id, number): &(&str, &str, u64)| Row {
            tenant: tenant.to_owned(),
            tenant_id: id.to_owned(),
            device: "pump".to_owned(),
            sender: "a".to_owned(),
            number,
        };
        let of = Ledger::of(&[device], &Vec::from_iter(rows.iter().map(row)));
        let faults = expected.iter().filter(|count| **count > 0).count();
        assert_eq!(of.violations().count(), faults, "{of:?}");
        let found = [
            of.missing,
            of.in_wrong_tenant,
            of.out_of_order,
            of.never_sent,
        ];
        assert_eq!(found.map(|finding| finding.count), expected, "{rows:?}");
    }

    #[test]
    fn each_fault_is_found_and_a_repetition_is_none() {
        let [first, second, third] = [0, 1, 2].map(|number| ("a", "1", number));
        check(&[first, second, first, third], [0, 0, 0, 0]);
        check(&[first, second], [1, 0, 0, 0]);
        check(&[first, ("b", "1", 1), third], [1, 1, 0, 0]);
        check(&[first, second, third, ("a", "2", 2)], [0, 1, 0, 0]);
        check(&[first, third, second], [0, 0, 1, 0]);
        check(&[first, second, third, ("a", "1", 3)], [0, 0, 0, 1]);
    }
}
