import { type ShouldBlockFn, useBlocker } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { DiscardDialog } from "../ui/Modal";
import { lossIn } from "../ui/unsaved";

const wouldLoseWork: ShouldBlockFn = ({ action, current, next }) => {
  const loss = lossIn(document);
  if (action !== "PUSH" && action !== "REPLACE") return loss !== undefined;
  // The buttons below a secret lead on by themselves, and other parameters than `tab` leave a form where it is.
  return loss === "draft" && (current.pathname !== next.pathname || current.search.tab !== next.search.tab);
};

const hasDraft = (): boolean => lossIn(document) === "draft";

/** Asks before a link, the back button or a reload discards what the user has typed. */
export function LeaveGuard(): ReactNode {
  const blocker = useBlocker({ shouldBlockFn: wouldLoseWork, enableBeforeUnload: hasDraft, withResolver: true });
  if (blocker.status !== "blocked") return null;
  return <DiscardDialog loss={lossIn(document) ?? "draft"} onKeep={blocker.reset} onDiscard={blocker.proceed} />;
}
