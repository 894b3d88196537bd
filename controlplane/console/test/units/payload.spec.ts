import { expect, test } from "@playwright/test";
import { bytesDraftOf, inFormat, typedBytes } from "../../app/parts/message/draft";
import { hexDump, parseHex } from "../../app/parts/payload/bytes";
import { payloadFileName } from "../../app/parts/payload/fileName";
import { indentJson } from "../../app/parts/payload/json";
import { lineOf, viewsOf } from "../../app/parts/payload/views";

const utf8 = (text: string) => new TextEncoder().encode(text);

test("indenting JSON changes only white space", () => {
  expect(indentJson(String.raw`{"b":1e400, "b":[ ],"1":[12345678901234567890,"{ \"\u0041\\"]}`)).toBe(
    String.raw`{
  "b": 1e400,
  "b": [],
  "1": [
    12345678901234567890,
    "{ \"\u0041\\"
  ]
}`,
  );
  for (const other of ["", "21.5", "null", '{"a":}', "[1] x"]) expect(indentJson(other)).toBeUndefined();
  expect(indentJson("[".repeat(2_000) + "]".repeat(2_000))?.length).toBeLessThan(200_000);
});

test("a payload has the views that are true to its bytes", () => {
  const formats = (bytes: Uint8Array, size = bytes.length) => {
    const { views, best } = viewsOf(bytes, size);
    return `${best.format} of ${views.map(({ format }) => format)}`;
  };
  expect(formats(utf8("[1]"))).toBe("JSON of JSON,Text,Hex");
  expect(formats(utf8("[1]"), 4)).toBe("Text of Text,Hex");
  expect(formats(Uint8Array.of(8, 1))).toBe("Hex of Text,Hex");
  expect(formats(utf8("é").subarray(0, 1))).toBe("Hex of Hex");
  expect(formats(utf8("aé").subarray(0, 2), 3)).toBe("Text of Text,Hex");
  expect(viewsOf(utf8("a".repeat(1e6)), 1e6).views.map(({ bytes }) => bytes)).toEqual([65_536, 8_192]);
  expect(lineOf(utf8("a\n  b"), 9)).toEqual({ text: "a b…", isHex: false });
  expect(lineOf(Uint8Array.of(255), 1)).toEqual({ text: "ff", isHex: true });
  expect(hexDump(utf8("abcdefg\nz"))).toBe(`0000  61 62 63 64 65 66 67 0a  abcdefg.\n0008  7a${" ".repeat(23)}z`);
});

test("bytes stay the same while they are edited", () => {
  expect(parseHex(" 0aFF\n10 ")).toEqual(Uint8Array.of(10, 255, 16));
  for (const broken of ["0", "0 a", "0x01", "gg"]) expect(parseHex(broken)).toBeUndefined();
  for (const bytes of [utf8("\ufeffa"), utf8("a\r\n"), Uint8Array.of(0xc3)]) {
    expect(typedBytes(bytesDraftOf(bytes))).toEqual(bytes);
  }
  expect(bytesDraftOf(utf8("a\r\n")).format).toBe("hex");
  expect(inFormat({ format: "text", text: "é" }, "hex").text).toBe("c3 a9");
  expect(inFormat({ format: "hex", text: "c3a9" }, "text").text).toBe("é");
});

test("a device cannot choose the kind of a downloaded file", () => {
  expect(["../a/run.exe", "/"].map(payloadFileName)).toEqual(["a-run-exe.bin", "payload.bin"]);
});
