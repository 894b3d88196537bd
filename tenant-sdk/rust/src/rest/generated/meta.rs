//! The operations with the tag `meta`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::Call;
use crate::rest::client::Response;
use crate::rest::path::PathAndQuery;
use crate::types;

impl Api<'_> {
    /// Tells which API key is calling, and what it may do.
    ///
    /// A user is refused, and asks `GET /v1/me` instead.
    ///
    /// `GET /v1/whoami`
    pub fn whoami(self) -> Call<types::WhoamiDetails, Whoami> {
        let path = PathAndQuery::new(&["v1", "whoami"]);
        Call::new(self.client, Method::GET, path, Response::json)
    }
}

/// The operation [`Api::whoami`].
#[derive(Debug)]
pub enum Whoami {}
