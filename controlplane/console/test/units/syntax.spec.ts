import { expect, test } from "@playwright/test";
import { codePieces, type Syntax } from "../../app/format/syntax";

function colored(code: string, syntax: Syntax): string[] {
  const pieces = codePieces(code, syntax);
  expect(pieces.map(({ text }) => text).join("")).toBe(code);
  return pieces.filter(({ kind }) => kind !== "plain").map(({ kind, text }) => `${kind} ${text}`);
}

test("colours keep the text, and no comment begins inside a string", () => {
  expect(colored('const a = "mqtt://b"; // if', "c")).toEqual(["keyword const", 'string "mqtt://b"', "comment // if"]);
  expect(colored('f("a\\"/#") # b', "python")).toEqual(['string "a\\"/#"', "comment # b"]);
  expect(colored("sub -t 'a'\\''b #' c-d", "shell")).toEqual(["keyword -t", "string 'a'", "string 'b #'"]);
});
