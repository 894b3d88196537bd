/** Marks the credentials of Get started, so that it finds the last one again. */
export const LABEL = { name: "created-with", value: "get-started" };

/** Where the console's samples publish. The preset "Device" must allow it, or the next step would break the device. */
export function helloTopic(name: string): string {
  return `up/${name}/hello`;
}

export function commandTopic(name: string): string {
  return `down/${name}/commands`;
}
