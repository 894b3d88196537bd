//! The operations with the tag `operations`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::Call;
use crate::rest::client::Response;
use crate::rest::path::PathAndQuery;
use crate::types;

impl Api<'_> {
    /// Tells how far an operation is.
    ///
    /// Its path is the `Location` of the answer that started it. Deleting a tenant is finished when neither the database
    /// nor any node has data of it. It does not wait for a node that has left its cluster or was removed. Only the platform
    /// is told about each node.
    ///
    /// `GET /v1/operations/{operation}`
    ///
    /// - `operation`: Its id.
    pub fn get_operation(self, operation: &str) -> Call<types::Operation, GetOperation> {
        let path = PathAndQuery::new(&["v1", "operations", operation]);
        Call::new(self.client, Method::GET, path, Response::json)
    }
}

/// The operation [`Api::get_operation`].
#[derive(Debug)]
pub enum GetOperation {}
