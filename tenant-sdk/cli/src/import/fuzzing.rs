//! What must hold for every file that is imported. The fuzz target `import` runs it.

#![allow(clippy::unwrap_used, reason = "a broken invariant must panic")]

use std::collections::BTreeSet;
use std::sync::LazyLock;

use clap::Parser as _;
use tessera_login_methods::password::check_hash;
use tessera_tenancy::{Action, Policy};

use super::found::{Device, Found, Location, Password, Rights};
use super::{emqx, mosquitto, text};

const HASH: &str = "$7$101$o47h7qJIoNeFhYo7$qzkbnPJXssQliytIop7MWSjeqr3fJcZ7E2uIuZuz2NfAMBYpjbMFRs36D42HhjDB8RI+6rKAJ+yrSQ7orV1dxA==";
/// The users that an ACL file is applied to.
const USERS: [&str; 5] = ["alice", "a/b", "jo+e", "%c", "$d"];
const CLIENT: &str = "client";
/// Lines of an ACL file whose topics are tried. Each is tried against all lines.
const LINES_TRIED_MAX: usize = 12;

#[derive(clap::Parser)]
struct EmqxLine {
    #[command(flatten)]
    options: emqx::Options,
}

static EMQX_LINES: LazyLock<[EmqxLine; 2]> = LazyLock::new(|| {
    ["emqx", "emqx --namespace one --algorithm pbkdf2-sha256"]
        .map(|line| EmqxLine::parse_from(line.split(' ')))
});

/// The input is the kind of a file, and the file. Returns whether all of it is imported.
pub(crate) fn check(input: &[u8]) -> bool {
    let Some((&kind, file)) = input.split_first() else {
        return false;
    };
    if let Ok(found) = mosquitto::dynamic_security::read(file, None) {
        check_devices(&found.devices);
    }
    let found = read(kind, file);
    let text = text::decode(file);
    let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    let windows: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let Some(found) = found else { return false };
    let again = read(kind, &windows).unwrap();
    assert_eq!(again.devices, found.devices, "the encoding matters");
    assert_eq!(
        (&again.remarks, &again.acl_remarks),
        (&found.remarks, &found.acl_remarks)
    );
    check_devices(&found.devices);
    match kind % 4 {
        0 => check_all_lines_are_named(&text, &found),
        1 => found
            .devices
            .iter()
            .for_each(|device| check_rights(&text, device)),
        // Quotes may be doubled, and may hold line ends.
        _ if text.contains('"') => {}
        _ => found
            .devices
            .iter()
            .for_each(|device| check_line(&text, device)),
    }
    !found.has_loss()
}

fn read(kind: u8, file: &[u8]) -> Option<Found> {
    match kind % 4 {
        0 => mosquitto::read(Some(file), None, None).ok(),
        1 => {
            let passwords = USERS.map(|user| format!("{user}:{HASH}\n")).concat();
            let version = Some(mosquitto::Version::V2_0);
            mosquitto::read(Some(passwords.as_bytes()), Some(file), version).ok()
        }
        kind => emqx::read(file, &EMQX_LINES[usize::from(kind - 2)].options).ok(),
    }
}

/// The control plane refuses a whole request with a repeated name or an unusable hash.
fn check_devices(devices: &[Device]) {
    let names: BTreeSet<&str> = devices
        .iter()
        .map(|device| device.username.as_str())
        .collect();
    assert_eq!(names.len(), devices.len());
    for device in devices {
        match &device.password {
            Password::Hash(hash) => check_hash(hash).unwrap(),
            Password::Plain(plain) => assert!(!plain.is_empty()),
            Password::None => {}
        }
    }
}

/// Each line of a password file becomes one login or one remark.
fn check_all_lines_are_named(text: &str, found: &Found) {
    let mut named: Vec<Location> = found.devices.iter().map(|device| device.location).collect();
    named.extend(found.remarks.iter().map(|remark| remark.location));
    named.retain(|location| *location != Location::WholeFile);
    named.sort();
    assert!(
        named
            .into_iter()
            .eq(text::lines(text).map(|(number, _)| Location::Line(number)))
    );
}

/// The line that is reported for a user has that user's name.
fn check_line(text: &str, device: &Device) {
    if let Location::Line(number) = device.location {
        let line = text.lines().nth(number - 1).unwrap();
        assert!(
            line.contains(device.username.as_str()),
            "{device:?} is not in {line:?}"
        );
    }
}

