//! Waits for several parts of one piece of work.

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;

/// Gives `handle` the output of each part as soon as it is there, and returns at its first error. So a slow part does not hide
/// that another one has failed, and the caller sends nothing behind the failed one.
pub async fn try_each_finished<F: Future, E>(
    parts: impl IntoIterator<Item = F, IntoIter: ExactSizeIterator>,
    mut handle: impl FnMut(F::Output) -> Result<(), E>,
) -> Result<(), E> {
    let mut parts = parts.into_iter();
    // Most work has one part, which needs none of the allocations of a set.
    if parts.len() <= 1 {
        return match parts.next() {
            Some(only) => handle(only.await),
            None => Ok(()),
        };
    }
    let mut parts = parts.collect::<FuturesUnordered<F>>();
    while let Some(output) = parts.next().await {
        handle(output)?;
    }
    Ok(())
}
