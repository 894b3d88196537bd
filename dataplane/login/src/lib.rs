//! Finds out which tenant and which credential a device is (protocols/devices.md, Who is the device).
//!
//! # Contents
//! - [`Login`]: logs devices in. Start reading here.
//! - [`Peer`]: what is known of a device before its CONNECT. [`Attempt`]: with what it sent.
//! - [`TenantNames`]: which tenant it names, decided without I/O. `find_tenant` looks that tenant up, and `registered`
//!   decides between several.
//! - [`LoginProvider`]: who decides. `credentials` is the one that is always there.
//! - `issued`: devices with a token or certificate. [`KeySource`]: reads the keys of token issuers, for `keys`.
//! - `namesake`: what the credential of such a device's name changes.
//! - `passwords`: computes password hashes, within bounds. `work` and `scheduler` share the threads fairly among
//!   tenants, `remembered` saves most hashes, and `failures` refuses those who guess. `signatures` has long checks of
//!   tokens and certificates done in the same way, on threads of their own.
//! - `handover`: whether a session may pass between two logins.
//! - [`ScramLogin`]: logins in which the device does not send its secret.
//! - [`LoggedIn`], [`Identity`]: the result of a login. [`Refused`]: why it failed.
//!
//! # Invariants
//! - There is no default tenant and no anonymous access.
//! - A device that has not shown a right secret gets one answer, whatever was wrong, after the same work and at the same
//!   time.
//! - Every cache but that of public keys is keyed by tenant, and what it says is checked with the configuration of now.

#![warn(missing_docs)]

mod credentials;
mod explanation;
mod failures;
mod find_tenant;
mod handover;
mod identity;
mod issued;
mod key_client;
mod keys;
mod login;
mod namesake;
mod password_fit;
mod passwords;
mod peer;
mod provider;
mod refused;
mod registered;
mod remembered;
mod scheduler;
mod scram;
mod signatures;
mod tenant_names;
mod webhook;
mod work;

#[cfg(test)]
mod tests;

pub use find_tenant::TenantCopier;
pub use identity::{Identity, LoggedIn, Mark, Proof, TokenTerms, is_device_of};
pub use keys::{KeySource, KeysFuture};
pub use login::{Login, LoginOptions, REFUSAL_STEP};
pub use peer::{HttpCaller, Peer, PeerDetails};
pub use provider::{Attempt, LoginFuture, LoginProvider, LoginRequest, Shown};
pub use refused::{Answer, DisclosedCause, Refused, RefusedCause};
pub use scram::ScramLogin;
pub use tenant_names::{Named, NotNamed, TenantNames, slug_in_server_name};
