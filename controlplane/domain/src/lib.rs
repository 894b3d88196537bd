//! The rules of the control plane, without I/O. REST asks them before it changes anything.
//!
//! # Contents
//! - [`role`]: what an API key may do: [`Role`] and [`Scope`].
//! - [`quota`]: plans, overrides, and the effective limits that nodes are told.
//! - [`setting`], [`policy`], [`login`], [`object`]: what a body may say of settings, of policies, of logins, and of
//!   token issuers and webhooks.
//! - [`explain`]: what a policy decides, for people; [`possession`]: whom a certificate authority belongs to.
//! - [`text`]: labels, names for people, reserved slugs; [`text_rule`]: the same for the API document.
//! - [`precondition`]: `If-Match` against a resource's revision.
//! - [`clients`]: puts together what several nodes know of a tenant's devices.
//! - [`backup`]: what a backup has of a tenant besides its data; [`backup_call`]: the steps of backups and restores.
//! - [`roster`]: which cluster serves the tenants, and which nodes are gone.
//! - [`cursor`]: opaque, signed list positions.
//! - [`idempotency`]: keys of repeatable requests, and how a stored answer is sealed.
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

pub mod backup;
pub mod backup_call;
pub mod clients;
pub mod cursor;
pub mod explain;
pub mod idempotency;
pub mod login;
pub mod object;
pub mod policy;
pub mod possession;
pub mod precondition;
pub mod quota;
pub mod role;
pub mod roster;
pub mod secrets;
pub mod setting;
pub mod text;
pub mod text_rule;

pub use clients::{KnownClient, KnownClients};
pub use cursor::{CursorError, CursorKey, ListName};
pub use idempotency::{IdempotencyKey, IdempotencyKeyError, SealedResponse};
pub use precondition::{IfMatch, IfMatchError};
pub use quota::{Override, Overrides, PLANS, SeedPlan};
pub use role::{Role, Scope, UnknownRole};
pub use text::Violation;
pub use text_rule::{TextRule, text_rules};
