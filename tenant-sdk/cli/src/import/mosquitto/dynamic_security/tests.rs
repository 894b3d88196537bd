use serde_json::{Value, json};
use tessera_login_methods::password::password_matches;

use super::*;

/// mosquitto 2.0.11 has written it, after commands of `mosquitto_ctrl`.
const MADE: &[u8] = include_bytes!("made-by-2.0.11.json");
const HASH: &str = "$argon2id$v=19$m=64,t=1,p=4$c2FsdHNhbHQ$cIWivas3DgHe/rG6Ssaqhw";

/// A role whose rules are `TYPE allow|deny TOPIC`, the highest priority first.
fn role(name: &str, rules: &[&str]) -> Value {
    let acl = |(at, rule): (usize, &&str)| {
        let [kind, effect, topic] = Vec::from_iter(rule.split(' '))[..] else {
            panic!("{rule}")
        };
        let kind = match kind {
            "send" => "publishClientSend",
            "receive" => "publishClientReceive",
            "literal" => "subscribeLiteral",
            _ => "subscribePattern",
        };
        json!({"acltype": kind, "topic": topic, "allow": effect == "allow", "priority": 999 - at})
    };
    let acls = Vec::from_iter(rules.iter().enumerate().map(acl).rev());
    json!({"rolename": name, "acls": acls})
}

fn file(rules: &[&str]) -> Value {
    json!({
        "defaultACLAccess": {"publishClientReceive": true, "unsubscribe": true},
        "clients": [{"username": "d", "encoded_password": HASH, "roles": [{"rolename": "r"}]}],
        "roles": [role("r", rules)],
    })
}

/// What the only client may do, and all losses.
fn rights(file: &Value) -> (String, String) {
    let found = read(file.to_string().as_bytes(), None).unwrap();
    let remarks = found.remarks.iter().chain(&found.acl_remarks);
    let losses = remarks.filter(|remark| remark.is_loss);
    let losses = Vec::from_iter(losses.map(|remark| remark.text.as_str()));
    (found.devices[0].rights.to_string(), losses.join("\n"))
}

#[test]
fn a_real_file_gives_passwords_and_rights_and_names_what_has_no_counterpart() {
    let error = read(MADE, None).unwrap_err();
    assert!(error.to_string().contains("--mosquitto-version"));
    let found = read(MADE, Some(Version::V2_1)).unwrap();
    let sensor = "allow publish up/#; allow subscribe down/# own/{username}/#; deny publish up/admin/#; deny subscribe_shared #";
    let described = |device: &Device| format!("{}: {}", device.username, device.rights);
    assert_eq!(
        Vec::from_iter(found.devices.iter().map(described)),
        [
            "admin: allow subscribe # $SYS/#; deny subscribe_shared # $SYS/#",
            "dashboard: allow subscribe #; deny subscribe up/secret/#; deny subscribe_shared #",
            "gate: allow publish ok/#; allow subscribe news/+; deny subscribe_shared #",
            "nopassword: nothing",
            "pinned: allow connect pin-1",
            &format!("s1: {sensor}"),
            &format!("s2: {sensor}"),
        ]
    );
    assert!(found.devices[5].rights.policy_name().is_some());
    for device in &found.devices[1..] {
        let Password::Hash(hash) = &device.password else {
            assert_eq!(device.username.as_str(), "nopassword");
            continue;
        };
        let password = format!("secret {}", device.username);
        assert!(password_matches(hash, password.as_bytes()), "{password}");
    }
    let remarks = Vec::from_iter(found.remarks.iter().chain(&found.acl_remarks));
    for (text, is_loss) in [
        ("\"retired\" is disabled", false),
        ("role \"admin\", publishClientSend \"$CONTROL/", true),
        ("role \"no-secrets\", unsubscribePattern", true),
        ("anonymousGroup \"sensors\"", true),
    ] {
        let is_meant = |remark: &&Remark| remark.text.contains(text) && remark.is_loss == is_loss;
        assert!(remarks.iter().any(is_meant), "{text}: {remarks:#?}");
    }
}

#[test]
fn the_first_rule_that_matches_decides_or_the_device_may_do_less() {
    let check = |rules: &[&str], expected: &str, loss: &str| {
        let (rights, losses) = rights(&file(rules));
        assert_eq!(rights, expected, "{rules:?}");
        let is_named = losses.contains(loss) && losses.is_empty() == loss.is_empty();
        assert!(is_named, "{rules:?}: {losses}");
    };
    check(&["send deny a/#", "send allow a/b"], "nothing", "");
    check(
        &["send allow a/#", "send deny a/b"],
        "allow publish a/#",
        "",
    );
    check(
        &["send allow a/b", "send deny a/#", "send allow #"],
        "allow publish # a/b; deny publish a/#",
        "the deny of `a/#` wins over the allow of `a/b`",
    );
    check(&["send deny a/%u", "send allow a/d"], "nothing", "");
    check(
        &["send deny a/%c", "send allow a/d"],
        "allow publish a/d; deny publish a/{client_id}",
        "",
    );
    check(
        &[
            "pattern allow +/b/#",
            "receive allow a/+/c",
            "receive deny #",
        ],
        "allow subscribe a/b/c; deny subscribe_shared #",
        "",
    );
    check(&["receive allow #"], "nothing", "");
    check(
        &["pattern allow #", "literal deny #"],
        "allow subscribe #; deny subscribe #",
        "no topic of `#` can be read",
    );
    check(
        &["send deny a/{x}", "send allow a/#", "send allow {x}"],
        "allow publish a/#; deny publish a/+",
        "the rule is left out",
    );
    let many = Vec::from_iter((0..200).map(|number| format!("send allow topic/number/{number}")));
    let many = Vec::from_iter(many.iter().map(String::as_str));
    assert!(rights(&file(&many)).1.contains("its first 128 rules"));
    assert!(rights(&file(&many[..100])).1.contains("has no room"));
}

