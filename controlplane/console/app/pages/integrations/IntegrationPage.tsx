import { Navigate } from "@tanstack/react-router";
import { CirclePause, CirclePlay, PlugZap } from "lucide-react";
import type { ReactNode } from "react";
import type { Integration, Versioned } from "tessera-sdk";
import { useHasScope, useTenant } from "../../api/context";
import { useRead } from "../../api/read";
import { useSearchParam } from "../../api/search";
import { titleOfTarget } from "../../parts/integrations/kinds";
import { TableSql } from "../../parts/integrations/TableSql";
import { type Test, TestResult } from "../../parts/integrations/TestResult";
import { ManagedNotice } from "../../parts/templates/Managed";
import { Button } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { isUnusable, Loaded } from "../../ui/Loaded";
import { Page } from "../../ui/Page";
import { type Tab, Tabs } from "../../ui/Tabs";
import { WriteButton } from "../../ui/WriteButton";
import { DeadLetters } from "./DeadLetters";
import { LIVE } from "./reads";
import { SettingsTab } from "./SettingsTab";
import { StatusTab } from "./StatusTab";
import { useTest } from "./useTest";

export function IntegrationPage(): ReactNode {
  const { slug: tenant } = useTenant();
  const [name] = useSearchParam("name");
  if (!name) return <Navigate to="/tenants/$tenant/integrations" params={{ tenant }} replace />;
  return <NamedIntegration key={name} name={name} />;
}

function NamedIntegration({ name }: { name: string }): ReactNode {
  const { id, slug: tenant } = useTenant();
  const read = useRead(["getIntegration", id, name], (api, signal) => api.getIntegration(id, name, { signal }), LIVE);
  const integration = isUnusable(read) ? undefined : read.data?.data;
  const test = useTest(name);
  return (
    <Page
      title={name}
      isMono
      isLive
      description={integration && titleOfTarget(integration.target)}
      parent={{ title: "Integrations", link: { to: "/tenants/$tenant/integrations", params: { tenant } } }}
      actions={integration && <Actions {...{ integration, test }} />}
    >
      {integration && <ManagedNotice object={integration} />}
      <TestResult test={test} />
      <Loaded read={read}>{(current) => <Views {...{ current, test }} />}</Loaded>
    </Page>
  );
}

function Actions({ integration, test }: { integration: Integration; test: Test }): ReactNode {
  return (
    <>
      <Button icon={PlugZap} needs="tenants:write" isBusy={test.isPending} onClick={() => test.mutate()}>
        Test
      </Button>
      <DeliveryButton integration={integration} />
    </>
  );
}

function DeliveryButton({ integration: { name, paused, target } }: { integration: Integration }): ReactNode {
  const { id, settings } = useTenant();
  if (!paused && settings?.integration_qos0 !== "queue" && target.mqtt?.direction !== "in") {
    return (
      <ConfirmButton
        label="Pause delivery"
        title="Pause delivery?"
        icon={CirclePause}
        variant="secondary"
        needs="tenants:write"
        send={(api) => api.pauseIntegration(id, name)}
        done="Delivery paused."
      >
        QoS 0 messages are dropped during the pause. To keep them, change “QoS 0 messages for integrations” in the
        tenant settings.
      </ConfirmButton>
    );
  }
  return (
    <WriteButton
      icon={paused ? CirclePlay : CirclePause}
      variant={paused ? "primary" : "secondary"}
      needs="tenants:write"
      send={(api) => (paused ? api.resumeIntegration(id, name) : api.pauseIntegration(id, name))}
      done={paused ? "Delivery resumed." : "Delivery paused."}
    >
      {paused ? "Resume delivery" : "Pause delivery"}
    </WriteButton>
  );
}

function Views({ current, test }: { current: Versioned<Integration>; test: Test }): ReactNode {
  const integration = current.data;
  const readsMessages = useHasScope("messages:read");
  const showTest = (): void => {
    test.mutate();
    scrollTo(0, 0);
  };
  const tabs: Tab[] = [{ id: "status", title: "Status", content: <StatusTab integration={integration} /> }];
  if (integration.target.postgresql && !integration.managed_by)
    tabs.push({ id: "table", title: "Table", content: <TableSql integration={integration} /> });
  if (readsMessages)
    tabs.push({ id: "dead-letters", title: "Dead letters", content: <DeadLetters name={integration.name} /> });
  if (!integration.managed_by)
    tabs.push({ id: "settings", title: "Settings", content: <SettingsTab current={current} onSaved={showTest} /> });
  return <Tabs label="Integration views" tabs={tabs} />;
}
