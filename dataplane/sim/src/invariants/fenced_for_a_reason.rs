//! A node fences itself, or refuses to start, only after an error of its disk. A power cut is no such error.

pub(crate) const NAME: &str = "fenced for a reason";

/// A node stopped because of `why`. `has_reported_errors`: its disk did return an error, or has damaged data.
pub(crate) fn check(node: u64, has_reported_errors: bool, why: &str) -> Result<(), String> {
    if has_reported_errors {
        return Ok(());
    }
    Err(format!("node {node}: {why}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fence_without_a_failure_is_noticed() {
        check(1, true, "").unwrap();
        assert!(check(1, false, "").is_err());
    }
}
