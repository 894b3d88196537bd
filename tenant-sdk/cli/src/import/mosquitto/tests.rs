use tessera_login_methods::password::password_matches;
use tessera_tenancy::{Action, Policy};

use super::super::found::Rights;
use super::*;

const ALICE: &str = "alice:$7$101$o47h7qJIoNeFhYo7$qzkbnPJXssQliytIop7MWSjeqr3fJcZ7E2uIuZuz2NfAMBYpjbMFRs36D42HhjDB8RI+6rKAJ+yrSQ7orV1dxA==";
const BOB: &str = "bob:$6$l5EBJDkY/NR0Zjdu$+jLDLVk8Tu/GzKW0v92C9DwFPq31gEuffDoKJxlPoxdCxCEhe+OoPUcf5k0XRnE7Gmptm1h1BE8/bZdBj1ntjw==";
const CAROL: &str = "carol:$argon2id$v=19$m=64,t=1,p=4$c2FsdHNhbHQ$cIWivas3DgHe/rG6Ssaqhw";

fn passwords(text: &str) -> (Vec<Device>, Vec<Remark>) {
    let found = read_passwords(text);
    (found.devices, found.remarks)
}

fn acl(text: &str) -> (Acl, Vec<Remark>) {
    let mut remarks = Vec::new();
    let acl = Acl::read(text, Version::V2_0, &mut remarks);
    (acl, remarks)
}

fn read_both(passwords: &[u8], acl: &[u8]) -> Found {
    read(Some(passwords), Some(acl), None).unwrap()
}

/// What a user of an ACL file may do: `p` or `s` for each topic, as far as it is allowed.
fn allowed(text: &str, username: &str, topics: &[&str]) -> Vec<String> {
    let statements = acl(text).0.policy(Some(username), &mut Losses::new());
    let username = username.parse().unwrap();
    let policy = Policy::Statements(statements);
    let allows =
        |action, topic: &str| policy.allows(action, &username, b"client", topic.as_bytes());
    let describe = |topic: &&str| {
        let publish = if allows(Action::Publish, topic) {
            "p"
        } else {
            ""
        };
        let subscribe = if allows(Action::Subscribe, topic) {
            "s"
        } else {
            ""
        };
        format!("{topic} {publish}{subscribe}")
    };
    topics.iter().map(describe).collect()
}

#[test]
fn hashes_of_every_version_still_match_their_passwords() {
    let (devices, remarks) = passwords(&[ALICE, BOB, CAROL].join("\n"));
    assert_eq!(remarks, []);
    let expected = [
        ("alice", "secret one"),
        ("bob", "secret two"),
        ("carol", "correct horse"),
    ];
    assert_eq!(devices.len(), expected.len());
    for (device, (username, password)) in devices.iter().zip(expected) {
        assert_eq!(device.username.as_str(), username);
        assert_eq!(device.rights, Rights::Unnamed);
        let Password::Hash(hash) = &device.password else {
            panic!("{device:?}")
        };
        assert!(password_matches(hash, password.as_bytes()), "{username}");
    }
}

#[test]
fn what_cannot_be_imported_is_named_and_the_rest_is_imported() {
    let hash = ALICE.split_once(':').unwrap().1;
    let costly = hash.replace("$101$", "$9999999$");
    let text = format!(
        "# users\n\nplain:secret\nk\u{fffd}che:{hash}\nnothing\nold:$1$a$b\nslow:{costly}\n{ALICE}\n:{hash}\n"
    );
    let (devices, remarks) = passwords(&text);
    assert_eq!(devices.len(), 1);
    let expected = [
        (3, "mosquitto_passwd -U"),
        (4, "is not in UTF-8"),
        (5, "expected `user:hash`"),
        (6, "none of the forms"),
        (7, "must be 1 to 250000, not 9999999"),
        (9, "must have 1 to 256 characters"),
    ];
    assert_eq!(remarks.len(), expected.len(), "{remarks:?}");
    for (remark, (line, says)) in remarks.iter().zip(expected) {
        assert_eq!(remark.location, Location::Line(line));
        assert!(remark.is_loss);
        assert!(remark.text.contains(says), "{}", remark.text);
        assert!(!remark.text.contains("secret"), "{}", remark.text);
    }
}

#[test]
fn the_last_line_of_a_user_counts() {
    let again = BOB.replace("bob:", "alice:");
    let (devices, remarks) = passwords(&format!("{ALICE}\n{again}"));
    assert_eq!(devices.len(), 1);
    assert_eq!(devices[0].location, Location::Line(2));
    assert_eq!(remarks[0].location, Location::Line(1));
    assert!(!remarks[0].is_loss);
}

