import {
  ArrowDownLeft,
  ArrowUpRight,
  Ban,
  CircleDashed,
  CircleX,
  Ellipsis,
  type LucideIcon,
  Unplug,
} from "lucide-react";
import { titleOf } from "../../../format/text";

interface KindLook {
  title: string;
  Icon: LucideIcon;
  color: string;
}

/** The API says "received" and "sent" as the server sees it, which people often read the other way round. */
const KINDS: ReadonlyMap<string, KindLook> = new Map([
  ["received", { title: "From client", Icon: ArrowUpRight, color: "text-muted" }],
  ["sent", { title: "To client", Icon: ArrowDownLeft, color: "text-muted" }],
  ["refused", { title: "Refused", Icon: Ban, color: "text-bad" }],
  ["dropped", { title: "Dropped", Icon: CircleX, color: "text-bad" }],
  ["closed", { title: "Closed", Icon: Unplug, color: "text-warn" }],
  ["skipped", { title: "Gap", Icon: Ellipsis, color: "text-warn" }],
]);

export function lookOfKind(kind: string): KindLook {
  return KINDS.get(kind) ?? { title: titleOf(kind), Icon: CircleDashed, color: "text-muted" };
}
