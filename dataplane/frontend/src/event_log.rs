//! The event log of tenants, as the front end uses it (protocols/devices.md, The event log).
//!
//! The inbox stores the log. `render` turns its entries into what customers get. `readers` runs those who read it, on the
//! node that leads the tenant's sessions, and `work` decides what they have to do.

pub(crate) mod readers;
pub(crate) mod render;
mod work;

use tessera_events::Event;
use tessera_inbox::{LogBounds, Note, SessionError};
use tessera_limits::TenantLimits;
use tessera_shard::ReadError;
use tessera_tenancy::{EventLog, LimitCode, TenantId};

use crate::state::FrontendState;

/// Why a tenant's event log cannot be read or changed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LogError {
    /// The tenant's setting `event_log` is off.
    #[error("the event log is off")]
    Off,
    /// This node does not know the tenant, or has no replica of its sessions.
    #[error("this node does not have the tenant")]
    NotHere,
    /// The position is outside the events that the log has.
    #[error("the event log does not have those events")]
    Gone,
    /// This node does not know the reader.
    #[error("the event log has no such reader")]
    UnknownReader,
    /// A store or another node does not answer.
    #[error("{0}")]
    Unavailable(String),
}

impl From<ReadError> for LogError {
    fn from(error: ReadError) -> Self {
        Self::Unavailable(error.to_string())
    }
}

impl From<SessionError> for LogError {
    fn from(error: SessionError) -> Self {
        Self::Unavailable(error.to_string())
    }
}

/// What the tenant's log may keep. `None`: its setting is off.
pub(crate) fn log_bounds(limits: &TenantLimits) -> Option<LogBounds> {
    limits.read(|values, settings| {
        (settings.event_log == EventLog::On).then(|| LogBounds {
            events: values.at_most(LimitCode::EventsKept),
            clients: values.at_most(LimitCode::ClientsRemembered),
        })
    })
}

impl FrontendState {
    /// The bounds of the tenant's log, or why this node does not add to it.
    pub(crate) fn require_log(&self, tenant: TenantId) -> Result<LogBounds, LogError> {
        let limits = self.limits.peek(tenant).filter(|_| self.inbox.has(tenant));
        let limits = limits.ok_or(LogError::NotHere)?;
        log_bounds(&limits).ok_or(LogError::Off)
    }

    /// Adds an event that is about no client to the tenant's log. Without a log it goes to the collectors.
    pub(crate) async fn note_event(&self, tenant: TenantId, event: Event) -> Result<(), LogError> {
        let limits = self.limits.peek(tenant).ok_or(LogError::NotHere)?;
        let Some(bounds) = log_bounds(&limits) else {
            self.events
                .report(tenant, self.environment.date_ms(), event);
            return Ok(());
        };
        let note = Note {
            type_name: event.type_name().into(),
            data: event.data(),
        };
        let logs = self.inbox.event_log();
        Ok(logs.add_note(tenant, bounds, note).await?)
    }

    /// The tenant's setting `event_log` was switched off.
    pub(crate) fn close_log(&self, tenant: TenantId) {
        if self.inbox.leads_tenant(tenant) {
            // Submitted here, so that it comes before the connections of a log that is switched on again. If it is lost,
            // the log is closed when nobody has used it for a while.
            drop(self.inbox.event_log().close(tenant));
        }
    }

    /// Whether the tenant's setting `event_log` is on.
    pub(crate) fn is_log_configured(&self, tenant: TenantId) -> bool {
        let limits = self.limits.peek(tenant);
        limits.is_some_and(|limits| log_bounds(&limits).is_some())
    }
}
