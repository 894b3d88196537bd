//! Stamps and fences as they are encoded and applied.
//!
//! ```text
//! stamp:            node u64 | incarnation u64 | number u64
//! stamped command:  0xfe | stamp | the store's command
//! fence command:    0xff | stamp | range
//! local row:        0xff | node u64 | range  ->  stamp
//! range:            start blob | end, which is empty if the range has none
//! ```
//! The stores' own commands and local keys begin with other bytes. A shard has one row for each node and range of dist.

use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_shard::{RowError, Rows, RowsMut, Scope};
use tessera_tenancy::{Incarnation, NodeId, TenantId};

use crate::encoding::{Reader, Writer};
use crate::names::NodeSession;

const STAMPED: u8 = 0xfe;
const FENCE: u8 = 0xff;
const STAMP_LEN: usize = 24;

/// Names the node session under which a command was submitted. Of two stamps of one node and tenant, the later one is
/// larger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct SessionStamp {
    /// The life of the node's process. It is compared first, because the numbers of sessions begin anew when a range of
    /// dist was lost.
    pub incarnation: Incarnation,
    /// The session.
    pub session: NodeSession,
}

/// Refuses the commands that one node has submitted for the tenants of a range, up to a stamp.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fence {
    /// The latest stamp that is refused.
    pub up_to: SessionStamp,
    /// The first key of the range of dist in which that session has ended. Each range numbers its sessions itself.
    pub start: Bytes,
    /// The first key after that range; `None` if it has no end.
    pub end: Option<Bytes>,
}

impl Fence {
    /// Whether it refuses the tenant's commands with this stamp.
    pub(super) fn refuses(&self, tenant: TenantId, stamp: SessionStamp) -> bool {
        let tenant = tenant.as_bytes().as_slice();
        stamp.session.node == self.up_to.session.node
            && stamp <= self.up_to
            && self.start <= tenant
            && self.end.as_ref().is_none_or(|end| tenant < end)
    }

    /// The part that lies in the keys `start..end`.
    pub(super) fn within(&self, (start, end): (Bytes, Option<Bytes>)) -> Self {
        Self {
            up_to: self.up_to,
            start: start.max(self.start.clone()),
            end: end.into_iter().chain(self.end.clone()).min(),
        }
    }
}

/// Returns the store's own command, without its stamp. `None`: the command was a fence, or a fence refuses it. Then the
/// store answers with no bytes.
pub fn admit<'c>(
    rows: &mut dyn RowsMut,
    scope: Scope,
    command: &'c [u8],
) -> Result<Option<&'c [u8]>, RowError> {
    let (Scope::Tenant(tenant), Some((&kind @ (STAMPED | FENCE), rest))) =
        (scope, command.split_first())
    else {
        return Ok(Some(command));
    };
    let mut reader = Reader::new(rest);
    let Some(stamp) = SessionStamp::read(&mut reader) else {
        return Ok(Some(command));
    };
    let rest = reader.rest();
    if kind == STAMPED {
        // The routes of a partition, and so its node sessions, are those of its tenant.
        return Ok((!is_fenced(rows, tenant.whole(), stamp)?).then_some(rest));
    }
    if decode_range(rest).is_none() {
        return Ok(Some(command));
    }
    raise(rows, stamp, rest).map(|()| None)
}

/// Removes the fences of a node. For [`StateMachine::forget_node`](tessera_shard::StateMachine::forget_node).
pub fn forget_node(rows: &mut dyn RowsMut, node: NodeId) -> Result<(), RowError> {
    let (prefix, mut keys) = (key(node, &[]), Vec::new());
    rows.scan_local(&prefix, &[], &mut |key, _| {
        if !key.starts_with(&prefix) {
            return ControlFlow::Break(());
        }
        keys.push(key.to_vec());
        ControlFlow::Continue(())
    })?;
    keys.iter()
        .try_for_each(|key| rows.delete_local(key).map(drop))
}

/// Whether a fence refuses the tenant's commands with this stamp.
pub(super) fn is_fenced(
    rows: &dyn Rows,
    tenant: TenantId,
    stamp: SessionStamp,
) -> Result<bool, RowError> {
    let prefix = key(stamp.session.node, &[]);
    let mut found = Ok(false);
    rows.scan_local(&prefix, &[], &mut |key, value| {
        let Some(range) = key.strip_prefix(&prefix[..]) else {
            return ControlFlow::Break(());
        };
        found = refuses(range, value, tenant, stamp).ok_or_else(damaged);
        match found {
            Ok(false) => ControlFlow::Continue(()),
            Ok(true) | Err(_) => ControlFlow::Break(()),
        }
    })?;
    found
}

