import { payloadBytes } from "tessera-sdk";

/** Control characters other than tabs and line breaks. */
const UNPRINTABLE = /[^\P{Cc}\t\n\r]/u;

/** So many fit on a line of a narrow screen. */
const DUMP_LINE_BYTES = 8;

/** The payload of a message of the API, whether it has come as text or in Base64. */
export const bytesOf = payloadBytes;

/**
 * The bytes as text, or `undefined` if they are not UTF-8.
 *
 * @param isCut They are only the start, so they may end within a character.
 */
export function utf8Of(bytes: Uint8Array, isCut = false): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, { stream: isCut });
  } catch {
    return undefined;
  }
}

/** The same, but also `undefined` for binary data that only happens to be UTF-8. */
export function printableOf(bytes: Uint8Array, isCut = false): string | undefined {
  const text = utf8Of(bytes, isCut);
  return text === undefined || UNPRINTABLE.test(text) ? undefined : text;
}

/** "00 ff 1a" */
export function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join(" ");
}

/** Reads pairs of hex digits, with or without white space between them. Gives `undefined` for anything else. */
export function parseHex(text: string): Uint8Array | undefined {
  const words = text.split(/\s+/);
  if (words.some((word) => word.length % 2 === 1 || /[^\da-f]/i.test(word))) return undefined;
  return Uint8Array.from(words.join("").match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

/** Lines with an offset, the bytes in hex, and those of them that are printable ASCII. */
export function hexDump(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let offset = 0; offset < bytes.length; offset += DUMP_LINE_BYTES) {
    const line = bytes.subarray(offset, offset + DUMP_LINE_BYTES);
    const ascii = String.fromCharCode(...line).replace(/[^ -~]/g, ".");
    lines.push(`${offset.toString(16).padStart(4, "0")}  ${hexOf(line).padEnd(DUMP_LINE_BYTES * 3)} ${ascii}`);
  }
  return lines.join("\n");
}
