import { type ReactNode, useState } from "react";
import type { AffectedConnection, PolicyPreview as Preview } from "tessera-sdk";
import { useTenant } from "../../../api/context";
import { formatCount } from "../../../format/numbers";
import { StatementErrors } from "../../../parts/policy/StatementErrors";
import { ACTION_TITLES, compactJson, type StatementsDraft, statementsOf } from "../../../parts/policy/statements";
import { Badge } from "../../../ui/Badge";
import { Form } from "../../../ui/Form";
import { Mono } from "../../../ui/Mono";
import { Notice } from "../../../ui/Notice";
import { Section } from "../../../ui/Page";
import { summarize } from "./summary";

const POINTER = "/statements";

/** What the edited statements would do to the devices that are connected now. */
export function PolicyPreview({ name, statements }: { name: string; statements: StatementsDraft }): ReactNode {
  const tenant = useTenant();
  const json = compactJson(statements);
  const [result, setResult] = useState<{ json: string | undefined; preview: Preview }>();
  return (
    <Section
      title="Preview"
      description="Changes apply to connected devices immediately. Preview their effect before you save."
    >
      <Form
        submit="Preview"
        variant="secondary"
        changesNothing
        send={async (api) => {
          const { data } = await api.previewPolicy(tenant.id, name, { statements: statementsOf(statements, POINTER) });
          return { json, preview: data };
        }}
        onDone={setResult}
      >
        <StatementErrors pointer={POINTER} />
      </Form>
      <div aria-live="polite" className="flex flex-col gap-2 empty:-mt-3">
        {result && result.json === json && <Effects preview={result.preview} />}
        {result && result.json !== json && <p className="text-muted">The statements have changed since the preview.</p>}
      </div>
    </Section>
  );
}

function Effects({ preview }: { preview: Preview }): ReactNode {
  const { tone, title, sentences, affected } = summarize(preview);
  const { examples } = preview;
  return (
    <>
      <Notice tone={tone} title={title}>
        {sentences.join(" ")}
      </Notice>
      {examples.length > 0 && (
        <ul aria-label="Affected connections" className="divide-y rounded-lg border">
          {examples.map((connection) => (
            <Affected key={connection.client_id} connection={connection} />
          ))}
        </ul>
      )}
      {affected > examples.length && (
        <p className="text-muted text-xs">{formatCount(affected - examples.length, "more connection")} not shown.</p>
      )}
    </>
  );
}

function Affected({ connection: { client_id, effect, action, topic } }: { connection: AffectedConnection }): ReactNode {
  return (
    <li className="flex flex-col gap-0.5 px-3 py-2">
      <div className="flex items-start justify-between gap-2">
        <Mono text={client_id} wraps />
        <span className="shrink-0">
          <Badge tone={effect === "disconnected" ? "bad" : "warn"}>Would be {effect}</Badge>
        </span>
      </div>
      <p className="text-muted">
        Not allowed: {ACTION_TITLES[action].toLowerCase()} {topic && <Mono text={topic} wraps />}
      </p>
    </li>
  );
}
