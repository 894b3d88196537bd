//! Which node has the connection of a client, if there are several nodes. Each attach writes it. So
//! the next attach finds the connection that it takes over, and the connections of a failed node
//! are found.
//!
//! An attach through another node is accepted only after the old connection was closed. So this row
//! always names the only node that may have a connection of the client. It stays until nothing of
//! that connection can take effect any more: see `dataplane/protocols/cluster.md, Late commands`.

use std::fmt;

use futures_util::future::BoxFuture;
use tessera_mqtt::ClientId;
use tessera_store_base::fences::Fences;
use tessera_store_base::{NodeSession, Reader, Writer};
use tessera_tenancy::{NodeId, PrincipalId, TenantId};

const FORM: u8 = 1;

/// Number of an attach. Of two attaches of one client, the later one has the larger number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Registration(pub u64);

/// What the inbox needs to know about the nodes of the cluster.
pub trait Nodes: fmt::Debug + Send + Sync {
    /// This node's session for a tenant.
    fn own(&self, tenant: TenantId) -> NodeSession;

    /// Whether a node session is still open, as far as this node knows.
    fn is_live(&self, tenant: TenantId, owner: NodeSession) -> bool;

    /// Returns when a node session is [open](Self::is_live) no more.
    fn until_ended(&self, tenant: TenantId, owner: NodeSession) -> BoxFuture<'_, ()>;

    /// Asks a node to close the connection of a client that has this registration: see
    /// [`Inbox::close_connection`](crate::Inbox::close_connection). `false`: the node did not
    /// answer.
    fn close_connection(
        &self,
        owner: NodeSession,
        tenant: TenantId,
        client: ClientId,
        registration: Registration,
    ) -> BoxFuture<'static, bool>;

    /// Asks a node to [interrupt](crate::Inbox::interrupt) the connection of a client. A node that does not answer is left to
    /// [`close_connection`](Self::close_connection).
    fn interrupt(
        &self,
        owner: NodeSession,
        tenant: TenantId,
        client: &ClientId,
    ) -> BoxFuture<'_, ()>;

    /// Makes all stores and nodes refuse what a node session that has ended still has under way for
    /// the tenant. `inbox` is one of those stores. `false`: not all of them refuse it yet.
    fn fence<'a>(
        &'a self,
        tenant: TenantId,
        ended: NodeSession,
        inbox: &'a Fences,
    ) -> BoxFuture<'a, bool>;
}

/// The row of a connected client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RegistrationRow {
    pub(crate) principal: PrincipalId,
    pub(crate) owner: NodeSession,
    pub(crate) registration: u64,
}

impl RegistrationRow {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut row = Writer::with_capacity(48);
        row.u8(FORM).raw(self.principal.as_bytes());
        row.u64(self.owner.node.0).u64(self.owner.number);
        row.u64(self.registration);
        row.finish()
    }

    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let mut row = Reader::new(value);
        if row.u8()? != FORM {
            return None;
        }
        let decoded = Self {
            principal: PrincipalId::from_bytes(row.id()?),
            owner: NodeSession {
                node: NodeId(row.u64()?),
                number: row.u64()?,
            },
            registration: row.u64()?,
        };
        row.end(decoded)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tessera_tenancy::encode_hex;

    #[test]
    fn a_registration_is_encoded_as_the_table_says() {
        let row = RegistrationRow {
            principal: PrincipalId::from_bytes([0x11; 16]),
            owner: NodeSession {
                node: NodeId(2),
                number: 3,
            },
            registration: 4,
        };
        let expected = format!(
            "01{}{:016x}{:016x}{:016x}",
            "11".repeat(16),
            2_u64,
            3_u64,
            4_u64
        );
        assert_eq!(encode_hex(&row.encode()), expected);
        assert_eq!(RegistrationRow::decode(&row.encode()), Some(row));
        for cut in 0..row.encode().len() {
            assert_eq!(RegistrationRow::decode(&row.encode()[..cut]), None);
        }
    }
}
