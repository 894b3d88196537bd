//! An ACL file, and the policies that follow from it.
//!
//! Nothing is allowed here that mosquitto denies. What has no equivalent is not allowed, or denied for more topics.
//! Two things differ, so that some devices may do less:
//! - A `deny` wins over all other lines. In mosquitto, `topic` lines of a user win over `pattern deny`.
//! - A policy has a bounded size.

use std::collections::{BTreeMap, BTreeSet};

use tessera_tenancy::{Action, DeviceUsername, Effect, Statement, Statements};

use super::super::found::{Location, Remark};
use super::super::text;
use super::topic::{convert, is_filter, with_username};

/// The rules of an ACL file.
#[derive(Debug, Default)]
pub(super) struct Acl {
    users: BTreeMap<String, Section>,
    /// For all users.
    patterns: Vec<Rule>,
}

/// What stands below `user NAME`.
#[derive(Debug)]
struct Section {
    location: Location,
    rules: Vec<Rule>,
}

#[derive(Debug, Clone)]
struct Rule {
    location: Location,
    effect: Effect,
    actions: &'static [Action],
    /// Empty if a `deny` has no equivalent. No policy can hold it then.
    filter: String,
    /// A `+` in the filter stands for a level with `%u`.
    has_lost_username: bool,
}

impl Acl {
    pub(super) fn read(text: &str, remarks: &mut Vec<Remark>) -> Self {
        let mut acl = Self::default();
        let mut user = None;
        for (number, line) in text::lines(text) {
            let location = Location::Line(number);
            let (keyword, rest) = first_word(line);
            let rule = match keyword {
                "user" if !rest.is_empty() => {
                    let rules = Vec::new();
                    acl.users
                        .entry(rest.to_owned())
                        .or_insert(Section { location, rules });
                    user = Some(rest);
                    continue;
                }
                "topic" | "pattern" => Rule::read(location, rest, keyword == "pattern", remarks),
                _ => {
                    let text =
                        "expected `user NAME`, `topic …` or `pattern …`; the line is left out";
                    remarks.push(Remark::loss(location, text));
                    continue;
                }
            };
            let Some(rule) = rule else { continue };
            match user.and_then(|user| acl.users.get_mut(user)) {
                _ if keyword == "pattern" => acl.patterns.push(rule),
                Some(section) => section.rules.push(rule),
                None => remarks.push(Remark::note(
                    location,
                    "a `topic` line above the first `user` is for clients without a login, which Tessera does not have",
                )),
            }
        }
        acl
    }

    /// What the devices of a user may do.
    pub(super) fn policy(
        &self,
        username: &DeviceUsername,
        remarks: &mut Vec<Remark>,
    ) -> Statements {
        let own = self.users.get(username.as_str());
        let own = own.into_iter().flat_map(|section| &section.rules);
        let patterns = self.patterns_of(username, remarks);
        let rules = own.cloned().chain(patterns);
        let (denied, allowed): (Vec<_>, Vec<_>) =
            rules.partition(|rule| rule.effect == Effect::Deny);
        let mut kept = denied;
        let Ok(mut policy) = Statements::try_from(statements(&kept)) else {
            if let Some(first) = kept.first() {
                let text = format!(
                    "{username} may use no topic: a `deny` line has no equivalent, or {TOO_LONG} for all of them"
                );
                remarks.push(Remark::loss(first.location, text));
            }
            return Statements::default();
        };
        for rule in allowed {
            if kept.iter().any(|other| other.key() == rule.key()) {
                continue;
            }
            let location = rule.location;
            kept.push(rule);
            if let Ok(longer) = Statements::try_from(statements(&kept)) {
                policy = longer;
            } else {
                kept.pop();
                let text = format!("not allowed for {username}: {TOO_LONG} for this line");
                remarks.push(Remark::loss(location, text));
            }
        }
        policy
    }

