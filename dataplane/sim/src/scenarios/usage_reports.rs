//! How often a node with many busy tenants reports what they use of their limits.

use super::*;
use crate::limits::device::retained;

#[test]
fn usage_is_reported_each_minute_and_at_once_when_it_crosses_a_level() {
    const LIMIT: LimitCode = LimitCode::RetainedMessages;
    on_nodes(1, async |nodes| {
        let mut meter = nodes.process(0)?.frontend.usage_meter();
        // Afterwards, the rates of the tenant that was used at the start show 0, and it needs no early report.
        for _ in 0..2 {
            sleep(MOMENT).await;
            meter.measure().await;
        }
        let mut busy = Vec::new();
        for _ in 0..20 {
            let tenant = nodes.new_tenant(ProtocolVersion::V5)?;
            tenant.limit(LIMIT, 5)?;
            busy.push((tenant, tenant.connect(0, "device").await?));
        }
        let mut reported = Vec::new();
        for (count, seconds) in [(1_u64, 5), (2, 5), (3, 60), (4, 5)] {
            for (_, device) in &mut busy {
                device.publish(retained(&count.to_string(), 1)?).await?;
            }
            sleep(Duration::from_secs(seconds)).await;
            meter.measure().await;
            let reports = meter.reports().take(usize::MAX);
            let current = busy
                .iter()
                .filter(|(tenant, _)| tenant.used(&reports, LIMIT) == count);
            reported.push(current.count());
        }
        assert_eq!(reported, [20, 16, 20, 20]);
        Ok(())
    });
}
