import type { PolicyStatement } from "tessera-sdk";

/** `{label.NAME}` or `{claim.NAME}` as a level of a topic filter. */
export interface Variable {
  level: string;
  source: "label" | "claim";
  name: string;
}

export function variableOf(level: string): Variable | undefined {
  const [, label, claim] = /^\{(?:label\.([a-z][a-z0-9._-]*)|claim\.([\w.:-]+))\}$/.exec(level) ?? [];
  if (label) return { level, source: "label", name: label };
  return claim ? { level, source: "claim", name: claim } : undefined;
}

/** Each of them once. */
export function variablesOf(statements: readonly PolicyStatement[] = []): Variable[] {
  const levels = statements.flatMap(({ topics = [] }) => topics.flatMap((topic) => topic.split("/")));
  return [...new Set(levels)].flatMap((level) => variableOf(level) ?? []);
}

/** What stands for a variable until the user knows better. */
export function exampleValue({ name }: Variable): string {
  return `${name}-1`;
}
