//! Reads the rules of a role.
//!
//! mosquitto compares the whole text of a subscription, with its `$share/GROUP/`. So a rule is about shared
//! subscriptions only if it matches that beginning.

use tessera_tenancy::Effect;

use super::super::super::found::{Location, Remark};
use super::super::Version;
use super::super::rules::Rule;
use super::super::topic::{self, Variables};
use super::file::{Acl, Role};

/// One step of mosquitto's check.
#[derive(Debug, Clone)]
pub(super) enum Step {
    Rule(Kind, Rule, Wildcard),
    /// `allowwildcardsubs` is false: a subscription with a wildcard is denied, unless an earlier step has decided.
    NoWildcards,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Send,
    Receive,
    Subscribe,
    /// The filter is what follows the group.
    SubscribeShared,
}

/// What a wildcard at the start of a rule's filter stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wildcard {
    AsInMqtt,
    /// Also a level that begins with `$`.
    AnyLevel,
}

/// Reads one rule into the steps of its role.
struct Reader<'a> {
    acl: &'a Acl,
    version: Version,
    steps: &'a mut Vec<Step>,
    remarks: Vec<Remark>,
}

/// In the order in which mosquitto tries them.
pub(super) fn steps_of(role: &Role, version: Version, remarks: &mut Vec<Remark>) -> Vec<Step> {
    let mut acls = Vec::from_iter(&role.acls);
    acls.sort_by_key(|acl| (!is_literal(acl), version.rank(acl.priority)));
    let denies_wildcards = version == Version::V2_1 && role.allowwildcardsubs == Some(false);
    let mut steps = Vec::from_iter(denies_wildcards.then_some(Step::NoWildcards));
    for acl in acls {
        let mut reader = Reader {
            acl,
            version,
            steps: &mut steps,
            remarks: Vec::new(),
        };
        reader.read();
        // One is enough, and a second may be about the same fault.
        remarks.extend(reader.remarks.into_iter().next().map(|remark| {
            let Acl { acltype, topic, .. } = acl;
            let (name, why) = (format!("{:.80}", role.rolename), &remark.text);
            let text = format!("role {name:?}, {acltype} {topic:?}: {why}");
            Remark { text, ..remark }
        }));
    }
    steps
}

fn is_literal(acl: &Acl) -> bool {
    acl.acltype.eq_ignore_ascii_case("subscribeLiteral")
}

impl Reader<'_> {
    fn read(&mut self) {
        let topic = &self.acl.topic;
        match self.acl.acltype.to_ascii_lowercase().as_str() {
            // No message has such a topic.
            "publishclientsend" | "publishclientreceive" if topic.starts_with("$share/") => {}
            "publishclientsend" => self.add(Kind::Send, topic, Wildcard::AsInMqtt, true),
            "publishclientreceive" => self.add(Kind::Receive, topic, Wildcard::AsInMqtt, true),
            "subscribeliteral" | "subscribepattern" => self.read_subscription(),
            "unsubscribeliteral" | "unsubscribepattern" if self.acl.allow => {}
            "unsubscribeliteral" | "unsubscribepattern" => {
                self.lose("a device may always unsubscribe");
            }
            _ => self.lose("this type of rule is not known"),
        }
    }

    fn read_subscription(&mut self) {
        let (topic, is_pattern) = (self.acl.topic.as_str(), !is_literal(self.acl));
        let (first, rest) = topic.split_once('/').unwrap_or((topic, ""));
        let takes_any = self.version == Version::V2_0 && is_pattern && matches!(first, "+" | "#");
        if first != "$share" {
            let wildcard = match takes_any {
                true => Wildcard::AnyLevel,
                false => Wildcard::AsInMqtt,
            };
            let is_whole = is_pattern || !topic.contains(['+', '#']);
            self.add(Kind::Subscribe, topic, wildcard, is_whole);
        }
        if first != "$share" && !takes_any {
            return;
        }
        let (group, filter) = match rest.split_once('/') {
            _ if is_pattern && (first == "#" || rest == "#") => ("+", "#"),
            Some(parts) => parts,
            None => return,
        };
        let is_any_group = is_pattern && group == "+";
        if self.acl.allow && !is_any_group {
            // Members of a group take messages away from each other.
            self.lose(&format!(
                "a policy cannot limit a device to the group {group:?}, so it may not join it. \
                 To allow every group, use the subscribePattern \"$share/+/{filter}\""
            ));
            return;
        }
        self.add(
            Kind::SubscribeShared,
            filter,
            Wildcard::AsInMqtt,
            is_any_group,
        );
    }

    /// `is_whole`: it is about every way to use these topics.
    fn add(&mut self, kind: Kind, filter: &str, wildcard: Wildcard, is_whole: bool) {
        // mosquitto denies what it compares with an invalid filter.
        let effect = match self.acl.allow && topic::is_mqtt_filter(filter) {
            true => Effect::Allow,
            false => Effect::Deny,
        };
        let variables = match self.version == Version::V2_0 || is_literal(self.acl) {
            true => Variables::Nowhere,
            false => Variables::WholeLevels,
        };
        let (rule, remark) = topic::read(effect, filter, variables, Location::WholeFile);
        self.remarks.extend(remark);
        let rule = match rule {
            Some(Rule::Deny(filter)) if !is_whole => Some(Rule::DenySome(filter)),
            rule => rule,
        };
        self.steps
            .extend(rule.map(|rule| Step::Rule(kind, rule, wildcard)));
    }

    fn lose(&mut self, text: &str) {
        self.remarks.push(Remark::loss(Location::WholeFile, text));
    }
}
