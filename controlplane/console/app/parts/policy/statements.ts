import type { PolicyAction, PolicyStatement } from "tessera-sdk";
import { InvalidField } from "../../api/failure";
import { isRecord, parseJson } from "../../api/json";
import { sentence } from "../../format/text";

export const STATEMENTS_MAX = 16;
export const STATEMENT_BYTES_MAX = 1024;

export const ACTIONS: readonly PolicyAction[] = [
  "publish",
  "publish_retained",
  "will",
  "subscribe",
  "subscribe_shared",
  "connect",
];

export const ACTION_TITLES: Readonly<Record<PolicyAction, string>> = {
  publish: "Publish",
  publish_retained: "Publish retained",
  will: "Set will",
  subscribe: "Subscribe",
  subscribe_shared: "Subscribe shared",
  connect: "Connect",
};

/** What the fields of one statement hold. */
export interface StatementDraft extends Pick<PolicyStatement, "effect" | "actions"> {
  key: number;
  /** One topic filter on each line, or for `connect` one client ID. */
  topics: string;
}

export type StatementsDraft = { view: "form"; statements: readonly StatementDraft[] } | { view: "json"; text: string };

/** Statements that the form cannot hold exactly are edited as JSON. */
export function draftOf(statements: readonly PolicyStatement[]): StatementsDraft {
  if (!statements.every(fitsForm)) return { view: "json", text: JSON.stringify(statements, null, 2) };
  return {
    view: "form",
    statements: statements.map(({ effect, actions, topics = [] }, key) => ({
      key,
      effect,
      actions,
      topics: topics.join("\n"),
    })),
  };
}

/**
 * The statements that a request gets. The API judges them, and names what is wrong more exactly than this could.
 *
 * @throws InvalidField at `pointer`, if the JSON is no list.
 */
export function statementsOf(draft: StatementsDraft, pointer: string): PolicyStatement[] {
  if (draft.view === "form") return draft.statements.map(statementOf);
  const parsed = parseJson(draft.text, pointer);
  // A whole policy, as the API takes it, can be pasted too.
  const list = isRecord(parsed) && Object.keys(parsed).length === 1 ? parsed.statements : parsed;
  if (!Array.isArray(list)) throw new InvalidField(pointer, "The JSON must be a list of statements.");
  return list;
}

/** @throws InvalidField at `pointer`, if something would be lost. */
export function inOtherView(draft: StatementsDraft, pointer: string): StatementsDraft {
  const statements = statementsOf(draft, pointer);
  if (draft.view === "form") return { view: "json", text: JSON.stringify(statements, null, 2) };
  const unfit = statements.findIndex((statement) => !fitsForm(statement));
  if (unfit < 0) return draftOf(statements);
  throw new InvalidField(
    pointer,
    `Statement ${unfit + 1} cannot be shown in the form. Fix it, or keep editing as JSON.`,
  );
}

/** Those that are well formed, while the user is still typing. */
export function statementsSoFar(draft: StatementsDraft): PolicyStatement[] {
  try {
    return statementsOf(draft, "").filter(fitsForm);
  } catch {
    return [];
  }
}

/** Gives `undefined` while the JSON is broken. */
export function compactJson(draft: StatementsDraft): string | undefined {
  try {
    return JSON.stringify(statementsOf(draft, ""));
  } catch {
    return undefined;
  }
}

export function isAboutConnect({ actions }: Pick<PolicyStatement, "actions">): boolean {
  return actions.length === 1 && actions[0] === "connect";
}

/** Whether a wider action of a statement includes this one. */
export function isCovered(actions: readonly PolicyAction[], action: PolicyAction): boolean {
  if (action === "publish_retained" || action === "will") return actions.includes("publish");
  return action === "subscribe_shared" && actions.includes("subscribe");
}

/** `connect` stands alone in a statement, so choosing it ends the other actions, and the reverse. */
export function withAction(actions: readonly PolicyAction[], action: PolicyAction, isChosen: boolean): PolicyAction[] {
  if (!isChosen) return actions.filter((other) => other !== action);
  return action === "connect" ? [action] : [...actions.filter((other) => other !== "connect"), action];
}

/** An error at or below the statements at `base`, with its place in words. */
export function describeError(base: string, error: { pointer: string; detail: string }): string {
  const [, statement, member, topic] = error.pointer.slice(base.length).split("/");
  if (statement === undefined) return sentence(error.detail);
  const part = topic === undefined || member !== "topics" ? member : `topic filter ${Number(topic) + 1}`;
  return `Statement ${Number(statement) + 1}${part ? `, ${part}` : ""}: ${sentence(error.detail)}`;
}

function statementOf({ effect, actions, topics }: StatementDraft): PolicyStatement {
  // Spaces are part of a topic, so lines are not trimmed.
  const lines = topics.split("\n").filter((topic) => topic !== "");
  return isAboutConnect({ actions }) && lines.length === 0 ? { effect, actions } : { effect, actions, topics: lines };
}

function fitsForm(statement: unknown): boolean {
  if (!isRecord(statement)) return false;
  const { effect, actions, topics = [], ...others } = statement;
  if (!Array.isArray(actions) || !Array.isArray(topics) || Object.keys(others).length > 0) return false;
  return (
    (effect === "allow" || effect === "deny") &&
    actions.every((action) => ACTIONS.includes(action)) &&
    topics.every((topic) => typeof topic === "string" && /^[^\r\n]+$/.test(topic))
  );
}
