import { type ReactNode, useMemo, useState } from "react";
import { formatBytes } from "../../format/numbers";
import { visible } from "../../format/text";
import { Badge } from "../../ui/Badge";
import { CodeBlock } from "../../ui/CodeBlock";
import { None } from "../../ui/Facts";
import { Mono } from "../../ui/Mono";
import { Segments } from "../../ui/Segments";
import { ColoredJson } from "./ColoredJson";
import { lineOf, type View, viewsOf } from "./views";

interface LineProps {
  bytes: Uint8Array;
  /** The length of the whole payload, if `bytes` is only its start. */
  size?: number;
}

interface Props extends LineProps {
  contentType?: string | null;
  /** A small button, such as one that downloads the whole. */
  action?: ReactNode;
}

/** A payload as JSON, text or hex, as far as it is each of them. */
export function Payload({ bytes, size = bytes.length, contentType, action }: Props): ReactNode {
  const { views, best } = useMemo(() => viewsOf(bytes, size), [bytes, size]);
  const [format, setFormat] = useState<View["format"]>();
  const view = views.find((one) => one.format === format) ?? best;
  if (size === 0) return <None>The payload is empty.</None>;
  return (
    <div className="flex min-w-0 flex-col gap-2">
      <div className="flex items-center gap-3">
        <div className="shrink-0">
          <Segments
            label="Format of the payload"
            choices={views.map(({ format }) => ({ value: format, label: format }))}
            value={view.format}
            onChange={setFormat}
          />
        </div>
        <p className="min-w-0 grow truncate text-muted text-xs">
          {formatBytes(size)}
          {contentType && (
            <>
              {" · "}
              <Mono text={contentType} />
            </>
          )}
        </p>
        {action}
      </div>
      <CodeBlock text={view.text} what="the payload" wraps={view.format !== "Hex"}>
        {view.format === "JSON" ? <ColoredJson json={view.text} /> : undefined}
      </CodeBlock>
      {view.bytes < size && (
        <p className="text-muted text-xs">
          Showing the first {formatBytes(view.bytes)} of {formatBytes(size)}.
        </p>
      )}
    </div>
  );
}

/** The start of a payload, for a row. With `isColored`, one that begins like JSON gets syntax colours. */
export function PayloadLine({
  bytes,
  size = bytes.length,
  isColored = false,
}: LineProps & { isColored?: boolean }): ReactNode {
  if (size === 0) return <None>Empty</None>;
  const { text, isHex } = lineOf(bytes, size);
  if (isColored && /^(\{\s*"|\[\s*[{["])/.test(text)) {
    return (
      <span className="mono whitespace-pre">
        <ColoredJson json={visible(text)} />
      </span>
    );
  }
  return (
    <>
      {isHex && (
        <span className="mr-1.5">
          <Badge>Hex</Badge>
        </span>
      )}
      <Mono text={text} />
    </>
  );
}
