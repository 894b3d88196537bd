import { InvalidField } from "../../api/failure";
import { linesOf } from "../../format/text";

type Labels = Readonly<Record<string, string>>;

/** One `name=value` on each line. */
export function labelsText(labels: Labels): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .join("\n");
}

/** The merge patch that turns `former` into the labels of a text. */
export function labelsPatch(former: Labels, text: string): Record<string, string | null> {
  const wanted = new Map<string, string>();
  for (const line of linesOf(text)) {
    const [name = "", ...value] = line.split("=");
    if (wanted.has(name.trim())) throw new InvalidField("/labels", `The label ${name} is there twice.`);
    wanted.set(name.trim(), value.join("=").trim());
  }
  return Object.fromEntries([...Object.keys(former).map((name) => [name, null] as const), ...wanted]);
}
