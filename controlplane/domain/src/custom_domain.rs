//! Host names of customers that lead to their tenants.

use tessera_tenancy::{HostName, NameError};

use crate::text::Violation;

/// Reads a host name.
pub fn check_host_name(pointer: &str, text: &str) -> Result<HostName, Violation> {
    text.parse()
        .map_err(|error: NameError| Violation::new(pointer, "invalid_domain", error.to_string()))
}
