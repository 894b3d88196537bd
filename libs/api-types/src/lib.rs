//! The shapes of the REST API: requests, answers, error codes. The server, the SDK and the API
//! document all read these.
//!
//! # Contents
//! - [`problem`]: [`Problem`] (RFC 9457) and [`ErrorCode`], the fixed code of each refusal.
//! - [`page`]: [`Page`], a list with its cursor, and [`Applied`], how many nodes have applied a write.
//! - [`tenant_details`]: tenants. [`reserved_slugs`]: the slugs of deleted ones.
//! - [`organization_details`]: organizations. [`api_key_details`]: API keys, and who the caller is.
//! - [`quota_details`]: quotas and plans. [`plan_previews`]: what another plan would mean.
//! - [`logins`]: the credentials of devices.
//! - [`policies`]: what a credential may do; [`policy_tests`]: asking what a policy says.
//! - [`client_activity`]: the messages, connections, denials and drops of clients.
//! - [`clients`]: devices that are connected or have a stored session.
//! - [`connect_attempts`]: devices that could not connect. [`endpoints`]: where devices connect.
//! - [`messages`]: what is published over HTTP.
//! - [`objects`]: shared policies, token issuers, certificate authorities and webhooks.
//! - [`events`]: what happened, when clients were last seen, and how far an event webhook has got.
//! - [`integrations`], [`integration_targets`]: messages to and from other systems. `worker`: what their workers are told.
//! - [`templates`]: what an organization defines once for many tenants.
//! - [`branding`]: the product's name and links.
//! - [`tokens`]: short-lived tokens for browsers and apps.
//! - [`users`], [`members`], [`invitations`]: people, and what they are in organizations.
//! - [`browser_sign_ins`]: how the command line signs in through a browser.
//! - [`identity_providers`], [`sign_up`]: signing in at a provider, and getting an account without an invitation.
//! - [`sign_in_requirements`]: what a session must have proved.
//! - [`usage`]: what tenants have used.
//! - [`prices`], [`invoices`], [`invoice_parties`], [`credits`], [`spend_limits`]: what that costs.
//! - [`explanations`], [`policy_previews`], [`traces`]: why a message does not arrive, and what a policy would do.
//! - [`stored`]: retained messages, queues, and the receivers of a topic. [`queues`]: all queues of a tenant.
//! - [`second_factors`], [`email_changes`]: how users protect their account, and move it to another address.
//! - [`audit`]: who changed what.
//! - [`operations`]: work that goes on after its request was answered.
//! - [`platform`]: nodes and the head of the configuration; [`cluster`]: how nodes work together.
//! - [`health`]: about the process.
//! - [`headers`]: the names of headers and parameters that the API gives a meaning to.
//! - [`named`]: names of schemas that the API document fills in.
//! - `context`: the file in which `tessera dev` leaves its addresses and keys for the client commands. Not part of the SDK.
//!
//! # Invariants
//! - Requests refuse unknown fields; answers tolerate them, so that v1 can grow.
//! - A request holds plain texts; the server parses them and names each wrong one by its pointer.
//! - A secret never shows in `Debug`.
//!
//! # Decisions
//! - `revision` is the number of a resource's state and stands in its `ETag` as `"r<revision>"`. It is
//!   given once in an installation, so no other resource ever has it.
//!   `config_revision` is the number of the pushed change, which nodes report when they applied it.
//! - A type that may get more fields is `non_exhaustive`, so that customers' programs do not write it out. The server makes one
//!   with `new` or `default`, and then sets its other fields.
//! - An answer to a write has `applied` only if the caller asked with `?wait=applied`.
//! - Only the feature `openapi` compiles `utoipa`, and the SDK leaves it off. Then `utoipa` is the name of a stand-in, whose
//!   `ToSchema` derives nothing. All else that uses `utoipa` needs `#[cfg(feature = "openapi")]`.

#![warn(missing_docs)]
#![cfg_attr(
    not(feature = "openapi"),
    allow(unused_imports, reason = "some names stand only in `#[schema(…)]`")
)]

