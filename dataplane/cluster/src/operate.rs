//! Sends an operator's request to a member.

use std::io;

use crate::guest::{Guest, Request, Response, is_other_cluster};
use crate::join::JoinError;
use crate::join_token::JoinToken;

/// Why no member has answered.
#[derive(Debug, thiserror::Error)]
pub enum OperateError {
    /// The last member that was asked could not be reached.
    #[error("no member of the cluster answers: {address}: {source}")]
    Unreachable {
        /// Its address.
        address: String,
        /// The cause.
        source: io::Error,
    },
    /// Nobody was asked.
    #[error("the list of members is empty")]
    NoMembers,
    /// Whoever answered does not accept the token.
    #[error(transparent)]
    Refused(#[from] JoinError),
}

/// Sends a request to the first member that answers. It reaches the handler of
/// [`Service::Operators`](crate::Service::Operators).
pub async fn operate(
    addresses: &[String],
    token: &JoinToken,
    request: &[u8],
) -> Result<Vec<u8>, OperateError> {
    let guest = Guest::new(token).map_err(JoinError::from)?;
    let mut error = OperateError::NoMembers;
    for address in addresses {
        let source = match guest.ask(address, Request::Operate(request.to_vec())).await {
            Ok(Response::Operated(response)) => return Ok(response),
            Ok(Response::Refused) => return Err(JoinError::Refused(address.clone()).into()),
            Ok(Response::NotReady | Response::Admitted { .. }) => io::Error::other("it starts"),
            Err(source) if is_other_cluster(&source) => {
                // It may be the only one that uses a new key already.
                error = JoinError::OtherCluster(address.clone()).into();
                continue;
            }
            Err(source) => source,
        };
        let address = address.clone();
        error = OperateError::Unreachable { address, source };
    }
    Err(error)
}
