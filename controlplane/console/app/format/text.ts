/** Control characters, and those that are invisible or reverse the direction of the text around them. */
const HIDDEN = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}\u200b\u2060\ufeff]/gu;

function escaped(character: string): string {
  return `\\u{${character.codePointAt(0)?.toString(16)}}`;
}

/** One line that a device or a customer wrote, with hidden characters spelled out. It cannot pose as another. */
export function visible(text: string): string {
  return text.replace(HIDDEN, escaped);
}

/** The same for a text that may have lines and tabs. */
export function visibleLines(text: string): string {
  return text.replace(HIDDEN, (character) => ("\n\t".includes(character) ? character : escaped(character)));
}

/** The API's details begin in lower case and have no full stop. A name with `_` keeps its case. */
export function sentence(text: string): string {
  const begun = text.replace(/^[a-z](?=[a-z']*[ ,:])/, (letter) => letter.toUpperCase());
  return /[.?!]$/.test(begun) ? begun : `${begun}.`;
}

const ACRONYMS: Readonly<Record<string, string>> = { api: "API", qos: "QoS", url: "URL", csv: "CSV", gib: "GiB" };

/** A name of the API as a title: `api_requests_per_second` becomes "API requests per second". */
export function titleOf(name: string): string {
  const words = name.split(/[_-]/).map((word) => (Object.hasOwn(ACRONYMS, word) ? ACRONYMS[word] : word));
  return words.join(" ").replace(/^./, (letter) => letter.toUpperCase());
}

/** A text as one word of a POSIX shell. */
export function shellWord(text: string): string {
  return /^[\w%+,./:@-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** The lines of a text area that are not blank, trimmed. */
export function linesOf(text: string): string[] {
  return text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "");
}

/** A name between backticks. It may have backticks itself, so one closes it only before a space or a punctuation mark. */
const QUOTED_NAME = /`(.+?)`(?=[\s.,:;)]|$)/g;

/** The pieces of a sentence of the API, with its names apart and without their backticks. */
export function splitAtNames(text: string): { start: number; text: string; isName: boolean }[] {
  let end = 0;
  return text.split(QUOTED_NAME).map((piece, index) => {
    const start = end;
    end += piece.length + 1;
    return { start, text: piece, isName: index % 2 === 1 };
  });
}
