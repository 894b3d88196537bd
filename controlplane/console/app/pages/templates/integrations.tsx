import { Cable, PlugZap } from "lucide-react";
import { type ReactNode, useEffect } from "react";
import { useOrganization } from "../../api/context";
import { useWrite } from "../../api/write";
import { draftOf, NEW_DRAFT, requestOf } from "../../parts/integrations/draft";
import { IntegrationFields } from "../../parts/integrations/IntegrationFields";
import { KINDS, locationOf, titleOfTarget } from "../../parts/integrations/kinds";
import { TableSql } from "../../parts/integrations/TableSql";
import { TestResult } from "../../parts/integrations/TestResult";
import { NewSecret, SigningSecret } from "../../parts/SigningSecret";
import { Button } from "../../ui/Button";
import { useDraft } from "../../ui/draft";
import { RadioField } from "../../ui/fields";
import { Mono } from "../../ui/Mono";
import { Section } from "../../ui/Page";
import type { EditorProps, EntryKind, EntryProps } from "./kind";
import { WRITE_SCOPE } from "./versions";

type Props = EntryProps<"integrations">;

/** The copies of a bridge would all have the same client ID at the other broker. */
const TARGETS = KINDS.filter(({ value }) => value !== "mqtt");

export const INTEGRATIONS: EntryKind<"integrations"> = {
  member: "integrations",
  noun: "integration",
  title: "Integrations",
  icon: Cable,
  description: "Deliver the messages of all tenants to one table, endpoint or topic. Each message names its tenant.",
  loss: "Its backlog and dead letters are deleted permanently in every tenant. Delivered messages stay at the target.",
  columns: [
    { title: "Target", width: "w-32", cell: ({ target }) => titleOfTarget(target) },
    { title: "Endpoint", from: "md", cell: ({ target }) => <Mono text={locationOf(target)} /> },
    { title: "Topic filters", from: "sm", cell: ({ filters }) => <Mono text={filters.join(", ")} /> },
  ],
  Editor,
  Details,
  NextSteps,
};

function Editor({ stored, form }: EditorProps<"integrations">): ReactNode {
  const [draft, bind] = useDraft(stored ? draftOf(stored) : NEW_DRAFT);
  return form(
    () => requestOf(draft, stored),
    <>
      {!stored && <RadioField label="Target" choices={TARGETS} {...bind("kind")} />}
      <IntegrationFields bind={bind} stored={stored} isOfTemplate />
    </>,
  );
}

function Details({ template, entry }: Props): ReactNode {
  const { id } = useOrganization();
  return (
    <>
      <ConnectionTest {...{ template, entry }} />
      {entry.target.http && (
        <SigningSecret
          overlapEnd={entry.former_secret_expires_at}
          rotate={async (api, options) => {
            const { data } = await api.rotateTemplateIntegration(id, template.name, entry.name, options);
            return data.integrations[entry.name]?.signing_secret;
          }}
        />
      )}
      <TableSql integration={entry} isOfTemplate />
    </>
  );
}

function NextSteps({ template, entry }: Props): ReactNode {
  return (
    <>
      {entry.signing_secret && <NewSecret secret={entry.signing_secret} />}
      <ConnectionTest {...{ template, entry }} startsAtOnce />
      <TableSql integration={entry} isOfTemplate />
    </>
  );
}

function ConnectionTest({ template, entry, startsAtOnce = false }: Props & { startsAtOnce?: boolean }): ReactNode {
  const { id } = useOrganization();
  const test = useWrite({
    send: async (api) => (await api.testTemplateIntegration(id, template.name, entry.name)).data,
    changesNothing: true,
  });
  const { mutate } = test;
  useEffect(() => {
    if (startsAtOnce) mutate();
  }, [startsAtOnce, mutate]);
  return (
    <Section
      title="Connection test"
      description="Tries the target with the saved settings."
      actions={
        <Button icon={PlugZap} needs={WRITE_SCOPE} isBusy={test.isPending} onClick={() => mutate()}>
          Test
        </Button>
      }
    >
      <TestResult test={test} />
    </Section>
  );
}
