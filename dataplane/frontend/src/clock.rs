//! Time and random numbers. A simulation can replace both.

use std::fmt;
use std::hash::{BuildHasher as _, RandomState};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tessera_mqtt::Message;
use tokio::time::Instant;

/// Where the front end gets time and random numbers from. By default from the system. Monotonic time always comes
/// from tokio.
#[derive(Clone, Default)]
pub struct Environment {
    /// The time of the stores, by which sessions, wills and messages expire. Default: the system's clock.
    pub unix_ms: Option<tessera_shard::Clock>,
    /// The date in Unix milliseconds, for tokens, certificates and everything that people see. It can jump in both
    /// directions. Default: the same as `unix_ms`.
    pub date_ms: Option<tessera_shard::Clock>,
    /// For identifiers that the server assigns, and for random choices. Default: the system's random numbers.
    pub random: Option<tessera_shard::Random>,
    /// Threads that serve no devices, for the renewal of leases. Default: those of the devices.
    pub cluster_threads: Option<tokio::runtime::Handle>,
}

impl fmt::Debug for Environment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Environment")
            .field("unix_ms", &self.unix_ms.is_some())
            .field("date_ms", &self.date_ms.is_some())
            .field("random", &self.random.is_some())
            .field("cluster_threads", &self.cluster_threads.is_some())
            .finish()
    }
}

impl Environment {
    /// With the time and the date of this clock.
    pub fn of(clock: &tessera_shard::ClusterClock) -> Self {
        Self {
            unix_ms: Some(clock.time()),
            date_ms: Some(clock.date()),
            ..Self::default()
        }
    }

    /// The time of the stores, in milliseconds.
    pub fn now_ms(&self) -> u64 {
        self.unix_ms.as_ref().map_or_else(system_ms, |now| now())
    }

    /// The date, in Unix milliseconds.
    pub fn date_ms(&self) -> u64 {
        let date_ms = self.date_ms.as_ref();
        date_ms.map_or_else(|| self.now_ms(), |date| date())
    }

    /// Unix seconds, for the dates in tokens and certificates.
    pub(crate) fn date_seconds(&self) -> u64 {
        self.date_ms() / 1_000
    }

    /// What must be added to a time of the stores to get its date. It is rounded to seconds, so that it is stable.
    pub fn date_ahead_ms(&self) -> i64 {
        let Some(date) = &self.date_ms else {
            return 0;
        };
        let ahead_ms = date().wrapping_sub(self.now_ms()).cast_signed();
        ahead_ms.saturating_add(500).div_euclid(1_000) * 1_000
    }

    /// A random number that need not be secret.
    pub(crate) fn seed(&self) -> u64 {
        let random = self.random.as_ref();
        random.map_or_else(|| RandomState::new().hash_one(0_u8), |random| random())
    }

    /// Random bytes that nobody can guess.
    pub(crate) fn random(&self) -> Result<[u8; 16], getrandom::Error> {
        let mut bytes = [0; 16];
        match &self.random {
            None => getrandom::fill(&mut bytes)?,
            Some(random) => {
                for part in bytes.as_chunks_mut::<8>().0 {
                    *part = random().to_le_bytes();
                }
            }
        }
        Ok(bytes)
    }
}

fn system_ms() -> u64 {
    let since = SystemTime::now()
        .duration_since(UNIX_EPOCH)
        .unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

/// Monotonic time since the front end started. Cheap to copy.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Clock {
    origin: Instant,
}

impl Clock {
    pub(crate) fn start() -> Self {
        Self {
            origin: Instant::now(),
        }
    }

    /// Monotonic time since the start.
    pub(crate) fn now(self) -> Duration {
        self.origin.elapsed()
    }

    /// A time since the start, in the form that limits use.
    pub(crate) fn instant_at(self, time: Duration) -> std::time::Instant {
        (self.origin + time).into_std()
    }
}

/// When a message expires that arrived at this time.
pub(crate) fn expiry_of(message: &Message, arrived_at: Duration) -> Option<Duration> {
    let seconds = u64::from(message.expiry_seconds?);
    Some(arrived_at + Duration::from_secs(seconds))
}

/// How long the server has had a message, computed from its expiry time. 0 if it does not expire.
pub(crate) fn waited(message: &Message, expires_at: Option<Duration>, now: Duration) -> Duration {
    let (Some(seconds), Some(expires_at)) = (message.expiry_seconds, expires_at) else {
        return Duration::ZERO;
    };
    (now + Duration::from_secs(seconds.into())).saturating_sub(expires_at)
}

#[cfg(test)]
mod tests {
    use super::*;
    use tessera_mqtt::TopicName;

    #[test]
    fn dates_follow_the_system_when_its_clock_is_set() {
        let mut environment = Environment {
            unix_ms: Some(std::sync::Arc::new(|| 5_999)),
            ..Environment::default()
        };
        assert_eq!(environment.date_seconds(), 5);
        environment.date_ms = Some(std::sync::Arc::new(|| 9_000));
        assert_eq!(
            (environment.date_seconds(), environment.now_ms()),
            (9, 5_999)
        );
        assert_eq!(environment.date_ahead_ms(), 3_000);
        environment.date_ms = Some(std::sync::Arc::new(|| 5_998));
        assert_eq!(environment.date_ahead_ms(), 0);
    }

    #[test]
    fn a_message_has_waited_since_it_came() {
        let topic = TopicName::try_from("t").unwrap_or_else(|error| panic!("{error}"));
        let mut message = Message::new(topic, "m");
        let second = Duration::from_secs;
        assert_eq!(waited(&message, None, second(9)), second(0));
        message.expiry_seconds = Some(60);
        // It arrived at 4.
        assert_eq!(waited(&message, Some(second(64)), second(4)), second(0));
        assert_eq!(waited(&message, Some(second(64)), second(9)), second(5));
        assert_eq!(waited(&message, Some(second(64)), second(99)), second(95));
    }
}
