//! The opaque id by which a path names a queue. It holds the whole name, so nothing has to be looked up.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use tessera_tenancy::queues::QueueName;

/// Characters of an id. A share name and its filter have up to 1,024 bytes each.
pub(super) const ID_LEN_MAX: usize = 2_800;

pub(super) fn id_of(queue: &QueueName) -> String {
    URL_SAFE_NO_PAD.encode(match queue {
        QueueName::Session { client_id } => format!("c:{client_id}"),
        QueueName::Share { filter, partition } => format!("{partition}:{filter}"),
    })
}

/// `None`: no queue has this id.
pub(super) fn name_in(id: &str) -> Option<QueueName> {
    let id = Some(id).filter(|id| id.len() <= ID_LEN_MAX)?;
    let text = String::from_utf8(URL_SAFE_NO_PAD.decode(id).ok()?).ok()?;
    Some(match text.split_once(':')? {
        ("c", client_id) => QueueName::Session {
            client_id: client_id.to_owned(),
        },
        (partition, filter) => QueueName::Share {
            filter: filter.to_owned(),
            partition: partition.parse().ok()?,
        },
    })
}
