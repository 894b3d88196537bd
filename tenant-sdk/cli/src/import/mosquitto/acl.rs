//! An ACL file, and the policies that follow from it.
//!
//! mosquitto tries the `topic` lines of a user and then the `pattern` lines, and of each the `deny` lines first.

use std::collections::BTreeMap;

use tessera_tenancy::{Effect, Statements};

use super::super::found::{Location, Remark};
use super::super::text;
use super::Version;
use super::filters::{Comparer, USERNAME};
use super::policy::Wanted;
use super::rules::{Losses, RULES_MAX, Rule, Topics, too_many_rules};
use super::topic::{self, Variables};

/// The rules of an ACL file.
#[derive(Debug)]
pub(super) struct Acl {
    users: BTreeMap<String, (Location, Lines)>,
    /// For all users.
    patterns: Lines,
    /// Those of the patterns.
    variables: Variables,
}

#[derive(Debug, Default)]
struct Lines {
    denied: Vec<Rule>,
    written: Vec<Rule>,
    read: Vec<Rule>,
}

impl Acl {
    pub(super) fn read(text: &str, version: Version, remarks: &mut Vec<Remark>) -> Self {
        let variables = match version {
            Version::V2_0 => Variables::Anywhere,
            Version::V2_1 => Variables::WholeLevels,
        };
        let (mut users, mut patterns) = (BTreeMap::new(), Lines::default());
        let mut user = Err(
            "a `topic` line above the first `user` is for clients without a login, which Tessera does not have",
        );
        for (number, line) in text::lines(text) {
            let location = Location::Line(number);
            match (first_word(line), user) {
                (("user", name), _) if !name.is_empty() => {
                    let section = (location, Lines::default());
                    users.entry(name.to_owned()).or_insert(section);
                    user = Ok(name);
                }
                (("pattern", rest), _) => patterns.add(rest, variables, location, remarks),
                (("topic", rest), Ok(name)) => {
                    if let Some((_, lines)) = users.get_mut(name) {
                        lines.add(rest, Variables::Nowhere, location, remarks);
                    }
                }
                (("topic", _), Err(why)) => remarks.push(Remark::loss(location, why)),
                _ => {
                    let text =
                        "expected `user NAME`, `topic …` or `pattern …`; the line is left out";
                    remarks.push(Remark::loss(location, text));
                    // It may be a mistyped `user`, whose topics must not go to the user above.
                    user = Err(
                        "a line above is not understood, so the user is not known; the line is left out",
                    );
                }
            }
        }
        Self {
            users,
            patterns,
            variables,
        }
    }

    /// The names behind `user`, and where each stands first.
    pub(super) fn users(&self) -> impl Iterator<Item = (&str, Location)> {
        let users = self.users.iter();
        users.map(|(name, (location, _))| (name.as_str(), *location))
    }

    pub(super) fn location_of(&self, username: &str) -> Location {
        let section = self.users.get(username);
        section.map_or(Location::WholeFile, |(location, _)| *location)
    }

    /// What a user may do. `None`: any user that the file does not name.
    pub(super) fn policy(&self, username: Option<&str>, losses: &mut Losses) -> Statements {
        let comparer = Comparer { username };
        let own = username.and_then(|name| self.users.get(name));
        let mut topics = |allowed: fn(&Lines) -> &[Rule]| {
            let own = own.into_iter();
            let own = own.flat_map(|(_, lines)| lines.denied.iter().chain(allowed(lines)));
            let patterns = self.patterns.denied.iter().chain(allowed(&self.patterns));
            let patterns = self.for_user(patterns, username, losses);
            Topics::of_messages(own.cloned().chain(patterns), comparer, losses)
        };
        let read = topics(|lines| &lines.read);
        let wanted = Wanted {
            client_id: None,
            published: topics(|lines| &lines.written),
            shared: read.clone(),
            read,
        };
        wanted.into_policy(comparer, losses)
    }

    /// The first `pattern` lines as they hold for a user.
    fn for_user<'a>(
        &self,
        patterns: impl Iterator<Item = &'a Rule>,
        name: Option<&str>,
        losses: &mut Losses,
    ) -> Vec<Rule> {
        // mosquitto applies none to such a name.
        if name.is_some_and(|name| name.contains(['+', '#'])) {
            return Vec::new();
        }
        let mut rules = Vec::new();
        for (at, rule) in patterns.enumerate() {
            let Some(filter) = rule.filter() else { break };
            if at == RULES_MAX {
                losses.insert(too_many_rules());
                break;
            }
            if self.variables == Variables::WholeLevels {
                let can_match = name.is_none_or(|name| topic::can_match(filter, USERNAME, name));
                rules.extend(can_match.then(|| rule.clone()));
            } else if let Some(filter) = topic::for_user(filter, name) {
                rules.push(rule.with_filter(filter));
            } else if rule.allowed().is_some() {
                losses.insert(format!(
                    "`{filter}` is left out: a policy cannot hold the name there"
                ));
            } else {
                losses.insert(format!(
                    "no `pattern` line holds: a policy cannot hold the name in the denied `{filter}`"
                ));
                break;
            }
        }
        rules
    }
}

impl Lines {
    /// Reads what follows `topic` or `pattern`: `[read|write|readwrite|deny] TOPIC`.
    fn add(
        &mut self,
        rest: &str,
        variables: Variables,
        location: Location,
        remarks: &mut Vec<Remark>,
    ) {
        let (effect, lists, topic) = match first_word(rest) {
            (topic, "") | ("readwrite", topic) => (
                Effect::Allow,
                vec![&mut self.written, &mut self.read],
                topic,
            ),
            ("read", topic) => (Effect::Allow, vec![&mut self.read], topic),
            ("write", topic) => (Effect::Allow, vec![&mut self.written], topic),
            ("deny", topic) => (Effect::Deny, vec![&mut self.denied], topic),
            _ => {
                let text = "expected read, write, readwrite or deny before a topic with spaces; the line is left out";
                remarks.push(Remark::loss(location, text));
                return;
            }
        };
        if topic.starts_with("$share/") {
            let text = "as in mosquitto, the line has no effect: a shared subscription gets what the user may read";
            remarks.push(Remark::note(location, text));
            return;
        }
        let (rule, remark) = topic::read(effect, topic, variables, location);
        remarks.extend(remark);
        for list in lists {
            list.extend(rule.clone());
        }
    }
}

/// The first word, and the rest. As in mosquitto, a tab does not end a word.
fn first_word(line: &str) -> (&str, &str) {
    let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
    (word, rest.trim_ascii_start())
}
