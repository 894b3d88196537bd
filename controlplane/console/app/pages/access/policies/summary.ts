import type { PolicyPreview } from "tessera-sdk";
import { formatCount, formatNumber } from "../../../format/numbers";

export interface Summary {
  tone: "info" | "good" | "warn";
  title: string;
  sentences: string[];
  affected: number;
}

/** A preview in words. It is good news only if every connection was judged. */
export function summarize(preview: PolicyPreview): Summary {
  const { examined, disconnected, refused, filtered, not_examined, nodes_missing } = preview;
  const { queued_denied = 0, queued_incomplete = false } = preview;
  const affected = disconnected + refused + filtered;
  const isComplete = not_examined + nodes_missing === 0 && !queued_incomplete;
  const counted: [number, string][] = [
    [disconnected, `${formatNumber(disconnected)} would be disconnected.`],
    [refused, `${formatNumber(refused)} would have their last publish denied.`],
    [filtered, `${formatNumber(filtered)} would receive only some of a subscription's messages.`],
    [queued_denied, `${formatCount(queued_denied, "queued message")} would be dropped.`],
    [Number(queued_incomplete), "Not all queued messages could be checked."],
    [not_examined, `${formatCount(not_examined, "more connection")} could not be checked.`],
    [nodes_missing, "Part of the broker did not respond, so connections may be missing."],
  ];
  const sentences = counted.filter(([count]) => count > 0).map(([, text]) => text);
  sentences.push("Will messages are not checked.");
  if (examined === 0 && queued_denied === 0 && isComplete) {
    return { tone: "info", title: "No connected device uses this policy", sentences, affected };
  }
  const title = `This would affect ${formatNumber(affected)} of ${formatCount(examined, "connection")}`;
  return { tone: affected + queued_denied === 0 && isComplete ? "good" : "warn", title, sentences, affected };
}
