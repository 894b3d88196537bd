//! Work that goes on after its request was answered: removing the data of a deleted tenant.

use serde::{Deserialize, Serialize};
use tessera_tenancy::{OperationId, TenantId};
use time::OffsetDateTime;
use utoipa::ToSchema;

/// Work that goes on after its request was answered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Operation {
    /// `op_…`, from the `Location` of the answer.
    #[schema(value_type = String)]
    pub id: OperationId,
    /// What is done.
    pub kind: OperationKind,
    /// The id of the tenant that it is done to.
    #[schema(value_type = String)]
    pub tenant: TenantId,
    /// How far it is.
    pub state: OperationState,
    /// Each node that takes part, by id.
    pub nodes: Vec<OperationNode>,
    /// When it was asked for.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// When the last node had finished; null before that.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
}

/// What an operation does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OperationKind {
    /// The nodes remove the sessions, queues, retained messages and routes of a deleted tenant.
    DeleteTenant,
}

/// How far an operation is, as a whole or on one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum OperationState {
    /// Not finished. A node that is away goes on when it is back.
    Running,
    /// All is done.
    Finished,
}

/// One node's part of an operation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OperationNode {
    /// A number of 64 bits, as text, since JSON readers round such numbers.
    pub id: String,
    /// How far it is.
    pub state: OperationState,
    /// Stored rows that it has removed so far.
    pub rows_removed: u64,
    /// When it last reported; null before that.
    #[serde(with = "time::serde::rfc3339::option")]
    pub updated_at: Option<OffsetDateTime>,
    /// When it had finished; null before that.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
}
