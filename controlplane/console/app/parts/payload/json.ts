/** A string, an empty object or array, a punctuation mark, or a number or literal. */
const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:]+/g;

/** A string, a number or literal, or all that stands between two of them. */
const PIECE = /("[^"\\]*(?:\\.[^"\\]*)*")|([^\s{}[\],:]+)|[\s{}[\],:]+/g;

/** Deeper levels are not indented further, or the result would grow with the square of the text. */
const INDENTS_MAX = 20;

/**
 * Indents an object or an array of JSON, and gives `undefined` for any other text. Only white space changes: a round
 * trip through values would round large integers, drop duplicate keys and reorder others.
 */
export function indentJson(text: string): string | undefined {
  if (!isObjectOrArray(text)) return undefined;
  let depth = 0;
  const lineBreak = (): string => `\n${"  ".repeat(Math.min(depth, INDENTS_MAX))}`;
  const pieces = (text.match(TOKEN) ?? []).map((token) => {
    switch (token) {
      case "{":
      case "[":
        depth++;
        return token + lineBreak();
      case "}":
      case "]":
        depth--;
        return lineBreak() + token;
      case ",":
        return token + lineBreak();
      case ":":
        return ": ";
      default:
        return token.startsWith('"') ? token : token.replace(/\s/g, "");
    }
  });
  return pieces.join("");
}

function isObjectOrArray(text: string): boolean {
  try {
    return JSON.parse(text) instanceof Object;
  } catch {
    return false;
  }
}

export interface JsonPiece {
  start: number;
  text: string;
  kind: "name" | "string" | "literal" | "punctuation";
}

/** Splits the result of `indentJson` into pieces that together are the same text. */
export function jsonPieces(json: string): JsonPiece[] {
  return Array.from(json.matchAll(PIECE), ({ 0: text, 1: quoted, 2: literal, index: start }) => {
    if (quoted) return { start, text, kind: json[start + text.length] === ":" ? "name" : "string" };
    return { start, text, kind: literal ? "literal" : "punctuation" };
  });
}
