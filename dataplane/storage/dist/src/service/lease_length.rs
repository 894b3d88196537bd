//! Makes the leases of this node long while their renewals are slow, and short again afterwards.

use futures_util::future::join_all;
use tessera_shard::RangeStatus;
use tessera_tenancy::ClusterLevel;
use tokio::time::Instant;

use super::Dist;
use crate::command::Command;
use crate::own_sessions::LeaseLength;

impl Dist {
    /// Run it for as long as the node serves. It returns at once if the node is alone.
    pub async fn keep_lease_lengths(&self) {
        let Some(leases) = &self.leases else { return };
        loop {
            leases.length_outdated.notified().await;
            if self
                .store
                .level()
                .allows(ClusterLevel::PACE_AND_LONG_LEASES)
            {
                let ranges = self.store.ranges();
                join_all(ranges.iter().map(|range| self.change_lease_length(range))).await;
            }
        }
    }

    /// The node relies on a long lease only while the shard is sure to know of it. After a failure, the next renewal asks again.
    async fn change_lease_length(&self, range: &RangeStatus) {
        let own = self.own.get(range.keys.start());
        let Some(is_long) = own.wanted_change() else {
            return;
        };
        let set = |length| {
            self.own.change(&range.keys, |one| {
                if one.number == own.number {
                    one.length = length;
                }
            });
        };
        set(LeaseLength::Changing);
        let session = self.session_of(own);
        if self
            .submit_to_group(range, &Command::SetLease { session, is_long })
            .await
            .is_ok()
        {
            tracing::info!(shard = %range.id, is_long, "the length of a lease was changed");
            set(match is_long {
                true => LeaseLength::LongSince(Instant::now()),
                false => LeaseLength::Short,
            });
        }
    }
}
