//! How many items of a list fit the response of a node.

/// Bytes of one response as JSON.
pub(crate) const RESPONSE_BYTES_MAX: usize = 1 << 20;
/// Bytes of everything but the names, for one item of a page.
pub(crate) const REST_BYTES_MAX: usize = 512;
/// Bytes of one byte of a name at most: `\u0001`.
pub(crate) const ESCAPED_BYTES_MAX: usize = 6;

/// How many of the first items fit a response.
pub(crate) fn count_fitting(bytes: impl Iterator<Item = usize>) -> usize {
    let mut sum = 0;
    let fits = |bytes: &usize| {
        sum += bytes;
        sum <= RESPONSE_BYTES_MAX - REST_BYTES_MAX
    };
    bytes.take_while(fits).count()
}
