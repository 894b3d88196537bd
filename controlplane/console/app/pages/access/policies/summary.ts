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
  const affected = disconnected + refused + filtered;
  const isComplete = not_examined + nodes_missing === 0;
  const counted: [number, string][] = [
    [disconnected, `${formatNumber(disconnected)} would be disconnected.`],
    [refused, `${formatNumber(refused)} could not repeat the last publish.`],
    [filtered, `${formatNumber(filtered)} would get only a part of a subscription's messages.`],
    [not_examined, `${formatCount(not_examined, "further connection")} could not be judged.`],
    [nodes_missing, `${formatCount(nodes_missing, "node")} did not answer, so connections may be missing.`],
  ];
  const sentences = counted.filter(([count]) => count > 0).map(([, text]) => text);
  sentences.push("Wills and offline sessions are not judged.");
  if (examined === 0 && isComplete) {
    return { tone: "info", title: "No connected device uses this policy", sentences, affected };
  }
  const title = `This would affect ${formatNumber(affected)} of ${formatCount(examined, "connection")}`;
  return { tone: affected === 0 && isComplete ? "good" : "warn", title, sentences, affected };
}
