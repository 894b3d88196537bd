//! Reports what this node has counted for a client or a whole tenant.

use std::time::Duration;

use tessera_inbox::ArmedWill;
use tessera_mqtt::ClientId;
use tessera_shard::{ReadError, StepBudget};
use tessera_tenancy::TenantId;
use tessera_tenancy::client_activity::{
    Activity, ConnectionCounts, EndedConnection, LossCount, LossCounts, WillExcerpt,
};
use tessera_tenancy::stored::ShownBytes;
use tokio::time::timeout;

use crate::diagnostics::LossWalk;
use crate::diagnostics::records::milliseconds;
use crate::frontend::Frontend;
use crate::outbox::ListedClient;
use crate::state::FrontendState;

/// How long to wait for the event log. What is in memory is of use without it.
const LOG_WAIT_MAX: Duration = Duration::from_millis(500);

impl Frontend {
    pub(super) async fn activity(
        &self,
        tenant: TenantId,
        client: ClientId,
        with_payload: bool,
    ) -> Result<Activity, ReadError> {
        let state = &self.state;
        let mut activity = Activity {
            logged_end: self.logged_end(tenant, &client).await,
            ..Activity::default()
        };
        let (dates, listed) = (Dates::now(state), ListedClient::from(client.clone()));
        if let Some(outbox) = state.connections.client(tenant, &listed) {
            activity.connection = Some(dates.of_counts(outbox.message_counts()));
            let will = state.inbox.wills().armed(tenant, &client).await?;
            activity.will = will.map(|will| excerpt_of(&will, with_payload));
        }
        if let Some(counts) = state.counts.get(tenant) {
            let records = &counts.diagnostics.records;
            activity.ended = records.last_end(&client).map(|ended| dates.of_end(ended));
            activity.losses = records.losses_of(&client);
            dates.convert_losses(&mut activity.losses);
        }
        Ok(activity)
    }

    pub(super) async fn losses(
        &self,
        tenant: TenantId,
        by_client: bool,
    ) -> Result<LossCounts, ReadError> {
        let Some(counts) = self.state.counts.get(tenant) else {
            return Ok(LossCounts::default());
        };
        let mut losses = if by_client {
            let mut walk = LossWalk::default();
            let step =
                move |budget: &mut StepBudget| walk.step(&counts.diagnostics.records, budget);
            let walked = self.state.dist.walks().run(tenant, step).await;
            walked.ok_or(ReadError::Closed)?
        } else {
            counts.diagnostics.records.total_losses()
        };
        Dates::now(&self.state).convert_losses(&mut losses.counts);
        Ok(losses)
    }

    /// `None` also if the event log is off or cannot be read now.
    async fn logged_end(&self, tenant: TenantId, client: &ClientId) -> Option<EndedConnection> {
        if !self.state.lists_stored_data(tenant) {
            return None;
        }
        let seen = timeout(LOG_WAIT_MAX, self.last_seen(tenant, client.as_str())).await;
        let seen = seen.ok()?.ok()??;
        let end = seen.last_end?;
        Some(EndedConnection {
            ended_ms: (!seen.online).then_some(seen.since_ms),
            cause: end.cause,
            detail: end.reason,
            counts: None,
        })
    }
}

fn excerpt_of(will: &ArmedWill, with_payload: bool) -> WillExcerpt {
    let message = &will.message;
    let show = || match message
        .payload
        .split_at_checked(WillExcerpt::PAYLOAD_BYTES_MAX)
    {
        Some((start, [_, ..])) => ShownBytes::of_part(start).0,
        Some((_, [])) | None => ShownBytes::of(&message.payload),
    };
    WillExcerpt {
        topic: message.topic.as_str().to_owned(),
        qos: message.qos.as_u8(),
        retain: message.retain,
        delay_seconds: will.delay_seconds,
        size: message.payload.len() as u64,
        payload: with_payload.then(show),
    }
}

/// Turns monotonic times, and those of the stores, into dates.
#[derive(Debug, Clone, Copy)]
struct Dates {
    /// The date at which monotonic time began.
    origin_ms: u64,
    ahead_of_stores_ms: i64,
}

impl Dates {
    fn now(state: &FrontendState) -> Self {
        let running_ms = milliseconds(state.clock.now());
        Self {
            origin_ms: state.environment.date_ms().saturating_sub(running_ms),
            ahead_of_stores_ms: state.environment.date_ahead_ms(),
        }
    }

    const fn of(self, monotonic_ms: u64) -> u64 {
        self.origin_ms.saturating_add(monotonic_ms)
    }

    fn of_counts(self, counts: ConnectionCounts) -> ConnectionCounts {
        ConnectionCounts {
            connected_ms: counts
                .connected_ms
                .saturating_add_signed(self.ahead_of_stores_ms),
            last_published_ms: counts.last_published_ms.map(|at_ms| self.of(at_ms)),
            last_delivered_ms: counts.last_delivered_ms.map(|at_ms| self.of(at_ms)),
            ..counts
        }
    }

    fn of_end(self, ended: EndedConnection) -> EndedConnection {
        EndedConnection {
            ended_ms: ended.ended_ms.map(|at_ms| self.of(at_ms)),
            counts: ended.counts.map(|counts| self.of_counts(counts)),
            ..ended
        }
    }

    fn convert_losses(self, losses: &mut [LossCount]) {
        for loss in losses {
            (loss.first_ms, loss.last_ms) = (self.of(loss.first_ms), self.of(loss.last_ms));
        }
    }
}
