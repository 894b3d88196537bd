import type { ReactNode } from "react";
import { useOrganization } from "../../api/context";
import { Page } from "../../ui/Page";
import { Tabs } from "../../ui/Tabs";
import type { UsageSource } from "./source";
import { UsageByTenant } from "./UsageByTenant";
import { UsageOverTime } from "./UsageOverTime";

export function OrganizationUsagePage(): ReactNode {
  const { id, slug } = useOrganization();
  const source: UsageSource = {
    key: ["getOrganizationUsage", id],
    name: slug,
    read: (api, options) => api.getOrganizationUsage(id, options),
    download: (api, options) => api.getOrganizationUsageCsv(id, options),
  };
  return (
    <Page
      title="Usage"
      description="Usage across all tenants, including deleted ones. Peaks are the sum of each tenant's peak. Times are in UTC."
      isLive
    >
      <Tabs
        label="Usage views"
        tabs={[
          { id: "time", title: "Over time", content: <UsageOverTime source={source} /> },
          { id: "tenants", title: "By tenant", content: <UsageByTenant source={source} /> },
        ]}
      />
    </Page>
  );
}
