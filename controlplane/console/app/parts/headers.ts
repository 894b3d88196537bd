import { InvalidField } from "../api/failure";

/** Reads one `Name: value` from each line. No error repeats a line, which may have a secret. */
export function parseHeaders(text: string, pointer: string): Record<string, string> {
  const headers = new Map<string, string>();
  for (const [index, line] of text.split("\n").entries()) {
    if (line.trim() === "") continue;
    const colon = line.indexOf(":");
    if (colon < 0) throw new InvalidField(pointer, `Line ${index + 1} needs a colon between the name and the value.`);
    const name = line.slice(0, colon).trim();
    if (headers.has(name)) throw new InvalidField(pointer, `Line ${index + 1} repeats a name.`);
    headers.set(name, line.slice(colon + 1).trim());
  }
  return Object.fromEntries(headers);
}
