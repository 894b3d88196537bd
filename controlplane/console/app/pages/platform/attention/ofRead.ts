import { describeFailure } from "../../../api/failure";
import type { Read } from "../../../api/read";
import type { Finding } from "./finding";

/** A part of the installation that cannot be read needs attention too, since its faults would go unseen. */
export function findingsOfRead(subject: string, { error }: Pick<Read<unknown>, "error">): Finding[] {
  if (!error) return [];
  const { kind, detail } = describeFailure(error);
  const advice = kind === "failed" ? `${detail} Retrying automatically.` : detail;
  return [{ tone: "warn", title: `${subject} could not be loaded`, advice }];
}

export function findingsOfClusterRead(read: Pick<Read<unknown>, "error">): Finding[] {
  const otherWay = "On a node's machine, `tessera cluster status --data-dir FOLDER` works without the control plane.";
  return findingsOfRead("Cluster status", read).map((one) => ({
    ...one,
    advice: `${one.advice} ${otherWay}`,
  }));
}
