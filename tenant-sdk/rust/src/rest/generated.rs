//! A type for each operation. It gives the result of a method of [`Api`](super::Api) its optional parameters.

// Written by tenant-sdk/generate. Do not edit.

mod account;
mod api_keys;
mod audit;
mod billing;
mod certificate_authorities;
mod clients;
mod cluster;
mod credentials;
mod members;
mod meta;
mod metrics;
mod operations;
mod organizations;
mod plans;
mod platform;
mod policies;
mod quotas;
mod sign_in;
mod tenants;
mod token_issuers;
mod usage;
mod users;
mod webhooks;

pub use account::*;
pub use api_keys::*;
pub use audit::*;
pub use billing::*;
pub use certificate_authorities::*;
pub use clients::*;
pub use cluster::*;
pub use credentials::*;
pub use members::*;
pub use meta::*;
pub use metrics::*;
pub use operations::*;
pub use organizations::*;
pub use plans::*;
pub use platform::*;
pub use policies::*;
pub use quotas::*;
pub use sign_in::*;
pub use tenants::*;
pub use token_issuers::*;
pub use usage::*;
pub use users::*;
pub use webhooks::*;
