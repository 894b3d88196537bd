//! Sends requests to a cluster from the machine of a member. This needs no control plane.

use std::path::{Path, PathBuf};
use std::time::Duration;

use serde_json::Value;
use tessera_cluster::{FolderError, JoinToken, KeyError, MemberFolder, MembersError, OperateError};
use tessera_tenancy::ClusterRequest;

use super::requests::{MemberRequest, MemberResponse};

/// A token for one request.
const TOKEN_LASTS: Duration = Duration::from_mins(1);

/// Why an operator gets no token or no response.
#[derive(Debug, thiserror::Error)]
pub enum OperatorError {
    /// The data folder has no member of a cluster.
    #[error("{} has no member of a cluster: start its node once with --cluster-listen", .0.display())]
    NoMember(PathBuf),
    /// A file of the data folder cannot be used.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The list of members cannot be used.
    #[error(transparent)]
    Members(#[from] MembersError),
    /// The key of the cluster cannot be used.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// No member has answered.
    #[error(transparent)]
    Operate(#[from] OperateError),
    /// The member refuses the request.
    #[error("{0}")]
    Refused(String),
    /// The response cannot be read.
    #[error("the answer of the member cannot be read: {0}")]
    Response(#[from] serde_json::Error),
}

/// Makes a token with the key in the data folder of a member.
pub fn join_token(data_dir: &Path, valid_for: Duration) -> Result<JoinToken, OperatorError> {
    let keys = MemberFolder::new(data_dir).keys()?;
    let keys = keys.ok_or_else(|| OperatorError::NoMember(data_dir.to_owned()))?;
    Ok(JoinToken::new(keys.used(), valid_for)?)
}

/// Sends a request to the first member that answers. Returns what was asked for. An order returns null.
pub async fn request_cluster(
    data_dir: &Path,
    request: ClusterRequest,
) -> Result<Value, OperatorError> {
    let token = join_token(data_dir, TOKEN_LASTS)?;
    let addresses = MemberFolder::new(data_dir).addresses()?;
    let request = serde_json::to_vec(&MemberRequest::Operator(request))?;
    let response = tessera_cluster::operate(&addresses, &token, &request).await?;
    serde_json::from_slice::<MemberResponse>(&response)?.map_err(OperatorError::Refused)
}
