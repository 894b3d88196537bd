//! Credentials that were deleted together with their messages.

use std::ops::ControlFlow;

use tessera_tenancy::{CredentialRecord, Policy, TenantId};

use crate::config::{Config, MessageWriter};
use crate::keys::{self, Kind};
use crate::rows::decode_credential;

/// Deleted credentials of one tenant that a search reads.
const SEARCHED_MAX: usize = 128;

impl Config {
    /// `false`: no credential of the tenant [is purged](MessageWriter::is_purged).
    pub fn may_have_purged_credentials(&self, tenant: TenantId) -> bool {
        let found = self.read_stable(|bank| {
            let (mut searched, mut may_have) = (0, false);
            self.disk()
                .scan(&keys::kind(tenant, bank, Kind::Former), &mut |_, value| {
                    searched += 1;
                    may_have = searched > SEARCHED_MAX
                        || decode_credential(value).is_ok_and(|former| allows_nothing(&former));
                    match may_have {
                        true => ControlFlow::Break(()),
                        false => ControlFlow::Continue(()),
                    }
                })?;
            Ok(may_have)
        });
        found.unwrap_or(true)
    }
}

impl MessageWriter {
    /// Whether it was deleted, and none of its messages will ever be delivered.
    pub fn is_purged(&self) -> bool {
        matches!(self, Self::Deleted(Some(former)) if allows_nothing(former))
    }
}

fn allows_nothing(record: &CredentialRecord) -> bool {
    matches!(&record.policy, Policy::Statements(statements) if statements.as_slice().is_empty())
}