#[test]
fn rules_allow_what_they_allow_in_mosquitto() {
    let text = "
        topic readwrite anonymous
        user alice
        topic both
        topic read news/#
        topic  write  up/my device
        topic readwrite area/#
        topic deny area/51/#
        user bob
        topic read up/#
        pattern write of/%u/%c/#
        pattern read named-%u/now";
    let topics = [
        "anonymous",
        "both",
        "news/a",
        "up/my device",
        "area/1",
        "area/51/x",
        "of/alice/client/x",
        "of/bob/client/x",
        "of/alice/other/x",
        "named-alice/now",
    ];
    assert_eq!(
        allowed(text, "alice", &topics),
        [
            "anonymous ",
            "both ps",
            "news/a s",
            "up/my device p",
            "area/1 ps",
            "area/51/x ",
            "of/alice/client/x p",
            "of/bob/client/x ",
            "of/alice/other/x ",
            "named-alice/now s",
        ]
    );
    assert_eq!(
        allowed(
            text,
            "bob",
            &["both", "up/a", "of/bob/client/x", "named-bob/now"]
        ),
        ["both ", "up/a s", "of/bob/client/x p", "named-bob/now s"]
    );
    assert_eq!(
        allowed(text, "carol", &["both", "of/carol/client/1"]),
        ["both ", "of/carol/client/1 p"]
    );
}

#[test]
fn what_has_no_equivalent_is_denied_and_named() {
    let text = "user alice
topic a/{username}/b
topic #
topic deny x/{y}/z
topic a#b
topic maybe a b
topics a
pattern read of-%c/x
topic read \u{fffd}";
    let (_, remarks) = acl(text);
    let found: Vec<_> = remarks
        .iter()
        .map(|remark| (remark.location, remark.is_loss))
        .collect();
    let expected = [
        (2, true),
        (4, true),
        (5, true),
        (6, true),
        (7, true),
        (8, true),
        (9, true),
    ];
    assert_eq!(
        found,
        expected.map(|(line, is_loss)| (Location::Line(line), is_loss))
    );
    assert!(
        remarks[1].text.contains("`x/+/z` is denied instead"),
        "{remarks:?}"
    );
    assert_eq!(
        allowed(text, "alice", &["b", "x/{y}/z", "x/y/z", "x/y"]),
        ["b ps", "x/{y}/z ", "x/y/z ", "x/y ps"]
    );
}

#[test]
fn a_denial_that_no_policy_can_hold_denies_everything() {
    let (acl, remarks) = acl("user alice\ntopic a\ntopic readwrite $x/#\ntopic deny $x{y}/z");
    assert_eq!(acl.policy(Some("alice"), &mut Losses::new()).as_slice(), []);
    assert!(
        remarks[0].is_loss && remarks[0].text.contains("left out too"),
        "{remarks:?}"
    );
}

#[test]
fn rules_beyond_the_size_of_a_policy_are_named() {
    let lines = (0..300).map(|number| format!("topic read some/longer/topic/{number}\n"));
    let lines = String::from_iter(lines);
    let (acl, _) = acl(&format!(
        "user alice\n{lines}topic deny some/longer/topic/1"
    ));
    let mut losses = Losses::new();
    let policy = Policy::Statements(acl.policy(Some("alice"), &mut losses));
    let username = "alice".parse().unwrap();
    let allows = |topic: &[u8]| policy.allows(Action::Subscribe, &username, b"c", topic);
    assert!(allows(b"some/longer/topic/0") && !allows(b"some/longer/topic/1"));
    assert!(!allows(b"some/longer/topic/299"));
    let losses = Vec::from_iter(losses);
    assert!(losses[0].contains("has no room") && losses[1].contains("first 128 rules"));
}

#[test]
fn a_mistyped_line_gives_nobody_more() {
    let text = "user alice\ntopic read\ttab\nUser bob\ntopic of-bob\nuser alice\u{a0}\ntopic other";
    let topics = ["tab", "of-bob", "other"];
    assert_eq!(
        allowed(text, "alice", &topics),
        ["tab ", "of-bob ", "other "]
    );
    assert_eq!(acl(text).1.iter().filter(|one| one.is_loss).count(), 3);
}

#[test]
fn users_without_a_password_keep_their_rules_and_patterns_hold_for_all_names() {
    let acl = b"pattern write up/%u\nuser alice\ntopic read a\nuser pump\ntopic read b";
    for passwords in [None, Some(ALICE.as_bytes())] {
        let found = read(passwords, Some(acl), None).unwrap();
        assert!(!found.has_loss(), "{found:?}");
        assert_eq!(
            found.devices[0].password == Password::None,
            passwords.is_none()
        );
        let pump = &found.devices[1];
        assert_eq!(pump.password, Password::None);
        assert_eq!(
            pump.rights.to_string(),
            "allow publish up/{username}; allow subscribe b"
        );
        let for_all = Rights::Statements(found.authority_policy.unwrap());
        assert_eq!(for_all.to_string(), "allow publish up/{username}");
    }
    // The name stays free for an import of the repaired line.
    let found = read_both(b"pump:plain", b"user pump\ntopic a");
    assert!(found.devices.is_empty() && found.has_loss());
}

