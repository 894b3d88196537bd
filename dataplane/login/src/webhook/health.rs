//! Decides whether a login webhook is asked, so that a service that is down gets a rest, and no device locks out the others.
//!
//! A service may fail for one device only, such as with an exception for an unknown name. So each failing login has a circuit
//! breaker of its own, and that of the whole service counts each user name once.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use tessera_egress::CircuitBreaker;

/// Failing logins of one service that are remembered. Each takes 40 bytes.
const FAILING_MAX: usize = 64;

/// The recent failures of one service.
#[derive(Debug, Default)]
pub(super) struct Health {
    service: CircuitBreaker,
    /// The latest failure is last.
    failing: VecDeque<(HashedLogin, CircuitBreaker)>,
}

/// What a device has sent, as keyed hashes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct HashedLogin {
    pub(super) username: u64,
    pub(super) password: u64,
}

/// Why a service has not decided about a login, with the words for its tenant.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Failure {
    /// It did not answer, or said that it is overloaded.
    Unavailable(String),
    /// It answered, but neither with yes nor with no.
    Unclear(String),
}

impl Health {
    /// Whether the service may be asked about a login now. An error: how long that has to wait.
    pub(super) fn ask(&mut self, login: HashedLogin, now: Instant) -> Result<(), Duration> {
        match self.failing.iter_mut().find(|(known, _)| *known == login) {
            // It must not use up the one attempt that shows whether the service is back.
            Some((_, own)) => own.ask(now),
            None => self.service.ask(now),
        }
    }

    /// Takes the outcome of a request. `None`: the service has decided.
    pub(super) fn note(&mut self, login: HashedLogin, failure: Option<&Failure>, now: Instant) {
        let has_failed_before = self
            .failing
            .iter()
            .any(|(known, _)| known.username == login.username);
        match failure {
            None | Some(Failure::Unclear(_)) => self.service.succeeded(),
            Some(Failure::Unavailable(_)) if has_failed_before => {}
            Some(Failure::Unavailable(_)) => self.service.failed(now),
        }
        let position = self.failing.iter().position(|(known, _)| *known == login);
        let earlier = position.and_then(|at| self.failing.remove(at));
        if failure.is_some() {
            let mut own = earlier.map(|(_, own)| own).unwrap_or_default();
            own.failed(now);
            if self.failing.len() == FAILING_MAX {
                self.failing.pop_front();
            }
            self.failing.push_back((login, own));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn login(username: u64, password: u64) -> HashedLogin {
        HashedLogin { username, password }
    }

    #[test]
    fn a_service_rests_only_if_it_is_unavailable_for_several_user_names() {
        let (mut health, now) = (Health::default(), Instant::now());
        let down = Failure::Unavailable(String::new());
        for password in 0..1_000 {
            health.note(login(1, password), Some(&down), now);
        }
        assert_eq!(health.failing.len(), FAILING_MAX);
        assert_eq!(health.ask(login(9, 0), now), Ok(()));
        for username in [2, 3] {
            health.note(login(username, 0), Some(&down), now);
        }
        let later = now + health.ask(login(9, 0), now).unwrap_err();
        // A login that keeps failing leaves the attempt after the rest to another one.
        assert_eq!(health.ask(login(2, 0), later), Ok(()));
        health.note(login(2, 0), Some(&down), later);
        assert_eq!(health.ask(login(9, 0), later), Ok(()));
    }
}
