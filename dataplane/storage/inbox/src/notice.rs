//! What a commit tells the nodes of a cluster.
//!
//! ```text
//! notice       = kind · tenant (16) · name of the queue, or client identifier · rest
//! queue change = nothing, or the appended message: incarnation · epoch · sequence · stored at · use (3) · delivery · body
//! registration = nothing if the client has left, or: node · number of its session
//! ```

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use tessera_shard::{NewNotices, RowError, Rows, Subject};
use tessera_store_base::{NodeSession, OwnerEpoch, Reader, SessionIncarnation, Writer};
use tessera_tenancy::{NodeId, TenantId};

use crate::batch::Delivery;
use crate::handoff::{Appended, QueueChange, QueueName};
use crate::keys::is_shared_queue_name;
use crate::query;
use crate::queue::QueueUse;
use crate::session::Ownership;

/// A larger message is not sent with its notice, because the notices of all tenants share their memory.
const BODY_BYTES_MAX: usize = 4 * 1024;
/// For the same reason, the notices of one tenant and commit have at most so many bytes of messages. A message for many queues
/// would be in each of their notices.
const BODIES_BYTES_MAX: usize = 256 * 1024;

const QUEUE_CHANGE: u8 = 1;
const REGISTRATION: u8 = 2;

/// A change of one tenant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Notice {
    /// For the node to which the queue's client is connected. If the queue is shared, for the nodes with a member.
    QueueChange(QueueChange),
    /// For the nodes that watch it: a client is connected to this node session now, or to none.
    Registration(QueueName, Option<NodeSession>),
}

/// The clients of a tenant or a partition whose registrations a node watches.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Clients {
    All,
    One(QueueName),
}

/// No client has an empty identifier, and none has the name of a shared queue.
pub(crate) fn registration_subject(tenant: TenantId, clients: &Clients) -> Subject {
    match clients {
        Clients::All => Subject::new(tenant.whole(), &[]),
        Clients::One(client) => Subject::new(tenant.whole(), client),
    }
}

pub(crate) fn shared_queue_subject(tenant: TenantId, name: &[u8]) -> Subject {
    Subject::new(tenant.whole(), name)
}

/// The bytes of messages that each tenant has in the notices of one commit.
#[derive(Debug, Default)]
struct BodyBudgets(BTreeMap<TenantId, usize>);

impl BodyBudgets {
    /// Whether the tenant's next notice may have this message. Without it, the reader needs a query.
    fn take(&mut self, tenant: TenantId, message: &Appended) -> bool {
        let (used, bytes) = (
            self.0.entry(tenant.whole()).or_default(),
            message.body.len(),
        );
        let fits = bytes <= BODY_BYTES_MAX && *used + bytes <= BODIES_BYTES_MAX;
        if fits {
            *used += bytes;
        }
        fits
    }
}

/// Leaves the notices of one commit. `rows` show it.
pub(crate) fn leave_notices(
    rows: &dyn Rows,
    queue_changes: &[(TenantId, Vec<QueueChange>)],
    registered: &[(TenantId, QueueName)],
    notices: &mut NewNotices,
) -> Result<(), RowError> {
    let owner = |tenant, client: &[u8]| {
        query::registration(rows, tenant, client).map(|row| row.map(|row| row.owner))
    };
    for (tenant, client) in registered {
        let notice = encode_registration(*tenant, client, owner(*tenant, client)?);
        let watched = [Clients::All, Clients::One(client.clone())];
        let subjects = watched.map(|clients| registration_subject(*tenant, &clients));
        notices.add_about(&subjects, notice);
    }
    let (mut shared_queues, mut budgets) = (BTreeSet::new(), BodyBudgets::default());
    for (tenant, changes) in queue_changes {
        for change in changes {
            if is_shared_queue_name(&change.name) {
                if shared_queues.insert((tenant, &change.name)) {
                    let subject = shared_queue_subject(*tenant, &change.name);
                    notices.add_about(&[subject], encode_change(*tenant, &change.name, None));
                }
            } else if let Some(NodeSession { node, .. }) = owner(*tenant, &change.name)? {
                let appended = change.appended.as_ref();
                let appended = appended.filter(|message| budgets.take(*tenant, message));
                notices.add_for(node, encode_change(*tenant, &change.name, appended));
            }
        }
    }
    Ok(())
}

fn encode_registration(tenant: TenantId, client: &[u8], owner: Option<NodeSession>) -> Bytes {
    let mut out = Writer::with_capacity(40 + client.len());
    out.u8(REGISTRATION).raw(tenant.as_bytes()).blob(client);
    if let Some(NodeSession { node, number }) = owner {
        out.u64(node.0).varint(number);
    }
    out.finish().into()
}