/// Whether this row refuses the stamp. `None`: it cannot be decoded.
fn refuses(range: &[u8], value: &[u8], tenant: TenantId, stamp: SessionStamp) -> Option<bool> {
    let ((start, end), tenant) = (decode_range(range)?, tenant.as_bytes().as_slice());
    let has_tenant = start <= tenant && (end.is_empty() || tenant < end);
    Some(has_tenant && stamp <= SessionStamp::read(&mut Reader::new(value))?)
}

/// Stores a fence, unless the range has a later one.
fn raise(rows: &mut dyn RowsMut, up_to: SessionStamp, range: &[u8]) -> Result<(), RowError> {
    let key = key(up_to.session.node, range);
    let decode = |value: Bytes| SessionStamp::read(&mut Reader::new(&value)).ok_or_else(damaged);
    if rows.get_local(&key)?.map(decode).transpose()? >= Some(up_to) {
        return Ok(());
    }
    let mut value = Writer::with_capacity(STAMP_LEN);
    up_to.write(&mut value);
    rows.put_local(&key, &value.finish())
}

fn key(node: NodeId, range: &[u8]) -> Vec<u8> {
    let mut key = Writer::with_capacity(9 + range.len());
    key.u8(FENCE).u64(node.0).raw(range);
    key.finish()
}

fn decode_range(range: &[u8]) -> Option<(&[u8], &[u8])> {
    let mut reader = Reader::new(range);
    Some((reader.blob()?, reader.rest()))
}

const fn damaged() -> RowError {
    RowError::undecodable("fence")
}

impl SessionStamp {
    /// The command with this stamp.
    pub(super) fn on(self, command: &[u8]) -> Bytes {
        let mut stamped = Writer::with_capacity(1 + STAMP_LEN + command.len());
        self.write(stamped.u8(STAMPED));
        stamped.raw(command);
        stamped.finish().into()
    }

    fn write(self, out: &mut Writer) {
        out.u64(self.session.node.0).u64(self.incarnation.0);
        out.u64(self.session.number);
    }

    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let (node, incarnation) = (NodeId(reader.u64()?), Incarnation(reader.u64()?));
        let number = reader.u64()?;
        Some(Self {
            incarnation,
            session: NodeSession { node, number },
        })
    }
}

