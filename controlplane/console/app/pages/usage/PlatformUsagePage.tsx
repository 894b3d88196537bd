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
      title="Tenants by load"
      description="Which tenants have used the most, deleted ones too. Days and times are in UTC."
      isLive
    >
      <Tabs
        label="Views of usage"
        tabs={[
          { id: "tenants", title: "By tenant", content: <UsageByTenant source={SOURCE} /> },
          { id: "time", title: "All tenants over time", content: <UsageOverTime source={SOURCE} /> },
        ]}
      />
    </Page>
  );
}
