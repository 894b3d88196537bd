//! Finds members that have new addresses, through addresses that an operator has given.
//!
//! A node asks there as a guest, with a token that it makes with the key of the cluster. Every version answers that with
//! its list of members, in which its own address is the present one.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use tessera_outage::Outage;

use super::list::{self, Members};
use super::{Inner, Standing};
use crate::guest::{Guest, Request, Response};
use crate::join_token::JoinToken;

/// Pause between two requests to one address.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// Only members see the token. It must outlast any difference between their clocks.
const TOKEN_LASTS: Duration = Duration::from_hours(10 * 365 * 24);
/// Members that start together are not all there at once.
const TOLERATED: Duration = Duration::from_secs(10);

impl Inner {
    /// Asks at this address whenever a member cannot be reached.
    pub(super) async fn follow_hint(self: Arc<Self>, address: String) {
        let outage = Outage::after(TOLERATED);
        loop {
            let (reached, present) = self.count_others();
            let outcome = match reached < present {
                true => self
                    .ask_for_members(&address)
                    .await
                    .map(|members| self.introduce(members)),
                false => Ok(()),
            };
            match outcome {
                // An address may be out of date for good. That matters only to a node that finds nobody else.
                Err(error) if reached == 0 => {
                    if outage.note_failure() {
                        tracing::warn!(%address, %error, "no member of the cluster answers at this address of --join");
                    }
                }
                Ok(()) | Err(_) => {
                    if let Some(lasted) = outage.note_success() {
                        tracing::warn!(%address, ?lasted, "a member of the cluster has been found");
                    }
                }
            }
            tokio::time::sleep(ASK_EVERY).await;
        }
    }

    /// How many other members can be reached, and how many there are.
    fn count_others(&self) -> (usize, usize) {
        let (members, own) = (self.members.borrow(), self.link.node());
        let others = || {
            members
                .iter()
                .filter(|other| other.node != own && other.member.standing != Standing::Removed)
        };
        (
            others().filter(|other| other.is_reachable).count(),
            others().count(),
        )
    }

    async fn ask_for_members(&self, address: &str) -> io::Result<Members> {
        let token =
            JoinToken::new(self.link.keys().used(), TOKEN_LASTS).map_err(io::Error::other)?;
        let guest = Guest::new(&token).map_err(io::Error::other)?;
        let members = match guest.ask(address, Request::Join).await? {
            Response::Admitted { members, .. } => list::decode_members(&members),
            Response::Refused | Response::NotReady | Response::Operated(_) => None,
        };
        members.ok_or_else(|| io::Error::other("it has sent no list of members"))
    }

    /// Takes over the addresses in another member's list, and tells everybody this node's own.
    fn introduce(&self, members: Members) {
        self.merge(members);
        self.tell_own_record();
    }
}
