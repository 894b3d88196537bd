//! How the machines of a cluster reach each other, and which ones belong to it.
//!
//! A [`Link`] carries the requests of the shard engine and of the front end to other nodes: it is a
//! [`Transport`](tessera_shard::Transport). What it carries are bytes that it does not understand.
//!
//! ```text
//! Transport::call ─> `outgoing` ─> `pump` ═══ TLS ═══> `pump` ─> `incoming` ─> `services` ─> engine,
//!                      `calls`     `wire`              `wire`      `served`                  front end
//! ```
//!
//! # Contents
//! - [`Link`]: the interface, and how connections are opened.
//! - [`Relay`]: sends calls through other members where the direct path fails. The link has one, and the simulation
//!   runs it on its own [`Network`].
//! - `calls`, `served`: the state of both ends of a lane, without I/O. `window`, `limits`: how much a
//!   lane may hold, and how long its ends wait.
//! - `outgoing`, `incoming`: the same, shared between tasks. `pump`: moves frames.
//! - `wire`: frames and their bytes.
//! - [`ClusterKey`], `tls`: who may connect. [`Life`]: why a node with a restored disk may not.
//! - [`ClusterKeys`]: how the key is replaced.
//! - [`join`], [`JoinToken`], [`JoinSecret`]: how a new node becomes a member. [`MemberFolder`]: what a member has on
//!   its disk.
//! - [`operate`]: how an operator asks a member. `guest`: the protocol for this and for joining.
//! - [`Membership`]: the list of members, on the disk of each, and who can be reached now.
//! - [`Redundancy`]: whether a damaged member may stop, and be replaced.
//!
//! # Invariants
//! - A connection carries the calls of one lane in one direction: whoever calls has connected. Lanes
//!   never wait for each other.
//! - Both ends prove with a certificate which node they are. A call reaches the node that was meant, or
//!   none. A relay is trusted to say who has made a call, as every member is trusted with all data.
//! - Every call is answered, or its connection ends. Until then it takes room in the lane's window.
//! - A one-way request takes no room in the window. So its sender must make a call after a few of them.
//! - A call for the front end that has arrived is carried out to its end.
//!
//! # Decisions
//! - *Own frames instead of gRPC*: a call of gRPC costs about ten times as much.
//! - *No frames for credit*: an answer gives back what its call took, so both ends count alike.
//! - *A lost message about members is not repeated*: lists are compared every second anyway.
//! - *One timer for all connections*: deadlines are a quarter of a second late at most, and a call sets
//!   no timer.

#![warn(missing_docs)]

mod calls;
mod files;
mod folder;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzzing;
mod guest;
mod incoming;
mod join;
mod join_secret;
mod join_token;
mod key;
mod keys;
mod life;
mod limits;
mod link;
mod members;
mod operate;
mod outgoing;
mod pump;
mod redundancy;
mod relay;
mod served;
mod services;
mod tls;
mod window;
mod wire;

pub use folder::{FolderError, MemberFolder};
pub use join::{Admission, JoinError, join};
pub use join_secret::{Found, JoinSecret};
pub use join_token::{JoinToken, NoJoinToken};
pub use key::{ClusterKey, KeyError};
pub use keys::{ClusterKeys, KeyStep};
pub use life::{KnownLives, Life, Outdated};
pub use link::{Link, LinkOptions};
pub use members::{Member, MemberChange, MemberStatus, MembersError, Membership, Record, Standing};
pub use operate::{OperateError, operate};
pub use pump::FrameCounter;
pub use redundancy::{Obstacle, Redundancy};
pub use relay::{Caller, Network, Relay};
pub use services::{Handler, Runtimes};
pub use tls::TlsError;
pub use wire::Service;