fn encode_change(tenant: TenantId, name: &[u8], appended: Option<&Appended>) -> Bytes {
    let body_len = appended.map_or(0, |message| message.body.len());
    let mut out = Writer::with_capacity(56 + name.len() + body_len);
    out.u8(QUEUE_CHANGE).raw(tenant.as_bytes()).blob(name);
    if let Some(message) = appended {
        let (ownership, used) = (message.ownership, message.queue_use);
        out.varint(ownership.incarnation.0)
            .varint(ownership.epoch.0);
        out.varint(message.sequence).varint(message.stored_at_ms);
        out.varint(used.messages).varint(used.bytes);
        message.delivery.write(out.varint(used.tenant_bytes));
        out.raw(&message.body);
    }
    out.finish().into()
}

impl Notice {
    /// `None`: this version cannot read it.
    pub(crate) fn decode(bytes: &Bytes) -> Option<(TenantId, Self)> {
        let mut reader = Reader::new(bytes);
        let (kind, tenant) = (reader.u8()?, TenantId::from_bytes(reader.id()?));
        let name = QueueName::from(reader.blob()?);
        let has_rest = !reader.rest().is_empty();
        let notice = match kind {
            QUEUE_CHANGE if has_rest => {
                let appended = Some(read_appended(bytes, reader)?);
                Self::QueueChange(QueueChange { name, appended })
            }
            QUEUE_CHANGE => Self::QueueChange(QueueChange {
                name,
                appended: None,
            }),
            REGISTRATION if has_rest => {
                let (node, number) = (NodeId(reader.u64()?), reader.varint()?);
                Self::Registration(name, Some(reader.end(NodeSession { node, number })?))
            }
            REGISTRATION => Self::Registration(name, None),
            _ => return None,
        };
        Some((tenant, notice))
    }
}

fn read_appended(whole: &Bytes, mut reader: Reader<'_>) -> Option<Appended> {
    Some(Appended {
        ownership: Ownership {
            incarnation: SessionIncarnation(reader.varint()?),
            epoch: OwnerEpoch(reader.varint()?),
        },
        sequence: reader.varint()?,
        stored_at_ms: reader.varint()?,
        queue_use: QueueUse {
            messages: reader.varint()?,
            bytes: reader.varint()?,
            tenant_bytes: reader.varint()?,
        },
        delivery: Delivery::read(&mut reader)?,
        body: whole.slice_ref(reader.rest()),
    })
}

#[cfg(test)]
mod tests {
    use tessera_mqtt::{Qos, SubscriptionIds};
    use tessera_tenancy::encode_hex;

    use super::*;

    const TENANT: TenantId = TenantId::from_bytes([0xaa; 16]);

    fn appended(body: Vec<u8>) -> Appended {
        Appended {
            ownership: Ownership {
                incarnation: SessionIncarnation(1),
                epoch: OwnerEpoch(2),
            },
            sequence: 3,
            stored_at_ms: 4,
            queue_use: QueueUse {
                messages: 5,
                bytes: 6,
                tenant_bytes: 7,
            },
            delivery: Delivery {
                qos: Qos::AtLeastOnce,
                retain: false,
                subscription_ids: SubscriptionIds::new(),
                share: None,
                will: None,
            },
            body: body.into(),
        }
    }

    #[test]
    fn notices_are_golden() {
        let name = || QueueName::from(b"c");
        let change = |appended| {
            Notice::QueueChange(QueueChange {
                name: name(),
                appended,
            })
        };
        let small = appended(vec![9]);
        let owner = Some(NodeSession {
            node: NodeId(1),
            number: 2,
        });
        for (bytes, notice, kind, rest) in [
            (
                encode_change(TENANT, b"c", Some(&small)),
                change(Some(small.clone())),
                1,
                "010203040506070109",
            ),
            (encode_change(TENANT, b"c", None), change(None), 1, ""),
            (
                encode_registration(TENANT, b"c", owner),
                Notice::Registration(name(), owner),
                2,
                "000000000000000102",
            ),
            (
                encode_registration(TENANT, b"c", None),
                Notice::Registration(name(), None),
                2,
                "",
            ),
        ] {
            assert_eq!(
                encode_hex(&bytes),
                format!("0{kind}{}0163{rest}", "aa".repeat(16))
            );
            assert_eq!(Notice::decode(&bytes), Some((TENANT, notice)));
        }
    }

    #[test]
    fn a_large_message_is_left_out_and_a_fan_out_uses_only_its_own_tenants_budget() {
        let (mut budgets, message) = (BodyBudgets::default(), appended(vec![9; BODY_BYTES_MAX]));
        assert!(!budgets.take(TENANT, &appended(vec![9; BODY_BYTES_MAX + 1])));
        let copies = (0..5_000)
            .filter(|_| budgets.take(TENANT, &message))
            .count();
        assert_eq!(copies, BODIES_BYTES_MAX / BODY_BYTES_MAX);
        assert!(budgets.take(TenantId::from_bytes([1; 16]), &message));
    }
}
