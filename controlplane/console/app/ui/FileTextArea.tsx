import { Upload } from "lucide-react";
import { type ChangeEvent, type ComponentProps, type ReactNode, useRef } from "react";
import { showToast } from "../api/toasts";
import { formatBytes } from "../format/numbers";
import { Button } from "./Button";
import { TextArea } from "./fields";

/** No request may be larger, and a text area would be slow with much more. */
const FILE_BYTES_MAX = 6 * 1024 * 1024;

/** A text that is pasted, or read from a file. */
export function FileTextArea(props: ComponentProps<typeof TextArea> & { label: string }): ReactNode {
  const chooser = useRef<HTMLInputElement>(null);
  const read = async ({ target }: ChangeEvent<HTMLInputElement>): Promise<void> => {
    const file = target.files?.[0];
    if (!file) return;
    if (file.size > FILE_BYTES_MAX) showToast("warn", `The file is larger than ${formatBytes(FILE_BYTES_MAX)}.`);
    else await textOf(file).then(props.onChange, () => showToast("warn", "The file cannot be read."));
    // Otherwise, choosing the same file again after it was corrected would do nothing.
    target.value = "";
  };
  return (
    <fieldset aria-label={`${props.label}, as text or from a file`} className="relative min-w-0">
      <TextArea isMono {...props} />
      <div className="absolute -top-1 right-0">
        <Button variant="quiet" isSmall icon={Upload} onClick={() => chooser.current?.click()}>
          Choose file
        </Button>
      </div>
      <input ref={chooser} type="file" hidden onChange={read} />
    </fieldset>
  );
}

/** Unlike `file.text()`, this follows the byte-order mark of UTF-16, which PowerShell writes. */
function textOf(file: File): Promise<string> {
  return new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = (): void => resolve(String(reader.result));
    reader.onerror = (): void => reject(reader.error);
    reader.readAsText(file);
  });
}
