import { Download } from "lucide-react";
import type { ReactNode } from "react";
import type { StoredMessage, Tessera } from "tessera-sdk";
import { useRead } from "../../api/read";
import { saveFile } from "../../ui/DownloadButton";
import { WriteButton } from "../../ui/WriteButton";
import { bytesOf } from "./bytes";
import { payloadFileName } from "./fileName";
import { Payload } from "./Payload";

type ReadPart = (api: Tessera, offset: number) => Promise<{ data: StoredMessage }>;

interface Props {
  /** Names the message in the cache, with the id of its tenant. */
  readKey: readonly unknown[];
  /** The message as a list has it. */
  listed: Pick<StoredMessage, "topic" | "size" | "payload" | "payload_base64" | "content_type">;
  readPart: ReadPart;
}

/** The payload of a listed message. A list has only its start, which stays if the message leaves before more is read. */
export function StoredPayload({ readKey, listed, readPart }: Props): ReactNode {
  const start = bytesOf(listed);
  const { data: longer } = useRead(readKey, async (api) => bytesOf((await readPart(api, 0)).data), {
    enabled: start.length < listed.size,
    isKept: false,
  });
  return (
    <Payload
      bytes={longer ?? start}
      size={listed.size}
      contentType={listed.content_type}
      action={<DownloadPayload topic={listed.topic} readPart={readPart} />}
    />
  );
}

/** Saves the whole payload of a stored message as a file. */
export function DownloadPayload({ topic, readPart }: { topic: string; readPart: ReadPart }): ReactNode {
  return (
    <WriteButton
      isSmall
      icon={Download}
      changesNothing
      send={(api) => readWhole(api, readPart)}
      onDone={(whole) => saveFile(payloadFileName(topic), whole)}
    >
      Download
    </WriteButton>
  );
}

async function readWhole(api: Tessera, readPart: ReadPart): Promise<Blob> {
  let { data: part } = await readPart(api, 0);
  const { version } = part;
  const parts = [new Uint8Array(bytesOf(part))];
  while (part.next_offset) {
    part = (await readPart(api, part.next_offset)).data;
    if (part.version !== version) throw new Error("The message was replaced during the download. Try again.");
    parts.push(new Uint8Array(bytesOf(part)));
  }
  return new Blob(parts);
}
