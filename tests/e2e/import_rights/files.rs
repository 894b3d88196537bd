//! Generates the files from a seed. They have few levels, so that rules often meet.

use std::collections::BTreeSet;

use serde_json::{Value, json};

pub(super) const PASSWORD: &str = "secret one";
pub(super) const HASH: &str = "$7$101$o47h7qJIoNeFhYo7$qzkbnPJXssQliytIop7MWSjeqr3fJcZ7E2uIuZuz2NfAMBYpjbMFRs36D42HhjDB8RI+6rKAJ+yrSQ7orV1dxA==";
/// One name is a level of the rules, and one has two levels.
pub(super) const USERS: [&str; 3] = ["ann", "b", "s/1"];
/// Has a password only in mosquitto, and no rules of its own.
pub(super) const STRANGER: &str = "stranger";
/// May publish everything. Only mosquitto's files have it.
pub(super) const PUBLISHER: &str = "publisher";

const FILTERS: [&str; 14] = [
    "#", "#", "a/#", "a/#", "b/#", "a/+", "+/b", "+/+", "a", "a/b", "b/a", "a/b/#", "a/+/b",
    "$app/#",
];
const PATTERNS: [&str; 7] = [
    "a/%u", "a/%u/#", "%u/#", "b/%c", "a/%c/#", "a/to-%u", "b/to-%c",
];
const GROUPS: [&str; 4] = ["+", "+", "+", "g"];

/// The files of one installation.
pub(super) struct Case {
    /// By the options of the import. The first has the rules.
    pub(super) imported: Vec<(&'static str, String)>,
    /// The same with [`PUBLISHER`] and [`STRANGER`].
    pub(super) served: Vec<(&'static str, String)>,
    /// Those of all rules, without a group.
    pub(super) filters: BTreeSet<&'static str>,
}

impl Case {
    pub(super) fn rules_contain(&self, text: &str) -> bool {
        self.imported[0].1.contains(text)
    }
}

struct Generator {
    state: u64,
    filters: BTreeSet<&'static str>,
}

pub(super) fn acl(seed: u64) -> Case {
    let mut random = Generator::new(seed);
    let mut lines = Vec::new();
    for user in USERS {
        lines.push(format!("user {user}"));
        for _ in 0..random.below(4) {
            lines.push(format!("topic {}{}", random.access(), random.filter(10)));
        }
    }
    for _ in 0..random.below(4) {
        lines.push(format!("pattern {}{}", random.access(), random.filter(2)));
    }
    if random.one_in(5) {
        lines.push(format!("pattern #\npattern deny {}", random.filter(4)));
        random.filters.insert("#");
    }
    // With a user that has no password, the policy for certificates must be exact too.
    let rules = lines.join("\n") + "\nuser certified\n";
    let passwords = |names: &[&str]| {
        let lines = Vec::from_iter(names.iter().map(|name| format!("{name}:{HASH}\n")));
        lines.concat()
    };
    let served = format!(
        "{rules}user {PUBLISHER}\ntopic write #\ntopic write $app/#\ntopic write $other/#\n"
    );
    let all = passwords(&USERS) + &passwords(&[STRANGER, PUBLISHER]);
    Case {
        imported: vec![("acl", rules), ("passwords", passwords(&USERS))],
        served: vec![("acl", served), ("passwords", all)],
        filters: random.filters,
    }
}

pub(super) fn dynamic_security(seed: u64) -> Case {
    let mut random = Generator::new(seed);
    let clients = USERS.map(|name| {
        let mut client = client(name, &random.role_links());
        match random.below(10) {
            0 => client["clientid"] = "c1".into(),
            1 => client["clientid"] = name.into(),
            2 => client["disabled"] = true.into(),
            _ => {}
        }
        client
    });
    let groups = ["g0", "g1"].map(|name| {
        let members = USERS.iter().filter_map(|name| {
            let member = json!({"username": name, "priority": random.below(2)});
            random.one_in(3).then_some(member)
        });
        let members = Vec::from_iter(members);
        json!({"groupname": name, "clients": members, "roles": random.role_links()})
    });
    let mut file = json!({
        "defaultACLAccess": {
            "publishClientSend": random.one_in(12),
            "publishClientReceive": !random.one_in(3),
            "subscribe": random.one_in(12),
            "unsubscribe": true,
        },
        "clients": clients,
        "groups": groups,
        "roles": (["r0", "r1", "r2"].map(|name| random.role(name))),
    });
    let imported = file.to_string();
    let send = |topic| json!({"acltype": "publishClientSend", "topic": topic, "allow": true});
    let role = json!({"rolename": PUBLISHER, "acls": (["#", "$app/#", "$other/#"].map(send))});
    let publisher = client(PUBLISHER, &[json!({"rolename": PUBLISHER})]);
    file["roles"].as_array_mut().unwrap().push(role);
    file["clients"].as_array_mut().unwrap().push(publisher);
    Case {
        imported: vec![("dynamic-security", imported)],
        served: vec![("dynamic-security", file.to_string())],
        filters: random.filters,
    }
}

fn client(name: &str, roles: &[Value]) -> Value {
    let parts = Vec::from_iter(HASH.split('$'));
    json!({"username": name, "iterations": 101, "salt": parts[3], "password": parts[4], "roles": roles})
}

impl Generator {
    const fn new(seed: u64) -> Self {
        Self {
            state: seed,
            filters: BTreeSet::new(),
        }
    }

    /// `SplitMix64`, which no update of a library changes.
    fn below(&mut self, bound: usize) -> usize {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.state ^ (self.state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        usize::try_from(mixed >> 40).unwrap() % bound
    }

    fn one_in(&mut self, count: usize) -> bool {
        self.below(count) == 0
    }

    fn pick(&mut self, texts: &[&'static str]) -> &'static str {
        texts[self.below(texts.len())]
    }

    /// One in so many has a variable.
    fn filter(&mut self, count: usize) -> &'static str {
        let list: &[_] = if self.one_in(count) {
            &PATTERNS
        } else {
            &FILTERS
        };
        let filter = self.pick(list);
        self.filters.insert(filter);
        filter
    }

    fn access(&mut self) -> &'static str {
        self.pick(&["", "read ", "write ", "readwrite ", "deny "])
    }

    fn role_links(&mut self) -> Vec<Value> {
        let links = ["r0", "r1", "r2"].into_iter().filter_map(|name| {
            let link = json!({"rolename": name, "priority": self.below(2)});
            self.one_in(2).then_some(link)
        });
        links.collect()
    }

    fn role(&mut self, name: &str) -> Value {
        let (mut acls, mut seen) = (Vec::new(), BTreeSet::new());
        for _ in 0..=self.below(4) {
            let kind = self.pick(&[
                "publishClientSend",
                "publishClientReceive",
                "subscribeLiteral",
                "subscribePattern",
                "subscribePattern",
            ]);
            let mut topic = self.filter(4).to_owned();
            if kind == "subscribePattern" && self.one_in(4) {
                topic = format!("$share/{}/{topic}", self.pick(&GROUPS));
            } else if kind.starts_with("subscribe") && self.one_in(15) {
                topic = format!("$share/{}", self.pick(&["#", "g/#"]));
            }
            let (allow, priority) = (!self.one_in(4), self.below(3));
            if seen.insert((kind, topic.clone())) {
                acls.push(
                    json!({"acltype": kind, "topic": topic, "allow": allow, "priority": priority}),
                );
            }
        }
        json!({"rolename": name, "acls": acls, "allowwildcardsubs": !self.one_in(10)})
    }
}
