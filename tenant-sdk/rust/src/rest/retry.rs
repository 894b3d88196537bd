//! When a request is sent again, and after how long. Time and random numbers are arguments.

use std::ops::Range;
use std::time::Duration;

use tessera_api_types::ErrorCode;
use tessera_outage::Pauses;
use tokio::time::Instant;

use super::error::Error;

/// A pause is cut short so that the attempt after it has this much time.
const LAST_ATTEMPT_TIME: Duration = Duration::from_secs(1);
/// Nodes remember an idempotency key for a minute. A repetition that comes later would be delivered again.
const REPUBLISH_WINDOW: Duration = Duration::from_secs(50);

/// How often a client repeats a request, and how long it pauses.
///
/// After a lost answer, a 500, or a 503 other than `overloaded`, a write may have been done. Then only requests that are
/// safe to repeat are repeated: reads, `PUT` and `PATCH` without a condition, and a `POST` that carries an
/// `Idempotency-Key`. The others give the error to the caller, who reads the resource to find out:
/// - a write with `If-Match` or `If-None-Match`, which may itself have changed the `ETag`;
/// - a `DELETE`, which may meet a new resource of the same name;
/// - the `PUT` of a webhook, whose secret is only in the first answer;
/// - a publish, which could be delivered twice.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RetryPolicy {
    /// How often a request is sent at most, the first time included; 1 never repeats. Default 100, so that it is
    /// the deadline which ends a call.
    pub attempts_max: u32,
    /// The first pause is a random part of this; it doubles each time.
    /// Default 100 ms.
    pub pause_first: Duration,
    /// No pause is longer than this, unless the server asks for it. Default 5 s.
    pub pause_max: Duration,
}

impl Default for RetryPolicy {
    fn default() -> Self {
        Self {
            attempts_max: 100,
            ..Self::QUICK
        }
    }
}

/// Whether a request may be sent again when it is unknown whether it was done.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Repeat {
    /// It may be sent again at any time.
    Always,
    /// Only after an answer that says nothing was done.
    IfNotDone,
    /// The same for a request to a node, where each 503 says so.
    IfNotPublished,
    /// At any time while the nodes remember its idempotency key.
    WhileRemembered,
}

impl RetryPolicy {
    /// Four attempts, which end within a second if nothing listens. It is for programs that a person waits for.
    pub const QUICK: Self = Self {
        attempts_max: 4,
        pause_first: Duration::from_millis(100),
        pause_max: Duration::from_secs(5),
    };

    /// The pause before the next sending; `None` gives the error to the caller. `attempt` counts the
    /// sendings so far, `random` is uniform over its range, `left` is what remains of the deadline.
    pub(crate) fn pause(
        &self,
        (attempt, repeat): (u32, Repeat),
        error: &Error,
        random: u32,
        left: Duration,
    ) -> Option<Duration> {
        let mut pause = self.backoff((attempt, repeat), error, random)?;
        if asked_for(error).is_none() && left > LAST_ATTEMPT_TIME {
            pause = pause.min(left.saturating_sub(LAST_ATTEMPT_TIME));
        }
        (attempt < self.attempts_max && pause < left).then_some(pause)
    }

    /// The same without a limit of attempts or time.
    pub(crate) fn backoff(
        &self,
        (attempt, repeat): (u32, Repeat),
        error: &Error,
        random: u32,
    ) -> Option<Duration> {
        let ceiling =
            Pauses::new(self.pause_first, self.pause_max).after(attempt.saturating_sub(1));
        may_help(error, repeat).then(|| asked_for(error).unwrap_or_else(|| part(ceiling, random)))
    }
}

