//! Writes the topics of a user as a policy, as far as that has room.

use std::collections::{BTreeMap, BTreeSet};

use tessera_tenancy::{Action, Effect, Statement, Statements};

use super::super::records::listed;
use super::filters::{Comparer, dollar_level};
use super::rules::{Losses, Topics};

const NO_ROOM: &str = "a policy has no room (16 statements with 16 topics each, 1,024 bytes)";

const ACTIONS: [Action; 3] = [Action::Publish, Action::Subscribe, Action::SubscribeShared];

/// What a user may do in mosquitto.
#[derive(Debug)]
pub(super) struct Wanted {
    /// The only one that it may connect with.
    pub(super) client_id: Option<String>,
    pub(super) published: Topics,
    pub(super) read: Topics,
    /// What it may read in any group.
    pub(super) shared: Topics,
}

/// One action on one filter.
type Entry = (Effect, Action, String);

impl Wanted {
    /// A policy with all that is denied, and as much of the allowed as it has room for.
    pub(super) fn into_policy(self, comparer: Comparer<'_>, losses: &mut Losses) -> Statements {
        let mut entries = Vec::new();
        let shared = beside(self.shared, &self.read, comparer, losses);
        for (action, topics) in [
            (Action::Publish, self.published),
            (Action::Subscribe, self.read),
            (Action::SubscribeShared, shared),
        ] {
            for (filter, loss) in topics.denied {
                losses.extend(loss);
                entries.push((Effect::Deny, action, filter));
            }
            let allowed = topics.allowed.into_iter();
            entries.extend(allowed.map(|filter| (Effect::Allow, action, filter)));
        }
        let policy = |entries: &[Entry]| statements(self.client_id.as_deref(), entries);
        if let Some(whole) = policy(&entries) {
            return whole;
        }
        entries.sort_by_key(|(effect, ..)| *effect == Effect::Allow);
        let ends = Vec::from_iter(1..=entries.len());
        let fitting = ends.partition_point(|end| policy(&entries[..*end]).is_some());
        let (mut kept, left_out) = entries.split_at(fitting);
        if left_out.iter().any(|(effect, ..)| *effect == Effect::Deny) {
            losses.insert(format!(
                "it may use no topic: {NO_ROOM} for all that is denied"
            ));
            kept = &[];
        } else {
            let filters = BTreeSet::from_iter(left_out.iter().map(|(.., filter)| filter.as_str()));
            let (count, filters) = (filters.len(), listed(&filters));
            losses.insert(format!("{NO_ROOM} for {count} of its topics: {filters}"));
        }
        policy(kept).unwrap_or_default()
    }
}

/// What a policy must say about `subscribe_shared`, which its statements about `subscribe` include.
fn beside(shared: Topics, read: &Topics, comparer: Comparer<'_>, losses: &mut Losses) -> Topics {
    let Topics {
        mut allowed,
        mut denied,
    } = shared;
    // In mosquitto, a group never gets such topics.
    allowed.retain(|filter| dollar_level(filter).is_none());
    let unshared = read.allowed.iter();
    let unshared = unshared.filter(|filter| !comparer.any_covers(&allowed, filter));
    let unshared = Vec::from_iter(unshared);
    let unread = read.denied.keys();
    let unread = unread.filter(|filter| !comparer.any_covers(denied.keys(), filter));
    for filter in unshared.iter().copied().chain(unread) {
        losses.extend(comparer.overlapping(&allowed, filter).map(|wanted| {
            format!("its shared subscriptions to `{wanted}` cannot have topics of `{filter}`")
        }));
    }
    for filter in unshared {
        let all = dollar_level(filter).map_or_else(|| "#".to_owned(), |level| format!("{level}/#"));
        // One short filter leaves more room than many.
        let is_enough = comparer.overlapping(&allowed, &all).is_none();
        let filter = if is_enough { all } else { filter.clone() };
        denied.entry(filter).or_default();
    }
    allowed.retain(|filter| !comparer.any_covers(&read.allowed, filter));
    denied.retain(|filter, _| !read.denied.contains_key(filter));
    Topics { allowed, denied }
}

/// The statement that allows no other client ID.
pub(super) fn connect_as(client_id: &str) -> Statement {
    Statement {
        effect: Effect::Allow,
        actions: vec![Action::Connect],
        topics: vec![client_id.to_owned()],
    }
}

/// `None`: they are too long. The order of the entries does not show, so that equal rules give equal statements.
fn statements(client_id: Option<&str>, entries: &[Entry]) -> Option<Statements> {
    let mut statements = Vec::from_iter(client_id.map(connect_as));
    for effect in [Effect::Allow, Effect::Deny] {
        // For each of `ACTIONS`, whether a filter lacks it.
        let mut by_filter = BTreeMap::<&String, [bool; 3]>::new();
        for (_, action, filter) in entries.iter().filter(|entry| entry.0 == effect) {
            let lacks = by_filter.entry(filter).or_insert([true; 3]);
            for (lacks, one) in lacks.iter_mut().zip(ACTIONS) {
                *lacks &= one != *action;
            }
        }
        let mut by_actions = BTreeMap::<_, Vec<String>>::new();
        for (filter, lacks) in by_filter {
            by_actions.entry(lacks).or_default().push(filter.clone());
        }
        for (lacks, filters) in by_actions {
            let actions = ACTIONS.into_iter().zip(lacks).filter(|(_, lacks)| !lacks);
            let actions = Vec::from_iter(actions.map(|(action, _)| action));
            let chunks = filters.chunks(Statements::TOPICS_MAX);
            statements.extend(chunks.map(|topics| Statement {
                effect,
                actions: actions.clone(),
                topics: topics.to_vec(),
            }));
        }
    }
    Statements::try_from(statements).ok()
}
