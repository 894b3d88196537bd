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
//! `stored` could do it alone, but a message takes about 15 times the CPU there: compare `tessera-load pairs
//! --qos 1 --shared-members 5` with and without `--stored`.
//!
//! When the first stored session subscribes, the members in memory are asked to join it
//! (`Outbox::ask_to_join`). Until they have, the stored ones get all messages.

mod in_memory;
mod stored;

use std::pin::Pin;
use std::sync::Arc;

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
        for wanted in [Readiness::Ready, Readiness::Busy, Readiness::Absent] {
            for step in 0..len {
                let at = first.wrapping_add(step) % len;
                let readiness = self.readiness(group.spread, members, at);
                if readiness == wanted && members.give(self, at, readiness) {
                    return;
                }
            }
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
