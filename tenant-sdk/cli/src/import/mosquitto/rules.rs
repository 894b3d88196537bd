//! In mosquitto, the first rule that matches decides. In a policy, a `deny` always wins. This turns the one into the
//! other, and allows less where that is not exact.

use std::collections::{BTreeMap, BTreeSet};

use tessera_tenancy::Effect;

use super::filters::Comparer;

/// Rules of one user that are read. Each is compared with all others, and a policy has room for fewer.
pub(super) const RULES_MAX: usize = 128;

/// A sentence for each thing that a user may no longer do.
pub(super) type Losses = BTreeSet<String>;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Rule {
    Allow(String),
    Deny(String),
    /// Denies only some subscriptions to these topics, so later rules still count in mosquitto.
    DenySome(String),
    /// Stands for a `deny` that no policy can hold. No later rule counts.
    End,
}

/// The topics of one action: those that `allowed` has and `denied` has not.
#[derive(Debug, Clone, Default)]
pub(super) struct Topics {
    /// In the order of the rules.
    pub(super) allowed: Vec<String>,
    /// With what each takes away that mosquitto allows.
    pub(super) denied: BTreeMap<String, Option<String>>,
}

impl Rule {
    pub(super) const fn new(effect: Effect, filter: String) -> Self {
        match effect {
            Effect::Allow => Self::Allow(filter),
            Effect::Deny => Self::Deny(filter),
        }
    }

    pub(super) const fn filter(&self) -> Option<&String> {
        match self {
            Self::Allow(filter) | Self::Deny(filter) | Self::DenySome(filter) => Some(filter),
            Self::End => None,
        }
    }

    pub(super) const fn allowed(&self) -> Option<&String> {
        match self {
            Self::Allow(filter) => Some(filter),
            Self::Deny(_) | Self::DenySome(_) | Self::End => None,
        }
    }

    /// The same rule about other topics.
    pub(super) fn with_filter(&self, filter: String) -> Self {
        match self {
            Self::Allow(_) => Self::Allow(filter),
            Self::Deny(_) => Self::Deny(filter),
            Self::DenySome(_) => Self::DenySome(filter),
            Self::End => Self::End,
        }
    }

    /// Whether a later rule about these topics never decides anything.
    fn hides(&self, later: &str, comparer: Comparer<'_>) -> bool {
        matches!(self, Self::Allow(filter) | Self::Deny(filter) if comparer.covers(filter, later))
    }
}

/// Leaving out the last rules never allows more.
pub(super) fn too_many_rules() -> String {
    format!("only its first {RULES_MAX} rules are imported")
}

impl Topics {
    /// For rules that are applied to the topic of each message.
    pub(super) fn of_messages(
        rules: impl Iterator<Item = Rule>,
        comparer: Comparer<'_>,
        losses: &mut Losses,
    ) -> Self {
        Self::of(rules, comparer, losses, |denied, earlier, _| {
            let allowed = earlier?;
            Some(format!(
                "the deny of `{denied}` wins over the allow of `{allowed}`, which comes first in mosquitto"
            ))
        })
    }

    /// For rules that are applied to the filter of a subscription, which then gets all of its topics.
    pub(super) fn of_subscriptions(
        rules: impl Iterator<Item = Rule>,
        comparer: Comparer<'_>,
        losses: &mut Losses,
    ) -> Self {
        Self::of(rules, comparer, losses, |denied, _, later| {
            Some(format!(
                "no topic of `{denied}` can be read, while mosquitto denies only some subscriptions, and allows others within `{later}`"
            ))
        })
    }

    /// `lost_by` gets a denied filter, and an earlier and a later allowed one that share topics with it.
    fn of(
        rules: impl Iterator<Item = Rule>,
        comparer: Comparer<'_>,
        losses: &mut Losses,
        lost_by: fn(&str, Option<&String>, &str) -> Option<String>,
    ) -> Self {
        let mut deciding = Vec::<Rule>::new();
        for (at, rule) in rules.enumerate() {
            let Some(filter) = rule.filter() else { break };
            if at == RULES_MAX {
                losses.insert(too_many_rules());
                break;
            }
            if !deciding.iter().any(|one| one.hides(filter, comparer)) {
                deciding.push(rule);
            }
        }
        let mut topics = Self::default();
        for (at, rule) in deciding.iter().enumerate() {
            let (Rule::Deny(filter) | Rule::DenySome(filter)) = rule else {
                topics.allowed.extend(rule.allowed().cloned());
                continue;
            };
            let (earlier, later) = deciding.split_at(at);
            let [earlier, later] = [earlier, later]
                .map(|rules| comparer.overlapping(rules.iter().filter_map(Rule::allowed), filter));
            // Without a later `allow`, what it denies is not allowed anyway.
            if let Some(later) = later {
                let loss = lost_by(filter, earlier, later);
                topics.denied.insert(filter.clone(), loss);
            }
        }
        topics
    }

    /// A device reads what it may both subscribe to and receive.
    pub(super) fn within(
        self,
        received: &Self,
        comparer: Comparer<'_>,
        losses: &mut Losses,
    ) -> Self {
        let (mut allowed, mut uncertain) = (Vec::new(), Vec::new());
        for one in &self.allowed {
            for other in &received.allowed {
                let Some(both) = comparer.overlap(one, other) else {
                    continue;
                };
                if allowed.len() + uncertain.len() == RULES_MAX {
                    losses.insert(too_many_rules());
                    break;
                }
                if !comparer.covers(one, &both) || !comparer.covers(other, &both) {
                    uncertain.push(both);
                } else if !comparer.any_covers(&allowed, &both) {
                    allowed.retain(|narrow: &String| !comparer.covers(&both, narrow));
                    allowed.push(both);
                }
            }
        }
        uncertain.retain(|both| !comparer.any_covers(&allowed, both));
        losses.extend(uncertain.iter().map(|both| {
            format!("it may not read `{both}`, which mosquitto allows only for one client ID")
        }));
        let mut denied = self.denied;
        denied.retain(|filter, _| !comparer.any_covers(received.denied.keys(), filter));
        denied.extend(received.denied.clone());
        denied.retain(|filter, _| comparer.overlapping(&allowed, filter).is_some());
        Self { allowed, denied }
    }
}
