//! Members that the inbox stores. The parent module says when there are such.

use tessera_inbox::SharedTarget;
use tessera_shard::ReadError;

use super::{Members, Readiness};
use crate::outbox::bounds::BUSY_AT;
use crate::publish::route::Walk;
use crate::publish::targets::Group;

/// The stored members of a group.
pub(super) struct Stored<'a>(pub(super) &'a Group);

impl Members for Stored<'_> {
    fn len(&self) -> usize {
        self.0.stored.len()
    }

    /// Of a client of another node only the length of its queue is known, not its window. A paused member counts as absent.
    fn has_room(&self, walk: &Walk<'_>, at: usize) -> Option<bool> {
        let member = Some(&self.0.stored[at]).filter(|member| !member.is_paused)?;
        let client = &member.client;
        let (inbox, tenant) = (&walk.state.inbox, walk.tenant.id);
        let here = inbox.shares().has_room(tenant, client);
        here.or_else(|| {
            walk.elsewhere(client)?;
            Some(match inbox.queues().len(tenant, client) {
                Ok(queued) => queued < u64::from(BUSY_AT),
                // Without a replica, the length is known a moment later. The member keeps its turn until then.
                Err(error) => error == ReadError::NoReplica,
            })
        })
    }

    /// Without room the message waits in the subscription's own queue.
    fn give(&self, walk: &mut Walk<'_>, at: usize, readiness: Readiness) -> bool {
        let (group, has_room) = (self.0, readiness == Readiness::Ready);
        let reserve = || {
            walk.state
                .inbox
                .shares()
                .reserve_room(walk.tenant.id, &group.stored[at].client)
        };
        let turn = SharedTarget {
            filter: group.filter.clone(),
            has_room,
            reservation: has_room.then(reserve).flatten(),
        };
        let index = walk.fan_out.inboxes.len();
        let is_given = walk.inbox(&group.stored[at], Some(turn));
        let is_submitted = walk.fan_out.inboxes.len() > index;
        if is_submitted && !group.local.is_empty() {
            // The inbox may answer that the last stored member is gone.
            let in_memory = Group {
                stored: Vec::new(),
                ..group.clone()
            };
            walk.fan_out.fallbacks.push((index, in_memory));
        }
        is_given
    }
}
