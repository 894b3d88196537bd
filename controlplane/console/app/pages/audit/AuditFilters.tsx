import { type ReactNode, useEffect, useId, useState } from "react";
import type { AuditEntry } from "tessera-sdk";
import { useChangeSearch, useFilter } from "../../api/search";
import { visible } from "../../format/text";
import { Button } from "../../ui/Button";
import { CONTROL } from "../../ui/Field";
import { type Choice, Select } from "../../ui/fields";
import { Toolbar } from "../../ui/Page";
import { SearchBox } from "../../ui/SearchBox";
import { filterOfActor, titleOfActor } from "./deeds";
import { NO_FILTERS } from "./filters";
import type { AuditLog } from "./logs";
import { operationChoices } from "./operations";

interface Props {
  log: AuditLog;
  /** The entries that are shown. Their actors can be chosen, since no list has all who ever acted. */
  entries: readonly AuditEntry[];
  isFiltered: boolean;
}

export function AuditFilters({ log, entries, isFiltered }: Props): ReactNode {
  const [actor, setActor] = useFilter("actor");
  const [operation, setOperation] = useFilter("operation");
  const change = useChangeSearch();
  const operations = [{ value: "", label: "Any action" }, ...operationChoices(log.operations)];
  return (
    <Toolbar>
      <Select
        aria-label="Actor"
        className="grow basis-32"
        choices={withChosen(actorChoices(entries), actor)}
        value={actor}
        onChange={setActor}
      />
      <Select
        aria-label="Action"
        className="grow basis-32"
        choices={withChosen(operations, operation)}
        value={operation}
        onChange={setOperation}
      />
      <ExactFilter name="resource" label="Resource" seen={entries.map(({ resource }) => resource)} />
      {log.kind === "platform" && (
        <ExactFilter name="tenant" label="Tenant" seen={entries.flatMap(({ tenant_slug }) => tenant_slug ?? [])} />
      )}
      <div className="flex gap-2 max-sm:w-full">
        <DayFilter name="from" label="From" />
        <DayFilter name="to" label="To" />
      </div>
      {isFiltered && (
        <Button variant="quiet" onClick={() => change({ ...NO_FILTERS, cursor: undefined })}>
          Clear filters
        </Button>
      )}
    </Toolbar>
  );
}

/** The API finds only whole names, so those of the entries that are shown are suggested. */
function ExactFilter({ name, label, seen }: { name: "resource" | "tenant"; label: string; seen: string[] }): ReactNode {
  const [value, onChange] = useFilter(name);
  const list = useId();
  return (
    <>
      <SearchBox {...{ label, list, value, onChange }} />
      <datalist id={list}>
        {[...new Set(seen)].map((suggestion) => (
          <option key={suggestion} value={suggestion} />
        ))}
      </datalist>
    </>
  );
}

function DayFilter({ name, label }: { name: "from" | "to"; label: string }): ReactNode {
  const [day, setDay] = useFilter(name);
  // The address follows a moment later. An input that waited for it would lose the digits typed so far.
  const [typed, setTyped] = useState(day);
  useEffect(() => setTyped(day), [day]);
  return (
    <label className="flex min-w-0 grow items-center gap-2">
      <span className="text-muted">{label}</span>
      <input
        type="date"
        className={`${CONTROL} h-8 sm:w-35`}
        value={typed}
        onChange={({ target }) => {
          setTyped(target.value);
          setDay(target.value);
        }}
      />
    </label>
  );
}

function actorChoices(entries: readonly AuditEntry[]): Choice<string>[] {
  const titles = new Map([
    ["", "Anyone"],
    ["platform", titleOfActor({ type: "platform" })],
    ["system", titleOfActor({ type: "system" })],
    ...entries.map(({ actor }) => [filterOfActor(actor), titleOfActor(actor)] as const),
  ]);
  return Array.from(titles, ([value, label]) => ({ value, label }));
}

/** An address may have a value that is not offered. The list must still show that it filters. */
function withChosen(choices: Choice<string>[], chosen: string): Choice<string>[] {
  return choices.some(({ value }) => value === chosen)
    ? choices
    : [...choices, { value: chosen, label: visible(chosen) }];
}
