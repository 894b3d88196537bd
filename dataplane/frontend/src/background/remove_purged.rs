//! Removes the retained messages of credentials that were deleted with `purge=messages`.
//!
//! No index leads from a publisher to its messages, so all topics of the tenant are searched. Each node with a replica does
//! so after a purge, and again when it starts. So the work needs no stored state, and survives the loss of a node.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::try_join_all;
use tessera_mqtt::{TopicFilter, TopicName};
use tessera_retain::BrowseRequest;
use tessera_tenancy::TenantId;
use tokio::task::yield_now;
use tokio::time::sleep;

use crate::state::FrontendState;

/// Messages of one step. That leaves most of the tenant's queue of commands to its devices.
const STEP_MESSAGES_MAX: usize = 64;
/// Pause before a search, in which the credential's connections end, and before a failed step is repeated.
const PAUSE: Duration = Duration::from_millis(250);

type StepError = Box<dyn std::error::Error + Send + Sync>;

/// How far the search of one tenant is. `#` matches no first level that begins with `$`, so each of those gets a filter of
/// its own afterwards.
#[derive(Debug)]
struct Search {
    /// The next page of the present filter.
    page: Option<BrowseRequest>,
    /// The first level from which further filters are looked for. `None`: there are no more.
    next_level: Option<String>,
}

/// Works until shutdown.
pub(crate) async fn run(state: Arc<FrontendState>) {
    state
        .shutdown
        .run_until_cancelled(search_in_turns(&state))
        .await;
}

async fn search_in_turns(state: &FrontendState) {
    let mut searches = BTreeMap::<TenantId, Search>::new();
    let mut has_advanced = false;
    loop {
        if searches.is_empty() {
            state.due_purges.until_any().await;
        }
        if !std::mem::take(&mut has_advanced) || searches.is_empty() {
            sleep(PAUSE).await;
        }
        // A purge during a search gets another search after that one.
        for tenant in state
            .due_purges
            .take(|tenant| !searches.contains_key(tenant))
        {
            if state.config.may_have_purged_credentials(tenant) {
                searches.insert(tenant, Search::new());
            }
            yield_now().await;
        }
        searches.retain(|tenant, _| {
            tenant
                .partitions()
                .any(|partition| state.retain.has(partition))
        });
        for (tenant, search) in &mut searches {
            match search.step(state, *tenant).await {
                Ok(()) => has_advanced = true,
                Err(error) => {
                    tracing::debug!(%tenant, %error, "purged messages are not removed yet");
                }
            }
            yield_now().await;
        }
        searches.retain(|_, search| search.page.is_some() || search.next_level.is_some());
    }
}

impl Search {
    fn new() -> Self {
        Self {
            page: first_page("#"),
            next_level: Some(String::new()),
        }
    }

    /// After an error, the search is where it was.
    async fn step(&mut self, state: &FrontendState, tenant: TenantId) -> Result<(), StepError> {
        if let Some(page) = &mut self.page {
            page.from = remove_from_page(state, tenant, page).await?;
            self.page.take_if(|page| page.from.is_none());
        } else if let Some(from) = &self.next_level {
            let now_ms = state.environment.now_ms();
            let found = state
                .retain
                .levels(tenant, "", from, STEP_MESSAGES_MAX, now_ms)
                .await?;
            let mut names = found.levels.into_iter().map(|level| level.name);
            let unmatched = names.find(|name| name.starts_with('$'));
            self.page = unmatched.and_then(|name| first_page(&format!("{name}/#")));
            self.next_level = names.next().or(found.next);
        }
        Ok(())
    }
}

fn first_page(filter: &str) -> Option<BrowseRequest> {
    Some(BrowseRequest {
        filter: TopicFilter::try_from(filter).ok()?,
        from: None,
        limit: STEP_MESSAGES_MAX,
        payload: 0..0,
    })
}

/// Returns where the next page begins.
async fn remove_from_page(
    state: &FrontendState,
    tenant: TenantId,
    request: &BrowseRequest,
) -> Result<Option<TopicName>, StepError> {
    let retain = &state.retain;
    if request.from.is_none() {
        retain.catch_up(tenant).await?;
    }
    let mut page = retain
        .browse(tenant, request, state.environment.now_ms())
        .await?;
    let mut rights = state.publisher_rights.of(tenant);
    page.messages
        .retain(|(found, ..)| rights.is_purged(found.writer));
    let clears = page
        .messages
        .iter()
        .map(|(found, ..)| retain.clear_written_by(tenant, &found.message.topic, found.writer));
    try_join_all(clears).await?;
    Ok(page.next)
}
