import type { ReactNode } from "react";
import type { IntegrationState } from "tessera-sdk";
import { Status, type Tone } from "../../ui/Badge";

const LOOKS: Readonly<Record<string, [Tone, string]>> = {
  starting: ["info", "Starting"],
  active: ["good", "Active"],
  failing: ["bad", "Failing"],
  paused: ["warn", "Paused"],
  no_worker: ["bad", "Not running"],
};

export function State({ state }: { state: IntegrationState | undefined }): ReactNode {
  const [tone, word] = LOOKS[state ?? ""] ?? ["neutral", "Unknown"];
  return <Status tone={tone}>{word}</Status>;
}
