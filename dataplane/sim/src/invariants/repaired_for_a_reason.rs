//! A node gives its data up only if that was damaged. A crash, a failed write and the damage of another node are no reason.

pub(crate) const NAME: &str = "repaired for a reason";

/// A node has stopped for its repair, because it has found `what`.
pub(crate) fn check(node: u64, is_damaged: bool, what: &str) -> Result<(), String> {
    if is_damaged {
        return Ok(());
    }
    Err(format!("node {node} is intact, and says: {what}"))
}
