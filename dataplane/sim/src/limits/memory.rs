//! How much waits for clients that read nothing, with the limit `memory_bytes` and without it.

use std::time::Duration;

use tessera_mqtt::{ProtocolVersion, Qos};
use tessera_tenancy::LimitCode;
use tokio::time::sleep;

use super::Findings;
use super::device::{Failure, Outcome, holds, message};
use super::nodes::{Nodes, Tenant};

const LIMIT: u64 = 256 * 1024;
/// Clients that read nothing. A third has QoS 0, a third QoS 1, and a third a stored session.
const STALLED: u64 = 12;
/// What may wait for each of them above the limit, as `docs/limits.md` says.
const ABOVE_MAX: u64 = 32 * 1024;
const MESSAGES: usize = 200;
const PAYLOAD: usize = 2_000;

pub(super) async fn check(nodes: &Nodes<'_>, findings: &mut Findings) -> Outcome {
    let [unlimited, limited] = [(); 2].map(|()| nodes.new_tenant(ProtocolVersion::V5));
    let (without, limited) = (most_memory(unlimited?).await?, limited?);
    limited.limit(LimitCode::MemoryBytes, LIMIT)?;
    let with = most_memory(limited).await?;
    let figure = format!(
        "{STALLED} clients read nothing: at most {with} B wait with memory_bytes {LIMIT}, {without} B without"
    );
    let is_near = (LIMIT..=LIMIT + STALLED * ABOVE_MAX).contains(&with);
    findings.note("not exact", holds(is_near && without > 10 * LIMIT, &figure));
    findings.figures.push(figure);
    Ok(())
}

/// Publishes to them, and to one client that keeps up. Returns the most bytes that have waited.
async fn most_memory(tenant: Tenant<'_>) -> Result<u64, Failure> {
    let frontend = tenant.nodes.process(0)?.frontend;
    let memory = || {
        frontend
            .tenant_live(tenant.id())
            .map_or(0, |live| live.memory_bytes)
    };
    let mut stalled = Vec::new();
    for number in 0..STALLED {
        let name = number.to_string();
        let (mut device, qos) = match number % 3 {
            0 => (tenant.connect(0, &name).await?, Qos::AtMostOnce),
            1 => (tenant.connect(0, &name).await?, Qos::AtLeastOnce),
            _ => (tenant.stored(0, &name).await?, Qos::AtLeastOnce),
        };
        device.subscribe("t", qos).await?;
        stalled.push(device);
    }
    let mut reader = tenant.subscriber(0, "reader", "t").await?;
    let (mut publisher, mut most) = (tenant.connect(1, "publisher").await?, 0);
    for _ in 0..MESSAGES {
        publisher.publish(message("t", PAYLOAD)?).await?;
        reader.next().await?;
        most = most.max(memory());
    }
    // Nothing that is stored was lost for the limit.
    let stored = stalled.last_mut().ok_or("no client")?;
    for _ in 0..MESSAGES {
        stored.next().await?;
    }
    drop(stalled);
    sleep(Duration::from_secs(1)).await;
    holds(memory() == 0, format_args!("{} B still count", memory()))?;
    Ok(most)
}