fn may_help(error: &Error, repeat: Repeat) -> bool {
    let is_harmless = matches!(repeat, Repeat::Always | Repeat::WhileRemembered);
    match error {
        Error::Options(_) => false,
        Error::Transport { never_sent, .. } => *never_sent || is_harmless,
        Error::UnexpectedAnswer { status, .. } => matches!(status, 502..=504) && is_harmless,
        Error::Api(refusal) => match refusal.problem.status {
            // Some receivers may have got the message.
            429 if refusal.problem.code == ErrorCode::LimitReached => is_harmless,
            // Refused before anything was done.
            429 => true,
            503 if refusal.problem.code == ErrorCode::Overloaded
                || repeat == Repeat::IfNotPublished =>
            {
                true
            }
            409 => refusal.problem.code == ErrorCode::IdempotencyInProgress,
            408 | 500..=599 => is_harmless,
            _ => false,
        },
    }
}

fn asked_for(error: &Error) -> Option<Duration> {
    match error {
        Error::Api(refusal) => refusal.retry_after,
        Error::Transport { .. } | Error::UnexpectedAnswer { .. } | Error::Options(_) => None,
    }
}

/// A random pause ("full jitter"), so that clients that failed together do not all return at once.
fn part(ceiling: Duration, random: u32) -> Duration {
    ceiling.mul_f64(f64::from(random) / f64::from(u32::MAX))
}

/// The attempts of one call. Its times count from the start of the call.
struct Attempts {
    retry: RetryPolicy,
    repeat: Repeat,
    /// No attempt begins after this.
    until: Duration,
    count: u32,
    may_be_done: bool,
}

impl Attempts {
    const fn new(retry: RetryPolicy, repeat: Repeat, until: Duration) -> Self {
        Self {
            retry,
            repeat,
            until,
            count: 0,
            may_be_done: false,
        }
    }

    /// The pause after an attempt that has failed `during` this time, or the error of the call.
    fn pause_after(
        &mut self,
        mut error: Error,
        during: Range<Duration>,
        random: u32,
    ) -> Result<Duration, Error> {
        self.count += 1;
        let unrepeatable = match self.repeat {
            Repeat::Always | Repeat::IfNotDone => Repeat::IfNotDone,
            Repeat::WhileRemembered | Repeat::IfNotPublished => Repeat::IfNotPublished,
        };
        self.may_be_done |= !may_help(&error, unrepeatable);
        if self.may_be_done && self.repeat == Repeat::WhileRemembered {
            self.until = self.until.min(during.start + REPUBLISH_WINDOW);
        }
        if let Error::Transport { never_sent, .. } = &mut error {
            *never_sent &= !self.may_be_done;
        }
        let left = self.until.saturating_sub(during.end);
        let pause = self
            .retry
            .pause((self.count, self.repeat), &error, random, left);
        pause.ok_or(error)
    }
}

/// `attempt` is given the time that is left of the deadline.
pub(super) async fn with_retries<T, F: Future<Output = Result<T, Error>>>(
    retry: RetryPolicy,
    deadline: Duration,
    repeat: Repeat,
    attempt: impl Fn(Duration) -> F,
) -> Result<T, Error> {
    let start = Instant::now();
    let mut attempts = Attempts::new(retry, repeat, deadline);
    loop {
        let begun = start.elapsed();
        let pause = match attempt(deadline.saturating_sub(begun)).await {
            Ok(response) => return Ok(response),
            Err(error) => attempts.pause_after(error, begun..start.elapsed(), jitter())?,
        };
        tokio::time::sleep(pause).await;
    }
}

