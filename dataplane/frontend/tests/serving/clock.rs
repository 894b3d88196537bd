//! The time of a test. It is tokio's, so a test that pauses tokio's clock pauses that of the stores too.

use std::sync::LazyLock;
use std::time::Duration;

use tokio::task::spawn_blocking;
use tokio::time::{Instant, advance, sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

/// The longest wait for a packet or a condition. It is long because a test on the real clock may have a busy machine.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);
/// The time between two checks of a condition.
const CHECK_EVERY: Duration = Duration::from_millis(5);
/// The resolution of tokio's timers.
const TICK: Duration = Duration::from_millis(1);
/// The date at which the program begins, as the time since 1970.
const BEGIN: Duration = Duration::from_secs(1_700_000_000);

/// The date by the clock of the calling test, in milliseconds since 1970.
pub(crate) fn unix_ms() -> u64 {
    static ORIGIN: LazyLock<Instant> = LazyLock::new(Instant::now);
    let (origin, now) = (*ORIGIN, Instant::now());
    // Another test may have set the origin, so it can be ahead. The negative one of these differences counts as zero.
    let date = BEGIN + (now - origin) - (origin - now);
    u64::try_from(date.as_millis()).unwrap()
}

/// Waits between two checks of a condition. A paused clock advances only while all tasks wait, so a loop that only yields
/// would keep all timers from firing.
pub(crate) async fn until_next_check() {
    sleep(CHECK_EVERY).await;
}

/// Waits until something is so.
pub(crate) async fn until(is_so: impl Fn() -> bool) {
    let waiting = async {
        while !is_so() {
            until_next_check().await;
        }
    };
    timeout(TIMEOUT, waiting).await.unwrap();
}

/// Advances the paused clock by a tick, and gives other tasks one turn. Unlike [`until_next_check`], it returns while they
/// are still busy, so a test can see work that is half done.
pub(crate) async fn step() {
    advance(TICK).await;
}

/// Until the result is dropped, the paused clock advances tick by tick, and no faster than the real one.
///
/// Tokio does not know that a task waits for a socket or for a thread of the engine, and would jump to the next timeout. It
/// does not jump while a blocking task runs. However long the machine stalls, that counts as one tick.
pub(crate) fn pace() -> AbortOnDropHandle<()> {
    #[expect(clippy::disallowed_methods, reason = "it blocks no worker")]
    let real_tick = || std::thread::sleep(TICK);
    AbortOnDropHandle::new(tokio::spawn(async move {
        while spawn_blocking(real_tick).await.is_ok() {
            step().await;
        }
    }))
}
