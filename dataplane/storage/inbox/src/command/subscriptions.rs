//! The fields of commands about subscriptions.

use tessera_store_base::{Reader, Writer};

use super::{Fence, kind};

/// One subscription of [`Command::Subscribe`](super::Command::Subscribe).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct NewSubscription<'a> {
    pub(crate) filter: &'a [u8],
    pub(crate) options: u8,
    /// 0: it has none.
    pub(crate) subscription_id: u32,
}

impl<'a> NewSubscription<'a> {
    fn write(&self, out: &mut Writer) {
        out.name(self.filter)
            .u8(self.options)
            .varint(u64::from(self.subscription_id));
    }

    pub(super) fn read(reader: &mut Reader<'a>) -> Option<Self> {
        Some(Self {
            filter: reader.name()?,
            options: reader.u8()?,
            subscription_id: reader.varint_u32()?,
        })
    }
}

pub(super) fn write_remove_ended(out: &mut Writer, incarnation: u64, through: Option<&[u8]>) {
    out.u8(kind::REMOVE_ENDED).varint(incarnation);
    out.flag(through.is_some());
    if let Some(filter) = through {
        out.name(filter);
    }
}

pub(super) fn write_subscribe(
    out: &mut Writer,
    fence: Fence<'_>,
    subscriptions: &[NewSubscription<'_>],
) {
    fence.write(out.u8(kind::SUBSCRIBE));
    out.count(subscriptions.len());
    subscriptions.iter().for_each(|new| new.write(out));
}

pub(super) fn write_filters(out: &mut Writer, filters: &[&[u8]]) {
    out.count(filters.len());
    for filter in filters {
        out.name(filter);
    }
}

/// Reads the items of a command. Some kinds have one item, the others say how many.
pub(super) fn read_some<'a, T>(
    kind: u8,
    reader: &mut Reader<'a>,
    read: impl Fn(&mut Reader<'a>) -> Option<T>,
) -> Option<Vec<T>> {
    let count = match kind {
        kind::SUBSCRIBE_ONE | kind::UNSUBSCRIBE_ONE | kind::CONFIRM_ONE => 1,
        _ => reader.count()?,
    };
    (0..count).map(|_| read(reader)).collect()
}
