import { Download } from "lucide-react";
import type { ReactNode } from "react";
import { Button } from "../../ui/Button";
import { CodeBlock } from "../../ui/CodeBlock";
import { saveFile } from "../../ui/DownloadButton";
import { Notice } from "../../ui/Notice";

export function RecoveryCodeList({ codes, onDone }: { codes: readonly string[]; onDone: () => void }): ReactNode {
  const text = codes.join("\n");
  return (
    <div data-shown-once className="flex flex-col gap-4">
      <Notice tone="warn" title="Save your recovery codes">
        If you lose your authenticator app, each code signs you in once. They are not shown again.
      </Notice>
      <CodeBlock text={text} what="the recovery codes" />
      <div className="flex flex-wrap gap-2">
        <Button
          autoFocus
          icon={Download}
          onClick={() => saveFile(`${location.hostname}-recovery-codes.txt`, `${text}\n`)}
        >
          Download
        </Button>
        <Button variant="primary" className="grow" onClick={onDone}>
          I saved these codes
        </Button>
      </div>
    </div>
  );
}
