import type { ReactNode } from "react";
import { useRegistry } from "../../parts/limits/registry";
import { Copyable } from "../../ui/Copy";
import { Loaded, Skeleton } from "../../ui/Loaded";
import { Page, Section } from "../../ui/Page";
import { DeletionRow } from "./DeletionRow";
import { DomainsRow } from "./DomainsRow";
import { LabelsRow } from "./LabelsRow";
import { OwnerSuspensionRow, ProtectionRow, SuspensionRow } from "./lifecycleRows";
import { MqttSettingsForm } from "./MqttSettingsForm";
import { OrganizationRow } from "./OrganizationRow";
import { PlanRow } from "./PlanRow";
import { SettingRow, SettingRows } from "./SettingRows";
import { TemplateRow } from "./TemplateRow";
import { useVersionedTenant } from "./versionedTenant";

export function TenantSettingsPage(): ReactNode {
  const read = useVersionedTenant();
  const registry = useRegistry();
  return (
    <Page title="Tenant settings">
      <Loaded read={read} skeleton={<Skeleton className="h-160" />}>
        {({ data: tenant, etag }) => (
          <>
            <SettingRows>
              <SettingRow title="Name and ID">
                <span className="flex flex-wrap gap-x-2 gap-y-1">
                  <Copyable text={tenant.slug} />
                  <Copyable text={tenant.id} />
                </span>
              </SettingRow>
              <LabelsRow tenant={tenant} etag={etag} />
              <PlanRow tenant={tenant} />
              <OrganizationRow tenant={tenant} etag={etag} />
              <TemplateRow tenant={tenant} etag={etag} />
              <DomainsRow />
              <SettingRow title="Export">
                <p>Save the configuration without secrets, and all stored messages, to a directory.</p>
                <Copyable text={`tessera tenant export ${tenant.slug} --to ${tenant.slug}`} wraps />
              </SettingRow>
            </SettingRows>
            <Section
              title="MQTT"
              description="Changes apply immediately. Protocol features apply the next time a client connects."
            >
              <Loaded read={registry} skeleton={<Skeleton className="h-220" />}>
                {({ settings }) => <MqttSettingsForm settings={settings} tenant={tenant} etag={etag} />}
              </Loaded>
            </Section>
            <Section title="Danger zone">
              <SettingRows>
                <SuspensionRow tenant={tenant} etag={etag} />
                <OwnerSuspensionRow tenant={tenant} etag={etag} />
                <ProtectionRow tenant={tenant} etag={etag} />
                <DeletionRow tenant={tenant} />
              </SettingRows>
            </Section>
          </>
        )}
      </Loaded>
    </Page>
  );
}
