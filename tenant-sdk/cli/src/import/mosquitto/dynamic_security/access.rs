//! Turns rules of which the first match decides into a policy. Where that is not exact, the policy allows less.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use tessera_tenancy::{Action, Effect, Statement, Statements};

use super::super::super::found::{Location, Remark};
use super::super::topic::{convert, is_filter};
use super::file::{Acl, DefaultAccess, Role};
use super::filters::{covers, intersection, may_overlap};

/// Rules of one client. Each is compared with all others, and a policy has room for far fewer.
const RULES_MAX: usize = 128;

/// One rule of a role.
#[derive(Debug, Clone)]
pub(super) struct Rule {
    kind: Kind,
    effect: Effect,
    filter: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Send,
    Receive,
    /// It is about a subscription to exactly this filter.
    SubscribeLiteral,
    SubscribePattern,
}

/// The topics of one action: those that `allowed` has and `denied` has not.
#[derive(Debug, Default)]
struct Topics {
    allowed: BTreeSet<String>,
    denied: BTreeSet<String>,
}

impl Rule {
    /// In the order in which mosquitto tries them.
    pub(super) fn all_of(role: &Role, remarks: &mut Vec<Remark>) -> Vec<Self> {
        let mut acls = Vec::from_iter(&role.acls);
        acls.sort_by_key(|acl| (acl.acltype != "subscribeLiteral", Reverse(acl.priority)));
        let mut rules = Vec::new();
        for acl in acls {
            let (rule, remark) = Self::read(acl);
            rules.extend(rule);
            remarks.extend(remark.map(|remark| {
                let Acl { acltype, topic, .. } = acl;
                let (name, why) = (&role.rolename, &remark.text);
                let text = format!("role {name:?}, {acltype} {topic:?}: {why}");
                Remark { text, ..remark }
            }));
        }
        rules
    }

    fn read(acl: &Acl) -> (Option<Self>, Option<Remark>) {
        let note = |text: &str| Some(Remark::note(Location::WholeFile, text));
        let loss = |text: &str| Some(Remark::loss(Location::WholeFile, text));
        let kind = match acl.acltype.as_str() {
            "publishClientSend" => Kind::Send,
            "publishClientReceive" => Kind::Receive,
            "subscribeLiteral" => Kind::SubscribeLiteral,
            "subscribePattern" => Kind::SubscribePattern,
            "unsubscribeLiteral" | "unsubscribePattern" if acl.allow => return (None, None),
            "unsubscribeLiteral" | "unsubscribePattern" => {
                return (None, note("a device may always unsubscribe"));
            }
            _ => return (None, loss("this type of rule is not known")),
        };
        if acl.topic.starts_with("$CONTROL") {
            return (None, note("the REST API takes the place of these topics"));
        }
        let converted = convert(&acl.topic, kind != Kind::SubscribeLiteral);
        let is_usable = is_filter(&converted.filter);
        let effect = match acl.allow {
            true => Effect::Allow,
            false => Effect::Deny,
        };
        let fault = converted.widened.unwrap_or("not a valid topic filter");
        let (filter, remark) = match (effect, is_usable, converted.widened) {
            (_, true, None) if converted.filter == acl.topic => (converted.filter, None),
            (_, true, None) => (
                converted.filter,
                note("`%u` and `%c` are variables here, as in mosquitto 2.1 but not in 2.0"),
            ),
            (Effect::Allow, ..) => return (None, loss(&format!("{fault}; it is left out"))),
            (Effect::Deny, true, Some(_)) => {
                let text = format!("{fault}; `{}` is denied instead", converted.filter);
                (converted.filter, note(&text))
            }
            (Effect::Deny, false, _) => {
                let text = format!("{fault}; everything is denied instead");
                let is_system = acl.topic.starts_with('$');
                let everything = if is_system { "$SYS/#" } else { "#" };
                (everything.to_owned(), loss(&text))
            }
        };
        let rule = Self {
            kind,
            effect,
            filter,
        };
        (Some(rule), remark)
    }

    /// The rule for a client that mosquitto has tied to one identifier. Its rights must not follow another one here.
    fn with_client_id(&self, client_id: Option<&str>) -> Option<Self> {
        let Some(id) = client_id.filter(|_| self.filter.contains("{client_id}")) else {
            return Some(self.clone());
        };
        let is_level = !id.contains(['+', '#', '/', '{', '}', '\0']) && !id.starts_with('$');
        let level = match (is_level, self.effect) {
            (true, _) => id,
            (false, Effect::Allow) => return None,
            (false, Effect::Deny) => "+",
        };
        let filter = self.filter.replace("{client_id}", level);
        Some(Self { filter, ..*self })
    }

    /// It denies one subscription, but no topic: other filters lead to the same ones.
    fn denies_only_a_filter(&self) -> bool {
        (self.kind, self.effect) == (Kind::SubscribeLiteral, Effect::Deny)
            && self.filter.contains(['+', '#'])
    }

    /// Whether `later` never decides anything.
    fn hides(&self, later: &Self) -> bool {
        match self.denies_only_a_filter() {
            true => later.kind == self.kind && later.filter == self.filter,
            false => covers(&self.filter, &later.filter),
        }
    }
}

