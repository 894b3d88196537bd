//! How a new node joins: it shows a token to a member, and gets the key of the cluster and the list of
//! members.

use std::io;
use std::time::Duration;

use tessera_outage::Outage;
use tessera_tenancy::ClusterId;

use crate::guest::{Guest, Request, Response, is_other_cluster};
use crate::join_token::JoinToken;
use crate::key::KeyError;
use crate::keys::ClusterKeys;
use crate::tls::TlsError;

/// Pause before all members are asked again.
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(500);
/// A member that starts together with the new node may not listen yet.
const TOLERATED: Duration = Duration::from_secs(1);

/// What a new node needs to be a member.
#[derive(Debug)]
pub struct Admission {
    /// The cluster.
    pub cluster: ClusterId,
    pub(crate) keys: ClusterKeys,
    /// An encoded list of members.
    pub(crate) members: Vec<u8>,
}

/// Why a node cannot join. Asking again would not help.
#[derive(Debug, thiserror::Error)]
pub enum JoinError {
    /// The member does not accept the token.
    #[error("{0} refuses the join token: it has expired. `tessera cluster token` makes a new one")]
    Refused(String),
    /// Whoever answers there does not belong to the cluster of the token.
    #[error("{0} does not belong to the cluster that the join token is for")]
    OtherCluster(String),
    /// The token or the response has a key that cannot be used.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// The TLS library refuses the token's authority.
    #[error(transparent)]
    Tls(#[from] TlsError),
}

/// Joins a cluster through any member that answers at one of these addresses (`HOST:PORT`). Waits
/// until one does.
pub async fn join(addresses: &[String], token: &JoinToken) -> Result<Admission, JoinError> {
    let guest = Guest::new(token)?;
    let outages: Vec<_> = addresses.iter().map(|_| Outage::after(TOLERATED)).collect();
    loop {
        for (address, outage) in addresses.iter().zip(&outages) {
            let response = guest.ask(address, Request::Join).await;
            if let Err(error) = &response
                && outage.note_failure()
            {
                tracing::warn!(%address, %error, "no member answers at this address; the node waits to join");
            }
            if let Some(admission) = admission(address, response)? {
                return Ok(admission);
            }
        }
        tokio::time::sleep(ASK_AGAIN_AFTER).await;
    }
}

/// `None`: ask again later.
fn admission(
    address: &str,
    response: io::Result<Response>,
) -> Result<Option<Admission>, JoinError> {
    match response {
        Ok(Response::Admitted {
            cluster,
            key,
            members,
        }) => Ok(Some(Admission {
            cluster,
            keys: ClusterKeys::from_pem(&key)?,
            members,
        })),
        Ok(Response::Refused) => Err(JoinError::Refused(address.to_owned())),
        Ok(Response::NotReady | Response::Operated(_)) => Ok(None),
        Err(error) if is_other_cluster(&error) => Err(JoinError::OtherCluster(address.to_owned())),
        Err(_unreachable) => Ok(None),
    }
}