#[test]
fn the_version_must_be_named_where_it_matters() {
    let acl = Some(&b"pattern read to-%u"[..]);
    let error = read(Some(ALICE.as_bytes()), acl, None).unwrap_err();
    assert!(error.to_string().contains("--mosquitto-version"));
    for (version, topic) in [(Version::V2_0, "to-alice"), (Version::V2_1, "to-%u")] {
        let found = read(Some(ALICE.as_bytes()), acl, Some(version)).unwrap();
        assert_eq!(
            found.devices[0].rights.to_string(),
            format!("allow subscribe {topic}")
        );
        assert!(!found.has_loss());
    }
    assert!(read(None, acl, Some(Version::V2_0)).unwrap().has_loss());
}

/// A password file in which each user has the password of alice.
fn password_file<'a>(names: impl IntoIterator<Item = &'a str>) -> Vec<u8> {
    let lines = names
        .into_iter()
        .map(|name| ALICE.replacen("alice", name, 1) + "\n");
    lines.collect::<String>().into_bytes()
}

#[test]
fn any_visible_user_name_is_imported_with_its_rules() {
    let names = ["Pump Station 4", "küche", "jane+iot", "a#b", "site/7"];
    let acl = names
        .map(|name| format!("user {name}\ntopic write a\n"))
        .concat();
    let found = read_both(&password_file(names), acl.as_bytes());
    assert_eq!((found.remarks, found.acl_remarks), (vec![], vec![]));
    assert_eq!(found.devices.len(), names.len());
    for (device, name) in found.devices.iter().zip(names) {
        assert_eq!(device.username.as_str(), name);
        assert_eq!(device.rights.to_string(), "allow publish a");
    }
}

#[test]
fn a_user_name_does_not_widen_a_pattern() {
    let text = "pattern write up/%u/#\npattern read to-%u\npattern read all\nuser +\ntopic own";
    let topics = ["up/site/7/x", "up/site/8/x", "to-site/7", "all", "own"];
    assert_eq!(
        allowed(text, "site/7", &topics),
        [
            "up/site/7/x p",
            "up/site/8/x ",
            "to-site/7 s",
            "all s",
            "own "
        ]
    );
    for name in ["a/+", "a/#", "a/{client_id}"] {
        let topics = ["up/a/client/x", "to-a/client"];
        assert_eq!(
            allowed(text, name, &topics),
            ["up/a/client/x ", "to-a/client "]
        );
    }
    assert_eq!(allowed(text, "+", &["all", "own"]), ["all ", "own ps"]);
    let denying = "pattern #\npattern deny not-%u";
    assert_eq!(allowed(denying, "{a}", &["not-{a}"]), ["not-{a} "]);
}

#[test]
fn users_with_equal_rules_share_one_policy() {
    let acl = b"pattern write up/%u
        user a\ntopic read x\ntopic read y
        user b\ntopic read y\ntopic read x\ntopic read x
        user c\ntopic read x";
    let found = read_both(&password_file(["a", "b", "c", "d", "e"]), acl);
    let names: Vec<_> = found
        .devices
        .iter()
        .map(|one| one.rights.policy_name())
        .collect();
    let [Some(a), Some(b), None, Some(d), Some(e)] = names[..] else {
        panic!("{names:?}")
    };
    assert!(a == b && d == e && a != d, "{names:?}");
    assert!(a.parse::<tessera_tenancy::ObjectName>().is_ok());
}

#[test]
fn the_largest_groups_get_the_shared_policies_that_a_tenant_has_room_for() {
    let group = |user: usize| (user / 2).min(199);
    let names: Vec<String> = (0..410).map(|user| format!("u{user}")).collect();
    let acl = (0..410).map(|user| format!("user u{user}\ntopic t{}\n", group(user)));
    let acl: String = acl.collect();
    let found = read_both(
        &password_file(names.iter().map(String::as_str)),
        acl.as_bytes(),
    );
    let policies = found
        .devices
        .iter()
        .filter_map(|one| one.rights.policy_name());
    assert_eq!(
        policies.collect::<std::collections::BTreeSet<_>>().len(),
        128
    );
    assert!(found.devices[409].rights.policy_name().is_some());
}

#[test]
fn a_widened_deny_also_holds_for_a_name_with_several_levels() {
    let text = "pattern readwrite #\npattern deny %u-%c/secret";
    assert_eq!(
        allowed(text, "a", &["a-client/secret"]),
        ["a-client/secret "]
    );
    assert_eq!(
        allowed(text, "a/b", &["a/b-client/secret"]),
        ["a/b-client/secret "]
    );
}

#[test]
fn an_empty_password_file_is_no_success() {
    let found = read(Some(b"# users\n"), None, None).unwrap();
    assert!(found.remarks[0].is_loss && found.remarks[0].text.contains("contains no users"));
}
