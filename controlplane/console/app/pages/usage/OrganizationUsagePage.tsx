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
      description="What its tenants have used, deleted ones too. A peak is the sum of their peaks. Times are in UTC."
      isLive
    >
      <Tabs
        label="Views of usage"
        tabs={[
          { id: "time", title: "Over time", content: <UsageOverTime source={source} /> },
          { id: "tenants", title: "By tenant", content: <UsageByTenant source={source} /> },
        ]}
      />
    </Page>
  );
}
