/** `c` stands for all languages with its comments and strings, such as Go and JavaScript. */
export type Syntax = "c" | "python" | "shell";

export interface CodePiece {
  start: number;
  text: string;
  kind: "comment" | "string" | "keyword" | "plain";
}

/** Each has three groups: a comment, a string and a keyword. In a shell, options take the place of keywords. */
const PATTERNS: Readonly<Record<Syntax, RegExp>> = {
  c: /(\/\/.*)|(R"\([^)]*\)"|"(?:\\.|[^"\\\n])*"|`[^`]*`)|(#include|\b(?:const|else|from|func|if|import|package|return|static|void|while)\b)/,
  python: /(#.*)|("(?:\\.|[^"\\\n])*")|\b(as|def|else|for|from|if|import|in|return)\b/,
  shell: /((?<!\S)#.*)|((?<!\\)'[^']*'|"(?:\\.|[^"\\])*")|((?<=\s)--?[a-zA-Z][\w-]*)/,
};

const KINDS = ["plain", "comment", "string", "keyword"] as const;

/** Splits one of the console's own samples into pieces that together are the same text. */
export function codePieces(code: string, syntax: Syntax): CodePiece[] {
  let end = 0;
  return code.split(PATTERNS[syntax]).flatMap((text, index) => {
    if (!text) return [];
    end += text.length;
    return { start: end - text.length, text, kind: KINDS[index % KINDS.length] ?? "plain" };
  });
}
