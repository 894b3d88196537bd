//! What a replica tells nodes without one about its commits.
//!
//! | notice | for | bytes |
//! |---|---|---|
//! | node sessions | all | `01` · all sessions of the shard ([`Sessions::put`]) |
//! | a route was set | the tenant's watchers | `02` · tenant (16) · *options* · *identity* |
//! | a route was removed | the same | `03` · tenant (16) · *identity* |

use bytes::Bytes;
use tessera_store_base::Reader;
use tessera_tenancy::TenantId;

use crate::keys::{Identity, put_options, take_options};
use crate::nodes::Sessions;
use crate::tries::Change;

const SESSIONS: u8 = 1;
const ROUTE_SET: u8 = 2;
const ROUTE_REMOVED: u8 = 3;

/// A notice, or the summary of a shard.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Notice {
    Sessions(Sessions),
    Route(Change),
}

impl Notice {
    pub(crate) fn of_sessions(sessions: &Sessions) -> Bytes {
        let mut out = vec![SESSIONS];
        sessions.put(&mut out);
        out.into()
    }

    pub(crate) fn of_route(change: &Change) -> Bytes {
        let mut out = vec![change.options.map_or(ROUTE_REMOVED, |_| ROUTE_SET)];
        out.extend_from_slice(change.tenant.as_bytes());
        if let Some(options) = change.options {
            put_options(&mut out, options);
        }
        out.extend_from_slice(change.identity.as_bytes());
        out.into_boxed_slice().into()
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let mut rest = Reader::new(bytes);
        let is_set = match rest.u8()? {
            SESSIONS => return Sessions::parse(rest.rest()).map(Self::Sessions),
            ROUTE_SET => true,
            ROUTE_REMOVED => false,
            _unknown => return None,
        };
        let tenant = TenantId::from_bytes(rest.id()?);
        let options = match is_set {
            true => Some(take_options(&mut rest)?),
            false => None,
        };
        let (identity, _) = Identity::parse(rest.rest()).ok()?;
        Some(Self::Route(Change {
            tenant,
            identity,
            options,
        }))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::testing::{routes, tenant};

    proptest! {
        #[test]
        fn a_change_is_read_back_and_no_part_of_its_notice_is(route in routes(), is_set: bool) {
            let change = Change {
                tenant: tenant(1),
                identity: Identity::new(&route.filter, &route.receiver),
                options: is_set.then_some(route.options),
            };
            let bytes = Notice::of_route(&change);
            prop_assert_eq!(Notice::decode(&bytes), Some(Notice::Route(change)));
            for len in 0..bytes.len() {
                prop_assert_eq!(Notice::decode(&bytes[..len]), None);
            }
        }
    }
}
