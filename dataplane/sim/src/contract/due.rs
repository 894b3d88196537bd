//! Which messages must have been delivered, and by when.

use std::collections::BTreeMap;
use std::sync::Arc;

use tessera_mqtt::Qos;

use super::analysis::{Analysis, Key, Message, Sub};
use super::history::{Moment, Tenant};
use super::matching::takes;
use super::verdict::Ruling;

/// A message that a client must have received before a quiet moment.
#[derive(Debug, Clone, Copy)]
struct Due<'f> {
    message: &'f Message,
    sub: &'f Sub,
    quiet: Moment,
}

/// Checks whether acknowledged messages reached the clients that had subscribed before: either those with a
/// persistent session, or those with a transient one.
pub(crate) fn judge_deliveries(
    analysis: &Analysis<'_>,
    is_persistent: bool,
    ruling: &mut Ruling<'_>,
) {
    let mut missing: BTreeMap<Key, Vec<Due<'_>>> = BTreeMap::new();
    for due in all(analysis) {
        if due.sub.is_persistent != is_persistent {
            continue;
        }
        ruling.judge();
        let mut deliveries = analysis.deliveries(due.message.id);
        let is_there = |moment, key| moment <= due.quiet && key == due.sub.key;
        if !deliveries.any(|one| is_there(one.moment, one.key)) {
            missing.entry(due.sub.key).or_default().push(due);
        }
    }
    for (key, missing) in missing {
        let announced = analysis.dropped.get(&key).copied().unwrap_or(0);
        let announced = usize::try_from(announced).unwrap_or(usize::MAX);
        for due in missing.iter().skip(announced) {
            report_missing(due, missing.len(), announced, ruling);
        }
    }
}

fn report_missing(due: &Due<'_>, missing: usize, announced: usize, ruling: &mut Ruling<'_>) {
    let Due {
        message,
        sub,
        quiet,
    } = due;
    let what = format!(
        "message {} on {} is missing: it was acknowledged, but not delivered to client {} of tenant {}, which had \
         subscribed to {} before; {missing} messages are missing there, and the server reported {announced} as dropped",
        message.id.0, message.topic, sub.key.1.0, sub.key.0.0, sub.filter
    );
    let moments = [
        sub.acked,
        Some(message.begun()),
        message.acked,
        Some(*quiet),
    ];
    let moments: Vec<Moment> = moments.into_iter().flatten().collect();
    ruling.add_offence(what, &moments);
}

/// The subscriptions, without the shared ones, that match one topic and exist at the present moment.
#[derive(Debug)]
struct ActiveSubs {
    /// All that ever match, sorted by their SUBACK. Those from `next` on do not exist yet.
    candidates: Vec<usize>,
    next: usize,
    live: Vec<usize>,
}

impl ActiveSubs {
    fn new(analysis: &Analysis<'_>, tenant: Tenant, topic: &str) -> Self {
        let subs = analysis.subs.iter().enumerate();
        let candidates = subs.filter(|(_, sub)| {
            let is_plain = sub.group.is_none() && sub.acked.is_some();
            is_plain && sub.key.0 == tenant && takes(&sub.filter, topic)
        });
        let mut candidates: Vec<usize> = candidates.map(|(at, _)| at).collect();
        candidates.sort_by_key(|at| analysis.subs.get(*at).and_then(|sub| sub.acked));
        Self {
            candidates,
            next: 0,
            live: Vec::new(),
        }
    }

    /// Moves the present moment forward.
    fn advance(&mut self, analysis: &Analysis<'_>, moment: Moment) {
        let sub = |at: usize| analysis.subs.get(at);
        while let Some(at) = self.candidates.get(self.next)
            && sub(*at).is_some_and(|sub| sub.acked < Some(moment))
        {
            self.live.push(*at);
            self.next += 1;
        }
        let exists = |sub: &Sub| sub.maybe_ended.is_none_or(|ended| ended > moment);
        self.live.retain(|at| sub(*at).is_some_and(exists));
    }
}

/// Everything that is due. Each pair of message and client occurs at most once.
fn all<'f>(analysis: &'f Analysis<'_>) -> Vec<Due<'f>> {
    let mut topics: BTreeMap<(Tenant, &Arc<str>), ActiveSubs> = BTreeMap::new();
    let mut found = Vec::new();
    for message in analysis
        .published
        .iter()
        .filter_map(|id| analysis.messages.get(id))
    {
        if message.is_empty || message.qos == Qos::AtMostOnce || message.acked.is_none() {
            continue;
        }
        let tenant = message.publisher.0;
        let active = topics
            .entry((tenant, &message.topic))
            .or_insert_with(|| ActiveSubs::new(analysis, tenant, &message.topic));
        active.advance(analysis, message.begun());
        let mut keys: Vec<Key> = Vec::new();
        for sub in active.live.iter().filter_map(|at| analysis.subs.get(*at)) {
            if let Some(quiet) = due_at(analysis, message, sub)
                && !keys.contains(&sub.key)
            {
                keys.push(sub.key);
                found.push(Due {
                    message,
                    sub,
                    quiet,
                });
            }
        }
    }
    found
}

/// The quiet moment before which the message must be delivered for this subscription, if there is one.
fn due_at(analysis: &Analysis<'_>, message: &Message, sub: &Sub) -> Option<Moment> {
    let is_own = sub.no_local && sub.key == message.publisher;
    if is_own || sub.granted == Qos::AtMostOnce {
        return None;
    }
    let quiet = analysis.quiet_after(message.acked?, &[sub.key])?;
    let exists = sub.surely_exists(message.begun(), quiet);
    (exists && !analysis.may_have_expired(message, quiet)).then_some(quiet)
}
