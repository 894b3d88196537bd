//! The rules of the control plane, without I/O. REST asks them before it changes anything.
//!
//! # Contents
//! - [`actor`]: who makes a request; [`reach`]: what it may see, and with which scopes; [`scope`], [`role`]: what it may do.
//! - [`api_key`]: the owner, scopes and expiry of a key. [`organization`]: the limits of an organization.
//! - [`quota`]: plans, overrides, and the effective limits that nodes are told. [`plan_change`]: what another plan lowers.
//! - [`caps`]: an organization's own bounds on those limits. [`standing`]: why a tenant is suspended, and who can end that.
//! - [`setting`], [`policy`], [`login`], [`object`]: what a body may say of settings, of policies, of logins, and of
//!   token issuers and webhooks. [`object_counts`]: how many of these a tenant may have. [`webhook_headers`]: which headers a webhook may have.
//! - [`explain`]: what a policy decides, for people; [`possession`]: whom a certificate authority belongs to.
//! - [`delivery`]: why a client would not get a message. [`trace`]: puts the nodes' records of a trace together.
//! - [`text`]: labels, names for people, reserved slugs; [`text_rule`]: the same for the API document.
//! - [`labels`]: the labels of tenants and credentials. [`token`]: the tokens that the control plane signs.
//! - [`integration`]: what is stored of an integration, and which worker runs it. [`integration_health`]: when its customer
//!   gets an alert.
//! - [`tenant_health`]: whether the messages of a tenant arrive, or something needs attention. [`advice`]: what its owners
//!   are told then.
//! - [`template`]: what a template contains, and how a tenant gets copies of that.
//! - [`custom_domain`]: the host names of customers.
//! - [`user`]: mail addresses, passwords, and the bounds of user sessions, links and attempts.
//! - [`browser_sign_in`]: the code and the bounds of a sign-in that a user approves in a browser.
//! - [`sign_up`]: who may sign up and how often, and what the new organization is called.
//! - [`branding`]: the product's name and links.
//! - [`precondition`]: `If-Match` against a resource's revision.
//! - [`clients`]: puts together what several nodes know of a tenant's devices.
//!   [`client_lists`] does so for sorted lists, and [`client_activity`] for one client's counts.
//! - [`backup`]: what a backup has of a tenant besides its data; [`backup_call`]: the steps of backups and restores.
//! - [`roster`]: which cluster serves the tenants, and which nodes are gone.
//! - [`usage`]: the steps of its history, and which of them answer a request.
//! - [`billing`]: prices, the charges of a month, and spend limits.
//! - [`audit`]: what an entry of the audit log keeps of a resource. [`spreadsheet`]: text in CSV files.
//! - [`write_budget`]: how much history a customer can make the database keep.
//! - [`cursor`]: opaque, signed list positions.
//! - [`idempotency`]: keys of repeatable requests, and how a stored answer is sealed.
//! - [`second_factor`]: the codes of authenticator apps, recovery codes, and how often they may be guessed.
//! - [`seal`]: encrypts waiting mail, second factors, the secrets of integrations, and the cookie of a sign-in at a provider.
//! - [`secrets`]: which live secrets a credential keeps when it is rotated.
//!
//! # Invariants
//! - No I/O, no clock, no randomness: the time and random bytes are arguments.
//! - A rule that refuses a member of a body says so with a [`Violation`]: where, a stable word, why.
//!
//! # Decisions
//! - A quota of 0 is refused: it reads as "unlimited" to some and as "nothing" to others. To let
//!   nothing pass, suspend the tenant; for unlimited, say null.
//! - The stored answer to an idempotent request may hold a secret that is shown once, so it is
//!   kept encrypted under the server key and the caller's own idempotency key.

pub mod actor;
pub mod advice;
pub mod api_key;
pub mod audit;
pub mod backup;
pub mod backup_call;
pub mod ban;
pub mod billing;
pub mod branding;
pub mod browser_sign_in;
pub mod caps;
pub mod client_activity;
pub mod client_lists;
pub mod clients;
pub mod cursor;
pub mod custom_domain;
pub mod delivery;
pub mod explain;
pub mod idempotency;
pub mod integration;
pub mod integration_health;
pub mod labels;
pub mod login;
pub mod object;
pub mod object_counts;
pub mod organization;
pub mod plan_change;
pub mod policy;
pub mod possession;
pub mod precedence;
pub mod precondition;
pub mod quota;
pub mod reach;
pub mod role;
pub mod roster;
pub mod scope;
pub mod seal;
pub mod sealed_secrets;
pub mod second_factor;
pub mod secret_url;
pub mod secrets;
pub mod setting;
pub mod sign_up;
pub mod spreadsheet;
pub mod standing;
pub mod stored;
pub mod template;
pub mod tenant_health;
pub mod text;
pub mod text_rule;
pub mod token;
pub mod trace;
pub mod usage;
pub mod user;
pub mod webhook_headers;
mod words;
pub mod write_budget;

pub use actor::Actor;
pub use api_key::{KeyOwner, KeyTerms};
pub use caps::Caps;
pub use clients::{KnownClient, KnownClients};
pub use cursor::{CursorError, CursorKey, ListName};
pub use idempotency::{IdempotencyKey, IdempotencyKeyError, SealedResponse};
pub use organization::OrganizationLimits;
pub use precondition::{IfMatch, IfMatchError};
pub use quota::{Override, Overrides, PLANS, SeedPlan};
pub use reach::Reach;
pub use role::{MemberRole, Role, UnknownRole};
pub use scope::{Scope, Scopes, UnknownScope};
pub use standing::Standing;
pub use text::Violation;
pub use text_rule::{TextRule, text_rules};
pub use user::{Allowance, EmailAddress};