pub(super) fn jitter() -> u32 {
    // Without random bytes all clients pause equally long, which is still correct.
    getrandom::u32().unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rest::error::ApiError;
    use tessera_api_types::Problem;

    const POLICY: RetryPolicy = RetryPolicy {
        attempts_max: 3,
        pause_first: Duration::from_millis(100),
        pause_max: Duration::from_millis(150),
    };
    const LONG: Duration = Duration::from_secs(60);

    fn refusal(code: ErrorCode, retry_after: Option<u64>) -> Error {
        let problem = Problem {
            kind: String::new(),
            title: String::new(),
            status: code.status(),
            detail: String::new(),
            instance: String::new(),
            code,
            request_id: String::new(),
            errors: Vec::new(),
            current_etag: None,
            missing_scope: None,
        };
        let retry_after = retry_after.map(Duration::from_secs);
        Error::Api(Box::new(ApiError {
            problem,
            retry_after,
        }))
    }

    fn lost(never_sent: bool) -> Error {
        Error::Transport {
            url: String::new(),
            reason: String::new(),
            never_sent,
        }
    }

    #[test]
    fn what_may_have_been_done_is_repeated_only_if_that_is_harmless() {
        let repeated = |error: &Error, repeat| POLICY.pause((1, repeat), error, 0, LONG).is_some();
        for (error, always, if_not_done) in [
            (lost(true), true, true),
            (lost(false), true, false),
            (refusal(ErrorCode::Overloaded, None), true, true),
            (refusal(ErrorCode::RateLimited, None), true, true),
            (refusal(ErrorCode::StoreUnavailable, None), true, false),
            (refusal(ErrorCode::NodesUnavailable, None), true, false),
            (refusal(ErrorCode::Internal, None), true, false),
            (refusal(ErrorCode::IdempotencyInProgress, None), true, true),
            (refusal(ErrorCode::SlugTaken, None), false, false),
            (refusal(ErrorCode::StaleRevision, None), false, false),
            (refusal(ErrorCode::Unauthenticated, None), false, false),
        ] {
            assert_eq!(repeated(&error, Repeat::Always), always, "{error:?}");
            assert_eq!(
                repeated(&error, Repeat::IfNotDone),
                if_not_done,
                "{error:?}"
            );
        }
    }

    /// After how many seconds a call ends whose further connections are refused, and whether it says that nothing was sent.
    fn outage(retry: RetryPolicy, repeat: Repeat, seconds: u64, first: Error) -> (u64, bool) {
        let mut attempts = Attempts::new(retry, repeat, Duration::from_secs(seconds));
        let (mut now, mut error) = (Duration::ZERO, first);
        loop {
            match attempts.pause_after(error, now..now, u32::MAX) {
                Ok(pause) => now += pause,
                Err(Error::Transport { never_sent, .. }) => return (now.as_secs(), never_sent),
                Err(other) => panic!("{other}"),
            }
            error = lost(true);
        }
    }

    #[test]
    fn a_call_tries_until_its_last_second_unless_it_is_to_be_quick() {
        let end = |retry| outage(retry, Repeat::IfNotDone, 30, lost(true));
        assert_eq!(end(RetryPolicy::default()), (29, true));
        assert_eq!(end(RetryPolicy::QUICK), (0, true));
    }

    #[test]
    fn a_publish_that_may_be_done_is_not_repeated_after_the_nodes_forget_its_key() {
        let end = |first| outage(RetryPolicy::default(), Repeat::WhileRemembered, 120, first);
        assert_eq!(end(lost(false)), (49, false));
        assert_eq!(end(lost(true)), (119, true));
    }

    #[test]
    fn pauses_double_up_to_their_bound_and_end_with_the_attempts() {
        let pause =
            |attempt, random| POLICY.pause((attempt, Repeat::Always), &lost(true), random, LONG);
        assert_eq!(pause(1, u32::MAX), Some(Duration::from_millis(100)));
        assert_eq!(pause(2, u32::MAX), Some(Duration::from_millis(150)));
        assert_eq!(pause(1, 0), Some(Duration::ZERO));
        assert_eq!(pause(3, 0), None);
    }

    #[test]
    fn the_server_s_pause_is_kept_and_the_deadline_is_not_overrun() {
        let error = refusal(ErrorCode::Overloaded, Some(7));
        let pause = |left| POLICY.pause((1, Repeat::Always), &error, 0, Duration::from_secs(left));
        assert_eq!(pause(60), Some(Duration::from_secs(7)));
        assert_eq!(pause(7), None, "the answer could not come in time");
    }
}
