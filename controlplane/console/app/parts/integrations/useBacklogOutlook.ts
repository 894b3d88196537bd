import { useTenant } from "../../api/context";

/** Says that messages wait, and what the tenant has chosen for the time when its storage is full. */
export function useBacklogOutlook(): string {
  const chosen: string | undefined = useTenant().settings?.queue_overflow;
  const outcomes: Record<string, string> = {
    drop_oldest: "the oldest are dropped",
    drop_newest: "new ones are dropped",
    refuse_publisher: "publishers are refused",
  };
  return `Messages wait in the backlog. When storage is full, ${outcomes[chosen ?? ""] ?? "publishers wait"}.`;
}
