//! Reads the body of a request, within bounds of size, time and memory.

use std::time::Duration;

use bytes::{Bytes, BytesMut};
use http_body_util::BodyExt as _;
use hyper::body::{Body as _, Incoming};
use tessera_store_base::{MemoryBudgets, MemoryPermit};
use tessera_tenancy::{LimitCode, MessageError, MessageErrorCode, TenantId};
use tokio::time::timeout;

/// Bytes of a batch.
pub(crate) const BATCH_BYTES_MAX: usize = 2 << 20;
/// A smaller body needs no memory permit: the number of a tenant's requests bounds those.
pub(crate) const SMALL_BYTES_MAX: usize = 16 << 10;
/// How long a body may take to arrive. It may wait as long for its memory.
const ARRIVAL_MAX: Duration = Duration::from_secs(10);

/// How large a body may be.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Bound {
    Batch,
    /// A payload, of a tenant with this `packet_bytes_max`.
    Payload(usize),
    /// One message in JSON, of such a tenant.
    Json(usize),
}

/// A body, and the permit for its memory. Keep the permit while messages of the body are in memory.
#[derive(Debug)]
pub(crate) struct Body {
    pub(crate) bytes: Bytes,
    pub(crate) permit: Option<MemoryPermit>,
}

impl Bound {
    fn bytes_max(self) -> usize {
        match self {
            Self::Batch => BATCH_BYTES_MAX,
            Self::Payload(packet) => packet,
            // Base64 adds a third, and the escapes of JSON may add more.
            Self::Json(packet) => packet.saturating_mul(2).max(BATCH_BYTES_MAX),
        }
    }

    fn exceeded(self) -> MessageError {
        let (detail, limit) = match self {
            Self::Batch => (format!("a batch may have {BATCH_BYTES_MAX} bytes"), None),
            Self::Payload(packet) | Self::Json(packet) => {
                let name = LimitCode::PacketBytesMax.name();
                (
                    format!("the body is too large: {name} is {packet}"),
                    Some(name.to_owned()),
                )
            }
        };
        MessageError {
            limit,
            ..MessageError::new(MessageErrorCode::BodyTooLarge, detail)
        }
    }
}

pub(crate) async fn read(
    mut incoming: Incoming,
    bound: Bound,
    (memory, tenant): (&MemoryBudgets, TenantId),
) -> Result<Body, MessageError> {
    let announced = incoming
        .size_hint()
        .exact()
        .map(|len| usize::try_from(len).unwrap_or(usize::MAX));
    let len_max = announced.unwrap_or_else(|| bound.bytes_max());
    if len_max > bound.bytes_max() {
        return Err(bound.exceeded());
    }
    let mut permit = None;
    if len_max > SMALL_BYTES_MAX {
        let acquired = timeout(ARRIVAL_MAX, memory.acquire(tenant, len_max)).await;
        let detail = "nothing was published: other large requests of the tenant are in progress";
        permit =
            Some(acquired.map_err(|_| MessageError::new(MessageErrorCode::Overloaded, detail))?);
    }
    let reading = async {
        let mut bytes = BytesMut::with_capacity(announced.unwrap_or(0));
        while let Some(frame) = incoming.frame().await {
            let detail = "the body ended before it was complete, or its chunks are malformed";
            let frame =
                frame.map_err(|_| MessageError::new(MessageErrorCode::MalformedRequest, detail))?;
            let data = frame.into_data().unwrap_or_default();
            if bytes.len() + data.len() > len_max {
                return Err(bound.exceeded());
            }
            bytes.extend_from_slice(&data);
        }
        Ok(bytes.freeze())
    };
    let bytes = timeout(ARRIVAL_MAX, reading).await.map_err(|_| {
        let detail = format!(
            "the body did not arrive within {} seconds",
            ARRIVAL_MAX.as_secs()
        );
        MessageError::new(MessageErrorCode::RequestTimeout, detail)
    })??;
    // A body in chunks has reserved the most that it could need.
    let permit = permit.filter(|_| bytes.len() > SMALL_BYTES_MAX);
    Ok(Body { bytes, permit })
}
