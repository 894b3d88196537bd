import { RefreshCw, RefreshCwOff } from "lucide-react";
import { type ReactNode, useEffect } from "react";
import { paused, useIsPaused } from "../api/pause";
import { Button } from "./Button";

/** Pauses all that changes by itself. The pause ends with the page, since the next one may have no such button. */
export function PauseButton({ className }: { className?: string }): ReactNode {
  const isPaused = useIsPaused();
  useEffect(() => () => paused.set(false), []);
  return (
    <Button
      variant={isPaused ? "secondary" : "quiet"}
      icon={isPaused ? RefreshCwOff : RefreshCw}
      className={className}
      onClick={() => paused.set(!isPaused)}
    >
      <span className="max-sm:sr-only">{isPaused ? "Auto-refresh off" : "Auto-refresh on"}</span>
    </Button>
  );
}
