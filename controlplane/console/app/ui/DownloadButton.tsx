import { Download as DownloadIcon } from "lucide-react";
import type { ReactNode } from "react";
import type { Download, Tessera } from "tessera-sdk";
import { WriteButton } from "./WriteButton";

interface Props {
  fileName: string;
  open: (api: Tessera) => Download;
  children: ReactNode;
}

/** Saves a file of the API. A plain link would not carry an API key, and could not show a refusal. */
export function DownloadButton({ fileName, open, children }: Props): ReactNode {
  return (
    <WriteButton
      icon={DownloadIcon}
      changesNothing
      send={(api) => open(api).text()}
      onDone={(text) => saveFile(fileName, text)}
    >
      {children}
    </WriteButton>
  );
}

export function saveFile(name: string, content: BlobPart): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}
