//! The REST client.
//!
//! ```no_run
//! # async fn example() -> Result<(), tessera_sdk::rest::Error> {
//! use tessera_sdk::rest::Client;
//!
//! let client = Client::builder("http://127.0.0.1:7880").api_key("tsk_…").build()?;
//! let mut tenants = client.tenants();
//! while let Some(tenant) = tenants.next().await? {
//!     println!("{}", tenant.slug);
//! }
//! # Ok(()) }
//! ```

mod api;
mod call;
mod client;
mod clients;
mod cluster;
mod download;
mod endpoints;
mod error;
mod event_stream;
pub mod generated;
mod listing;
mod logins;
mod metrics;
mod nodes;
mod objects;
mod operations;
mod path;
mod quotas;
mod resources;
mod retry;
mod sse;
mod tenants;
#[doc(hidden)]
pub mod untyped;
mod versioned;

pub use api::Api;
pub use call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesIfNoneMatch, TakesWait};
pub use client::{Client, ClientBuilder};
pub use download::Download;
pub use error::{ApiError, Error};
pub use event_stream::{EventStream, Resumable};
pub use listing::Listing;
pub use nodes::{NodeClient, NodeClientBuilder};
pub use objects::{Objects, TenantObject};
pub use operations::Deletion;
pub use path::Wait;
pub use resources::TenantClient;
pub use retry::RetryPolicy;
pub use versioned::Versioned;