#[cfg(not(feature = "openapi"))]
extern crate tessera_no_schema as utoipa;
// With this feature the stand-in is not needed. Cargo cannot leave it out then, and would warn that it is unused.
#[cfg(feature = "openapi")]
use tessera_no_schema as _;

pub mod api_key_details;
pub mod audit;
pub mod branding;
pub mod browser_sign_ins;
pub mod caps;
pub mod client_activity;
pub mod clients;
pub mod cluster;
pub mod connect_attempts;
#[doc(hidden)]
#[allow(missing_docs, reason = "only the program `tessera` uses it")]
pub mod context;
pub mod credits;
pub mod email_changes;
pub mod endpoints;
pub mod events;
pub mod explanations;
pub mod headers;
pub mod health;
pub mod identity_providers;
pub mod integration_targets;
pub mod integrations;
pub mod invitations;
pub mod invoice_parties;
pub mod invoices;
pub mod links;
pub mod logins;
pub mod members;
pub mod messages;
pub mod named;
mod nulls;
pub mod objects;
pub mod operations;
pub mod organization_details;
pub mod page;
pub mod plan_previews;
pub mod platform;
pub mod policies;
pub mod policy_previews;
pub mod policy_tests;
pub mod prices;
pub mod problem;
pub mod queues;
pub mod quota_details;
pub mod reserved_slugs;
pub mod second_factors;
pub mod secret;
pub mod sign_in_requirements;
pub mod sign_up;
pub mod spend_limits;
pub mod stored;
pub mod templates;
pub mod tenant_details;
pub mod tenant_health;
pub mod tokens;
pub mod traces;
pub mod usage;
pub mod users;
#[doc(hidden)]
pub mod worker;

