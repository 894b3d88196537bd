import type { ReactNode } from "react";
import type { Binding } from "../../ui/draft";
import { TextArea } from "../../ui/fields";
import { Segments } from "../../ui/Segments";
import { indentJson } from "../payload/json";
import { type BytesDraft, inFormat } from "./draft";

const FORMATS = [
  { value: "text", label: "Text" },
  { value: "hex", label: "Hex" },
] as const;

interface Props extends Binding<BytesDraft> {
  label: string;
  rows: number;
}

/** Bytes that are typed as text or in hex. */
export function BytesField({ label, rows, value, onChange, pointer }: Props): ReactNode {
  const looksLikeJson = value.format === "text" && /^\s*[{[]/.test(value.text);
  const isBrokenJson = looksLikeJson && indentJson(value.text) === undefined;
  return (
    <div className="relative pt-2.5">
      <div className="absolute top-0 right-0">
        <Segments
          label={`Format of the ${label.toLowerCase()}`}
          choices={FORMATS}
          value={value.format}
          onChange={(format) => onChange(inFormat(value, format))}
        />
      </div>
      <TextArea
        {...{ label, rows, pointer }}
        isMono
        required={false}
        placeholder={value.format === "hex" ? "01 ff" : undefined}
        hint={isBrokenJson && "Not valid JSON. It will be sent as is."}
        value={value.text}
        onChange={(text) => onChange({ ...value, text })}
      />
    </div>
  );
}
