//! The REST client. [`Client::api`] has a method for each operation.
//!
//! ```no_run
//! # async fn example() -> Result<(), tessera_sdk::rest::Error> {
//! use tessera_sdk::rest::Client;
//!
//! let client = Client::builder("http://127.0.0.1:7880").api_key("tsk_…").build()?;
//! let mut tenants = client.api().list_tenants();
//! while let Some(tenant) = tenants.next().await? {
//!     println!("{}", tenant.slug);
//! }
//! # Ok(()) }
//! ```

mod api;
mod call;
mod client;
mod download;
mod error;
mod event_stream;
pub mod generated;
mod health;
mod listing;
mod nodes;
mod operations;
mod path;
mod retry;
mod sse;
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
pub use operations::Deletion;
pub use path::Wait;
pub use retry::RetryPolicy;
pub use versioned::Versioned;