#[test]
fn own_roles_come_before_groups_and_each_by_priority_and_name() {
    let mut file = file(&[]);
    let (yes, no) = (role("yes", &["send allow a"]), role("no", &["send deny a"]));
    file["roles"] = json!([yes, no]);
    let link = |name, priority| json!({"rolename": name, "priority": priority});
    let group = |name, priority| {
        let member = json!({"username": "d", "priority": priority});
        json!({"groupname": name, "roles": [link(name, 99)], "clients": [member]})
    };
    for (own, groups, is_allowed) in [
        (vec![link("no", 1), link("yes", 2)], vec![], true),
        (vec![link("yes", 1), link("no", 1)], vec![], false),
        (vec![link("yes", 0)], vec![group("no", 9)], true),
        (vec![], vec![group("no", 1), group("yes", 2)], true),
        (vec![], vec![group("yes", 1), group("no", 1)], false),
    ] {
        (file["clients"][0]["roles"], file["groups"]) = (json!(own), json!(groups));
        assert_eq!(rights(&file).0 != "nothing", is_allowed, "{file}");
    }
}

#[test]
fn defaults_count_last_and_a_tied_client_keeps_the_topics_of_its_identifier() {
    let mut file = file(&["send deny a", "pattern allow c/%c"]);
    file["defaultACLAccess"]["publishClientSend"] = true.into();
    file["clients"][0]["clientid"] = "one".into();
    assert_eq!(
        rights(&file).0,
        "allow connect one; allow publish #; allow subscribe c/one; deny publish a; deny subscribe_shared #"
    );
}

#[test]
fn a_role_without_wildcards_keeps_only_the_topics_that_it_names() {
    let mut file = file(&[
        "pattern allow parcels/#",
        "pattern allow news",
        "literal allow +",
    ]);
    file["roles"][0]["allowwildcardsubs"] = false.into();
    let (rights, losses) = rights(&file);
    assert_eq!(rights, "allow subscribe news; deny subscribe_shared #");
    assert!(losses.contains("within `parcels/#`") && losses.contains("allowwildcardsubs"));
}

#[test]
fn a_group_is_open_only_to_those_who_may_join_every_group() {
    let check = |rules: &[&str]| rights(&file(rules));
    let exact = |rights: &str| (rights.to_owned(), String::new());
    assert_eq!(
        check(&["pattern allow $share/+/up/#"]),
        exact("allow subscribe_shared up/#")
    );
    assert_eq!(
        check(&["pattern allow $share/+/up/#", "pattern allow up/#"]),
        exact("allow subscribe up/#")
    );
    assert_eq!(
        check(&["pattern deny $share/#", "pattern allow #"]),
        exact("allow subscribe #; deny subscribe_shared #")
    );
    let (rights, losses) = check(&["pattern allow $share/workers/up/#"]);
    assert!(
        rights == "nothing" && losses.contains("\"$share/+/up/#\""),
        "{losses}"
    );
}

#[test]
fn clients_with_the_same_roles_share_their_statements_and_remarks() {
    let mut file = file(&["send allow a/b", "send deny a/#", "send allow #"]);
    let client = |number| json!({"username": format!("d{number}"), "roles": [{"rolename": "r"}]});
    file["clients"] = (0..1_000).map(client).collect();
    let found = read(file.to_string().as_bytes(), None).unwrap();
    assert_eq!(found.remarks.len(), 1);
    assert!(found.remarks[0].text.starts_with("d0, and 999 more"));
    let address = |device: &Device| {
        let Rights::NewPolicy { statements, .. } = &device.rights else {
            panic!("{device:?}")
        };
        statements.as_slice().as_ptr()
    };
    assert_eq!(address(&found.devices[0]), address(&found.devices[999]));
}

#[test]
fn what_may_restrict_a_client_is_not_passed_over() {
    let refusal =
        |file: &Value| format!("{:#}", read(file.to_string().as_bytes(), None).unwrap_err());
    let mut unknown = file(&[]);
    unknown["clients"][0]["Disabled"] = true.into();
    assert!(refusal(&unknown).contains("`Disabled`"));
    assert!(refusal(&file(&["send allow a", "send deny a"])).contains("twice"));
}

#[test]
fn each_option_refuses_the_file_of_the_other() {
    assert!(read(b"alice:$6$salt$hash", None).is_err() && read(b"{}", None).is_err());
    let error = super::super::read(Some(MADE), None, None).unwrap_err();
    assert!(error.to_string().contains("--dynamic-security"));
}
