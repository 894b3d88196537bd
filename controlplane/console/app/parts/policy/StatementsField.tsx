import { Plus } from "lucide-react";
import { type ReactNode, useId, useState } from "react";
import { describeFailure } from "../../api/failure";
import { formatNumber } from "../../format/numbers";
import { Button } from "../../ui/Button";
import type { Binding } from "../../ui/draft";
import { CONTROL, FieldNotes } from "../../ui/Field";
import { useClearError, useFieldErrors } from "../../ui/Form";
import { Segments } from "../../ui/Segments";
import { PRESETS } from "./presets";
import { StatementCard } from "./StatementCard";
import { StatementsHelp } from "./StatementsHelp";
import {
  compactJson,
  describeError,
  draftOf,
  inOtherView,
  STATEMENT_BYTES_MAX,
  STATEMENTS_MAX,
  type StatementDraft,
  type StatementsDraft,
} from "./statements";

const VIEWS = [
  { value: "form", label: "Form" },
  { value: "json", label: "JSON" },
] as const;

/** The statements of a policy, as a form or as JSON. */
export function StatementsField({ value, onChange, pointer }: Binding<StatementsDraft>): ReactNode {
  const clearError = useClearError();
  const [obstacle, setObstacle] = useState<string>();
  const change = (next: StatementsDraft): void => {
    setObstacle(undefined);
    onChange(next);
  };
  const switchView = (): void => {
    try {
      change(inOtherView(value, pointer));
    } catch (error) {
      setObstacle(describeFailure(error).detail);
    }
  };
  const json = compactJson(value);
  const startFrom = (preset: StatementsDraft): void => {
    clearError();
    change(value.view === "json" ? inOtherView(preset, pointer) : preset);
  };
  return (
    <fieldset aria-label="Statements" className="flex min-w-0 flex-col gap-3">
      <div className="flex items-center gap-3">
        <span className="grow font-medium">Statements</span>
        {json !== undefined && <Size bytes={new TextEncoder().encode(json).length} />}
        <Segments label="Editor mode" choices={VIEWS} value={value.view} onChange={switchView} />
      </div>
      {value.view === "form" ? (
        <Cards
          pointer={pointer}
          value={value.statements}
          onChange={(statements) => change({ view: "form", statements })}
        />
      ) : (
        <JsonText {...{ pointer, obstacle }} value={value.text} onChange={(text) => change({ view: "json", text })} />
      )}
      <Presets json={json} onChoose={startFrom} />
      <StatementsHelp />
    </fieldset>
  );
}

function Size({ bytes }: { bytes: number }): ReactNode {
  const isOver = bytes > STATEMENT_BYTES_MAX;
  return (
    <span className={`text-xs ${isOver ? "text-bad" : "text-muted"}`}>
      {isOver && "Too long: "}
      {formatNumber(bytes)} of {formatNumber(STATEMENT_BYTES_MAX)} bytes
    </span>
  );
}

/** A preset replaces all statements, so it is offered only while none of them is the user's own work. */
function Presets({ json, onChoose }: { json?: string; onChoose: (draft: StatementsDraft) => void }): ReactNode {
  if (json !== "[]" && !PRESETS.some(({ statements }) => JSON.stringify(statements) === json)) return null;
  return (
    <div className="flex flex-wrap items-center gap-1.5">
      <span className="mr-0.5 text-muted text-xs">Presets</span>
      {PRESETS.map(({ title, statements }) => (
        <Button key={title} isSmall onClick={() => onChoose(draftOf(statements))}>
          {title}
        </Button>
      ))}
    </div>
  );
}

function Cards({ value, onChange, pointer }: Binding<readonly StatementDraft[]>): ReactNode {
  const clearError = useClearError();
  const add = (): void => {
    const key = Math.max(-1, ...value.map((statement) => statement.key)) + 1;
    onChange([...value, { key, effect: "allow", actions: ["publish"], topics: "" }]);
  };
  const remove = (index: number): void => {
    clearError();
    onChange(value.toSpliced(index, 1));
  };
  return (
    <>
      {value.map((statement, index) => (
        <StatementCard
          key={statement.key}
          number={index + 1}
          pointer={`${pointer}/${index}`}
          value={statement}
          onChange={(changed) => onChange(value.with(index, changed))}
          onRemove={() => remove(index)}
        />
      ))}
      {value.length === 0 && (
        <p className="text-muted">Without statements, devices can connect, but cannot publish or subscribe.</p>
      )}
      <Button isSmall icon={Plus} className="w-fit" disabled={value.length >= STATEMENTS_MAX} onClick={add}>
        Add statement
      </Button>
    </>
  );
}

/** `obstacle` says why the form cannot show this text. */
function JsonText({ value, onChange, pointer, obstacle }: Binding<string> & { obstacle?: string }): ReactNode {
  const notes = useId();
  const errors = useFieldErrors(pointer).map((error) => describeError(pointer, error));
  const error = obstacle ?? (errors.join(" ") || undefined);
  return (
    <div className="flex flex-col gap-1.5">
      <textarea
        aria-label="Statements as JSON"
        aria-describedby={notes}
        aria-invalid={error !== undefined}
        autoCapitalize="off"
        spellCheck={false}
        rows={20}
        className={`${CONTROL} mono whitespace-pre py-1.5`}
        value={value}
        onChange={(event) => onChange(event.target.value)}
      />
      <FieldNotes id={notes} error={error} />
    </div>
  );
}