impl Fence {
    /// The command that stores this fence.
    pub(super) fn encode(&self) -> Bytes {
        let mut command = Writer::with_capacity(64);
        self.up_to.write(command.u8(FENCE));
        command.blob(&self.start);
        command.raw(self.end.as_deref().unwrap_or_default());
        command.finish().into()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use tessera_shard::Visit;
    use tessera_tenancy::encode_hex;

    use super::*;

    #[test]
    fn a_fence_refuses_earlier_sessions_of_its_node_in_its_range() {
        let mut rows = LocalRows::default();
        assert!(rows.admits(5, stamp(1, 2, 3)));
        rows.fence(stamp(1, 2, 3), 4, Some(6));
        for (tenant, stamp, is_admitted, why) in [
            (5, stamp(1, 2, 3), false, "the session itself"),
            (4, stamp(1, 2, 2), false, "an earlier session"),
            (5, stamp(1, 1, 9), false, "an earlier process"),
            (5, stamp(1, 2, 4), true, "the next session"),
            (5, stamp(1, 3, 1), true, "a later process that counts anew"),
            (5, stamp(0, 2, 3), true, "another node"),
            (5, stamp(2, 2, 3), true, "another node"),
            (3, stamp(1, 2, 3), true, "the range before"),
            (6, stamp(1, 2, 3), true, "the range after"),
        ] {
            assert_eq!(rows.admits(tenant, stamp), is_admitted, "{why}");
        }
    }

    #[test]
    fn a_late_fence_takes_nothing_back_and_each_range_has_its_own() {
        let mut rows = LocalRows::default();
        rows.fence(stamp(1, 1, 3), 0, None);
        rows.fence(stamp(1, 1, 2), 0, None);
        rows.fence(stamp(1, 1, 5), 8, None);
        assert_eq!(rows.0.len(), 2);
        let admitted =
            |tenant| [3, 4, 6].map(|number| rows.clone().admits(tenant, stamp(1, 1, number)));
        assert_eq!(admitted(7), [false, true, true]);
        assert_eq!(admitted(0xff), [false, false, true]);
    }

    #[test]
    fn other_commands_are_left_to_the_store() {
        let cut_fence = [&[FENCE][..], &[0; STAMP_LEN]].concat();
        for command in [&[][..], &[1, 2], &[STAMPED, 1], &cut_fence] {
            let mut rows = LocalRows::default();
            assert_eq!(admit(&mut rows, scope(1), command), Ok(Some(command)));
            assert!(rows.0.is_empty());
        }
    }

    #[test]
    fn the_stored_forms_are_these() {
        let (node, rest) = ("0000000000000001", "00000000000000020000000000000003");
        let stamped = stamp(1, 2, 3).on(b"c");
        assert_eq!(encode_hex(&stamped), format!("fe{node}{rest}63"));
        let mut rows = LocalRows::default();
        let command = rows.fence(stamp(1, 2, 3), 4, Some(6));
        assert_eq!(encode_hex(&command), format!("ff{node}{rest}010406"));
        let (key, value) = rows.0.pop_first().unwrap();
        assert_eq!(encode_hex(&key), format!("ff{node}010406"));
        assert_eq!(encode_hex(&value), format!("{node}{rest}"));
    }

    fn stamp(node: u64, incarnation: u64, number: u64) -> SessionStamp {
        let node = NodeId(node);
        SessionStamp {
            incarnation: Incarnation(incarnation),
            session: NodeSession { node, number },
        }
    }

    fn scope(tenant: u8) -> Scope {
        Scope::Tenant(TenantId::from_bytes([tenant; 16]))
    }

    /// A shard that has only local rows.
    #[derive(Clone, Default)]
    struct LocalRows(BTreeMap<Vec<u8>, Bytes>);

    impl LocalRows {
        /// Applies a fence, and returns its command.
        fn fence(&mut self, up_to: SessionStamp, start: u8, end: Option<u8>) -> Bytes {
            let key = |byte| Bytes::from(vec![byte]);
            let (start, end) = (key(start), end.map(key));
            let command = Fence { up_to, start, end }.encode();
            assert_eq!(admit(self, scope(0), &command), Ok(None));
            command
        }

        fn admits(&mut self, tenant: u8, stamp: SessionStamp) -> bool {
            let command = stamp.on(b"command");
            let admitted = admit(self, scope(tenant), &command).unwrap();
            admitted
                .inspect(|own| assert_eq!(*own, b"command"))
                .is_some()
        }
    }

    impl Rows for LocalRows {
        fn covers(&self, _: &[u8]) -> bool {
            true
        }

        fn get(&self, _: &[u8]) -> Result<Option<Bytes>, RowError> {
            Ok(None)
        }

        fn scan(&self, _: &[u8], _: &[u8], _: &mut Visit<'_>) -> Result<(), RowError> {
            Ok(())
        }

        fn get_local(&self, key: &[u8]) -> Result<Option<Bytes>, RowError> {
            Ok(self.0.get(key).cloned())
        }

        fn scan_local(&self, from: &[u8], _: &[u8], visit: &mut Visit<'_>) -> Result<(), RowError> {
            let mut rows = self.0.range(from.to_vec()..);
            let _end = rows.try_for_each(|(key, value)| visit(key, value));
            Ok(())
        }
    }

    impl RowsMut for LocalRows {
        fn put(&mut self, _: &[u8], _: &[u8]) -> Result<(), RowError> {
            Err(RowError::OutsideScope)
        }

        fn delete(&mut self, _: &[u8]) -> Result<bool, RowError> {
            Err(RowError::OutsideScope)
        }

        fn put_local(&mut self, key: &[u8], value: &[u8]) -> Result<(), RowError> {
            self.0.insert(key.to_vec(), Bytes::copy_from_slice(value));
            Ok(())
        }

        fn delete_local(&mut self, key: &[u8]) -> Result<bool, RowError> {
            Ok(self.0.remove(key).is_some())
        }
    }
}
