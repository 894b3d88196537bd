import { hexDump, hexOf, printableOf, utf8Of } from "./bytes";
import { indentJson } from "./json";

/** More than this would make the page slow, and nobody would read it. */
export const TEXT_BYTES_MAX = 64 * 1024;
const HEX_BYTES_MAX = 8 * 1024;
const LINE_TEXT_BYTES_MAX = 200;
const LINE_HEX_BYTES_MAX = 48;

/** One way to show a payload. */
export interface View {
  format: "JSON" | "Text" | "Hex";
  text: string;
  /** How many bytes of the payload it shows. */
  bytes: number;
}

/** The views that a payload of `size` bytes has, and the one that suits it best. `bytes` may be only its start. */
export function viewsOf(bytes: Uint8Array, size: number): { views: View[]; best: View } {
  const forText = bytes.subarray(0, TEXT_BYTES_MAX);
  const forHex = bytes.subarray(0, HEX_BYTES_MAX);
  const isCut = forText.length < size;
  const text = utf8Of(forText, isCut);
  const json = text === undefined || isCut ? undefined : indentJson(text);

  const hex: View = { format: "Hex", text: hexDump(forHex), bytes: forHex.length };
  const views = [hex];
  if (text !== undefined) views.unshift({ format: "Text", text, bytes: forText.length });
  if (json !== undefined) views.unshift({ format: "JSON", text: json, bytes: forText.length });
  const isBinary = printableOf(forText, isCut) === undefined;
  return { views, best: isBinary ? hex : (views[0] ?? hex) };
}

/** The start of a payload of `size` bytes on one line, in hex if it is not text. */
export function lineOf(bytes: Uint8Array, size: number): { text: string; isHex: boolean } {
  const start = bytes.subarray(0, LINE_TEXT_BYTES_MAX);
  const text = printableOf(start, start.length < size);
  const shown = text === undefined ? start.subarray(0, LINE_HEX_BYTES_MAX) : start;
  const line = text?.replace(/[\t\n\r][\t\n\r ]*/g, " ") ?? hexOf(shown);
  return { text: shown.length < size ? `${line}…` : line, isHex: text === undefined };
}
