import type { ReactNode } from "react";
import { useTenant } from "../../api/context";
import { Page } from "../../ui/Page";
import type { UsageSource } from "./source";
import { UsageOverTime } from "./UsageOverTime";

export function TenantUsagePage(): ReactNode {
  const { id, slug } = useTenant();
  const source: UsageSource = {
    key: ["getTenantUsage", id],
    name: slug,
    read: (api, options) => api.getTenantUsage(id, options),
    download: (api, options) => api.getTenantUsageCsv(id, options),
  };
  return (
    <Page title="Usage" description="This tenant's usage over time. Times are in UTC, as on invoices." isLive>
      <UsageOverTime source={source} />
    </Page>
  );
}
