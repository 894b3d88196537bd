//! The names, policies and forms of integrations.

use proptest::prelude::*;

use super::*;
use crate::node_request::{NodeRequestKind, NodeResponse};

const ID: ObjectId = ObjectId::from_bytes([0; 16]);

fn name() -> DeviceUsername {
    username(&"archive".parse().unwrap())
}

#[test]
fn reserved_names_are_golden_and_name_their_integration() {
    for (name, end) in [
        (consumer_client_id(ID, 15), "-15"),
        (dead_letter_client_id(ID), "-dead-letters"),
        (dead_letter_topic(ID), "/dead-letters"),
        (share_group(ID), ""),
    ] {
        assert_eq!(name, format!("$integration-{ID}{end}"));
        assert_eq!(owner_of(name.as_bytes()), Some(ID));
    }
    assert_eq!(name().as_str(), "$integration-archive");
    assert_eq!(owner_of(b"$integration-test"), None);
}

#[test]
fn only_the_flag_makes_a_credential_managed() {
    let policy = policy(ID, &["a".to_owned()], Direction::In).unwrap();
    let mut record = CredentialRecord::new(name(), policy);
    assert_eq!(manager_of(&record), None);
    let ordinary = serde_json::to_string(&record).unwrap();
    assert!(!ordinary.contains(r#""integration""#));
    record.integration = true;
    assert_eq!(manager_of(&record), Some(ID));
    let managed = serde_json::to_string(&record).unwrap();
    assert!(managed.ends_with(r#","integration":true}"#));
}

#[test]
fn a_policy_covers_filters_with_braces_and_long_ones() {
    let long = (0..16).map(|at| format!("site/{at}/{}/+", "x".repeat(900)));
    for filters in [vec!["site/{username}/{x".to_owned()], long.collect()] {
        let policy = policy(ID, &filters, Direction::Out).unwrap();
        let may = |action, topics: &str| policy.allows(action, &name(), b"c", topics.as_bytes());
        for filter in &filters {
            assert!(may(Action::SubscribeShared, filter) && !may(Action::Publish, filter));
        }
        assert!(may(Action::Publish, &dead_letter_topic(ID)));
        assert!(!may(Action::Subscribe, "site/#"));
    }
}

#[test]
fn the_wire_forms_are_golden() {
    let request = format!(r#"{{"kind":"backlog","integration":"{ID}"}}"#);
    let read: NodeRequestKind = serde_json::from_str(&request).unwrap();
    assert_eq!(serde_json::to_string(&read).unwrap(), request);
    let response =
        r#"{"kind":"backlog","messages":1,"bytes":2,"oldest_ms":3,"dropped":4,"dead_letters":5}"#;
    let read: NodeResponse = serde_json::from_str(response).unwrap();
    let counted = response.replace('}', r#","acknowledged":0,"set_aside":0}"#);
    assert_eq!(serde_json::to_string(&read).unwrap(), counted);
    let stamp: Stamp = "1f-2-0 17 3 annphone 1".parse().unwrap();
    assert_eq!((stamp.id.as_str(), stamp.time_ms), ("1f-2-0", 17));
    assert_eq!(stamp.username.as_deref(), Some("ann"));
    assert_eq!(stamp.client_id.as_deref(), Some("phone 1"));
    let queued: Stamp = "1f-2-0-q0 17 0 ".parse().unwrap();
    assert!(queued.was_qos_0() && !stamp.was_qos_0());
    for bad in ["", "a 1 0", "a x 0 ", "a 1 4 ann", "a 1 1 é"] {
        assert_eq!(bad.parse::<Stamp>(), Err(StampError));
    }
}

proptest! {
    #[test]
    fn a_stamp_reads_back(
        time_ms: u64,
        username in proptest::option::of(".+"),
        client_id in proptest::option::of(".+"),
    ) {
        let stamp = Stamp { id: "a-1".to_owned(), time_ms, username, client_id };
        prop_assert_eq!(stamp.to_string().parse::<Stamp>(), Ok(stamp));
    }
}
