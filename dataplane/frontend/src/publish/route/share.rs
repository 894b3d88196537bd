//! A message to one member of a shared subscription.
//!
//! The members are all of one kind:
//!
//! | | [`in_memory`] | [`stored`] |
//! |---|---|---|
//! | when | the node is alone, and the session of each member ends with its connection | otherwise |
//! | a message waits | in the outbox of a member | in the inbox of a member, or in the subscription's own queue, from which members take |
//! | a member leaves | the front end gives another one what it did not acknowledge | the inbox does |
//! | survives the process | no | yes |
//!
//! `stored` could do it alone, but a message takes about five times the CPU there: compare `tessera-load pairs
//! --qos 1 --shared-members 5` with and without `--stored`.
//!
//! When the first stored session subscribes, the members in memory are asked to join it
//! (`Outbox::ask_to_join`). Until they have, the stored ones get all messages.

mod in_memory;
mod stored;

use std::pin::Pin;
use std::sync::Arc;

use smallvec::SmallVec;

use self::in_memory::InMemory;
use self::stored::Stored;
use super::{DeliveryError, Publication, Walk, route};
use crate::publish::targets::{Group, Targets};
use crate::state::FrontendState;
use crate::tenant::deduplication::Receivers;
use crate::tenant::{Spread, Tenant};

pub(crate) use in_memory::return_loan;

/// How many members are drawn at random to find one that is ready; then the next one in the row is taken.
const DRAWS_MAX: usize = 8;

/// When a member can have a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Readiness {
    /// At once.
    Ready,
    /// After it acknowledged others.
    Busy,
    /// When it is connected again.
    Absent,
}

/// The members of one shared subscription.
trait Members {
    /// How many there are.
    fn len(&self) -> usize;

    /// Whether a member can be sent one more message at once. `None`: it is not connected.
    fn has_room(&self, walk: &Walk<'_>, at: usize) -> Option<bool>;

    /// Gives a member the message. `false` if the member is gone.
    fn give(&self, walk: &mut Walk<'_>, at: usize, readiness: Readiness) -> bool;
}

impl Walk<'_> {
    /// Gives one member the message: the next that is ready, else the next that is busy, else the next that
    /// is absent.
    pub(super) fn group(&mut self, group: &Group) {
        if !group.stored.is_empty() {
            self.give_to_one(group, &Stored(group));
        } else if self.is_first(|| Receivers::OneOf(group.filter.clone())) {
            // The inbox finds out by itself whether a publish has come before.
            self.give_to_one(group, &InMemory(&group.local));
        }
    }

    fn give_to_one(&mut self, group: &Group, members: &impl Members) {
        let len = members.len();
        let first = match group.spread {
            Spread::InTurns => self.tenant.next_share_turn(),
            Spread::AtRandom => self.draw(members),
            Spread::ByPublisher => 0,
        };
        let is_given = offer(
            self,
            (first, len),
            |walk, at| walk.readiness(group.spread, members, at),
            |walk, at, readiness| members.give(walk, at, readiness),
        );
        let member = group.stored.first();
        if let Some(consumer) = member.filter(|member| !is_given && member.is_integration()) {
            self.count_offline(consumer);
        }
    }

    /// Any member that is ready. Simply taking the next one after a busy one would favour it.
    fn draw(&self, members: &impl Members) -> usize {
        let (rng, len) = (&self.tenant.rng, members.len());
        let mut draws = (0..DRAWS_MAX).map(|_| rng.below(len));
        let ready = draws.find(|at| members.has_room(self, *at) == Some(true));
        ready.unwrap_or_else(|| rng.below(len))
    }

    fn readiness(&self, spread: Spread, members: &impl Members, at: usize) -> Readiness {
        match members.has_room(self, at) {
            Some(true) => Readiness::Ready,
            // A publisher keeps its member, however busy that is: its messages stay in order.
            Some(false) if spread == Spread::ByPublisher => Readiness::Ready,
            Some(false) => Readiness::Busy,
            None => Readiness::Absent,
        }
    }
}

/// Offers a message to `len` members, from `first` on, until one takes it. `false`: none has.
///
/// Each member's readiness is read once, because other threads change it. A search for one readiness after the other
/// could miss every member, and the message would be lost.
fn offer<W>(
    walk: &mut W,
    (first, len): (usize, usize),
    readiness_of: impl Fn(&W, usize) -> Readiness,
    give: impl Fn(&mut W, usize, Readiness) -> bool,
) -> bool {
    let mut not_ready = SmallVec::<(usize, Readiness), 8>::new();
    for step in 0..len {
        let at = first.wrapping_add(step) % len;
        let readiness = readiness_of(walk, at);
        if readiness != Readiness::Ready {
            not_ready.push((at, readiness));
        } else if give(walk, at, readiness) {
            return true;
        }
    }
    for wanted in [Readiness::Busy, Readiness::Absent] {
        for &(at, readiness) in &not_ready {
            if readiness == wanted && give(walk, at, readiness) {
                return true;
            }
        }
    }
    false
}

/// One member of a group has the message when this is done, if there is any.
pub(super) fn give_to_group<'a>(
    state: &'a Arc<FrontendState>,
    tenant: &'a Arc<Tenant>,
    publication: &'a Publication,
    group: Group,
) -> Pin<Box<dyn Future<Output = Result<(), DeliveryError>> + Send + 'a>> {
    Box::pin(async move {
        let targets = Targets {
            groups: vec![group],
            ..Targets::default()
        };
        let routed = route(state, tenant, publication, &targets, None);
        for pending in routed.store_futures {
            pending.await?;
        }
        Ok(())
    })
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::Readiness::{Absent, Busy, Ready};
    use super::*;

    #[test]
    fn a_member_gets_the_message_once_however_its_readiness_changes_meanwhile() {
        let all = [Ready, Busy, Absent];
        for number in 0..27 {
            let answers = [all[number % 3], all[number / 3 % 3], all[number / 9]];
            let asked = Cell::new(0);
            let readiness_of = |_: &u32, _| answers[asked.replace(asked.get() + 1)];
            let mut copies = 0;
            offer(&mut copies, (0, 1), readiness_of, |copies, _, _| {
                *copies += 1;
                true
            });
            assert_eq!(copies, 1, "{answers:?}");
        }
    }

    #[test]
    fn the_next_member_that_can_have_the_message_earliest_gets_it() {
        // The members, the one that is gone, and the one that gets the message. It is the turn of member 1.
        for (members, gone, expected) in [
            ([Ready, Busy, Ready], None, 2),
            ([Ready, Busy, Ready], Some(2), 0),
            ([Busy, Absent, Absent], None, 0),
            ([Absent, Ready, Absent], Some(1), 2),
        ] {
            let mut receiver = None;
            let readiness_of = |_: &Option<usize>, at: usize| members[at];
            offer(&mut receiver, (1, 3), readiness_of, |receiver, at, _| {
                *receiver = (gone != Some(at)).then_some(at);
                receiver.is_some()
            });
            assert_eq!(receiver, Some(expected), "{members:?}");
        }
    }
}
