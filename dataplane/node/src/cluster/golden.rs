//! The JSON that members of release 0.5.0 exchange. Its nodes share a cluster with newer ones during an upgrade, so
//! newer ones read it and write it in the same way.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::member_info::MemberInfo;
use super::requests::{MemberRequest, MemberResponse};
use super::status::MemberReport;

/// Nothing is missing after reading, and nothing is renamed or added in writing.
#[track_caller]
fn assert_kept<T: Serialize + DeserializeOwned>(released: &Value) {
    let read: T = serde_json::from_str(&released.to_string()).unwrap();
    assert_eq!(&serde_json::to_value(read).unwrap(), released);
}

#[test]
fn member_info_keeps_the_released_form() {
    for disk in ["ok", "nearly_full", "full", "slow", "damaged"] {
        assert_kept::<MemberInfo>(&json!({
            "version": "0.5.0 (d90abe7f)", "level": 5, "level_max": 6, "roles": ["devices", "dist", "inbox", "retain"],
            "disk": disk, "ready": [u64::MAX, 0, 1, 2],
        }));
    }
}

#[test]
fn requests_and_their_responses_keep_the_released_form() {
    for request in [
        json!({"kind": "greet"}),
        json!({"kind": "status"}),
        json!({"kind": "leave", "node": 1}),
        json!({"kind": "stay", "node": 1}),
        json!({"kind": "remove", "node": u64::MAX}),
        json!({"kind": "move_leader", "range": 2, "node": 1}),
        json!({"kind": "raise_level", "level": 3}),
        json!({"kind": "rotate_key"}),
    ] {
        assert_kept::<MemberRequest>(&json!({"order": request}));
    }
    assert_kept::<MemberRequest>(&json!("report"));
    assert_kept::<MemberRequest>(&json!({"choose_leader": {"shard": 2, "leader": 1}}));
    for step in ["accept", "use", "drop_others"] {
        assert_kept::<MemberRequest>(&json!({"key_step": {"step": step, "key": "key"}}));
    }
    assert_kept::<MemberResponse>(&json!({"Ok": null}));
    assert_kept::<MemberResponse>(&json!({"Err": "why"}));
}

#[test]
fn the_report_of_a_member_keeps_the_released_form() {
    let range = json!({
        "id": "1", "store": "inbox", "first_key": "80", "leader": "2", "voters": ["2"], "learners": ["3"], "bytes": 4,
        "is_placed": true,
    });
    let replica = json!({"range": range, "end_key": "", "term": 5, "committed": 7, "applied": 6});
    assert_kept::<MemberReport>(
        &json!({"connections": 9, "connections_passed_on": 8, "replicas": [replica]}),
    );
}

#[test]
fn the_report_of_a_member_names_its_relays_from_level_4_on() {
    let relayed = json!([{"node": "2", "relay": "3"}]);
    assert_kept::<MemberReport>(
        &json!({"connections": 9, "connections_passed_on": 8, "replicas": [], "relayed": relayed}),
    );
}
