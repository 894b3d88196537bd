//! Whether the messages of a tenant arrive, and which of them still wait.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{TenantId, TenantSlug};
use utoipa::ToSchema;

/// Whether a tenant is in trouble, according to the last reports of nodes and integration workers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TenantHealth {
    /// The tenant's id.
    #[schema(value_type = String)]
    pub id: TenantId,
    /// Its slug.
    #[schema(value_type = String)]
    pub slug: TenantSlug,
    /// What its problems amount to.
    pub state: HealthState,
    /// Its problems, the worst first. Empty if it is healthy.
    pub problems: Vec<HealthProblem>,
    /// Its connections, up to a minute ago. Null while no node reports.
    pub connections: Option<u64>,
    /// How many integrations it has.
    pub integrations: u64,
    /// How many of them are known to deliver.
    pub active_integrations: u64,
}

/// What the problems of a tenant amount to. More states may come in v1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum HealthState {
    /// Messages do not arrive or were lost lately, publishers wait for room, or its template cannot be applied.
    Failing,
    /// It is near a limit or has exceeded one, messages were refused, an integration has dead letters, is behind, paused or
    /// not confirmed yet, a webhook fails, a session with messages expires, or its owner has suspended it.
    Warning,
    /// It has no problem.
    Healthy,
    /// A state that this version of the library does not know. The server never sends it.
    #[serde(other)]
    Unknown,
}

/// One problem of a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct HealthProblem {
    /// What it is about.
    pub kind: HealthProblemKind,
    /// What is wrong, in words for people.
    pub detail: String,
    /// What ends it, with the command if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub advice: Option<String>,
    /// The queue that it is about. For storage that fills up, that is the largest one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub queue: Option<HealthQueue>,
}

/// The queue that a problem is about.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct HealthQueue {
    /// Whose it is.
    pub kind: HealthQueueKind,
    /// The client identifier, the filter of the shared subscription, or the name of the integration.
    pub name: String,
}

/// Whose queue a problem is about. More kinds may come in v1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum HealthQueueKind {
    /// That of a client's session.
    Client,
    /// That of a shared subscription.
    SharedSubscription,
    /// The backlog of an integration.
    Backlog,
    /// The dead letters of an integration.
    DeadLetters,
    /// A kind that this version of the library does not know. The server never sends it.
    #[serde(other)]
    Unknown,
}

/// What a problem of a tenant is about. More kinds may come in v1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum HealthProblemKind {
    /// Its devices cannot connect, and its integrations do not run.
    Suspended,
    /// No node that can serve devices reports to the control plane.
    NoReports,
    /// A part of the cluster has no quorum. Every tenant has this problem then, because it may have data there.
    NoQuorum,
    /// It has integrations, and no process runs them.
    NoWorker,
    /// Integrations cannot deliver.
    IntegrationFailing,
    /// Messages were dropped in the last hour. Refused and expired messages, and those of ended sessions, do not count.
    Dropping,
    /// Its template cannot be applied.
    TemplateError,
    /// It has exceeded a limit in the last hour.
    LimitExceeded,
    /// Messages were refused in the last hour, because they were invalid or its policies deny them.
    MessagesRefused,
    /// The target of an integration has rejected messages, and they are neither sent again nor deleted yet.
    DeadLetters,
    /// The oldest message of an integration has waited for more than a minute.
    IntegrationBehind,
    /// Integrations are paused.
    IntegrationPaused,
    /// Integrations are starting, or have not been checked lately.
    IntegrationUnconfirmed,
    /// It uses 80 percent or more of a limit that nodes measure.
    NearLimit,
    /// Its storage is full, so publishers wait. They are refused instead if it has chosen that.
    PublishersWaiting,
    /// Its queues or retained messages use 80 percent or more of a limit.
    StorageFilling,
    /// An offline session with messages expires within a day.
    SessionExpiring,
    /// A session has expired with messages in the last three days.
    SessionExpired,
    /// The last request to an event webhook has failed.
    WebhookFailing,
    /// A kind that this version of the library does not know. The server never sends it.
    #[serde(other)]
    Unknown,
}

/// The messages that a deletion of the tenant would discard: those in the queues of devices and of shared subscriptions,
/// and the backlogs and dead letters of integrations. Retained messages do not count.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct UndeliveredMessages {
    /// How many. A message in two queues counts twice.
    pub messages: u64,
    /// Their stored size.
    pub bytes: u64,
}

impl TenantHealth {
    /// Without problems and figures.
    pub const fn new(id: TenantId, slug: TenantSlug, state: HealthState) -> Self {
        Self {
            id,
            slug,
            state,
            problems: Vec::new(),
            connections: None,
            integrations: 0,
            active_integrations: 0,
        }
    }
}

impl HealthProblem {
    /// Without advice and queue.
    pub const fn new(kind: HealthProblemKind, detail: String) -> Self {
        Self {
            kind,
            detail,
            advice: None,
            queue: None,
        }
    }
}

impl HealthQueue {
    /// With these fields.
    pub const fn new(kind: HealthQueueKind, name: String) -> Self {
        Self { kind, name }
    }
}
