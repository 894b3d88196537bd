import { useNavigate } from "@tanstack/react-router";
import { LayoutTemplate } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { Template, Tessera } from "tessera-sdk";
import { useOrganization } from "../../api/context";
import { InvalidField, unlessMissing } from "../../api/failure";
import { useList } from "../../api/list";
import { useSearchParam } from "../../api/search";
import { NameField } from "../../parts/NameField";
import { checkName } from "../../parts/objectNames";
import { templateLink } from "../../parts/templates/link";
import { Empty } from "../../ui/Empty";
import { None } from "../../ui/Facts";
import { Form } from "../../ui/Form";
import { ListTable } from "../../ui/ListTable";
import { Panel } from "../../ui/Modal";
import { Mono } from "../../ui/Mono";
import { NewLink } from "../../ui/NewLink";
import { Page } from "../../ui/Page";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";
import { RolloutState } from "./Rollout";
import { WRITE_SCOPE } from "./versions";

const COLUMNS: readonly Column<Template>[] = [
  { title: "Name", cell: ({ name }) => <Mono text={name} /> },
  { title: "Tenants", cell: (template) => <RolloutState template={template} /> },
  { title: "Integrations", from: "sm", cell: ({ integrations }) => <Names of={integrations} /> },
  { title: "Policies", from: "lg", cell: ({ policies }) => <Names of={policies} /> },
  { title: "Changed", width: "w-32", from: "md", cell: ({ updated_at }) => <Time at={updated_at} /> },
];

export function TemplatesPage(): ReactNode {
  const { id, slug } = useOrganization();
  const [isNew, setIsNew] = useSearchParam("new");
  const list = useList(["listTemplates", id], (api, options) => api.listTemplates(id, options));
  return (
    <Page
      title="Templates"
      description="Define integrations, policies and settings once, for as many tenants as you have customers."
      isLive
      actions={
        <NewLink variant="primary" needs={WRITE_SCOPE}>
          New template
        </NewLink>
      }
    >
      <ListTable
        label="Templates"
        list={list}
        columns={COLUMNS}
        rowKey={(template) => template.id}
        rowLink={({ name }) => templateLink(slug, name)}
        empty={
          <Empty
            icon={LayoutTemplate}
            title="No templates"
            action={<NewLink needs={WRITE_SCOPE}>Create template</NewLink>}
          >
            Each tenant with a template gets a copy of its contents. When you change the template, all of them follow.
          </Empty>
        }
      />
      {isNew !== undefined && <NewTemplatePanel onClose={() => setIsNew(undefined)} />}
    </Page>
  );
}

function Names({ of }: { of: object }): ReactNode {
  const names = Object.keys(of);
  return names.length > 0 ? <Mono text={names.join(", ")} /> : <None />;
}

function NewTemplatePanel({ onClose }: { onClose: () => void }): ReactNode {
  const { id, slug } = useOrganization();
  const navigate = useNavigate();
  const [name, setName] = useState("");
  const check = async (api: Tessera): Promise<void> => {
    checkName(name);
    if (await unlessMissing(api.getTemplate(id, name)))
      throw new InvalidField("/name", "A template with this name already exists.");
  };
  return (
    <Panel title="New template" onClose={onClose}>
      <Form
        submit="Create template"
        needs={WRITE_SCOPE}
        check={check}
        send={(api) => api.putTemplate(id, name, {}, { ifNoneMatch: "*" })}
        done="Template created."
        onDone={() => navigate({ ...templateLink(slug, name), replace: true })}
        onCancel={onClose}
      >
        <NameField value={name} onChange={setName} />
        <p className="text-muted">You add integrations, policies and settings in the next step.</p>
      </Form>
    </Panel>
  );
}
