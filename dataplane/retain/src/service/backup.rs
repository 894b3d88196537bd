//! Reads the retained messages of a tenant for a backup, and loads them from one.
//!
//! A backup has only the rows of messages. They are loaded as new puts, which make all other rows again.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tessera_rows::{Pages, ToBackup, read_page};
use tessera_shard::{ReadError, Rows, StepBudget};
use tessera_tenancy::TenantId;

use super::Retain;
use crate::body::decode_value;
use crate::error::PutError;
use crate::keys::{Row, messages_end};
use crate::message::{PUTS_MAX, PutRequest, RetainBounds, RetainedMessage, TenantFigures};
use crate::path::topic_of;
use crate::query;

/// A restore brings back everything, also if the tenant's limits are lower now.
const NO_BOUNDS: RetainBounds = RetainBounds {
    messages_max: u64::MAX,
    bytes_max: u64::MAX,
};

/// The messages in a page of a backup.
#[derive(Debug)]
pub struct RetainedPage(Vec<PutRequest>);

impl RetainedPage {
    /// Reads a page, without the messages that have expired by now. `None`: this version cannot read it.
    pub fn read(page: &Bytes, now_ms: u64) -> Option<Self> {
        let mut puts = Vec::new();
        for (rest, value) in read_page(page)? {
            let key = [&[0; 16][..], rest].concat();
            let (_, Row::Message { path }) = Row::parse(&key)? else {
                return None;
            };
            let message = decode_value(topic_of(path)?, &page.slice_ref(value), now_ms)?;
            puts.extend(message.map(put_of));
        }
        let can_share = puts.iter().all(PutRequest::can_share_a_command);
        can_share.then_some(Self(puts))
    }
}

impl Retain {
    /// The retained messages of a tenant at one moment after the call, and their figures. They include everything that
    /// was committed before the call.
    pub async fn export(&self, tenant: TenantId) -> Result<(Pages, TenantFigures), ReadError> {
        let frozen = self.store.freeze(tenant).await?;
        let figures = move |rows: &dyn Rows, _: &mut StepBudget| {
            query::figures(rows, tenant).map(ControlFlow::Break)
        };
        let figures = frozen.walk(figures).await?;
        let messages = (Row::Message { path: &[] }.key(tenant), messages_end(tenant));
        let same: ToBackup = |key, value| Ok(Some((key.to_vec(), value.to_vec())));
        Ok((Pages::new(frozen, messages, same), figures))
    }

    /// Stores the messages of a page. It may be repeated.
    pub async fn load(&self, tenant: TenantId, page: &RetainedPage) -> Result<(), PutError> {
        let commands = page.0.chunks(PUTS_MAX);
        let commands: Vec<_> = commands
            .map(|puts| self.submit_puts(tenant, puts))
            .collect();
        for command in commands {
            command.await?;
        }
        Ok(())
    }
}

/// The put after which the message expires at the same time as before.
fn put_of(stored: RetainedMessage) -> PutRequest {
    let seconds = stored.message.expiry_seconds.unwrap_or_default();
    let interval = Duration::from_secs(seconds.into());
    PutRequest {
        waited: interval.saturating_sub(stored.left.unwrap_or_default()),
        message: Arc::new(stored.message),
        writer: stored.writer,
        bounds: NO_BOUNDS,
        origin: None,
    }
}
