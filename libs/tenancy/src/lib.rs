//! The types that the control plane and the data plane share: ids, names, secrets, limits, settings, revisions and
//! the changes that nodes get.
//!
//! # Contents
//! - [`ids`]: typed ids. A [`TenantId`] is the first component of every stored key.
//! - [`names`]: slugs and user names, parsed once at the edge.
//! - [`secret`]: generated secrets (`tsd_…`, `tsk_…`), their digests at rest.
//! - [`registry`]: every limit and setting, a row each.
//! - [`limits`], [`settings`]: their values by name, as they are stored and pushed.
//! - [`policy`]: what the devices of a credential may do with topics.
//! - [`object`]: what else a tenant has: shared policies, token issuers, certificate authorities, webhooks, bans.
//! - [`integration`]: the reserved names, the policy and the stamps of an integration.
//! - [`login`]: the ways to log in besides generated secrets, as they are stored.
//! - [`history`]: revisions, and how one history of changes is distinguished from another. [`lost_changes`]: those that a restored database lacks.
//! - [`change`]: what the control plane pushes and how a frame is signed. `encoded_change`: the same as JSON, divided into frames.
//! - [`report`]: what nodes report to it, such as their [`findings`]. [`NodeRequest`]: what it asks them to do. [`backup`]: its requests for backups.
//! - [`diagnosis`]: what it asks them to explain a missing message, to preview a policy, and for traces.
//! - [`client_list`]: sorted and searched lists of clients. [`client_activity`]: what nodes count for them.
//! - [`event_request`]: its requests about events, presence and event webhooks.
//! - [`message`]: messages that are published over HTTP.
//! - [`stored`]: its requests about retained messages, queues and the receivers of a topic. [`queues`]: how nodes name queues.
//! - [`metering`]: what tenants have used.
//! - [`encoding`]: text with a byte-order mark, for all that read text from outside.
//! - [`EventCursor`]: a position in a tenant's event log.
//! - [`CheckIn`]: how a node asks whether it belongs to the installation.
//!
//! # Invariants
//! - No I/O, no clock, no randomness: random bytes are arguments.
//! - A type is here only if both planes use it.

#![warn(missing_docs)]

pub mod backup;
pub mod change;
pub mod client_activity;
pub mod client_list;
pub mod diagnosis;
mod encoded_change;
pub mod encoding;
pub mod event_request;
pub mod findings;
pub mod history;
pub mod ids;
pub mod integration;
pub mod limits;
pub mod login;
pub mod lost_changes;
pub mod message;
pub mod metering;
pub mod names;
pub mod node_request;
pub mod object;
pub mod policy;
pub mod queues;
pub mod registry;
pub mod report;
pub mod secret;
pub mod settings;
pub mod stored;

mod base32;
mod check_in;
mod client_state;
mod cluster_level;
mod cluster_request;
mod event_cursor;
mod hex;
mod key_file;
mod payer;
mod precedence;
mod response_size;
mod spread;

pub use self::hex::{decode_hex, encode_hex};
pub use change::{
    Change, ChangeBody, CredentialRecord, CredentialSecret, Frame, FrameKey, FrameOpenError,
    PushEnvelope, SignedFrame, TenantRecord, TenantStatus,
};
pub use check_in::{
    AcceptedCluster, CheckIn, CheckInResponse, NodeProfile, ResourceSample, Utilization,
};
pub use cluster_level::ClusterLevel;
pub use cluster_request::ClusterRequest;
pub use encoded_change::{ChangeBatch, EncodedBody, FrameUse, divide_into_frames};
pub use event_cursor::{EventCursor, EventCursorError};
pub use history::{ChangeId, ConfigReport, HistoryPoint, Revision, TimelineId};
pub use ids::{
    ApiKeyId, AttemptId, BackupId, ClusterId, CredentialId, IdParseError, Incarnation, LinkId,
    MeterSourceId, NodeId, NodeRequestId, ObjectId, OperationId, OrganizationId, PrincipalId,
    TenantId, UserId, UserSessionId,
};
pub use key_file::{KeyFileError, KeyFingerprint};
pub use limits::LimitValues;
pub use login::{CertificateFingerprint, PasswordHash, PasswordHashError, ScramKeys};
pub use message::{
    MessageError, MessageErrorCode, NewMessage, PublishOutcome, PublishRequest, PublishResult,
    is_http_client,
};
pub use metering::{MeterReport, MeteredTenant, Meters};
pub use names::{DeviceUsername, HostName, NameError, ObjectName, PlanSlug, TenantSlug, Zone};
pub use node_request::{
    CLIENT_ID_LEN_MAX, ClientFilter, ClientPage, ClientRequest, ClientState, LISTED_FILTER_LEN_MAX,
    ListedSubscription, NodeRequest, NodeRequestKind, NodeResponse, Presence, RequestBatch,
    RequestPoll, ResponseEnvelope, SubscriptionPage, client_order,
};
pub use object::{ObjectType, TenantObject};
pub use payer::Payer;
pub use policy::{
    Action, Effect, NamedValues, Policy, PolicyError, Statement, Statements, TopicFault, Variable,
    VariableSource, VariableValues, Verdict, filter_covers,
};
pub use precedence::Precedence;
pub use registry::choices::*;
pub use registry::{
    LIMIT_COUNT, LIMITS, LimitCode, LimitKind, LimitRow, PlanDefaults, SETTINGS, SettingRow,
    TenantSettings,
};
pub use report::{
    CredentialUse, LimitUsage, NumberedReport, Report, ReportBatch, ReportedRefusal, TenantUsage,
    UnknownTenant,
};
pub use secret::{GeneratedSecret, KeyId, SecretDigest, SecretError, SecretKind, ServerKey};
pub use settings::{SettingValues, UnknownValue};
pub use spread::{PARTITIONS, Partition, SPREAD_IDS_START};
