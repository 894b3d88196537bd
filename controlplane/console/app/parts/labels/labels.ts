import type { Labels, LabelsPatch } from "tessera-sdk";
import { InvalidField } from "../../api/failure";

export interface LabelRow {
  key: number;
  name: string;
  value: string;
}

export function rowsOf(labels: Labels = {}): LabelRow[] {
  return Object.entries(labels).map(([name, value], key) => ({ key, name, value }));
}

/** Where the API reports the errors of a label (RFC 6901). */
export function labelPointer(name: string): string {
  return `/labels/${name.replaceAll("~", "~0").replaceAll("/", "~1")}`;
}

/** Leaves out blank rows. Throws `InvalidField` for a name that occurs twice, since one value would be lost. */
export function labelsOf(rows: readonly LabelRow[]): Labels {
  const labels = new Map<string, string>();
  for (const { name, value } of rows) {
    if (labels.has(name)) throw new InvalidField(labelPointer(name), "Label names must be unique.");
    if (name !== "" || value !== "") labels.set(name, value);
  }
  return Object.fromEntries(labels);
}

/** The merge patch that turns the former labels into those of the rows. */
export function labelsPatch(former: Labels | undefined, rows: readonly LabelRow[]): LabelsPatch {
  return { ...Object.fromEntries(Object.keys(former ?? {}).map((name) => [name, null])), ...labelsOf(rows) };
}