/// The device may do nothing that mosquitto refuses. The topics that are tried are made from the filters of the file.
fn check_rights(acl: &str, device: &Device) {
    let (Rights::Statements(statements) | Rights::NewPolicy { statements, .. }) = &device.rights
    else {
        panic!("{device:?} has no rules");
    };
    let (policy, user) = (Policy::Statements(statements.clone()), &device.username);
    let rules = rules_of(acl, user.as_str());
    let filters = rules
        .iter()
        .flatten()
        .take(LINES_TRIED_MAX)
        .map(|(_, filter)| filter);
    for topic in filters.map(|filter| filter.replace(['+', '#'], "x")) {
        for (action, access) in [(Action::Publish, "write"), (Action::Subscribe, "read")] {
            if policy.allows(action, user, CLIENT.as_bytes(), topic.as_bytes()) {
                assert!(
                    mosquitto_allows(&rules, access, &topic),
                    "{user} may {access} {topic:?}"
                );
            }
        }
    }
}

/// The kinds of access and the filters of a user: those of its `topic` lines, and those of the `pattern` lines.
type Rules<'a> = [Vec<(&'a str, String)>; 2];

fn rules_of<'a>(acl: &'a str, user: &str) -> Rules<'a> {
    let split = |line: &'a str| {
        line.split_once(' ')
            .map(|(word, rest)| (word, rest.trim_ascii_start()))
    };
    let (mut topics, mut patterns, mut is_own) = (Vec::new(), Vec::new(), false);
    for (keyword, rest) in text::lines(acl).filter_map(|(_, line)| split(line)) {
        let (access, filter) = split(rest).unwrap_or(("readwrite", rest));
        match keyword {
            "user" => is_own = rest == user,
            "topic" if is_own => topics.push((access, filter.to_owned())),
            "pattern" if !user.contains(['+', '#']) => {
                let parts: Vec<_> = filter
                    .split("%u")
                    .map(|part| part.replace("%c", CLIENT))
                    .collect();
                patterns.push((access, parts.join(user)));
            }
            _ => {}
        }
    }
    [topics, patterns]
}

/// The `topic` lines decide if one of them matches, and else the `pattern` lines. In each group a `deny` wins.
fn mosquitto_allows(rules: &Rules<'_>, wanted: &str, topic: &str) -> bool {
    let decision = rules.iter().find_map(|group| {
        let has = |kind: &str| {
            group
                .iter()
                .any(|(access, filter)| *access == kind && matches(filter, topic))
        };
        let is_denied = has("deny");
        (is_denied || has(wanted) || has("readwrite")).then_some(!is_denied)
    });
    decision == Some(true)
}

fn matches(filter: &str, topic: &str) -> bool {
    if topic.starts_with('$') != filter.starts_with('$') {
        return false;
    }
    let (mut wanted, mut levels) = (filter.split('/'), topic.split('/'));
    loop {
        match (wanted.next(), levels.next()) {
            (Some("#"), _) => return wanted.next().is_none(),
            (Some(one), Some(level)) if one == "+" || one == level => {}
            (one, level) => return one.is_none() && level.is_none(),
        }
    }
}

/// Inputs that [`check`] accepts.
pub(crate) fn seeds() -> Vec<Vec<u8>> {
    let digits = "a5c52fc9480d25f6b0c16e9e61162141296d951188eecac068e9f70cd61a3de7";
    let bcrypt = "$2b$04$LBxBotXOKogmTmGMEgmgMORPwvTrze4BvRrlZPPRcS9LQWTbDW80W";
    let passwords = format!(
        "# users\nalice:{HASH}\r\nbob:{}\ncarol:$argon2id$v=19$m=64,t=1,p=4$c2FsdHNhbHQ$cIWivas3DgHe/rG6Ssaqhw\n",
        HASH.replace("$7$101$", "$6$")
    );
    let files = [
        (0, passwords),
        (1, "user alice\ntopic #\ntopic deny a/+/secret\ntopic read $SYS/#\nuser a/b\ntopic write b/#\n".into()),
        (1, "pattern readwrite +/#\npattern deny %u/%c/x\npattern read dev-%u/+\npattern deny x/y/#\n".into()),
        (2, format!("user_id,password_hash,salt,is_superuser\na,{digits},salt,true\nb,{bcrypt},,false\n")),
        (2, "Users\nuser_id;password\nalice;secret\nbob;other\n".into()),
        (2, r#"{"auth_mnesia":[{"login":"a","type":"username","password":"/wCcITNhZjQ1ODU3NGU2Y2UyMDNkZjZhODQyNGE5ZDNkM2U3"}]}"#.into()),
        (3, format!(r#"[{{"user_id":"a","password_hash":"{digits}","salt_base64":"AAE=","namespace":"one"}},{{"user_id":"a"}}]"#)),
    ];
    files
        .map(|(kind, file): (u8, String)| [&[kind], file.as_bytes()].concat())
        .into()
}

#[cfg(test)]
#[path = "../../../../fuzz/seeded.rs"]
mod seeded;

#[test]
fn seeds_and_their_mutants_keep_the_invariants() {
    seeded::run(check, &seeds(), 1_000);
}
