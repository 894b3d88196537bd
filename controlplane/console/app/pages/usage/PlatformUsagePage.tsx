import type { ReactNode } from "react";
import { Page } from "../../ui/Page";
import { Tabs } from "../../ui/Tabs";
import type { UsageSource } from "./source";
import { UsageByTenant } from "./UsageByTenant";
import { UsageOverTime } from "./UsageOverTime";

const SOURCE: UsageSource = {
  key: ["getPlatformUsage"],
  name: "platform",
  read: (api, options) => api.getPlatformUsage(options),
  download: (api, options) => api.getPlatformUsageCsv(options),
};

export function PlatformUsagePage(): ReactNode {
  return (
    <Page
      title="Usage by tenant"
      description="Tenants ranked by usage, including deleted ones. Times are in UTC."
      isLive
    >
      <Tabs
        label="Usage views"
        tabs={[
          { id: "tenants", title: "By tenant", content: <UsageByTenant source={SOURCE} /> },
          { id: "time", title: "All tenants over time", content: <UsageOverTime source={SOURCE} /> },
        ]}
      />
    </Page>
  );
}
