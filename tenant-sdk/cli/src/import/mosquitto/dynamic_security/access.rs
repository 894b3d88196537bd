//! Turns the rules of a client's roles, and the default access, into a policy.

use std::collections::BTreeSet;

use tessera_tenancy::Statements;

use super::super::filters::{CLIENT_ID, Comparer, USERNAME, dollar_level};
use super::super::policy::Wanted;
use super::super::rules::{Losses, RULES_MAX, Rule, Topics, too_many_rules};
use super::super::topic::can_match;
use super::file::DefaultAccess;
use super::role::{Kind, Step, Wildcard};

/// The first level of the server's own topics, to which nobody can publish.
const SYSTEM: &str = "$SYS";
/// Stands for the first levels with `$` that no rule names. A policy has no wildcard for them.
const UNNAMED: &str = "$…";

/// The rules of one client.
struct Access<'a> {
    steps: Vec<&'a Step>,
    defaults: DefaultAccess,
    username: &'a str,
    client_id: Option<&'a str>,
}

/// What a client may do. `client_id` is the only one that it may have, as a policy writes it.
pub(super) fn policy<'a>(
    steps: impl Iterator<Item = &'a Step>,
    mut defaults: DefaultAccess,
    (username, client_id): (&'a str, Option<&'a str>),
    losses: &mut Losses,
) -> Statements {
    let mut steps = Vec::from_iter(steps.take(RULES_MAX + 1));
    if steps.len() > RULES_MAX {
        losses.insert(too_many_rules());
        steps.pop();
        defaults = DefaultAccess::default();
    }
    let access = Access {
        steps,
        defaults,
        username,
        client_id,
    };
    let comparer = Comparer {
        username: Some(username),
    };
    let [sent, received] = [Kind::Send, Kind::Receive].map(|kind| {
        let rules = access.rules(kind, losses);
        Topics::of_messages(rules.into_iter(), comparer, losses)
    });
    let [read, shared] = [Kind::Subscribe, Kind::SubscribeShared].map(|kind| {
        let rules = access.rules(kind, losses);
        let subscribed = Topics::of_subscriptions(rules.into_iter(), comparer, losses);
        without_unnamed(subscribed.within(&received, comparer, losses), losses)
    });
    let wanted = Wanted {
        client_id: client_id.map(str::to_owned),
        published: without_unnamed(sent, losses),
        read,
        shared,
    };
    wanted.into_policy(comparer, losses)
}

impl Access<'_> {
    /// The rules of one kind, of which the first match decides.
    fn rules(&self, kind: Kind, losses: &mut Losses) -> Vec<Rule> {
        let is_subscription = matches!(kind, Kind::Subscribe | Kind::SubscribeShared);
        let is_default = match kind {
            Kind::Send => self.defaults.publish_client_send,
            Kind::Receive => self.defaults.publish_client_receive,
            Kind::Subscribe | Kind::SubscribeShared => self.defaults.subscribe,
        };
        let all = Step::Rule(kind, Rule::Allow("#".to_owned()), Wildcard::AnyLevel);
        let levels = self.dollar_levels(kind);
        let (mut rules, mut denies_wildcards) = (Vec::new(), false);
        for step in self.steps.iter().copied().chain(is_default.then_some(&all)) {
            let Step::Rule(own_kind, rule, wildcard) = step else {
                denies_wildcards = is_subscription;
                continue;
            };
            if *own_kind != kind {
                continue;
            }
            let Some(filter) = rule.filter() else { break };
            let Some(filter) = self.filled_in(filter) else {
                continue;
            };
            if denies_wildcards && rule.allowed().is_some() && filter.contains(['+', '#']) {
                losses.insert(format!(
                    "it may not subscribe within `{filter}`: a policy cannot forbid wildcards as `allowwildcardsubs` does"
                ));
                continue;
            }
            let rest = match filter.as_str() {
                _ if *wildcard == Wildcard::AsInMqtt => None,
                "#" => Some("/#"),
                _ => filter.strip_prefix('+'),
            };
            let below = rest.into_iter().flat_map(|rest| {
                let levels = levels.iter();
                levels.map(move |level| format!("{level}{rest}"))
            });
            let filters = std::iter::once(filter.clone()).chain(below);
            rules.extend(filters.map(|filter| rule.with_filter(filter)));
            if rules.len() > RULES_MAX {
                break;
            }
        }
        rules
    }

    /// The first levels with `$` for which [`Wildcard::AnyLevel`] is spelled out.
    fn dollar_levels(&self, kind: Kind) -> BTreeSet<&str> {
        let named = self.steps.iter().filter_map(|step| match step {
            Step::Rule(_, rule, _) => dollar_level(rule.filter()?),
            Step::NoWildcards => None,
        });
        let levels = named.chain([SYSTEM, UNNAMED]);
        let is_usable = |level: &&str| match kind {
            Kind::Send => *level != SYSTEM,
            Kind::Receive | Kind::Subscribe => true,
            Kind::SubscribeShared => false,
        };
        levels.filter(is_usable).collect()
    }

    /// `None`: it matches nothing for this client.
    fn filled_in(&self, filter: &str) -> Option<String> {
        let filter = match self.client_id {
            Some(id) if !can_match(filter, CLIENT_ID, id) => return None,
            Some(id) => filter.replace(CLIENT_ID, id),
            None => filter.to_owned(),
        };
        can_match(&filter, USERNAME, self.username).then_some(filter)
    }
}

fn without_unnamed(mut topics: Topics, losses: &mut Losses) -> Topics {
    let count = topics.allowed.len();
    topics.allowed.retain(|filter| !filter.starts_with(UNNAMED));
    topics
        .denied
        .retain(|filter, _| !filter.starts_with(UNNAMED));
    if topics.allowed.len() < count {
        let text = "of the topics that begin with `$`, it may use only `$SYS` and those that its rules name";
        losses.insert(text.to_owned());
    }
    topics
}