pub use api_key_details::{
    ApiKeyDetails, BACKEND_SCOPES, CreatedApiKey, NewApiKey, Role, WhoamiDetails,
    WhoamiOrganization, WhoamiTenant,
};
pub use audit::{AuditActor, AuditEntry};
pub use branding::{Branding, BrandingPut};
pub use browser_sign_ins::{BrowserSignIn, BrowserSignInCodes, BrowserSignInFinish};
pub use caps::{CapsPatch, CapsPut, TenantCaps};
pub use client_activity::{
    ClientActivity, ClientConnection, ClientDisconnect, ClientWill, DropCount, DropReport,
};
pub use clients::{ClientPage, ClientStatus, ClientSubscription, SubscriptionPut};
pub use cluster::{
    Cluster, ClusterLevelPut, ClusterMember, ClusterRange, MemberState, MemberStatePut,
    RangeLeaderPut, RelayedMember, TenantNode, TenantPlacement,
};
pub use connect_attempts::ConnectAttempt;
pub use credits::{Credit, CreditCreate, CreditLimit, CreditLimitPut};
pub use email_changes::{EmailChange, EmailChangeRequest};
pub use endpoints::{Endpoint, Endpoints};
pub use events::{
    ClientPresence, Event, EventData, EventResend, EventWebhookStatus, WebhookAttempt,
    WebhookAttemptRequest, WebhookAttemptResponse,
};
pub use explanations::{
    CheckResult, DeliveryCheck, DeliveryExplanation, DeliveryQuestion, DeliveryVerdict, RecentDrop,
};
pub use health::{Health, HealthStatus};
pub use identity_providers::{
    Identity, IdentityProvider, IdentityProviderPut, OfferedProvider, OidcBegin, OidcFinish,
    OidcRedirect, SignInOptions, SingleSignOn, SingleSignOnPut,
};
pub use integration_targets::{
    HttpFormat, HttpTarget, IntegrationDirection, IntegrationTarget, KafkaTarget, MqttTarget,
    PostgresqlTarget, SaslMechanism, TargetSettings,
};
pub use integrations::{
    DeadLetter, DeadLetterResend, Integration, IntegrationBatch, IntegrationError,
    IntegrationMessage, IntegrationPut, IntegrationState, IntegrationStatus, IntegrationTest,
    IntegrationWorker,
};
pub use invitations::{Invitation, InvitationCreate, PlatformInvitationCreate};
pub use invoice_parties::{CustomerIdPut, InvoiceParty, Seller, SellerPut, TaxNotePut};
pub use invoices::{
    Invoice, InvoiceLine, InvoiceStatus, InvoiceSummary, InvoiceTenant, InvoiceTotals,
};
pub use links::{Link, LinkDescription, LinkKind, LinkNeed, LinkToken, LinkUse};
pub use logins::{
    AcceptedCertificate, CreatedCredential, CredentialChange, CredentialDetails, CredentialImport,
    ImportResult, ImportedCredential, ImportedCredentials, LivePassword, LiveSecret, NewCredential,
    SecretForm,
};
pub use members::{Member, MemberPatch, MemberRole};
pub use messages::{
    BatchResults, MessageBatch, MessageError, NewMessage, NewRequest, PublishResult,
    ReceivedMessage, ResponseMatch, UserProperty,
};
pub use objects::{
    Ban, BanPut, CertificateAuthority, CertificateAuthorityPut, CustomDomain, CustomDomainPut,
    EventWebhook, EventWebhookPut, LoginWebhook, LoginWebhookPut, ObjectInfo, PolicyPut,
    SharedPolicy, TokenIssuer, TokenIssuerPut, VerificationCode, WebhookFormat,
};
pub use operations::{Operation, OperationKind, OperationNode, OperationState};
pub use organization_details::{
    OrganizationCreate, OrganizationDetails, OrganizationLimits, OrganizationLimitsPatch,
    OrganizationLimitsPut, OrganizationPatch, OrganizationSuspend, TenantOrganizationPut,
};
pub use page::{Applied, Page, WriteAccepted};
pub use plan_previews::{LoweredQuota, PlanChangeCharges, PlanPreview};
pub use platform::{
    ConfigStatus, NodeData, NodeResources, NodeStatus, OlderSecrets, ResourceUsage, UnknownTenant,
    UnknownTenantAdopt,
};
pub use policies::{DeviceAction, PolicyEffect, PolicyRename, PolicyRule, PolicyRules};
pub use policy_previews::{AffectedConnection, PolicyPreview};
pub use policy_tests::{PolicyDecision, PolicyTest, PolicyVariable};
pub use prices::{NewPlanVersion, PlanPrices, Price, Prices, QuotaOverride};
pub use problem::{ErrorCode, FieldError, Problem};
pub use queues::{MessageOrigin, Queue, QueueKind};
pub use quota_details::{
    AtLimit, NearLimit, NewOverride, OverridesPatch, OverridesPut, PlanLimit, PlanMove,
    PlanVersion, QuotaDetails, QuotaSource, TenantQuotas,
};
pub use reserved_slugs::ReservedSlug;
pub use second_factors::{
    RecoveryCodes, SecondFactor, SecondFactorBegin, SecondFactorProof, SecondFactorRequirement,
    SecondFactorRequirementPut, SecondFactorSettings, SecondFactorSettingsPut, SecondFactorSetup,
};
pub use secret::Secret;
pub use sign_in_requirements::{SignInRequirement, UnmetRequirement};
pub use sign_up::{SignUp, SignUpSettings, SignUpSettingsPut};
pub use spend_limits::{SpendAction, SpendLimit, SpendLimitPut};
pub use stored::{
    DroppedMessages, PurgeResult, QueuedMessage, Receiver, Receivers, RetainedLevel,
    RetainedMessagePut, RetainedPatch, RetainedPurge, StoredMessage,
};
pub use templates::{Template, TemplateFailure, TemplatePut, TemplateStatus};
pub use tenant_details::{
    NewTenant, SuspensionCause, TenantChange, TenantDefinition, TenantDetails, TenantStatus,
};
pub use tenant_health::{
    HealthProblem, HealthProblemKind, HealthQueue, HealthQueueKind, HealthState, TenantHealth,
    UndeliveredMessages,
};
pub use tessera_tenancy::TenantSettings;
pub use tessera_tenancy::registry::choices::*;
pub use tokens::{NewToken, Token};
pub use traces::TraceRecord;
pub use usage::Usage;
pub use users::{
    Me, MePatch, Membership, PasswordResetRequest, PlatformRole, SignIn, User, UserPatch,
    UserSession,
};