/// What a client with these rules may do. `losses` gets a sentence for each difference.
pub(super) fn policy<'a>(
    rules: impl Iterator<Item = &'a Rule>,
    defaults: DefaultAccess,
    client_id: Option<&str>,
    losses: &mut Vec<String>,
) -> Statements {
    let rules = rules.filter_map(|rule| rule.with_client_id(client_id));
    let rules = Vec::from_iter(rules.take(RULES_MAX + 1));
    if rules.len() > RULES_MAX {
        losses.push(format!(
            "it may use no topic, because its roles have more than {RULES_MAX} rules"
        ));
        return Statements::default();
    }
    let mut topics = |kinds: &[Kind], by_default: &[&str]| {
        let defaults = by_default.iter().map(|filter| Rule {
            kind: Kind::SubscribePattern,
            effect: Effect::Allow,
            filter: (*filter).to_owned(),
        });
        let own = rules.iter().filter(|rule| kinds.contains(&rule.kind));
        Topics::of(own.cloned().chain(defaults), losses)
    };
    let all = |is_allowed, filters| if is_allowed { filters } else { &[][..] };
    let subscribing = [Kind::SubscribeLiteral, Kind::SubscribePattern];
    let readable = &["#", "$SYS/#"][..];
    let sent = topics(&[Kind::Send], all(defaults.publish_client_send, &["#"]));
    let subscribed = topics(&subscribing, all(defaults.subscribe, readable));
    let received = topics(
        &[Kind::Receive],
        all(defaults.publish_client_receive, readable),
    );
    fit([sent, subscribed.within(received)], losses)
}

impl Topics {
    fn of(rules: impl Iterator<Item = Rule>, losses: &mut Vec<String>) -> Self {
        let mut deciding = Vec::<Rule>::new();
        for rule in rules {
            if !deciding.iter().any(|earlier| earlier.hides(&rule)) {
                deciding.push(rule);
            }
        }
        let mut topics = Self::default();
        for (at, rule) in deciding.iter().enumerate() {
            let (filter, (earlier, later)) = (&rule.filter, deciding.split_at(at));
            let allowed_among = |rules: &[Rule]| {
                let mut allowed = rules.iter().filter(|one| one.effect == Effect::Allow);
                let found = allowed.find(|one| may_overlap(&one.filter, filter));
                found.map(|one| one.filter.clone())
            };
            if rule.effect == Effect::Allow {
                topics.allowed.insert(filter.clone());
            } else if allowed_among(later).is_none() {
                // What it denies is not allowed anyway.
            } else if rule.denies_only_a_filter() {
                losses.push(format!(
                    "a subscription to `{filter}` is accepted, and gets what the device may read"
                ));
            } else {
                losses.extend(allowed_among(earlier).map(|allowed| {
                    format!("the deny of `{filter}` wins over the allow of `{allowed}`, whose priority is higher")
                }));
                topics.denied.insert(filter.clone());
            }
        }
        topics
    }

    /// A device reads what it may both subscribe to and receive.
    fn within(self, other: Self) -> Self {
        let mut allowed = BTreeSet::new();
        for one in &self.allowed {
            allowed.extend((other.allowed.iter()).filter_map(|other| intersection(one, other)));
        }
        let denied = self.denied.into_iter().chain(other.denied);
        let denied = denied.filter(|denied| allowed.iter().any(|one| may_overlap(one, denied)));
        let denied = denied.collect();
        Self { allowed, denied }
    }
}

/// A policy with all that is denied, and as much of the allowed as it has room for.
fn fit(wanted: [Topics; 2], losses: &mut Vec<String>) -> Statements {
    const NO_ROOM: &str = "a policy has no room (16 statements with 16 topics each, 1,024 bytes)";
    let mut kept = wanted.each_ref().map(|topics| Topics {
        allowed: BTreeSet::new(),
        denied: topics.denied.clone(),
    });
    let Some(mut policy) = statements(&kept) else {
        losses.push(format!(
            "it may use no topic, because {NO_ROOM} for all that is denied"
        ));
        return Statements::default();
    };
    for (at, (topics, verb)) in wanted.into_iter().zip(["publish", "subscribe"]).enumerate() {
        for filter in topics.allowed {
            kept[at].allowed.insert(filter.clone());
            if let Some(longer) = statements(&kept) {
                policy = longer;
            } else {
                kept[at].allowed.remove(&filter);
                losses.push(format!("it may not {verb} to `{filter}`: {NO_ROOM}"));
            }
        }
    }
    policy
}

/// `None`: they are too long.
fn statements([published, read]: &[Topics; 2]) -> Option<Statements> {
    let mut statements = Vec::new();
    for (action, topics) in [(Action::Publish, published), (Action::Subscribe, read)] {
        for (effect, filters) in [
            (Effect::Allow, &topics.allowed),
            (Effect::Deny, &topics.denied),
        ] {
            let filters = Vec::from_iter(filters.iter().cloned());
            let chunks = filters.chunks(Statements::TOPICS_MAX);
            statements.extend(chunks.map(|topics| Statement {
                effect,
                actions: vec![action],
                topics: topics.to_vec(),
            }));
        }
    }
    Statements::try_from(statements).ok()
}
