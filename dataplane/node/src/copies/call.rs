//! Asks another node about its configuration.

use serde::de::DeserializeOwned;
use tessera_cluster::{Link, Service};
use tessera_config::CopyError;
use tessera_shard::{Lane, TransportError};
use tessera_tenancy::NodeId;
use tokio::task::JoinError;

use super::wire::{Request, Response};

/// Why a step with one node has failed.
#[derive(Debug, thiserror::Error)]
pub(super) enum StepError {
    #[error("no permanent node can be reached")]
    NoSource,
    #[error(transparent)]
    Call(#[from] TransportError),
    #[error("the other node answers: {0}")]
    Refused(String),
    #[error("the response cannot be read: {0}")]
    Malformed(#[from] serde_json::Error),
    #[error(transparent)]
    Copy(#[from] CopyError),
    #[error("storing was interrupted: {0}")]
    Store(#[from] JoinError),
}

pub(super) async fn ask<T: DeserializeOwned>(
    link: &Link,
    node: NodeId,
    request: &Request,
) -> Result<T, StepError> {
    let lane = match request {
        Request::Page { .. } | Request::Changes { .. } | Request::Snapshot(_) => Lane::Bulk,
        Request::Status | Request::Version | Request::LargeTenants | Request::Resolve { .. } => {
            Lane::Messages
        }
    };
    let request = serde_json::to_vec(request)?;
    let response = link.call(node, lane, Service::Config, request.into());
    serde_json::from_slice::<Response<T>>(&response.await?)?.map_err(StepError::Refused)
}
