import type { PolicyStatement } from "tessera-sdk";

export const DEVICE_STATEMENTS: readonly PolicyStatement[] = [
  { effect: "allow", actions: ["publish"], topics: ["up/{username}/#"] },
  { effect: "allow", actions: ["subscribe"], topics: ["down/{username}/#"] },
];

/** Statements to start from. The first two fit together: the backend gets what the devices send, and the reverse. */
export const PRESETS: readonly { title: string; statements: readonly PolicyStatement[] }[] = [
  { title: "Device", statements: DEVICE_STATEMENTS },
  {
    title: "Backend",
    statements: [
      { effect: "allow", actions: ["subscribe"], topics: ["up/#"] },
      { effect: "allow", actions: ["publish"], topics: ["down/#"] },
    ],
  },
  { title: "Read only", statements: [{ effect: "allow", actions: ["subscribe"], topics: ["#"] }] },
  { title: "Blocked", statements: [{ effect: "deny", actions: ["connect"] }] },
];
