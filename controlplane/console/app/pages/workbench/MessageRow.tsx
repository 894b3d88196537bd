import { ArrowDownLeft, ArrowUpRight } from "lucide-react";
import { type ReactNode, useRef } from "react";
import { formatTimeOfDay } from "../../format/time";
import { PayloadLine } from "../../parts/payload/Payload";
import { Badge } from "../../ui/Badge";
import { Mono } from "../../ui/Mono";
import type { Entry } from "./log";

export const ROW_HEIGHT = 52;

interface Props {
  id: string;
  rows: readonly Entry[];
  index: number;
  isActive: boolean;
  onOpen: (entry: Entry) => void;
}

/** "14:05:09.021" */
export function formatInstant(at: number): string {
  return `${formatTimeOfDay(at)}.${String(Math.floor(at) % 1000).padStart(3, "0")}`;
}

/** One place in the list. It stays while the messages move through it. */
export function MessageRow({ id, rows, index, isActive, onOpen }: Props): ReactNode {
  // By the time the button is released, another message may be in this place.
  const pressed = useRef<Entry>(undefined);
  const entry = rows[index];
  if (!entry) return null;
  const { at, direction, message, failure } = entry;
  const open = (): void => {
    onOpen(pressed.current ?? entry);
    pressed.current = undefined;
  };
  const isSent = direction === "sent";
  const Icon = isSent ? ArrowUpRight : ArrowDownLeft;
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: the list has the focus, and handles the keys
    // biome-ignore lint/a11y/useFocusableInteractive: the same
    <div
      id={id}
      role="option"
      aria-selected={isActive}
      aria-posinset={index + 1}
      aria-setsize={rows.length}
      className="absolute inset-x-0 grid cursor-pointer grid-cols-[1rem_minmax(0,1fr)] content-center items-center gap-x-2 border-b px-3 -outline-offset-2 outline-accent *:pointer-events-none hover:bg-canvas aria-selected:bg-canvas aria-selected:outline-2"
      style={{ top: index * ROW_HEIGHT, height: ROW_HEIGHT }}
      onPointerDown={() => {
        pressed.current = entry;
      }}
      onClick={open}
    >
      <Icon className={`size-4 ${isSent ? "text-accent" : "text-muted"}`} />
      <div className="flex items-center gap-2">
        <span className="min-w-0 grow truncate">
          <Mono text={message.topic} />
        </span>
        {isSent && (
          <span className="flex shrink-0">
            {failure ? <Badge tone="bad">Failed</Badge> : <Badge tone="info">Sent</Badge>}
          </span>
        )}
        {message.retain && (
          <span className="flex shrink-0">
            <Badge>Retained</Badge>
          </span>
        )}
        <span className="shrink-0 text-muted text-xs max-sm:hidden">QoS {message.qos}</span>
        <span className="shrink-0 text-muted text-xs">{formatInstant(at)}</span>
      </div>
      <div className="col-start-2 truncate text-muted">
        <PayloadLine bytes={message.payload} isColored />
      </div>
    </div>
  );
}
