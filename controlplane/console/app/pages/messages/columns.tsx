import type { StoredMessage } from "tessera-sdk";
import { formatBytes } from "../../format/numbers";
import { bytesOf } from "../../parts/payload/bytes";
import { PayloadLine } from "../../parts/payload/Payload";
import { Mono } from "../../ui/Mono";
import type { Column } from "../../ui/Table";
import { Time } from "../../ui/Time";

export const RETAINED_COLUMNS: readonly Column<StoredMessage>[] = [
  { title: "Topic", wraps: true, cell: ({ topic }) => <Mono text={topic} wraps /> },
  { title: "Payload", cell: (message) => <PayloadLine bytes={bytesOf(message)} size={message.size} /> },
  { title: "Size", width: "w-24", isNumber: true, from: "md", cell: ({ size }) => formatBytes(size) },
  { title: "QoS", width: "w-16", isNumber: true, from: "lg", cell: ({ qos }) => qos },
  { title: "Stored", width: "w-32", from: "md", cell: ({ stored_at }) => <Time at={stored_at} /> },
];