    /// The `pattern` lines as they hold for one user.
    fn patterns_of(&self, username: &DeviceUsername, remarks: &mut Vec<Remark>) -> Vec<Rule> {
        let name = username.as_str();
        if let Some(first) = self.patterns.first()
            && name.contains(['+', '#'])
        {
            let text = format!(
                "as in mosquitto, no `pattern` line holds for {name:?}, which has `+` or `#`"
            );
            remarks.push(Remark::note(first.location, text));
            return Vec::new();
        }
        let mut rules = Vec::new();
        for pattern in &self.patterns {
            // `+` matches neither several levels nor a first one that begins with `$`.
            let escapes =
                pattern.has_lost_username && (name.contains('/') || name.starts_with('$'));
            let filter = with_username(&pattern.filter, name).filter(|_| !escapes);
            if filter.is_none() && pattern.effect == Effect::Allow {
                let text = format!(
                    "not allowed for {name:?}: a policy cannot hold `{{` and `}}` in a topic"
                );
                remarks.push(Remark::loss(pattern.location, text));
                continue;
            }
            let filter = filter.unwrap_or_default();
            rules.push(Rule { filter, ..*pattern });
        }
        rules
    }

    /// Names the users that have rules but no login.
    pub(super) fn check_users(&self, known: &BTreeSet<&str>, remarks: &mut Vec<Remark>) {
        for (user, section) in &self.users {
            if !known.contains(user.as_str()) {
                let text =
                    format!("{user:?} has no login that was imported; its rules are left out");
                remarks.push(Remark::note(section.location, text));
            }
        }
    }
}

const TOO_LONG: &str = "a policy has no room (16 statements with 16 topics each, 1,024 bytes)";

impl Rule {
    /// Reads what follows `topic` or `pattern`: `[read|write|readwrite|deny] TOPIC`.
    fn read(
        location: Location,
        rest: &str,
        is_pattern: bool,
        remarks: &mut Vec<Remark>,
    ) -> Option<Self> {
        const READ: &[Action] = &[Action::Subscribe];
        const WRITE: &[Action] = &[Action::Publish];
        const BOTH: &[Action] = &[Action::Publish, Action::Subscribe];
        let (effect, actions, topic) = match first_word(rest) {
            (topic, "") => (Effect::Allow, BOTH, topic),
            ("read", topic) => (Effect::Allow, READ, topic),
            ("write", topic) => (Effect::Allow, WRITE, topic),
            ("readwrite", topic) => (Effect::Allow, BOTH, topic),
            ("deny", topic) => (Effect::Deny, BOTH, topic),
            _ => {
                let text = "expected read, write, readwrite or deny before a topic with spaces; the line is left out";
                remarks.push(Remark::loss(location, text));
                return None;
            }
        };
        let converted = convert(topic, is_pattern);
        let mut filter = converted.filter;
        let is_usable = is_filter(&filter);
        let fault = converted.widened.unwrap_or("not a valid topic filter");
        match effect {
            _ if is_usable && converted.widened.is_none() => {}
            Effect::Allow => {
                let text = format!("{fault}; the line is left out");
                remarks.push(Remark::loss(location, text));
                return None;
            }
            Effect::Deny if is_usable => {
                let text = format!("{fault}; `{filter}` is denied instead");
                remarks.push(Remark::note(location, text));
            }
            Effect::Deny => filter.clear(),
        }
        Some(Self {
            location,
            effect,
            actions,
            filter,
            has_lost_username: converted.has_lost_username,
        })
    }

    /// Equal for rules that say the same.
    fn key(&self) -> (bool, bool, bool, &str) {
        let has = |action| self.actions.contains(&action);
        let is_denial = self.effect == Effect::Deny;
        (
            is_denial,
            has(Action::Subscribe),
            has(Action::Publish),
            &self.filter,
        )
    }
}

/// The rules as statements: those that differ in their topics only become one. The order of the lines does not show, so
/// equal rules give equal statements.
fn statements(rules: &[Rule]) -> Vec<Statement> {
    let sorted: BTreeMap<_, &Rule> = rules.iter().map(|rule| (rule.key(), rule)).collect();
    let mut statements: Vec<Statement> = Vec::new();
    for rule in sorted.into_values() {
        match statements.last_mut() {
            Some(last)
                if last.effect == rule.effect
                    && last.actions == rule.actions
                    && last.topics.len() < Statements::TOPICS_MAX =>
            {
                last.topics.push(rule.filter.clone());
            }
            Some(_) | None => statements.push(Statement {
                effect: rule.effect,
                actions: rule.actions.to_vec(),
                topics: vec![rule.filter.clone()],
            }),
        }
    }
    statements
}

/// The first word, and what follows the white space behind it.
fn first_word(line: &str) -> (&str, &str) {
    let (word, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
    (word, rest.trim_start())
}
