import { Cable, Plus } from "lucide-react";
import type { ReactNode } from "react";
import type { Integration } from "tessera-sdk";
import { useTenant } from "../../api/context";
import { useList } from "../../api/list";
import { searchLink, useSearchParam } from "../../api/search";
import { locationOf, titleOfTarget } from "../../parts/integrations/kinds";
import { integrationLink } from "../../parts/integrations/link";
import { NameOf } from "../../parts/templates/Managed";
import { ButtonLink } from "../../ui/Button";
import { Empty } from "../../ui/Empty";
import { ListTable } from "../../ui/ListTable";
import { Mono } from "../../ui/Mono";
import { Page } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { NewIntegrationPanel } from "./NewIntegrationPanel";
import { LIVE, withDeadline } from "./reads";
import { State } from "./State";

function columns(isCurrent: boolean): Column<Integration>[] {
  return [
    { title: "Name", cell: (integration) => <NameOf object={integration} /> },
    { title: "State", width: "w-32", cell: ({ state }) => <State state={isCurrent ? state : undefined} /> },
    { title: "Target", width: "w-40", from: "sm", cell: ({ target }) => titleOfTarget(target) },
    { title: "Endpoint", width: "w-1/3", from: "lg", cell: ({ target }) => <Mono text={locationOf(target)} /> },
    { title: "Topic filters", from: "md", cell: ({ filters }) => <Mono text={filters.join(", ")} /> },
  ];
}

export function IntegrationsPage(): ReactNode {
  const tenant = useTenant();
  const [isNew, setIsNew] = useSearchParam("new");
  const list = useList(
    ["listIntegrations", tenant.id],
    (api, options) => api.listIntegrations(tenant.id, { ...options, signal: withDeadline(options.signal) }),
    LIVE,
  );
  const newLink = { link: searchLink({ new: "" }), icon: Plus, needs: "tenants:write" };
  return (
    <Page
      title="Integrations"
      description="Deliver messages to PostgreSQL, a web service, Kafka or another MQTT broker."
      isLive
      actions={
        <ButtonLink {...newLink} variant="primary">
          New integration
        </ButtonLink>
      }
    >
      <ListTable
        label="Integrations"
        list={list}
        columns={columns(!list.read.isError)}
        rowKey={({ id }) => id}
        rowLink={({ name }) => integrationLink(tenant.slug, name)}
        empty={
          <Empty icon={Cable} title="No integrations" action={<ButtonLink {...newLink}>Create integration</ButtonLink>}>
            Choose topics and a target. If the target goes down, QoS 1 and 2 messages wait in a backlog until it is
            back.
          </Empty>
        }
      />
      {isNew !== undefined && <NewIntegrationPanel onClose={() => setIsNew(undefined)} />}
    </Page>
  );
}
