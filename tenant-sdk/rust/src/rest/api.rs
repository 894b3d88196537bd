//! The entry to the generated methods.

use super::client::Client;

/// Every operation of the API, by its name in the API document.
///
/// A method takes what the operation requires. Optional parameters are methods of what it returns, so a new one breaks no
/// caller. Nothing is sent until a [`Call`](super::Call) is awaited, or a [`Listing`](super::Listing), an
/// [`EventStream`](super::EventStream) or a [`Download`](super::Download) is read.
///
/// ```no_run
/// # async fn example(client: tessera_sdk::rest::Client) -> Result<(), tessera_sdk::rest::Error> {
/// let suspended = client.api().list_tenants().status("suspended").collect(100).await?;
/// for tenant in suspended {
///     client.api().resume_tenant(tenant.slug.as_str()).await?;
/// }
/// # Ok(()) }
/// ```
#[derive(Debug, Clone, Copy)]
pub struct Api<'a> {
    pub(super) client: &'a Client,
}

impl Client {
    /// Every operation of the API, by its name in the API document.
    pub const fn api(&self) -> Api<'_> {
        Api { client: self }
    }
}
