//! Members whose sessions are in this node's memory only. The parent module says when there are such.

use std::sync::Arc;

use tessera_mqtt::{ClientId, Message};
use tessera_session::Loan;

use super::{Members, Readiness, give_to_group};
use crate::diagnostics::Affected;
use crate::metrics::DropReason;
use crate::publish::route::{Publication, Walk};
use crate::publish::targets::{LocalTarget, Origin, Targets};
use crate::state::FrontendState;
use crate::tenant::Tenant;

/// The members of a shared subscription whose sessions are only in this node's memory.
pub(super) struct InMemory<'a>(pub(super) &'a [LocalTarget]);

impl Members for InMemory<'_> {
    fn len(&self) -> usize {
        self.0.len()
    }

    fn has_room(&self, _walk: &Walk<'_>, at: usize) -> Option<bool> {
        Some(self.0[at].outbox.has_credit())
    }

    fn give(&self, walk: &mut Walk<'_>, at: usize, _readiness: Readiness) -> bool {
        walk.local(&self.0[at])
    }
}

/// Gives a message that `client` did not acknowledge, and which has left, to another member of the shared
/// subscription. It is dropped and counted if there is none, or if none can be reached.
pub(crate) async fn return_loan(
    state: &Arc<FrontendState>,
    tenant: &Arc<Tenant>,
    client: ClientId,
    loan: Loan,
) {
    let Loan {
        terms,
        message,
        expires_at,
    } = loan;
    let origin = Origin {
        client: &client,
        principal: terms.writer,
        username: None,
    };
    let targets = Targets::find(tenant, &message.topic, origin).await;
    let mut groups = targets.unwrap_or_default().groups;
    groups.retain(|group| group.filter == terms.filter);
    let publication = Publication {
        message: Message {
            retain: false,
            ..message
        },
        expires_at,
        writer: terms.writer,
        origin: None,
        refusable: false,
    };
    let mut is_given = false;
    for group in groups {
        match give_to_group(state, tenant, &publication, group).await {
            Ok(()) => is_given = true,
            Err(error) => {
                tracing::warn!(tenant = %tenant.id, %error, "a message that a member of a shared subscription \
                    did not acknowledge reaches no other member");
            }
        }
    }
    if !is_given {
        let affected = Affected::new(&client, &publication.message.topic);
        let counts = &tenant.counts;
        counts.add_dropped(DropReason::SessionEnded, 1, affected);
    }
}
