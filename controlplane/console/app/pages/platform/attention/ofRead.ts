import { describeFailure } from "../../../api/failure";
import type { Read } from "../../../api/read";
import type { Finding } from "./finding";

/** A part of the installation that cannot be read needs attention too, since its faults would go unseen. */
export function findingsOfRead(subject: string, { error }: Pick<Read<unknown>, "error">): Finding[] {
  if (!error) return [];
  const { kind, detail } = describeFailure(error);
  const advice = kind === "failed" ? `${detail} This page keeps trying.` : detail;
  return [{ tone: "warn", title: `${subject} cannot be read`, advice }];
}

export function findingsOfClusterRead(read: Pick<Read<unknown>, "error">): Finding[] {
  const otherWay = "On a node's machine, `tessera cluster status --data-dir FOLDER` works without the control plane.";
  return findingsOfRead("The state of the cluster", read).map((one) => ({
    ...one,
    advice: `${one.advice} ${otherWay}`,
  }));
}
