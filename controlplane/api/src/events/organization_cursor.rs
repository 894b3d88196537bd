//! The position of a stream in the event logs of all tenants of an organization.
//!
//! The logs have no common order, so the cursor has a position for each. The reader keeps it, and nothing is stored: any control
//! plane can resume the stream, at any time. Its text is Base64 for URLs of these bytes:
//!
//! ```text
//! form (1) | for each log that has had an event: tag of the tenant (6), sequence number (8) | checksum (6)
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest as _, Sha256};
use tessera_tenancy::{EventCursor, OrganizationId, TenantId};

/// Logs that one stream follows. Their cursor must fit into the head of a request.
pub(crate) const LOGS_MAX: u32 = 1_000;
/// Characters of the longest cursor.
pub(crate) const TEXT_LEN_MAX: usize =
    (1 + LOGS_MAX as usize * ENTRY_BYTES + TAG_BYTES).div_ceil(3) * 4;

const FORM: u8 = 2;
const TAG_BYTES: usize = 6;
const ENTRY_BYTES: usize = TAG_BYTES + size_of::<u64>();

/// The beginning of a hash. It is shorter than an id, and long enough to tell the tenants of one organization apart.
type Tag = [u8; TAG_BYTES];

#[derive(Debug)]
pub(crate) struct OrganizationCursor {
    organization: OrganizationId,
    positions: BTreeMap<Tag, EventCursor>,
}

impl OrganizationCursor {
    /// Before every event.
    pub(crate) const fn start(organization: OrganizationId) -> Self {
        Self {
            organization,
            positions: BTreeMap::new(),
        }
    }

    /// `None` unless the text is a whole cursor of this organization, or the start of a log, which stands for that of all.
    pub(crate) fn parse(organization: OrganizationId, text: &str) -> Option<Self> {
        let mut cursor = Self::start(organization);
        if text.parse() == Ok(EventCursor::START) {
            return Some(cursor);
        }
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (entries, _checksum) = bytes.get(1..)?.as_chunks::<ENTRY_BYTES>();
        for entry in entries.iter().take(LOGS_MAX as usize) {
            let position = EventCursor::after(u64::from_be_bytes(*entry.last_chunk()?));
            cursor.positions.insert(*entry.first_chunk()?, position);
        }
        (cursor.to_bytes() == bytes).then_some(cursor)
    }

    /// A log that the cursor does not have is newer than the cursor, so all its events are to come.
    pub(crate) fn position(&self, tenant: TenantId) -> EventCursor {
        let known = self.positions.get(&tag(tenant.as_bytes()));
        known.copied().unwrap_or(EventCursor::START)
    }

    /// Moves forward in one log. Returns `false` if it was that far already.
    pub(crate) fn advance(&mut self, tenant: TenantId, to: EventCursor) -> bool {
        let is_ahead = to > self.position(tenant);
        if is_ahead {
            self.positions.insert(tag(tenant.as_bytes()), to);
        }
        is_ahead
    }

    /// Forgets the logs of all other tenants.
    pub(crate) fn keep_only(&mut self, tenants: &[TenantId]) {
        let kept: BTreeSet<Tag> = tenants.iter().map(|id| tag(id.as_bytes())).collect();
        self.positions.retain(|tenant, _| kept.contains(tenant));
    }

    fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = vec![FORM];
        for (tenant, position) in &self.positions {
            bytes.extend(tenant);
            bytes.extend(position.last_sequence().to_be_bytes());
        }
        // Without it, a cursor that was cut off or is another organization's would send whole logs again.
        let checksum = tag(&[self.organization.as_bytes().as_slice(), bytes.as_slice()].concat());
        bytes.extend(checksum);
        bytes
    }
}

impl fmt::Display for OrganizationCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&URL_SAFE_NO_PAD.encode(self.to_bytes()))
    }
}

fn tag(bytes: &[u8]) -> Tag {
    let hash = Sha256::digest(bytes);
    std::array::from_fn(|at| hash[at])
}
