//! The messages for an integration, which have stamps.

use std::iter::once;
use std::time::Duration;

use tessera_inbox::{Fetched, Queued};
use tessera_tenancy::integration::{Stamp, is_dead_letter_client};

use crate::connection::Session;
use crate::metrics::DropReason;
use crate::state::FrontendState;
use crate::state::stamps::add_stamp;

/// Bytes of a PUBLISH besides topic, payload, forwarded properties and subscription identifiers.
const PUBLISH_FIELDS_BYTES_MAX: usize = 24;
const SUBSCRIPTION_ID_BYTES_MAX: usize = 5;

impl Session {
    /// What a consumer gets of a fetch, with stamps. The inbox learns of every message that is left out, and counts it. That is
    /// decided here, because the outbox would not say which messages it drops later.
    pub(super) fn stamp_fetched(
        &self,
        state: &FrontendState,
        fetched: &Fetched,
        denied: &[u64],
    ) -> Fetched {
        let (mut stamped, mut unsent) = (fetched.clone(), Vec::new());
        let bytes_max = self
            .outbox
            .inspect(|outbound, _bytes| outbound.packet_bytes_max());
        let are_dead_letters = is_dead_letter_client(self.outbox.client().as_bytes());
        stamped.messages.retain_mut(|queued| {
            let number = queued.sequence..queued.sequence + 1;
            if denied.binary_search(&queued.sequence).is_ok() {
                unsent.push(number);
                return true;
            }
            self.stamp(state, queued);
            let has_expired = !are_dead_letters && queued.left == Some(Duration::ZERO);
            if has_expired && !self.may_be_in_handshake(queued) {
                stamped.expired += 1;
            } else if packet_bytes(queued) > bytes_max as usize {
                self.outbox.note_dropped(DropReason::TooLarge, 1);
            } else {
                return true;
            }
            stamped.skipped.push(number.clone());
            unsent.push(number);
            false
        });
        if are_dead_letters {
            // Their session settles nothing, and their queue counts only its overflow.
            let counts = &self.tenant.counts;
            counts.add_to_backlog_drops(self.outbox.client(), unsent.len() as u64);
        }
        unsent.extend(fetched.discarded.iter().map(|number| *number..number + 1));
        unsent.sort_unstable_by_key(|numbers| numbers.start);
        let from = self.inbox.next_fetch;
        let unsent = once(from..from + fetched.dropped).chain(unsent);
        let integrations = state.inbox.integrations();
        integrations.note_unsent(&self.inbox.session, from, unsent);
        stamped
    }

    fn stamp(&self, state: &FrontendState, queued: &mut Queued) {
        if let Some(Ok(stamp)) = queued.stamp.as_deref().map(str::from_utf8) {
            return add_stamp(&mut queued.message, stamp);
        }
        // A node of 0.4.0 may have stored it without a stamp.
        let (stored_at_ms, session) = (queued.stored_at_ms, self.inbox.session.incarnation.0);
        let stamp = Stamp {
            id: format!("{stored_at_ms:011x}-{session:x}-{:x}", queued.sequence),
            time_ms: stored_at_ms.saturating_add_signed(state.environment.date_ahead_ms()),
            username: None,
            client_id: None,
        };
        add_stamp(&mut queued.message, &stamp.to_string());
    }
}

/// No PUBLISH of this message is longer.
fn packet_bytes(queued: &Queued) -> usize {
    let identifiers = queued.subscription_ids.len() * SUBSCRIPTION_ID_BYTES_MAX;
    queued.message.body_bytes() + identifiers + PUBLISH_FIELDS_BYTES_MAX
}
