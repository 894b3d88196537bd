import { Navigate, useNavigate } from "@tanstack/react-router";
import { Plus, Trash2 } from "lucide-react";
import type { ReactNode } from "react";
import { useOrganization } from "../../api/context";
import { useSearchParam } from "../../api/search";
import { ButtonLink } from "../../ui/Button";
import { ConfirmButton } from "../../ui/ConfirmButton";
import { Loaded } from "../../ui/Loaded";
import { Page } from "../../ui/Page";
import { type Tab, Tabs } from "../../ui/Tabs";
import { CapsForm } from "./CapsForm";
import type { Member } from "./document";
import { Entries } from "./Entries";
import { INTEGRATIONS } from "./integrations";
import type { EntryKind } from "./kind";
import { ISSUERS, POLICIES } from "./logins";
import { Rollout } from "./Rollout";
import { SettingsForm } from "./SettingsForm";
import { useTemplate, type Version, WRITE_SCOPE } from "./versions";
import { WEBHOOKS } from "./webhooks";

const LIST = "/organizations/$organization/templates";

export function TemplatePage(): ReactNode {
  const { slug: organization } = useOrganization();
  const [name] = useSearchParam("name");
  if (!name) return <Navigate to={LIST} params={{ organization }} replace />;
  return <NamedTemplate key={name} name={name} />;
}

function NamedTemplate({ name }: { name: string }): ReactNode {
  const { slug: organization } = useOrganization();
  const read = useTemplate(name);
  return (
    <Page
      title={name}
      isMono
      isLive
      description="Each tenant with this template gets a copy of its contents, and follows every change."
      parent={{ title: "Templates", link: { to: LIST, params: { organization } } }}
      actions={read.data && <Actions name={name} />}
    >
      <Loaded read={read}>
        {(current) => (
          <>
            <Rollout current={current} />
            <Tabs label="Template contents" tabs={tabsOf(current)} />
          </>
        )}
      </Loaded>
    </Page>
  );
}

function tabsOf(current: Version): Tab[] {
  const entries = <M extends Member>(kind: EntryKind<M>): Tab => ({
    id: kind.member,
    title: kind.title,
    content: <Entries kind={kind} current={current} />,
  });
  return [
    entries(INTEGRATIONS),
    entries(POLICIES),
    entries(ISSUERS),
    entries(WEBHOOKS),
    { id: "caps", title: "Caps", content: <CapsForm current={current} /> },
    { id: "settings", title: "Settings", content: <SettingsForm current={current} /> },
  ];
}

function Actions({ name }: { name: string }): ReactNode {
  const { id, slug: organization } = useOrganization();
  const navigate = useNavigate();
  return (
    <>
      <ConfirmButton
        label="Delete template"
        title="Delete this template?"
        icon={Trash2}
        needs={WRITE_SCOPE}
        name={name}
        send={(api) => api.deleteTemplate(id, name)}
        done="Template deleted."
        onDone={() => navigate({ to: LIST, params: { organization }, ignoreBlocker: true })}
      >
        This cannot be undone. A template cannot be deleted while a tenant has it.
      </ConfirmButton>
      <ButtonLink
        icon={Plus}
        needs="tenants:create"
        link={{ to: "/organizations/$organization", params: { organization }, search: { new: "", template: name } }}
      >
        New tenant
      </ButtonLink>
    </>
  );
}
