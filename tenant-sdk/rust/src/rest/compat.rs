//! The methods that are older than [`Api`](super::Api). They stay for released programs: add nothing here.
//!
//! A method calls the generated one if their types agree. The others build their own request, because they have an older type,
//! are generic over the type of object, or choose between a route with the name in its path and one with it in its query.

mod clients;
mod cluster;
mod endpoints;
mod logins;
mod metrics;
mod objects;
mod operations;
mod quotas;
mod resources;
mod tenants;

pub use objects::{Objects, TenantObject};
pub use resources::TenantClient;
