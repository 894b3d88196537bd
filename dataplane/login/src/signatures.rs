//! Keeps long checks of signatures off the threads that serve sockets.
//!
//! A tenant decides how many keys and authorities a login has to try, and a device how many paths its chain has. One check
//! can take a millisecond, and one login thousands of them. So only a few are done in place.

use crate::work::{Busy, Requester, Work};

/// Enough for a chain of three certificates while its authority is replaced.
pub(crate) const IN_PLACE_MAX: usize = 6;
/// Checks that run elsewhere are divided into jobs of about this many, between which tenants take turns.
pub(crate) const PER_JOB: usize = 64;

/// The signature checks of one login in one tenant.
#[derive(Debug)]
pub(crate) struct SignatureChecks<'a> {
    /// `None`: the caller cannot wait, so further checks are refused.
    work: Option<&'a Work>,
    /// `None` while the device's tenant is searched. Otherwise the device would wait behind the logins of any tenant that has
    /// registered the name of its issuer.
    requester: Requester,
    in_place_left: usize,
}

impl<'a> SignatureChecks<'a> {
    pub(crate) const fn new(work: Option<&'a Work>, requester: Requester) -> Self {
        Self {
            work,
            requester,
            in_place_left: IN_PLACE_MAX,
        }
    }

    /// Runs `verify`, which checks up to `count` signatures: in place, or elsewhere when it is the requester's turn.
    pub(crate) async fn run<T: Send + 'static>(
        &mut self,
        count: usize,
        verify: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Busy> {
        let Some(left) = self.in_place_left.checked_sub(count) else {
            return self.work.ok_or(Busy)?.run(self.requester, verify).await;
        };
        self.in_place_left = left;
        Ok(verify())
    }
}
